//! Decides a key that is not linearizable once more, with the attempts that an Agent or a balancer may have
//! made.
//!
//! An attempt takes effect between the sending of its request and the response. So a retry explains no
//! version outside of that time, no stale read and no value that nobody sent, and those remain violations.

use super::history_to_steps::History;
use super::kv1_register::{Access, AccessKind, Clash, clash};
use super::pieces::Pieces;
use super::step::{Kind, OPEN, Step};
use crate::facts::{Facts, KeyOp};
use crate::history::KeyHistory;
use foldhash::{HashMap, HashSet};
use std::collections::{BTreeMap, BTreeSet};
use vaultquake_model::{KvEffect, Outcome};

/// The first attempt and an Agent's default of 12 retries.
const ATTEMPTS_MAX: u64 = 13;

/// A request that was repeated, and what shows it.
pub struct Retry {
    pub op: KeyOp,
    pub effect: String,
}

/// The requests that change the key and may have been repeated.
fn suspects(facts: &Facts, secret: &KeyHistory) -> Vec<KeyOp> {
    let mut suspects = Vec::new();
    secret.each(|op| {
        let changes = matches!(op.op.kv_effect(), Some(KvEffect::Write | KvEffect::Delete));
        if changes && facts.repeater(op).is_some() {
            suspects.push(*op);
        }
    });
    suspects
}

/// Whether an attempt before the last one can have created this version.
fn may_have_made(op: &KeyOp, version: u64) -> bool {
    op.sent_value().is_some()
        && match op.expected() {
            // It succeeds once at most, and the next attempt is then refused.
            Some(expected) => op.outcome == Outcome::Failed && version == expected + 1,
            None => !op.is_ok() || op.version().is_none_or(|last| version < last),
        }
}

/// The steps of a key of KV version 2 with the earlier attempts, and the retry with the best evidence. `None`
/// without any.
pub fn with_attempts(facts: &Facts, secret: &KeyHistory) -> Option<(Pieces, Retry)> {
    let suspects = suspects(facts, secret);
    suspects.first()?;
    let mut steps = Vec::new();
    secret.each(|op| steps.extend(History::default().step(op)));
    let mut attempts = seen_attempts(&suspects, &mut steps);
    attempts.extend(unseen_attempts(&suspects, &steps, &attempts));
    let step = |op: &KeyOp, kind| Step { kind, sent_us: op.sent_us, done_us: op.done_us, at: op.at };
    let mut retries = Vec::new();
    for &(version, op) in &attempts {
        let kind = Kind::Write { value: alias(op, version), version: Some(version), expected: op.expected() };
        steps.push(step(op, kind));
        let effect = match (op.outcome, op.version()) {
            (Outcome::Ok, Some(last)) => format!("it made versions {version} and {last}"),
            (Outcome::Failed, _) => format!("it made version {version}, and was then rejected"),
            _ => format!("it made version {version} and a later one"),
        };
        retries.push(Retry { op: *op, effect });
    }
    for op in suspects.iter().filter(|op| op.op.kv_effect() == Some(KvEffect::Delete) && op.is_ok()) {
        steps.push(step(op, Kind::Delete));
        retries.push(Retry { op: *op, effect: "it deleted more than one version".to_owned() });
    }
    let mut pieces = Pieces::default();
    steps.into_iter().for_each(|step| pieces.push(step));
    Some((pieces, retries.into_iter().next()?))
}

/// The checker needs a value of its own for each attempt.
fn alias(op: &KeyOp, version: u64) -> u64 {
    op.value().unwrap_or_default() ^ version.wrapping_mul(0x9e37_79b9_7f4a_7c15)
}

/// The versions in which reads found the value of an earlier attempt. These reads get its alias.
fn seen_attempts<'s>(suspects: &'s [KeyOp], steps: &mut [Step]) -> Vec<(u64, &'s KeyOp)> {
    let senders: HashMap<u64, &KeyOp> =
        suspects.iter().filter_map(|op| Some((op.sent_value()?, op))).collect();
    let mut newest: HashMap<u64, u64> = HashMap::default();
    for step in steps.iter() {
        if let Kind::Read { version, value } = step.kind {
            newest.entry(value).and_modify(|newest| *newest = version.max(*newest)).or_insert(version);
        }
    }
    let mut attempts = BTreeMap::new();
    for step in steps {
        // The last attempt of a write without a response has a step already.
        if let Kind::Read { version, value } = &mut step.kind
            && let Some(&op) = senders.get(value).filter(|op| may_have_made(op, *version))
            && (op.outcome != Outcome::Unknown || *version < newest[&*value])
        {
            *value = alias(op, *version);
            attempts.insert((*version, op.at), op);
        }
    }
    attempts.into_iter().map(|((version, _), op)| (version, op)).collect()
}

