//! The options of commands that restore a snapshot.

use std::path::PathBuf;

pub struct SnapshotOptions {
    pub snapshot: PathBuf,
    pub keys: PathBuf,
    pub seal: Option<PathBuf>,
    pub from: String,
    pub plugins: Option<PathBuf>,
}

pub struct RehearseOptions {
    pub copy: SnapshotOptions,
    pub config: Vec<PathBuf>,
    pub to: Option<String>,
    pub change: Option<String>,
    pub audit_log: Vec<PathBuf>,
    pub check: Vec<String>,
    pub accept: Option<PathBuf>,
    pub allow_unpinned: bool,
    pub hide_paths: bool,
    pub keep: bool,
    pub seed: Option<u64>,
    pub out: PathBuf,
    pub cluster: Option<PathBuf>,
}
