//! Containers: creates, starts, signals and inspects them, and reads their output.

use super::limits::endpoint;
use super::runner_context::RunnerContext;
use super::{DockerError, Engine, Owner};
use bollard::container::LogOutput;
use bollard::models::{
    ContainerCreateBody, HostConfig, HostConfigLogConfig, Mount, MountType, NetworkingConfig,
};
use bollard::query_parameters::{
    CreateContainerOptions, KillContainerOptions, LogsOptions, StartContainerOptions,
};
use bytes::Bytes;
use futures_util::{Stream, TryStreamExt};
use serde::Deserialize;
use std::net::Ipv4Addr;
use std::path::{Path, PathBuf};

/// Without the name of the state: just after an exit, Podman has one that Docker lacks and `bollard` refuses.
#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Inspection {
    id: String,
    state: InspectedState,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
struct InspectedState {
    running: bool,
    paused: bool,
    pid: u32,
    exit_code: i64,
    #[serde(rename = "OOMKilled")]
    oom_killed: bool,
    error: String,
}

/// A file or folder of this machine that is mounted in a container at the same path.
#[derive(Clone, Debug)]
pub struct Bind {
    pub path: PathBuf,
    pub read_only: bool,
}

impl Bind {
    pub(super) fn mount(&self) -> Mount {
        Mount {
            typ: Some(MountType::BIND),
            source: Some(RunnerContext::path_on_engine(&self.path).display().to_string()),
            target: Some(self.path.display().to_string()),
            read_only: Some(self.read_only),
            ..Mount::default()
        }
    }
}

/// The settings of a container.
#[derive(Clone, Debug)]
pub struct ContainerPlan {
    pub name: String,
    pub image: String,
    /// The program, which is looked up in the image's PATH, and its arguments.
    pub command: Vec<String>,
    /// `uid:gid`.
    pub user: String,
    pub working_dir: Option<PathBuf>,
    pub env: Vec<String>,
    pub binds: Vec<Bind>,
    /// The network and the container's fixed address in it; `None` for a container without any network.
    pub network: Option<(String, Ipv4Addr)>,
}

/// The settings beside a [`ContainerPlan`] that only a few containers need.
#[derive(Default)]
pub(crate) struct Extras<'a> {
    /// Whether it shares the network of this process.
    pub has_our_network: bool,
    /// Folders of the image that it finds empty.
    pub emptied: &'a [&'a str],
    /// A folder of this machine, and the other path at which it may read that folder.
    pub moved: Option<(&'a Path, &'a str)>,
}

/// The state of a container, as the engine reports it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ContainerState {
    /// 64 hexadecimal digits.
    pub id: String,
    pub running: bool,
    /// Whether the container is frozen. A frozen container also counts as running.
    pub paused: bool,
    /// The id of the container's first process, on the engine's machine, while the container runs.
    pub pid: Option<u32>,
    /// The exit code of the last run.
    pub exit_code: i64,
    pub out_of_memory: bool,
    /// The reason why the container could not be started.
    pub error: String,
}

impl ContainerState {
    /// The id in the short form that `docker ps` shows.
    pub fn short_id(&self) -> &str {
        self.id.get(..12).unwrap_or(&self.id)
    }
}

/// The output of a container: standard output and standard error, in the order in which they were written.
pub type LogStream = Box<dyn Stream<Item = Result<Bytes, DockerError>> + Send + Unpin>;

impl Engine {
    /// Creates a container without starting it. Its memory and processors are not limited. The engine never
    /// restarts it or removes it on its own.
    pub async fn create_container(&self, owner: &Owner, plan: &ContainerPlan) -> Result<(), DockerError> {
        self.create_with(owner, plan, Extras::default()).await
    }

