//! The upgrade report: what an upgrade does to one particular cluster. It contains no value of a secret.

use crate::rehearsal::{CauseEffect, CopyLoad, CopyServer, CopyStage, CopyStep, LogLevel};
use crate::{ResourceKind, Verdict};
use jiff::Timestamp;
use serde::{Deserialize, Serialize};

pub const COPY_SHEET_VERSION: u32 = 1;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct UpgradeReport {
    pub version: u32,
    /// Only a pass is GO.
    pub verdict: Verdict,
    /// One sentence.
    pub headline: String,
    pub from: CopyServer,
    pub to: CopyServer,
    pub began_at: Timestamp,
    pub took_ms: f64,
    /// 0 if the cluster had made-up data.
    pub snapshot_bytes: u64,
    pub snapshot_taken_at: Option<Timestamp>,
    pub restore_ms: Option<f64>,
    /// Paths are replaced by tokens such as `path-12`, which are the same in the whole report.
    pub paths_hidden: bool,
    /// What decides the verdict and what needs attention, the most serious first.
    pub findings: Vec<CopyFinding>,
    pub not_tested: Vec<NotTested>,
    pub things: Vec<ThingRow>,
    pub changes: Vec<SettingsChange>,
    /// How many responses were compared, and how many of them differ.
    pub answers_compared: u64,
    pub answers_changed: u64,
    pub secrets: Vec<SecretsRow>,
    pub counts: Vec<CountRow>,
    pub logs: Vec<LogRow>,
    /// New lines that every restart causes, or that only the missing network of the sandbox causes.
    pub logs_usual: u64,
    pub steps: Vec<CopyStep>,
    pub load: Option<CopyLoad>,
    pub attempts: Vec<AttemptRow>,
    pub way_back: WayBackRow,
    /// The proof that nothing could leave the sandbox, in one sentence.
    pub isolation: String,
    pub kept: Vec<String>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct CopyFinding {
    /// `Fail` and `Inconclusive` decide the verdict; `Pass` needs attention but prevents nothing.
    pub verdict: Verdict,
    pub what: String,
    pub advice: String,
}

/// A part of the cluster that a sandbox without a network cannot test.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct NotTested {
    pub what: String,
    /// Where the cluster uses it.
    pub used_by: Vec<String>,
    pub why: String,
    /// How to test it otherwise.
    pub advice: String,
}

/// One mount, auth method, audit device, plugin or database connection, before and after.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ThingRow {
    pub kind: ResourceKind,
    pub path: String,
    pub plugin: String,
    pub before: Seen,
    pub after: Seen,
    pub verdict: Verdict,
    /// Why it does not work, and what to do. Empty if it works.
    pub why: String,
    pub advice: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Seen {
    Works,
    Stuck,
    Missing,
    /// Nothing was seen that proves anything.
    Unknown,
}

/// A response of the server, a role or a policy that is different after the upgrade.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct SettingsChange {
    /// The first path with this change.
    pub path: String,
    /// The number of other paths with the same change.
    #[serde(default)]
    pub further: u64,
    /// For example `status 200 before, 404 after` or the names of the fields.
    pub change: String,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct SecretsRow {
    pub mount: String,
    pub compared: u64,
    pub same: u64,
    /// The first of those that are different or missing.
    pub different: Vec<String>,
    /// Listed but not compared.
    pub not_compared: u64,
    /// Only the first secrets were read, because there are more than the limit.
    pub is_cut: bool,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct CountRow {
    pub what: String,
    pub before: Option<u64>,
    pub after: Option<u64>,
}

/// A message that only the new version logs.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct LogRow {
    pub level: LogLevel,
    pub message: String,
    pub times: u64,
    pub nodes: Vec<String>,
    pub effect: Option<CauseEffect>,
    /// Empty if the message is not known.
    pub means: String,
    pub advice: String,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct AttemptRow {
    pub what: String,
    pub by: String,
    pub times: u64,
    pub stages: Vec<CopyStage>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct WayBackRow {
    /// `None` if it was not tried.
    pub possible: Option<bool>,
    pub said: String,
}
