//! Copies the sources of bind mounts into one volume, with their owners and modes. The engine removes a
//! volume whoever owns its files, and its label lets `clean` find it.

use crate::platform::SealSubstitute;
use crate::platform::program::{output, output_with};
use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::io::{self, Read, Write};
use std::os::unix::fs::FileTypeExt;
use std::path::{Path, PathBuf};
use std::process::Command;
use vaultquake_model::bail;
use vaultquake_model::error::{Context, Result};

const BYTES_MAX: u64 = 2 << 30;
/// No larger file is a configuration.
const CONFIG_BYTES_MAX: u64 = 1 << 20;
/// These show the machine or its engine, and a copy of them would be of no use.
const OF_THE_MACHINE: [&str; 4] = ["/dev", "/proc", "/sys", "/var/lib/docker"];

/// Refuses a source that is no ordinary file or folder.
pub fn check(source: &Path) -> Result<()> {
    // The engine would follow a link that this user cannot resolve, out of the copied files.
    if source.try_exists().is_err() || source.ancestors().any(Path::is_symlink) {
        bail!("it mounts {}, which this user cannot read", source.display());
    }
    let is_special = fs::metadata(source).is_ok_and(|about| !about.is_file() && !about.is_dir());
    let is_of_machine =
        OF_THE_MACHINE.iter().any(|root| source.starts_with(root) || Path::new(root).starts_with(source));
    let is_socket = source.extension().is_some_and(|ending| ending == "sock");
    if is_special
        || is_of_machine
        || is_socket
        || ["/run", "/var/run"].iter().any(|run| source == Path::new(run))
    {
        bail!("it mounts {}, which reaches beyond the copy", source.display());
    }
    Ok(())
}

pub struct Mounts {
    /// The folder of the volume on the engine's machine. Each copy has its absolute path below it.
    pub root: PathBuf,
    /// The folders with the stores of the servers, which stay empty.
    pub stores: BTreeSet<PathBuf>,
    /// It never runs. It only lets `docker cp` reach the volume.
    container: String,
    copied: Vec<PathBuf>,
}

impl Mounts {
    pub fn create(project: &str, labels: &BTreeMap<String, String>, image: &str) -> Result<Self> {
        let name = format!("{project}-files");
        let labels: Vec<_> = labels.iter().map(|(name, value)| format!("--label={name}={value}")).collect();
        let docker = || Command::new("docker");
        output(docker().args(["volume", "create"]).args(&labels).arg(&name))?;
        let root = output(docker().args(["volume", "inspect", "--format={{.Mountpoint}}", &name]))?;
        let volume = format!("--volume={name}:/copy");
        output(
            docker()
                .args(["create", "--name", &name, "--network=none", &volume])
                .args(&labels)
                .args([image, "-"]),
        )?;
        Ok(Self { root: root.trim().into(), stores: BTreeSet::new(), container: name, copied: Vec::new() })
    }

    pub fn has_store(&self, source: &Path) -> bool {
        self.stores.iter().any(|store| store.starts_with(source))
    }

    /// Copies the sources that have no copy yet. Each comes with whether a server mounts it. Returns whether
    /// a file has got the seal.
    pub fn copy(&mut self, sources: &BTreeMap<PathBuf, bool>, seal: Option<&SealSubstitute>) -> Result<bool> {
        let mut has_seal = false;
        let mut command = Command::new("docker");
        output_with(command.args(["cp", "-", &format!("{}:/copy", self.container)]), |input| {
            let archive = tar::Builder::new(input);
            let mut packer =
                Packer { archive, sources, seal, stores: &self.stores, bytes: 0, has_seal: false };
            // A folder comes before what is in it. The engine creates a source that does not exist.
            for source in sources.keys() {
                check(source)?;
                if source.exists() && !self.copied.iter().any(|copied| source.starts_with(copied)) {
                    packer.add(source)?;
                    self.copied.push(source.clone());
                }
            }
            has_seal = packer.has_seal;
            Ok(packer.archive.finish()?)
        })?;
        Ok(has_seal)
    }
}

struct Packer<'p, W: Write> {
    archive: tar::Builder<W>,
    sources: &'p BTreeMap<PathBuf, bool>,
    seal: Option<&'p SealSubstitute>,
    stores: &'p BTreeSet<PathBuf>,
    bytes: u64,
    has_seal: bool,
}

