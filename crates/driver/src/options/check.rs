//! The options of `check` and `kube check`.

use super::kubernetes::KubeLocation;
use std::path::PathBuf;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CheckFormat {
    Text,
    Json,
    Sarif,
}

pub struct KubeCheckOptions {
    pub place: KubeLocation,
    pub file: Option<PathBuf>,
    pub values: Option<PathBuf>,
    pub accept: Option<PathBuf>,
    pub format: CheckFormat,
}
