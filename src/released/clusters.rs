//! Clusters outside a run.

use super::scenario::ServerTuning;
use super::twin::*;
use std::path::{Path, PathBuf};
use vaultquake_cluster::backend::node_config::{self, NodePlan, ServerSettings};
use vaultquake_cluster::backend::{LinkNeeds, SealStanza, process};
use vaultquake_cluster::bootstrap::Progress;
use vaultquake_cluster::machine::FileLock;
use vaultquake_docker::backend as docker;
use vaultquake_docker::engine::Owner;
use vaultquake_machine_driver::up;
use vaultquake_machine_driver::up::{UpCluster, UpError, UpState};
use vaultquake_model::{Blueprint, Disk};
use vaultquake_run::runner::Stop;

macro_rules! options {
    ($($backend:ident::$name:ident { $($field:ident: $type:ty),* })*) => {$(
        #[doc = concat!("The fields are described at [`", stringify!($backend), "::", stringify!($name), "`].")]
        pub struct $name<'a> { pub tuning: &'a ServerTuning, $(pub $field: $type),* }

        impl<'a> $name<'a> {
            pub(super) fn inner(self) -> $backend::$name<'a> {
                $backend::$name { tuning: self.tuning.inner(), deployment: &self.tuning.deployment, $($field: self.$field.into()),* }
            }
        }
    )*};
}

options! {
    process::ProcessOptions {
        binary: PathBuf, upgrade_to: Option<PathBuf>, blueprint: &'a Blueprint, folder: &'a Path, logs: &'a Path,
        ports: &'a [(u16, u16)], links: LinkNeeds, disks: &'a [Disk], seal: Option<&'a SealStanza>, collector: Option<u16>
    }
    docker::DockerOptions {
        owner: Owner, image: &'a str, upgrade_to: Option<(&'a str, &'a str)>, program: &'a str, blueprint: &'a Blueprint,
        private: &'a Path, logs: &'a Path, disks: &'a [Disk], seal: Option<&'a SealStanza>, collector: Option<u16>
    }
}

pub fn render(blueprint: &Blueprint, tuning: &ServerTuning, node: &NodePlan) -> String {
    node_config::render(
        ServerSettings { blueprint, tuning: &tuning.inner(), deployment: &tuning.deployment },
        node,
    )
}

twin! {
    #[derive(Clone, Debug, serde::Serialize, serde::Deserialize)]
    UpRequest = up::UpRequest { blueprint: Blueprint, binary: PathBuf; tuning: ServerTuning }
    inner { deployment: Default::default() } by NewerFields;
}

impl NewerFields for UpRequest {
    fn pack(&mut self, inner: &up::UpRequest) {
        *self.tuning.deployment = inner.deployment.clone()
    }
    fn unpack(&self, inner: &mut up::UpRequest) {
        inner.deployment.clone_from(&self.tuning.deployment)
    }
}

/// The methods are described at [`up::UpFolder`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UpFolder(up::UpFolder);

impl UpFolder {
    fn inner(&self) -> &up::UpFolder {
        &self.0
    }

    forward! {
        name() -> &str; root() -> &Path; nodes() -> PathBuf; logs() -> PathBuf; owner_log() -> PathBuf; token_file() -> PathBuf;
        unseal_keys_file() -> PathBuf; attach_file() -> PathBuf; lock_file() -> PathBuf; state() -> Option<UpState>;
        try_lock() -> Result<Option<FileLock>, UpError>; make_empty() -> Result<(), UpError>; remove() -> Result<(), UpError>;
        set_state(state: &UpState) -> Result<(), UpError>; write(path: &Path, content: &[u8]) -> Result<(), UpError>;
    }

    pub fn at(state_root: &Path, name: &str) -> Result<Self, UpError> {
        up::UpFolder::at(state_root, name).map(Self)
    }
    pub fn names(state_root: &Path) -> Vec<String> {
        up::UpFolder::names(state_root)
    }
    pub fn request(&self) -> Option<UpRequest> {
        self.0.request().map(released)
    }
    pub fn set_request(&self, request: &UpRequest) -> Result<(), UpError> {
        self.0.set_request(&request.inner())
    }
}

/// Starts a cluster that outlives the caller. `exe` is the program `vaultquake`.
pub fn detach(exe: &Path, folder: &UpFolder, request: &UpRequest, stop: &Stop) -> Result<UpCluster, UpError> {
    up::detach(exe, &folder.0, &request.inner(), stop)
}
pub async fn own(folder: &UpFolder, progress: &dyn Progress) -> Result<(), UpError> {
    up::own(&folder.0, progress).await
}
/// Starts a cluster, calls `ready`, and keeps the cluster until `stop`.
pub async fn run(
    request: &UpRequest,
    folder: &UpFolder,
    progress: &dyn Progress,
    ready: &(dyn Fn(&UpCluster) + Sync),
    stop: &Stop,
) -> Result<(), UpError> {
    up::run(&request.inner(), &folder.0, progress, ready, stop).await
}
