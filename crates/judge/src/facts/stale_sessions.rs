//! Reads that no leader served: how often their responses were stale, by how much, and whether a client
//! noticed. A client notices if its own write is missing, or if it read a newer version before.
//!
//! A client is one of the logical clients of the load (`Operation::client`). It sends each request after the
//! response to the one before. The age of a response is the time between the first acknowledgement of a newer
//! version and the sending of the read. The real age can only be higher, because both times are measured at
//! the clients. The clock of a remote runner is not exact, so its reads get their lowest possible age. They
//! can exceed the limit, but are left out of the statistics.

use super::version_order::{Age, VersionedOp, age_of, ages_of_values};
use super::{Facts, KeyOp, Latencies, RoleTrack};
use crate::history::{First, KeyHistory};
use foldhash::HashMap;
use std::cmp::Reverse;
use vaultquake_model::{Bound, InvariantId, ObjectiveId, Workload};

/// How old the response of a standby may be, unless the objective `staleness` sets a limit. A healthy standby
/// is some milliseconds behind.
pub(crate) const DEFAULT_LIMIT_MS: f64 = 5_000.0;

/// A read whose response was already stale when the read was sent.
#[derive(Clone, Copy)]
pub struct Stale {
    pub read: KeyOp,
    /// The first acknowledged write of a newer version.
    pub newer: KeyOp,
    /// What the same client had written or read before and this response does not contain.
    pub missed: Option<KeyOp>,
    /// How many newer versions had been acknowledged.
    pub versions: u64,
}

impl Stale {
    pub fn by_us(&self) -> u64 {
        self.read.earliest_sent_us() - self.newer.done_us
    }
}

pub enum Anomaly {
    /// Also if the leader served it.
    Stale(Stale),
    /// Two writes of one client, where the later write got the older version.
    Backwards([KeyOp; 2]),
}

/// Calls `take` in the order of the history. Returns the number of reads from nodes that did not certainly
/// lead.
pub(super) fn find(secret: &KeyHistory, mut take: impl FnMut(Anomaly)) -> u64 {
    // What earlier chunks have shown, if a later response is older.
    let mut reads = 0;
    let mut carried = Vec::<(Age, KeyOp)>::new();
    secret.chunks(|chunk| {
        let of_value = ages_of_values(chunk);
        let earlier = || carried.iter().map(|(age, op)| (*age, op));
        let writes = earlier().filter(is_write).collect();
        let writes = Newer::new(with_ages(writes, chunk.writes.iter().copied(), &of_value));
        let operations = with_ages(earlier().collect(), chunk.ops.iter(), &of_value);
        reads += find_among(&operations, &writes, carried.len(), &mut take);
        if !chunk.is_last {
            let needed = operations.into_iter().filter(|(age, _)| age.from > chunk.future.age);
            carried = needed.map(|(age, op)| (age, *op)).collect();
        }
    });
    reads
}

/// Appends the operations whose responses show a state.
fn with_ages<'k>(
    mut list: Vec<VersionedOp<'k>>,
    ops: impl ExactSizeIterator<Item = &'k KeyOp>,
    of_value: &impl Fn(u64) -> Option<Age>,
) -> Vec<VersionedOp<'k>> {
    list.reserve(ops.len());
    for op in ops {
        if let Some(age) = age_of(op, of_value) {
            list.push((age, op));
        }
    }
    list
}

fn is_write((_, op): &VersionedOp) -> bool {
    op.op.stores_a_version()
}

/// The first `judged` operations are only there to be compared with.
fn find_among(
    operations: &[VersionedOp],
    writes: &Newer,
    judged: usize,
    take: &mut impl FnMut(Anomaly),
) -> u64 {
    // All that a client did, and its writes. Needed only where a response was older than some write.
    let mut by_session: HashMap<(u16, bool), Newer> = HashMap::default();
    let mut by_client: Option<HashMap<Option<u16>, Vec<VersionedOp>>> = None;
    let mut reads = 0;
    let mut known = 0;
    for &(age, op) in &operations[judged..] {
        let is_read = !op.op.stores_a_version();
        reads += u64::from(is_read & !op.is_by_leader() & !op.is_remote());
        let sent_us = op.earliest_sent_us();
        if writes.is_up_to_date(age, sent_us, &mut known) {
            continue;
        }
        let Some(&newer) = writes.before(age, sent_us) else { continue };
        let client = if op.is_remote() { None } else { op.client() };
        let missed = client.and_then(|client| {
            let newer = by_session.entry((client, is_read)).or_insert_with(|| {
                let by_client = by_client.get_or_insert_with(|| group_by_client(operations));
                Newer::new(
                    by_client[&Some(client)].iter().copied().filter(|it| is_read || is_write(it)).collect(),
                )
            });
            newer.before(age, sent_us).copied()
        });
        if is_read {
            take(Anomaly::Stale(Stale { read: *op, newer, missed, versions: writes.lacking(age, op) }));
        } else if let Some(before) = missed {
            take(Anomaly::Backwards([before, *op]));
        }
    }
    reads
}

