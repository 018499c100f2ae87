//! Decides a key of KV version 1, which holds one value and numbers nothing.
//!
//! The load never uses a value twice, so each read identifies its write. All requests that stored or found
//! one value make up its span: the key held the value from the first of their responses until the last of
//! them was sent. A value without such a time (one request, or several at once) can have been there for a
//! single moment between the two. The requests fit one order exactly if
//!
//! * no value was found before its write was sent,
//! * no two values were there at the same time, and
//! * no value that was there for a moment had only times in which another one was there all the while.
//!
//! This is the rule of Gibbons and Korach ("Testing shared memories", 1997) for unique values. It needs no
//! search.

use super::step::OPEN;
use foldhash::HashMap;

/// One request to the key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Access {
    pub kind: AccessKind,
    pub sent_us: u64,
    /// [`OPEN`] for an unknown outcome.
    pub done_us: u64,
    /// Its place in the history.
    pub at: u32,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AccessKind {
    Write(u64),
    /// A refused write, which certainly had no effect.
    Refused(u64),
    Read(u64),
    /// The key did not exist.
    ReadNone,
}

/// Why the requests fit no order. The numbers are places in the list of requests.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Clash {
    /// A read returned a value that no request sent.
    NeverSent(usize),
    /// A read returned the value of a refused write.
    RefusedButThere { write: usize, read: usize },
    /// A read ended before the write of its value was sent.
    FromTheFuture { write: usize, read: usize },
    /// Two values were there at the same time. `early` had shown the first one before `last_sent`, which
    /// stored or found the second one, was sent. `shown` had shown the second one before `late`, which found
    /// the first one, was sent.
    Back { early: Option<usize>, last_sent: usize, shown: usize, late: usize },
}

/// The requests that stored or found one value.
struct Span {
    /// `None` before the first write.
    write: Option<usize>,
    /// The first response, and when it came. 0 before the first write.
    shown: Option<usize>,
    shown_us: u64,
    /// The request that was sent last.
    last_sent: Option<usize>,
    last_sent_us: u64,
}

impl Span {
    /// Whether the key held the value for a time, not only for a moment.
    fn lasts(&self) -> bool {
        self.shown_us < self.last_sent_us
    }

    fn add(&mut self, index: usize, access: &Access) {
        if access.done_us < self.shown_us {
            self.shown = Some(index);
            self.shown_us = access.done_us;
        }
        if access.sent_us > self.last_sent_us || self.last_sent.is_none() {
            self.last_sent = Some(index);
            self.last_sent_us = access.sent_us;
        }
    }
}

/// The span of each value that was shown, in the order of the values, and last that of no value.
fn spans(accesses: &[Access]) -> Result<Vec<(Option<u64>, Span)>, Clash> {
    let mut nothing = Span { write: None, shown: None, shown_us: 0, last_sent: None, last_sent_us: 0 };
    let mut spans: HashMap<u64, Span> = HashMap::default();
    let mut refused: HashMap<u64, usize> = HashMap::default();
    for (index, access) in accesses.iter().enumerate() {
        match access.kind {
            AccessKind::Write(value) => {
                let mut span = Span {
                    write: Some(index),
                    shown: None,
                    shown_us: OPEN,
                    last_sent: None,
                    last_sent_us: 0,
                };
                span.add(index, access);
                spans.insert(value, span);
            }
            AccessKind::Refused(value) => {
                refused.insert(value, index);
            }
            AccessKind::Read(_) | AccessKind::ReadNone => {}
        }
    }
    for (read, access) in accesses.iter().enumerate() {
        match access.kind {
            AccessKind::ReadNone => nothing.add(read, access),
            AccessKind::Read(value) => match (spans.get_mut(&value), refused.get(&value)) {
                (Some(span), _) => {
                    let write = span.write.filter(|&write| access.done_us < accesses[write].sent_us);
                    if let Some(write) = write {
                        return Err(Clash::FromTheFuture { write, read });
                    }
                    span.add(read, access);
                }
                (None, Some(&write)) => return Err(Clash::RefusedButThere { write, read }),
                (None, None) => return Err(Clash::NeverSent(read)),
            },
            AccessKind::Write(_) | AccessKind::Refused(_) => {}
        }
    }
    // A write without a response that no read saw may never have taken effect.
    let seen = spans.into_iter().filter(|(_, span)| span.shown.is_some());
    let mut seen: Vec<_> = seen.map(|(value, span)| (Some(value), span)).collect();
    seen.sort_unstable_by_key(|(value, _)| *value);
    seen.push((None, nothing));
    Ok(seen)
}

