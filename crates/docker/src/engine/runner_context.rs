//! What this program knows about itself in a runner container.

use serde::{Deserialize, Serialize};
use std::collections::HashMap;
use std::path::{Path, PathBuf};
use std::sync::LazyLock;

#[derive(Serialize, Deserialize)]
pub struct RunnerContext {
    pub(crate) container: String,
    pub(crate) image: String,
    /// Where the engine keeps [`Self::VOLUME`].
    pub(super) mountpoint: PathBuf,
    /// The labels of the command outside, which owns whatever the runner creates.
    pub(super) labels: HashMap<String, String>,
}

impl RunnerContext {
    pub(super) const VARIABLE: &str = "VAULTQUAKE_RUNNER_CONTEXT";
    /// The only folder that other containers can mount from.
    pub const VOLUME: &str = "/vaultquake-volume";

    /// `None` outside a runner container.
    pub fn current() -> Option<&'static Self> {
        static OWN: LazyLock<Option<RunnerContext>> =
            LazyLock::new(|| serde_json::from_str(&std::env::var(RunnerContext::VARIABLE).ok()?).ok());
        OWN.as_ref()
    }

    pub(super) fn path_on_engine(path: &Path) -> PathBuf {
        let in_volume = Self::current().zip(path.strip_prefix(Self::VOLUME).ok());
        in_volume.map_or(path.to_owned(), |(runner, rest)| runner.mountpoint.join(rest))
    }
}