fn group_by_client<'k>(operations: &[VersionedOp<'k>]) -> HashMap<Option<u16>, Vec<VersionedOp<'k>>> {
    let mut by_client: HashMap<_, Vec<_>> = HashMap::default();
    let local = operations.iter().filter(|(_, op)| !op.is_remote());
    local.for_each(|it| by_client.entry(it.1.client()).or_default().push(*it));
    by_client
}

/// The reads of all secrets that no leader served.
#[derive(Default)]
pub struct Staleness {
    pub reads: u64,
    /// By how much each stale one was.
    pub(super) ages: Latencies,
    /// How many of them a client noticed, and how many lacked its own write.
    pub noticed: u64,
    pub(super) own_writes: u64,
    pub oldest: Option<Stale>,
    /// The reads that exceed a limit, the oldest first. Those that a fault can have delayed come last, so
    /// that they cannot push the others off the list.
    pub beyond: First<(bool, Reverse<u64>, u64), Stale>,
    /// By key, and by the place of the later write.
    pub backwards: First<(u32, u32), [KeyOp; 2]>,
}

/// How stale a response may be.
#[derive(Clone, Copy)]
pub(crate) struct StalenessLimits {
    pub of_any_read: Bound,
    is_default: bool,
    /// For a response that is older than what its client has written or read before, if the scenario or the
    /// blueprint limits that.
    pub of_noticed_read: Option<Bound>,
}

impl StalenessLimits {
    /// The default limit is the time in which a standby catches up with its leader, so it needs a leader.
    fn are_exceeded_by(&self, facts: &Facts, stale: &Stale) -> bool {
        let has_had_leader = || {
            let t_ms = stale.read.earliest_sent_us() as f64 / 1e3;
            let mut terms = facts.roles.iter().flat_map(RoleTrack::may_be_active).peekable();
            terms.peek().is_none()
                || terms.any(|(from_ms, until_ms)| (from_ms + DEFAULT_LIMIT_MS..=until_ms).contains(&t_ms))
        };
        !holds(&self.of_any_read, stale.by_us()) && (!self.is_default || has_had_leader())
            || self.exceeded_by_noticed(stale).is_some()
    }

    /// The limit for noticed reads, if this is one and exceeds it.
    pub fn exceeded_by_noticed(&self, stale: &Stale) -> Option<Bound> {
        self.of_noticed_read.filter(|limit| stale.missed.is_some() && !holds(limit, stale.by_us()))
    }
}

impl Facts<'_> {
    pub(crate) fn staleness_limits(&self) -> StalenessLimits {
        let scenario = &self.run.info.scenario;
        let target = scenario.blueprint.objective(ObjectiveId::Staleness).map(|objective| objective.target);
        let limit = |text: &str| text.parse::<Bound>().expect("it is a valid limit");
        let is_expected = scenario.expects(InvariantId::Session.name());
        StalenessLimits {
            of_any_read: target.unwrap_or_else(|| limit(&format!("<= {} s", DEFAULT_LIMIT_MS / 1e3))),
            is_default: target.is_none(),
            of_noticed_read: target.or_else(|| if is_expected { Some(limit("<= 0 ms")) } else { None }),
        }
    }
}

pub(super) fn holds(bound: &Bound, us: u64) -> bool {
    bound.holds(us as f64 / (1e3 * bound.unit.as_ms().unwrap_or(1.0)))
}

fn older(one: Option<Stale>, other: Option<Stale>) -> Option<Stale> {
    one.into_iter().chain(other).max_by_key(|stale| (stale.by_us(), stale.read.id))
}

impl Staleness {
    pub(super) fn add(&mut self, facts: &Facts, key: u32, anomaly: Anomaly, limits: StalenessLimits) {
        match anomaly {
            Anomaly::Backwards(writes) => self.backwards.push((key, writes[1].at), writes),
            // `linearizable` judges the values that the leader returns, but not its metadata.
            Anomaly::Stale(stale) if stale.read.is_by_leader() && stale.read.op.reads_a_secret() => {}
            Anomaly::Stale(stale) => {
                let read = &stale.read;
                if !read.is_remote() && !read.is_by_leader() {
                    self.count(stale.by_us(), stale.missed.map(|op| op.op));
                    self.oldest = older(self.oldest, Some(stale));
                }
                if limits.are_exceeded_by(facts, &stale) {
                    let node = facts.history().shape(read).node.as_ref();
                    let is_in_fault = facts.fault_that_delayed(node, read).is_some();
                    self.beyond.push((is_in_fault, Reverse(stale.by_us()), read.id), stale);
                }
            }
        }
    }

