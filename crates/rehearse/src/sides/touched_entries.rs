//! Finds the entries of the store that were written between two snapshots. Each write encrypts anew, so no
//! key is needed.

use crate::backups::for_each_entry;
use crate::replay::TouchedEntry;
use std::collections::{BTreeMap, BTreeSet};
use std::hash::{DefaultHasher, Hasher};
use std::io::{self, Read, Seek};
use std::ops::ControlFlow;
use std::path::Path;
use std::time::Duration;
use vaultquake_client::Client;
use vaultquake_cluster::machine::blocking;

const WITHIN: Duration = Duration::from_secs(30 * 60);
/// Servers revoke tokens and move mounts after they have responded.
const QUIET_FOR: Duration = Duration::from_millis(300);
const QUIET_TRIES: u32 = 50;

/// The digest of each entry, by its key.
pub struct StoreDigests(BTreeMap<String, u64>);

impl StoreDigests {
    /// Waits for a pause in the writes first. The snapshot lies in `folder` without a name.
    pub async fn take(operator: &Client, folder: &Path) -> io::Result<Self> {
        let mut last = None;
        for _ in 0..QUIET_TRIES {
            let leader = operator.get("sys/leader").await.map_err(io::Error::other)?;
            if last.replace(leader.body["raft_applied_index"].clone()).as_ref()
                == Some(&leader.body["raft_applied_index"])
            {
                break;
            }
            tokio::time::sleep(QUIET_FOR).await;
        }
        let mut file = tempfile::tempfile_in(folder)?;
        operator.get_file("sys/storage/raft/snapshot", &mut file, WITHIN).await.map_err(io::Error::other)?;
        file.rewind()?;
        blocking(move || Self::read(file)).await
    }

    fn read(snapshot: impl Read) -> io::Result<Self> {
        let mut digests = BTreeMap::new();
        for_each_entry(snapshot, |key, value| {
            let mut digest = DefaultHasher::new();
            digest.write(value);
            digests.insert(String::from_utf8_lossy(key).into_owned(), digest.finish());
            ControlFlow::Continue(())
        })?;
        // Two empty stores would be equal.
        if digests.is_empty() {
            Err(io::Error::other("the snapshot has no entry"))
        } else {
            Ok(Self(digests))
        }
    }
}

/// `control` is a side without the change, over the same time.
pub fn touched_entries([before, after]: [StoreDigests; 2], control: [StoreDigests; 2]) -> Vec<TouchedEntry> {
    let keys = before.0.keys().chain(after.0.keys());
    let keys: BTreeSet<&String> = keys.filter(|key| before.0.get(*key) != after.0.get(*key)).collect();
    let entry = |key: &String| TouchedEntry {
        key: key.clone(),
        exists: [&before, &after].map(|side| side.0.contains_key(key)),
        is_by_server: control[0].0.get(key) != control[1].0.get(key),
    };
    keys.into_iter().map(entry).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use vaultquake_cluster::snapshot::testing::snapshot;

    #[test]
    fn what_is_added_written_or_removed_is_touched() {
        let store = |entries: &[(&str, &str)]| StoreDigests::read(&snapshot(entries)[..]).unwrap();
        let sides =
            [store(&[("a", "1"), ("b", "1"), ("c", "1")]), store(&[("b", "2"), ("c", "1"), ("d", "1")])];
        let touched = touched_entries(sides, [store(&[("b", "1")]), store(&[("b", "3")])]);
        let touched: Vec<_> =
            touched.iter().map(|it| (it.key.as_str(), it.exists, it.is_by_server)).collect();
        assert_eq!(
            touched,
            [("a", [true, false], false), ("b", [true, true], true), ("d", [false, true], false)]
        );
        assert!(StoreDigests::read(&snapshot(&[])[..]).is_err());
    }
}
