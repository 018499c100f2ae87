//! What an operation says about its secret, in a fifth of the memory of the whole operation.

use super::shape::Shape;
use vaultquake_model::record::OperationRef;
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
    pub(crate) id: u64,
    pub(super) shape: u32,
    /// The value, the version and the expected version. As options they would need twice the memory.
    numbers: [u64; 3],
    client: u16,
    /// One bit for each number that is known, [`BY_LEADER`], [`OF_CLIENT`] and [`REMOTE`].
    flags: u8,
}

const BY_LEADER: u8 = 1 << 3;
const OF_CLIENT: u8 = 1 << 4;
const REMOTE: u8 = 1 << 5;
const FLAG_BITS: u32 = 6;

/// The clock of a remote runner is set by messages, and a runner whose message takes longer than this is
/// given up.
const REMOTE_CLOCK_ERROR_US: u64 = 20_000_000;

/// The key comes first.
pub(super) type Row = [u64; COLUMNS];
pub(super) const COLUMNS: usize = 10;

impl KeyOp {
    /// It has no shape.
    pub fn from_operation(operation: &Operation, at: u32, by_leader: bool) -> Self {
        OperationRef::with(operation, |it| Self::new(it, it.expected, at, 0, by_leader))
    }

    #[inline(always)]
    pub(super) fn new(
        it: &OperationRef,
        expected: Option<u64>,
        at: u32,
        shape: u32,
        by_leader: bool,
    ) -> Self {
        let numbers = [it.digest.map(value_of_bytes), it.version, expected];
        let known = numbers.iter().rev().fold(0, |bits, number| bits << 1 | u8::from(number.is_some()));
        let is_remote = it.runner.is_some();
        let flags = known
            | (u8::from(by_leader && !is_remote) * BY_LEADER)
            | (u8::from(it.client.is_some()) * OF_CLIENT)
            | (u8::from(is_remote) * REMOTE);
        let &OperationRef { id, sent_us, done_us, op, outcome, error, .. } = it;
        let numbers = numbers.map(Option::unwrap_or_default);
        let client = it.client.unwrap_or_default();
        Self { sent_us, done_us, at, op, outcome, error, id, shape, numbers, client, flags }
    }

    /// A remote runner's operation gets the latest time at which it can have ended. So it proves no order,
    /// and its late report does not join two chunks.
    #[inline(always)]
    pub(super) fn to_row(self, key: u32) -> Row {
        let Self { sent_us, id, numbers: [value, version, expected], .. } = self;
        let took_us = self.done_us.wrapping_sub(sent_us).wrapping_add(self.clock_error_us());
        let kind = self.shape << FLAG_BITS | u32::from(self.flags);
        [
            key.into(),
            self.at.into(),
            id,
            sent_us,
            took_us,
            kind.into(),
            self.client.into(),
            value,
            version,
            expected,
        ]
    }

    #[inline(always)]
    pub(super) fn from_row(row: Row, shapes: &[Shape]) -> Self {
        let [_, at, id, sent_us, took_us, kind, client, value, version, expected] = row;
        let shape = (kind >> FLAG_BITS) as u32;
        let flags = (kind % (1 << FLAG_BITS)) as u8;
        let Shape { op, outcome, error, .. } = shapes[shape as usize];
        let done_us = sent_us.wrapping_add(took_us);
        let numbers = [value, version, expected];
        Self {
            sent_us,
            done_us,
            at: at as u32,
            op,
            outcome,
            error,
            id,
            shape,
            numbers,
            client: client as u16,
            flags,
        }
    }

    fn number(&self, which: usize) -> Option<u64> {
        if self.flags & 1 << which != 0 { Some(self.numbers[which]) } else { None }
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

    /// For the transit engine, which expects no version: the number of the ciphertext.
    pub(crate) fn ciphertext(&self) -> Option<u32> {
        self.number(2).map(|number| number as u32)
    }

    pub(crate) fn client(&self) -> Option<u16> {
        if self.flags & OF_CLIENT != 0 { Some(self.client) } else { None }
    }

    /// Whether its node certainly led from before it was sent until after its response.
    pub fn is_by_leader(&self) -> bool {
        self.flags & BY_LEADER != 0
    }

    pub(crate) fn is_remote(&self) -> bool {
        self.flags & REMOTE != 0
    }

    pub(crate) fn clock_error_us(&self) -> u64 {
        u64::from(self.is_remote()) * REMOTE_CLOCK_ERROR_US
    }

    pub(crate) fn earliest_sent_us(&self) -> u64 {
        self.sent_us.saturating_sub(self.clock_error_us())
    }

    /// Whether it reads the value or the metadata of its secret.
    pub(crate) fn reads_value_or_metadata(&self) -> bool {
        self.op.reads_a_secret() || self.op == Workload::Kv2Metadata
    }

    /// Whether it is a read whose response says something about the secret, right or wrong.
    pub(super) fn is_response_about_secret(&self) -> bool {
        let has_content = self.is_ok() && (self.value().is_some() || self.version().is_some());
        self.reads_value_or_metadata()
            && (has_content || matches!(self.error, Some(ErrorKind::NotFound | ErrorKind::Malformed)))
    }

    pub fn is_ok(&self) -> bool {
        self.outcome == Outcome::Ok
    }

    pub fn is_acknowledged_write(&self) -> bool {
        self.is_ok() && self.op.stores_a_version()
    }

    /// The value that a write sent, whatever became of it.
    pub(crate) fn sent_value(&self) -> Option<u64> {
        if self.op.stores_a_version() { self.value() } else { None }
    }

    pub(crate) fn found_value(&self) -> Option<u64> {
        if self.is_ok() && self.op.reads_a_secret() { self.value() } else { None }
    }

    pub(crate) fn sent_ms(&self) -> f64 {
        self.sent_us as f64 / 1e3
    }

    pub(crate) fn done_ms(&self) -> f64 {
        self.done_us as f64 / 1e3
    }
}

/// The 16 hex digits of a digest as a number.
pub fn value_of(digest: &str) -> u64 {
    value_of_bytes(digest.as_bytes())
}

/// A parser would branch on each digit, and no processor can predict a digest.
#[inline(always)]
fn value_of_bytes(digest: &[u8]) -> u64 {
    let of_eight = |digits: &[u8; 8]| {
        let word = u64::from_be_bytes(*digits);
        let word = (word & 0x0f0f_0f0f_0f0f_0f0f) + 9 * (word >> 6 & 0x0101_0101_0101_0101);
        let word = (word ^ word >> 4) & 0x00ff_00ff_00ff_00ff;
        let word = (word | word >> 8) & 0x0000_ffff_0000_ffff;
        (word | word >> 16) & 0xffff_ffff
    };
    let (words, rest) = digest.as_chunks();
    if let ([high, low], []) = (words, rest) {
        return of_eight(high) << 32 ^ of_eight(low);
    }
    let value = words.iter().fold(0, |value: u64, digits| value.rotate_left(32) ^ of_eight(digits));
    rest.iter().fold(value, |value, digit| value.rotate_left(4) ^ u64::from((digit & 15) + 9 * (digit >> 6)))
}
