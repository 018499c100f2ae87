//! Reads the lines of the journal. Most of them are polls, which need no general parser.

use super::cursor::{Cursor, field};
use super::jsonl_reader::Lines;
use crate::{Entry, Event, NodeId};

/// Takes the first line from `text`. `None` if it is empty or broken.
pub(super) fn next_entry(lines: &mut Lines, text: &mut &[u8]) -> Option<Entry> {
    lines.read(text, poll).or_else(|| lines.parse(text, |line| serde_json::from_slice(line)))
}

fn poll(rest: &mut Cursor) -> Option<Entry> {
    let t_ms = field!(rest, br#"{"t_ms":"#, decimal);
    let node = |name| str::from_utf8(name).ok().map(NodeId::new);
    let event = match field!(rest, br#","event":""#, text) {
        b"health" => Event::Health {
            node: node(field!(rest, br#","node":""#, text))?,
            status: field!(rest, br#","status":"#, number),
            latency_ms: field!(rest, br#","latency_ms":"#, decimal),
        },
        b"indices" => {
            let node = node(field!(rest, br#","node":""#, text))?;
            let mut samples = Vec::new();
            let mut has_more = rest.skip(br#","samples":[["#);
            while has_more {
                samples.push((rest.decimal()?, field!(rest, b",", number), field!(rest, b",", number)));
                has_more = rest.skip(b"],[");
            }
            (!samples.is_empty() && rest.skip(b"]]")).then_some(Event::Indices { node, samples })?
        }
        _ => return None,
    };
    if rest.skip(b"}\n") { Some(Entry { t_ms, event }) } else { None }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::record::cursor::damaged;

    fn lines(us: u64, index: u64) -> [Vec<u8>; 2] {
        let node = NodeId::new("n1");
        let t_ms = us as f64 / 1e3;
        let health = Event::Health { node: node.clone(), status: 429, latency_ms: t_ms };
        let indices = Event::Indices { node, samples: vec![(t_ms, index, 0), (0.5, 1, index)] };
        [health, indices].map(|event| serde_json::to_vec(&Entry { t_ms, event }).unwrap())
    }

    /// Whether the general parser was not needed. If so, it must find the same.
    fn is_read(line: &[u8]) -> bool {
        let Some(read) = poll(&mut Cursor(&[line, b"\n", line].concat())) else { return false };
        assert_eq!(
            serde_json::from_slice::<Entry>(line).ok(),
            Some(read),
            "{}",
            String::from_utf8_lossy(line)
        );
        true
    }

    proptest::proptest! {
        #[test]
        fn polls_are_read_as_by_the_general_parser(us: u64, index: u64, shift in 0..64) {
            for line in lines(us >> shift, index >> shift) {
                assert!(is_read(&line) || shift < 15);
            }
        }
    }

    #[test]
    fn a_damaged_line_is_never_read_as_something_else() {
        for line in lines(10_203_040, 70) {
            damaged(&line).for_each(|line| _ = is_read(&line));
        }
    }
}
