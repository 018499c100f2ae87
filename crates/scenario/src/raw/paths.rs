//! Files that a scenario names.

use schemars::JsonSchema;
use serde::Deserialize;

/// One path or several.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(untagged, expecting = "expected a path such as `./vault.hcl`, or a list of paths")]
#[schemars(rename = "paths")]
pub(crate) enum RawPaths {
    One(String),
    Several(Vec<String>),
}

impl RawPaths {
    pub fn paths(&self) -> &[String] {
        match self {
            Self::One(path) => std::slice::from_ref(path),
            Self::Several(paths) => paths,
        }
    }
}
