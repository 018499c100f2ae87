//! What in the units, jobs, audit devices and database of a deployment loses data or needs a person.

use super::facts::jobs_for_store;
use super::setting::Setting;
use crate::address::Address;
use crate::operation_notes::{BackupJob, Schedule, StartLimit};
use crate::shell::has_gap;
use crate::{AuditDevice, Backup, Code, Deployment, Event, Fact, Facts, Finding, Harm};
use crate::{LEASES_MAX, Operations, Place, Placed};
use std::path::Path;
use vaultquake_model::{Span, thousands};

/// About as long as a server runs before it exits because its seal or its storage is away.
const FAILED_START: Span = Span::from_secs(1);
/// The connections that a server opens to PostgreSQL at most, unless `max_parallel` is set.
const MAX_PARALLEL: u32 = 128;

/// With a shorter TTL, it takes more logins than most deployments have to pile leases up.
const LONG_TOKEN_TTL: Span = Span::from_secs(7 * 86_400);
/// Where distributions keep the data of PostgreSQL.
const DATABASE_FOLDERS: [&str; 2] = ["/var/lib/postgresql", "/var/lib/pgsql"];
/// The server's default for both `default_lease_ttl` and `max_lease_ttl`.
const LEASE_TTL_S: f64 = 768.0 * 3600.0;
const RESTART: &str = "In a unit, set `Restart=on-failure` and `RestartSec=5` under `[Service]`, and \
                       `StartLimitIntervalSec=0` under `[Unit]`. For a container, set `restart: \
                       unless-stopped`.";
/// Folders that are hardly ever on another machine.
const LOCAL_FOLDERS: [&str; 4] = ["/tmp", "/var/tmp", "/var/backups", "/root"];
const UNLIMITED: &str = "Set `StartLimitIntervalSec=0` under `[Unit]`, and `RestartSec=5` under `[Service]`.";

pub(crate) fn findings(deployment: &Deployment) -> Vec<Finding> {
    let mut found = judge(&deployment.facts, &deployment.operations, &Setting::of(deployment));
    found.retain(|finding| deployment.findings.iter().all(|known| known.code != finding.code));
    found
}

pub(super) fn judge(facts: &Facts, operations: &Operations, setting: &Setting) -> Vec<Finding> {
    let devices = facts.audit.value().map_or(&[][..], Vec::as_slice);
    let jobs = jobs_for_store(operations, setting);
    let single = [
        server_unit(&facts.restarts, operations, setting),
        client_unit(operations, setting),
        single_audit_device(devices),
        audit_on_store_disk(devices, setting),
        no_backup(&facts.backup, &jobs, setting),
        super::aging::backup_login(operations),
        super::aging::stored_certificates(operations),
        long_token_ttl(operations, setting),
        super::autopilot::finding(operations, setting),
    ];
    let mut found: Vec<_> = single.into_iter().flatten().chain(operations.notes.findings.clone()).collect();
    if let Some(Backup::Every(interval)) = facts.backup.value() {
        // A job that runs less often is not the backup that counts.
        let counts =
            |job: &&BackupJob| matches!(job.schedule.value, Schedule::Every(own) if own <= *interval);
        weak_backups(&Vec::from_iter(jobs.iter().filter(counts)), operations, setting, &mut found);
    }
    if setting.storage == "postgresql" {
        database(operations, setting, &mut found);
    }
    found
}

fn finding(code: Code, harm: Harm, place: &Place, what: &str, advice: &str) -> Finding {
    Finding::of_harm(code, harm, what).at([place.clone()]).advising(advice)
}

/// The time after which systemd gives up, if each start fails after `run`.
fn gives_up_after(limit: StartLimit, run: Span) -> Option<Span> {
    let total = (limit.pause.0 + run.0).checked_mul(limit.burst)?;
    (total < limit.interval.0).then(|| Span::from_secs(total.as_secs().max(1)))
}

