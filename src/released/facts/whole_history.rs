//! Lists of whole operations, for a run in memory.

use super::Facts;
use std::collections::{BTreeMap, HashMap};
use std::sync::OnceLock;
use vaultquake_judge::facts::{Age, Anomaly, KeyOp, Staleness, age_of, value_of};
use vaultquake_model::{Operation, Workload};

type ByKey = BTreeMap<u32, (Vec<KeyOp>, u64, Vec<Anomaly>)>;

/// Each is made on first use.
#[derive(Default)]
pub(super) struct Lists<'a> {
    secrets: OnceLock<ByKey>,
    duplicates: OnceLock<Vec<Duplicate<'a>>>,
    sessions: OnceLock<Sessions<'a>>,
    values: OnceLock<Values<'a>>,
}

/// Nobody waits for `make`, because a thread that works in parallel may take up a task that needs the same
/// cell.
pub(super) fn once<T>(cell: &OnceLock<T>, make: impl FnOnce() -> T) -> &T {
    cell.get().unwrap_or_else(|| {
        let made = make();
        cell.get_or_init(|| made)
    })
}

#[derive(Clone, Copy)]
pub struct Secret<'f> {
    pub key: u32,
    /// In the order of the history.
    pub ops: &'f [KeyOp],
}

impl<'f> Secret<'f> {
    pub fn acknowledged_writes(self) -> impl Iterator<Item = &'f KeyOp> {
        self.ops.iter().filter(|op| op.is_acknowledged_write())
    }
}

/// A version that was acknowledged more than once.
pub struct Duplicate<'a> {
    pub key: u32,
    pub version: u64,
    /// By the time at which they were sent.
    pub writes: Vec<&'a Operation>,
}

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
        let forwarded = !facts.forwarding().is_empty();
        let mut sessions = Self { reads: 0, stale: Vec::new(), backwards: Vec::new(), forwarded };
        let whole = |op: KeyOp| facts.whole(&op);
        for (_, reads, anomalies) in facts.by_key().values() {
            sessions.reads += reads;
            for anomaly in anomalies {
                match anomaly {
                    Anomaly::Backwards(writes) => sessions.backwards.push(writes.map(whole)),
                    Anomaly::Stale(it) if it.read.is_by_leader() => {}
                    Anomaly::Stale(it) => sessions.stale.push(StaleRead {
                        read: whole(it.read),
                        newer: whole(it.newer),
                        by_us: it.by_us(),
                        missed: it.missed.map(whole),
                    }),
                }
            }
        }
        sessions
    }

    /// The stale reads that a client noticed.
    pub fn noticed(&self) -> impl Iterator<Item = &StaleRead<'a>> {
        self.stale.iter().filter(|read| read.missed.is_some())
    }

    pub fn in_words(&self) -> String {
        let mut staleness = Staleness::default();
        staleness.reads = self.reads;
        self.stale.iter().for_each(|read| staleness.count(read.by_us, read.missed.map(|op| op.op)));
        staleness.in_words(self.forwarded)
    }
}

/// The values of KV version 1 by key and digest.
pub struct Values<'a>(HashMap<(u32, u64), Value<'a>>);

pub struct Value<'a> {
    /// The request that sent it.
    pub write: &'a Operation,
    pub age: Age,
}

impl<'a> Values<'a> {
    /// `of_version_1` are all requests to KV version 1, in the order of the history.
    pub fn of(of_version_1: &[&'a Operation]) -> Self {
        let value_key = |op: &Operation| op.key.zip(op.digest.as_deref().map(value_of));
        let writes = of_version_1.iter().filter(|op| op.op.stores_a_version());
        let value = |write: &'a Operation| Value { write, age: Age { from: write.sent_us, until: u64::MAX } };
        let mut values: HashMap<_, _> =
            writes.filter_map(|write| Some((value_key(write)?, value(write)))).collect();
        // A read can show earlier than the response to the write that the value had been stored.
        for op in of_version_1.iter().filter(|op| op.is_ok()) {
            if let Some(value) = value_key(op).and_then(|found_key| values.get_mut(&found_key)) {
                value.age.until = value.age.until.min(op.done_us);
            }
        }
        Self(values)
    }

    /// `None` for a value that no recorded request sent.
    pub fn get(&self, key: u32, digest: &str) -> Option<&Value<'a>> {
        self.0.get(&(key, value_of(digest)))
    }

    /// The place of what an operation stored or found. `None` if its response does not show it.
    pub fn age(&self, op: &Operation) -> Option<Age> {
        let key = op.key?;
        age_of(&KeyOp::from_operation(op, 0, false), |value| self.0.get(&(key, value)).map(|value| value.age))
    }
}

