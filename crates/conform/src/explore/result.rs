//! The result of an exploration, which is `exploration.json`.

use crate::explore::invariant::Invariant;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use vaultquake_model::{Server, Verdict};

/// Finding nothing says little about a server of which less was reached.
const OPERATIONS_PERCENT_MIN: usize = 80;

#[derive(Serialize, Deserialize)]
pub struct Exploration {
    pub version: u32,
    pub verdict: Verdict,
    pub command: String,
    pub seed: u64,
    pub duration_s: u64,
    pub servers: Vec<ServerResult>,
    /// If there were two servers.
    pub comparison: Option<Comparison>,
}

#[derive(Serialize, Deserialize)]
pub struct ServerResult {
    pub server: Server,
    pub sequences: usize,
    pub coverage: Coverage,
    pub findings: Vec<Finding>,
    /// Suspicions that no fresh cluster has confirmed.
    pub unconfirmed: Vec<Suspicion>,
    /// Sequences that could not be run, which says nothing about the server.
    pub errors: Vec<String>,
}

#[derive(Default, Serialize, Deserialize)]
pub struct Coverage {
    pub requests: usize,
    pub checks: BTreeMap<Invariant, usize>,
    pub operations: Share,
    pub fields: Share,
    /// With the last response to each.
    pub missed_operations: BTreeMap<String, String>,
    pub missed_fields: BTreeMap<String, Vec<String>>,
    /// By reason.
    pub left_out: BTreeMap<String, Vec<String>>,
}

#[derive(Default, Serialize, Deserialize)]
pub struct Share {
    pub reached: usize,
    pub total: usize,
}

impl Share {
    pub fn percent(&self) -> usize {
        100 * self.reached / self.total.max(1)
    }
}

#[derive(Serialize, Deserialize)]
pub struct Finding {
    pub id: String,
    #[serde(rename = "law")]
    pub invariant: Invariant,
    /// What the responses showed.
    pub observed: String,
    /// Each step with its outcome.
    pub steps: Vec<String>,
    /// Whether shrinking came to its end in the time.
    pub is_shrunk: bool,
    /// The cause of a known finding, or the reason of an accepted one.
    pub known: Option<String>,
    /// Whether the same steps break the law on the other server.
    pub on_other_server: Option<bool>,
    /// Below the result folder. It has `reproduce.sh` and `scenario.yaml`.
    pub folder: String,
}

#[derive(Clone, Serialize, Deserialize)]
pub struct Suspicion {
    pub id: String,
    pub status: SuspicionStatus,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum SuspicionStatus {
    NotReproduced,
    /// The time was up, or no cluster could be started.
    NotReplayed,
    /// It was not reproduced, but the server's log had a panic.
    PanickedOnce,
}

#[derive(Serialize, Deserialize)]
pub struct Comparison {
    /// Requests whose responses were compared.
    pub requests: usize,
    /// Of the operations in scope that both servers have, those that were compared.
    pub operations: Share,
    pub differences: Vec<Difference>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum DifferenceKind {
    Status,
    Value,
    Field,
    Message,
    Description,
}

#[derive(Serialize, Deserialize)]
pub struct Difference {
    pub kind: DifferenceKind,
    pub cause: String,
    pub operations: Vec<String>,
    /// The shortest request that showed it.
    pub example: String,
    /// What each server gave for the example.
    pub responses: [String; 2],
}

impl ServerResult {
    pub fn new_findings(&self) -> impl Iterator<Item = &Finding> {
        self.findings.iter().filter(|finding| finding.known.is_none())
    }

    /// Why the absence of new findings is no pass.
    pub fn uncertainties(&self) -> Vec<String> {
        let mut uncertainties = Vec::new();
        if self.coverage.operations.percent() < OPERATIONS_PERCENT_MIN {
            uncertainties.push(format!(
                "Less than {OPERATIONS_PERCENT_MIN} % of the operations succeeded. Give more time with \
                 --for."
            ));
        }
        // The other laws do not apply to every area.
        for invariant in [Invariant::Survives, Invariant::NodesAgree, Invariant::Serializable] {
            if !self.coverage.checks.contains_key(&invariant) {
                uncertainties.push(format!(
                    "The law {} was never checked. Give more time with --for.",
                    invariant.name()
                ));
            }
        }
        if 10 * self.errors.len() > self.sequences
            && let Some(error) = self.errors.first()
        {
            uncertainties.push(format!("{} sequences could not be run: {error}", self.errors.len()));
        }
        uncertainties.extend(self.unconfirmed.iter().filter_map(|Suspicion { id, status }| match status {
            SuspicionStatus::NotReproduced => None,
            SuspicionStatus::NotReplayed => {
                Some(format!("A suspicion could not be replayed in the time: {id}"))
            }
            SuspicionStatus::PanickedOnce => Some(format!("The server panicked, but not in a replay: {id}")),
        }));
        uncertainties
    }
}

pub fn verdict(servers: &[ServerResult]) -> Verdict {
    if servers.iter().any(|server| server.new_findings().next().is_some()) {
        Verdict::Fail
    } else if servers.iter().any(|server| !server.uncertainties().is_empty()) {
        Verdict::Inconclusive
    } else {
        Verdict::Pass
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn verdict_after(edit: impl FnOnce(&mut ServerResult)) -> Verdict {
        let checks = Invariant::ALL.map(|invariant| (invariant, 1)).into();
        let mut result = ServerResult {
            server: Server { product: "vault".into(), version: "2.0.1".into() },
            sequences: 5,
            coverage: Coverage { operations: Share { reached: 8, total: 10 }, checks, ..Coverage::default() },
            findings: Vec::new(),
            unconfirmed: Vec::new(),
            errors: Vec::new(),
        };
        edit(&mut result);
        verdict(&[result])
    }

    #[test]
    fn finding_nothing_passes_only_if_enough_was_seen_and_decided() {
        let suspecting =
            |status| verdict_after(|result| result.unconfirmed.push(Suspicion { id: "a".into(), status }));
        assert_eq!(suspecting(SuspicionStatus::NotReproduced), Verdict::Pass);
        let doubtful = [
            suspecting(SuspicionStatus::NotReplayed),
            suspecting(SuspicionStatus::PanickedOnce),
            verdict_after(|result| result.coverage.operations.reached = 7),
            verdict_after(|result| {
                result.coverage.checks.retain(|invariant, _| *invariant != Invariant::NodesAgree)
            }),
            verdict_after(|result| result.errors.push("no cluster".into())),
        ];
        assert_eq!(doubtful, [Verdict::Inconclusive; 5]);
    }
}
