//! The journal: everything that happened or was observed, except the operations, which are in the history. It
//! has one JSON object per line, with `t_ms` on the run's clock.

use crate::{
    ActionEnded, AlertForm, AlertState, AuditRead, ComparisonDetails, ConfigurationChange, Credential,
    CredentialAction, DelayMs, Distance, EndRule, FaultKind, Impairment, LinkFault, LoadedRule, LogsRead,
    NodeAnswered, NodeDifference, NodeEnded, NodeId, Phase, PlaintextSearch, ProbeWhen, RecoveryFailure,
    ResourceFault, Role, ServerDefect, SettingsRead, SnapshotFirst, Target,
};
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Entry {
    /// When it was observed, in milliseconds since the run began.
    pub t_ms: f64,
    #[serde(flatten)]
    pub event: Event,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(tag = "event", rename_all = "snake_case")]
pub enum Event {
    /// A phase begins, and the phase before it ends.
    Phase {
        phase: Phase,
    },
    /// The ids of the checks for which this run is going to collect evidence.
    ChecksPlanned {
        checks: Vec<String>,
    },
    /// A step of starting or setting up the cluster is done.
    SetUp {
        step: String,
        took_ms: f64,
    },
    /// A node asked to join at `requested_ms` and was a voter from `voter_ms` on.
    NodeJoined {
        node: NodeId,
        requested_ms: f64,
        voter_ms: f64,
    },
    /// All voters are healthy for the first time. `took_ms` counts from the start of the first process.
    /// `reused_state` is true when the first node started with a store that an earlier run had saved.
    ClusterReady {
        took_ms: f64,
        reused_state: bool,
    },

    /// A rate stage of a ramp begins (`load` is the index in the scenario).
    Stage {
        load: u16,
        rate: f64,
    },
    /// The ramp ended early, because the server clearly missed an objective.
    /// If another stage follows, the ramp has only rested.
    RampEnded {
        load: u16,
        reason: String,
    },

    /// A fault is about to be injected. This line is on disk before anything is done.
    FaultRequested {
        fault: String,
        kind: FaultKind,
        target: Target,
        nodes: Vec<NodeId>,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        link: Option<LinkFault>,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        strain: Option<ResourceFault>,
    },
    /// The fault took hold; `evidence` shows it.
    FaultApplied {
        fault: String,
        evidence: String,
    },
    /// The fault had no effect, or could not be injected. No verdict follows from it.
    FaultNotApplied {
        fault: String,
        reason: String,
    },
    HealRequested {
        fault: String,
    },
    Healed {
        fault: String,
        evidence: String,
    },
    HealFailed {
        fault: String,
        reason: String,
    },

    /// An action of an operator is about to be done. This line is on disk before anything is sent.
    ActionRequested {
        action: String,
        /// For example `write sys/mounts/old`.
        what: String,
    },
    /// The action succeeded, or was given up.
    ActionEnded(Box<ActionEnded>),
    /// A node responded to an expectation of the scenario's own. Written when the response changes, and for
    /// the last one.
    NodeAnswered(Box<NodeAnswered>),
    /// Every node was queried about every setting that an action had changed.
    SettingsRead(Box<SettingsRead>),
    /// Written for each field that is wrong in the next [`Event::SettingsRead`].
    SettingValues(Box<crate::SettingValues>),

    /// A node with auto-unseal was started. `opened` is false when it stayed sealed although its key had long
    /// been available. `starts` counts the starts, each after an exit of its own. `said` holds how it exited
    /// the first time and its last words. `hung` is true when it ran but did not respond, or stayed sealed,
    /// until its key was available.
    CameBack {
        node: NodeId,
        opened: bool,
        starts: u32,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        said: Option<String>,
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        hung: bool,
        took_ms: f64,
    },

    /// A node's process ended, and Vaultquake had not ended it.
    NodeEnded(NodeEnded),
    /// A node does not serve, although everything that was done to it is undone.
    NotBack(RecoveryFailure),

    /// A replaced secret was tried: `key shares` on a restarted node, or the `root token`. `accepted` is
    /// absent where the node gave no clear response.
    RetiredTried {
        what: String,
        node: NodeId,
        sent_ms: f64,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        accepted: Option<bool>,
        said: String,
    },

    /// The version that a node reports after an upgrade.
    NodeVersion {
        node: NodeId,
        version: String,
    },

    /// The differences between the server's configuration before and after an upgrade.
    ConfigurationCompared {
        compared: u32,
        changes: Vec<ConfigurationChange>,
    },