    pub fn count(&mut self, by_us: u64, missed: Option<Workload>) {
        self.ages.record(by_us);
        self.noticed += u64::from(missed.is_some());
        self.own_writes += u64::from(missed.is_some_and(Workload::stores_a_version));
    }

    pub(super) fn merge(mut self, other: Self) -> Self {
        self.ages.add(&other.ages);
        Self {
            reads: self.reads + other.reads,
            ages: self.ages,
            noticed: self.noticed + other.noticed,
            own_writes: self.own_writes + other.own_writes,
            oldest: older(self.oldest, other.oldest),
            beyond: self.beyond.merge(other.beyond),
            backwards: self.backwards.merge(other.backwards),
        }
    }

    /// `forwarded` says whether standbys forwarded the reads, so that the leader served them after all.
    pub fn in_words(&self, forwarded: bool) -> String {
        let forwarded = if forwarded { "; followers forwarded them, so the leader answered" } else { "" };
        let ages = &self.ages;
        if ages.count() == 0 {
            let reads = self.reads;
            return format!("none of {reads} reads through nodes other than the leader was stale{forwarded}");
        }
        let ms = |us: u64| us as f64 / 1e3;
        format!(
            "{} of {} reads through nodes other than the leader ({:.2} %) were stale, by {:.1} ms (p50), \
             {:.1} ms (p99), {:.1} ms at most; {} returned an older version than the same client had already \
             written or read, {} of them older than the client's own write{forwarded}",
            ages.count(),
            self.reads,
            ages.count() as f64 / self.reads.max(1) as f64 * 100.0,
            ms(ages.quantile_us(0.5)),
            ms(ages.quantile_us(0.99)),
            ms(ages.max_us()),
            self.noticed,
            self.own_writes,
        )
    }
}

/// Operations by the state that they stored or found, to find the first one that showed a newer state.
struct Newer<'a> {
    operations: Vec<VersionedOp<'a>>,
    /// For each state: the operation that completed first, of this state and all newer ones.
    first: Vec<&'a KeyOp>,
}

impl<'a> Newer<'a> {
    fn new(mut operations: Vec<VersionedOp<'a>>) -> Self {
        operations.sort_by_key(|(age, _)| age.from);
        let mut first: Vec<&KeyOp> = operations.iter().map(|(_, op)| *op).collect();
        for i in (1..first.len()).rev() {
            if first[i].done_us < first[i - 1].done_us {
                first[i - 1] = first[i];
            }
        }
        Self { operations, first }
    }

    /// The place of the first state that is newer.
    fn after(&self, age: Age) -> usize {
        self.operations.partition_point(|(other, _)| !other.is_newer_than(age))
    }

    /// The first operation that showed a newer state, if it was over before `sent_us`.
    fn before(&self, age: Age, sent_us: u64) -> Option<&'a KeyOp> {
        self.first.get(self.after(age)).copied().filter(|first| first.done_us < sent_us)
    }

    /// Whether [`Self::before`] certainly finds nothing, without a search. `known` counts the states that
    /// were shown before the latest `sent_us` so far.
    fn is_up_to_date(&self, age: Age, sent_us: u64, known: &mut usize) -> bool {
        // Mostly there is one more or none, which needs no branch.
        *known += self.first.get(*known).map_or(0, |first| usize::from(first.done_us < sent_us));
        *known += self.first[*known..].iter().take_while(|first| first.done_us < sent_us).count();
        self.operations[..*known].last().is_none_or(|(newest, _)| !newest.is_newer_than(age))
    }

    /// How many states that are newer than its response had been shown when a read was sent.
    fn lacking(&self, age: Age, read: &KeyOp) -> u64 {
        let shown = &self.operations[..self.first.partition_point(|first| first.done_us < read.sent_us)];
        let newer = shown.get(self.after(age)..).unwrap_or_default();
        match read.version() {
            Some(version) => newer.last().map_or(0, |(newest, _)| newest.from.saturating_sub(version)),
            None => newer.iter().filter(|(_, write)| write.done_us < read.sent_us).count() as u64,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_bound_in_hours_is_not_read_as_milliseconds() {
        let hour = "= 1 h".parse().unwrap();
        assert!(holds(&hour, 3_600_000_000) && !holds(&hour, 1_000));
    }
}
