//! Digests of the files and settings that were rehearsed. `rehearse --ready` takes them again, and so learns
//! what has changed since.

use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::path::PathBuf;

/// The digest of each file or setting, by its name.
pub type Digests = BTreeMap<String, String>;

/// The mounts, policies and roles of a cluster, by the API path that lists them. A list that could not be
/// read is `None`.
pub type SettingFingerprints = BTreeMap<String, Option<Digests>>;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct FileFingerprints {
    /// The working folder of the rehearsal, at which relative paths start.
    pub folder: PathBuf,
    /// The value of `--env`.
    pub env: Option<String>,
    pub salt: String,
    /// The steps replace these version numbers with each other, so the digests leave them out.
    pub versions: Vec<String>,
    /// The files of `--like` and `--config`.
    pub present: FileSet,
    /// The files of `--to-files` and `--to-plugins`.
    pub next: FileSet,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct FileSet {
    /// Of the files in these paths, only those of the deployment count.
    pub deployment: Vec<PathBuf>,
    /// These files count, and so does every file directly in these folders.
    pub whole: Vec<PathBuf>,
    pub digests: Digests,
    /// The digest of what the servers and the balancer get once all variables and templates are evaluated.
    pub evaluated: String,
}
