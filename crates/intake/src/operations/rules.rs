//! What in the units, jobs, audit devices and database of a deployment loses data or needs a person.

use crate::operation_notes::StartLimit;
use crate::{AuditDevice, Deployment, Event, Harm, LEASES_MAX, Operations, Place, Placed, Source, Weakness};
use std::path::{Path, PathBuf};
use vaultquake_configcheck::Code;
use vaultquake_model::input::Hcl;
use vaultquake_model::{Span, thousands};

/// About as long as a server runs before it exits because its seal or its storage is away.
const FAILED_START: Span = Span::from_secs(1);
/// The connections that a server opens to PostgreSQL at most, unless `max_parallel` is set.
const MAX_PARALLEL: u32 = 128;

/// With a shorter TTL, it takes more logins than most deployments have to pile leases up.
const LONG_TOKEN_TTL: Span = Span::from_secs(7 * 86_400);
/// Where distributions keep the data of PostgreSQL.
const DATABASE_FOLDERS: [&str; 2] = ["/var/lib/postgresql", "/var/lib/pgsql"];

/// What the rules need to know beside the operations.
#[derive(Default)]
pub(super) struct Setting {
    pub nodes: u8,
    /// The type of the storage.
    pub storage: String,
    /// The folder of a store on the server's disk.
    pub store: Option<PathBuf>,
    pub max_parallel: Option<u32>,
    pub has_seal: bool,
    pub max_lease_ttl_s: Option<f64>,
    /// The lines of the configuration that name single nodes.
    pub node_addresses: String,
    /// The shortest outage after which a client exits.
    pub client_exits_after: Option<Span>,
}

impl Setting {
    fn of(deployment: &Deployment) -> Self {
        let server = &deployment.server;
        let exits = deployment.clients.iter().filter_map(|client| client.exits_after.as_ref());
        let mut setting = Self {
            nodes: server.nodes,
            has_seal: server.config.seal.is_some(),
            client_exits_after: exits.map(|it| it.value.0).min().map(Span),
            ..Self::default()
        };
        server.configurations.iter().flatten().for_each(|source| setting.read(source));
        setting
    }

    fn read(&mut self, source: &Source) {
        let of_node = |line: &&str| line.contains("cluster_addr") || line.contains("leader_api_addr");
        self.node_addresses.extend(source.text.lines().filter(of_node));
        let Ok(config) = Hcl::parse(&source.text) else { return };
        self.max_lease_ttl_s = config.get("max_lease_ttl").and_then(Hcl::seconds).or(self.max_lease_ttl_s);
        for block in
            config.entries().into_iter().filter(|it| it.name() == "storage").flat_map(|it| it.blocks())
        {
            let option = |key: &str| block.body.get(key).and_then(Hcl::text);
            self.storage = block.kind("storage").unwrap_or_default();
            self.store =
                option("path").filter(|_| matches!(&*self.storage, "raft" | "file")).map(PathBuf::from);
            self.max_parallel = option("max_parallel").and_then(|number| number.parse().ok());
        }
    }

    /// Whether a path is inside the store's folder, or else beside it in a folder such as `/opt/vault`.
    fn is_inside_store(&self, path: &Path) -> Option<bool> {
        let store = self.store.as_ref().filter(|store| store.is_absolute())?;
        let is_own = |parent: &&Path| {
            parent.components().count() > 2 && ["vault", "openbao"].iter().any(|it| parent.ends_with(it))
        };
        let is_beside = store.parent().filter(is_own).is_some_and(|parent| path.starts_with(parent));
        (path.starts_with(store) || is_beside).then(|| path.starts_with(store))
    }
}

pub(crate) fn weaknesses(deployment: &Deployment) -> Vec<Weakness> {
    let mut found = judge(&deployment.operations, &Setting::of(deployment));
    found.retain(|weakness| deployment.weaknesses.iter().all(|known| known.code != weakness.code));
    found
}

pub(super) fn judge(operations: &Operations, setting: &Setting) -> Vec<Weakness> {
    let mut found = Vec::new();
    units(operations, setting, &mut found);
    audit(operations, setting, &mut found);
    backup(operations, setting, &mut found);
    found.extend(long_token_ttl(operations, setting));
    if setting.storage == "postgresql" {
        database(operations, setting, &mut found);
    }
    found
}

fn weakness(code: &'static str, harm: Harm, place: &Place, what: &str, advice: &str) -> Weakness {
    Weakness {
        code,
        harm,
        what: what.into(),
        places: vec![place.clone()],
        advice: advice.into(),
        shown_by: None,
    }
}

