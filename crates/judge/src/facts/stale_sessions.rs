//! Reads that no leader served: how often their responses were stale, by how much, and whether a client noticed. A
//! client notices if its own write is missing, or if it read a newer version before.
//!
//! A client is one of the logical clients of the load ([`Operation::client`]). It sends each request after the response
//! to the one before. The age of a response is the time between the first acknowledgement of a newer version and the
//! sending of the read. The real age can only be higher, because both times are measured at the clients.

use super::version_order::{Age, VersionedOp};
use super::{Facts, KeyOp, Latencies};
use std::cell::LazyCell;
use std::collections::HashMap;
use vaultquake_model::Operation;

pub struct Sessions<'a> {
    /// The number of reads from nodes that did not certainly lead.
    pub reads: u64,
    /// The reads that were stale, in no order.
    pub stale: Vec<StaleRead<'a>>,
    /// Two writes of one client to one key, where the later write got the older version.
    pub backwards: Vec<[&'a Operation; 2]>,
    /// Whether standbys forwarded the reads, so that the leader served them after all.
    pub forwarded: bool,
}

/// A read whose response was already stale when the read was sent.
pub struct StaleRead<'a> {
    pub read: &'a Operation,
    /// The first acknowledged write of a newer version.
    pub newer: &'a Operation,
    pub by_us: u64,
    /// What the same client had written or read before and this response does not contain.
    pub missed: Option<&'a Operation>,
}

impl<'a> Sessions<'a> {
    pub fn of(facts: &Facts<'a>) -> Self {
        let values = facts.values();
        let forwarded = !facts.forwarding().is_empty();
        let mut sessions = Self { reads: 0, stale: Vec::new(), backwards: Vec::new(), forwarded };
        let mut telling: Vec<VersionedOp> = Vec::new();
        for secret in facts.secrets() {
            telling.clear();
            telling.extend(secret.ops.iter().filter_map(|op| Some((values.age_at(secret.key, op)?, op))));
            sessions.add(&telling, facts);
        }
        sessions
    }

    fn add<'k>(&mut self, operations: &[VersionedOp<'k>], facts: &Facts<'a>) {
        let is_write = |(_, op): &&VersionedOp| op.op.stores_a_version();
        let writes = Newer::of(operations.iter().filter(is_write).copied());
        // The writes of each client, and all that it did. Needed only where a response was older than some write.
        let own = LazyCell::new(|| {
            let mut own: HashMap<u16, Vec<VersionedOp>> = HashMap::new();
            for &(age, op) in operations {
                if let Some(client) = facts.whole(op).client {
                    own.entry(client).or_default().push((age, op));
                }
            }
            let of_client = |(client, ops): (u16, Vec<VersionedOp<'k>>)| {
                let writes = Newer::of(ops.iter().filter(is_write).copied());
                (client, (writes, Newer::of(ops.into_iter())))
            };
            own.into_iter().map(of_client).collect::<HashMap<u16, (Newer, Newer)>>()
        });
        let mut known = 0;
        for &(age, op) in operations {
            let is_read = !op.op.stores_a_version();
            if is_read && op.is_by_leader() {
                continue;
            }
            self.reads += u64::from(is_read);
            if writes.is_up_to_date(age, op.sent_us, &mut known) {
                continue;
            }
            let Some(newer) = writes.before(age, op.sent_us) else { continue };
            let whole = |op| facts.whole(op);
            let own = whole(op).client.and_then(|client| own.get(&client));
            if is_read {
                let by_us = op.sent_us - newer.done_us;
                let missed = own.and_then(|(_, all)| all.before(age, op.sent_us));
                self.stale.push(StaleRead {
                    read: whole(op),
                    newer: whole(newer),
                    by_us,
                    missed: missed.map(whole),
                });
            } else {
                let before = own.and_then(|(writes, _)| writes.before(age, op.sent_us));
                self.backwards.extend(before.map(|before| [before, op].map(whole)));
            }
        }
    }

    /// The stale reads that a client noticed.
    pub fn noticed(&self) -> impl Iterator<Item = &StaleRead<'a>> {
        self.stale.iter().filter(|read| read.missed.is_some())
    }

    pub fn in_words(&self) -> String {
        let forwarded = match self.forwarded {
            true => "; followers forwarded them, so the leader answered",
            false => "",
        };
        if self.stale.is_empty() {
            let reads = self.reads;
            return format!("none of {reads} reads through nodes other than the leader was stale{forwarded}");
        }
        let ages = Latencies::of(self.stale.iter().map(|read| read.by_us));
        let ms = |us: u64| us as f64 / 1e3;
        let own_write = self.noticed().filter(|read| read.missed.is_some_and(|op| op.op.stores_a_version()));
        format!(
            "{} of {} reads through nodes other than the leader ({:.2} %) were stale, by {:.1} ms (p50), \
             {:.1} ms (p99), {:.1} ms at most; {} returned an older version than the same client had already \
             written or read, {} of them older than the client's own write{forwarded}",
            self.stale.len(),
            self.reads,
            self.stale.len() as f64 / self.reads.max(1) as f64 * 100.0,
            ms(ages.quantile_us(0.5)),
            ms(ages.quantile_us(0.99)),
            ms(ages.max_us()),
            self.noticed().count(),
            own_write.count(),
        )
    }
}

/// Operations by the state that they stored or found, to find the first one that showed a newer state.
pub(super) struct Newer<'a> {
    ages: Vec<Age>,
    /// For each state: the operation that completed first, of this state and all newer ones.
    first: Vec<&'a KeyOp>,
}

impl<'a> Newer<'a> {
    pub fn of(operations: impl Iterator<Item = VersionedOp<'a>>) -> Self {
        let mut operations: Vec<_> = operations.collect();
        operations.sort_by_key(|(age, _)| age.from);
        let (ages, mut first): (Vec<Age>, Vec<&KeyOp>) = operations.into_iter().unzip();
        for i in (1..first.len()).rev() {
            if first[i].done_us < first[i - 1].done_us {
                first[i - 1] = first[i];
            }
        }
        Self { ages, first }
    }

    /// The first operation that showed a newer state, if it was over before `sent_us`.
    pub fn before(&self, age: Age, sent_us: u64) -> Option<&'a KeyOp> {
        let newer = self.ages.partition_point(|other| !other.is_newer_than(age));
        self.first.get(newer).copied().filter(|first| first.done_us < sent_us)
    }

    /// Whether [`Self::before`] certainly finds nothing, without a search. `known` counts the states that were shown before the
    /// latest `sent_us` so far.
    fn is_up_to_date(&self, age: Age, sent_us: u64, known: &mut usize) -> bool {
        *known += self.first[*known..].iter().take_while(|first| first.done_us < sent_us).count();
        self.ages[..*known].last().is_none_or(|newest| !newest.is_newer_than(age))
    }

    /// The newest state that a response had shown before `op` was sent.
    pub fn newest_before(&self, op: &Operation) -> Option<Age> {
        let known = self.first.partition_point(|first| first.done_us < op.sent_us);
        self.ages[..known].last().copied()
    }
}