impl<'a> Facts<'a> {
    /// All operations of the wanted kinds, in the order of the history.
    pub fn operations(&self, is_wanted: impl Fn(Workload) -> bool) -> Vec<&'a Operation> {
        self.run.history.iter().filter(|op| is_wanted(op.op)).collect()
    }

    fn by_key(&self) -> &ByKey {
        once(&self.lists.secrets, || self.converted.unedited().all_by_key())
    }

    /// All that have operations, sorted by key.
    pub fn secrets(&self) -> impl Iterator<Item = Secret<'_>> {
        self.by_key().iter().map(|(&key, (ops, ..))| Secret { key, ops })
    }

    pub fn secret(&self, key: u32) -> Secret<'_> {
        Secret { key, ops: self.by_key().get(&key).map_or(&[], |(ops, ..)| ops) }
    }

    /// The operation as the history has it.
    pub fn whole(&self, op: &KeyOp) -> &'a Operation {
        &self.run.history[op.at as usize]
    }

    /// Sorted by key and version.
    pub fn duplicates(&self) -> &[Duplicate<'a>] {
        let reused = self.converted.unedited().all_reused_versions().iter();
        self.lists.duplicates.get_or_init(|| {
            let whole = |writes: &[KeyOp]| writes.iter().map(|op| self.whole(op)).collect();
            reused
                .map(|(&(key, version), writes)| Duplicate { key, version, writes: whole(writes) })
                .collect()
        })
    }

    pub fn sessions(&self) -> &Sessions<'a> {
        once(&self.lists.sessions, || Sessions::of(self))
    }

    pub fn values(&self) -> &Values<'a> {
        self.lists.values.get_or_init(|| Values::of(&self.operations(|kind| kind.kv_version() == Some(1))))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::released::{results::SavedRun, twin::Twin};
    use vaultquake_model::Outcome;
    use vaultquake_model::testing::*;

    #[test]
    fn every_secret_has_what_its_own_operations_say() {
        let mut run = SavedRun::from_inner(&kill_run().build());
        for op in &mut run.history {
            let number = op.id.wrapping_mul(0x9e37_79b9_7f4a_7c15);
            op.key = if op.id % 7 > 0 { Some((number % 300) as u32) } else { None };
            op.digest = if op.id % 2 == 0 { Some(format!("{number:016x}")) } else { None };
            op.version = if op.id % 3 == 0 { Some(number / 3) } else { None };
            op.expected = if op.id % 5 == 0 { Some(number / 5) } else { None };
        }
        let facts = Facts::of(&run);
        for Secret { key, ops } in facts.secrets() {
            assert!(ops.is_sorted_by_key(|op| op.at));
            for op in ops {
                let whole = facts.whole(op);
                assert_eq!(
                    (Some(key), op.version(), op.expected()),
                    (whole.key, whole.version, whole.expected)
                );
                assert_eq!(op.value().map(|value| format!("{value:016x}")), whole.digest);
                assert_eq!(op.is_by_leader(), facts.leadership().answered(whole));
            }
        }
        let found: usize = facts.secrets().map(|secret| secret.ops.len()).sum();
        assert!(found > 100);
        assert_eq!(found, run.history.iter().filter(|op| op.key.is_some()).count());
    }

    #[test]
    fn operations_keep_the_order_of_the_history() {
        let run = SavedRun::from_inner(&kill_run().build());
        let facts = Facts::of(&run);
        let all: Vec<&Operation> = run.history.iter().collect();
        assert_eq!(facts.operations(|_| true), all);
        let writes: Vec<&Operation> = run.history.iter().filter(|op| op.op.stores_a_version()).collect();
        assert_eq!(facts.operations(Workload::stores_a_version), writes);
        assert!(!writes.is_empty() && facts.has_operation(Workload::stores_a_version));
        assert!(!facts.has_operation(|kind| kind == Workload::PkiIssue));
    }

    #[test]
    fn a_read_narrows_down_when_a_value_was_stored() {
        let template = kill_run().build().history.into_iter().find(|op| op.op.stores_a_version()).unwrap();
        let op = |op, digest: &str, sent_us, done_us, outcome| Operation {
            op,
            digest: Some(digest.into()),
            version: None,
            sent_us,
            done_us,
            outcome,
            ..template.clone()
        };
        let write = Workload::Kv1Write;
        let read = Workload::Kv1Read;
        let history = [
            op(write, "a", 10, 20, Outcome::Ok),
            op(write, "b", 30, 90, Outcome::Unknown),
            op(write, "c", 95, 99, Outcome::Unknown),
            op(read, "b", 40, 50, Outcome::Ok),
            op(read, "d", 40, 50, Outcome::Ok),
        ];
        let values = Values::of(&history.each_ref());
        let ages: Vec<_> = history.iter().map(|op| values.age(op)).collect();
        let b = Age { from: 30, until: 50 };
        assert_eq!(ages, [Some(Age { from: 10, until: 20 }), None, None, Some(b), None]);
        assert!(b.is_newer_than(ages[0].unwrap()) && !ages[0].unwrap().is_newer_than(b));
        assert_eq!(values.get(history[0].key.unwrap(), "c").unwrap().age.until, u64::MAX);
    }
}
