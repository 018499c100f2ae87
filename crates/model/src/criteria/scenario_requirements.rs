//! What a scenario needs before it can expect an objective or invariant.

use super::features::{
    ScenarioFeatures, can_be_majority, changes_leader, cuts_off, hits_nodes, is_ramp, reads_through_followers,
};
use crate::{Connections, FaultKind, Repair, Route, Step, Workload};

pub struct Precondition {
    pub(super) is_missing: fn(&ScenarioFeatures) -> bool,
    /// What the scenario lacks, for the error message.
    pub reason: &'static str,
    /// How to add it.
    pub help: &'static str,
}

pub const WRITE_LOAD: Precondition = Precondition {
    is_missing: |it| it.no_load(|load| load.workload.stores_a_version()),
    reason: "there is no write load",
    help: "add a load such as `{ workload: kv2.write, route: leader, rate: 20/s }`",
};

pub const SECRET_WRITES: Precondition = Precondition {
    is_missing: |it| it.no_load(|load| load.workload.stores_a_version()),
    reason: "no load writes secrets",
    help: "add a load such as `{ workload: kv2.write, route: leader, rate: 20/s }`",
};

pub const READ_LOAD: Precondition = Precondition {
    is_missing: |it| it.no_load(|load| load.workload.reads_a_secret()),
    reason: "there is no read load",
    help: "add a load such as `{ workload: kv2.read, route: leader, rate: 100/s }`",
};

pub const CHECKED_RESPONSES: Precondition = Precondition {
    is_missing: |it| it.no_load(|load| load.workload.reads_a_secret() || load.workload.is_checked_by_load()),
    reason: "no load reads secrets, logs in or requests certificates",
    ..READ_LOAD
};

pub const FOLLOWER_READS: Precondition = Precondition {
    is_missing: |it| it.no_load(reads_through_followers),
    reason: "no load reads through followers",
    help: "add a load such as `{ workload: kv2.read, route: standby, rate: 100/s }`",
};

pub const LEADER_READS: Precondition = Precondition {
    is_missing: |it| it.no_load(|load| load.workload.reads_a_secret() && load.route != Route::Standby),
    reason: "no load reads through the leader",
    help: "add a load such as `{ workload: kv2.read, route: leader, rate: 100/s }`",
};

pub const LOGIN_LOAD: Precondition = Precondition {
    is_missing: |it| it.no_load(|load| load.workload.is_login()),
    reason: "there is no login load",
    help: "add a load such as `{ workload: approle.login, route: any, rate: 5/s }`",
};

pub const CAS_LOAD: Precondition = Precondition {
    is_missing: |it| it.no_workload(Workload::Kv2Cas),
    reason: "there is no check-and-set",
    help: "add a load such as `{ workload: kv2.cas, route: leader, rate: 20/s }`, and `keys: 4`",
};

pub const SHARED_KEYS: Precondition = Precondition {
    is_missing: |it| !it.shares_keys,
    reason: "check-and-sets never compete for the same secret",
    help: "let the loads share a few secrets: add `keys: 4` next to `load`",
};

pub const ISOLATION_PROBES: Precondition = Precondition {
    is_missing: |it| it.no_workload(Workload::IsolationProbe),
    reason: "no load requests another tenant's secrets",
    help: "add a load such as `{ workload: isolation.probe, route: any, rate: 130/s }`",
};

pub const DATABASE_LOAD: Precondition = Precondition {
    is_missing: |it| it.no_workload(Workload::DatabaseCreds),
    reason: "no load requests database credentials",
    help: "add a load such as `{ workload: database.creds, route: any, rate: 5/s }`",
};

pub const STATIC_ROLE_LOAD: Precondition = Precondition {
    is_missing: |it| it.no_workload(Workload::DatabaseStaticCreds),
    reason: "no load reads the password of a static role",
    help: "add a load such as `{ workload: database.static-creds, route: leader, rate: 4/s }`",
};

pub const PROGRAM_LOAD: Precondition = Precondition {
    is_missing: |it| !it.runs_clients && it.no_workload(Workload::Program),
    reason: "no load runs a program",
    help: "add a load such as `{ workload: program, command: [my-client], route: any, rate: 2/s }`",
};

/// A client that keeps running can also fail without a fault.
pub const FAULT_OR_CLIENTS: Precondition =
    Precondition { is_missing: |it| !it.runs_clients && it.no_step(hits_nodes), ..NODE_FAULT };

pub const RUNNING_CLIENTS: Precondition = Precondition {
    is_missing: |it| !it.runs_clients,
    reason: "no client runs for the whole scenario",
    help: "add one, such as `clients: [{ id: app, program: agent, route: leader }]`",
};

pub const APPLICATIONS: Precondition = Precondition {
    is_missing: |it| !it.runs_applications && !it.runs_clients,
    reason: "no application runs",
    help: "add one, such as `applications: [{ id: shop, command: [./shop] }]`",
};

pub const APPLICATION_START: Precondition = Precondition {
    is_missing: |it| it.no_step(|step| step.aim == Some(crate::Aim::Start)),
    reason: "no application starts during a fault",
    help: "add a step such as `{ at: 0s, seal: all, heal_after: 5s, aim: start }`",
};

