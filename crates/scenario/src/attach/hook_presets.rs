//! The ready-made hooks of attach files: for hosts with SSH and systemd, for containers on this machine, and
//! for pods.
//!
//! Hooks that cut a host off or shift its clock leave a timer on it, which undoes them if nobody comes back.
//! The timer starts first, so the host is never disturbed without it. It counts time that no clock setting
//! changes.
//!
//! The cut is a firewall table of its own. No other rule of the host is changed. SSH stays open, so that the
//! host can be healed through any other node.
//!
//! Containers have no hook for the network: disconnecting one would also cut its clients off, and a firewall
//! rule inside needs a program and a right that server images lack. They share the clock of this machine.

use std::collections::BTreeMap;
use vaultquake_model::HookName;

/// A clean stop hands over leadership and closes the store. The time limit must stay below that of a hook.
const STOP_WITHIN_S: u8 = 20;

pub(crate) fn over_ssh(unit: &str, user: Option<&str>, key: Option<&str>) -> Commands {
    let login = user.map(|user| format!("{user}@")).unwrap_or_default();
    // Without IdentitiesOnly, SSH would first try every key of its agent, and a host accepts few attempts.
    let key = key.map(|key| format!("-o IdentitiesOnly=yes -i {key} ")).unwrap_or_default();
    // BatchMode, because nobody can type a password.
    let remote =
        |command: String| format!("ssh -o BatchMode=yes -o ConnectTimeout=5 {key}{login}{HOST} '{command}'");
    let signal = |name: &str| format!("sudo systemctl kill -s {name} {unit}");
    [
        // Many units restart automatically after a kill. Stopping the dead unit prevents it.
        (HookName::Kill, remote(format!("{} && sudo systemctl stop {unit}", signal("SIGKILL")))),
        (HookName::Stop, remote(format!("sudo systemctl stop {unit}"))),
        // systemd refuses to start a unit that was started too often. Resetting its counter prevents it.
        (HookName::Start, remote(format!("sudo systemctl reset-failed {unit}; sudo systemctl start {unit}"))),
        (HookName::Pause, remote(signal("SIGSTOP"))),
        (HookName::Resume, remote(signal("SIGCONT"))),
        (HookName::Isolate, remote(isolate())),
        (HookName::HealIsolate, remote(heal_isolate())),
        (HookName::ShiftClock, remote(shift_clock())),
        (HookName::HealClock, remote(heal_clock())),
        (HookName::Reach, remote(format!("systemctl cat {unit}"))),
    ]
    .into()
}

pub(crate) fn in_docker(container: &str) -> Commands {
    [
        (HookName::Kill, format!("docker kill {container}")),
        (HookName::Stop, format!("docker stop -t {STOP_WITHIN_S} {container}")),
        (HookName::Start, format!("docker start {container}")),
        (HookName::Pause, format!("docker pause {container}")),
        (HookName::Resume, format!("docker unpause {container}")),
        (HookName::Reach, format!("docker container inspect --format found {container}")),
    ]
    .into()
}

/// These commands are this program itself, which knows the API of Kubernetes. A pod returns without help, so
/// `start` only waits for it.
pub(crate) fn in_kubernetes(details: &Details, namespace: &str) -> Commands {
    let Details { context, drain, image, deletes_volumes, chaos_mesh, .. } = details;
    let context = context.map(|context| format!("--context {context} ")).unwrap_or_default();
    let data = if details.deletes_emptydir_data { " --delete-emptydir-data" } else { "" };
    let nodes = drain.map(|nodes| format!(" --nodes {nodes}{data}")).unwrap_or_default();
    let image = image.map(|image| format!(" --image {image}")).unwrap_or_default();
    let cuts = if *chaos_mesh { " --chaos-mesh" } else { "" };
    let mut hooks = IN_KUBERNETES.to_vec();
    if drain.is_some() {
        hooks.extend([HookName::Drain, HookName::HealDrain]);
    }
    if *deletes_volumes {
        hooks.push(HookName::LoseVolume);
    }
    let pod = format!("{context}--namespace {namespace} --pod {ID}");
    let mut commands = Commands::new();
    for hook in hooks {
        commands.insert(hook, format!("\"$VQ_PROGRAM\" kube-hook {} {pod}{nodes}{image}{cuts}", hook.name()));
    }
    commands
        .insert(HookName::RunApplications, format!("exec \"$VQ_PROGRAM\" kube-hook run-applications {pod}"));
    commands
}

const IN_KUBERNETES: [HookName; 10] = [
    HookName::Kill,
    HookName::Stop,
    HookName::Start,
    HookName::Pause,
    HookName::Resume,
    HookName::Isolate,
    HookName::HealIsolate,
    HookName::Upgrade,
    HookName::Evict,
    HookName::Reach,
];

