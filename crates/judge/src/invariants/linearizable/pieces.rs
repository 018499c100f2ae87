//! Decides a key with very many requests piece by piece, with the result that all of them together would
//! give.
//!
//! A piece ends with an acknowledged write, the *anchor*. It has the steps about older versions, and the next
//! piece begins with the anchor and has those about its version and newer ones. The two are independent if
//! there is a moment by which every step of the first was sent, and before which no step of the second ended:
//! the anchor can take effect then, whatever else happens. Where there is no such moment, the piece grows.
//!
//! What the later pieces need to know of the earlier ones is little:
//!
//! * A step that shows a version before the anchor was sent after the anchor was acknowledged, so it is a
//!   violation.
//! * A write with an unknown outcome may take effect hours later. It is kept if a later read finds its value.
//!   All others are alike, so only their number is kept, less those that a piece cannot do without.
//!
//! A deletion may hit one version or the next, so a key is not cut after its first one.

use super::decide::{Counterexample, Decision, configurations_for, decide_key};
use super::step::{Kind, Step};
use super::version_chain::{Chain, solve, unseen_writes_needed};
use super::version_origins::{Contradiction, Key};
use foldhash::{HashMap, HashSet};
use std::borrow::Cow;

/// So many of the last writes are tried as the anchor.
const ANCHORS_TRIED: usize = 32;

/// Steps that are decided together.
#[derive(Default)]
pub struct Piece {
    /// The anchor comes first, unless this is the first piece.
    pub steps: Vec<Step>,
    /// The version of the anchor, or 0.
    base: u64,
}

impl Piece {
    /// The steps as if the anchor had created version 1. Older versions become 0.
    pub fn renumbered(&self) -> Cow<'_, [Step]> {
        let lower = |version: u64| version.saturating_sub(self.base - 1);
        let renumber = |step: &Step| {
            let mut step = *step;
            match &mut step.kind {
                Kind::Write { version, expected, .. } => {
                    (*version, *expected) = (version.map(lower), expected.map(lower))
                }
                Kind::Refused { conflict, .. } => *conflict = conflict.map(lower),
                Kind::Read { version, .. }
                | Kind::ReadDeleted { version }
                | Kind::Undelete { version }
                | Kind::Destroy { version } => *version = lower(*version),
                Kind::ReadNone | Kind::Delete => {}
            }
            step
        };
        if self.base > 1 { self.steps.iter().map(renumber).collect() } else { Cow::Borrowed(&self.steps) }
    }

    /// The same finding in the server's numbers.
    fn restore(&self, found: Counterexample) -> Counterexample {
        match found {
            Counterexample::NoMaker(version) => {
                Counterexample::NoMaker(version + self.base.saturating_sub(1) as usize)
            }
            Counterexample::Responses(Contradiction::VersionZero(step))
                if self.steps[step].version() != Some(0) =>
            {
                Counterexample::Pair([step, 0])
            }
            found => found,
        }
    }

    /// The decision, and if `wants_fewest`, the least number of unseen plain writes with which the piece is
    /// linearizable.
    fn decide(&self, wants_fewest: bool) -> (Decision, usize) {
        let steps = self.renumbered();
        let mut key = match Key::from_steps(&steps) {
            Ok(key) => key,
            Err(contradiction) => {
                return (Decision::Violation(self.restore(Counterexample::Responses(contradiction))), 0);
            }
        };
        let needed = if wants_fewest { unseen_writes_needed(&key) } else { None };
        let loose = std::mem::take(&mut key.loose);
        let mut decide_with = |allowed: usize| {
            let mut plain = 0..allowed;
            key.loose = loose
                .iter()
                .copied()
                .filter(|&i| !steps[i].is_unanswered_plain_write() || plain.next().is_some())
                .collect();
            decide_key(&key, configurations_for(&steps), &mut 0)
        };
        if let Some(needed) = needed.filter(|needed| decide_with(*needed) == Decision::Linearizable) {
            return (Decision::Linearizable, needed);
        }
        match (decide_with(usize::MAX), needed) {
            (Decision::Violation(found), _) => (Decision::Violation(self.restore(found)), 0),
            // A check-and-set was sent too late to stand in for a plain write.
            (Decision::Linearizable, Some(needed)) => {
                let tries = (needed + 1..).map(|allowed| (decide_with(allowed), allowed));
                tries
                    .into_iter()
                    .find(|(decision, _)| !matches!(decision, Decision::Violation(_)))
                    .expect("all suffice")
            }
            (decision, _) => (decision, 0),
        }
    }
}

