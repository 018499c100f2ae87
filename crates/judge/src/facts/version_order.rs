//! Which of two responses about a secret shows the newer state. KV version 2 numbers the versions. KV version 1 numbers
//! nothing. There the load's values are unique, so a value identifies its write, and times say which write came first.

use super::compact_operation::{KeyOp, value_of};
use foldhash::HashMap;
use vaultquake_model::{ErrorKind, Operation};

/// The place of a state among all states of its key. One state is newer than another if its `from` is greater than the
/// other's `until`. Otherwise nobody knows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Age {
    /// The version, or the time in µs before which the value was certainly not stored.
    pub from: u64,
    /// The version, or the time in µs at which the value had certainly been stored.
    pub until: u64,
}

/// The state before the first write.
const NOTHING: Age = Age { from: 0, until: 0 };

impl Age {
    pub fn is_newer_than(self, other: Age) -> bool {
        self.from > other.until
    }
}

/// An operation and the place of the state that it stored or found.
pub type VersionedOp<'a> = (Age, &'a KeyOp);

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
        let mut values = HashMap::default();
        for &write in of_version_1.iter().filter(|op| op.op.stores_a_version()) {
            if let (Some(key), Some(digest)) = (write.key, write.digest.as_deref()) {
                let until = if write.is_ok() { write.done_us } else { u64::MAX };
                values.insert(
                    (key, value_of(digest)),
                    Value { write, age: Age { from: write.sent_us, until } },
                );
            }
        }
        // A read can show earlier than the response to the write that the value had been stored.
        for read in of_version_1.iter().filter(|op| op.op.reads_a_secret() && op.is_ok()) {
            let of_value = read.key.zip(read.digest.as_deref().map(value_of));
            if let Some(value) = of_value.and_then(|of_value| values.get_mut(&of_value)) {
                value.age.until = value.age.until.min(read.done_us);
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
        self.age_at(op.key?, &KeyOp::of(op, 0, false))
    }

    pub(super) fn age_at(&self, key: u32, op: &KeyOp) -> Option<Age> {
        let reads = op.op.reads_a_secret();
        if reads && op.error == Some(ErrorKind::NotFound) {
            return Some(NOTHING);
        }
        if !op.is_ok() || !reads && !op.op.stores_a_version() {
            return None;
        }
        match op.op.kv_version() {
            Some(1) => self.0.get(&(key, op.value()?)).map(|value| value.age),
            _ => op.version().map(|version| Age { from: version, until: version }),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use vaultquake_model::testing::kill_run;
    use vaultquake_model::{Outcome, Workload};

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
        let (write, read) = (Workload::Kv1Write, Workload::Kv1Read);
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
