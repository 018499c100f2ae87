//! What the unit of a server does to its process. A directive is followed, known to be harmless, or a
//! difference.

use super::calendar::duration;
use super::unit::{Mode, Unit, mode};
use crate::intake::operation_notes::StartLimit;
use crate::intake::server_host::KnownVariables;
use crate::intake::shell::{Certainty, Shell, UNKNOWN, Unset, file_name, has_gap, split};
use crate::intake::{ServerProcess, SourceLocation};
use vaultquake_model::{FileDifference, RestartPolicy, Span, Supervisor};

/// The beginnings of the names of directives.
pub(super) const FOLLOWED: &str = "Description Documentation Environment StartLimit RuntimeDirectory StateDirectory \
                        LogsDirectory CacheDirectory ConfigurationDirectory ReadWrite ReadOnly \
                        ProtectSystem ProtectHome PrivateTmp LimitMEMLOCK AmbientCapabilities Capabilit \
                        NoNewPrivileges WantedBy RequiredBy Alias";
pub(super) const HARMLESS: &str = "After Before Wants RequiresMountsFor OnFailure User Group SupplementaryGroups \
                        UMask SecureBits WorkingDirectory PIDFile NotifyAccess PermissionsStartOnly \
                        ExecReload Standard Syslog Log PrivateDevices DevicePolicy Protect \
                        RestrictNamespaces RestrictRealtime RestrictSUIDSGID LockPersonality \
                        MemoryDenyWriteExecute MemorySwapMax SystemCallArchitectures RemoveIPC LimitCORE \
                        OOMScoreAdjust X-";

pub(super) fn process(
    unit: &Unit,
    run: &Shell,
    limit: Option<StartLimit>,
    location: &SourceLocation,
) -> ServerProcess {
    let mut process =
        ServerProcess::at(unit.get("Service.ExecStart").map_or(location, |start| &start.location));
    process.supervisor = Supervisor {
        restart: restart(unit, limit),
        open_files: unit.text("Service.LimitNOFILE").and_then(|both| both.rsplit(':').next()?.parse().ok()),
        stops_by_kill: matches!(unit.text("Service.KillSignal"), Some("SIGKILL" | "KILL" | "9")),
        ..folders(unit)
    };
    let command = run.commands.iter().find(|command| mode(command) == Some(Mode::Server));
    let words = command.map_or(&[][..], |command| &command.words);
    process.set_flags(words);
    for (name, value) in
        run.variables.values.iter().chain(command.iter().flat_map(|command| &command.environment))
    {
        process.set_variable(
            name,
            &["%H", "%l", "%i", "%m"]
                .iter()
                .fold(value.clone(), |text, specifier| text.replace(specifier, UNKNOWN)),
        );
    }
    if run.variables.unset == Unset::Unknown
        && let Some(file) = unit.get("Service.EnvironmentFile")
    {
        let done = "The environment file is not among your files.";
        process.note_at(&file.location, FileDifference::minor(done, "its variables"));
    }
    process.variables = known_variables(unit, run).unwrap_or_default();
    limit_mlock(unit, &mut process);
    for (key, option) in unit.directives() {
        let name = key.rsplit('.').next().unwrap_or(key);
        let is_in = |list: &str| list.split(' ').any(|beginning| name.starts_with(beginning));
        let is_followed = match name {
            "ExecStart" | "LimitNOFILE" => true,
            "Restart" | "RestartSec" => process.supervisor.restart.is_some() || unit.is_drop_in,
            "KillSignal" => matches!(option.value.trim_start_matches("SIG"), "INT" | "TERM" | "KILL" | "9"),
            _ => is_in(FOLLOWED),
        };
        if !is_followed && (is_in(HARMLESS) || is_harmless(name, &option.value, words)) {
            let done = "The servers ran without systemd, and as the only user of their hosts.";
            process.note_at(&option.location, FileDifference::minor(done, "these directives"));
        } else if !is_followed {
            process.skip(&option.location, name);
        }
    }
    if !unit.is_drop_in && !unit.is_wanted() {
        let done = "The drills start the server after a boot, although its unit has no `WantedBy`.";
        process.note(FileDifference::decisive(done, "whether anything starts it"));
    }
    if command.is_some_and(|command| !command.mentions("-config") && !command.mentions("$")) {
        let done = "The servers got their configuration, although this command has no `-config`.";
        process.note(FileDifference::decisive(done, "whether they find it"));
    }
    process
}

fn known_variables(unit: &Unit, run: &Shell) -> Option<KnownVariables> {
    let files = unit.all("Service.EnvironmentFile");
    let mut text = String::new();
    for file in &files {
        let found = run.files.find(file.value.trim_start_matches('-'), &file.location.file);
        text += &(found.filter(|found| found.certainty == Certainty::Sure)?.source.text + "\n");
    }
    let has_dropped_token =
        text.lines().any(|line| line.trim().starts_with("export ") && line.contains("_TOKEN="));
    let is_whole =
        !unit.is_drop_in && run.commands.len() == 1 && !text.lines().any(|line| line.starts_with('$'));
    if !is_whole {
        return None;
    }
    Some(if files.is_empty() || has_dropped_token {
        KnownVariables::All
    } else {
        KnownVariables::AsCommitted
    })
}