#[derive(Default)]
pub struct Pieces {
    /// The steps that are not decided yet, or the piece that is not linearizable.
    piece: Piece,
    broken: Option<Counterexample>,
    /// One of the unseen writes of earlier pieces, and how many of them are left.
    spare: Option<(Step, usize)>,
    is_uncut: bool,
    /// The steps from this place on are not in the order of the history.
    unordered_from: Option<usize>,
}

impl Pieces {
    /// The remaining steps may come in any order. Grouped by kind, they are decided faster, because the
    /// processor can predict the branches.
    pub fn expect_last(&mut self, count: usize) {
        self.piece.steps.reserve(count);
        self.unordered_from = Some(self.piece.steps.len());
    }

    #[inline(always)]
    pub fn push(&mut self, step: Step) {
        if self.broken.is_none() {
            self.is_uncut |= step.concerns_deletion();
            self.piece.steps.push(step);
        }
    }

    /// Decides as much as possible. No later step is sent before `future_us`, and `recurs` says whether one
    /// has a value.
    pub fn settle(&mut self, future_us: u64, recurs: impl Fn(u64) -> bool) {
        if self.is_uncut || self.broken.is_some() {
            return;
        }
        let steps = &self.piece.steps;
        let found = versions_of_unanswered(steps);
        let is_anchor = |step: &&Step| {
            matches!(step.kind, Kind::Write { .. })
                && step.done_us < future_us
                && step.version() > Some(self.piece.base)
        };
        let mut cuts = steps.iter().rev().filter(is_anchor).take(ANCHORS_TRIED).map(|anchor| Cut {
            anchor: *anchor,
            version: anchor.version().unwrap_or_default(),
            found: &found,
            recurs: &recurs,
        });
        if let Some(cut) = cuts.find(|cut| cut.is_clean(steps, future_us)) {
            self.cut(&cut);
        }
        if !self.is_uncut && self.broken.is_none() {
            keep_extreme_reads(&mut self.piece.steps, future_us);
        }
    }

    fn cut(&mut self, cut: &Cut) {
        let mut before = Vec::with_capacity(self.piece.steps.len());
        let mut after = vec![cut.anchor];
        for step in &self.piece.steps {
            (if cut.is_before(step) { &mut before } else { &mut after }).push(*step);
        }
        let is_unseen = |step: &&Step| {
            step.is_unanswered_plain_write() && step.value().is_some_and(|it| !cut.found.contains_key(&it))
        };
        let example = before.iter().find(is_unseen).copied();
        let unseen = before.iter().filter(is_unseen).count();
        let mut piece = Piece { steps: before, base: self.piece.base };
        self.add_spare_writes(&mut piece);
        match piece.decide(true) {
            (Decision::Linearizable, used) => {
                let (example, earlier) = self.spare.map_or((example, 0), |(step, count)| (Some(step), count));
                self.spare = example.map(|step| (step, earlier + unseen - used));
                self.piece = Piece { steps: after, base: cut.version };
            }
            (Decision::Violation(found), _) => {
                self.piece = piece;
                self.broken = Some(found);
            }
            (Decision::GaveUp, _) => self.is_uncut = true,
        }
    }

    /// As many as the piece can have a use for.
    fn add_spare_writes(&self, piece: &mut Piece) {
        let Some((spare, count)) = self.spare else { return };
        let highest =
            piece.steps.iter().filter_map(|step| step.version().max(step.conflict())).max().unwrap_or(0);
        let acknowledged =
            piece.steps.iter().filter(|step| matches!(step.kind, Kind::Write { version: Some(_), .. }));
        let useful =
            highest.saturating_add(3).saturating_sub(piece.base).saturating_sub(acknowledged.count() as u64);
        piece.steps.extend(std::iter::repeat_n(spare, count.min(useful as usize)));
    }