/// `None` if the requests fit one order.
pub fn clash(accesses: &[Access]) -> Option<Clash> {
    spans(accesses).map_or_else(Some, |spans| overlap(&spans))
}

/// The same for a part of the requests, after which no request ends before one of these was sent. If they
/// fit, it keeps only those that a later request can clash with. `recurs` says whether a later request has a
/// value.
///
/// Two values clash if each was shown before the other was requested. So a value that does not recur can
/// clash only with one that was shown before and does, and of all such rivals the one that was shown first is
/// enough.
pub fn settle(accesses: &mut Vec<Access>, recurs: impl Fn(u64) -> bool) -> Option<Clash> {
    let spans = match spans(accesses) {
        Ok(spans) => spans,
        Err(clash) => return Some(clash),
    };
    if let Some(clash) = overlap(&spans) {
        return Some(clash);
    }
    let (open, closed): (Vec<_>, Vec<_>) = spans.iter().partition(|(value, _)| value.is_none_or(&recurs));
    let with_rival = open.into_iter().flat_map(|(_, span)| {
        let rivals = closed.iter().map(|(_, rival)| rival).filter(|rival| rival.last_sent_us > span.shown_us);
        rivals.min_by_key(|rival| rival.shown_us).into_iter().chain([span])
    });
    let mut kept: Vec<usize> =
        with_rival.flat_map(|span| [span.write, span.shown, span.last_sent]).flatten().collect();
    kept.sort_unstable();
    kept.dedup();
    *accesses = kept.into_iter().map(|index| accesses[index]).collect();
    None
}

fn overlap(spans: &[(Option<u64>, Span)]) -> Option<Clash> {
    let (mut lasting, moments): (Vec<&Span>, Vec<&Span>) =
        spans.iter().map(|(_, span)| span).partition(|span| span.lasts());
    lasting.sort_by_key(|span| (span.shown_us, span.last_sent_us));
    // If any two overlap, then so do two neighbours.
    let overlap = lasting.windows(2).find(|pair| pair[1].shown_us < pair[0].last_sent_us);
    if let Some([around, other]) = overlap {
        return back(around, other);
    }
    // No two overlap, so only the last one that began before a moment can have been there all the while.
    moments.iter().find_map(|moment| {
        let after = lasting.partition_point(|span| span.shown_us < moment.last_sent_us);
        let around = lasting[after.checked_sub(1)?];
        if moment.shown_us < around.last_sent_us { back(around, moment) } else { None }
    })
}

fn back(around: &Span, other: &Span) -> Option<Clash> {
    Some(Clash::Back {
        early: around.shown,
        last_sent: other.last_sent?,
        shown: other.shown?,
        late: around.last_sent?,
    })
}

impl Clash {
    /// The requests that alone prove it.
    pub fn proof(&self, accesses: &[Access]) -> Vec<usize> {
        let mut proof = match *self {
            Self::NeverSent(read) => vec![read],
            Self::RefusedButThere { write, read } | Self::FromTheFuture { write, read } => vec![write, read],
            Self::Back { early, last_sent, shown, late } => {
                // Often one request suffices for both.
                let early_us = early.map_or(0, |early| accesses[early].done_us);
                let last_sent = if accesses[shown].sent_us > early_us { shown } else { last_sent };
                let writes = [shown, late].map(|index| write_of(accesses, index));
                early
                    .into_iter()
                    .chain([last_sent, shown, late])
                    .chain(writes.into_iter().flatten())
                    .collect()
            }
        };
        proof.sort_unstable_by_key(|&index| (accesses[index].sent_us, index));
        proof.dedup();
        proof
    }

    /// Whether a request that is missing from the history could explain it.
    pub fn may_be_a_gap_in_the_history(&self) -> bool {
        matches!(self, Self::NeverSent(_))
    }
}

