//! `linearizable`: the responses of the leader fit one order of all requests to a key, in which each request
//! takes effect between its sending and its response.
//!
//! **Which responses count.** A read counts when polls saw its node active before it was sent and after it
//! was answered, and no other node can have been active at any moment between ([`crate::facts::Leadership`]).
//! All other reads (of standbys, of a leader that is being replaced) are left out, and the note counts them.
//! `session` judges their age, and `responses-genuine` their values. A standby's refusal of a check-and-set
//! does not count either, nor does its response that there is nothing to delete: both come from its own,
//! perhaps old, data. Acknowledged writes count whichever node took them, because there is one log. A request
//! of unknown outcome may have taken effect at any time since, or never. A request that was refused for
//! certain had no effect.
//!
//! **How a key is decided.** The server hands out version numbers and the load never uses a value twice, so
//! the order of writes is known. Each key is decided by bounds on the moments of its versions
//! (`version_chain`). That is exact and near-linear: `cargo bench --bench linearizable` prints time and
//! memory for up to ten million operations. Only two cases need a search (`search`): deletions, which may hit
//! one version or the next, and unknown check-and-sets that compete with unknown writes. The search is
//! bounded. A key for which it gives up is inconclusive.
//!
//! **KV version 1** numbers nothing, but its values are unique, too. That decides every key without a search
//! (`kv1_register`). Writes that were lost and replaced before anybody read them leave no trace there.
//!
//! **A key with very many requests** is decided in pieces that are independent of each other (`pieces`), so
//! the memory does not grow with the run.
//!
//! **A retry** by an Agent or a balancer can make two versions of one write. A key that only retries keep
//! from being linearizable is undecided, and the note names the write (`repeated_writes`).
//!
//! **What a violation shows.** It comes with the smallest part of the key's history that still cannot be
//! ordered (`shrink`). The history is shrunk by allowing more, never by leaving an effect out.

mod decide;
mod describe;
mod history_to_steps;
mod kv1_register;
mod pieces;
mod repeated_writes;
mod search;
mod shrink;
mod step;
#[cfg(test)]
mod testing;
#[cfg(test)]
mod tests;
mod version_chain;
mod version_origins;

use super::{Checked, incomplete_history_reason, line_at, listed, sentences, violation};
use crate::facts::Facts;
use crate::history::{First, KeyHistory};
use decide::{Counterexample, Decision};
use history_to_steps::History;
use kv1_register::{Access, Clash, clash, settle};
use pieces::{Piece, Pieces, explain_foreign_value};
use repeated_writes::Retry;
use vaultquake_model::{InvariantId, Verdict, Violation, ViolationCode as Code};
use version_origins::Contradiction;

/// More operations would not help a reader.
const EVIDENCE_MAX: usize = 40;

pub fn has_data(facts: &Facts) -> bool {
    facts.history().count(|op| op.op.reads_a_secret() && op.is_ok()) > 0 && facts.acknowledged_writes() > 0
}

/// What became of some keys.
#[derive(Default)]
pub(super) struct KeyFindings {
    history: History,
    gave_up: u64,
    /// Keys with a violation that a request which is missing from the history could explain.
    unclear: u64,
    /// Keys that are linearizable only with the earlier attempts of a request.
    retries: Vec<(u32, Retry)>,
    violations: First<u32, Violation>,
}

impl KeyFindings {
    pub fn add(&mut self, facts: &Facts, secret: &KeyHistory, is_incomplete: bool) {
        let mut pieces = Pieces::default();
        let mut accesses = Vec::<Access>::new();
        let mut clashed = None::<Clash>;
        secret.chunks(|chunk| {
            if clashed.is_none() {
                accesses.extend(chunk.foreign_writes().filter_map(|write| History::default().access(write)));
            }
            for op in chunk.ops.iter().filter(|op| op.op.kv_version() == Some(1)) {
                // This counts the request, so it happens after a clash too.
                let access = self.history.access(op);
                if clashed.is_none() {
                    accesses.extend(access);
                }
            }
            if chunk.is_last {
                pieces.expect_last(chunk.ops.len());
                for ops in [chunk.writes, chunk.others] {
                    for op in ops {
                        self.history.step(op).into_iter().for_each(|step| pieces.push(step));
                    }
                }
            } else {
                chunk.ops.iter().filter_map(|op| self.history.step(op)).for_each(|step| pieces.push(step));
                pieces.settle(chunk.future.sent_us, |value| chunk.recurs(value));
                clashed = clashed.or_else(|| settle(&mut accesses, |value| chunk.recurs(value)));
            }
        });
        let mut decided = pieces.finish();
        if matches!(decided.0, Decision::Violation(_))
            && let Some((pieces, retry)) = repeated_writes::with_attempts(facts, secret)
        {
            decided = pieces.finish();
            if decided.0 == Decision::Linearizable {
                self.retries.push((secret.key, retry));
            }
        }
        match decided {
            (Decision::Linearizable, _) => {}
            (Decision::GaveUp, _) => self.gave_up += 1,
            (Decision::Violation(broken), mut piece) => match with_other_pieces(secret, &mut piece, broken) {
                broken if is_incomplete && broken.may_be_a_gap_in_the_history() => self.unclear += 1,
                broken => self.violations.push(secret.key, proof(facts, secret.key, &piece, &broken)),
            },
        }
        clashed = clashed.or_else(|| clash(&accesses));
        if clashed.is_some()
            && let Some((rest, remaining, retry)) = repeated_writes::without_attempts(facts, secret)
        {
            accesses = rest;
            clashed = remaining;
            if clashed.is_none() {
                self.retries.push((secret.key, retry));
            }
        }
        match clashed {
            None => {}
            Some(clash) if is_incomplete && clash.may_be_a_gap_in_the_history() => self.unclear += 1,
            Some(clash) => {
                let evidence =
                    clash.proof(&accesses).into_iter().map(|index| line_at(facts, accesses[index].at));
                let summary = describe::clash(facts, secret.key, &accesses, &clash);
                self.violations
                    .push(secret.key, violation(Code::NotLinearizable, summary, evidence.collect()));
            }
        }
    }

