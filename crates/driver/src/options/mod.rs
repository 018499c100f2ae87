//! The options of each command as plain data. Fields have the names of their flags, which `src/cli/args` describes.

mod check;
mod conform;
mod kubernetes;
mod rehearse;

pub use check::{CheckFormat, CheckOptions, KubeCheckOptions};
pub use conform::{ConformFormat, ConformOptions, LocalBackend, ServiceOptions};
pub use kubernetes::{KubeFeatures, KubeHookOptions, KubeLocation, KubeOptions, LoadFrom};
pub use rehearse::{CopyOptions, RehearseOptions, SnapshotOptions};

use std::path::PathBuf;
use vaultquake_model::{Span, Storage};

/// The default of `--server`.
pub const DEFAULT_SERVER: &str = "openbao@2.7.2";

#[derive(Clone)]
pub struct RunOptions {
    pub paths: Vec<PathBuf>,
    pub backend: Backend,
    pub cluster: Option<PathBuf>,
    pub config: Vec<PathBuf>,
    pub kube: KubeOptions,
    pub server: ServerChoice,
    pub copy: CopyOptions,
    pub storage: Option<Storage>,
    pub from: Option<String>,
    pub to: Option<String>,
    pub seed: Option<u64>,
    pub date: Option<jiff::civil::Date>,
    pub out: PathBuf,
    pub tag: Option<String>,
    /// `--for`
    pub length: Option<Span>,
    pub repeat: u16,
    pub jobs: u16,
    pub reuse: bool,
    pub rules: Vec<PathBuf>,
    pub deny_skips: bool,
}

impl Default for RunOptions {
    fn default() -> Self {
        Self {
            paths: Vec::new(),
            backend: Backend::Process,
            cluster: None,
            config: Vec::new(),
            kube: KubeOptions::default(),
            server: ServerChoice { server: DEFAULT_SERVER.to_owned(), allow_unpinned: false },
            copy: CopyOptions::default(),
            storage: None,
            from: None,
            to: None,
            seed: None,
            date: None,
            out: "reports".into(),
            tag: None,
            length: None,
            repeat: 1,
            jobs: 1,
            reuse: false,
            rules: Vec::new(),
            deny_skips: false,
        }
    }
}

#[derive(Clone)]
pub struct ServerChoice {
    pub server: String,
    pub allow_unpinned: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Backend {
    Process,
    Docker,
    Attach,
    Kubernetes,
}

pub struct ShrinkOptions {
    pub run: PathBuf,
    pub tries: u32,
    pub within: Option<Span>,
    pub backend: Option<Backend>,
    pub cluster: Option<PathBuf>,
    pub server: Option<String>,
    pub allow_unpinned: bool,
    pub reuse: bool,
}

pub struct AttachInitOptions {
    pub addr: Option<String>,
    pub ca_cert: Option<PathBuf>,
    pub token_file: Option<PathBuf>,
    pub unseal_keys_file: Option<PathBuf>,
    pub ssh_user: Option<String>,
    pub ssh_key: Option<PathBuf>,
    pub docker: bool,
    pub out: PathBuf,
}

pub struct ConnectionOptions {
    pub addr: Option<String>,
    pub ca_cert: Option<PathBuf>,
    pub token_file: Option<PathBuf>,
}
