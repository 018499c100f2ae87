//! Compares the value of a read with the write that sent it. The load never sends a value twice, so a value
//! identifies its write, even where a restore has made the server use a version number again.

use super::flaw::{Flaw, Judgement};
use crate::facts::{Facts, KeyOp};
use crate::history::Chunk;
use foldhash::HashMap;
use vaultquake_model::Outcome;

#[derive(Default)]
pub struct Values {
    /// The position of each value's write among the writes of the current chunk.
    writes: HashMap<u64, usize>,
    /// For the value of each write without a response: the version and the place of its first read.
    first_reads: HashMap<u64, (u64, u32)>,
}

impl Values {
    pub fn begin(&mut self, chunk: &Chunk) {
        self.writes.clear();
        self.writes.reserve(chunk.writes.len());
        let writes = chunk.writes.iter().enumerate();
        self.writes.extend(writes.filter_map(|(position, write)| Some((write.value()?, position))));
    }

    /// `read` was acknowledged. Returns `None` if its value does not show whether its version is right.
    pub fn judge(&mut self, facts: &Facts, chunk: &Chunk, read: &KeyOp) -> Option<Judgement> {
        let value = read.value()?;
        let in_chunk = self.writes.get(&value).map(|position| chunk.writes[*position]);
        let Some(write) = in_chunk.or_else(|| chunk.shared(value)?.write.as_ref()) else {
            return Some(Judgement::Unwritten(value));
        };
        if read.done_us < write.sent_us {
            return Some(Judgement::Wrong(Flaw::FromTheFuture { write: write.at }));
        }
        let flaw = match (write.outcome, read.version()) {
            (Outcome::Failed, _) => Flaw::Rejected { write: write.at },
            (_, None) => return Some(Judgement::Genuine),
            (_, Some(found)) => {
                let (version, proof) = match version_of(write) {
                    Some(version) => (version, write.at),
                    None => *self.first_reads.entry(value).or_insert((found, read.at)),
                };
                if proof == read.at {
                    return None;
                }
                if version == found {
                    return Some(Judgement::Genuine);
                }
                Flaw::OtherVersion { version, proof }
            }
        };
        match facts.repeater(write) {
            Some(_) => Some(Judgement::Repeated),
            None => Some(Judgement::Wrong(flaw)),
        }
    }
}

/// The version that a write has made if it took effect. A check-and-set can make only one.
fn version_of(write: &KeyOp) -> Option<u64> {
    write.version().or_else(|| write.expected().map(|expected| expected + 1))
}
