//! Reads the lines of the history. A run can have millions of them, and the general JSON parser takes several times as
//! long. This reader knows only the form in which operations are written. It leaves every other line to the general
//! parser, so it accepts and refuses exactly the same lines.

use super::jsonl_reader::Lines;
use crate::{ErrorKind, NodeId, Operation, Outcome, Route, Workload};
use serde::Deserialize;
use serde::de::IntoDeserializer;
use serde::de::value::{Error, StrDeserializer};

/// An [`Operation`] whose texts are still in the line, so that reading it allocates nothing.
pub struct OperationRef<'l> {
    pub id: u64,
    pub load: Option<u16>,
    pub client: Option<u16>,
    pub op: Workload,
    pub route: &'l [u8],
    pub node: Option<&'l [u8]>,
    pub due_us: u64,
    pub sent_us: u64,
    pub done_us: u64,
    pub outcome: Outcome,
    pub error: Option<ErrorKind>,
    pub status: Option<u16>,
    pub key: Option<u32>,
    pub version: Option<u64>,
    pub digest: Option<&'l [u8]>,
    pub expected: Option<u64>,
    pub index: Option<u64>,
    pub subject: Option<&'l [u8]>,
    pub request: Option<&'l [u8]>,
    pub ttl_s: Option<u64>,
    pub runner: Option<u8>,
}

/// Converts between the two forms, whose other fields are the same.
macro_rules! convert {
    ($from:expr => $to:ident { $($field:ident: $value:expr),* $(,)? }) => {
        convert!($from => $to { $($field: $value),* } id load client op due_us sent_us done_us outcome error status key
            version expected index ttl_s runner)
    };
    ($from:expr => $to:ident { $($field:ident: $value:expr),* } $($same:ident)+) => {
        $to { $($same: $from.$same,)+ $($field: $value),* }
    };
}

impl OperationRef<'_> {
    pub fn with<T>(operation: &Operation, take: impl FnOnce(&OperationRef) -> T) -> T {
        take(&convert!(operation => OperationRef {
            route: operation.route.to_string().as_bytes(),
            node: operation.node.as_ref().map(|node| node.as_str().as_bytes()),
            digest: operation.digest.as_deref().map(str::as_bytes),
            subject: operation.subject.as_deref().map(str::as_bytes),
            request: operation.request.as_deref().map(str::as_bytes),
        }))
    }

    pub fn to_operation(&self) -> Operation {
        let text = |bytes| std::str::from_utf8(bytes).unwrap_or_default();
        convert!(self => Operation {
            route: Route::from(text(self.route)),
            node: self.node.map(text).map(NodeId::new),
            digest: self.digest.map(text).map(str::to_owned),
            subject: self.subject.map(text).map(Box::from),
            request: self.request.map(text).map(Box::from),
        })
    }
}

/// Takes the first line from `text`. `None` if it is empty or broken.
#[inline]
pub(super) fn with_next_operation<T>(
    lines: &mut Lines,
    text: &mut &[u8],
    take: impl FnOnce(&OperationRef) -> T,
) -> Option<T> {
    let mut rest = Cursor(text);
    let Some(operation) = as_written(&mut rest) else {
        let operation = lines.parse(text, |line| serde_json::from_slice(line))?;
        return Some(OperationRef::with(&operation, take));
    };
    lines.count += 1;
    *text = rest.0;
    Some(take(&operation))
}