fn server_unit(restarts: &Fact<bool>, operations: &Operations, setting: &Setting) -> Option<Finding> {
    if !*restarts.value()? {
        let what = "A server that crashes stays down until a person starts it, because nothing restarts it.";
        let found = Finding::of_harm(Code::ServerNotRestarted, Harm::NeedsPerson, what);
        return Some(found.at(restarts.place().cloned()).advising(RESTART));
    }
    let counts = |place: &Place| !matches!(restarts, Fact::Read(_, own) if own != place);
    let unit = operations
        .notes
        .server_units
        .iter()
        .find(|unit| unit.doubt.is_none() && counts(&unit.restarts.place))?;
    let limit = unit.start_limit.as_ref()?;
    // A server waits for Consul.
    let needs_storage = !matches!(&*setting.storage, "raft" | "file" | "inmem" | "consul" | "");
    let needed = needs_storage.then_some("storage").or(setting.has_seal.then_some("KMS"))?;
    let time = gives_up_after(limit.value, FAILED_START)?;
    let what = format!(
        "A server that starts while its {needed} is away exits, and after about {time} systemd stops \
         starting it."
    );
    Some(finding(Code::ServerStartLimit, Harm::LessReserve, &limit.place, &what, UNLIMITED))
}

fn client_unit(operations: &Operations, setting: &Setting) -> Option<Finding> {
    if let Some(Placed { value: false, place }) = &operations.restarts_clients {
        let harm = if setting.client_exits_after.is_some() { Harm::NeedsPerson } else { Harm::LessReserve };
        let what =
            "An Agent or Proxy that exits stays down until a person starts it, because nothing restarts it.";
        return Some(finding(Code::ClientNotRestarted, harm, place, what, RESTART));
    }
    let limit = operations.notes.client_start_limit.as_ref()?;
    let time = gives_up_after(limit.value, setting.client_exits_after?)?;
    let what = format!(
        "A client exits while the cluster is away, and after about {time} systemd stops starting it."
    );
    Some(finding(Code::ClientStartLimit, Harm::NeedsPerson, &limit.place, &what, UNLIMITED))
}

fn single_audit_device(devices: &[Placed<AuditDevice>]) -> Option<Finding> {
    let first = &devices.first()?.value;
    let are_same = crate::share_a_folder(devices);
    let what = match (first, devices.len()) {
        (AuditDevice::File(_), 1) => {
            "The only audit device is a file, so all requests fail while its disk is full."
        }
        (AuditDevice::Socket, 1) => {
            "The only audit device sends to a collector, so all requests fail while that is away."
        }
        (AuditDevice::Syslog, 1) => {
            "The only audit device is syslog, so all requests fail while the leader's syslog daemon is away."
        }
        // A folder that is not known may differ from device to device.
        (AuditDevice::File(folder), _)
            if are_same && folder.is_absolute() && !has_gap(&folder.to_string_lossy()) =>
        {
            "All audit devices write to one folder, so all requests fail while its disk is full."
        }
        _ => return None,
    };
    let advice = "Add a second device that fails independently, such as a file on another disk. Give it \
                  a `-path` of its own, and first make sure that every node can write there.";
    let found = Finding::of_harm(Code::SingleAuditDevice, Harm::NeedsPerson, what).advising(advice);
    Some(found.at(devices.iter().map(|device| device.place.clone())).shown_by(Event::AuditBlocked))
}

fn audit_on_store_disk(devices: &[Placed<AuditDevice>], setting: &Setting) -> Option<Finding> {
    let advice = "Write the log to another disk, and rotate it. Send the server SIGHUP after each \
                  rotation, or it keeps writing to the old file.";
    devices.iter().find_map(|device| {
        let AuditDevice::File(folder) = &device.value else { return None };
        let found = |harm, what| finding(Code::AuditOnStoreDisk, harm, &device.place, what, advice);
        Some(if setting.is_inside_store(folder)? {
            found(
                Harm::NeedsPerson,
                "The audit log is in the folder of the store, so as it grows it fills the store's disk.",
            )
        } else {
            found(
                Harm::LessReserve,
                "The audit log is beside the store, and fills its disk unless one has a disk of its own.",
            )
        })
    })
}

