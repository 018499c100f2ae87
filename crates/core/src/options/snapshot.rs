//! The options that name a snapshot and what opens it.

use super::command_line::secret;
use super::path_parser;
use clap::Args;
use clap::builder::NonEmptyStringValueParser;
use serde::Serialize;
use std::path::PathBuf;
use vaultquake_model::bail;
use vaultquake_model::error::Result;

/// What it takes to restore a copy of a cluster.
#[derive(Args, Clone, Serialize)]
pub struct SnapshotOptions {
    /// Snapshot of your cluster, as `operator raft snapshot save` writes it
    #[arg(value_parser = path_parser(), long, value_name = "FILE")]
    pub snapshot: PathBuf,
    /// File with the unseal or recovery keys of your cluster, such as the saved output of `operator init`
    #[arg(value_parser = path_parser(), long, value_name = "FILE")]
    pub keys: PathBuf,
    /// File with the `seal` stanza of a cluster that unseals itself. Allows the copy to use that key of your
    /// KMS
    #[arg(value_parser = path_parser(), long, value_name = "FILE")]
    pub seal: Option<PathBuf>,
    #[command(flatten)]
    pub more_keys: MoreKeyOptions,
    /// Folder with the external plugins of your cluster, its `plugin_directory`
    #[arg(value_parser = path_parser(), long, value_name = "DIR")]
    pub plugins: Option<PathBuf>,
}

/// What opens a snapshot beside `--keys` and `--seal`.
#[derive(Args, Clone, Default, Serialize)]
pub struct MoreKeyOptions {
    /// Open a snapshot of any auto-unseal seal with this shell command, which decrypts its input with the key
    /// of your KMS
    #[arg(long, value_name = "COMMAND", conflicts_with = "seal")]
    #[arg(value_parser = NonEmptyStringValueParser::new())]
    #[serde(serialize_with = "secret")]
    pub unwrap: Option<String>,
    /// File with the key shares of an OpenBao namespace that has its own seal. May be repeated
    #[arg(long, value_name = "NAMESPACE=FILE")]
    pub namespace_keys: Vec<String>,
}

/// The same for `run` and `rehearse`, where `vaultquake.yaml` can name the files.
#[derive(Args, Clone, Default, Serialize)]
pub struct CopyOptions {
    /// Run on a copy of this Raft snapshot of your cluster, in a sandbox without a network
    #[arg(value_parser = path_parser(), long, value_name = "FILE")]
    pub snapshot: Option<PathBuf>,
    /// For --snapshot, and for `run` on Kubernetes: file with the unseal or recovery keys, such as the saved
    /// output of `operator init`
    #[arg(value_parser = path_parser(), long, value_name = "FILE")]
    pub keys: Option<PathBuf>,
    /// For --snapshot: file with the `seal` stanza of a cluster that unseals itself. Allows the copy to use
    /// that key of your KMS
    #[arg(value_parser = path_parser(), long, value_name = "FILE")]
    pub seal: Option<PathBuf>,
    #[command(flatten)]
    pub more_keys: MoreKeyOptions,
    /// For --snapshot: folder with the external plugins of your cluster, its `plugin_directory`
    #[arg(value_parser = path_parser(), long, value_name = "DIR")]
    pub plugins: Option<PathBuf>,
}

impl CopyOptions {
    /// Refuses an option that lacks another.
    pub fn check(&self) -> Result<()> {
        let given = [
            ("--keys", self.keys.is_some()),
            ("--seal", self.seal.is_some()),
            ("--unwrap", self.more_keys.unwrap.is_some()),
            ("--namespace-keys", !self.more_keys.namespace_keys.is_empty()),
            ("--plugins", self.plugins.is_some()),
        ];
        match (&self.snapshot, given.into_iter().find(|(_, is_given)| *is_given)) {
            (None, Some((flag, _))) => bail!("{flag} needs --snapshot FILE"),
            (Some(_), _) if self.keys.is_none() => {
                Err("a snapshot needs the unseal or recovery keys of its cluster: add --keys FILE".into())
            }
            _ => Ok(()),
        }
    }

    pub fn files(&self) -> Option<SnapshotOptions> {
        let Self { snapshot, keys, seal, more_keys, plugins } = self.clone();
        Some(SnapshotOptions { snapshot: snapshot?, keys: keys?, seal, more_keys, plugins })
    }
}