/// The versions that nobody read or was told of, and that appeared while a suspect was under way. Those come
/// first that no write with an unknown outcome can have made instead.
fn unseen_attempts<'s>(
    suspects: &'s [KeyOp],
    steps: &[Step],
    seen: &[(u64, &KeyOp)],
) -> Vec<(u64, &'s KeyOp)> {
    // For each version: when it was last asked for, and when it was first shown.
    let mut times: BTreeMap<u64, (u64, u64)> = BTreeMap::new();
    let mut named: BTreeSet<u64> = seen.iter().map(|(version, _)| *version).collect();
    for (step, version) in steps.iter().filter_map(|step| Some((step, step.version()?))) {
        let (last_sent_us, shown_us) = times.entry(version).or_insert((0, OPEN));
        *last_sent_us = step.sent_us.max(*last_sent_us);
        *shown_us = step.done_us.min(*shown_us);
        named.extend(step.value().map(|_| version));
    }
    let mut until_us = OPEN;
    for (_, shown_us) in times.values_mut().rev() {
        until_us = until_us.min(*shown_us);
        *shown_us = until_us;
    }
    let read: HashSet<_> =
        steps.iter().filter(|it| matches!(it.kind, Kind::Read { .. })).map(Step::value).collect();
    let unknown =
        steps.iter().filter(|step| step.is_unanswered_plain_write() && !read.contains(&step.value()));
    let mut unknown_us: Vec<u64> = unknown.map(|step| step.sent_us).collect();
    unknown_us.sort_unstable();
    let mut attempts = Vec::new();
    let mut from_us = 0;
    let mut used = 0;
    // A version beyond this is absurd, and would take as many turns.
    let highest =
        times.keys().next_back().map_or(0, |newest| *newest.min(&(steps.len() as u64 * ATTEMPTS_MAX)));
    for version in 1..=highest {
        if !named.contains(&version) {
            let until_us = times.range(version..).next().map_or(OPEN, |(_, (_, shown_us))| *shown_us);
            let has_other_maker = unknown_us.get(used).is_some_and(|sent_us| *sent_us <= until_us);
            used += usize::from(has_other_maker);
            let fits =
                |op: &&KeyOp| may_have_made(op, version) && op.sent_us <= until_us && from_us <= op.done_us;
            let likeliest = suspects.iter().filter(fits).min_by_key(|op| (!op.is_ok(), op.sent_us));
            attempts.extend(likeliest.map(|op| (has_other_maker, version, op)));
        }
        from_us = from_us.max(times.get(&version).map_or(0, |(last_sent_us, _)| *last_sent_us));
    }
    attempts.sort_by_key(|(has_other_maker, ..)| *has_other_maker);
    attempts.into_iter().map(|(_, version, op)| (version, op)).collect()
}

/// For a key of KV version 1: its accesses without what earlier attempts explain, the clash that remains, and
/// the first retry.
pub fn without_attempts(facts: &Facts, secret: &KeyHistory) -> Option<(Vec<Access>, Option<Clash>, Retry)> {
    let mut suspects = suspects(facts, secret);
    suspects.first()?;
    let mut accesses = Vec::new();
    let mut first = None;
    secret.each(|op| accesses.extend(History::default().access(op)));
    loop {
        let found = clash(&accesses);
        let proof = found.map(|clash| clash.proof(&accesses)).unwrap_or_default();
        let is_involved = |op: &KeyOp| {
            proof.iter().any(|&index| Some(accesses[index].kind) == op.value().map(AccessKind::Read))
        };
        let Some(index) = suspects.iter().position(is_involved) else {
            return Some((accesses, found, first?));
        };
        let op = suspects.remove(index);
        let value = op.value()?;
        accesses.retain(|access| access.kind != AccessKind::Read(value) || access.sent_us > op.done_us);
        for access in accesses.iter_mut().filter(|access| access.kind == AccessKind::Refused(value)) {
            access.kind = AccessKind::Write(value);
        }
        first.get_or_insert(Retry { op, effect: "its value was stored by an earlier attempt".to_owned() });
    }
}

