//! The runner container: this program beside the nodes, for an engine whose files and network are not ours.
//!
//! * **Its standard streams are a tunnel.** The first connection leads to the command outside, and all others
//!   lead through that command to the engine. So the runner gets no socket or credential, and ends when the
//!   command is gone.
//! * **It sees the processes of the engine's machine.** Otherwise the servers' CPU time would count as that
//!   of others.

use super::runner_context::RunnerContext;
use super::{Engine, MadeList, Owner};
use bollard::models::{ContainerCreateBody, HostConfig, HostConfigLogConfig, VolumeCreateRequest};
use std::io;
use std::os::unix::net::UnixStream;
use tokio::task::JoinHandle;
use vaultquake_cluster::machine::tunnel::{Tunnel, relay};
use vaultquake_model::error::{Context, Result};

const ENGINE_SOCKET: &str = "/tmp/engine.sock";

/// It works as long as the runtime that started it.
pub struct RunnerContainer {
    /// The other end of [`connect_to_command`].
    pub control: UnixStream,
    /// Its error output, once it has ended.
    pub errors: JoinHandle<String>,
}

impl Engine {
    /// Removing the owner's run also removes what the runner has created.
    pub async fn start_runner(
        &self,
        owner: &Owner,
        image: &str,
        arguments: &[&str],
        mut env: Vec<String>,
        made: &MadeList,
    ) -> Result<RunnerContainer> {
        let name = owner.name("runner");
        made.about_to_make(&owner.run_id, MadeList::ENGINE, &self.location())?;
        made.about_to_make(&owner.run_id, "volume", &name)?;
        made.about_to_make(&owner.run_id, "container", &name)?;
        let volume = VolumeCreateRequest {
            name: Some(name.clone()),
            labels: Some(owner.labels()),
            ..VolumeCreateRequest::default()
        };
        let mountpoint =
            self.api.create_volume(volume).await.context("cannot create its volume")?.mountpoint.into();
        let context = RunnerContext {
            container: name.clone(),
            image: image.to_owned(),
            mountpoint,
            labels: owner.labels_for_runner(),
        };

        env.push(format!("DOCKER_HOST=unix://{ENGINE_SOCKET}"));
        env.push(format!("{}={}", RunnerContext::VARIABLE, serde_json::to_string(&context)?));
        let host = HostConfig {
            binds: Some(vec![format!("{name}:{}", RunnerContext::VOLUME)]),
            network_mode: Some("bridge".into()),
            pid_mode: if self.features.maps_users { None } else { Some("host".into()) },
            cap_add: Some(vec!["SYS_NICE".into()]),
            // The tunnel carries secrets.
            log_config: Some(HostConfigLogConfig { typ: Some("none".into()), config: None }),
            ..HostConfig::default()
        };
        let body = ContainerCreateBody {
            image: Some(image.to_owned()),
            cmd: Some(arguments.iter().map(|word| word.to_string()).collect()),
            env: Some(env),
            host_config: Some(host),
            ..ContainerCreateBody::default()
        };
        let (streams, errors) = self.start_attached(owner, &name, body).await?;
        let mut tunnel = Tunnel::over(streams.output, streams.input);
        let address = self.address.clone();
        let (control, relayed) = blocking_pair()?;
        tokio::spawn(async move {
            let Some(first) = tunnel.accept().await else { return };
            tokio::spawn(relay(first, relayed));
            while let Some(accepted) = tunnel.accept().await {
                let address = address.clone();
                tokio::spawn(async move {
                    if let Ok(engine) = address.connect().await {
                        relay(accepted, engine).await;
                    }
                });
            }
        });
        Ok(RunnerContainer { control, errors })
    }
}

/// Called inside. From then on [`Engine::connect`] works, as long as this runtime does.
pub async fn connect_to_command() -> io::Result<UnixStream> {
    let listener = tokio::net::UnixListener::bind(ENGINE_SOCKET)?;
    let mut tunnel = Tunnel::over(tokio::io::BufReader::new(as_file(io::stdin())?), as_file(io::stdout())?);
    let (control, relayed) = blocking_pair()?;
    tunnel.open(relayed).await;
    tokio::spawn(async move {
        while let Ok((stream, _)) = listener.accept().await {
            tunnel.open(stream).await;
        }
    });
    Ok(control)
}

fn as_file(stream: impl std::os::fd::AsFd) -> io::Result<tokio::fs::File> {
    Ok(std::fs::File::from(stream.as_fd().try_clone_to_owned()?).into())
}

fn blocking_pair() -> io::Result<(UnixStream, tokio::net::UnixStream)> {
    let (blocking, other) = UnixStream::pair()?;
    other.set_nonblocking(true)?;
    Ok((blocking, other.try_into()?))
}