/// A variable of the hook, inside the single quotes around a remote command.
fn from_here(variable: &str) -> String {
    format!(r#"'"${variable}"'"#)
}

/// Lets systemd run a command on the host after the time of the fault. A timer of an earlier fault ends.
fn undo_later(name: &str, command: &str) -> String {
    let after = from_here("VQ_UNDO_AFTER_S");
    format!(
        "sudo systemctl stop {name}.timer 2>/dev/null; sudo systemd-run --quiet --collect --unit={name} \
         --on-active={after} --timer-property=AccuracySec=1s {command}"
    )
}

/// A hook is given up after 30 s and its fault is healed, but the command may go on on the host. So nothing
/// is disturbed later than this after its start.
const IN_TIME: &str = "read -r now rest </proc/uptime && [ $((${now%.*} - ${up%.*})) -lt 20 ]";

/// Drops all packets from and to the addresses of the peers, except those of SSH.
fn isolate() -> String {
    let table = format!("vaultquake_net_{ID}");
    let undo = undo_later(&table, &format!("nft delete table inet {table}"));
    // A name can have several addresses. An unknown one would leave a gap, so nothing is cut then.
    let rules = format!(
        "rules=$(for peer in {PEERS}; do found=$(getent ahosts $peer | cut -d\" \" -f1 | sort -u); \
         [ -n \"$found\" ] || exit 1; echo \"$found\" | while read -r ip; do \
         case $ip in (*:*) kind=ip6;; (*) kind=ip;; esac; \
         echo \"add rule inet {table} from_peers $kind saddr $ip drop\"; \
         echo \"add rule inet {table} to_peers $kind daddr $ip drop\"; done; done)"
    );
    let chain = |name: &str, hook: &str| {
        format!(
            "echo \"add chain inet {table} {name} {{ type filter hook {hook} priority -150; }}\"; \
             echo \"add rule inet {table} {name} tcp dport $ssh accept\"; \
             echo \"add rule inet {table} {name} tcp sport $ssh accept\""
        )
    };
    format!(
        "read -r up rest </proc/uptime; ssh=${{SSH_CONNECTION##* }}; ssh=${{ssh:-22}}; {rules} && {{ \
         {undo}; }} && {IN_TIME} && {{ {}; echo \"add table inet {table}\"; {}; {}; echo \"$rules\"; }} | \
         sudo nft -f -",
        forget(&table),
        chain("from_peers", "input"),
        chain("to_peers", "output"),
    )
}

/// Comes last in a heal: if the heal breaks off, the timer still undoes the fault.
fn stop_timer(name: &str) -> String {
    format!("{{ sudo systemctl stop {name}.timer 2>/dev/null || :; }}")
}

/// Deletes the table whether it exists or not.
fn forget(table: &str) -> String {
    format!("echo \"add table inet {table}\"; echo \"delete table inet {table}\"")
}

fn heal_isolate() -> String {
    let table = format!("vaultquake_net_{ID}");
    format!("{{ {}; }} | sudo nft -f - && {}", forget(&table), stop_timer(&table))
}

/// Stops the time synchronisation that is active, and sets the clock. First it writes a script that sets the
/// right time again, counted from the start of the host, and starts the same synchronisation.
fn shift_clock() -> String {
    let name = format!("vaultquake_clock_{ID}");
    let undo = undo_later(&name, &format!("sh /run/{name}"));
    let shift = from_here("VQ_SHIFT_S");
    // All times are in hundredths of a second, like those of /proc/uptime.
    format!(
        "sync=; for unit in chrony chronyd systemd-timesyncd ntpsec ntpd ntp; do if systemctl is-active \
         --quiet $unit; then sync=\"$sync $unit\"; fi; done; read -r up rest </proc/uptime; boot=$(($(date \
         +%s%2N) - ${{up%.*}}${{up#*.}})); printf \"%s\\n\" \"read -r up rest </proc/uptime\" \
         \"now=\\$(($boot + \\${{up%.*}}\\${{up#*.}}))\" \"date --set=@\\$((now / 100)).\\$(printf %02d \
         \\$((now % 100)))\" \"for unit in $sync; do systemctl start \\$unit; done\" \"rm -f /run/{name}\" \
         | sudo tee /run/{name} >/dev/null && {{ {undo}; }} && {IN_TIME} && for unit in $(echo $sync); do \
         sudo systemctl stop $unit; done && {IN_TIME} && sudo date --set=\"{shift} seconds\""
    )
}

/// Without the script, the host has already set its clock right by itself.
fn heal_clock() -> String {
    let name = format!("vaultquake_clock_{ID}");
    format!("if [ -e /run/{name} ]; then sudo sh /run/{name}; fi && {}", stop_timer(&name))
}

pub(crate) const ID: &str = "{id}";

pub(crate) const HOST: &str = "{host}";

pub(crate) const PEERS: &str = "{peers}";

pub(crate) type Commands = BTreeMap<HookName, String>;

/// Options of the ready-made hooks.
#[derive(Default)]
pub(crate) struct Details<'t> {
    pub unit: Option<&'t str>,
    pub user: Option<&'t str>,
    pub key: Option<String>,
    pub container: Option<&'t str>,
    pub context: Option<&'t str>,
    pub namespace: Option<&'t str>,
    pub drain: Option<&'t str>,
    pub image: Option<&'t str>,
    pub deletes_emptydir_data: bool,
    pub deletes_volumes: bool,
    pub chaos_mesh: bool,
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::process::Command;

    #[test]
    fn every_remote_command_can_be_read_by_a_shell() {
        for (hook, command) in over_ssh("openbao", Some("admin"), Some("keys/ops")) {
            // Reads the command that SSH would run, and does not run it.
            let script = format!("ssh() {{ for last; do :; done; sh -n -c \"$last\"; }}; {command}");
            let read = Command::new("sh").args(["-c", &script]).output().unwrap();
            assert!(read.status.success() && read.stderr.is_empty(), "{}: {read:?}", hook.name());
        }
    }

    #[test]
    fn a_host_is_disturbed_only_once_its_timer_runs() {
        let hooks = over_ssh("openbao", None, None);
        for (hook, act) in [(HookName::Isolate, "sudo nft -f -"), (HookName::ShiftClock, "sudo date --set")] {
            let command = &hooks[&hook];
            let timer = command.find("sudo systemd-run").unwrap();
            assert!(timer < command.find(act).unwrap(), "{command}");
        }
        assert!(!in_docker("n1").contains_key(&HookName::Isolate));
    }
}
