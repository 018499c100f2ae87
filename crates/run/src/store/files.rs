//! Where a server keeps what in its two databases.

use super::encoding;
use std::io;
use std::path::Path;
use vaultquake_cluster::bolt::{Cursor, Database, malformed};
use vaultquake_cluster::machine::Sha256;

/// Below the node's data folder.
pub const DATA_FILE: &str = "vault.db";
pub const LOG_FILE: &str = "raft/raft.db";

/// A stored value, and where it begins in its file.
pub struct Located {
    pub value: Vec<u8>,
    pub offset: u64,
}

/// Stands for a stored value in the journal.
pub fn digest(value: &[u8]) -> String {
    Sha256::of(value)[..16].to_owned()
}

/// The last entry of the log that the data contains. It is 0 before the node has joined.
pub(super) fn applied_index(data: &Database) -> io::Result<u64> {
    let Some(found) = find(data, "config", b"latest_indexes")? else { return Ok(0) };
    encoding::applied_index(&found.value)
        .ok_or_else(|| io::Error::other("its applied index has an unknown format"))
}

pub(super) fn entries(data: &Database) -> io::Result<Cursor<'_>> {
    data.seek("data", &[])?.ok_or_else(|| malformed("it has no bucket of data"))
}

/// The keys are the indexes, big-endian.
pub(super) fn log_after(log: &Database, index: u64) -> io::Result<Cursor<'_>> {
    log.seek("logs", &index.saturating_add(1).to_be_bytes())?
        .ok_or_else(|| malformed("it has no bucket of logs"))
}

fn find(database: &Database, bucket: &str, key: &[u8]) -> io::Result<Option<Located>> {
    let cursor = database.seek(bucket, key)?;
    let entry = cursor.as_ref().and_then(Cursor::entry).filter(|entry| entry.key == key);
    Ok(entry.map(|entry| Located { value: entry.value.to_vec(), offset: entry.offset }))
}

/// Reads a file whose server may be running. That fails if it has committed meanwhile.
fn consistently<T>(path: &Path, read: impl FnOnce(&Database) -> io::Result<T>) -> io::Result<T> {
    let database = Database::open(path)?;
    let found = read(&database);
    if database.has_changed()? { Err(io::Error::other("the file changed while it was read")) } else { found }
}

/// The value of a key in the node's data. That fails until the node has applied `index`.
pub fn find_in_data(folder: &Path, key: &str, index: u64) -> io::Result<Option<Located>> {
    consistently(&folder.join(DATA_FILE), |data| match applied_index(data)? {
        applied if applied < index => {
            Err(io::Error::other(format!("it has applied only index {applied} of {index}")))
        }
        _ => find(data, "data", key.as_bytes()),
    })
}

/// The last value of a key in the node's log, after the first index and up to the second.
pub fn find_in_log(folder: &Path, key: &str, (after, last): (u64, u64)) -> io::Result<Option<Located>> {
    consistently(&folder.join(LOG_FILE), |log| {
        let mut cursor = log_after(log, after)?;
        let mut found = None;
        while let Some(entry) = cursor.entry().filter(|entry| entry.key <= &last.to_be_bytes()[..]) {
            let writes = encoding::writes(entry.value).unwrap_or_default();
            if let Some(write) = writes.iter().find(|write| write.key == key.as_bytes())
                && let Some(at) = memchr::memmem::find(entry.value, write.value)
            {
                found = Some(Located { value: write.value.to_vec(), offset: entry.offset + at as u64 });
            }
            cursor.advance()?;
        }
        Ok(found)
    })
}
