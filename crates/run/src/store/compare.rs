//! Compares the data of nodes that have ended, in one merge of their sorted entries.
//!
//! Nodes end at different indexes, and the data can even be ahead of the index that is stored with it.
//! Waiting would not help a node that is down, or a cluster whose leases keep expiring. So Raft's log says
//! when each recent key was last written, and an entry is compared on the nodes that had applied that write.

use super::encoding::writes;
use super::files::{DATA_FILE, LOG_FILE, applied_index, digest, entries, log_after};
use std::collections::HashMap;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::time::Instant;
use vaultquake_cluster::bolt::{Cursor, Database, Entry, fnv1a, malformed};
use vaultquake_model::{EntryDifference, NodeId, Replica, ReplicaComparison, ReplicaState, StoredValue};

/// A node that is more log entries behind is not compared. This bounds the memory for recent keys.
const LAG_MAX: u64 = 50_000;
const LISTED_MAX: usize = 20;
/// Here a node collects the chunks of a large command, without advancing its index.
const CHUNKS: &[u8] = b"raftchunking/";

/// `nodes` has the data folder of each node.
pub fn compare(nodes: &[(NodeId, PathBuf)]) -> ReplicaComparison {
    let began = Instant::now();
    let opened: Vec<_> = nodes.iter().map(|(_, folder)| open(folder)).collect();
    let applied = nodes
        .iter()
        .zip(&opened)
        .filter_map(|((_, folder), opened)| Some((folder.as_path(), opened.as_ref().ok()?.1)));
    let recent = RecentWrites::read(&applied.collect::<Vec<_>>());
    let readers = nodes.iter().zip(&opened).map(|((node, _), opened)| {
        let scan = match opened {
            Err(state) => Err(state.clone()),
            Ok((_, index)) if *index < recent.known_after => {
                Err(ReplicaState::TooFarBehind { log_entries: recent.newest - index })
            }
            Ok((data, index)) => {
                entries(data).map(|cursor| Scan { cursor, applied_index: *index, skipped: 0 }).map_err(failed)
            }
        };
        Reader { node, scan }
    });
    let comparison = merge(readers.collect(), &recent);
    ReplicaComparison { took_ms: began.elapsed().as_secs_f64() * 1e3, ..comparison }
}

/// The data, and its applied index.
fn open(folder: &Path) -> Result<(Database, u64), ReplicaState> {
    let path = folder.join(DATA_FILE);
    if path.metadata().map_err(failed)?.len() == 0 {
        return Err(ReplicaState::Empty);
    }
    let data = Database::open(&path).map_err(failed)?;
    match applied_index(&data).map_err(failed)? {
        0 => Err(ReplicaState::Empty),
        index => Ok((data, index)),
    }
}

fn failed(error: io::Error) -> ReplicaState {
    match error.kind() {
        ErrorKind::NotFound => ReplicaState::Empty,
        ErrorKind::InvalidData => ReplicaState::Malformed { error: error.to_string() },
        _ => ReplicaState::Unread { error: error.to_string() },
    }
}

struct RecentWrites {
    /// The index of the last write, by the hash of the key.
    last_write: HashMap<u64, u64>,
    /// The highest applied index.
    newest: u64,
    /// All writes after this index are known. Compaction and the restore of a snapshot leave gaps in the log.
    known_after: u64,
}

impl RecentWrites {
    fn read(applied: &[(&Path, u64)]) -> Self {
        let indexes = applied.iter().map(|(_, index)| *index);
        let newest = indexes.clone().max().unwrap_or(0);
        let oldest = indexes.filter(|index| newest - index <= LAG_MAX).min().unwrap_or(0);
        let mut recent = Self { last_write: HashMap::new(), newest, known_after: newest };
        for (folder, index) in applied {
            // The log of a node that is behind may have entries that were never committed, in place of those
            // that were.
            if let Ok(known_after) = recent.add_log(folder, oldest)
                && *index == newest
            {
                recent.known_after = recent.known_after.min(known_after);
            }
        }
        recent
    }

