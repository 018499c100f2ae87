//! Describes a linearizability violation in one sentence.

use super::decide::Counterexample;
use super::kv1_register::{Access, AccessKind, Clash};
use super::step::{Kind, Step};
use super::version_origins::Contradiction;
use crate::facts::Facts;
use crate::invariants::through;

/// `kept` are the steps that the report shows. `whole` says whether they alone prove the violation.
pub fn summary(
    facts: &Facts,
    key: u32,
    steps: &[Step],
    broken: &Counterexample,
    kept: &[usize],
    whole: bool,
) -> String {
    match broken {
        Counterexample::Responses(contradiction) => contradicting(key, steps, *contradiction),
        Counterexample::Pair([later, earlier]) => {
            let through = through(&facts.operation(steps[*later].at));
            pair(key, &through, &steps[*later], &steps[*earlier])
        }
        Counterexample::NoMaker(version) => {
            format!("version {version} of key {key} was there before any request that can have written it")
        }
        Counterexample::NoOrder if whole => format!(
            "{} requests to key {key} fit no order in which each takes effect between its sending and its \
             answer",
            kept.len()
        ),
        Counterexample::NoOrder => {
            format!("the requests to key {key} fit no order, and are too many to be shown")
        }
    }
}

/// The same for a key of KV version 1, whose values have no numbers.
pub fn clash(facts: &Facts, key: u32, accesses: &[Access], clash: &Clash) -> String {
    let through = |index: usize| through(&facts.operation(accesses[index].at));
    let after = |late: usize, early: usize| (accesses[late].sent_us - accesses[early].done_us) as f64 / 1e3;
    match *clash {
        Clash::NeverSent(read) => {
            format!("key {key} was read{} with a value that no request sent", through(read))
        }
        Clash::RefusedButThere { read, .. } => {
            format!("key {key} was read{} with the value of a write that was rejected", through(read))
        }
        Clash::FromTheFuture { write, read } => format!(
            "read from the future of key {key}: its value was only sent {:.3} ms after it had been read",
            after(write, read)
        ),
        Clash::Back { shown, late, .. } => {
            let found = match accesses[late].kind {
                AccessKind::ReadNone => "nothing",
                _ => "the old value",
            };
            let how = match accesses[shown].kind {
                AccessKind::Write(_) => "a new value had been acknowledged",
                _ => "a new value had been read",
            };
            format!(
                "stale read of key {key}{}: {found} was found by a read sent {:.3} ms after {how}",
                through(late),
                after(late, shown)
            )
        }
    }
}

/// The later request was sent after the earlier one had been answered, but shows an older state.
fn pair(key: u32, through: &str, later: &Step, earlier: &Step) -> String {
    let after = format!("{:.3} ms after", (later.sent_us - earlier.done_us) as f64 / 1e3);
    let before = match earlier.kind {
        Kind::Write { version: Some(version), .. } => format!("version {version} had been acknowledged"),
        Kind::Read { version, .. } => format!("version {version} had been read"),
        _ => "a newer version had been seen".to_owned(),
    };
    match later.kind {
        Kind::Read { version, .. } | Kind::ReadDeleted { version } => {
            format!(
                "stale read of key {key}{through}: version {version} was found by a read sent {after} \
                 {before}"
            )
        }
        Kind::ReadNone => {
            format!("stale read of key {key}{through}: nothing was found by a read sent {after} {before}")
        }
        Kind::Write { version: Some(version), .. } if before.ends_with("read") => {
            format!("read from the future of key {key}: version {version} was only sent {after} {before}")
        }
        Kind::Write { version: Some(version), .. } => {
            format!("versions of key {key} out of order: version {version} was only sent {after} {before}")
        }
        _ => format!("read from the future of key {key}: its write was only sent {after} {before}"),
    }
}

fn contradicting(key: u32, steps: &[Step], contradiction: Contradiction) -> String {
    let version = |i: usize| steps[i].version().unwrap_or(0);
    let expected = |i: usize| match steps[i].kind {
        Kind::Write { expected: Some(expected), .. } => expected,
        _ => 0,
    };
    match contradiction {
        Contradiction::VersionTwice(_, i) => {
            format!("version {} of key {key} was acknowledged to two different writes", version(i))
        }
        Contradiction::ValueTwice(a, b) => {
            format!("one write to key {key} is both version {} and version {}", version(a), version(b))
        }
        Contradiction::OtherValue(_, i) => {
            format!("version {} of key {key} has two different values", version(i))
        }
        Contradiction::NotTheNext(i, read) => format!(
            "a check-and-set on version {} of key {key} became version {}",
            expected(i),
            version(read.unwrap_or(i))
        ),
        Contradiction::RefusedButThere(_, read) => {
            format!("version {} of key {key} is the value of a write that was rejected", version(read))
        }
        Contradiction::VersionZero(_) => format!("a version 0 of key {key}, and versions begin at 1"),
        Contradiction::NeverSent(i) => {
            format!("version {} of key {key} holds a value that no request sent", version(i))
        }
        Contradiction::TooHigh(i) => {
            format!("version {} of key {key} is more than all its writes can have made", version(i))
        }
    }
}