    /// A comparison at the end (`the nodes`, `the configuration`) was not possible because of a node.
    NotCompared {
        what: String,
        reason: String,
    },

    /// The network was changed, and at `t_ms` the change had taken effect on every link. `disturbed` is false
    /// when the network was restored.
    LinksSet {
        fault: String,
        disturbed: bool,
        /// When the change was requested.
        requested_ms: f64,
        /// The means, such as `TCP proxies`.
        way: String,
        evidence: String,
    },
    /// The round trips between the sites, before the load or after the recovery.
    DistancesMeasured {
        when: ProbeWhen,
        distances: Vec<Distance>,
    },
    /// The result of probe packets in one direction between two nodes. Vaultquake sends them without the
    /// servers.
    LinkProbe {
        fault: String,
        /// Before the injection, during the fault, or after the heal.
        when: ProbeWhen,
        from: NodeId,
        to: NodeId,
        /// The disturbance that was requested for this direction.
        asked: Impairment,
        sent: u32,
        arrived: u32,
        /// The one-way delay of the packets that arrived, in milliseconds.
        delay_ms: Option<DelayMs>,
    },

    /// The node reports another role. `previous_ms` is the last poll that still saw the old role.
    Role {
        node: NodeId,
        role: Role,
        previous_ms: f64,
    },
    /// The polls of one node in about one second: time, applied and committed raft index.
    Indices {
        node: NodeId,
        samples: Vec<(f64, u64, u64)>,
    },
    /// The leader of a term, as autopilot reports it.
    Term {
        term: u64,
        leader: NodeId,
    },
    /// The cluster's redundancy, as autopilot reports it; written when it changes. Without autopilot every
    /// node counts as a voter, and it is also written once a second.
    Redundancy {
        voters: u8,
        healthy: u8,
        failure_tolerance: u8,
    },
    /// Autopilot no longer lists a member, or lists it again. `node` is its id in Raft.
    Membership {
        node: NodeId,
        is_member: bool,
    },
    /// The health check of one node, which standbys pass. Status 0: no response within the deadline.
    Health {
        node: NodeId,
        status: u16,
        latency_ms: f64,
    },
    /// The TLS versions that a node accepts, and those that it refuses.
    TlsProbe {
        node: NodeId,
        accepted: Vec<String>,
        refused: Vec<String>,
    },
    /// A fresh AppRole token, as `auth/token/lookup-self` describes it.
    TokenLookup {
        ttl_s: f64,
        renewable: bool,
    },

    /// The control probe's metrics for about one second. The window is `window_ms` long and ends at `t_ms`.
    Control {
        window_ms: f64,
        stall_p99_ms: f64,
        stall_max_ms: f64,
        echo_p99_ms: f64,
        echo_max_ms: f64,
    },
    /// The CPU time, in seconds, that was used in about one second. The window is `window_ms` long and ends
    /// at `t_ms`.
    Cpu {
        window_ms: f64,
        servers: f64,
        /// All runs of the same command together, when several run side by side.
        harness: f64,
        /// The servers of the other runs.
        #[serde(default)]
        siblings: f64,
        other: f64,
        steal: f64,
    },
    /// The part of `other` in the next [`Event::Cpu`] that ran at idle priority.
    IdleCpu {
        seconds: f64,
    },
    /// How long the servers' threads waited for a core in the window of the next [`Event::Cpu`]. Only on a
    /// busy machine.
    CpuWait {
        seconds: f64,
    },

    /// A short-lived token, lease or secret id was created. `subject` is a name that the harness gives it,
    /// never the token.
    Minted {
        fault: String,
        subject: String,
        #[serde(default)]
        credential: Credential,
        ttl_ms: f64,
        /// `None` when the document does not say it.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        documented_ttl_ms: Option<f64>,
        /// What ends it apart from its time to live.
        #[serde(default, skip_serializing_if = "EndRule::is_left_alone")]
        end: EndRule,
    },
    /// An action on a credential through one node. `granted` is `None` when the node gave no clear response.
    Acted {
        fault: String,
        subject: String,
        act: CredentialAction,
        node: NodeId,
        sent_ms: f64,
        granted: Option<bool>,
        /// `None` without a response.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        status: Option<u16>,
    },
    /// A node was asked whether a credential is valid. `alive` is `None` when the node gave no clear
    /// response.
    Sighting {
        fault: String,
        subject: String,
        node: NodeId,
        sent_ms: f64,
        alive: Option<bool>,
    },

