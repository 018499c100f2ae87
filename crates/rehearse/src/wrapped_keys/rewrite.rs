//! Writes a copy of a snapshot whose seal is the transit seal of the sandbox. Holds only a small piece of it
//! in memory.

use super::Rewrapped;
use super::blob::{bytes_field, varint};
use flate2::Compression;
use flate2::read::GzDecoder;
use flate2::write::GzEncoder;
use serde_json::Value;
use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, BufRead, BufReader, BufWriter, Read, Write};
use std::path::Path;
use vaultquake_cluster::machine::Sha256;
use vaultquake_cluster::snapshot::{META, STATE, SUMS, field, number};

const SEAL_CONFIG: &str = "core/seal-config";
/// Vault's record of its seals. It writes a new one if there is none.
const SEAL_GENERATION: &str = "core/seal-gen-info";
const TAR_BLOCK: u64 = 512;

impl Rewrapped {
    /// The snapshot is read twice, because an archive has the size of a file before its content.
    pub fn rewrite(&self, snapshot: &Path, copy: impl Write) -> io::Result<()> {
        let mut digest = Sha256::default();
        let (mut meta, size) = self.copy_state(snapshot, &mut digest)?;
        meta["Size"] = size.into();
        let meta = serde_json::to_vec(&meta)?;
        let sums = format!("{}  {META}\n{}  {STATE}\n", Sha256::of(&meta), digest.hex());

        // The entries are encrypted, so packing them gains nothing.
        let mut archive = tar::Builder::new(BufWriter::new(GzEncoder::new(copy, Compression::none())));
        archive.append(&header(META, meta.len() as u64)?, &meta[..])?;
        let raw = archive.get_mut();
        raw.write_all(header(STATE, size)?.as_bytes())?;
        self.copy_state(snapshot, raw)?;
        io::copy(&mut io::repeat(0).take(size.next_multiple_of(TAR_BLOCK) - size), raw)?;
        archive.append(&header(SUMS, sums.len() as u64)?, sums.as_bytes())?;
        archive.into_inner()?.into_inner()?.finish()?.flush()
    }

    /// The same for the entries of any store.
    pub(crate) fn apply(&self, entries: &mut BTreeMap<String, Vec<u8>>) -> io::Result<()> {
        entries.remove(SEAL_GENERATION);
        entries.extend(self.entries.iter().map(|(path, [_, after])| (path.clone(), after.clone())));
        if let Some(config) = entries.get_mut(SEAL_CONFIG) {
            *config = as_transit(config)?;
        }
        Ok(())
    }

    /// Returns the snapshot's description, and the size of the new store.
    fn copy_state(&self, snapshot: &Path, out: &mut impl Write) -> io::Result<(Value, u64)> {
        let mut archive = tar::Archive::new(GzDecoder::new(BufReader::new(File::open(snapshot)?)));
        let mut meta = serde_json::Map::new();
        let mut size = 0;
        for file in archive.entries()? {
            let file = file?;
            if *file.path_bytes() == *META.as_bytes() {
                meta = serde_json::from_reader(file)?;
            } else if *file.path_bytes() == *STATE.as_bytes() {
                let mut state = BufReader::new(file);
                while !state.fill_buf()?.is_empty() {
                    let length = number(&mut state)?;
                    size += self.copy_entry(state.by_ref().take(length), out)?;
                }
            }
        }
        Ok((meta.into(), size))
    }

    /// Returns how many bytes it has written.
    fn copy_entry(&self, mut entry: io::Take<impl BufRead>, out: &mut impl Write) -> io::Result<u64> {
        let path = field(&mut entry, 1)?;
        let mut start = bytes_field(1, &path);
        let path = String::from_utf8_lossy(&path);
        if path == SEAL_GENERATION {
            return io::copy(&mut entry, &mut io::sink()).map(|_| 0);
        } else if path == SEAL_CONFIG {
            start.extend(bytes_field(2, &as_transit(&field(&mut entry, 2)?)?));
        } else if let Some([before, after]) = self.entries.get(&*path) {
            if field(&mut entry, 2)? != *before {
                return Err(io::Error::other(
                    "its keys are wrapped differently from those that --unwrap has opened",
                ));
            }
            start.extend(bytes_field(2, after));
        }
        let start = [varint(start.len() as u64 + entry.limit()), start].concat();
        out.write_all(&start)?;
        Ok(start.len() as u64 + io::copy(&mut entry, out)?)
    }
}

fn as_transit(seal_config: &[u8]) -> serde_json::Result<Vec<u8>> {
    let mut config: serde_json::Map<String, Value> = serde_json::from_slice(seal_config)?;
    config.insert("type".into(), "transit".into());
    serde_json::to_vec(&config)
}

fn header(name: &str, size: u64) -> io::Result<tar::Header> {
    let mut header = tar::Header::new_gnu();
    header.set_path(name)?;
    header.set_size(size);
    header.set_mode(0o600);
    header.set_cksum();
    Ok(header)
}