fn no_backup(backup: &Fact<Backup>, jobs: &[BackupJob], setting: &Setting) -> Option<Finding> {
    backup.value().filter(|backup| **backup == Backup::None)?;
    let stopped = jobs.iter().find_map(|job| {
        let Schedule::Never { why, advice } = job.schedule.value else { return None };
        let what = format!(
            "The backup does not run, because {why}. A restore loses all that was written since the last \
             one."
        );
        let advice = format!("{advice} Alert on the age of the newest backup.");
        Some(finding(Code::BackupStopped, Harm::LosesData, &job.schedule.place, &what, &advice))
    });
    let how = match &*setting.storage {
        "raft" => "`operator raft snapshot save` against the active node",
        "consul" => "`consul snapshot save`",
        "postgresql" => "`pg_dump`",
        _ => "a backup of the storage",
    };
    let what = "The store has no backup, so what is deleted or damaged in it is lost for good.";
    let advice =
        format!("Schedule {how}, keep several copies on another machine, and try a restore on a spare one.");
    stopped.or_else(|| Some(finding(Code::NoBackup, Harm::LosesData, backup.place()?, what, &advice)))
}

/// A name such as `vault-0`, or one that the configuration has for a node.
fn is_one_node(host: &str, setting: &Setting) -> bool {
    let label = host.split('.').next().unwrap_or_default();
    let stem = label.trim_end_matches(|c: char| c.is_ascii_digit());
    let is_numbered = stem != label
        && ["vault", "bao", "node"].iter().any(|name| stem.trim_end_matches('-').ends_with(name));
    let is_local = host == "localhost" || host.starts_with("127.");
    let has_digit = label.contains(|c: char| c.is_ascii_digit());
    is_numbered || !is_local && has_digit && setting.node_addresses.contains(&format!("//{host}:"))
}

/// A weakness counts only if all the jobs have it.
fn weak_backups(jobs: &[&BackupJob], operations: &Operations, setting: &Setting, found: &mut Vec<Finding>) {
    let advice = crate::Safeguard::BackupOffNodes.describe().advice;
    let Some(first) = jobs.first() else { return };
    if let Some(host) =
        first.host.as_ref().filter(|host| setting.nodes > 1 && is_one_node(&host.value, setting))
        && jobs.iter().all(|job| job.host.as_ref().is_some_and(|own| own.value == host.value))
    {
        let what = "The backup job asks one fixed node, so there is no backup while that node is away.";
        let advice = "Let it use an address that leads only to the active node.";
        found.push(finding(Code::BackupOfOneNode, Harm::LessReserve, &host.place, what, advice));
    }
    let Some(file) = first.file.as_ref().filter(|_| !operations.notes.copies_backups) else { return };
    let all = |is_weak: &dyn Fn(&Path) -> bool| {
        jobs.iter().all(|job| job.file.as_ref().is_some_and(|own| is_weak(&own.value)))
    };
    if all(&|path| path == file.value && !has_gap(&path.to_string_lossy())) {
        let what = "Each backup overwrites the one before, so a failed run or an unnoticed deletion \
                    leaves none to restore.";
        let advice = "Put the time into the file's name: `$(date +%s)` in a script, or `$(date +\\%s)` \
                      in a crontab. Delete old files after a run that has succeeded, so that they do \
                      not fill the disk.";
        found.push(finding(Code::BackupOverwritten, Harm::LosesData, &file.place, what, advice));
    }
    if all(&|path| match &*setting.storage {
        "postgresql" => DATABASE_FOLDERS.iter().any(|folder| path.starts_with(folder)),
        _ => setting.is_inside_store(path).is_some(),
    }) {
        let what = "Backups are kept in the folder tree of the store, and no file copies them, so they \
                    are lost with its disk.";

        found.push(finding(Code::BackupOnStoreDisk, Harm::LosesData, &file.place, what, advice));
    } else if setting.store.is_some()
        && !first.is_in_container
        && first.host.as_ref().is_none_or(|host| Address::of(&host.value).is_local())
        && all(&|path| LOCAL_FOLDERS.iter().any(|folder| path.starts_with(folder)))
    {
        let what = "Backups stay on the server that makes them, and no file copies them, so they are lost \
                    with the servers.";
        found.push(finding(Code::BackupOnStoreDisk, Harm::LosesData, &file.place, what, advice));
    }
}

