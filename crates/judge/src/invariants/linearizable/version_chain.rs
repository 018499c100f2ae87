//! Decides a key without deletions. The order of its versions is known, so the question is only whether each
//! version can have become the newest at a time that fits all responses.
//!
//! Let `t(n)` be the moment at which version n became the newest. These moments grow with n.
//!
//! * An acknowledged write of n says `sent ≤ t(n) ≤ done`.
//! * A read of n says `t(n) ≤ done` and `t(n+1) ≥ sent`.
//! * A refused check-and-set on e says that e was not the newest at some moment of the request:
//!   `t(e+1) > done` implies `t(e) ≥ sent`.
//!
//! All of these are lower bounds, upper bounds, or implications between lower bounds. So there is a least
//! solution, and the key is linearizable exactly if that solution keeps the upper bounds. This is exact and
//! takes near-linear time.
//!
//! If no response names the request that created a version, one of the writes with an unknown outcome did.
//! Taking the earliest one gives the least solution again. The search has to decide only one case: unknown
//! check-and-sets and unknown writes compete for a version, and a refusal makes it matter which one created
//! it.

use super::step::{Kind, OPEN};
use super::version_origins::Key;
use foldhash::{HashMap, HashMapExt};

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Chain {
    Linearizable,
    /// Not linearizable. Names the two steps whose bounds contradict each other, if two are enough.
    Violation(Option<[usize; 2]>),
    /// No request was sent early enough to create this version.
    NoMaker(usize),
    /// The least solution depends on a choice, so the search has to decide.
    Ambiguous,
}

struct Bound {
    us: u64,
    /// The step that sets this bound.
    by: usize,
}

pub fn solve(key: &Key) -> Chain {
    let newest = key.newest();
    let (mut earliest, latest, mut conflicts) = bounds(key);

    let until = until(newest, &latest);
    let mut pool = Pool::from_key(key);
    if let Err(version) = pool.fill(key, &until, &mut earliest) {
        return Chain::NoMaker(version);
    }

    let mut highest: Option<&Bound> = None;
    for version in 1..=newest {
        if let Some(bound) = &earliest[version]
            && highest.is_none_or(|highest| highest.us < bound.us)
        {
            highest = Some(bound);
        }
        if let (Some(highest), Some(bound)) = (highest, &latest[version])
            && highest.us > bound.us
        {
            return Chain::Violation(Some([highest.by, bound.by]));
        }
    }
    if conflicts.is_empty() {
        return Chain::Linearizable;
    }
    let mut moments: Vec<u64> = (0..=newest + 1).map(|n| earliest[n].as_ref().map_or(0, |b| b.us)).collect();
    let competing = pool.competing;
    // The remaining writes may have created more versions that no response names. They need not exist for any
    // response, so the least solution uses all of them.
    let highest = conflicts.iter().map(|conflict| conflict.expected).max().unwrap_or(0);
    while moments.len() <= highest + 2 {
        let Some(maker) = pool.take(key, moments.len() - 1, OPEN) else { break };
        let last = moments.len() - 1;
        moments[last] = moments[last].max(key.steps[maker].sent_us);
        moments.push(0);
    }
    // No request is left to create the next version, so it never exists.
    *moments.last_mut().expect("there is version 0") = OPEN;
    let competing = competing || pool.competing;
    match least(&mut moments, &mut conflicts, &until) {
        true => Chain::Linearizable,
        false if competing => Chain::Ambiguous,
        false => Chain::Violation(None),
    }
}

/// The least number of plain writes with an unknown outcome that must have created a version. `None` if there
/// are too few.
pub fn unseen_writes_needed(key: &Key) -> Option<usize> {
    let mut pool = Pool::from_key(key);
    let all = pool.plain.len();
    if key.makers.contains(&None) {
        let (mut earliest, latest, _) = bounds(key);
        pool.fill(key, &until(key.newest(), &latest), &mut earliest).ok()?;
    }
    Some(all - pool.plain.len())
}

/// The latest moment of each version, which is also limited by all later versions.
fn until(newest: usize, latest: &Bounds) -> Vec<u64> {
    let mut until = vec![OPEN; newest + 2];
    for version in (1..=newest).rev() {
        until[version] = until[version + 1].min(latest[version].as_ref().map_or(OPEN, |bound| bound.us));
    }
    until
}

/// One bound for each version.
type Bounds = Vec<Option<Bound>>;

