//! Reads the lines of the history. A run can have millions of them, and the general JSON parser takes several times as
//! long. This reader knows only the form in which operations are written. It leaves every other line to the general
//! parser, so it accepts and refuses exactly the same lines.

use crate::{NodeId, Operation, Route};
use serde::Deserialize;
use serde::de::IntoDeserializer;
use serde::de::value::{Error, StrDeserializer};

pub fn read_operation(line: &[u8]) -> Result<Operation, serde_json::Error> {
    match as_written(line) {
        Some(operation) => Ok(operation),
        None => serde_json::from_slice(line),
    }
}

/// `None` if anything in the line is not as [`Operation`] is written.
fn as_written(line: &[u8]) -> Option<Operation> {
    let mut rest = Cursor(line);
    rest.skip(br#"{"id":"#)?;
    // The fields are read in the order in which they are listed here.
    let operation = Operation {
        id: rest.number()?,
        load: rest.optional(br#","load":"#, Cursor::number)?,
        client: rest.optional(br#","client":"#, Cursor::number)?,
        op: rest.required(br#","op":"#, Cursor::name)?,
        route: rest.required(br#","route":"#, |rest| rest.text().map(Route::from))?,
        node: rest.optional(br#","node":"#, |rest| rest.text().map(NodeId::new))?,
        due_us: rest.required(br#","due_us":"#, Cursor::number)?,
        sent_us: rest.required(br#","sent_us":"#, Cursor::number)?,
        done_us: rest.required(br#","done_us":"#, Cursor::number)?,
        outcome: rest.required(br#","outcome":"#, Cursor::name)?,
        error: rest.optional(br#","error":"#, Cursor::name)?,
        status: rest.optional(br#","status":"#, Cursor::number)?,
        key: rest.optional(br#","key":"#, Cursor::number)?,
        version: rest.optional(br#","version":"#, Cursor::number)?,
        digest: rest.optional(br#","digest":"#, |rest| rest.text().map(str::to_owned))?,
        expected: rest.optional(br#","expected":"#, Cursor::number)?,
        index: rest.optional(br#","index":"#, Cursor::number)?,
        subject: rest.optional(br#","subject":"#, |rest| rest.text().map(Box::from))?,
        request: rest.optional(br#","request":"#, |rest| rest.text().map(Box::from))?,
        ttl_s: rest.optional(br#","ttl_s":"#, Cursor::number)?,
        runner: rest.optional(br#","runner":"#, Cursor::number)?,
    };
    (rest.0 == b"}").then_some(operation)
}

/// What is left of a line. Every method takes its part from the beginning.
struct Cursor<'l>(&'l [u8]);

impl<'l> Cursor<'l> {
    fn skip(&mut self, text: &[u8]) -> Option<()> {
        self.0 = self.0.strip_prefix(text)?;
        Some(())
    }

    fn required<T>(&mut self, name: &[u8], value: impl FnOnce(&mut Self) -> Option<T>) -> Option<T> {
        self.skip(name)?;
        value(self)
    }

    /// The inner option is `None` if the operation does not have this field.
    fn optional<T>(&mut self, name: &[u8], value: impl FnOnce(&mut Self) -> Option<T>) -> Option<Option<T>> {
        match self.skip(name) {
            Some(()) => value(self).map(Some),
            None => Some(None),
        }
    }

    fn number<T: TryFrom<u64>>(&mut self) -> Option<T> {
        let (mut value, mut digits) = (0u64, 0);
        while let Some(digit @ b'0'..=b'9') = self.0.get(digits) {
            value = value.checked_mul(10)?.checked_add(u64::from(digit - b'0'))?;
            digits += 1;
        }
        // JSON has no leading zeros.
        if digits == 0 || digits > 1 && self.0[0] == b'0' {
            return None;
        }
        self.0 = &self.0[digits..];
        T::try_from(value).ok()
    }

    /// Text of printable ASCII characters, none of them escaped.
    fn text(&mut self) -> Option<&'l str> {
        let inner = self.0.strip_prefix(b"\"")?;
        let is_plain = |byte: &u8| matches!(byte, b' '..=b'~') && !matches!(byte, b'"' | b'\\');
        let length = inner.iter().position(|byte| !is_plain(byte))?;
        let (text, rest) = inner.split_at(length);
        self.0 = rest.strip_prefix(b"\"")?;
        std::str::from_utf8(text).ok()
    }

    /// The name of a workload, an outcome or a kind of error.
    fn name<T: Deserialize<'l>>(&mut self) -> Option<T> {
        let name: StrDeserializer<Error> = self.text()?.into_deserializer();
        T::deserialize(name).ok()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{ErrorKind, Outcome, Workload};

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