#[cfg(test)]
mod tests {
    use super::super::check;
    use crate::invariants::testing::*;
    use vaultquake_model::Verdict::{self, Fail, Inconclusive, Pass};
    use vaultquake_model::testing::running_client;
    use vaultquake_model::{Operation, Route};

    fn through(service: &str, op: Operation) -> Operation {
        Operation { route: Route::Service(service.into()), status: Some(200), ..op }
    }

    /// A write of the value 99 through the Agent, from 100 to 1500 ms.
    fn slow(version: u64) -> Operation {
        through("agent", valued(write(version, 100, 1_500), 99))
    }

    /// After a write of version 1 and a read of it.
    #[track_caller]
    fn assert_judged(form: fn(Operation) -> Operation, ops: &[Operation], expected: Verdict, words: &str) {
        let mut ops: Vec<_> =
            [write(1, 10, 20), read(1, 30, 40)].iter().chain(ops).cloned().map(form).collect();
        ops.sort_by_key(|op| op.done_us);
        let mut run = run_of(ops);
        run.info.scenario.deployment.client_path.clients.push(running_client("agent"));
        run.info.scenario.expect.push("linearizable".into());
        let (verdict, found) = verdict(check, &run);
        assert!(verdict == expected && format!("{found:?}").contains(words), "{found:?}");
    }

    #[track_caller]
    fn judged(ops: &[Operation], expected: Verdict, words: &str) {
        assert_judged(|op| op, ops, expected, words);
    }

    #[test]
    fn a_write_that_made_two_versions_is_the_agents() {
        let expected = "the Agent `agent` seems to have repeated the write to key 7 that was sent at 0.1 s and \
                     took 1.4 s: it made versions 2 and 3";
        judged(&[slow(3), write(4, 4_000, 4_010)], Inconclusive, expected);
        judged(&[slow(3), valued(read(2, 500, 510), 99)], Inconclusive, expected);
        judged(&[slow(4), write(3, 700, 710)], Inconclusive, "versions 2 and 4");
        judged(&[slow(2)], Pass, "");
        let reads = [valued(read(2, 500, 510), 99), valued(read(3, 1_700, 1_710), 99)];
        judged(&[&reads[..], &[unanswered(slow(0))]].concat(), Inconclusive, "version 2 and a later one");
    }

    #[test]
    fn a_check_and_set_that_lost_against_its_own_first_attempt_is_the_agents() {
        let ops = [through("agent", conflict(1, 99, 100, 1_500)), valued(read(2, 2_000, 2_010), 99)];
        judged(&ops, Inconclusive, "it made version 2, and was then rejected");
        let mut run = run_of([&[cas(0, 1, 10, 20), conflict(0, 98, 12, 22)], &ops[..]].concat());
        let exclusive = |run: &_| verdict(crate::invariants::cas_exclusive::check, run);
        assert!(exclusive(&run).0 == Inconclusive && exclusive(&run).1.note.contains("repeated the write"));
        run.history[2].route = Route::Leader;
        assert_eq!(exclusive(&run).0, Fail);
    }

    #[test]
    fn a_duplicate_without_a_retry_is_the_servers() {
        judged(&[Operation { route: Route::Leader, ..slow(3) }], Fail, "");
        judged(&[through("active", slow(3))], Fail, "");
        judged(&[through("agent", write(3, 100, 105))], Fail, "");
    }

    #[test]
    fn a_retry_hides_no_other_violation() {
        judged(&[slow(3), write(5, 4_000, 4_010)], Fail, "");
        judged(&[slow(3), valued(read(4, 4_000, 4_010), 99)], Fail, "");
        judged(&[slow(3), valued(read(2, 4_000, 4_010), 99)], Fail, "stale read");
        judged(&[slow(3), valued(read(2, 500, 510), 55)], Fail, "more than all its writes");
        judged(&[slow(4), write(3, 50, 60)], Fail, "");
    }

    #[test]
    fn a_value_of_kv_version_1_comes_back_only_while_its_write_is_under_way() {
        let back = |at_ms| {
            let reads =
                [valued(read(0, 200, 210), 99), read(3, 720, 730), valued(read(0, at_ms, at_ms + 10), 99)];
            [&reads[..], &[slow(0), write(3, 700, 710), write(4, 3_000, 3_010)]].concat()
        };
        assert_judged(of_version_1, &back(2_000), Inconclusive, "the Agent `agent` seems to have repeated");
        assert_judged(of_version_1, &back(4_000), Fail, "stale read");
    }
}