/// `None` if anything in the line is not as [`Operation`] is written.
#[inline(always)]
fn as_written<'l>(rest: &mut Cursor<'l>) -> Option<OperationRef<'l>> {
    // The fields are read in the order in which they are listed here.
    let operation = OperationRef {
        id: rest.required(br#"{"id":"#, Cursor::number)?,
        load: rest.optional(br#","load":"#, Cursor::number)?,
        client: rest.optional(br#","client":"#, Cursor::number)?,
        op: rest.required(br#","op":"#, Cursor::workload)?,
        route: rest.required(br#","route":"#, Cursor::text)?,
        node: rest.optional(br#","node":"#, Cursor::text)?,
        due_us: rest.required(br#","due_us":"#, Cursor::number)?,
        sent_us: rest.required(br#","sent_us":"#, Cursor::number)?,
        done_us: rest.required(br#","done_us":"#, Cursor::number)?,
        outcome: match rest.skip(br#","outcome":"ok""#) {
            Some(()) => Outcome::Ok,
            None => rest.required(br#","outcome":"#, Cursor::name)?,
        },
        error: rest.optional(br#","error":"#, Cursor::name)?,
        status: rest.optional(br#","status":"#, Cursor::number)?,
        key: rest.optional(br#","key":"#, Cursor::number)?,
        version: rest.optional(br#","version":"#, Cursor::number)?,
        digest: rest.optional(br#","digest":"#, Cursor::text)?,
        expected: rest.optional(br#","expected":"#, Cursor::number)?,
        index: rest.optional(br#","index":"#, Cursor::number)?,
        subject: rest.optional(br#","subject":"#, Cursor::text)?,
        request: rest.optional(br#","request":"#, Cursor::text)?,
        ttl_s: rest.optional(br#","ttl_s":"#, Cursor::number)?,
        runner: rest.optional(br#","runner":"#, Cursor::number)?,
    };
    rest.skip(b"}\n").map(|()| operation)
}

/// What is left of a text. Every method takes its part from the beginning. Numbers and texts are read eight bytes at a
/// time, because no processor can predict their lengths.
struct Cursor<'l>(&'l [u8]);

/// A word with this value in each byte.
const fn each(byte: u8) -> u64 {
    u64::from_le_bytes([byte; 8])
}

/// The first byte is the lowest. After the end there are zeros.
#[inline(always)]
fn word_of(bytes: &[u8]) -> u64 {
    match bytes.first_chunk() {
        Some(word) => u64::from_le_bytes(*word),
        None => bytes.iter().rev().fold(0, |word, byte| word << 8 | u64::from(*byte)),
    }
}

/// The number of bytes before the first one whose highest bit is set.
#[inline(always)]
fn unmarked(marks: u64) -> usize {
    (marks & each(0x80)).trailing_zeros() as usize / 8
}

impl<'l> Cursor<'l> {
    #[inline(always)]
    fn skip<const N: usize>(&mut self, text: &[u8; N]) -> Option<()> {
        self.0 = self.0.split_first_chunk().filter(|(first, _)| *first == text)?.1;
        Some(())
    }

    #[inline(always)]
    fn required<T, const N: usize>(
        &mut self,
        name: &[u8; N],
        value: impl FnOnce(&mut Self) -> Option<T>,
    ) -> Option<T> {
        self.skip(name)?;
        value(self)
    }

    /// The inner option is `None` if the operation does not have this field.
    #[inline(always)]
    fn optional<T, const N: usize>(
        &mut self,
        name: &[u8; N],
        value: impl FnOnce(&mut Self) -> Option<T>,
    ) -> Option<Option<T>> {
        match self.skip(name) {
            Some(()) => value(self).map(Some),
            None => Some(None),
        }
    }

    /// Up to eight digits: their value and their number.
    #[inline(always)]
    fn digits(&mut self) -> (u64, usize) {
        let word = word_of(self.0) ^ each(b'0');
        let count = unmarked(word | word.wrapping_add(each(0x80 - 10)));
        self.0 = &self.0[count..];
        let word = word.checked_shl(64 - 8 * count as u32).unwrap_or(0);
        // Neighbours are joined into numbers of two, four and eight digits.
        let word = (word.wrapping_mul(10 << 8 | 1) >> 8) & 0x00ff_00ff_00ff_00ff;
        let word = (word.wrapping_mul(100 << 16 | 1) >> 16) & 0x0000_ffff_0000_ffff;
        (word.wrapping_mul(10_000 << 32 | 1) >> 32, count)
    }

    #[inline(always)]
    fn number<T: TryFrom<u64>>(&mut self) -> Option<T> {
        const POWERS: [u64; 9] = [1, 10, 100, 1_000, 10_000, 100_000, 1_000_000, 10_000_000, 100_000_000];
        let first = *self.0.first()?;
        let (mut value, mut count) = self.digits();
        // JSON has no leading zeros.
        if count == 0 || (count > 1) & (first == b'0') {
            return None;
        }
        while count == 8 {
            let more;
            (more, count) = self.digits();
            value = value.checked_mul(POWERS[count])?.checked_add(more)?;
        }
        T::try_from(value).ok()
    }

    /// Text of ASCII characters, none of them escaped or a control character.
    #[inline(always)]
    fn text(&mut self) -> Option<&'l [u8]> {
        self.skip(b"\"")?;
        let mut length = 0;
        loop {
            let word = word_of(&self.0[length..]);
            let is = |byte| (word ^ each(byte)).wrapping_sub(each(1));
            let plain = unmarked(word | word.wrapping_sub(each(b' ')) | is(b'"') | is(b'\\'));
            length += plain;
            if plain < 8 {
                break;
            }
        }
        let text;
        (text, self.0) = self.0.split_at(length);
        self.skip(b"\"").map(|()| text)
    }

    #[inline(always)]
    fn workload(&mut self) -> Option<Workload> {
        let name = self.text()?;
        Workload::VARIANTS.iter().copied().find(|workload| workload.name().as_bytes() == name)
    }

    /// The name of an outcome or a kind of error.
    fn name<T: Deserialize<'l>>(&mut self) -> Option<T> {
        let name: StrDeserializer<Error> = std::str::from_utf8(self.text()?).ok()?.into_deserializer();
        T::deserialize(name).ok()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn as_written(line: &[u8]) -> Option<Operation> {
        super::as_written(&mut Cursor(&[line, b"\n"].concat())).map(|operation| operation.to_operation())
    }

    proptest::proptest! {
        #[test]
        fn numbers_and_texts_of_every_length_are_read(number: u64, shift in 0..64, subject in "[ -~\u{1}-\u{ff}]{0,20}") {
            let operation = Operation { id: number >> shift, subject: Some(subject.into()), ..whole() };
            let line = serde_json::to_string(&operation).unwrap();
            let is_plain = line.is_ascii() && !line.contains('\\');
            assert_eq!(as_written(line.as_bytes()), is_plain.then(|| operation.clone()));
            assert_eq!(OperationRef::with(&operation, |it| it.to_operation()), operation);
        }
    }

    fn whole() -> Operation {
        Operation {
            id: 10,
            load: Some(3),
            client: Some(0),
            op: Workload::Kv2Cas,
            route: Route::Node(NodeId::new("n2")),
            node: Some(NodeId::new("n2")),
            due_us: 1_000_000,
            sent_us: 1_000_001,
            done_us: u64::MAX,
            outcome: Outcome::Failed,
            error: Some(ErrorKind::CasConflict),
            status: Some(400),
            key: Some(7),
            version: Some(12),
            digest: Some("00c0ffee00c0ffee".into()),
            expected: Some(11),
            index: Some(86),
            subject: Some("writer/".into()),
            request: Some("4e2f".into()),
            ttl_s: Some(3_600),
            runner: Some(2),
        }
    }

    fn bare() -> Operation {
        Operation {
            load: None,
            client: None,
            route: Route::Leader,
            node: None,
            error: None,
            status: None,
            key: None,
            version: None,
            digest: None,
            expected: None,
            index: None,
            subject: None,
            request: None,
            ttl_s: None,
            runner: None,
            ..whole()
        }
    }

    #[test]
    fn lines_as_they_are_written_need_no_general_parser() {
        for operation in [whole(), bare()] {
            let line = serde_json::to_vec(&operation).unwrap();
            assert_eq!(as_written(&line), Some(operation));
        }
    }

    /// Every line with one byte removed, or replaced by one that matters in JSON.
    #[test]
    fn a_damaged_line_is_never_read_as_something_else() {
        for line in [whole(), bare()].map(|operation| serde_json::to_vec(&operation).unwrap()) {
            for at in 0..line.len() {
                let replaced = b"\"\\,:{}0-. nx\x01\xff".iter().map(|byte| vec![*byte]);
                for middle in replaced.chain([Vec::new()]) {
                    let damaged = [&line[..at], &middle, &line[at + 1..]].concat();
                    if let Some(read) = as_written(&damaged) {
                        let text = String::from_utf8_lossy(&damaged);
                        assert_eq!(serde_json::from_slice::<Operation>(&damaged).ok(), Some(read), "{text}");
                    }
                }
            }
        }
    }
}
