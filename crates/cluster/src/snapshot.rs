//! Reads a snapshot as it lies on disk: whether it is whole, and what its store says without a key. Holds
//! only a small piece of it in memory.
//!
//! A snapshot is a packed archive. `state.bin` has every entry of the store, sorted by its path. The paths
//! and the description of the seal are not encrypted.

use crate::machine::Sha256;
use flate2::read::GzDecoder;
use jiff::Timestamp;
use serde::Deserialize;
use serde_json::Value;
use std::collections::BTreeMap;
use std::io::{self, BufRead, BufReader, Read};

pub const SUMS: &str = "SHA256SUMS";
pub const STATE: &str = "state.bin";
pub const META: &str = "meta.json";
const SEAL: &[u8] = b"core/seal-config";
const RECOVERY: &[u8] = b"core/recovery-config";
const VERSIONS: &[u8] = b"core/versions/";
/// Longer paths and descriptions are not kept in memory.
const KEPT_BYTES: u64 = 64 << 10;
const PIECE_BYTES: usize = 256 << 10;

/// What a snapshot shows without a key.
#[derive(Clone, Debug, Default)]
pub struct SnapshotSeen {
    /// The size and the digest of the whole file.
    pub bytes: u64,
    pub sha256: String,
    pub taken_at: Option<Timestamp>,
    /// How its cluster is unsealed. `None` if the store does not say it.
    pub seal: Option<SealSeen>,
    /// The number of its voting nodes, if the snapshot says it.
    pub voters: Option<u8>,
    /// The servers that have written to the store, such as `2.7.1`.
    pub versions: Vec<String>,
}

#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct SealSeen {
    /// `shamir`, or the name of the seal with which nodes unseal themselves.
    #[serde(rename = "type")]
    pub kind: String,
    /// The threshold of the unseal keys, or of the recovery keys if nodes unseal themselves.
    #[serde(rename = "secret_threshold", default)]
    pub threshold: usize,
}

/// Reads the whole snapshot, and checks that each of its files has the digest in its own list.
pub fn look_into(snapshot: impl Read) -> Result<SnapshotSeen, String> {
    let broken = |what: String| format!("the snapshot is damaged: {what}");
    let mut file = Counted { inner: snapshot, bytes: 0, digest: Sha256::default() };
    let mut seen = SnapshotSeen::default();
    let mut found = BTreeMap::new();
    let mut sums = None;
    let mut read = || -> io::Result<()> {
        let unpacked = GzDecoder::new(BufReader::with_capacity(PIECE_BYTES, &mut file));
        let mut archive = tar::Archive::new(unpacked);
        for entry in archive.entries()? {
            let mut entry = entry?;
            let name = entry.path()?.to_string_lossy().into_owned();
            if name == SUMS {
                let mut text = String::new();
                entry.read_to_string(&mut text)?;
                sums = Some(text);
                continue;
            }
            seen.taken_at = packed_at(entry.header()).or(seen.taken_at);
            let mut content = BufReader::with_capacity(
                PIECE_BYTES,
                Counted { inner: entry, bytes: 0, digest: Sha256::default() },
            );
            if name == STATE {
                // A store of an unknown form is no damage.
                let _ = read_state(&mut content, &mut seen);
            }
            if name == META {
                let mut text = Vec::new();
                content.by_ref().take(KEPT_BYTES).read_to_end(&mut text)?;
                seen.voters = serde_json::from_slice(&text).ok().and_then(|meta| voters(&meta));
            }
            io::copy(&mut content, &mut io::sink())?;
            found.insert(name, content.into_inner().digest.hex());
        }
        // The server also refuses a file that lacks only the checksum at its end.
        io::copy(&mut archive.into_inner(), &mut io::sink()).map(drop)
    };
    read().map_err(|error| broken(error.to_string()))?;
    io::copy(&mut file, &mut io::sink()).map_err(|error| broken(error.to_string()))?;
    let sums = sums.ok_or_else(|| broken(format!("it holds no {SUMS}")))?;
    let listed: Vec<_> = sums.lines().filter_map(|line| line.split_once("  ")).collect();
    if !listed.iter().any(|(_, name)| *name == STATE) {
        return Err(broken(format!("its {SUMS} does not name {STATE}")));
    }
    for (sum, name) in listed {
        match found.get(name) {
            Some(computed) if computed == sum => {}
            Some(_) => return Err(broken(format!("the digest of {name} is not the one in its {SUMS}"))),
            None => return Err(broken(format!("{name} is missing"))),
        }
    }
    Ok(SnapshotSeen { bytes: file.bytes, sha256: file.digest.hex(), ..seen })
}