/// The time after which systemd gives up, if each start fails after `run`.
fn gives_up_after(limit: StartLimit, run: Span) -> Option<Span> {
    let total = (limit.pause.0 + run.0).checked_mul(limit.burst)?;
    (total < limit.interval.0).then(|| Span::from_secs(total.as_secs().max(1)))
}

fn units(operations: &Operations, setting: &Setting, found: &mut Vec<Weakness>) {
    let restart = "Set `Restart=on-failure`, `RestartSec=5` and `StartLimitIntervalSec=0` in a unit, or `restart: always` for a container.";
    let unlimited =
        "Set `StartLimitIntervalSec=0` in the section `[Unit]`, and `RestartSec` to some seconds.";
    let is_external = !matches!(&*setting.storage, "raft" | "file" | "inmem" | "");
    match (&operations.restarts_server, &operations.notes.server_unit.start_limit) {
        (Some(Placed { value: false, place }), _) => {
            let what =
                "A server that crashes stays down until a person starts it, because nothing restarts it.";
            found.push(weakness("server-not-restarted", Harm::NeedsPerson, place, what, restart));
        }
        (_, Some(limit)) if is_external || setting.has_seal => {
            if let Some(time) = gives_up_after(limit.value, FAILED_START) {
                let needed = if is_external { "storage" } else { "KMS" };
                let what = format!(
                    "A server that starts while its {needed} is away exits, and after about {time} systemd stops starting it."
                );
                found.push(weakness("server-start-limit", Harm::LessReserve, &limit.place, &what, unlimited));
            }
        }
        _ => {}
    }
    match (&operations.restarts_clients, &operations.notes.client_unit.start_limit) {
        (Some(Placed { value: false, place }), _) => {
            let harm =
                if setting.client_exits_after.is_some() { Harm::NeedsPerson } else { Harm::LessReserve };
            let what = "An Agent or Proxy that exits stays down until a person starts it, because nothing restarts it.";
            found.push(weakness("client-not-restarted", harm, place, what, restart));
        }
        (_, Some(limit)) => {
            if let Some(time) = setting.client_exits_after.and_then(|run| gives_up_after(limit.value, run)) {
                let what = format!(
                    "A client exits while the cluster is away, and after about {time} systemd stops starting it."
                );
                found.push(weakness("client-start-limit", Harm::NeedsPerson, &limit.place, &what, unlimited));
            }
        }
        _ => {}
    }
}

fn audit(operations: &Operations, setting: &Setting, found: &mut Vec<Weakness>) {
    let Some(devices) = operations.audit_devices.as_ref() else {
        return;
    };
    let is_seen =
        |device: &&Placed<AuditDevice>| operations.notes.assumed_audit.as_ref() != Some(&device.place);
    let Some(first) = devices.first().filter(is_seen) else { return };
    let are_same = devices.iter().all(|device| device.value == first.value);
    let what = match (&first.value, devices.len()) {
        (AuditDevice::File(_), 1) => {
            Some("The only audit device is a file, so all requests fail while its disk is full.")
        }
        (AuditDevice::Socket | AuditDevice::Syslog, 1) => {
            Some("The only audit device sends to a collector, so all requests fail while that is away.")
        }
        // A folder that is not known may differ from device to device.
        (AuditDevice::File(folder), _) if are_same && folder.is_absolute() => {
            Some("All audit devices write to one folder, so all requests fail while its disk is full.")
        }
        _ => None,
    };
    found.extend(what.map(|what| {
        let advice = "Add a second device that fails independently, such as a file on another disk.";
        Weakness {
            places: devices.iter().map(|device| device.place.clone()).collect(),
            shown_by: Some(Event::AuditBlocked),
            ..weakness(Code::SingleAuditDevice.name(), Harm::NeedsPerson, &first.place, what, advice)
        }
    }));
    let shared = devices.iter().find_map(|device| match &device.value {
        AuditDevice::File(folder) => Some((setting.is_inside_store(folder)?, &device.place)),
        _ => None,
    });
    if let Some((is_inside, place)) = shared {
        let (harm, what) = match is_inside {
            true => (
                Harm::NeedsPerson,
                "The audit log is in the folder of the store, so as it grows it fills the store's disk.",
            ),
            false => (
                Harm::LessReserve,
                "The audit log is beside the store, and fills its disk unless one has a disk of its own.",
            ),
        };
        found.push(weakness(
            "audit-on-store-disk",
            harm,
            place,
            what,
            "Write the log to another disk, and rotate it.",
        ));
    }
}

/// A name such as `vault-0`, or one that the configuration has for a node.
fn is_one_node(host: &str, setting: &Setting) -> bool {
    let label = host.split('.').next().unwrap_or_default();
    let stem = label.trim_end_matches(|c: char| c.is_ascii_digit());
    let is_numbered =
        stem != label && ["vault", "bao", "node"].iter().any(|it| stem.trim_end_matches('-').ends_with(it));
    let is_local = host == "localhost" || host.starts_with("127.");
    let has_digit = label.contains(|c: char| c.is_ascii_digit());
    is_numbered || !is_local && has_digit && setting.node_addresses.contains(&format!("//{host}:"))
}