    fn merge(mut self, other: Self) -> Self {
        self.history.observations += other.history.observations;
        self.history.last_observed_us = self.history.last_observed_us.max(other.history.last_observed_us);
        self.history.reads_left_out += other.history.reads_left_out;
        self.history.writes += other.history.writes;
        self.gave_up += other.gave_up;
        self.unclear += other.unclear;
        self.retries.extend(other.retries);
        Self { violations: self.violations.merge(other.violations), ..self }
    }
}

/// A value that no request of a piece sent may have been sent in another one.
fn with_other_pieces(secret: &KeyHistory, piece: &mut Piece, broken: Counterexample) -> Counterexample {
    let Counterexample::Responses(Contradiction::NeverSent(read)) = broken else { return broken };
    let value = piece.steps[read].value();
    let mut others = Vec::new();
    secret.each(|op| {
        others.extend(Some(op).filter(|op| op.value() == value).and_then(|op| History::default().step(op)))
    });
    explain_foreign_value(piece, read, &others).unwrap_or(broken)
}

pub fn check(facts: &Facts) -> Checked {
    let is_incomplete = incomplete_history_reason(facts).is_some();
    conclude(
        facts,
        facts.history().by_secret(|found: &mut KeyFindings, secret| found.add(facts, secret, is_incomplete)),
    )
}

pub(super) fn conclude(facts: &Facts, found: Vec<KeyFindings>) -> Checked {
    let KeyFindings { history, gave_up, unclear, retries, violations } =
        found.into_iter().fold(KeyFindings::default(), KeyFindings::merge);
    let violations = listed(violations, |_, violation| violation);
    let when = |condition: bool, text: String| if condition { text } else { String::new() };
    let last_observed_ms = history.last_observed_us as f64 / 1e3;
    let first_fault_ms = facts.first_fault_ms();
    let missed_the_faults =
        history.observations > 0 && first_fault_ms.is_some_and(|t_ms| last_observed_ms < t_ms);
    let first_retry = retries.iter().min_by_key(|(key, retry)| (retry.op.sent_us, *key));
    let note = sentences([
        first_retry.map_or_else(String::new, |(key, it)| facts.describe_retry(*key, &it.op, &it.effect)),
        when(retries.len() > 1, format!("retries explain {} keys in all", retries.len())),
        when(history.writes == 0, "no write was acknowledged".into()),
        when(history.observations == 0, "no read was certainly answered by the leader".into()),
        when(
            missed_the_faults,
            "no read reached the leader after the first fault; read with `route: leader`".into(),
        ),
        when(gave_up > 0, format!("the search for an order gave up on {gave_up} keys")),
        when(
            unclear > 0,
            format!(
                "{unclear} keys contain values that no recorded request wrote, but {}",
                incomplete_history_reason(facts).unwrap_or("the history is complete")
            ),
        ),
        when(
            history.reads_left_out > 0,
            format!(
                "{} reads were not checked, because the node that answered may not have been the leader",
                history.reads_left_out
            ),
        ),
    ]);
    // Unless the scenario expects this check, it is about the requests that happened to reach the leader.
    let is_as_expected = !facts.run.info.scenario.expects(InvariantId::Linearizable.name())
        || history.observations > 0 && !missed_the_faults && retries.is_empty();
    let enough = is_as_expected && history.writes > 0 && gave_up == 0 && unclear == 0;
    let coverage = if enough { Verdict::Pass } else { Verdict::Inconclusive };
    Checked { checked: history.observations + history.writes, coverage, note, violations }
}

fn proof(facts: &Facts, key: u32, piece: &Piece, broken: &Counterexample) -> Violation {
    let steps = &piece.steps;
    let (mut kept, whole) = match broken {
        Counterexample::Responses(contradiction) => (contradiction.steps(), true),
        Counterexample::Pair(pair) => (pair.to_vec(), true),
        Counterexample::NoMaker(_) | Counterexample::NoOrder => match shrink::shrink(&piece.renumbered()) {
            Some(kept) => (kept, true),
            None => ((0..steps.len()).collect(), false),
        },
    };
    kept.sort_by_key(|&i| steps[i].sent_us);
    kept.truncate(EVIDENCE_MAX);
    let evidence = kept.iter().map(|&i| line_at(facts, steps[i].at)).collect();
    violation(Code::NotLinearizable, describe::summary(facts, key, steps, broken, &kept, whole), evidence)
}
