//! The descriptor of each invariant. Its checker is in the crate `judge`.

use super::descriptor::{Applies, Criterion, READS_AUDIT_FILES, SEARCHES_FOR_SECRETS, criteria};
use super::features::divides;
use super::scenario_requirements::*;
use crate::{ActionKind, BackendKind, FaultKind, Scenario};

criteria! {
    /// What must hold in a run. Results list invariants in this order. New ones go to the end.
    InvariantId:

    ServerSound {
        id: "server-sound",
        title: "No server crashes",
        meaning: "no server panics or exits on its own, and every server serves requests again after a \
                  fault",
    }
    NoLostWrites {
        id: "no-lost-writes",
        title: "No acknowledged write is lost",
        meaning: "every acknowledged write can be read after recovery",
        requires: &[WRITE_LOAD],
        invalidated_by_restore: true,
    }
    Linearizable {
        id: "linearizable",
        title: "Requests are linearizable",
        meaning: "requests to the leader behave as if they ran one after another (linearizability per key)",
        requires: &[READ_LOAD, WRITE_LOAD, LEADER_READS],
        applies: Applies::With(&[READ_LOAD, WRITE_LOAD]),
        invalidated_by_restore: true,
    }
    Session {
        id: "session",
        title: "Clients never read older data",
        meaning: "a client always reads its own writes and never an older value than before, on any node",
        requires: &[READ_LOAD, WRITE_LOAD, FOLLOWER_READS],
        invalidated_by_restore: true,
    }
    CasExclusive {
        id: "cas-exclusive",
        title: "One check-and-set wins",
        meaning: "at most one check-and-set succeeds for each version of a secret",
        requires: &[KV_VERSION_2, CAS_LOAD, SHARED_KEYS],
        applies: Applies::With(&[CAS_LOAD]),
        invalidated_by_restore: true,
    }
    SingleLeader {
        id: "single-leader",
        title: "Never two leaders at once",
        meaning: "two nodes never act as leader at the same time",
        applies: Applies::With(&[WRITE_LOAD]),
    }
    MinoritySilent {
        id: "minority-silent",
        title: "A minority accepts no writes",
        meaning: "a node that is cut off from the majority acknowledges no write",
        requires: &[WRITE_LOAD, PARTITION],
        applies: Applies::When(|scenario, _| scenario.timeline.iter().any(divides)),
    }
    NodeAgreement {
        id: "node-agreement",
        title: "All nodes return the same data",
        meaning: "all nodes return the same data once replication has caught up",
        applies: Applies::IfExpected,
    }
    Isolation {
        id: "isolation",
        title: "Tenants are isolated",
        meaning: "no tenant can access another tenant's secrets, and each can access its own",
        requires: &[KV_VERSION_2, ISOLATION_PROBES, TENANT_FOLDERS, TWO_TENANTS],
        applies: Applies::With(&[ISOLATION_PROBES]),
    }
    SealedSilent {
        id: "sealed-silent",
        title: "A sealed node serves nothing",
        meaning: "a sealed node serves no request",
        requires: &[SEAL],
    }
    SnapshotEqual {
        id: "snapshot-equal",
        title: "Snapshots are complete",
        meaning: "a snapshot taken under load contains exactly what was acknowledged before it",
        requires: &[WRITE_LOAD],
        applies: Applies::When(restores_snapshots),
        invalidated_by_restore: true,
    }
    AuditOrNothing {
        id: "audit-or-nothing",
        title: "Requests without an audit entry are rejected",
        meaning: "a node that cannot write audit entries rejects every request",
        requires: &[AUDIT_FAULT],
        not_on_a_copy: READS_AUDIT_FILES,
    }
    AuditComplete {
        id: "audit-complete",
        title: "Every request is in the audit log",
        meaning: "every acknowledged request is in an audit file, with its request and its response",
        requires: &[AUDIT_FILE],
        applies: Applies::With(&[]),
        not_on_a_copy: READS_AUDIT_FILES,
    }
    NoPlaintext {
        id: "no-plaintext",
        title: "No secret in plaintext",
        meaning: "audit files, server logs and stored data contain no secret in plaintext",
        requires: &[SECRET_WRITES],
        applies: Applies::With(&[]),
        not_on_a_copy: SEARCHES_FOR_SECRETS,
    }
    TokenExpiry {
        id: "token-expiry",
        title: "Tokens expire on time",
        meaning: "tokens expire neither early nor late",
        requires: &[EXPIRY],
    }
    LeaseExpiry {
        id: "lease-expiry",
        title: "Database credentials expire on time",
        meaning: "database credentials exist exactly as long as their lease",
        requires: &[DATABASE_LOAD, SHORT_LEASE_TTL],
        applies: Applies::With(&[DATABASE_LOAD]),
        invalidated_by_restore: true,
    }
    TransitDecrypts {
        id: "transit-decrypts",
        title: "Encrypted data can be decrypted",
        meaning: "every ciphertext can be decrypted on every node and gives the original plaintext",
        requires: &[ENCRYPT_LOAD],
        invalidated_by_restore: true,
    }
    ClientsRecover {
        id: "clients-recover",
        title: "Client programs recover",
        meaning: "every client program that worked before the faults works again after them",
        requires: &[PROGRAM_LOAD, FAULT_OR_CLIENTS],
        depends_on_host_speed: true,
    }
    StormOver {
        id: "storm-over",
        title: "Lease storms are cleaned up",
        meaning: "all leases of a storm end when they expire or are revoked, and no other lease does; \
                  logins keep working",
        requires: &[STORM],
    }
    PkiValid {
        id: "pki-valid",
        title: "Certificates are correct",
        meaning: "every certificate matches its role, and every node knows every revocation",
        requires: &[ISSUE_LOAD, REVOKE_LOAD],
        applies: Applies::With(&[ISSUE_LOAD]),
        invalidated_by_restore: true,
    }
    ServedThroughEveryNode {
        id: "served-through-every-node",
        title: "Every node serves every request",
        meaning: "during an upgrade, every node serves every kind of request whenever all nodes are up",
        requires: &[UPGRADE],
        depends_on_host_speed: true,
    }
    RetiredRefused {
        id: "retired-refused",
        title: "Replaced keys and tokens are rejected",
        meaning: "replaced key shares unseal no node, and a revoked root token is rejected",
        requires: &[KEY_REPLACEMENT, RESTART_AFTER_REKEY],
        applies: Applies::With(&[CREDENTIAL_REPLACEMENT, RESTART_AFTER_REKEY]),
    }
    LostOnlyNewest {
        id: "lost-only-newest",
        title: "Only the most recent writes are lost",
        meaning: "after the permanent loss of a majority, only the most recent writes may be lost",
        requires: &[WRITE_LOAD, MAJORITY_LOSS],
        invalidated_by_restore: true,
    }
    RenewalUnnoticed {
        id: "renewal-unnoticed",
        title: "Certificates are renewed without an outage",
        meaning: "no request fails while a node's certificate is renewed",
        requires: &[CERTIFICATE_RENEWAL, FRESH_CONNECTIONS],
        applies: Applies::With(&[CERTIFICATE_RENEWAL]),
        depends_on_host_speed: true,
    }
    ExpiredRefused {
        id: "expired-refused",
        title: "Expired certificates are rejected",
        meaning: "clients reject nodes with expired certificates and can connect to all others",
        requires: &[CERTIFICATE_EXPIRY, FRESH_CONNECTIONS],
        applies: Applies::With(&[CERTIFICATE_EXPIRY]),
    }
    SettingsKept {
        id: "settings-kept",
        title: "Changed settings are kept",
        meaning: "every node learns of every changed setting, and keeps it until it is changed again",
        requires: &[SETTINGS_CHANGE],
        depends_on_host_speed: true,
    }
    SealedUnhealthy {
        id: "sealed-unhealthy",
        title: "A sealed node fails its health check",
        meaning: "a sealed node never passes the health check by which load balancers choose nodes",
        requires: &[SEAL],
    }
    NoLeak {
        id: "no-leak",
        title: "No server leaks",
        meaning: "memory, goroutines, open files, the store and the leases do not grow steadily towards a \
                  limit that they reach within 30 days",
        applies: Applies::IfExpected,
    }
    ReplicasEqual {
        id: "replicas-equal",
        title: "All nodes store the same data",
        meaning: "at the end of the run, the stores of all nodes are equal on disk, entry by entry",
        requires: &[TWO_NODES],
        applies: Applies::When(|scenario, backend| backend.owns_nodes() && scenario.blueprint.nodes > 1),
    }
    DamageNoticed {
        id: "damage-noticed",
        title: "A damaged file is noticed",
        meaning: "an exit, the health check, autopilot or the log shows a damaged file before a client meets it",
        requires: &[DAMAGE],
    }
    DamageNotServed {
        id: "damage-not-served",
        title: "Clients never meet the damage",
        meaning: "a damaged node returns neither wrong data nor an error for the damaged secret, even as the leader",
        requires: &[CORRUPTION],
        applies: Applies::IfExpected,
    }
    DamageContained {
        id: "damage-contained",
        title: "Damage does not spread",
        meaning: "the damage of a leader reaches neither a backup nor a node that joins",
        requires: &[STORE_CORRUPTION],
        applies: Applies::IfExpected,
    }
    DamageRepaired {
        id: "damage-repaired",
        title: "A damaged node can be repaired",
        meaning: "a damaged node that is removed from Raft, wiped and joined again has the intact data",
        requires: &[STORE_CORRUPTION, REPAIR],
    }
    StaticPassword {
        id: "static-password",
        title: "Static database passwords work",
        meaning: "the password of a static role works on the database, and is rotated on time",
        requires: &[STATIC_ROLE_LOAD],
        depends_on_host_speed: true,
        invalidated_by_restore: true,
    }
    AppKeepsCredentials {
        id: "app-keeps-credentials",
        title: "Applications keep their tokens and leases",
        meaning: "an application renews its tokens, leases and certificates, or replaces them in time",
        requires: &[APPLICATIONS],
        applies: Applies::IfExpected,
    }
    AppLogsInAgain {
        id: "app-logs-in-again",
        title: "Applications log in again",
        meaning: "an application whose token has ended logs in again",
        requires: &[APPLICATIONS],
        applies: Applies::IfExpected,
    }
    AppRecovers {
        id: "app-recovers",
        title: "Applications recover with the cluster",
        meaning: "after a fault a service still runs, is served and passes its health check, and a job succeeds",
        requires: &[APPLICATIONS],
        applies: Applies::IfExpected,
    }
    AppBacksOff {
        id: "app-backs-off",
        title: "Applications back off",
        meaning: "an application waits before it repeats a failed request",
        requires: &[APPLICATIONS],
        applies: Applies::IfExpected,
    }
    AppNoPileUp {
        id: "app-no-pile-up",
        title: "Applications do not pile up credentials",
        meaning: "an application reuses its tokens and leases, or revokes them",
        requires: &[APPLICATIONS],
        applies: Applies::IfExpected,
    }
    AppStarts {
        id: "app-starts",
        title: "Applications start during a fault",
        meaning: "an application that is started during a fault works afterwards, if need be after a restart",
        requires: &[APPLICATIONS, APPLICATION_START],
        applies: Applies::IfExpected,
    }
    ResponsesGenuine {
        id: "responses-genuine",
        title: "Every response has the right content",
        meaning: "a read through any node may be old, but returns a value that was written to its secret, \
                  with the version of that write; a login has the policies and the TTL of its role, a \
                  certificate fits its key, and a request that must be denied is not served",
        requires: &[CHECKED_RESPONSES],
    }
    AppHidesCredentials {
        id: "app-hides-credentials",
        title: "Applications keep tokens out of their logs",
        meaning: "an application prints neither its token nor its secret id",
        requires: &[APPLICATIONS],
        applies: Applies::IfExpected,
    }
    ErrorsExplained {
        id: "errors-explained",
        title: "No request fails without a cause",
        meaning: "every failed request is explained by a fault, or the scenario declares that it may fail",
    }
    ClusterStable {
        id: "cluster-stable",
        title: "No election or lost node without a cause",
        meaning: "every election and every node that goes down is explained by a fault, or the scenario \
                  declares it",
    }
    NoSlowdown {
        id: "no-slowdown",
        title: "The new version is not slower",
        meaning: "under the same load, the new version needs less than twice the CPU time for each request, \
                  and its reads take less than three times as long",
        applies: Applies::When(|scenario, _| scenario.replaces_versions()),
    }
}

