//! Counts the entries of a snapshot by mount. Keys are not encrypted, so this needs no key. Holds one entry
//! in memory at a time.

use flate2::read::GzDecoder;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, BufRead, BufReader, Read};
use std::ops::ControlFlow;
use std::path::Path;
use vaultquake_cluster::machine::Sha256;
use vaultquake_cluster::snapshot::{STATE, field, number};
use vaultquake_model::rehearsal::StoredSize;

/// Has the cluster's id, and is written once.
const CLUSTER_INFO: &[u8] = b"core/cluster/local/info";

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Contents {
    /// By `folder_of`.
    pub folders: BTreeMap<String, StoredSize>,
    /// The digest of the encrypted entry with the cluster's id.
    pub cluster_info: Option<String>,
    /// The folders of the namespaces that have a seal of their own.
    pub sealed_namespaces: BTreeSet<String>,
}

impl Contents {
    pub(crate) fn read(snapshot: impl Read) -> io::Result<Self> {
        let mut contents = Self::default();
        for_each_entry(snapshot, |key, value| {
            if key == CLUSTER_INFO {
                contents.cluster_info = Some(Sha256::of(value));
            }
            let name = String::from_utf8_lossy(key);
            if let Some(namespace) = name.strip_suffix("core/keyring")
                && name.starts_with("namespaces/")
                && folder_of(&name).strip_suffix("core/") == Some(namespace)
            {
                contents.sealed_namespaces.insert(namespace.to_owned());
            }
            let size = contents.folders.entry(folder_of(&name).to_owned()).or_default();
            size.entries += 1;
            size.bytes += (key.len() + value.len()) as u64;
            ControlFlow::Continue(())
        })?;
        Ok(contents)
    }

    pub fn entries(&self) -> u64 {
        self.folders.values().map(|size| size.entries).sum()
    }

    /// Mounts have random ids, so two clusters never share the folder of one.
    pub(crate) fn is_of_same_cluster(&self, other: &Self) -> bool {
        let is_shared =
            |folder: &String| folder.starts_with("logical/") && other.folders.contains_key(folder);
        self.cluster_info == other.cluster_info || self.folders.keys().any(is_shared)
    }
}

/// The beginning of a key that says whose it is, such as `logical/UUID/`, `sys/token/` or `core/`. It names
/// no secret.
pub(crate) fn folder_of(key: &str) -> &str {
    let mut parts = key.split_inclusive('/').take_while(|part| part.ends_with('/'));
    let mut length = 0;
    while let Some(part) = parts.next() {
        length += part.len();
        if ["namespaces/", "logical/", "auth/", "audit/", "sys/"].contains(&part) {
            length += parts.next().map_or(0, str::len);
        }
        if part != "namespaces/" {
            break;
        }
    }
    &key[..length]
}

/// Visits the key and the stored value of each entry, in their order.
pub(crate) fn for_each_entry(
    snapshot: impl Read,
    mut visit: impl FnMut(&[u8], &[u8]) -> ControlFlow<()>,
) -> io::Result<()> {
    let mut archive = tar::Archive::new(GzDecoder::new(snapshot));
    for file in archive.entries()? {
        let file = file?;
        if file.path()? != Path::new(STATE) {
            continue;
        }
        let mut state = BufReader::new(file);
        let mut value = Vec::new();
        let mut position = 0u64;
        while !state.fill_buf()?.is_empty() {
            position += 1;
            let key = read_entry(&mut state, &mut value)
                .map_err(|error| io::Error::other(format!("entry {position} is malformed ({error})")))?;
            if visit(&key, &value).is_break() {
                return Ok(());
            }
        }
    }
    Ok(())
}

/// Returns the key.
fn read_entry(state: &mut impl BufRead, value: &mut Vec<u8>) -> io::Result<Vec<u8>> {
    let length = number(state)?;
    let mut entry = state.take(length);
    let key = field(&mut entry, 1)?;
    value.clear();
    // An empty value has no field.
    if entry.limit() > 0 {
        let _tag = number(&mut entry)?;
        let _length = number(&mut entry)?;
        entry.read_to_end(value)?;
    }
    if entry.limit() > 0 { Err(io::ErrorKind::UnexpectedEof.into()) } else { Ok(key) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use rand::rngs::ChaCha12Rng;
    use rand::{RngExt, SeedableRng};
    use vaultquake_cluster::snapshot::testing::{packed, snapshot};

    fn of(entries: &[(&str, &str)]) -> Contents {
        Contents::read(&snapshot(entries)[..]).unwrap()
    }

    #[test]
    fn a_folder_names_the_mount_and_no_secret() {
        for (key, folder) in [
            ("logical/1f/payroll/ann", "logical/1f/"),
            ("core/raft/tls", "core/"),
            ("sys/token/id/h12", "sys/token/"),
            ("sys/name", "sys/"),
            ("namespaces/7a/auth/1f/user/ann", "namespaces/7a/auth/1f/"),
            ("alone", ""),
        ] {
            assert_eq!(folder_of(key), folder);
        }
    }

    #[test]
    fn entries_are_counted_by_folder() {
        let keyrings = ["namespaces/7/core/keyring", "namespaces/8/logical/a/core/keyring", "core/keyring"];
        let contents = of(&[("logical/a/x", "12"), ("logical/a/y", "")]);
        assert_eq!(contents.folders["logical/a/"], StoredSize { entries: 2, bytes: 24 });
        assert_eq!(
            of(&keyrings.map(|key| (key, "k"))).sealed_namespaces.into_iter().collect::<Vec<_>>(),
            ["namespaces/7/"]
        );
    }

    #[test]
    fn a_cluster_is_known_by_its_id_or_a_mount() {
        let cluster = |info, mount| of(&[("core/cluster/local/info", info), (mount, "v")]);
        let first = cluster("1", "logical/a/x");
        assert!(first.is_of_same_cluster(&cluster("1", "logical/b/x")));
        assert!(first.is_of_same_cluster(&cluster("2", "logical/a/y")));
        assert!(!first.is_of_same_cluster(&cluster("2", "logical/b/x")));
    }

    #[test]
    fn a_malformed_store_is_an_error_and_never_a_panic() {
        let read = |state: &[u8]| Contents::read(&packed(&[(STATE, state)])[..]);
        assert!(read(b"\x09\x0a\x01k\x12\x04v").unwrap_err().to_string().contains("entry 1 is malformed"));
        let mut random = ChaCha12Rng::seed_from_u64(1);
        for _ in 0..200 {
            let mut state = b"\x06\x0a\x01k\x12\x01v".repeat(3);
            let index = random.random_range(0..state.len());
            state[index] = random.random();
            let _ = read(&state);
        }
    }
}