pub const ENCRYPT_LOAD: Precondition = Precondition {
    is_missing: |it| it.no_workload(Workload::TransitEncrypt),
    reason: "no load encrypts data",
    help: "add a load such as `{ workload: transit.encrypt, route: any, rate: 10/s }`",
};

pub const ISSUE_LOAD: Precondition = Precondition {
    is_missing: |it| it.no_workload(Workload::PkiIssue),
    reason: "no certificate is issued",
    help: "add a load such as `{ workload: pki.issue, route: any, rate: 1/s }`",
};

pub const REVOKE_LOAD: Precondition = Precondition {
    is_missing: |it| it.no_workload(Workload::PkiRevoke),
    reason: "no certificate is revoked",
    help: "add a load such as `{ workload: pki.revoke, route: any, rate: 0.5/s }`",
};

pub const FRESH_CONNECTIONS: Precondition = Precondition {
    is_missing: |it| it.no_load(|load| load.connections == Connections::Fresh),
    reason: "no load opens new connections, so the certificate is never checked",
    help: "add `connections: fresh` to a load with `route: any`",
};

pub const RAMP: Precondition = Precondition {
    is_missing: |it| it.no_load(is_ramp),
    reason: "there is no ramp",
    help: "give a load a ramp: `rate: { from: 200/s, to: 4000/s, step: 200/s, every: 5s }`",
};

pub const NODE_RAMP: Precondition = Precondition {
    is_missing: |it| it.no_load(|load| is_ramp(load) && load.route.is_one_node()),
    reason: "no ramp goes to one node only",
    help: "give a load a ramp and the route `leader` or a node id",
};

pub const CLUSTER_RAMP: Precondition = Precondition {
    is_missing: |it| it.no_load(|load| is_ramp(load) && !load.route.is_one_node()),
    reason: "no ramp goes to all nodes",
    help: "give a load a ramp and the route `any` or `healthy`",
};

pub const NO_FAULTS: Precondition = Precondition {
    is_missing: |it| it.timeline.is_some_and(|steps| !steps.is_empty()),
    reason: "there are faults in the timeline",
    help: "latency and throughput are judged in scenarios of their own, without a `timeline`",
};

pub const NODE_FAULT: Precondition = Precondition {
    is_missing: |it| it.no_step(hits_nodes),
    reason: "no node is disturbed",
    help: "add a `timeline` with a fault such as `kill: leader`, or expect something else",
};

pub const LEADER_FAULT: Precondition = Precondition {
    is_missing: |it| it.no_step(|step| changes_leader(step, it.nodes())),
    reason: "no fault takes the leader out while the other nodes keep running",
    help: "aim `kill`, `pause`, `isolate` or `hang-disk` at `leader`, `each` or a node id, or expect something else",
};

pub const PARTITION: Precondition = Precondition {
    is_missing: |it| it.no_step(cuts_off),
    reason: "no node is cut off from the others",
    help: "add a step such as `isolate: leader`, healed after 30s",
};

pub const SEAL: Precondition = Precondition {
    is_missing: |it| it.no_step(|step| step.fault == FaultKind::Seal && !step.target.is_external_service()),
    reason: "no node is sealed",
    help: "add a step such as `seal: leader`, healed after 15s",
};

pub const AUDIT_FAULT: Precondition = Precondition {
    is_missing: |it| it.no_step(|step| step.fault == FaultKind::FillAudit),
    reason: "no fault stops a node from writing audit entries",
    help: "add a step such as `fill-audit: leader`, healed after 10s",
};

pub const EXPIRY: Precondition = Precondition {
    is_missing: |it| it.no_step(|step| matches!(step.fault, FaultKind::Expire | FaultKind::Revoke)),
    reason: "no credentials expire",
    help: "add a step such as `{ at: 0s, expire: token, ttl: 5s }`",
};

pub const STORM: Precondition = Precondition {
    is_missing: |it| it.no_step(|step| step.fault == FaultKind::Storm),
    reason: "there is no storm",
    help: "add a step such as `{ at: 0s, storm: leases, count: 10000 }`",
};

pub const UPGRADE: Precondition = Precondition {
    is_missing: |it| it.no_step(|step| step.installs().is_some()),
    reason: "no node is upgraded",
    help: "add a step such as `upgrade: each`, with `rest: 10s`",
};

pub const RESTART: Precondition = Precondition {
    is_missing: |it| it.no_step(Step::restarts_nodes),
    reason: "no node is restarted",
    help: "add a step such as `restart: follower`",
};

/// A new encryption key leaves nothing that could be tried afterwards.
pub const CREDENTIAL_REPLACEMENT: Precondition = Precondition {
    is_missing: |it| it.no_step(|step| matches!(step.fault, FaultKind::Rekey | FaultKind::RevokeRoot)),
    ..KEY_REPLACEMENT
};

pub const KEY_REPLACEMENT: Precondition = Precondition {
    is_missing: |it| it.no_step(|step| step.fault.replaces_keys()),
    reason: "no key shares and no root token are replaced",
    help: "add a step such as `revoke-root: leader`, or `rekey: leader` and later a restart",
};