fn voters(meta: &Value) -> Option<u8> {
    const VOTER: u8 = 0;
    let servers = meta["Configuration"]["Servers"].as_array()?;
    servers.iter().filter(|server| server["Suffrage"] == VOTER).count().try_into().ok()
}

pub fn packed_at(file: &tar::Header) -> Option<Timestamp> {
    Timestamp::from_second(file.mtime().ok().filter(|second| *second > 0)?.try_into().ok()?).ok()
}

/// Counts and digests what is read through it.
struct Counted<R> {
    inner: R,
    bytes: u64,
    digest: Sha256,
}

impl<R: Read> Read for Counted<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let count = self.inner.read(buffer)?;
        self.bytes += count as u64;
        self.digest.update(&buffer[..count]);
        Ok(count)
    }
}

/// Reads the entries of the store up to those about the seal and the versions. Each is a message with its
/// length in front, and has the path as field 1 and the value as field 2.
fn read_state(state: &mut impl BufRead, seen: &mut SnapshotSeen) -> io::Result<()> {
    let mut recovery: Option<SealSeen> = None;
    while !state.fill_buf()?.is_empty() {
        let length = number(state)?;
        let mut entry = state.by_ref().take(length);
        let path = field(&mut entry, 1)?;
        if path == RECOVERY {
            recovery = serde_json::from_slice(&field(&mut entry, 2)?).ok();
        } else if path == SEAL {
            let value = field(&mut entry, 2)?;
            seen.seal = serde_json::from_slice(&value).ok();
            if let Some((seal, recovery)) =
                seen.seal.as_mut().filter(|seal| seal.kind != "shamir").zip(recovery.take())
            {
                seal.threshold = recovery.threshold;
            }
        } else if let Some(version) = path.strip_prefix(VERSIONS) {
            seen.versions.push(String::from_utf8_lossy(version).into_owned());
        } else if path.as_slice() > VERSIONS {
            return Ok(());
        }
        io::copy(&mut entry, &mut io::sink())?;
    }
    Ok(())
}

/// A field of bytes with this number.
pub fn field(entry: &mut impl BufRead, expected: u64) -> io::Result<Vec<u8>> {
    const OF_BYTES: u64 = 2;
    let tag = number(entry)?;
    let length = number(entry)?;
    if tag != expected << 3 | OF_BYTES || length > KEPT_BYTES {
        return Err(io::ErrorKind::InvalidData.into());
    }
    let mut bytes = Vec::new();
    entry.take(length).read_to_end(&mut bytes)?;
    Ok(bytes)
}

/// A number in seven bits of each byte, the lowest first.
pub fn number(state: &mut impl Read) -> io::Result<u64> {
    let mut number = 0;
    let mut byte = [0];
    for shift in (0..64).step_by(7) {
        state.read_exact(&mut byte)?;
        number |= u64::from(byte[0] & 0x7f) << shift;
        if byte[0] < 0x80 {
            return Ok(number);
        }
    }
    Err(io::ErrorKind::InvalidData.into())
}

/// Snapshots for the tests of this crate and of those above it.
pub mod testing {

    use super::{SUMS, Sha256};
    use flate2::Compression;
    use flate2::write::GzEncoder;

    pub fn packed(files: &[(&str, &[u8])]) -> Vec<u8> {
        let mut archive = tar::Builder::new(GzEncoder::new(Vec::new(), Compression::fast()));
        for (name, content) in files {
            let mut header = tar::Header::new_gnu();
            header.set_size(content.len() as u64);
            header.set_mtime(1_797_766_151);
            header.set_cksum();
            archive.append_data(&mut header, name, *content).unwrap();
        }
        archive.into_inner().unwrap().finish().unwrap()
    }