/// `command` is that of the server.
fn is_harmless(name: &str, value: &str, command: &[String]) -> bool {
    let mut words = value.split_whitespace();
    match name {
        "Type" => matches!(value, "simple" | "exec" | "notify" | "notify-reload" | "idle"),
        "KillMode" => value != "none",
        "Requires" => words.all(|other| other.ends_with(".target") || other.ends_with(".mount")),
        "RestrictAddressFamilies" => !value.starts_with('~') && words.any(|family| family == "AF_INET"),
        "SystemCallFilter" => value == "@system-service",
        "ExecStartPre" => matches!(words.next().map(file_name), Some("mkdir" | "setcap")),
        // The drills unseal a node after its start too.
        "ExecStartPost" => value.contains("unseal"),
        "ConditionFileNotEmpty" | "ConditionPathExists" => {
            let mut paths = command.iter().filter_map(|word| word.rsplit('=').next());
            has_gap(value) || paths.any(|path| std::path::Path::new(value).starts_with(path))
        }
        _ if value == "infinity" => true,
        "TimeoutSec" | "TimeoutStartSec" | "TimeoutStopSec" => {
            duration(value).is_some_and(|limit| limit.0.is_zero() || limit >= Span::from_secs(10))
        }
        "LimitNPROC" | "TasksMax" => value.parse().is_ok_and(|most: u64| most >= 512),
        _ => matches!(value, "no" | "false" | "off"),
    }
}

/// `None` if the files do not decide it.
fn restart(unit: &Unit, limit: Option<StartLimit>) -> Option<RestartPolicy> {
    let when =
        unit.text("Service.Restart").or((!unit.is_drop_in).then_some("no")).filter(|when| !has_gap(when))?;
    let delay = unit.text("Service.RestartSec").map_or(Some(Span::from_ms(100)), duration)?;
    let policy = RestartPolicy::endless(&format!("`Restart={when}`"), delay);
    Some(match limit {
        _ if !matches!(when, "always" | "on-failure") => RestartPolicy { starts: Some(1), ..policy },
        Some(StartLimit { burst, interval, .. }) => RestartPolicy {
            name: format!("`StartLimitBurst={burst}` in {interval}"),
            starts: Some(burst),
            within: Some(interval),
            ..policy
        },
        None => policy,
    })
}

fn folders(unit: &Unit) -> Supervisor {
    let listed = |name: &str, parent: &str| {
        let paths = unit.all(&format!("Service.{name}")).into_iter().flat_map(|list| split(&list.value));
        paths.map(|path| format!("{parent}{}", path.trim_start_matches(['-', '+']))).collect::<Vec<_>>()
    };
    let of_system = match unit.text("Service.ProtectSystem") {
        Some("strict") => "/",
        Some("full") => "/usr /boot /etc",
        _ if unit.is_on("Service.ProtectSystem") => "/usr /boot",
        _ => "",
    };
    let protects_home =
        !matches!(unit.text("Service.ProtectHome"), None | Some("no" | "false" | "off" | "0"));
    let mut read_only =
        [split(of_system), listed("ReadOnlyPaths", ""), listed("ReadOnlyDirectories", "")].concat();
    if protects_home {
        read_only.push("/home".to_owned());
    }
    let mut emptied = split(if unit.is_on("Service.PrivateTmp") { "/tmp /var/tmp" } else { "" });
    let exceptions = [
        ("ReadWritePaths", ""),
        ("ReadWriteDirectories", ""),
        ("RuntimeDirectory", "/run/"),
        ("StateDirectory", "/var/lib/"),
        ("LogsDirectory", "/var/log/"),
        ("CacheDirectory", "/var/cache/"),
    ];
    let mut writable =
        [exceptions.map(|(name, parent)| listed(name, parent)).concat(), emptied.clone()].concat();
    if matches!(unit.text("Service.RuntimeDirectoryPreserve"), None | Some("no" | "false")) {
        emptied.extend(listed("RuntimeDirectory", "/run/"));
    }
    // An exception that is not known may be any folder.
    if read_only.is_empty() || writable.iter().any(|path| has_gap(path) || path.contains(['%', '$'])) {
        read_only = Default::default();
        writable = Default::default();
    }
    Supervisor { read_only, writable, emptied, ..Supervisor::default() }
}

/// Without `NoNewPrivileges`, the program's file may have the capability.
fn limit_mlock(unit: &Unit, process: &mut ServerProcess) {
    let grants = |key: &str| {
        let mut lists = unit.all(key).into_iter().map(|list| &list.value);
        lists.any(|list| has_gap(list) || list.to_uppercase().contains("IPC_LOCK") != list.starts_with('~'))
    };
    if unit.is_drop_in || unit.text("Service.LimitMEMLOCK") == Some("infinity") {
        return;
    }
    let is_root = matches!(unit.text("Service.User"), None | Some("root" | "0"));
    let lacks_it = !is_root && !grants("Service.AmbientCapabilities");
    let bounds = "Service.CapabilityBoundingSet";
    process.supervisor.denies_mlock =
        unit.get(bounds).is_some() && !grants(bounds) || lacks_it && unit.is_on("Service.NoNewPrivileges");
    process.may_lack_mlock = lacks_it && !process.supervisor.denies_mlock && !grants("Service.ExecStartPre");
}