/// The write of the value that a read found.
fn write_of(accesses: &[Access], index: usize) -> Option<usize> {
    let AccessKind::Read(value) = accesses[index].kind else { return None };
    accesses.iter().position(|access| access.kind == AccessKind::Write(value))
}

#[cfg(test)]
mod tests {
    use super::*;
    use rand::rngs::ChaCha12Rng;
    use rand::{RngExt, SeedableRng};

    /// Tries every order. Slow, obvious, and without any code of the decision.
    fn linearizable(accesses: &[Access], done: u32, held: Option<u64>) -> bool {
        let left = |i: usize| done & (1 << i) == 0;
        let must = |i: usize| left(i) && accesses[i].done_us != OPEN;
        let Some(by_us) = (0..accesses.len()).filter(|&i| must(i)).map(|i| accesses[i].done_us).min() else {
            return true;
        };
        (0..accesses.len()).filter(|&i| left(i) && accesses[i].sent_us <= by_us).any(|i| {
            let after = match accesses[i].kind {
                AccessKind::Write(value) => Some(Some(value)),
                AccessKind::Refused(_) => Some(held),
                AccessKind::Read(value) => {
                    if held == Some(value) {
                        Some(held)
                    } else {
                        None
                    }
                }
                AccessKind::ReadNone => {
                    if held.is_none() {
                        Some(None)
                    } else {
                        None
                    }
                }
            };
            after.is_some_and(|after| linearizable(accesses, done | 1 << i, after))
        })
    }

    /// Requests with correct responses. With `lies`, some reads then return another value, and some times are
    /// wrong.
    fn history(rng: &mut ChaCha12Rng, lies: u32) -> Vec<Access> {
        let spread = [2u64, 6, 15][rng.random_range(0..3)];
        let mut held = None;
        let mut accesses = Vec::new();
        for n in 0..rng.random_range(1..=8u32) {
            let moment = 100 + u64::from(n) * 4;
            let sent_us = moment - rng.random_range(0..=spread);
            let done_us = moment + rng.random_range(0..=spread);
            let value = u64::from(n);
            let (kind, done_us) = match rng.random_range(0..10) {
                0 => (AccessKind::Refused(value), done_us),
                1 => {
                    held = if rng.random_bool(0.5) { Some(value) } else { held };
                    (AccessKind::Write(value), OPEN)
                }
                2..5 => {
                    held = Some(value);
                    (AccessKind::Write(value), done_us)
                }
                _ => (held.map_or(AccessKind::ReadNone, AccessKind::Read), done_us),
            };
            accesses.push(Access { kind, sent_us, done_us, at: n });
        }
        for _ in 0..lies {
            let count = accesses.len();
            let access = &mut accesses[rng.random_range(0..count)];
            match &mut access.kind {
                AccessKind::Read(value) if rng.random_bool(0.6) => *value = rng.random_range(0..8),
                _ if access.done_us != OPEN => {
                    let later = rng.random_range(0..30);
                    access.sent_us += later;
                    access.done_us += later;
                }
                _ => {}
            }
        }
        accesses
    }

    #[test]
    fn the_decision_is_that_of_trying_every_order_and_the_proof_suffices() {
        let histories = super::super::testing::history_count(60_000);
        let mut decided = [0; 2];
        for seed in 0..histories {
            let mut rng = ChaCha12Rng::seed_from_u64(seed);
            let accesses = history(&mut rng, seed as u32 % 3);
            let found = clash(&accesses);
            let holds = linearizable(&accesses, 0, None);
            assert!(holds || seed % 3 > 0, "a right history holds: seed {seed}: {accesses:#?}");
            assert_eq!(found.is_none(), holds, "seed {seed}: {found:?} {accesses:#?}");
            decided[usize::from(holds)] += 1;
            if let Some(found) = found {
                let proof: Vec<_> = found.proof(&accesses).into_iter().map(|i| accesses[i]).collect();
                assert!(!linearizable(&proof, 0, None), "seed {seed}: {found:?} {proof:#?}");
            }
        }
        assert!(decided.iter().all(|count| *count > histories / 8), "{decided:?}");
    }
}