    /// A whole snapshot of a store with these entries.
    pub fn snapshot(entries: &[(&str, &str)]) -> Vec<u8> {
        let mut state = Vec::new();
        for (path, value) in entries {
            let mut entry = Vec::new();
            for (tag, text) in [(0x0a, path), (0x12, value)] {
                entry.extend([tag, u8::try_from(text.len()).unwrap()]);
                entry.extend(text.as_bytes());
            }
            let length = entry.len();
            state.extend([(length & 0x7f) as u8 | 0x80, (length >> 7) as u8]);
            state.extend(entry);
        }
        let sums = format!("{}  state.bin\n", Sha256::of(&state));
        packed(&[("state.bin", &state), (SUMS, sums.as_bytes())])
    }
}

#[cfg(test)]
mod tests {
    use super::testing::{packed, snapshot};
    use super::*;

    #[test]
    fn a_snapshot_is_intact_only_if_every_file_has_its_digest() {
        let sums = format!("{}  state.bin\n", Sha256::of("state"));
        let whole = packed(&[("state.bin", b"state"), (SUMS, sums.as_bytes())]);
        let seen = look_into(&whole[..]).unwrap();
        assert_eq!((seen.bytes, seen.sha256), (whole.len() as u64, Sha256::of(&whole)));
        let reason = |files: &[(&str, &[u8])]| look_into(&packed(files)[..]).unwrap_err();
        assert!(reason(&[("state.bin", b"stale"), (SUMS, sums.as_bytes())]).contains("is not the one in"));
        assert!(reason(&[(SUMS, sums.as_bytes())]).contains("state.bin is missing"));
        assert!(reason(&[("state.bin", b"state"), (SUMS, b"")]).contains("does not name"));
        assert!(reason(&[("state.bin", b"state")]).contains("no SHA256SUMS"));
        assert!(look_into(&whole[..whole.len() / 2]).unwrap_err().contains("damaged"));
        assert!(look_into(&whole[..whole.len() - 4]).unwrap_err().contains("damaged"));
        assert!(look_into(&b""[..]).is_err() && look_into(&b"{\"errors\":[]}"[..]).is_err());
    }

    #[test]
    fn only_voting_nodes_are_counted() {
        let server = |id: &str, suffrage: u8| serde_json::json!({ "ID": id, "Suffrage": suffrage });
        let servers = [server("n1", 0), server("n2", 0), server("n3", 0), server("replica", 1)];
        assert_eq!(voters(&serde_json::json!({ "Configuration": { "Servers": servers } })), Some(3));
        assert_eq!(voters(&Value::Null), None);
    }

    #[test]
    fn the_seal_and_the_versions_are_read_without_a_key() {
        let seal = r#"{"type":"shamir","secret_shares":5,"secret_threshold":3}"#;
        let long = "x".repeat(120);
        let file = snapshot(&[
            ("core/audit", &long),
            ("core/seal-config", seal),
            ("core/versions/2.6.1", "a"),
            ("core/versions/2.7.0", "b"),
            ("logical/x", &long),
            ("core/versions/9.9.9", "never sorted like this"),
        ]);
        let seen = look_into(&file[..]).unwrap();
        assert_eq!(seen.seal, Some(SealSeen { kind: "shamir".into(), threshold: 3 }));
        assert_eq!(seen.versions, ["2.6.1", "2.7.0"]);
        assert_eq!(seen.taken_at, Timestamp::from_second(1_797_766_151).ok());
        let of_kms = r#"{"type":"transit","secret_shares":1,"secret_threshold":1}"#;
        let file = snapshot(&[("core/recovery-config", seal), ("core/seal-config", of_kms)]);
        assert_eq!(
            look_into(&file[..]).unwrap().seal,
            Some(SealSeen { kind: "transit".into(), threshold: 3 })
        );
        let unknown = look_into(&snapshot(&[("logical/x", "y")])[..]).unwrap();
        assert_eq!(unknown.seal, None);
    }
}
