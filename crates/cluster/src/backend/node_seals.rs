//! The `seal` stanzas in the configuration of each node, while a cluster migrates from one seal to another.

use super::SealStanza;
use std::collections::BTreeMap;
use std::net::Ipv4Addr;
use std::path::PathBuf;
use std::sync::Mutex;
use std::{fs, io};
use vaultquake_model::record::put_whole;
use vaultquake_model::{NodeId, TargetSeal};

/// A seal that the cluster may migrate to. Its KMS runs as long as this lives.
pub struct NewSeal {
    pub name: TargetSeal,
    pub stanza: SealStanza,
    pub kms: Box<dyn Send + Sync>,
}

/// The seals that a node's configuration names.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SealConfig {
    pub seal: TargetSeal,
    /// The seal that it migrates from.
    pub disabled: Option<TargetSeal>,
}

pub struct NodeSeals {
    files: BTreeMap<NodeId, ConfigFile>,
    current: Mutex<TargetSeal>,
    _new: Vec<NewSeal>,
}

struct ConfigFile {
    path: PathBuf,
    without_seal: String,
    /// A Shamir seal has none.
    stanzas: BTreeMap<TargetSeal, String>,
    written: Mutex<SealConfig>,
}

impl NodeSeals {
    /// `configs` are the files of the nodes, with the original seal.
    pub(crate) fn new(
        configs: impl Iterator<Item = (NodeId, PathBuf)>,
        new: Vec<NewSeal>,
    ) -> io::Result<Self> {
        let mut files = BTreeMap::new();
        for (node, path) in configs {
            let (without_seal, original) = split_seal(&fs::read_to_string(&path)?);
            let mut stanzas: BTreeMap<_, _> =
                original.map(|stanza| (TargetSeal::Original, stanza)).into_iter().collect();
            let folder = path.with_file_name("new-seal");
            fs::create_dir_all(&folder)?;
            for seal in &new {
                stanzas.insert(seal.name, seal.stanza.place(&folder, Ipv4Addr::LOCALHOST)?);
            }
            let written = Mutex::new(SealConfig { seal: TargetSeal::Original, disabled: None });
            files.insert(node, ConfigFile { path, without_seal, stanzas, written });
        }
        Ok(Self { files, current: Mutex::new(TargetSeal::Original), _new: new })
    }

    /// The seal that has wrapped the root key in the cluster's store.
    pub fn current(&self) -> TargetSeal {
        *self.current.lock().unwrap()
    }

    pub fn set_current(&self, seal: TargetSeal) {
        *self.current.lock().unwrap() = seal;
    }

    pub fn is_automatic(&self, seal: TargetSeal) -> bool {
        self.files.values().all(|file| file.stanzas.contains_key(&seal))
    }

    /// What a node needs to get from the current seal to this one.
    pub fn config_for(&self, to: TargetSeal) -> SealConfig {
        let is_original = !self.is_automatic(to) && !self.is_automatic(TargetSeal::Original);
        let seal = if is_original { TargetSeal::Original } else { to };
        SealConfig { seal, disabled: Some(self.current()).filter(|current| *current != seal) }
    }

    pub fn of_node(&self, node: &NodeId) -> SealConfig {
        *self.files[node].written.lock().unwrap()
    }

    /// The node uses it from its next start on.
    pub fn configure(&self, node: &NodeId, config: SealConfig) -> io::Result<()> {
        let file = &self.files[node];
        let disabled = config.disabled.and_then(|seal| file.stanzas.get(&seal));
        let disabled = disabled.map(|stanza| stanza.replacen("{\n", "{\n  disabled = \"true\"\n", 1));
        let parts = [Some(&file.without_seal), file.stanzas.get(&config.seal), disabled.as_ref()];
        let text: String = parts.into_iter().flatten().map(|part| format!("{part}\n")).collect();
        put_whole(&file.path, text.as_bytes(), 0o600)?;
        *file.written.lock().unwrap() = config;
        Ok(())
    }
}

/// Only for configurations that Vaultquake wrote, in which a stanza begins and ends at the start of a line.
fn split_seal(config: &str) -> (String, Option<String>) {
    let parts =
        config.split_once("\nseal \"").and_then(|(before, rest)| Some((before, rest.split_once("\n}")?)));
    match parts {
        Some((before, (seal, after))) => (format!("{before}{after}"), Some(format!("seal \"{seal}\n}}"))),
        None => (config.to_owned(), None),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_old_seal_is_disabled_until_the_cluster_has_migrated() {
        let folder = tempfile::tempdir().unwrap();
        let node = NodeId::new("n1");
        let path = folder.path().join("server.hcl");
        fs::write(&path, "ui = false\nseal \"transit\" {\n  key_name = \"a\"\n}\nlog_level = \"info\"\n")
            .unwrap();
        let seals = NodeSeals::new([(node.clone(), path.clone())].into_iter(), Vec::new()).unwrap();
        let written = |to| {
            seals.configure(&node, seals.config_for(to)).unwrap();
            fs::read_to_string(&path).unwrap().split_whitespace().collect::<Vec<_>>().join(" ")
        };
        let rest = r#"ui = false log_level = "info""#;
        assert_eq!(
            written(TargetSeal::Shamir),
            format!(r#"{rest} seal "transit" {{ disabled = "true" key_name = "a" }}"#)
        );
        assert_eq!(written(TargetSeal::Original), format!(r#"{rest} seal "transit" {{ key_name = "a" }}"#));
        seals.set_current(TargetSeal::Shamir);
        assert_eq!(written(TargetSeal::Shamir), rest);
    }
}
