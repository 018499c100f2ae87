//! The connection to the container engine, and the checks whether nodes can run on it.

use super::DockerError;
use super::address::Address;
use super::image_tarball::architecture;
use super::locality::{has_option, reason_for_runner};
use bollard::Docker;
use bollard::models::{SystemInfo, SystemInfoCgroupVersionEnum, SystemVersion};
use std::time::Duration;

/// A connection to the engine. It is cheap to clone, and works only in the async runtime in which it
/// was created.
#[derive(Clone)]
pub struct Engine {
    pub(super) api: Docker,
    pub(super) address: Address,
    pub(crate) features: Features,
    info: EngineInfo,
}

#[derive(Clone, Copy)]
pub(crate) struct Features {
    pub can_pause: bool,
    pub can_limit_cpu: bool,
    pub can_limit_memory: bool,
    pub maps_users: bool,
    pub is_podman: bool,
}

impl Features {
    fn of(info: &SystemInfo, is_podman: bool) -> Self {
        // Only version 2 of control groups can be delegated to a user.
        let has_cgroups =
            !has_option(info, "rootless") || info.cgroup_version == Some(SystemInfoCgroupVersionEnum::_2);
        Self {
            can_pause: has_cgroups,
            can_limit_cpu: has_cgroups && info.cpu_cfs_quota == Some(true),
            can_limit_memory: has_cgroups && info.memory_limit == Some(true),
            maps_users: has_option(info, "userns"),
            is_podman,
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EngineInfo {
    /// For example `20.10.24`.
    pub version: String,
    pub api_version: String,
    /// The operating system, as the engine reports it.
    pub os: String,
    /// The reason why this process cannot use the nodes itself, so that `run` needs a runner container.
    pub unsuitable: Option<String>,
}

/// Podman takes seconds to describe itself.
const ANSWERS_WITHIN: Duration = Duration::from_secs(20);

impl Engine {
    /// Connects to the engine that the `docker` command would use, and queries its properties.
    pub async fn connect() -> Result<Self, DockerError> {
        let unreachable =
            |reason: vaultquake_model::error::Error| DockerError::Unreachable { why: reason.into() };
        let address = Address::from_environment().map_err(unreachable)?;
        let asked = async {
            let api = address.client()?.negotiate_version().await?;
            let version = api.version().await?;
            let info = if is_podman(&version) { address.info_of_podman().await? } else { api.info().await? };
            Ok::<_, bollard::errors::Error>((api, version, info))
        };
        let asked = tokio::time::timeout(ANSWERS_WITHIN, asked).await.map_err(|_| {
            let reason = format!("{} did not answer within {} s", address.text(), ANSWERS_WITHIN.as_secs());
            DockerError::Unreachable { why: reason }
        })?;
        let (api, version, info) =
            asked.map_err(|error| DockerError::no_connection(&address.text(), &error))?;
        let platform = format!(
            "{}/{}",
            version.os.as_deref().unwrap_or_default(),
            version.arch.as_deref().unwrap_or_default()
        );
        if platform != format!("linux/{}", architecture()) {
            let reason = format!(
                "it runs containers for {platform}, and this program is for linux/{}",
                architecture()
            );
            return Err(DockerError::Unsuitable { why: reason });
        }
        let features = Features::of(&info, is_podman(&version));
        let info = EngineInfo {
            version: version.version.unwrap_or_default(),
            api_version: version.api_version.unwrap_or_default(),
            unsuitable: reason_for_runner(&address, &info).await.map_err(unreachable)?.map(str::to_owned),
            os: info.operating_system.unwrap_or_default(),
        };
        Ok(Self { api, address, features, info })
    }

    #[doc(hidden)]
    pub async fn responds(&self) -> bool {
        matches!(tokio::time::timeout(ANSWERS_WITHIN, self.api.ping()).await, Ok(Ok(_)))
    }

    /// Its socket or its URL.
    pub fn location(&self) -> String {
        self.address.text()
    }

    pub fn info(&self) -> &EngineInfo {
        &self.info
    }

    /// # Errors
    /// This process cannot use nodes on this engine itself.
    pub fn check(&self) -> Result<(), DockerError> {
        match &self.info.unsuitable {
            None => Ok(()),
            Some(reason) => Err(DockerError::Unsuitable { why: reason.clone() }),
        }
    }
}

fn is_podman(version: &SystemVersion) -> bool {
    version.components.iter().flatten().any(|part| part.name.starts_with("Podman"))
}