    /// The decision, and the piece to whose steps a counterexample refers.
    pub fn finish(mut self) -> (Decision, Piece) {
        let mut piece = std::mem::take(&mut self.piece);
        if let Some(found) = self.broken {
            return (Decision::Violation(found), piece);
        }
        let unordered = self.unordered_from.unwrap_or(piece.steps.len())..piece.steps.len();
        self.add_spare_writes(&mut piece);
        let is_chain = |key: Key| solve(&key) == Chain::Linearizable;
        if !self.is_uncut && Key::from_steps(&piece.renumbered()).is_ok_and(is_chain) {
            return (Decision::Linearizable, piece);
        }
        // A counterexample, and how far a search gets, depend on the order.
        piece.steps[unordered].sort_by_key(|step| step.at);
        (piece.decide(false).0, piece)
    }
}

/// The lowest version that was found with the value of a write without a response, by that value.
fn versions_of_unanswered(steps: &[Step]) -> HashMap<u64, u64> {
    let unanswered = steps.iter().filter(|step| matches!(step.kind, Kind::Write { version: None, .. }));
    let unanswered: HashSet<u64> = unanswered.filter_map(Step::value).collect();
    let mut found: HashMap<u64, u64> = HashMap::default();
    for step in steps {
        if let Kind::Read { version, value } = step.kind
            && unanswered.contains(&value)
        {
            found.entry(value).and_modify(|lowest| *lowest = version.min(*lowest)).or_insert(version);
        }
    }
    found
}

struct Cut<'c> {
    anchor: Step,
    version: u64,
    found: &'c HashMap<u64, u64>,
    recurs: &'c dyn Fn(u64) -> bool,
}

impl Cut<'_> {
    /// The anchor itself is before the cut.
    fn is_before(&self, step: &Step) -> bool {
        match step.kind {
            Kind::Write { version: Some(version), .. } => version <= self.version,
            Kind::Write { version: None, value, expected } => match self.found.get(&value) {
                Some(version) => *version < self.version,
                None => {
                    step.sent_us <= self.anchor.done_us
                        && expected < Some(self.version)
                        && !(self.recurs)(value)
                }
            },
            _ => step.version().or(step.conflict()) < Some(self.version),
        }
    }

    /// Whether the two sides are independent.
    fn is_clean(&self, steps: &[Step], future_us: u64) -> bool {
        let mut sent_before_us = 0;
        let mut done_after_us = self.anchor.done_us;
        for step in steps {
            let is_before = self.is_before(step);
            let is_refused = matches!(step.kind, Kind::Refused { .. });
            // The refusal of a check-and-set depends on the moment of the next version, too.
            if !is_before || step.conflict() == Some(self.version - 1) {
                done_after_us = done_after_us.min(step.done_us);
            }
            // A refusal that ended after the anchor is explained by it.
            if is_before && (!is_refused || step.conflict().is_some() && step.done_us < self.anchor.done_us) {
                sent_before_us = sent_before_us.max(step.sent_us);
            }
            let may_come_first = step.conflict() == Some(self.version) && step.sent_us <= self.anchor.done_us;
            let may_find_a_later_write =
                is_before && matches!(step.kind, Kind::Read { .. }) && step.done_us >= future_us;
            if may_come_first || may_find_a_later_write {
                return false;
            }
        }
        sent_before_us <= done_after_us
    }
}

/// Of the reads that are over and found the same, only the first response and the last request set a bound.
/// Without this, a key that nobody writes would keep all its reads.
fn keep_extreme_reads(steps: &mut Vec<Step>, future_us: u64) {
    let found = |step: &Step| match step.kind {
        Kind::Read { .. } | Kind::ReadNone if step.done_us < future_us => {
            Some((step.version(), step.value()))
        }
        _ => None,
    };
    let mut extremes: HashMap<_, [Step; 2]> = HashMap::default();
    for step in steps.iter() {
        let Some(found) = found(step) else { continue };
        let [first, last] = extremes.entry(found).or_insert([*step; 2]);
        *first = std::cmp::min_by_key(*first, *step, |step| step.done_us);
        *last = std::cmp::max_by_key(*step, *last, |step| step.sent_us);
    }
    steps.retain(|step| {
        found(step).is_none_or(|found| extremes[&found].iter().any(|kept| kept.at == step.at))
    });
}

