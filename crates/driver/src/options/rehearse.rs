//! The options of commands that restore a snapshot.

use crate::shell::shell_quote;
use std::path::PathBuf;

/// What `run` needs to run on the copy of a snapshot. All are empty in other runs.
#[derive(Clone, Default)]
pub struct CopyOptions {
    pub snapshot: Option<PathBuf>,
    pub keys: Option<PathBuf>,
    pub seal: Option<PathBuf>,
    pub plugins: Option<PathBuf>,
    pub traffic: Vec<PathBuf>,
    pub speed: Option<f64>,
}

impl CopyOptions {
    /// Each with a space before it.
    pub fn as_typed(&self) -> String {
        let Self { snapshot, keys, seal, plugins, traffic, speed } = self;
        let all = [("--snapshot", snapshot), ("--keys", keys), ("--seal", seal), ("--plugins", plugins)];
        let typed = |(option, path): (&str, &Option<PathBuf>)| {
            Some(format!(" {option} {}", shell_quote(&path.as_ref()?.to_string_lossy())))
        };
        let logs = traffic.iter().map(|log| format!(" --traffic {}", shell_quote(&log.to_string_lossy())));
        all.into_iter()
            .filter_map(typed)
            .chain(logs)
            .chain(speed.map(|it| format!(" --speed {it}")))
            .collect()
    }
}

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