fn long_token_ttl(operations: &Operations, setting: &Setting) -> Option<Finding> {
    let notes = &operations.notes;
    let given = notes.longest_token_ttl.iter().map(|ttl| (ttl.value.0.as_secs_f64(), &ttl.place));
    let without = notes.roles_without_ttl.first().filter(|_| !notes.tunes_token_ttl);
    let by_default = without.map(|place| (setting.default_lease_ttl_s.unwrap_or(LEASE_TTL_S), place));
    let (ttl_s, place) =
        by_default.into_iter().chain(given).max_by(|one, other| one.0.total_cmp(&other.0))?;
    let most = if notes.tunes_token_ttl { ttl_s } else { setting.max_lease_ttl_s.unwrap_or(LEASE_TTL_S) };
    let ttl_s = ttl_s.min(most);
    let days = ttl_s / 86_400.0;
    let cause = if without == Some(place) { ", because it sets no `token_ttl`" } else { "" };
    let what = format!(
        "Each login with this role leaves a lease for {days:.0} days{cause}. With {} logins a day there are \
         so many that the server warns, and each new leader has to load them all.",
        thousands(((LEASES_MAX / days / 100.0).round() * 100.0) as u64)
    );
    let advice = "Set a shorter `token_ttl` once the role's clients renew their tokens or log in again. \
                  Dynamic secrets end with the token that has read them.";
    (ttl_s >= LONG_TOKEN_TTL.0.as_secs_f64())
        .then(|| finding(Code::LongTokenTtl, Harm::LessReserve, place, &what, advice))
}

fn database(operations: &Operations, setting: &Setting, found: &mut Vec<Finding>) {
    if let Some(Placed { value: false, place }) = &operations.synchronous_commit {
        let what =
            "PostgreSQL acknowledges writes before they are on disk, so its crash loses the last of them.";
        let lost = finding(
            Code::AsynchronousCommit,
            Harm::LosesData,
            place,
            what,
            "Set `synchronous_commit = on`. Writes then wait for any standby in `synchronous_standby_names`.",
        );
        found.push(lost.shown_by(Event::StorageAway));
    }
    for Placed { value: option, place } in &operations.notes.unsafe_options {
        let what =
            format!("With `{option}` off, a power loss can corrupt the database, and so the whole store.");
        let code = if *option == "fsync" { Code::FsyncOff } else { Code::FullPageWritesOff };
        found.push(finding(code, Harm::LosesData, place, &what, &format!("Set `{option} = on`.")));
    }
    let each = setting.max_parallel.unwrap_or(MAX_PARALLEL);
    let wanted = each.saturating_mul(setting.nodes.into());
    if let Some(limit) = operations.notes.max_connections.as_ref().filter(|limit| limit.value < wanted) {
        // Standbys hold few connections, so it takes a failover to need those of two servers.
        let harm = if limit.value < each { Harm::Outage } else { Harm::LessReserve };
        let what = format!(
            "The servers may open {wanted} connections, more than PostgreSQL allows, and requests \
             beyond that fail."
        );
        let advice = "Lower the storage's `max_parallel`, or raise `max_connections`, which takes a \
                      restart of PostgreSQL.";
        found.push(finding(Code::TooFewConnections, harm, &limit.place, &what, advice));
    }
}