/// A piece lacks the write of a value that one of its reads found. `others` are all steps of the key with
/// this value.
pub fn explain_foreign_value(piece: &mut Piece, read: usize, others: &[Step]) -> Option<Counterexample> {
    let found = piece.steps[read];
    let sender = others.iter().rfind(|step| !matches!(step.kind, Kind::Read { .. }))?;
    let other_version = |step: &&Step| step.version().is_some() && step.version() != found.version();
    let added = piece.steps.len();
    let (step, counterexample) = match sender.kind {
        Kind::Refused { .. } => {
            (sender, Counterexample::Responses(Contradiction::RefusedButThere(added, read)))
        }
        _ if sender.sent_us > found.done_us => (sender, Counterexample::Pair([added, read])),
        _ => (
            others.iter().find(other_version)?,
            Counterexample::Responses(Contradiction::ValueTwice(added, read)),
        ),
    };
    piece.steps.push(*step);
    Some(counterexample)
}

#[cfg(test)]
mod tests {
    use super::super::decide::decide;
    use super::super::testing::{falsify, history_count, right};
    use super::*;
    use rand::rngs::ChaCha12Rng;
    use rand::{RngExt, SeedableRng};

    /// Whether it is linearizable, and how often it was cut.
    fn in_pieces(steps: &[Step], length: usize) -> (bool, usize) {
        let mut pieces = Pieces::default();
        let mut cuts = 0;
        for (index, step) in steps.iter().enumerate() {
            pieces.push(*step);
            let later = &steps[index + 1..];
            let base = pieces.piece.base;
            if let Some(future_us) = later.iter().map(|step| step.sent_us).min()
                && index % length == 0
            {
                pieces.settle(future_us, |value| later.iter().any(|step| step.value() == Some(value)));
                cuts += usize::from(pieces.piece.base > base);
            }
        }
        (pieces.finish().0 == Decision::Linearizable, cuts)
    }

    #[test]
    fn the_order_of_the_last_steps_changes_no_decision_and_no_counterexample() {
        for seed in 0..history_count(20_000) {
            let rng = &mut ChaCha12Rng::seed_from_u64(seed);
            let mut steps = right(rng, 30, seed % 4 == 0);
            if !steps.is_empty() {
                falsify(rng, &mut steps);
            }
            steps.iter_mut().zip(0..).for_each(|(step, at)| step.at = at);
            let expected = decide(&steps);
            let mut pieces = Pieces::default();
            steps.sort_by_key(|step| !matches!(step.kind, Kind::Write { .. } | Kind::Refused { .. }));
            pieces.expect_last(steps.len());
            steps.into_iter().for_each(|step| pieces.push(step));
            assert_eq!(pieces.finish().0, expected, "seed {seed}");
        }
    }

    #[test]
    fn pieces_are_linearizable_exactly_if_the_whole_is() {
        let mut cuts = 0;
        let mut violations = 0;
        let count = history_count(100_000);
        for seed in 0..count {
            let rng = &mut ChaCha12Rng::seed_from_u64(seed);
            let mut steps = right(rng, 30, seed % 8 == 0);
            for _ in 0..rng.random_range(0..3) {
                if !steps.is_empty() {
                    falsify(rng, &mut steps);
                }
            }
            let is_linearizable = decide(&steps) == Decision::Linearizable;
            let found = in_pieces(&steps, rng.random_range(1..6));
            assert_eq!(found.0, is_linearizable, "seed {seed}: {steps:#?}");
            cuts += found.1 as u64;
            violations += u64::from(!is_linearizable);
        }
        assert!(cuts > count && violations > count / 10, "{cuts} cuts, {violations} violations");
    }
}
