//! Reads the lines of the history.

use super::cursor::{Cursor, field};
use super::jsonl_reader::Lines;
use crate::{ErrorKind, NodeId, Operation, Outcome, Route, Workload};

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
#[inline(always)]
pub(super) fn with_next_operation<T>(
    lines: &mut Lines,
    text: &mut &[u8],
    take: impl FnOnce(&OperationRef) -> T,
) -> Option<T> {
    // The shim that calls a function is not always inlined.
    let read = lines.read(
        text,
        #[inline(always)]
        |rest| as_written(rest),
    );
    let Some(operation) = read else { return with_any_line(lines, text, take) };
    Some(take(&operation))
}

#[cold]
fn with_any_line<T>(lines: &mut Lines, text: &mut &[u8], take: impl FnOnce(&OperationRef) -> T) -> Option<T> {
    Some(OperationRef::with(&lines.parse(text, |line| serde_json::from_slice(line))?, take))
}

/// `None` if anything in the line is not as [`Operation`] is written.
#[inline(always)]
fn as_written<'l>(rest: &mut Cursor<'l>) -> Option<OperationRef<'l>> {
    // The fields are read in the order in which they are listed here.
    let operation = OperationRef {
        id: field!(rest, br#"{"id":"#, number),
        load: field!(rest, optional br#","load":"#, small_number),
        client: field!(rest, optional br#","client":"#, small_number),
        op: field!(rest, br#","op":""#, workload),
        route: field!(rest, br#","route":""#, text),
        node: field!(rest, optional br#","node":""#, text),
        due_us: field!(rest, br#","due_us":"#, number),
        sent_us: field!(rest, br#","sent_us":"#, number),
        done_us: field!(rest, br#","done_us":"#, number),
        outcome: if rest.skip(br#","outcome":"ok""#) {
            Outcome::Ok
        } else {
            field!(rest, br#","outcome":""#, name)
        },
        error: field!(rest, optional br#","error":""#, name),
        status: field!(rest, optional br#","status":"#, number),
        key: field!(rest, optional br#","key":"#, number),
        version: field!(rest, optional br#","version":"#, number),
        digest: field!(rest, optional br#","digest":""#, digest),
        expected: field!(rest, optional br#","expected":"#, number),
        index: field!(rest, optional br#","index":"#, number),
        subject: field!(rest, optional br#","subject":""#, text),
        request: field!(rest, optional br#","request":""#, text),
        ttl_s: field!(rest, optional br#","ttl_s":"#, number),
        runner: field!(rest, optional br#","runner":"#, number),
    };
    if rest.skip(b"}\n") { Some(operation) } else { None }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::record::cursor::damaged;

    fn as_written(line: &[u8]) -> Option<Operation> {
        super::as_written(&mut Cursor(&[line, b"\n", line].concat()))
            .map(|operation| operation.to_operation())
    }

    proptest::proptest! {
        #[test]
        fn numbers_and_texts_of_every_length_are_read(number: u64, shift in 0..64, subject in "[ -~\u{1}-\u{ff}]{0,20}") {
            let operation = Operation { id: number >> shift, subject: Some(subject.into()), ..whole() };
            let line = serde_json::to_string(&operation).unwrap();
            let is_plain = line.is_ascii() && !line.contains('\\') && operation.id < 10u64.pow(15);
            assert_eq!(as_written(line.as_bytes()), is_plain.then(|| operation.clone()));
            assert_eq!(OperationRef::with(&operation, |it| it.to_operation()), operation);

            let mut lines = Lines::default();
            let twice = format!("{line}\n{line}\n");
            let text = &mut twice.as_bytes();
            for _ in 0..2 {
                let read = with_next_operation(&mut lines, text, |it| it.to_operation());
                assert_eq!(read.as_ref(), Some(&operation));
            }
            assert_eq!((lines.count, text.len()), (2, 0));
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
            done_us: 999_999_999_999_999,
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

    #[test]
    fn a_damaged_line_is_never_read_as_something_else() {
        for line in [whole(), bare()].map(|operation| serde_json::to_vec(&operation).unwrap()) {
            for line in damaged(&line) {
                if let Some(read) = as_written(&line) {
                    let text = String::from_utf8_lossy(&line);
                    assert_eq!(serde_json::from_slice::<Operation>(&line).ok(), Some(read), "{text}");
                }
            }
        }
    }
}