    /// Returns the index after which this log is complete.
    fn add_log(&mut self, folder: &Path, after: u64) -> io::Result<u64> {
        let log = Database::open(&folder.join(LOG_FILE))?;
        let mut cursor = log_after(&log, after)?;
        let mut known_after = after;
        let mut previous = after;
        while let Some(entry) = cursor.entry() {
            let index = u64::from_be_bytes(entry.key.try_into().map_err(|_| malformed("a key is no index"))?);
            if let Some(writes) = writes(entry.value) {
                for write in writes {
                    let last = self.last_write.entry(fnv1a(write.key)).or_default();
                    *last = index.max(*last);
                }
                if index <= self.newest {
                    known_after = if index - 1 == previous { known_after } else { index - 1 };
                    previous = index;
                }
            }
            cursor.advance()?;
        }
        Ok(if previous == self.newest { known_after } else { self.newest })
    }

    /// The index from which a node must have the final value of the key.
    fn settled_at(&self, key: &[u8]) -> u64 {
        if key.starts_with(CHUNKS) {
            u64::MAX
        } else {
            self.last_write.get(&fnv1a(key)).copied().unwrap_or(0)
        }
    }
}

struct Reader<'d> {
    node: &'d NodeId,
    /// The error says why the node does not take part, or no longer does.
    scan: Result<Scan<'d>, ReplicaState>,
}

struct Scan<'d> {
    cursor: Cursor<'d>,
    applied_index: u64,
    skipped: u64,
}

impl Scan<'_> {
    fn entry_at(&self, key: &[u8]) -> Option<Entry<'_>> {
        self.cursor.entry().filter(|entry| entry.key == key)
    }
}

fn merge(mut readers: Vec<Reader>, recent: &RecentWrites) -> ReplicaComparison {
    let mut comparison = ReplicaComparison::default();
    let mut key = Vec::new();
    while let Some(least) =
        readers.iter().filter_map(|reader| Some(reader.scan.as_ref().ok()?.cursor.entry()?.key)).min()
    {
        least.clone_into(&mut key);
        let settled_at = recent.settled_at(&key);
        let settled = readers.iter().filter_map(|reader| {
            let scan = reader.scan.as_ref().ok().filter(|scan| scan.applied_index >= settled_at)?;
            Some((reader.node, scan.entry_at(&key).filter(|entry| !entry.is_bucket)))
        });
        compare_entry(&key, &settled.collect::<Vec<_>>(), &mut comparison);
        for reader in &mut readers {
            let Ok(scan) = &mut reader.scan else { continue };
            scan.skipped += u64::from(scan.applied_index < settled_at);
            if scan.entry_at(&key).is_some()
                && let Err(error) = scan.cursor.advance()
            {
                reader.scan = Err(failed(error));
            }
        }
    }
    for Reader { node, scan } in readers {
        let state = match scan {
            Ok(Scan { applied_index, skipped, .. }) => ReplicaState::Compared { applied_index, skipped },
            Err(state) => state,
        };
        comparison.replicas.push(Replica { node: node.clone(), state });
    }
    comparison
}

fn compare_entry(key: &[u8], entries: &[(&NodeId, Option<Entry>)], comparison: &mut ReplicaComparison) {
    comparison.compared += u64::from(entries.len() > 1);
    if entries.windows(2).all(|pair| pair[0].1.map(|it| it.value) == pair[1].1.map(|it| it.value)) {
        return;
    }
    comparison.differing += 1;
    if comparison.differences.len() < LISTED_MAX {
        let stored = |entry: Entry| StoredValue { digest: digest(entry.value), offset: entry.offset };
        let values = entries.iter().map(|(node, entry)| ((*node).clone(), entry.map(stored))).collect();
        comparison.differences.push(EntryDifference { key_prefix: key_prefix(key), values });
    }
}

/// The server chooses the first two parts of a key: an area, and a subsystem or the UUID of a mount. Users
/// choose the rest.
pub(super) fn key_prefix(key: &[u8]) -> String {
    const AREAS: [&str; 6] = ["audit", "auth", "core", "logical", "namespaces", "sys"];
    const UUID_LENGTH: usize = 36;
    let is_name = |part: &str| {
        part.len() <= UUID_LENGTH && part.chars().all(|it| it.is_ascii_alphanumeric() || "-_".contains(it))
    };
    match String::from_utf8_lossy(key).splitn(3, '/').collect::<Vec<_>>()[..] {
        ["core", name] if is_name(name) => format!("core/{name}"),
        [area, name, _] if AREAS.contains(&area) && is_name(name) => format!("{area}/{name}/…"),
        [area, ..] if AREAS.contains(&area) => format!("{area}/…"),
        _ => "…".to_owned(),
    }
}