impl<W: Write> Packer<'_, W> {
    fn add(&mut self, path: &Path) -> Result<()> {
        let below =
            self.add_entry(path).explain(|error| format!("{} cannot be copied: {error}", path.display()))?;
        below.iter().try_for_each(|path| self.add(path))
    }

    /// Returns what a folder contains.
    fn add_entry(&mut self, path: &Path) -> Result<Vec<PathBuf>> {
        let about = fs::symlink_metadata(path)?;
        let name = path.strip_prefix("/")?;
        let mut header = tar::Header::new_gnu();
        header.set_metadata(&about);
        let kind = about.file_type();
        if kind.is_symlink() {
            self.archive.append_link(&mut header, name, fs::read_link(path)?)?;
        } else if kind.is_dir()
            || kind.is_fifo()
            || kind.is_file() && path.extension().is_some_and(|it| it == "log")
        {
            header.set_size(0);
            self.archive.append_data(&mut header, name, io::empty())?;
        } else if let Some(config) = self.with_seal(path, about.len()) {
            self.has_seal = true;
            header.set_size(config.len() as u64);
            self.archive.append_data(&mut header, name, config.as_bytes())?;
        } else if kind.is_file() {
            self.bytes += about.len();
            if self.bytes > BYTES_MAX {
                bail!("the bind mounts have more than {} GiB", BYTES_MAX >> 30);
            }
            // Production may be writing to it, and the archive must have the size that its header states.
            let content = File::open(path)?.chain(io::repeat(0)).take(about.len());
            self.archive.append_data(&mut header, name, content)?;
        }
        if !kind.is_dir() {
            return Ok(Vec::new());
        }
        let entries = match fs::read_dir(path) {
            Err(_) if self.stores.contains(path) => return Ok(Vec::new()),
            entries => entries?,
        };
        let is_of_store = |entry: &PathBuf| {
            entry.ends_with("vault.db")
                || entry.ends_with("raft") && entry.with_file_name("vault.db").exists()
        };
        Ok(entries.flatten().map(|entry| entry.path()).filter(|entry| !is_of_store(entry)).collect())
    }

    fn with_seal(&self, path: &Path, bytes: u64) -> Option<String> {
        let seal = self.seal?;
        let is_of_server =
            self.sources.iter().any(|(source, is_of_server)| *is_of_server && path.starts_with(source));
        if !is_of_server || !path.is_file() || bytes > CONFIG_BYTES_MAX {
            return None;
        }
        seal.put_into(&fs::read_to_string(path).ok()?)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sockets_devices_and_the_machine_itself_are_refused() {
        for source in
            ["/var/run/docker.sock", "/", "/var", "/run", "/dev/log", "/proc", "/var/lib/docker/containers"]
        {
            assert!(check(source.as_ref()).is_err(), "{source}");
        }
        for source in ["/etc/passwd", "/srv/vault/data", "/run/secrets/key"] {
            assert!(check(source.as_ref()).is_ok(), "{source}");
        }
        let folder = tempfile::tempdir().unwrap();
        std::os::unix::fs::symlink("/srv/closed/data", folder.path().join("data")).unwrap();
        assert!(check(&folder.path().join("data/raft")).is_err());
    }

    #[test]
    fn a_copy_has_no_store_and_no_audit_entries() {
        let folder = tempfile::tempdir().unwrap();
        fs::create_dir(folder.path().join("raft")).unwrap();
        for name in ["vault.db", "raft/raft.db", "audit.log", "server.hcl"] {
            fs::write(folder.path().join(name), format!("content of {name}")).unwrap();
        }
        let archive = tar::Builder::new(Vec::new());
        let sources = &BTreeMap::new();
        let mut packer =
            Packer { archive, sources, seal: None, stores: &BTreeSet::new(), bytes: 0, has_seal: false };
        packer.add(folder.path()).unwrap();
        let packed = String::from_utf8_lossy(&packer.archive.into_inner().unwrap()).into_owned();
        assert!(packed.contains("content of server.hcl") && packed.contains("/audit.log"));
        assert!(!packed.contains(".db") && !packed.contains("content of audit.log"));
    }
}
