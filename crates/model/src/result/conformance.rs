//! The result of a conformance suite: one outcome per case and server.

use crate::{Account, Server, Verdict};
use serde::{Deserialize, Serialize};

/// `conformance.json`, version 1: a public contract. Fields may be added, never renamed.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ConformanceResult {
    pub version: u32,
    pub started_at: jiff::Timestamp,
    pub duration_ms: f64,
    /// Fail when any outcome was unexpected; inconclusive when a case was not judged, or there was no case.
    pub verdict: Verdict,
    pub command: String,
    /// In the order of the command line.
    pub servers: Vec<ServerConformance>,
}

/// One server's column.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ServerConformance {
    pub server: Server,
    /// `process`, `docker`, or the address of the server.
    pub backend: String,
    /// In the order of the catalogue.
    pub cases: Vec<CaseResult>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct CaseResult {
    pub id: String,
    /// What is documented, in one line.
    pub meaning: String,
    /// The document that says it.
    pub source: String,
    #[serde(flatten)]
    pub outcome: CaseOutcome,
    /// Why the divergence is known; from the committed file of known divergences.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub expected: Option<String>,
    /// The older version for which the divergence is listed, if it is not listed for this one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub inherited_from: Option<String>,
    pub took_ms: f64,
}

/// The outcome of one case.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "outcome", rename_all = "snake_case")]
pub enum CaseOutcome {
    Conforms,
    /// The server diverges from its documentation. Both texts are quoted.
    Differs {
        documented: String,
        observed: String,
    },
    /// The server does not have this feature.
    NotApplicable {
        found_out: String,
    },
    /// Something that the case needs is missing on this machine or server.
    NotJudged {
        missing: String,
    },
    /// The harness could not carry out the case. That says nothing about the server.
    Broken {
        why: String,
    },
}

/// How the outcome of a case compares with the expected one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum CaseStatus {
    Conforms,
    /// The server differs, and the file of known divergences lists it.
    KnownDivergence,
    /// The server differs, and no entry lists it.
    Unexpected,
    /// An entry says that the server differs, but it does not.
    Vanished,
    NotApplicable,
    NotJudged,
    Broken,
}

impl CaseResult {
    /// Whether the server conforms where the version that it inherits from differed.
    pub fn is_fixed(&self) -> bool {
        self.outcome == CaseOutcome::Conforms && self.inherited_from.is_some()
    }

    pub fn standing(&self) -> CaseStatus {
        // An inherited entry makes no claim about this version, so it cannot be out of date.
        let differs = matches!(self.outcome, CaseOutcome::Differs { .. });
        let expected = if differs || self.inherited_from.is_none() { self.expected.as_ref() } else { None };
        match (&self.outcome, expected) {
            (CaseOutcome::Conforms, None) => CaseStatus::Conforms,
            (CaseOutcome::Differs { .. }, Some(_)) => CaseStatus::KnownDivergence,
            (CaseOutcome::Differs { .. }, None) => CaseStatus::Unexpected,
            (CaseOutcome::Conforms | CaseOutcome::NotApplicable { .. }, Some(_)) => CaseStatus::Vanished,
            (CaseOutcome::NotApplicable { .. }, None) => CaseStatus::NotApplicable,
            (CaseOutcome::NotJudged { .. }, _) => CaseStatus::NotJudged,
            (CaseOutcome::Broken { .. }, _) => CaseStatus::Broken,
        }
    }
}

impl CaseStatus {
    pub const ALL: [CaseStatus; 7] = [
        CaseStatus::Conforms,
        CaseStatus::KnownDivergence,
        CaseStatus::Unexpected,
        CaseStatus::Vanished,
        CaseStatus::NotApplicable,
        CaseStatus::NotJudged,
        CaseStatus::Broken,
    ];

    pub fn words(self) -> &'static str {
        match self {
            CaseStatus::Conforms => "conforms",
            CaseStatus::KnownDivergence => "differs, as known",
            CaseStatus::Unexpected => "differs unexpectedly",
            CaseStatus::Vanished => "no longer differs",
            CaseStatus::NotApplicable => "not applicable",
            CaseStatus::NotJudged => "not judged",
            CaseStatus::Broken => "test error",
        }
    }
}

impl ServerConformance {
    pub fn count(&self, standing: CaseStatus) -> usize {
        self.cases.iter().filter(|case| case.standing() == standing).count()
    }
}

impl ConformanceResult {
    pub const VERSION: u32 = 1;

    /// The verdict over all servers: fail if anything was unexpected, inconclusive if a case was not judged
    /// or none applied.
    pub fn verdict_of(servers: &[ServerConformance]) -> Verdict {
        let verdict = |case: &CaseResult| match case.standing() {
            CaseStatus::Conforms | CaseStatus::KnownDivergence => Some(Verdict::Pass),
            CaseStatus::Unexpected | CaseStatus::Vanished => Some(Verdict::Fail),
            CaseStatus::NotJudged | CaseStatus::Broken => Some(Verdict::Inconclusive),
            CaseStatus::NotApplicable => None,
        };
        servers.iter().flat_map(|server| &server.cases).filter_map(verdict).collect::<Account>().verdict()
    }
}