/// The earliest and latest moment of each version, as the responses show them, and the rejected
/// check-and-sets.
fn bounds(key: &Key) -> (Bounds, Bounds, Vec<Conflict>) {
    let newest = key.newest();
    let mut earliest: Bounds = (0..=newest + 1).map(|_| None).collect();
    let mut latest: Bounds = (0..=newest + 1).map(|_| None).collect();
    let mut conflicts: Vec<Conflict> = Vec::new();
    for version in 1..=newest {
        if let Some(maker) = key.maker(version) {
            raise(&mut earliest, version, key.steps[maker].sent_us, maker);
            lower(&mut latest, version, key.steps[maker].done_us, maker);
        }
    }
    for (i, step) in key.steps.iter().enumerate() {
        match step.kind {
            Kind::Read { version, .. } => {
                lower(&mut latest, version as usize, step.done_us, i);
                raise(&mut earliest, version as usize + 1, step.sent_us, i);
            }
            Kind::ReadNone => raise(&mut earliest, 1, step.sent_us, i),
            Kind::Refused { conflict: Some(expected), .. } => {
                let sent_us = step.sent_us;
                let done_us = step.done_us;
                conflicts.push(Conflict { expected: expected as usize, sent_us, done_us });
            }
            _ => {}
        }
    }
    (earliest, latest, conflicts)
}

fn raise(bounds: &mut Bounds, n: usize, us: u64, by: usize) {
    if bounds[n].as_ref().is_none_or(|bound| bound.us < us) {
        bounds[n] = Some(Bound { us, by });
    }
}

fn lower(bounds: &mut Bounds, n: usize, us: u64, by: usize) {
    if us != OPEN && bounds[n].as_ref().is_none_or(|bound| bound.us > us) {
        bounds[n] = Some(Bound { us, by });
    }
}

struct Conflict {
    expected: usize,
    sent_us: u64,
    done_us: u64,
}

/// Raises `moments` to the least solution. Returns whether it keeps the upper bounds in `until`.
fn least(moments: &mut [u64], conflicts: &mut Vec<Conflict>, until: &[u64]) -> bool {
    // A version that was never replaced cannot have caused a refusal.
    conflicts.retain(|conflict| conflict.expected + 1 < moments.len());
    // From the newest version down, because raising one may force the version before it.
    conflicts.sort_by_key(|conflict| std::cmp::Reverse(conflict.expected));
    loop {
        let mut highest = 0;
        for (version, moment) in moments.iter_mut().enumerate() {
            highest = highest.max(*moment);
            *moment = highest;
            if *moment > until.get(version).copied().unwrap_or(OPEN) {
                return false;
            }
        }
        let mut raised = false;
        for conflict in conflicts.iter() {
            let before = moments[conflict.expected] >= conflict.sent_us && conflict.expected > 0;
            if !before && moments[conflict.expected + 1] > conflict.done_us {
                if conflict.expected == 0 {
                    return false;
                }
                moments[conflict.expected] = conflict.sent_us;
                raised = true;
            }
        }
        if !raised {
            return true;
        }
    }
}

/// Writes with an unknown outcome. Each may have created a version whose request no response names.
struct Pool {
    /// Plain writes, the latest first.
    plain: Vec<usize>,
    /// Check-and-sets by the version that they would create. Of several, the one that was sent first.
    exact: HashMap<usize, usize>,
    /// Whether a plain write and a check-and-set could both have created a version.
    competing: bool,
}

impl Pool {
    fn from_key(key: &Key) -> Self {
        let mut plain = Vec::new();
        let mut exact = HashMap::new();
        // From the last one back, so that the earliest one remains.
        for &i in key.loose.iter().rev() {
            match key.expected(i) {
                None => plain.push(i),
                Some(expected) => {
                    exact.insert(expected + 1, i);
                }
            }
        }
        Self { plain, exact, competing: false }
    }

    /// Takes a request for each version without one. The error is the first version for which none is left.
    fn fill(&mut self, key: &Key, until: &[u64], earliest: &mut Bounds) -> Result<(), usize> {
        for version in (1..=key.newest()).filter(|version| key.maker(*version).is_none()) {
            let maker = self.take(key, version, until[version]).ok_or(version)?;
            raise(earliest, version, key.steps[maker].sent_us, maker);
        }
        Ok(())
    }

    /// Takes the request that created `version`, which must have been sent by `until_us`.
    fn take(&mut self, key: &Key, version: usize, until_us: u64) -> Option<usize> {
        let in_time = |i: &usize| key.steps[*i].sent_us <= until_us;
        let exact = self.exact.get(&version).copied().filter(in_time);
        let plain = self.plain.last().copied().filter(in_time);
        self.competing |= exact.is_some() && plain.is_some();
        // A check-and-set can create no other version, so it goes first.
        if exact.is_some() {
            return exact;
        }
        if plain.is_some() {
            self.plain.pop();
        }
        plain
    }
}
