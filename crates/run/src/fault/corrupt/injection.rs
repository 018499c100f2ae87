//! One damaged file: how it is damaged, and how what follows gets into the journal.

use super::secret::TestSecret;
use crate::fault::symptoms;
use std::fs::File;
use std::io;
use std::ops::Range;
use std::os::unix::fs::FileExt;
use vaultquake_model::error::Result;
use vaultquake_model::record::Journal;
use vaultquake_model::{Corruption, Damage, DamageEvent, DamageProbe, NodeId};

/// A file system loses whole blocks.
const BLOCK_BYTES: u64 = 4096;

pub(super) struct Injection {
    pub fault: String,
    pub node: NodeId,
    pub corruption: Corruption,
    pub seed: u64,
    pub secret: TestSecret,
    /// The length of the node's log before the damage.
    pub log_start: u64,
    pub journal: Journal,
}

impl Injection {
    /// Damages the file at a byte of `within`, or cuts it before its block. Returns the offset, and the
    /// evidence.
    pub fn damage(&self, file: &File, within: Range<u64>) -> io::Result<(u64, String)> {
        let mut offset = within.start + self.seed / 8 % (within.end - within.start).max(1);
        let bit = self.seed % 8;
        let name = self.corruption.file.name();
        let evidence = match self.corruption.damage {
            Damage::FlipBit => {
                let mut byte = [0];
                file.read_exact_at(&mut byte, offset)?;
                file.write_all_at(&[byte[0] ^ (1 << bit)], offset)?;
                format!("{name} has bit {bit} of byte {offset} flipped")
            }
            Damage::Truncate => {
                let length = file.metadata()?.len();
                offset = (offset / BLOCK_BYTES).max(1) * BLOCK_BYTES;
                file.set_len(offset)?;
                format!("{name} is cut from {length} to {offset} bytes")
            }
        };
        file.sync_all().map(|()| (offset, evidence))
    }

    pub fn record(&self, node: &NodeId, event: DamageEvent) {
        symptoms::record(&self.journal, &self.fault, node, event);
    }

    pub fn record_probe(&self, node: &NodeId, probe: DamageProbe, result: Result<DamageEvent>) {
        self.record(
            node,
            result.unwrap_or_else(|error| DamageEvent::Skipped { probe, reason: error.into() }),
        );
    }
}
