//! What an operation says about its secret, in a fifth of the memory of the whole operation.

use vaultquake_model::{ErrorKind, Operation, Outcome, Workload};

#[derive(Clone, Copy, Debug)]
pub struct KeyOp {
    pub sent_us: u64,
    pub done_us: u64,
    /// Its place in the history.
    pub at: u32,
    pub op: Workload,
    pub outcome: Outcome,
    pub error: Option<ErrorKind>,
    /// The value, the version and the expected version. As options they would need twice the memory.
    numbers: [u64; 3],
    /// One bit for each number that is known, and [`BY_LEADER`].
    flags: u8,
}

const BY_LEADER: u8 = 1 << 3;

impl KeyOp {
    pub(super) fn of(op: &Operation, at: u32, by_leader: bool) -> Self {
        let numbers = [op.digest.as_deref().map(value_of), op.version, op.expected];
        let known = numbers.iter().rev().fold(0, |bits, number| bits << 1 | u8::from(number.is_some()));
        let flags = if by_leader { known | BY_LEADER } else { known };
        let &Operation { sent_us, done_us, op, outcome, error, .. } = op;
        Self {
            sent_us,
            done_us,
            at,
            op,
            outcome,
            error,
            numbers: numbers.map(Option::unwrap_or_default),
            flags,
        }
    }

    fn number(&self, which: usize) -> Option<u64> {
        (self.flags & 1 << which != 0).then_some(self.numbers[which])
    }

    /// The digest of the value that was sent or found.
    pub fn value(&self) -> Option<u64> {
        self.number(0)
    }

    pub fn version(&self) -> Option<u64> {
        self.number(1)
    }

    pub fn expected(&self) -> Option<u64> {
        self.number(2)
    }

    /// Whether its node certainly led from before it was sent until after its response.
    pub fn is_by_leader(&self) -> bool {
        self.flags & BY_LEADER != 0
    }

    pub fn is_ok(&self) -> bool {
        self.outcome == Outcome::Ok
    }
}

/// The 16 hex digits of a digest as a number. A parser would branch on each digit, and no processor can predict a digest.
pub(super) fn value_of(digest: &str) -> u64 {
    digest
        .bytes()
        .fold(0, |value: u64, digit| value.rotate_left(4) ^ u64::from((digit & 15) + 9 * (digit >> 6)))
}