    /// After recovery: what the cluster stores for one key. `versions` are (number, digest) of the versions
    /// that are still kept. `current` is `None` when the key does not exist. `others` are pairs of a
    /// requested version and the different one that was returned.
    ReadBack {
        key: u32,
        node: NodeId,
        current: Option<u64>,
        versions: Vec<(u64, String)>,
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        others: Vec<(u64, u64)>,
    },
    /// The same for a mount of KV version 1, which keeps only the newest value. `digest` is `None` when the
    /// key does not exist.
    ValueReadBack {
        key: u32,
        node: NodeId,
        digest: Option<String>,
    },
    /// A key that could not be read back, with the reason.
    ReadBackFailed {
        key: u32,
        reason: String,
    },
    /// These standbys forward every request to the active node and serve none themselves. They are queried
    /// once, before the load.
    StandbysForward {
        nodes: Vec<NodeId>,
    },
    /// Every node was queried for everything that can be read, after the cluster had settled.
    NodesCompared {
        compared: u32,
        /// How many responses differed at first and agreed later.
        settled_late: u32,
        /// Paths that were not compared, each with the reason.
        left_out: Vec<String>,
        differences: Vec<NodeDifference>,
        #[serde(flatten)]
        details: ComparisonDetails,
    },
    /// After the cluster had settled, a node decrypted some of the acknowledged ciphertexts: number and
    /// digest of the plaintext.
    Decrypted {
        node: NodeId,
        plaintexts: Vec<(u32, String)>,
    },
    /// The node repeatedly refused to decrypt these ciphertexts; with its error message.
    DecryptionRefused {
        node: NodeId,
        refused: Vec<(u32, String)>,
    },
    /// The node was asked to decrypt all ciphertexts. `unanswered` counts those without a clear response.
    /// `key_version` is the newest version of the key that the node knows.
    DecryptionDone {
        node: NodeId,
        unanswered: u32,
        key_version: Option<u64>,
    },
    /// The authority that signs the certificates, as it was before the load: DER in base64.
    CertificateAuthority {
        der: String,
    },
    /// A certificate that the server issued and acknowledged: DER in base64.
    Certificate {
        serial: String,
        der: String,
    },
    /// The revocation list that a node serves after the cluster has settled: DER in base64.
    RevocationList {
        node: NodeId,
        der: String,
    },
    /// What the node said with OCSP, just before the event with its revocation list.
    OcspAsked {
        node: NodeId,
        responses: crate::OcspResponses,
    },
    /// The read-back is complete: every key with an acknowledged write was read.
    ReadBackDone {
        keys: u32,
    },

    /// A snapshot of the whole store was taken through the active node under load. It was requested at
    /// `asked_ms` and complete at `t_ms`.
    SnapshotTaken {
        node: NodeId,
        asked_ms: f64,
        bytes: u64,
    },
    /// What the snapshot holds for one key, read from a new cluster into which it was restored. The fields
    /// are those of `read_back`.
    Restored {
        key: u32,
        current: Option<u64>,
        versions: Vec<(u64, String)>,
    },
    /// The same for a mount of KV version 1. The fields are those of `value_read_back`.
    ValueRestored {
        key: u32,
        digest: Option<String>,
    },
    /// Every key was read from the restored store. `took_ms` is the time from the upload until the store was
    /// served.
    RestoredAll {
        keys: u32,
        took_ms: f64,
    },
    /// The snapshot could not be taken, restored or read, with the reason.
    SnapshotFailed {
        reason: String,
    },
    /// The snapshot before an upgrade, and whether it is intact.
    SnapshotFirst(SnapshotFirst),
    /// A defect in a node's log, found after the servers had ended.
    ServerDefect(ServerDefect),
    /// The logs that were searched for defects.
    LogsRead(LogsRead),
    /// The result of reading the audit files, after the servers had ended.
    AuditRead(Box<AuditRead>),
    /// The result of the search for the run's secrets, after the servers had ended.
    PlaintextSearched(Box<PlaintextSearch>),

    /// A login with database credentials. `worked` is absent where the database could not be queried.
    CredentialsTried {
        subject: String,
        sent_ms: f64,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        worked: Option<bool>,
        #[serde(default, skip_serializing_if = "String::is_empty")]
        said: String,
    },
    /// What the database said about the user of a login that worked.
    DatabaseUserSeen {
        subject: String,
        user: crate::DatabaseUser,
    },
    /// The run's roles in the database have changed since the last look, which began at `previous_ms`.
    DatabaseRoles {
        previous_ms: f64,
        appeared: Vec<String>,
        gone: Vec<String>,
    },
    /// The database became reachable or unreachable. `previous_ms` is the start of the last look that saw the
    /// other state.
    DatabaseWatch {
        reachable: bool,
        previous_ms: f64,
        said: String,
    },
    /// The last look at the database, after the leases should have ended: the run's roles that still exist.
    DatabaseRolesLeft {
        sent_ms: f64,
        roles: Vec<String>,
    },

