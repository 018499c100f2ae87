//! The whole upgrade report of a rehearsal: what the copy holds, and what its clients get.

use crate::rehearsal::{
    ChangeReport, CheckRun, KmsOpening, LogShare, Rehearsed, ResponseSeen, UpgradeReport,
};
use crate::{Accepted, Effect, Provenance, UsedExcuse};
use serde::{Deserialize, Serialize};

/// The content of `copy.json`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct RehearsalReport {
    #[serde(flatten)]
    pub copy: UpgradeReport,
    #[serde(default)]
    pub rehearsed: Rehearsed,
    #[serde(default)]
    pub clients: Option<ClientReport>,
    #[serde(default)]
    pub checks: Vec<CheckRun>,
    #[serde(default)]
    pub kms_opening: Option<KmsOpening>,
    #[serde(default)]
    pub change: Option<ChangeReport>,
    /// The number of differences that may hit a client, and that the rehearsal could not decide.
    #[serde(default)]
    pub undecided: u64,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub twin: Option<Provenance>,
    /// Present for an upgrade.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub plan: Option<crate::rehearsal::UpgradePlan>,
    /// Those of the rehearsal, then those of its run under load.
    #[serde(default)]
    pub excuses: Vec<UsedExcuse>,
    /// The entries of `--accept` that would settle the findings, each with what it is about.
    #[serde(skip)]
    pub to_accept: Vec<(Accepted, String)>,
}

impl From<UpgradeReport> for RehearsalReport {
    fn from(copy: UpgradeReport) -> Self {
        Self {
            copy,
            rehearsed: Rehearsed::Upgrade,
            clients: None,
            checks: Vec::new(),
            kms_opening: None,
            change: None,
            undecided: 0,
            twin: None,
            plan: None,
            excuses: Vec::new(),
            to_accept: Vec::new(),
        }
    }
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ClientReport {
    pub clients: u64,
    pub requests: u64,
    /// Requests that other clients with the same rules stood in for.
    pub represented: u64,
    /// All clients that lose access, and all that gain some, without what was accepted.
    pub losing: Vec<String>,
    pub gaining: Vec<String>,
    /// Lost and gained access first, then what was accepted, then other responses.
    pub differences: Vec<DifferenceRow>,
    /// The number of rows beyond the limit.
    pub differences_left_out: u64,
    /// The positions in `things` of what clients used. The others that have `works` there only loaded.
    pub things_used: Vec<usize>,
    pub log: Option<LogShare>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct DifferenceRow {
    pub client: String,
    /// The number of other clients with the same difference. Only rows that decide nothing are merged.
    pub further: u64,
    pub request: String,
    pub before: ResponseSeen,
    pub after: ResponseSeen,
    pub access: Effect,
    pub detail: String,
    /// The policy and its rule; empty for a login.
    pub rule: String,
    pub times_in_log: u64,
    /// The operator's reason for accepting it.
    pub accepted: Option<String>,
}
