//! The descriptor of each objective. The crate `judge` measures it.

use super::descriptor::{Applies, Criterion, READS_AUDIT_FILES, SEARCHES_FOR_SECRETS, criteria};
use super::features::{divides, is_ramp, takes_the_leader_away};
use super::invariants::InvariantId;
use super::scenario_requirements::*;
use crate::{BackendKind, Load, Scenario, Unit, Workload};

criteria! {
    /// What a blueprint may promise. What no run can measure is here all the same: a report must not look as
    /// if it had not been promised. The first three are service levels too, and are judged as such. New ones
    /// go to the end.
    ObjectiveId:

    ReadP50 {
        id: "read.p50",
        title: "Read latency, median",
        meaning: "median latency of kv2.read in the steady phase, from the intended start",
        units: &Unit::TIMES,
    }
    ReadP99 {
        id: "read.p99",
        title: "Read latency, 99th percentile",
        meaning: "99th percentile of kv2.read in the steady phase, from the intended start",
        units: &Unit::TIMES,
    }
    WriteP99 {
        id: "write.p99",
        title: "Write latency, 99th percentile",
        meaning: "99th percentile of kv2.write in the steady phase, from the intended start",
        units: &Unit::TIMES,
    }
    ThroughputNode {
        id: "throughput.node",
        title: "Throughput of one node",
        meaning: "highest rate at which one node still met the latency and error objectives",
        units: &[Unit::PerSecond],
        requires: &[NO_FAULTS, NODE_RAMP],
        applies: Applies::With(&[RAMP]),
    }
    ThroughputCluster {
        id: "throughput.cluster",
        title: "Throughput of the cluster",
        meaning: "highest rate at which all nodes together still met the latency and error objectives",
        units: &[Unit::PerSecond],
        requires: &[CLUSTER_RAMP],
    }
    ThroughputKnee {
        id: "throughput.knee",
        title: "Capacity limit found",
        meaning: "whether the ramp reached a rate at which an objective was missed",
        units: &[Unit::PerSecond],
        requires: &[NO_FAULTS, RAMP],
        applies: Applies::With(&[RAMP]),
        limit_from_scenario: true,
    }
    Availability {
        id: "availability",
        title: "Availability of the worst load in this run",
        meaning: "percentage of requests that succeeded after the warm-up, for the load with the lowest one",
        units: &[Unit::Percent],
        applies: Applies::When(|scenario, _| !scenario.load.is_empty()),
        depends_on_host_speed: true,
    }
    Staleness {
        id: "staleness",
        title: "Maximum staleness of follower reads",
        meaning: "maximum staleness of follower reads",
        units: &Unit::TIMES,
        requires: &[FOLLOWER_READS],
        applies: Applies::With(&[FOLLOWER_READS, WRITE_LOAD]),
        depends_on_host_speed: true,
        invalidated_by_restore: true,
    }
    AuthSuccess {
        id: "auth.success",
        title: "Successful logins",
        meaning: "acknowledged / attempted logins over the whole run",
        units: &[Unit::Percent],
        requires: &[LOGIN_LOAD],
        depends_on_host_speed: true,
    }
    FailoverRto {
        id: "failover.rto",
        title: "Longest outage",
        meaning: "longest time in which requests kept failing, for the worst workload and route",
        units: &Unit::TIMES,
        requires: &[NODE_FAULT],
        depends_on_host_speed: true,
    }
    FailoverMttr {
        id: "failover.mttr",
        title: "Time until writes work again",
        meaning: "time from the fault until writes stop failing, for the worst route",
        units: &Unit::TIMES,
        requires: &[WRITE_LOAD, NODE_FAULT, LEADER_FAULT],
        applies: Applies::When(|scenario, _| scenario.timeline.iter().any(takes_the_leader_away)),
        depends_on_host_speed: true,
    }
    FailoverRpo {
        id: "failover.rpo",
        title: "Acknowledged writes lost",
        meaning: "acknowledged writes that are missing after recovery",
        units: &[Unit::Count],
        requires: &[WRITE_LOAD, NODE_FAULT],
        applies: Applies::With(&[WRITE_LOAD]),
        invalidated_by_restore: true,
    }
    RecoveryRedundancy {
        id: "recovery.redundancy",
        title: "Every voter healthy again",
        meaning: "time from the end of the timeline until every voter is healthy again",
        units: &Unit::TIMES,
        requires: &[NODE_FAULT],
        depends_on_host_speed: true,
        limit_from_scenario: true,
    }
    ClusterInit {
        id: "cluster.init",
        title: "Cluster ready from nothing",
        meaning: "time from the start of the first server until every voter is healthy",
        units: &Unit::TIMES,
        applies: Applies::When(|_, backend| backend.owns_nodes()),
        depends_on_host_speed: true,
        not_on_a_copy: Some("a copy is restored, not initialised"),
    }
    NodeJoin {
        id: "node.join",
        title: "Slowest node to join",
        meaning: "time from a node's join request until it is a voter; the slowest node counts",
        units: &Unit::TIMES,
        applies: Applies::When(|_, backend| backend.owns_nodes()),
        depends_on_host_speed: true,
    }
    HealthLatency {
        id: "health.latency",
        title: "Health check latency, 99th percentile",
        meaning: "99th percentile of sys/health?standbyok=true on the worst node while it ran",
        units: &Unit::TIMES,
    }
    TokenTtl {
        id: "token.ttl",
        title: "TTL of a token",
        meaning: "TTL of a fresh AppRole token, as looked up; it must be renewable unless `token_max_ttl` leaves no time for that",
        units: &Unit::TIMES,
    }
    TokenRenewal {
        id: "token.renewal",
        title: "Requests rejected: token expired",
        meaning: "requests rejected because a token had expired although its owner renews it",
        units: &[Unit::Count],
        applies: Applies::Never("`expire: renewed-token` and `token-expiry` test it, as in `expiry/*`"),
    }
    DbTtl {
        id: "db.ttl",
        title: "TTL of database credentials",
        meaning: "TTL of the database credentials that the server issues",
        units: &Unit::TIMES,
        requires: &[DATABASE_LOAD, DOCUMENTED_LEASE_TTL],
        applies: Applies::When(issues_default_credentials),
    }
    PkiTtl {
        id: "pki.ttl",
        title: "Validity of a certificate",
        meaning: "validity of a new certificate",
        units: &Unit::TIMES,
        applies: Applies::With(&[ISSUE_LOAD]),
    }
    Rotation {
        id: "rotation",
        title: "Interval of key rotation",
        meaning: "longest time between two rotations of the encryption key under load",
        units: &Unit::TIMES,
        applies: Applies::When(|scenario, _| scenario.load.iter().any(rotates_keys)),
        depends_on_host_speed: true,
    }
    TlsMin {
        id: "tls.min",
        title: "Oldest TLS version accepted",
        meaning: "the oldest TLS version that a node accepts",
        units: &[Unit::Count],
    }
    Quorum {
        id: "quorum",
        title: "Quorum for a write",
        meaning: "number of nodes that must store a write before it is acknowledged",
        units: &[Unit::Count],
        applies: Applies::When(|scenario, _| scenario.timeline.iter().any(divides)),
    }
    AuditCoverage {
        id: "audit.coverage",
        title: "Audit log coverage",
        meaning: "share of acknowledged requests that are in an audit file",
        units: &[Unit::Percent],
        requires: &[AUDIT_FILE],
        applies: Applies::When(|scenario, _| !scenario.load.is_empty()),
        not_on_a_copy: READS_AUDIT_FILES,
    }
    AuditSecrecy {
        id: "audit.secrecy",
        title: "Secrets found in plaintext",
        meaning: "secret values found in plaintext in audit files, server logs and stored data",
        units: &[Unit::Count],
        requires: &[SECRET_WRITES],
        not_on_a_copy: SEARCHES_FOR_SECRETS,
    }
    AuditFields {
        id: "audit.fields",
        title: "Complete audit entries",
        meaning: "audit entries of tenants' requests with time, operation, path, remote address and \
                  tenant_id",
        units: &[Unit::Percent],
        requires: &[AUDIT_FILE],
        applies: Applies::When(|scenario, _| !scenario.load.is_empty()),
        not_on_a_copy: READS_AUDIT_FILES,
    }
    AuditRetention {
        id: "audit.retention",
        title: "Retention of audit entries",
        meaning: "how long audit entries are kept",
        units: &Unit::TIMES,
        applies: Applies::Never(
            "you configure how long audit files are kept; `audit/audit-rotated` tests that rotation \
             loses no entry",
        ),
    }
    BackupInterval {
        id: "backup.interval",
        title: "Time between snapshots",
        meaning: "time between two snapshots that can be restored",
        units: &Unit::TIMES,
        applies: Applies::Never(
            "you configure the backup interval; `vaultquake rehearse --restore` tests that your \
             snapshots can be restored, and how old they are",
        ),
    }
    BackupEncrypted {
        id: "backup.encrypted",
        title: "Secrets found in snapshots",
        meaning: "secret values found in plaintext in snapshots",
        units: &[Unit::Count],
        applies: Applies::When(takes_a_snapshot),
        not_on_a_copy: SEARCHES_FOR_SECRETS,
    }
    UnsealKeys {
        id: "unseal.keys",
        title: "Key shares that unseal a node",
        meaning: "number of key shares that unseal a node; one fewer never does",
        units: &[Unit::Count],
        applies: Applies::Never("`vaultquake conform sys/unseal` tests it"),
    }
    UnsealAuto {
        id: "unseal.auto",
        title: "Manual unseals after a restart",
        meaning: "manual unseal requests after a restart",
        units: &[Unit::Count],
        requires: &[AUTO_UNSEAL, RESTART],
        not_on_a_copy: Some("a copy has the seal of its cluster"),
    }
    UpgradeRolling {
        id: "upgrade.rolling",
        title: "Longest outage during an upgrade",
        meaning: "longest time in which requests kept failing during a rolling upgrade",
        units: &Unit::TIMES,
        requires: &[UPGRADE],
        depends_on_host_speed: true,
    }
    Resources {
        id: "resources",
        title: "Nodes killed for lack of memory",
        meaning: "nodes killed for lack of memory under the documented limits",
        units: &[Unit::Count],
        applies: Applies::Never("`resource/*` limits nodes for a short time, never for a whole run"),
    }
    Alerts {
        id: "alerts",
        title: "Alerts that fire when they should",
        meaning: "documented alerts that fire when their condition occurs, and only then",
        units: &[Unit::Percent],
        requires: &[ALERT_WATCH],
    }
    Metrics {
        id: "metrics",
        title: "Documented metrics that exist",
        meaning: "documented metrics that the server exports under that name",
        units: &[Unit::Percent],
        applies: Applies::Never("`vaultquake conform sys/metrics` tests each name"),
    }
    FailoverTakeover {
        id: "failover.takeover",
        title: "Time until a new leader has taken over",
        meaning: "time from the election until the new leader has served a write and restored its leases",
        units: &Unit::TIMES,
        requires: &[WRITE_LOAD, NODE_FAULT, LEADER_FAULT],
        applies: Applies::When(|scenario, _| {
            let has_data = scenario.deployment.from_snapshot || scenario.deployment.fill.is_some();
            let writes = scenario.load.iter().any(|load| load.workload.stores_a_version());
            has_data && writes && scenario.timeline.iter().any(takes_the_leader_away)
        }),
        depends_on_host_speed: true,
        limit_from_scenario: true,
    }
    ClientStaleness {
        id: "client.staleness",
        title: "Longest time that a client delivered an old secret",
        meaning: "longest time from an acknowledged write until a client delivered that value or a newer one",
        units: &Unit::TIMES,
        requires: &[RUNNING_CLIENTS],
        invalidated_by_restore: true,
        depends_on_host_speed: true,
    }
    ClientLostTokens {
        id: "client.lost-tokens",
        title: "Tokens that a client lost",
        meaning: "tokens that a client replaced, or that were invalid at the end; the worst client counts",
        units: &[Unit::Count],
        requires: &[RUNNING_CLIENTS],
        depends_on_host_speed: true,
    }
    ClientStartup {
        id: "client.startup",
        title: "Time until a new pod has its secret",
        meaning: "longest time from the start of a pod's init container during a fault until it had its secret",
        units: &Unit::TIMES,
        requires: &[RUNNING_CLIENTS, NODE_FAULT],
        applies: Applies::When(starts_pods),
        depends_on_host_speed: true,
        limit_from_scenario: true,
    }
    LeaseOverstay {
        id: "lease.overstay",
        title: "Longest time that a database user outlived its lease",
        meaning: "longest time from the end of a lease until its database user was gone, whatever delayed it",
        units: &Unit::TIMES,
        requires: &[DATABASE_LOAD, SHORT_LEASE_TTL],
        invalidated_by_restore: true,
        depends_on_host_speed: true,
    }
    Elections {
        id: "elections",
        title: "Leader elections",
        meaning: "how often a node became the leader after the warm-up, whatever the cause",
        units: &[Unit::Count],
        depends_on_host_speed: true,
    }
}

fn starts_pods(scenario: &Scenario, _: BackendKind) -> bool {
    scenario.deployment.client_path.has_pods()
        && scenario.timeline.iter().any(|step| !step.fault.is_non_disruptive())
}

/// If the scenario shortens the time to live, `lease-expiry` judges it.
fn issues_default_credentials(scenario: &Scenario, _: BackendKind) -> bool {
    let is_steady = |load: &Load| load.workload == Workload::DatabaseCreds && !is_ramp(load);
    scenario.lease_ttl.is_none() && scenario.load.iter().any(is_steady)
}

fn rotates_keys(load: &Load) -> bool {
    load.workload == Workload::TransitRotate
}

fn takes_a_snapshot(scenario: &Scenario, _: BackendKind) -> bool {
    scenario.expects(InvariantId::SnapshotEqual.name()) || scenario.replaces_versions()
}
