//! The commands of the CLI that enable audit devices, write roles, and schedule the server's own snapshots.

use super::api_objects::{add_audit_device, add_role, note_token_ttl};
use super::calendar::duration;
use crate::intake::operation_notes::{BackupJob, Schedule, Subject, Uncertainty};
use crate::intake::shell::{Certainty, Command, has_gap, operands, option};
use crate::intake::{FileRole, Located, Operations};

/// Adds what a command among all those of one run does, and returns what its file is taken for.
pub(super) fn read(
    command: &Command,
    all: &[Command],
    uncertainty: Uncertainty,
    operations: &mut Operations,
) -> Option<FileRole> {
    if uncertainty.is_none() {
        super::access::read_command(command, &mut operations.notes.access);
        super::seal_token::read_command(command, all, operations);
        super::certbot::read_command(command, operations);
    }
    let is_doubtful = command.certainty == Certainty::Doubtful;
    let uncertainty =
        uncertainty.or(is_doubtful.then_some("the files do not decide whether that command runs"));
    let is_for_people = ["userpass", "oidc", "ldap", "okta"].iter().any(|method| command.mentions(method));
    operations.details.token_ttls.is_tuned |= command.mentions("auth")
        && !is_for_people
        && (command.mentions("lease-ttl") || command.mentions("lease_ttl"));
    if let Some(arguments) = command.after(&["audit", "enable"]) {
        // A script that looks first enables what is missing. In any other, a second device may replace the
        // first.
        let looks_first = all.iter().any(|other| other.after(&["audit", "list"]).is_some());
        let is_alternative =
            command.certainty != Certainty::Sure && !looks_first && operations.audit_devices.is_some();
        let uncertainty =
            uncertainty.or(is_alternative.then_some("a condition decides which devices are enabled"));
        enable(command, arguments, uncertainty, operations)
    } else if let Some(arguments) = command.after(&["audit", "disable"]) {
        let mount = operands(arguments, "-address").pop()?.trim_matches('/');
        if !command
            .later(all)
            .iter()
            .any(|other| other.after(&["audit", "enable"]).is_some() && other.mentions(mount))
        {
            disable(command, mount, operations);
        }
        None
    } else if command.mentions("sys/audit/") {
        operations.notes.audit_uncertainty = Some("a script changes the audit devices through the API");
        None
    } else {
        let of_autopilot =
            if uncertainty.is_none() { super::autopilot::read_command(command, operations) } else { None };
        of_autopilot.or_else(|| write(command, uncertainty, operations))
    }
}

fn enable(
    command: &Command,
    arguments: &[String],
    uncertainty: Uncertainty,
    operations: &mut Operations,
) -> Option<FileRole> {
    let kind = *operands(arguments, "-path -description -address -namespace").first()?;
    let mount = option(arguments, "-path").or(option(arguments, "--path")).unwrap_or(kind).trim_matches('/');
    let file = option(arguments, "file_path").or(option(arguments, "path"));
    let before = operations.audit_devices.clone();
    let taken = add_audit_device(kind, file, command.location.clone(), operations);
    let notes = &mut operations.notes;
    if let Some(first) = notes.audit_mounts.iter().find(|known| known.value == mount) {
        // The server refuses a second device at a path.
        let last = operations.audit_devices.iter().flatten().last();
        let is_same = before.iter().flatten().any(|known| last.is_some_and(|last| last.value == known.value));
        if !is_same && (first.location.file != command.location.file || uncertainty.is_some()) {
            notes.audit_uncertainty = Some("different devices are enabled at one path");
        }
        operations.audit_devices = before;
    } else {
        notes.audit_mounts.push(Located { value: mount.to_owned(), location: command.location.clone() });
        let is_open = has_gap(kind) || file.is_some_and(|file| has_gap(file) && !file.contains('/'));
        notes.audit_uncertainty = notes
            .audit_uncertainty
            .or(uncertainty)
            .or(is_open.then_some("no file shows where a device writes"));
    }
    taken
}

/// The guess is that the device is gone if the same file has enabled it. Another may be for emergencies.
fn disable(command: &Command, mount: &str, operations: &mut Operations) {
    operations.notes.audit_uncertainty = Some("a script disables an audit device");
    let is_meant =
        |known: &mut Located<String>| known.value == mount && known.location.file == command.location.file;
    if let Some(enabled) = operations.notes.audit_mounts.extract_if(.., is_meant).next()
        && let Some(devices) = &mut operations.audit_devices
    {
        devices.retain(|device| device.location != enabled.location);
    }
}

fn write(command: &Command, uncertainty: Uncertainty, operations: &mut Operations) -> Option<FileRole> {
    let arguments = command.after(&["write"])?;
    let path = arguments.iter().find(|word| word.contains('/') && !word.starts_with('-'))?;
    let location = command.location.clone();
    let given = |key: &str| option(arguments, key);
    match path.trim_start_matches('/').split('/').collect::<Vec<_>>()[..] {
        // The options are in a file.
        _ if arguments.iter().any(|word| word == "-" || word.starts_with('@')) => None,
        ["auth", mount, "role", name] if mount.contains("approle") || given("secret_id_ttl").is_some() => {
            Some(add_role(name, given, location, operations))
        }
        ["auth", _, "role", _] => note_token_ttl(given, location, operations),
        ["sys", "storage", "raft", "snapshot-auto", "config", _] => {
            let value = duration(given("interval")?).map_or(Schedule::Unknown, Schedule::Every);
            operations.notes.backups.push(BackupJob::new(
                Subject::Snapshots,
                Located { value, location },
                uncertainty,
            ));
            Some(FileRole::BackupSchedule)
        }
        _ => None,
    }
}
