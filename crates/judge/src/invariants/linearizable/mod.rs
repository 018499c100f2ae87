//! `linearizable`: the responses of the leader fit one order of all requests to a key, in which each request
//! takes effect between its sending and its response.
//!
//! **Which responses count.** A read counts when polls saw its node active before it was sent and after it was
//! answered, and no other node can have been active at any moment between ([`crate::facts::Leadership`]). All
//! other reads (of standbys, of a leader that is being replaced) are left out, and the note counts them.
//! `session` judges them. A standby's refusal of a check-and-set does not count either, nor does its response
//! that there is nothing to delete: both come from its own, perhaps old, data. Acknowledged writes count
//! whichever node took them, because there is one log. A request of unknown outcome may have taken effect at
//! any time since, or never. A request that was refused for certain had no effect.
//!
//! **How a key is decided.** The server hands out version numbers and the load never uses a value twice, so
//! the order of writes is known. Each key is decided by bounds on the moments of its versions (`version_chain`). That
//! is exact and near-linear: `cargo bench --bench linearizable` prints time and memory for up to ten million
//! operations. Only two cases need a search (`search`): deletions, which may hit one version or the next, and
//! unknown check-and-sets that compete with unknown writes. The search is bounded. A key for which it gives
//! up is inconclusive.
//!
//! **KV version 1** numbers nothing, but its values are unique, too. That decides every key without a search
//! (`kv1_register`). Writes that were lost and replaced before anybody read them leave no trace there.
//!
//! **What a violation shows.** It comes with the smallest part of the key's history that still cannot be
//! ordered (`shrink`). The history is shrunk by allowing more, never by leaving an effect out.

mod decide;
mod describe;
mod history_to_steps;
mod kv1_register;
mod search;
mod shrink;
mod step;
#[cfg(test)]
mod testing;
#[cfg(test)]
mod tests;
mod version_chain;
mod version_origins;

use super::{Checked, line, sentences, violation, why_incomplete};
use crate::facts::{Facts, Secret};
use decide::{Counterexample, Decision, decide};
use history_to_steps::History;
use kv1_register::{Access, clash};
use step::Step;
use vaultquake_model::{Operation, Verdict, Violation, ViolationCode as Code};

/// More operations would not help a reader.
const EVIDENCE_MAX: usize = 40;

pub fn has_data(facts: &Facts) -> bool {
    let reads = facts.run.history.iter().any(|op| op.op.reads_a_secret() && op.is_ok());
    reads && facts.writes.iter().any(|op| op.is_ok())
}

pub fn check(facts: &Facts) -> Checked {
    let mut history = History::default();
    let incomplete = why_incomplete(facts);
    let mut violations = Vec::new();
    let (mut gave_up, mut unclear) = (0, 0);
    let (mut steps, mut accesses): (Vec<Step>, Vec<Access>) = Default::default();
    for Secret { key, ops } in facts.secrets() {
        steps.clear();
        accesses.clear();
        for op in ops {
            match op.op.kv_version() {
                Some(1) => accesses.extend(history.access(op)),
                _ => steps.extend(history.step(op)),
            }
        }
        match decide(&steps) {
            Decision::Linearizable => {}
            Decision::GaveUp => gave_up += 1,
            Decision::Violation(broken) if incomplete.is_some() && broken.may_be_a_gap_in_the_history() => {
                unclear += 1;
            }
            Decision::Violation(broken) => violations.push(proof(&facts.run.history, key, &steps, &broken)),
        }
        match clash(&accesses) {
            None => {}
            Some(clash) if incomplete.is_some() && clash.may_be_a_gap_in_the_history() => unclear += 1,
            Some(clash) => {
                let line = |&place: &usize| line(&facts.run.history[accesses[place].at as usize]);
                let evidence = clash.proof(&accesses).iter().map(line).collect();
                violations.push(violation(
                    Code::NotLinearizable,
                    describe::clash(&facts.run.history, key, &accesses, &clash),
                    evidence,
                ));
            }
        }
    }
    let when = |condition: bool, text: String| if condition { text } else { String::new() };
    let note = sentences([
        when(history.writes == 0, "no write was acknowledged".into()),
        when(history.observations == 0, "no read was certainly answered by the leader".into()),
        when(gave_up > 0, format!("the search for an order gave up on {gave_up} keys")),
        when(
            unclear > 0,
            format!(
                "{unclear} keys contain values that no recorded request wrote, but {}",
                incomplete.unwrap_or("the history is complete")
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
    let enough = history.observations > 0 && history.writes > 0 && gave_up == 0 && unclear == 0;
    let coverage = if enough { Verdict::Pass } else { Verdict::Inconclusive };
    Checked { checked: history.observations + history.writes, coverage, note, violations }
}

fn proof(operations: &[Operation], key: u32, steps: &[Step], broken: &Counterexample) -> Violation {
    let (mut kept, whole) = match broken {
        Counterexample::Answers(contradiction) => (contradiction.steps(), true),
        Counterexample::Pair(pair) => (pair.to_vec(), true),
        Counterexample::NoMaker(_) | Counterexample::NoOrder => match shrink::shrink(steps) {
            Some(kept) => (kept, true),
            None => ((0..steps.len()).collect(), false),
        },
    };
    kept.sort_by_key(|&i| steps[i].sent_us);
    kept.truncate(EVIDENCE_MAX);
    let evidence = kept.iter().map(|&i| line(&operations[steps[i].at as usize])).collect();
    violation(
        Code::NotLinearizable,
        describe::summary(operations, key, steps, broken, &kept, whole),
        evidence,
    )
}
