//! A user's server files as they are, on hosts in the sandbox.

use crate::group::Group;
use crate::harness::{RUN_WITHIN, Running, place, signal, wait_for};
use libtest_mimic::Failed;
use std::fs;
use std::path::Path;
use std::time::Duration;
use vaultquake_cluster::hosts::{Network, lacks_namespaces};
use vaultquake_test_support::Unmet;

const SERVER: &str = r#"api_addr = "https://kv1.example.test:443"
cluster_addr = "https://kv1.example.test:444"
pid_file = "/etc/vaultquake-trace/pid"
storage "raft" {
  path = "/opt/vaultquake-trace"
  performance_multiplier = 1
  autopilot_reconcile_interval = "3s"
  retry_join { leader_api_addr = "https://kv1.example.test" }
  retry_join { leader_api_addr = "https://kv2.example.test" }
  retry_join { leader_api_addr = "https://kv3.example.test" }
}
listener "tcp" {
  address = "0.0.0.0:443"
  tls_cert_file = "/etc/vaultquake-trace/node.crt"
  tls_key_file = "/etc/vaultquake-trace/node.key"
}
seal "transit" {
  address = "https://kms.example.test"
  mount_path = "transit/"
  key_name = "first"
}
"#;
const POWER_LOSS: &str = "{ at: 0s, power-loss: all, heal_after: 1s }";
/// Of files with another key.
const ROLLOUT: &str = "{ at: 0s, restart: each, heal_after: 1s }";

pub fn run_all(group: &mut Group) {
    let trials = vec![
        group.trial("a_host_has_no_program_and_no_way_out", has_namespaces, |()| confines()),
        group.trial("only_a_store_on_a_disk_survives_a_power_loss", has_namespaces, |()| power_loss()),
        group.trial("a_killed_run_leaves_no_process_and_no_file", has_namespaces, |()| killed()),
        group.trial("a_seal_needs_its_own_key_outside_the_cluster", has_namespaces, |()| seal()),
    ];
    group.share_machine(trials);
}

pub fn has_namespaces() -> Result<(), Unmet> {
    lacks_namespaces().map_or(Ok(()), |reason| Err(Unmet::Missing(reason)))
}

fn start(name: &str, server: &str, step: &str) -> Result<Running, Failed> {
    let directory = place(&format!("hosts-{name}"));
    let config = directory.join("server.hcl");
    fs::write(&config, server)?;
    let next = directory.join("next.hcl");
    fs::write(&next, server.replace("first", "second"))?;
    let host = if step == ROLLOUT { format!("{{ next_config: {next:?} }}") } else { "{}".to_owned() };
    let scenario = format!(
        "name: hosts\nsummary: Made by a test.\nblueprint: alphapulse\nserver: {{ config: {config:?}, \
         first_host: 2, hosts: [{host}] }}\nload: [{{ workload: kv2.write, route: leader, rate: 10/s \
         }}]\nwarm_up: 1s\nsteady: 3s\ntimeline: [{step}]\nrecovery: {{ within: 20s, hold: 2s }}\nexpect: \
         [no-lost-writes]\n"
    );
    Ok(Running::scenario(&directory, &scenario))
}

fn confines() -> Result<(), Failed> {
    let directory = place("confines");
    let network = Network::start(&directory)?;
    let host = network.add_host(&["a.example.test"])?;
    host.files.count_command("systemctl")?;
    let succeeds = |script: &str| {
        host.command("/bin/sh".as_ref(), &directory.join("log"))
            .unwrap()
            .args(["-c", script])
            .status()
            .unwrap()
            .success()
    };
    assert!(succeeds("echo > /dev/null > /etc/vaultquake-trace && systemctl stop a && systemctl stop b"));
    assert!(
        host.files.outside("/etc/vaultquake-trace").exists() && !Path::new("/etc/vaultquake-trace").exists()
    );
    assert_eq!(host.files.counted_calls(), 2);
    assert!(
        !succeeds("/bin/ls") && !succeeds("echo >> /etc/hosts") && !succeeds(&format!("cd {directory:?}"))
    );

    let outside = std::net::TcpListener::bind("127.0.0.1:0")?;
    let inside = network.add_host(&["192.0.2.7"])?.listen("192.0.2.7:80".parse()?)?;
    let runtime = tokio::runtime::Runtime::new()?;
    assert!(runtime.block_on(host.connect(inside.local_addr()?)).is_ok());
    assert!(runtime.block_on(host.connect(outside.local_addr()?)).is_err());
    Ok(())
}

fn power_loss() -> Result<(), Failed> {
    let on_disk = start("disk", SERVER, POWER_LOSS)?.end(RUN_WITHIN);
    on_disk.expect_code(0);
    assert!(!on_disk.all().contains("rewritten"), "{}", on_disk.all());
    let in_memory = start("memory", &SERVER.replace("/opt/", "/dev/shm/"), POWER_LOSS)?.end(RUN_WITHIN);
    in_memory.expect_code(1);
    in_memory.expect_stderr(&["/dev/shm/vaultquake-trace is not kept"]);
    Ok(())
}

fn seal() -> Result<(), Failed> {
    let on_itself = start("itself", &SERVER.replace("kms.", "kv1."), POWER_LOSS)?.end(RUN_WITHIN);
    on_itself.expect_code(3);
    on_itself.expect_stderr(&["does not start", "connection refused"]);
    let rolled_out = start("rollout", SERVER, ROLLOUT)?.end(RUN_WITHIN);
    rolled_out.expect_code(1);
    rolled_out.expect_stderr(&["message authentication failed"]);
    Ok(())
}

fn killed() -> Result<(), Failed> {
    let mut running = start("killed", SERVER, "{ at: 0s, isolate: leader, heal_after: 60s }")?;
    let folder = running.folder();
    running.wait_for_fault(&folder);
    assert!(running.stderr().contains("run as it is"), "{}", running.stderr());
    let state_and_parent = |process: &Path| {
        let stat = fs::read_to_string(process.join("stat")).ok()?;
        let mut fields = stat.rsplit_once(") ")?.1.split(' ');
        Some((fields.next()?.to_owned(), fields.next()?.parse::<u32>().ok()?))
    };
    let mut children: Vec<_> = fs::read_dir("/proc")?.flatten().map(|entry| entry.path()).collect();
    children.retain(|process| state_and_parent(process).is_some_and(|(_, parent)| parent == running.pid()));
    assert!(children.len() >= 8, "three nodes, their link agents, the KMS and the keeper: {children:?}");
    signal(running.pid(), "KILL");
    wait_for("all children have ended", Duration::from_secs(10), || {
        if children.iter().all(|child| state_and_parent(child).is_none_or(|(state, _)| state == "Z")) {
            Some(())
        } else {
            None
        }
    });
    assert!(["/etc", "/opt"].iter().all(|folder| !Path::new(folder).join("vaultquake-trace").exists()));
    Ok(())
}