/// Unless the scenario expects it, the snapshots of its actions are restored if the load writes secrets and a
/// new cluster can open them.
fn restores_snapshots(scenario: &Scenario, backend: BackendKind) -> bool {
    let deployment = &scenario.deployment;
    let takes_one = scenario.actions.iter().any(|action| matches!(action.deed, ActionKind::Snapshot { .. }));
    let is_own_cluster = backend.owns_nodes() && !deployment.from_snapshot && deployment.rehearsal.is_none();
    let keeps_seal =
        !scenario.has_fault(FaultKind::MigrateSeal) && !scenario.has_fault(FaultKind::ForceRestore);
    let writes = scenario.load.iter().any(|load| load.workload.stores_a_version());
    // A snapshot contains the address of an audit collector, which the new cluster does not have.
    scenario.expects(InvariantId::SnapshotEqual.name())
        || takes_one && is_own_cluster && keeps_seal && writes && !scenario.blueprint.has_collector()
}

impl InvariantId {
    /// The checks for which a run has to collect evidence besides its requests. If a run has planned one and
    /// lacks the evidence, the check is inconclusive.
    pub fn planned_for(scenario: &Scenario, backend: BackendKind) -> impl Iterator<Item = Self> {
        use InvariantId::*;
        let has_audit_file = scenario.blueprint.audit_files().next().is_some();
        let has_its_source = move |id: &Self| match id {
            ServerSound | NoPlaintext => backend.owns_nodes(),
            AuditComplete => backend.owns_nodes() && has_audit_file,
            // A rehearsal compares the copy with its snapshot instead.
            ReplicasEqual => scenario.storage().is_raft() && scenario.deployment.rehearsal.is_none(),
            TokenExpiry | StormOver | SettingsKept | RetiredRefused => true,
            _ => false,
        };
        let is_exercised = move |id: &Self| id.criterion().is_exercised(scenario, backend);
        Self::ALL.into_iter().filter(has_its_source).filter(is_exercised)
    }
}

impl crate::Application {
    /// A violation of one of them always fails the run. A cause comes before its effects, and a lost secret
    /// before needless load.
    pub const INVARIANTS: [InvariantId; 7] = [
        InvariantId::AppLogsInAgain,
        InvariantId::AppKeepsCredentials,
        InvariantId::AppRecovers,
        InvariantId::AppStarts,
        InvariantId::AppHidesCredentials,
        InvariantId::AppBacksOff,
        InvariantId::AppNoPileUp,
    ];
}