    pub(crate) async fn create_with(
        &self,
        owner: &Owner,
        plan: &ContainerPlan,
        extras: Extras<'_>,
    ) -> Result<(), DockerError> {
        let ContainerPlan { name, image, command, user, working_dir, env, binds, network } = plan;
        let (entrypoint, arguments) = command.split_at(command.len().min(1));
        let endpoints = network.iter().map(|(network, address)| (network.clone(), endpoint(*address)));
        let mode = match network {
            Some((network, _)) => network.clone(),
            None if extras.has_our_network => RunnerContext::current()
                .map_or("host".into(), |runner| format!("container:{}", runner.container)),
            None => "none".into(),
        };
        // Podman would copy what the image has there.
        let empty = if self.features.is_podman { "mode=1777,notmpcopyup" } else { "mode=1777" };
        let moved = extras.moved.map(|(folder, at)| Mount {
            target: Some(at.to_owned()),
            ..Bind { path: folder.to_owned(), read_only: true }.mount()
        });
        let host = HostConfig {
            mounts: Some(binds.iter().map(Bind::mount).chain(moved).collect()),
            network_mode: Some(mode),
            tmpfs: Some(extras.emptied.iter().map(|folder| (folder.to_string(), empty.to_owned())).collect()),
            // Vault's own images give the program the capability to lock memory. The kernel refuses to
            // execute it in a container that lacks this capability.
            cap_add: Some(vec!["IPC_LOCK".to_owned()]),
            // Whatever the engine's default is, the log must be readable through the engine and never be
            // rotated.
            log_config: Some(HostConfigLogConfig { typ: Some("json-file".to_owned()), config: None }),
            ..HostConfig::default()
        };
        let body = ContainerCreateBody {
            image: Some(image.clone()),
            entrypoint: Some(entrypoint.to_vec()),
            cmd: Some(arguments.to_vec()),
            user: Some(user.clone()),
            working_dir: working_dir.as_ref().map(|folder| folder.display().to_string()),
            env: Some(env.clone()),
            labels: Some(owner.labels()),
            host_config: Some(host),
            networking_config: Some(NetworkingConfig { endpoints_config: Some(endpoints.collect()) }),
            ..ContainerCreateBody::default()
        };
        let options =
            CreateContainerOptions { name: Some(name.clone()), ..CreateContainerOptions::default() };
        let made = self.api.create_container(Some(options), body).await;
        made.map(drop).map_err(DockerError::failed(format!("create the container {name}"))).map_err(|error| {
            match error.status() {
                Some(409) => DockerError::NameTaken { kind: "container", name: name.clone() },
                _ => error,
            }
        })
    }

    pub async fn start_container(&self, name: &str) -> Result<(), DockerError> {
        let started = self.api.start_container(name, None::<StartContainerOptions>).await;
        started.map_err(DockerError::failed(format!("start {name}")))?;
        Ok(())
    }

    /// Sends a signal such as `SIGKILL` to the container's first process. After SIGKILL, the engine responds
    /// once the process has ended.
    pub async fn signal_container(&self, name: &str, signal: &str) -> Result<(), DockerError> {
        let options = KillContainerOptions { signal: signal.to_owned() };
        let sent = self.api.kill_container(name, Some(options)).await;
        sent.map_err(DockerError::failed(format!("send {signal} to {name}")))
    }

    /// Freezes every process in the container.
    pub async fn pause_container(&self, name: &str) -> Result<(), DockerError> {
        self.api.pause_container(name).await.map_err(DockerError::failed(format!("pause {name}")))
    }

    pub async fn unpause_container(&self, name: &str) -> Result<(), DockerError> {
        self.api.unpause_container(name).await.map_err(DockerError::failed(format!("unpause {name}")))
    }

    pub async fn inspect_container(&self, name: &str) -> Result<ContainerState, DockerError> {
        let seen = self.address.get(&format!("/containers/{name}/json")).await;
        let Inspection { id, state } = seen.map_err(DockerError::failed(format!("inspect {name}")))?;
        Ok(ContainerState {
            id,
            running: state.running,
            paused: state.paused,
            pid: if state.pid > 0 { Some(state.pid) } else { None },
            exit_code: state.exit_code,
            out_of_memory: state.oom_killed,
            error: state.error,
        })
    }

    /// Everything that the container has printed since it was created. With `follow`, also what it prints
    /// from now on, until it ends.
    pub fn output(&self, name: &str, follow: bool) -> LogStream {
        let options = LogsOptions { follow, stdout: true, stderr: true, ..LogsOptions::default() };
        let doing = format!("read the output of {name}");
        let output = self.api.logs(name, Some(options));
        Box::new(Box::pin(
            output
                .map_ok(LogOutput::into_bytes)
                .map_err(move |error| DockerError::failed(doing.clone())(error)),
        ))
    }
}
