//! The report of a restore drill: whether a snapshot restores, how fast, and what would be lost. It contains
//! no key, no token, and no name or value of a secret.

use crate::rehearsal::CopyServer;
use crate::{Provenance, Verdict};
use jiff::Timestamp;
use serde::{Deserialize, Serialize};
use std::path::PathBuf;

pub const RESTORE_VERSION: u32 = 1;
/// The names of its files in the run folder.
pub const RESTORE_JSON: &str = "restore.json";
pub const RESTORE_HTML: &str = "restore.html";

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct RestoreReport {
    pub version: u32,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub twin: Option<Provenance>,
    /// The worst of the checks.
    pub verdict: Verdict,
    pub headline: String,
    /// The texts of the checks that did not pass, failures first.
    pub findings: Vec<String>,
    pub checks: Vec<RestoreCheck>,
    pub server: CopyServer,
    pub began_at: Timestamp,
    pub took_ms: f64,

    /// The file that was tested. Of a folder, the newest.
    pub snapshot: PathBuf,
    pub bytes: u64,
    /// If that file is cut off or damaged: the newest one of its folder that is whole.
    pub newest_whole: Option<PathBuf>,
    pub taken_at: Option<Timestamp>,
    pub taken_at_source: Option<SnapshotTimeSource>,
    /// When the drill began. Everything written in this time would be lost.
    pub age_ms: Option<f64>,
    pub rpo_ms: Option<f64>,

    /// From the start of the first empty node until all voters serve. `None` if they never did.
    pub restore_ms: Option<f64>,
    /// How many voters the drill forms.
    pub voters: u8,
    pub steps: Vec<RestoreStep>,
    pub rto_ms: Option<f64>,

    /// In the snapshot file. The sum of the next four.
    pub entries: u64,
    /// The restored server decrypted them.
    pub readable: u64,
    /// Keys and settings of the seal, which no API returns. The server needed them to unseal, or they are not
    /// encrypted.
    pub of_the_seal: u64,
    pub unreadable: u64,
    /// They could not be checked.
    pub undecided: u64,
    /// Where the unreadable and the undecided entries are.
    pub problems: Vec<EntryProblem>,
    pub mounts: Vec<MountContent>,

    /// The whole snapshot before it in its folder, with which it was compared.
    pub previous: Option<PathBuf>,
    /// Between these two.
    pub interval_ms: Option<f64>,
    pub writes_per_second: Option<f64>,
    pub write_rate_source: Option<WriteRateSource>,
    /// An estimate: the rate times the age.
    pub lost_writes: Option<u64>,
}

/// One question of the drill, with its result.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct RestoreCheck {
    /// Stable, such as `entries-readable`.
    pub name: String,
    pub verdict: Verdict,
    /// Whole sentences.
    pub text: String,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct RestoreStep {
    pub what: String,
    pub took_ms: f64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum SnapshotTimeSource {
    /// The time that the server wrote into the archive.
    Content,
    /// The time at which the file was last changed, which copying can reset.
    FileTime,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum WriteRateSource {
    /// Requests in the audit log that change the store, logins included.
    AuditLog,
    /// Entries of the Raft log between the two snapshots. One request may make several, and an idle server
    /// makes some.
    RaftIndex,
}

/// Entries of one mount that have the same problem.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct EntryProblem {
    /// A failure for unreadable entries, and inconclusive for undecided ones.
    pub verdict: Verdict,
    pub mount: String,
    pub count: u64,
    /// The key of the first in the store, without the parts that can name a secret.
    pub first_key: String,
    /// Its position among the entries of the snapshot, from 1.
    pub first_position: u64,
    #[serde(rename = "why")]
    pub reason: String,
}

/// What one mount, or one part of the server's own data, holds.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct MountContent {
    /// Its path in the API if that is known, or else its folder in the store.
    pub name: String,
    /// Its folder in the store, such as `logical/UUID/`.
    pub folder: String,
    pub now: StoredSize,
    /// In the previous snapshot, if there is one.
    pub before: Option<StoredSize>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct StoredSize {
    pub entries: u64,
    pub bytes: u64,
}
