//! The options of `conform`.

use std::path::PathBuf;

pub struct ConformOptions {
    pub filter: Vec<String>,
    pub list: bool,
    pub backend: LocalBackend,
    pub server: Vec<String>,
    pub allow_unpinned: bool,
    pub addr: Option<String>,
    pub token_file: Option<PathBuf>,
    pub ca_cert: Option<PathBuf>,
    pub product: Option<String>,
    pub allow_disturbing: bool,
    pub service: ServiceOptions,
    pub format: ConformFormat,
    pub jobs: u16,
    pub out: PathBuf,
    pub prove: bool,
    pub deny_skips: bool,
}

pub struct ServiceOptions {
    pub config_service: Option<String>,
    pub config_service_command: Option<String>,
    pub redis: Option<String>,
    pub redis_password_file: Option<PathBuf>,
    pub kv_mount: Option<String>,
    pub events_in_redis: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LocalBackend {
    Process,
    Docker,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ConformFormat {
    Text,
    Json,
    Junit,
    Markdown,
    Html,
}
