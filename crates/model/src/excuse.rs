//! The table of excuses: every reason for which something bad that was seen does not fail a verdict.
//!
//! The module `policy` applies the table, and the book's page of excuses is generated from it. An excuse that
//! is not in this table does not exist.

use crate::Verdict;
use CheckOutcome::{Missed, Undecided, Violated};
use serde::{Deserialize, Serialize};

/// What one check saw, before any excuse. The gravest is the greatest.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum CheckOutcome {
    Held,
    /// The evidence does not decide it.
    Undecided,
    /// Something was late, slow or unavailable.
    Missed,
    /// A safety violation: a wrong answer, lost data, or access that should have been refused.
    Violated,
}

/// For a check that is not about safety.
impl From<Verdict> for CheckOutcome {
    fn from(verdict: Verdict) -> Self {
        match verdict {
            Verdict::Pass => Self::Held,
            Verdict::Inconclusive => Undecided,
            Verdict::Fail => Missed,
        }
    }
}

/// What an excuse may do, and what it needs.
pub struct ExcuseRule {
    /// The name in results and reports. It never changes.
    pub name: &'static str,
    /// The policy ignores the excuse for every other outcome.
    pub outcomes: &'static [CheckOutcome],
    /// The best verdict of a check that it excuses.
    pub leaves: Verdict,
    pub covers: &'static str,
    pub evidence: &'static str,
    pub bound: &'static str,
}

/// Declares the enum of excuses with the rule of each.
macro_rules! excuses {
    ($($variant:ident { name: $name:literal, $($field:ident: $value:expr,)* })*) => {
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
        pub enum Excuse {
            $(#[serde(rename = $name)] $variant,)*
        }

        impl Excuse {
            pub const ALL: &[Self] = &[$(Self::$variant,)*];

            pub const fn rule(self) -> &'static ExcuseRule {
                match self {
                    $(Self::$variant => &ExcuseRule { name: $name, $($field: $value,)* },)*
                }
            }
        }
    };
}

excuses! {
    NotUnderTest {
        name: "not-under-test",
        outcomes: &[Missed],
        leaves: Verdict::Pass,
        covers: "A missed objective that the scenario does not test, or in a night no scenario.",
        evidence: "The row is not under `expect`.",
        bound: "Never a failed recovery. Of violations, only growing memory, stores and leases in a short run.",
    }
    NatureOfFault {
        name: "nature-of-fault",
        outcomes: &[Undecided, Missed, Violated],
        leaves: Verdict::Pass,
        covers: "What a fault breaks by its nature, as a restore takes back later writes.",
        evidence: "The fault took effect, and its description says what it breaks.",
        bound: "Only rows that the scenario does not expect, and no wrong response that the fault cannot cause.",
    }
    ShownOnPurpose {
        name: "shown-on-purpose",
        outcomes: &[Missed, Violated],
        leaves: Verdict::Pass,
        covers: "A violation that the scenario provokes.",
        evidence: "The scenario names its code under `shows`.",
        bound: "Only that code, and only in that scenario.",
    }
    KnownFinding {
        name: "known-finding",
        outcomes: &[Missed, Violated],
        leaves: Verdict::Pass,
        covers: "A documented problem of the server.",
        evidence: "An entry matches the release, the code and the circumstances.",
        bound: "The fields, the count and the duration that the entry names. Newer releases inherit an entry.",
    }
    BusyMachine {
        name: "busy-machine",
        outcomes: &[Missed],
        leaves: Verdict::Inconclusive,
        covers: "Something that was late while the machine was short of CPU time.",
        evidence: "An overload, and the time that the servers waited for a core, or a stall of the control probe.",
        bound: "The limit holds without that time. A timeout or a count needs waiting for a tenth of the time.",
    }
    FewStragglers {
        name: "few-stragglers",
        outcomes: &[Missed],
        leaves: Verdict::Pass,
        covers: "Database users that were removed a little late.",
        evidence: "The control probe or other requests to the database were slow at that time.",
        bound: "One user in twenty, by at most 2 s.",
    }
    ConnectionLimit {
        name: "connection-limit",
        outcomes: &[Missed],
        leaves: Verdict::Inconclusive,
        covers: "Requests that Vaultquake's limit of connections held back.",
        evidence: "The history marks them as never sent.",
        bound: "The limit holds without them.",
    }
    HarnessFailure {
        name: "harness-failure",
        outcomes: &[Missed],
        leaves: Verdict::Inconclusive,
        covers: "A missed objective of a run in which Vaultquake failed, or that has not ended.",
        evidence: "An error in the journal, a damaged folder, a load that fell behind, or a node that somebody else killed.",
        bound: "Only objectives, the recovery, and errors, elections or lost nodes without an explanation.",
    }
    FaultWithoutEffect {
        name: "fault-without-effect",
        outcomes: &[Missed],
        leaves: Verdict::Inconclusive,
        covers: "A missed limit for the time of a fault or of the recovery.",
        evidence: "No fault took effect.",
        bound: "Only those two phases.",
    }
    ReportedBefore {
        name: "reported-before",
        outcomes: &[Undecided, Missed],
        leaves: Verdict::Pass,
        covers: "A failure that an earlier night has reported, under `fail_on: news`.",
        evidence: "`nights.json` has the same failure.",
        bound: "Until it grows by half, or spreads to another load or alert rule.",
    }
    Flaky {
        name: "flaky",
        outcomes: &[Undecided, Missed],
        leaves: Verdict::Pass,
        covers: "A failure that the repeat of a night does not show.",
        evidence: "The repeat checked the same row, and passed.",
        bound: "A failure only once in 30 nights. It is news when it returns.",
    }
    CrowdedOut {
        name: "crowded-out",
        outcomes: &[Undecided],
        leaves: Verdict::Pass,
        covers: "A run of a night that has no verdict, and shared the machine with other runs.",
        evidence: "A repeat had the machine to itself.",
        bound: "Only that run. The repeat counts in its place.",
    }
    FewUndecided {
        name: "few-undecided",
        outcomes: &[Undecided],
        leaves: Verdict::Pass,
        covers: "Scenarios of a night that have no verdict, or did not start.",
        evidence: "The other scenarios have a verdict.",
        bound: "A tenth of those planned, and none of the benchmark. What fills spare time is not planned.",
    }
    UnpromisedLatency {
        name: "unpromised-latency",
        outcomes: &[Missed],
        leaves: Verdict::Pass,
        covers: "In a night, a built-in scenario's limit on latency.",
        evidence: "You have not promised that limit.",
        bound: "Ten times the limit.",
    }
    NotGated {
        name: "not-gated",
        outcomes: &[Undecided, Missed],
        leaves: Verdict::Pass,
        covers: "Access that a rehearsed change takes away or grants.",
        evidence: "`--fail-on` does not name its list.",
        bound: "Never a doubt whether a client breaks.",
    }
    Accepted {
        name: "accepted",
        outcomes: &[Undecided, Missed, Violated],
        leaves: Verdict::Pass,
        covers: "What your team has accepted.",
        evidence: "An entry of `--accept`, with its reason.",
        bound: "The size and the date that the entry names.",
    }
}

/// An excuse that changed what a check counts for. Results list each of them.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct UsedExcuse {
    pub excuse: Excuse,
    /// The id of the row, or the name of the finding.
    pub check: String,
    /// What shows that the excuse applies.
    pub evidence: String,
}
