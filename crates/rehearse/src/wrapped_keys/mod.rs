//! Opens a snapshot whatever its seal.
//!
//! An auto-unseal seal wraps only two entries of the store: the root key and the recovery key. A command of
//! the operator's unwraps them outside the sandbox. They are wrapped again for a KMS that exists only in the
//! sandbox, and put into a copy of the snapshot. So the sandbox needs no connection, and no key is ever in a
//! file or in the arguments of a process.

mod blob;
mod command;
mod rewrite;
#[cfg(test)]
mod tests;

use crate::kms::LocalKms;
use blob::Blob;
use flate2::read::GzDecoder;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, BufRead, BufReader, Read};
use std::path::Path;
use vaultquake_cluster::snapshot::{STATE, field, number};
use vaultquake_model::bail;
use vaultquake_model::error::{Context, Result};

const ROOT_KEY: &str = "core/hsm/barrier-unseal-keys";
const RECOVERY_KEY: &str = "core/recovery-key";
const KEYRING: &str = "core/keyring";
/// Begins an entry that several seals have wrapped.
const OF_SEVERAL_SEALS: &[u8] = b"multiwrapvalue:";

/// The entries of a snapshot that its seal may have wrapped, by their paths.
pub struct WrappedKeys(BTreeMap<String, Vec<u8>>);

/// For each wrapped entry by its path, its value in the snapshot and its value for the KMS of the sandbox.
#[derive(Clone, Serialize, Deserialize)]
pub struct Rewrapped {
    /// The type of the cluster's own seal.
    pub seal: String,
    entries: BTreeMap<String, [Vec<u8>; 2]>,
}

impl WrappedKeys {
    /// # Errors
    /// The seal wraps more than these keys, so no copy can be opened.
    pub fn read(snapshot: &Path) -> Result<Self> {
        let entries = File::open(snapshot).and_then(read_entries).context("cannot read its wrapped keys")?;
        Self::among(&entries)
    }

    /// The same for the entries of any store.
    pub(crate) fn among(entries: &BTreeMap<String, Vec<u8>>) -> Result<Self> {
        // The barrier's own entries begin with the number of their key. Seal wrap ends each entry with an
        // `s`.
        if entries.get(KEYRING).is_some_and(|value| !value.starts_with(&[0, 0]) && value.ends_with(b"s")) {
            bail!(
                "its cluster uses seal wrap of Vault Enterprise: the KMS has encrypted many entries, and a \
                 copy would need it for every read. Rehearse with the snapshot of a cluster that has \
                 `disable_sealwrap = true` and has rewritten its entries since, or of one that was migrated \
                 to unseal keys"
            );
        }
        let wrapped = |path: &str| Some((path.to_owned(), entries.get(path)?.clone()));
        Ok(Self([ROOT_KEY, RECOVERY_KEY].into_iter().filter_map(wrapped).collect()))
    }

    /// The key of the KMS that has wrapped the root key, as the KMS names it.
    pub fn key_id(&self) -> Option<&str> {
        str::from_utf8(Blob::parse(self.0.get(ROOT_KEY)?)?.key_id).ok()
    }

    /// Runs the command once for each key. `seal` is the type of the seal.
    pub fn rewrap(&self, seal: &str, command: &str, kms: &LocalKms) -> Result<Rewrapped> {
        let mut entries = BTreeMap::new();
        for path in [ROOT_KEY, RECOVERY_KEY] {
            let value = self.0.get(path).ok_or_else(|| format!("the snapshot has no entry {path}"))?;
            if value.starts_with(OF_SEVERAL_SEALS) {
                bail!(
                    "several seals have wrapped the keys of this snapshot; rehearse with one that was taken \
                     with one seal"
                );
            }
            let blob = Blob::parse(value).ok_or_else(|| format!("the entry {path} is no wrapped key"))?;
            let output = command::run(command, &blob, seal)?;
            let key =
                command::readings(&output).find_map(|bytes| blob.open(bytes).filter(|key| is_key(path, key)));
            let Some(key) = key else {
                bail!(
                    "the command printed {} bytes, and they do not open {path}. It must decrypt its \
                     standard input with the key of the seal `{seal}`, and print only the result, raw or in \
                     base64",
                    output.len()
                );
            };
            entries.insert(path.to_owned(), [value.clone(), blob::of_transit(&kms.encrypt(&key))]);
        }
        Ok(Rewrapped { seal: seal.to_owned(), entries })
    }
}

/// The root key is stored as a JSON list, and the recovery key as its 32 bytes.
fn is_key(path: &str, text: &[u8]) -> bool {
    match path {
        ROOT_KEY => serde_json::from_slice::<Vec<String>>(text).is_ok_and(|keys| !keys.is_empty()),
        _ => text.len() == 32,
    }
}

fn read_entries(snapshot: File) -> io::Result<BTreeMap<String, Vec<u8>>> {
    let mut archive = tar::Archive::new(GzDecoder::new(BufReader::new(snapshot)));
    let mut found = BTreeMap::new();
    let mut files = archive.entries()?.map_while(io::Result::ok);
    let state =
        files.find(|file| *file.path_bytes() == *STATE.as_bytes()).ok_or(io::ErrorKind::InvalidData)?;
    let mut state = BufReader::new(state);
    while !state.fill_buf()?.is_empty() {
        let length = number(&mut state)?;
        let mut entry = state.by_ref().take(length);
        let path = String::from_utf8_lossy(&field(&mut entry, 1)?).into_owned();
        if path.as_str() > RECOVERY_KEY {
            break;
        }
        // The keyring of an old cluster may be longer than any field that is kept.
        if [ROOT_KEY, RECOVERY_KEY, KEYRING].contains(&path.as_str()) {
            found.extend(field(&mut entry, 2).ok().map(|value| (path, value)));
        }
        io::copy(&mut entry, &mut io::sink())?;
    }
    Ok(found)
}
