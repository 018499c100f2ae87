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
    /// Podman changes the limits of a running container only since 5.1.
    pub can_update_limits: bool,
    pub maps_users: bool,
    pub is_podman: bool,
}

impl Features {
    fn of(info: &SystemInfo, version: &SystemVersion) -> Self {
        let is_podman = is_podman(version);
        let numbers = version.version.iter().flat_map(|text| text.split('.'));
        let release: Vec<u32> = numbers.map_while(|number| number.parse().ok()).collect();
        // Only version 2 of control groups can be delegated to a user.
        let has_cgroups =
            !has_option(info, "rootless") || info.cgroup_version == Some(SystemInfoCgroupVersionEnum::_2);
        Self {
            can_pause: has_cgroups,
            can_limit_cpu: has_cgroups && info.cpu_cfs_quota == Some(true),
            can_limit_memory: has_cgroups && info.memory_limit == Some(true),
            can_update_limits: !is_podman || release[..] >= [5, 1][..],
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
const RESPONDS_WITHIN: Duration = Duration::from_secs(20);

impl Engine {
    /// Connects to the engine that the `docker` command would use, and queries its properties.
    pub async fn connect() -> Result<Self, DockerError> {
        Self::connect_to(Address::from_environment().map_err(unreachable)?).await
    }

    async fn connect_to(address: Address) -> Result<Self, DockerError> {
        let handshake = async {
            let api = address.client()?.negotiate_version().await?;
            let version = api.version().await?;
            let info = if is_podman(&version) { address.info_of_podman().await? } else { api.info().await? };
            Ok::<_, bollard::errors::Error>((api, version, info))
        };
        let handshake = tokio::time::timeout(RESPONDS_WITHIN, handshake).await.map_err(|_| {
            let reason = format!("{} did not answer within {} s", address.text(), RESPONDS_WITHIN.as_secs());
            DockerError::Unreachable { why: reason }
        })?;
        let (api, version, info) =
            handshake.map_err(|error| DockerError::no_connection(&address.text(), &error))?;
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
        let features = Features::of(&info, &version);
        let info = EngineInfo {
            version: version.version.unwrap_or_default(),
            api_version: version.api_version.unwrap_or_default(),
            unsuitable: reason_for_runner(&address, &info).await.map_err(unreachable)?.map(str::to_owned),
            os: info.operating_system.unwrap_or_default(),
        };
        Ok(Self { api, address, features, info })
    }

    pub async fn responds(&self) -> bool {
        matches!(tokio::time::timeout(RESPONDS_WITHIN, self.api.ping()).await, Ok(Ok(_)))
    }

    /// Its socket or its URL.
    pub fn location(&self) -> String {
        self.address.text()
    }

    pub fn is_podman(&self) -> bool {
        self.features.is_podman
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

fn unreachable(reason: vaultquake_model::error::Error) -> DockerError {
    DockerError::Unreachable { why: reason.into() }
}

fn is_podman(version: &SystemVersion) -> bool {
    version.components.iter().flatten().any(|part| part.name.starts_with("Podman"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::engine::owner_labels::RUN;
    use serde_json::{Value, json};
    use std::io::{BufRead, BufReader, Write};
    use std::os::unix::net::UnixListener;

    /// What Podman responds with cgroup v2, just after the container `n1` has exited. The real one is in that
    /// state too briefly for a test.
    fn response(path: &str, release: &str) -> (u16, Value) {
        let body = match path.split('?').next().unwrap().rsplit('/').collect::<Vec<_>>()[..] {
            ["version", ..] => json!({
                "Version": release, "ApiVersion": "1.41", "Os": "linux", "Arch": architecture(),
                "Components": [{ "Name": "Podman Engine", "Version": release }],
            }),
            ["info", "libpod", ..] => json!({ "host": { "cgroupControllers": ["cpu", "memory"] } }),
            ["info", ..] => {
                json!({ "Rootless": true, "CgroupVersion": "2", "CpuCfsQuota": false, "MemoryLimit": true })
            }
            ["json", "n1", ..] => json!({ "Id": "a", "State": { "Status": "stopped", "ExitCode": 3 } }),
            ["json", "containers", ..] => {
                json!([{ "Id": "a", "Names": ["/n1"], "State": "stopped", "Labels": { RUN: "r" } }])
            }
            ["volumes", ..] => json!({}),
            ["networks", ..] | ["json", "images", ..] => json!([]),
            _ => return (404, json!({ "message": "no such container" })),
        };
        (200, body)
    }

    async fn podman(release: &'static str) -> (Engine, tempfile::TempDir) {
        let folder = tempfile::tempdir().unwrap();
        let socket = folder.path().join("podman.sock");
        let listener = UnixListener::bind(&socket).unwrap();
        std::thread::spawn(move || {
            for mut stream in listener.incoming().map_while(Result::ok) {
                let lines = BufReader::new(&stream).lines().map_while(Result::ok);
                let head: Vec<_> = lines.take_while(|line| !line.is_empty()).collect();
                let Some(path) = head.first().and_then(|line| line.split(' ').nth(1)) else { continue };
                let (status, body) = response(path, release);
                let body = body.to_string();
                let length = body.len();
                let _ = write!(
                    stream,
                    "HTTP/1.1 {status} \r\nconnection: close\r\ncontent-length: {length}\r\n\r\n{body}"
                );
            }
        });
        (Engine::connect_to(Address::Socket(socket)).await.unwrap(), folder)
    }

    #[tokio::test]
    async fn a_container_that_podman_calls_stopped_is_inspected_and_listed() {
        let (engine, _folder) = podman("5.4.2").await;
        let state = engine.inspect_container("n1").await.unwrap();
        assert_eq!((state.running, state.exit_code), (false, 3));
        assert_eq!(engine.find_ours(Some("r")).await.unwrap()[0].name, "n1");
        assert!(engine.inspect_container("n2").await.unwrap_err().is_gone());
    }

    #[tokio::test]
    async fn podman_limits_the_cpu_with_cgroup_v2_and_updates_limits_since_5_1() {
        for (release, can_update_limits) in
            [("4.9.3", false), ("5.0.3", false), ("5.1.0", true), ("6.0.0-dev", true)]
        {
            let features = podman(release).await.0.features;
            assert_eq!(
                (features.can_limit_cpu, features.can_update_limits),
                (true, can_update_limits),
                "{release}"
            );
        }
    }
}
