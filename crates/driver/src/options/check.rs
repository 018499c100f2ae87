//! The options of `check` and `kube check`.

use super::kubernetes::KubeLocation;
use std::path::PathBuf;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CheckFormat {
    Text,
    Json,
    Sarif,
}

pub struct CheckOptions {
    pub paths: Vec<PathBuf>,
    /// Without one, the product is guessed from the files.
    pub server: Option<String>,
    /// The names of the codes that do not count.
    pub allow: Vec<String>,
    pub accept: Option<PathBuf>,
    pub format: CheckFormat,
    /// Starts no server, even if one is at hand.
    pub text_only: bool,
}

pub struct KubeCheckOptions {
    pub place: KubeLocation,
    pub file: Option<PathBuf>,
    pub values: Option<PathBuf>,
    pub accept: Option<PathBuf>,
    pub format: CheckFormat,
}
