//! Attach files. The released struct holds a switch as an entry of `headers`, under a name that no header can
//! have.

use super::twin::*;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use vaultquake_client::EndpointError;
use vaultquake_cluster::backend::{Node, attach};
use vaultquake_model::record::{RecordError, RunFolder};
use vaultquake_model::{self as model, *};
use vaultquake_run::{
    cleanup::{self, CleanError, Cleaned},
    watchdog,
};
use vaultquake_scenario::{self as files, FileErrors};

twin! {
    #[derive(Clone, Debug, Default, PartialEq)]
    AttachFile = model::AttachFile {
        nodes: Vec<AttachNode>, services: Vec<AttachService>, runners: Vec<String>, addresses: Option<PathBuf>,
        ca_cert: Option<PathBuf>, client_cert: Option<PathBuf>, client_key: Option<PathBuf>, tls_server_name: Option<String>,
        namespace: Option<String>, headers: BTreeMap<String, HeaderText>, token_file: PathBuf, token: Option<HeaderText>,
        unseal_keys_file: Option<PathBuf>, postgres: Option<AttachPostgres>, audit_dir: Option<PathBuf>,
        disposable: Option<String>, allow_move: bool;
    } inner { tls_skip_verify: false, use_proxy: false, from_flags: false } by NewerFields;

    #[derive(Clone, Debug)]
    AttachRecord = watchdog::AttachRecord { hooks_in: PathBuf, cluster_id: Option<String>; file: AttachFile };
}
serde_as_inner!(AttachFile, AttachRecord);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct AttachSwitch(&'static str);

const SWITCHES: [&str; 3] = [":tls_skip_verify", ":use_proxy", ":from_flags"];

impl NewerFields for AttachFile {
    fn pack(&mut self, inner: &model::AttachFile) {
        for (name, on) in SWITCHES.into_iter().zip([inner.tls_skip_verify, inner.use_proxy, inner.from_flags])
        {
            *self = std::mem::take(self).with(AttachSwitch(name), on);
        }
    }

    fn unpack(&self, inner: &mut model::AttachFile) {
        [inner.tls_skip_verify, inner.use_proxy, inner.from_flags] =
            SWITCHES.map(|name| inner.headers.remove(name).is_some());
    }
}

impl AttachFile {
    pub const RUNNERS_MAX: u8 = model::AttachFile::RUNNERS_MAX;

    pub fn source(&self) -> AttachSource {
        self.inner().source()
    }
    pub fn absolute_from(self, folder: &Path) -> Self {
        released(self.inner().absolute_from(folder))
    }
    pub fn is_on(&self, switch: AttachSwitch) -> bool {
        self.headers.contains_key(switch.0)
    }
    pub fn with(mut self, switch: AttachSwitch, on: bool) -> Self {
        self.headers.remove(switch.0);
        if on {
            self.headers.insert(switch.0.to_owned(), HeaderText(String::new()));
        }
        self
    }
    /// The headers to send.
    pub fn http_headers(&self) -> impl Iterator<Item = (&str, &str)> {
        self.headers
            .iter()
            .map(|(name, value)| (name.as_str(), value.0.as_str()))
            .filter(|(name, _)| !SWITCHES.contains(name))
    }
}

impl AttachRecord {
    pub fn write(&self, folder: &RunFolder) -> Result<(), RecordError> {
        self.inner().write(folder)
    }
    pub fn read(folder: &RunFolder) -> Result<Option<Self>, String> {
        Ok(watchdog::AttachRecord::read(folder)?.map(released))
    }
}

pub struct FakeCluster {
    pub folder: tempfile::TempDir,
    pub file: AttachFile,
}

impl FakeCluster {
    fn new(inner: attach::testing::FakeCluster) -> Self {
        Self { folder: inner.folder, file: released(inner.file) }
    }
    pub fn start() -> Self {
        Self::new(attach::testing::FakeCluster::start())
    }
    pub async fn of_three() -> Self {
        Self::new(attach::testing::FakeCluster::of_three().await)
    }
    pub fn down(&self) -> PathBuf {
        self.folder.path().join("down")
    }
    pub fn n1(&self) -> NodeId {
        self.file.nodes[0].id.clone()
    }
}

pub fn nodes_of(file: &AttachFile) -> Result<Vec<Node>, EndpointError> {
    attach::nodes_of(&file.inner())
}
pub fn services_of(file: &AttachFile) -> Result<Vec<Node>, EndpointError> {
    attach::services_of(&file.inner())
}
pub async fn clean_cluster(file: &AttachFile) -> Result<Cleaned, CleanError> {
    cleanup::clean_cluster(&file.inner()).await
}
/// Reads and validates the description of a cluster that already runs.
pub fn load_attach_file(path: &Path) -> Result<AttachFile, FileErrors> {
    files::load_attach_file(path).map(released)
}
pub fn attach_file_from_text(path: &Path, text: &str) -> Result<AttachFile, FileErrors> {
    files::attach_file_from_text(path, text).map(released)
}
