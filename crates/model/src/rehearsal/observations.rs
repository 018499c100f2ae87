//! What was seen while a copy of a cluster was restored and upgraded in a sandbox. Facts only; the upgrade
//! report judges them.

use crate::{Inventory, NodeId, Verdict};
use jiff::Timestamp;
use serde::{Deserialize, Serialize};

pub const COPY_FACTS_VERSION: u32 = 1;

/// Contains paths of the cluster, so it belongs into `private/`. What was not reached stays empty.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct CopyFacts {
    pub version: u32,
    pub from: CopyServer,
    pub to: CopyServer,
    pub began_at: Timestamp,
    pub took_ms: f64,
    pub snapshot: SnapshotFacts,
    /// One entry for each look at the kernel's list of network interfaces.
    pub isolation: Vec<IsolationProof>,
    /// On the old version, right after the restore.
    pub before: Option<Inventory>,
    /// On the old version, after its nodes were restarted. What differs from `before` is not due to the
    /// upgrade.
    pub control: Option<Inventory>,
    /// On the new version, when every node runs it.
    pub after: Option<Inventory>,
    pub logs: Vec<StageLogs>,
    /// In the order in which the nodes were restarted or upgraded.
    pub steps: Vec<CopyStep>,
    /// What the servers tried to reach outside the sandbox.
    pub attempts: Vec<EgressAttempt>,
    pub way_back: RollbackResult,
    /// The judged load on mounts of our own.
    pub load: Option<CopyLoad>,
    /// What ended the rehearsal early.
    pub broken_off: Option<Aborted>,
    /// What was not removed at the end, in words for the operator.
    pub kept: Vec<String>,
}

impl CopyFacts {
    /// Before anything was seen.
    pub fn new(from: CopyServer, to: CopyServer, began_at: Timestamp, snapshot: SnapshotFacts) -> Self {
        Self {
            version: COPY_FACTS_VERSION,
            from,
            to,
            began_at,
            took_ms: 0.0,
            snapshot,
            isolation: Vec::new(),
            before: None,
            control: None,
            after: None,
            logs: Vec::new(),
            steps: Vec::new(),
            attempts: Vec::new(),
            way_back: RollbackResult::NotTried,
            load: None,
            broken_off: None,
            kept: Vec::new(),
        }
    }
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct CopyServer {
    /// `OpenBao` or `Vault`.
    pub product: String,
    pub version: String,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct SnapshotFacts {
    pub bytes: u64,
    /// When the snapshot was taken, if it says so.
    pub taken_at: Option<Timestamp>,
    /// From the upload until the restored node was active. `None` if it never was.
    pub restore_ms: Option<f64>,
}

/// The names of all network interfaces that the kernel listed at one moment.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct IsolationProof {
    pub at: Timestamp,
    /// What came next, for example `the restore` or `the start of n2`.
    pub ahead_of: String,
    pub interfaces: Vec<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum CopyStage {
    /// The restore and the first start, on the old version.
    Restore,
    /// The restart of every node, on the old version.
    Control,
    Upgrade,
    /// The old version on the store that the new one used.
    WayBack,
}

/// What one node logged in one stage.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct StageLogs {
    pub stage: CopyStage,
    pub node: NodeId,
    pub groups: Vec<LogGroup>,
}

/// Warnings and errors that say the same, apart from names and numbers.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct LogGroup {
    pub level: LogLevel,
    /// The part of the server that logged it, for example `core` or `secrets.database`.
    pub logger: String,
    /// The message with `…` in place of what varies.
    pub message: String,
    pub times: u64,
    /// The first of these lines, shortened.
    pub example: String,
    pub cause: Option<KnownCause>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum LogLevel {
    Warning,
    Error,
    /// The server ended or refused to start.
    Fatal,
}

/// A message whose meaning is known.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct KnownCause {
    pub id: String,
    pub effect: CauseEffect,
    /// What happened, in one sentence.
    pub means: String,
    /// What to do about it, in one sentence.
    pub advice: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum CauseEffect {
    /// Something no longer works.
    Breaks,
    /// Something needs attention.
    Warns,
    /// Only because the sandbox has no network.
    OnlyHere,
    /// Every restart causes it.
    Usual,
}

/// One restart or upgrade of one node.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct CopyStep {
    pub stage: CopyStage,
    pub node: NodeId,
    pub led: bool,
    pub from: String,
    pub to: String,
    /// From the stop of the node until it was unsealed again. `None` if it did not come back.
    pub back_ms: Option<f64>,
    /// From the stop of the node until the cluster had an active node again; 0 if it always had one.
    pub active_ms: Option<f64>,
    /// The longest time without a successful request of one kind. `None` if no load ran.
    pub outage_ms: Option<f64>,
    pub outage_of: Option<String>,
    /// The peak of the server's memory up to the end of this step.
    pub memory_bytes: Option<u64>,
    /// The last words of a server that ended or did not start.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub last_words: Vec<String>,
}

/// A kind of attempt to reach something outside the sandbox. None got out.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct EgressAttempt {
    pub stage: CopyStage,
    /// In plain English, for example `revoke an expired lease`.
    pub what: String,
    /// The mount or plugin that tried.
    pub by: String,
    pub times: u64,
}

/// Whether the old version can still use the store after the new one was active.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(tag = "old_version", rename_all = "snake_case")]
pub enum RollbackResult {
    /// It opened the store, and this is what it found.
    Opened { inventory: Option<Box<Inventory>> },
    /// It did not open the store.
    Refused { why: String },
    #[default]
    NotTried,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct CopyLoad {
    pub verdict: Verdict,
    /// The result in one sentence.
    pub said: String,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Aborted {
    pub stage: CopyStage,
    pub by: Cause,
    pub why: String,
}

/// What ended a rehearsal early. Only the server's failure says something about the upgrade.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Cause {
    Server,
    /// The unseal keys are those of another cluster.
    Keys,
    /// Vaultquake, the machine or the operator.
    Other,
}