pub const RESTART_AFTER_REKEY: Precondition = Precondition {
    is_missing: |it| !it.no_step(|step| step.fault == FaultKind::Rekey) && it.no_step(Step::restarts_nodes),
    reason: "no node is restarted",
    help: "add a step such as `restart: follower` after the `rekey`",
};

pub const MAJORITY_LOSS: Precondition = Precondition {
    is_missing: |it| {
        it.no_step(|step| step.fault == FaultKind::Lose && can_be_majority(&step.target, it.nodes()))
    },
    reason: "no majority is lost",
    help: "add a step such as `lose: majority`, healed after 10s",
};

pub const CERTIFICATE_RENEWAL: Precondition = Precondition {
    is_missing: |it| it.no_step(|step| step.fault == FaultKind::RenewCertificate),
    reason: "no certificate is renewed",
    help: "add a step such as `renew-certificate: each`",
};

pub const CERTIFICATE_EXPIRY: Precondition = Precondition {
    is_missing: |it| it.no_step(|step| step.fault == FaultKind::ExpireCertificate),
    reason: "no certificate expires",
    help: "add a step such as `expire-certificate: follower`, healed after 15s",
};

pub const AUDIT_FILE: Precondition = Precondition {
    is_missing: |it| it.blueprint.is_some_and(|blueprint| blueprint.audit_files().next().is_none()),
    reason: "no audit device writes a file",
    help: "use a blueprint with `audit: [{ kind: file, name: audit }]`, or add that key next to `blueprint`",
};

pub const KV_VERSION_2: Precondition = Precondition {
    is_missing: |it| it.kv().is_some_and(|kv| kv.version == 1),
    reason: "it needs a KV mount of version 2",
    help: "use a blueprint with `version: 2` for this mount, or expect something else",
};

pub const TENANT_FOLDERS: Precondition = Precondition {
    is_missing: |it| {
        it.kv().is_some_and(|kv| !kv.folders.iter().all(|folder| folder.contains("{tenant_id}")))
    },
    reason: "tenants have no folders of their own",
    help: "let every folder of the blueprint's KV mount contain `{tenant_id}`",
};

pub const TWO_TENANTS: Precondition = Precondition {
    is_missing: |it| it.blueprint.is_some_and(|blueprint| blueprint.tenants < 2),
    reason: "there is only one tenant",
    help: "use a blueprint with at least two, such as `tenants: 8`",
};

pub const AUTO_UNSEAL: Precondition = Precondition {
    is_missing: |it| {
        it.blueprint.is_some_and(|blueprint| !blueprint.seal.kind.opens_itself())
            && it.no_step(Step::migrates_to_auto_unseal)
    },
    reason: "the nodes are unsealed manually",
    help: "let them unseal themselves: add `seal: transit` next to `blueprint`",
};

pub const ALERT_WATCH: Precondition = Precondition {
    is_missing: |it| !it.watches_alerts,
    reason: "the scenario does not watch alerts",
    help: "list the alerts that must fire: add `alerts: { fires: [{ alert: VaultDown, within: 90s }] }`, or \
           `fires: []`",
};

pub const DOCUMENTED_LEASE_TTL: Precondition = Precondition {
    is_missing: |it| it.scales_leases,
    reason: "`lease_ttl` overrides the documented TTL",
    help: "expect `lease-expiry`, which tests the overriding value, or remove `lease_ttl`",
};

pub const SHORT_LEASE_TTL: Precondition = Precondition {
    is_missing: |it| !it.scales_leases,
    reason: "credentials live longer than the run",
    help: "shorten their TTL: add `lease_ttl: 5s` next to `load`",
};

pub const SETTINGS_CHANGE: Precondition = Precondition {
    is_missing: |it| !it.changes_settings,
    reason: "no settings are changed",
    help: "add an action such as `{ at: 0s, settings: change, as: operator }`",
};

pub const TWO_NODES: Precondition = Precondition {
    is_missing: |it| it.nodes() == Some(1),
    reason: "there is only one node",
    help: "use a blueprint of three nodes or more",
};

pub const CORRUPTION: Precondition = Precondition {
    is_missing: |it| it.no_step(|step| step.corruption.is_some()),
    reason: "no file is damaged",
    help: "add a step such as `corrupt: follower`",
};

pub const DAMAGE: Precondition = Precondition {
    is_missing: |it| it.no_step(|step| step.corruption.is_some() || step.fault == FaultKind::FailDisk),
    ..CORRUPTION
};

pub const STORE_CORRUPTION: Precondition = Precondition {
    is_missing: |it| it.no_step(|step| step.corruption.is_some() && !step.corrupts_a_snapshot()),
    reason: "no node's store is damaged",
    ..CORRUPTION
};

pub const REPAIR: Precondition = Precondition {
    is_missing: |it| it.no_step(|step| step.corruption.is_some_and(|it| it.repair == Repair::Rejoin)),
    reason: "no damaged node is repaired",
    help: "remove `repair: never`",
};