fn backup(operations: &Operations, setting: &Setting, found: &mut Vec<Weakness>) {
    let notes = &operations.notes;
    if let Some(place) = notes.stopped_backup.as_ref().filter(|_| !notes.backup_names_store) {
        let what = "The schedule of the backup is turned off, so a restore loses all that was written since.";
        found.push(weakness(
            "backup-stopped",
            Harm::LosesData,
            place,
            what,
            "Turn it on, and alert on the age of the newest backup.",
        ));
    }
    if let Some(host) =
        notes.backup_hosts.iter().find(|host| setting.nodes > 1 && is_one_node(&host.value, setting))
    {
        let what = "The backup job asks one fixed node, so there is no backup while that node is away.";
        let advice = "Let it use an address that leads to the active node.";
        found.push(weakness("backup-of-one-node", Harm::LessReserve, &host.place, what, advice));
    }
    // A snapshot that is taken once, as before an upgrade, is not the backup.
    if operations.backup_interval.is_none() || notes.copies_backups {
        return;
    }
    if let Some(place) = &notes.overwritten_backup {
        let what = "Each backup overwrites the one before, so a failed run or an unnoticed deletion leaves none to restore.";
        let advice = "Put the time into the file's name, and keep several.";
        found.push(weakness("backup-overwritten", Harm::LosesData, place, what, advice));
    }
    let is_with_store = |file: &Path| match &*setting.storage {
        "postgresql" => DATABASE_FOLDERS.iter().any(|folder| file.starts_with(folder)),
        _ => setting.is_inside_store(file).is_some(),
    };
    if let Some(file) = notes.backup_files.iter().find(|file| is_with_store(&file.value)) {
        let what = "Backups are kept in the folder tree of the store, and no file copies them, so they are lost with its disk.";
        let advice = "Copy each backup to another machine or to an object store.";
        found.push(weakness("backup-on-store-disk", Harm::LosesData, &file.place, what, advice));
    }
}

fn long_token_ttl(operations: &Operations, setting: &Setting) -> Option<Weakness> {
    let Placed { value, place } = operations.notes.longest_token_ttl.as_ref()?;
    let ttl_s = value.0.as_secs_f64().min(setting.max_lease_ttl_s.unwrap_or(f64::INFINITY));
    let days = ttl_s / 86_400.0;
    let what = format!(
        "Each login with this role leaves a lease for {days:.0} days. With {} logins a day there are so many that the server \
         warns, and each new leader has to load them all.",
        thousands(((LEASES_MAX / days / 100.0).round() * 100.0) as u64)
    );
    let advice = "Shorten `token_ttl`, or set `token_type` to `batch`.";
    (ttl_s >= LONG_TOKEN_TTL.0.as_secs_f64())
        .then(|| weakness("long-token-ttl", Harm::LessReserve, place, &what, advice))
}

fn database(operations: &Operations, setting: &Setting, found: &mut Vec<Weakness>) {
    if let Some(Placed { value: false, place }) = &operations.synchronous_commit {
        let what =
            "PostgreSQL acknowledges writes before they are on disk, so its crash loses the last of them.";
        let lost =
            weakness("asynchronous-commit", Harm::LosesData, place, what, "Set `synchronous_commit = on`.");
        found.push(Weakness { shown_by: Some(Event::StorageAway), ..lost });
    }
    for Placed { value: option, place } in &operations.notes.unsafe_options {
        let what =
            format!("With `{option}` off, a power loss can corrupt the database, and so the whole store.");
        let code = if *option == "fsync" { "fsync-off" } else { "full-page-writes-off" };
        found.push(weakness(code, Harm::LosesData, place, &what, &format!("Set `{option} = on`.")));
    }
    let each = setting.max_parallel.unwrap_or(MAX_PARALLEL);
    let wanted = each.saturating_mul(setting.nodes.into());
    if let Some(limit) = operations.notes.max_connections.as_ref().filter(|limit| limit.value < wanted) {
        // Standbys hold few connections, so it takes a failover to need those of two servers.
        let harm = if limit.value < each { Harm::Outage } else { Harm::LessReserve };
        let what = format!(
            "The servers may open {wanted} connections, more than PostgreSQL allows, and requests beyond that fail."
        );
        let advice = "Lower the storage's `max_parallel`, or raise `max_connections`.";
        found.push(weakness("too-few-connections", harm, &limit.place, &what, advice));
    }
}