    /// A storm is complete. For leases, `made` is their number, `kept` is the number of leases outside the
    /// storm, and at `due_ms` the storm's leases expire. For logins, `made` is the number that succeeded.
    StormMade {
        fault: String,
        leases: bool,
        asked: u32,
        made: u32,
        kept: u32,
        began_ms: f64,
        due_ms: Option<f64>,
        /// The time until the last lease was created, or the last login succeeded.
        took_ms: f64,
        median_ms: Option<f64>,
        p99_ms: Option<f64>,
    },
    /// All leases of a storm were revoked by their prefix. `status` is absent when there was no response.
    StormRevoked {
        fault: String,
        sent_ms: f64,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        status: Option<u16>,
    },
    /// The number of leases inside and outside a storm, as the leader lists them.
    StormCounted {
        fault: String,
        sent_ms: f64,
        inside: u64,
        outside: u64,
    },

    /// Prometheus scrapes every node and has loaded these rules.
    AlertRules {
        scale: f64,
        scrape_ms: f64,
        rules: Vec<LoadedRule>,
    },
    /// An alert has changed its state since the last look, which began at `previous_ms`. `instance` is the
    /// node that it concerns, or empty when it concerns the cluster.
    AlertChanged {
        alert: String,
        form: AlertForm,
        instance: String,
        state: AlertState,
        previous_ms: f64,
    },
    /// The alerts are no longer watched. `missing` lists metrics and selectors of the rules without any
    /// series. `troubles` lists problems with the rules or with querying Prometheus.
    AlertsWatched {
        looks: u64,
        longest_gap_ms: f64,
        missing: Vec<String>,
        troubles: Vec<String>,
    },

    /// `abort_when` stopped the run.
    Aborted {
        reason: String,
    },
    /// A signal stopped the run.
    Interrupted {
        signal: String,
    },
    /// The harness itself failed. This says nothing about the server.
    HarnessError {
        reason: String,
    },
    /// Everything was shut down, and the run is complete.
    Ended,

    /// Something was seen of a client that runs for the whole scenario.
    Client {
        client: String,
        seen: crate::ClientSeen,
    },
    /// The requests of audit logs are ready to be sent.
    TrafficPrepared(Box<crate::TrafficShare>),
    /// The nodes of this fault stay down for good, as the scenario says.
    LeftDown {
        fault: String,
    },
    /// The voters as autopilot reports them; written when they change, in runs with nodes that stay down or
    /// join.
    Voters {
        healthy: Vec<NodeId>,
        unhealthy: Vec<NodeId>,
        failure_tolerance: u8,
    },
    /// What one server uses. Written every few seconds, and less often in a long run.
    Usage(Box<crate::NodeUsage>),
    /// The stores of the nodes were compared, after the servers had ended.
    ReplicasCompared(Box<crate::ReplicaComparison>),
    /// A step of the fault `corrupt`.
    Damage(Box<crate::DamageRecord>),
    /// A login with the password of the static role that a request at `read_ms` got. Passwords are numbered
    /// from 1. `worked` is absent where the database could not be queried.
    StaticPasswordTried {
        password: u32,
        read_ms: f64,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        worked: Option<bool>,
    },
    /// The first node was initialised with a shorter election timeout than its own.
    StartedQuickly,
    FileDiffers(Box<crate::FileDifference>),
    FileFailed(Box<crate::FileFailure>),
    /// A node needs a person, for a reason that no other fault and no busy machine explains.
    StaysDown(RecoveryFailure),
    RestartedByProbe {
        node: NodeId,
        why: String,
    },
    /// A scrape job or an alert of the user does not work with a healthy cluster. The run goes on.
    MonitoringFailed(Box<crate::FileFailure>),
    /// An alert of the user fires for a healthy cluster too, so it tells of no outage.
    AlertAlwaysFires {
        alert: String,
    },
    /// What the plan of an upgrade needs beside its faults.
    Procedure(Box<crate::ProcedureEvent>),
    /// Something was seen of an application, or of a client whose requests are recorded.
    Application {
        application: String,
        seen: Box<crate::ApplicationEvent>,
    },
    ForeignResponse(Box<crate::ForeignResponse>),
    FaultLeftOut(Box<crate::LeftOutFault>),
}

impl From<crate::ProcedureEvent> for Event {
    fn from(event: crate::ProcedureEvent) -> Self {
        Self::Procedure(event.into())
    }
}
