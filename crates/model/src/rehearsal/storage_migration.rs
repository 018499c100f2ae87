//! The report of a rehearsed `operator migrate`. It contains no key, no token, and no name or value of a
//! secret.

use crate::rehearsal::{CopyServer, RestoreCheck, RestoreStep};
use crate::{Provenance, Verdict};
use jiff::Timestamp;
use serde::{Deserialize, Serialize};

pub const MIGRATION_VERSION: u32 = 1;
/// Its file in the run folder.
pub const MIGRATION_JSON: &str = "migration.json";

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct MigrationReport {
    pub version: u32,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub twin: Option<Provenance>,
    /// The worst of the checks. Only a pass is GO.
    pub verdict: Verdict,
    pub headline: String,
    pub checks: Vec<RestoreCheck>,
    /// After a failed start: what came of starting `to` on the migrated store in place of `from`.
    pub way_out: Option<String>,
    /// The type of the old storage, as in its stanza.
    pub storage: String,
    pub from: CopyServer,
    pub to: Option<CopyServer>,
    pub began_at: Timestamp,
    /// In the old storage.
    pub entries: u64,
    /// The sum of the steps. `None` if no server has served from Raft.
    pub downtime_ms: Option<f64>,
    pub steps: Vec<RestoreStep>,
}
