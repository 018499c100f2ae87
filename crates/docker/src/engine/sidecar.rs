//! A sidecar: a container that shares the network of another container and exchanges lines of text with us.

use super::{Bind, DockerError, Engine, Owner};
use bollard::container::LogOutput;
use bollard::models::{ContainerCreateBody, HostConfig};
use bollard::query_parameters::{AttachContainerOptions, CreateContainerOptions};
use futures_util::StreamExt;
use std::collections::BTreeSet;
use std::time::Duration;
use tokio::io::{AsyncBufRead, AsyncWrite, AsyncWriteExt, BufReader};
use tokio::task::JoinHandle;

/// The size of the buffer between the engine and the reader.
const WAITING_BYTES: usize = 64 << 10;
const GONE_WITHIN: Duration = Duration::from_secs(5);

/// The settings of a sidecar.
#[derive(Clone, Debug)]
pub struct SidecarPlan {
    pub name: String,
    /// Any image will do: the program and its libraries are mounted into the container.
    pub image: String,
    pub command: Vec<String>,
    pub binds: Vec<Bind>,
    /// The running container whose network the sidecar shares.
    pub beside: String,
    /// The sidecar's only capabilities, for example `NET_ADMIN`.
    pub capabilities: Vec<String>,
}

/// The two ends of the connection to a sidecar. When `input` is closed, or when we die, the engine also
/// closes it in the container. When the program then ends, the engine removes the container.
pub struct Sidecar {
    pub input: Box<dyn AsyncWrite + Send + Unpin>,
    pub output: Box<dyn AsyncBufRead + Send + Unpin>,
}

impl Engine {
    /// Creates and starts a sidecar, in place of an earlier one with the same name.
    pub async fn start_sidecar(&self, owner: &Owner, plan: &SidecarPlan) -> Result<Sidecar, DockerError> {
        let SidecarPlan { name, image, command, binds, beside, capabilities } = plan;
        // Usually there is none. If an earlier one has ended, the engine is removing it and keeps its name
        // for a while. If the name stays taken, the error is reported below.
        let _ = self.remove("container", name, GONE_WITHIN).await;
        let (entrypoint, arguments) = command.split_at(command.len().min(1));
        let host = HostConfig {
            mounts: Some(binds.iter().map(Bind::mount).collect()),
            network_mode: Some(format!("container:{beside}")),
            cap_drop: Some(vec!["ALL".to_owned()]),
            cap_add: Some(capabilities.clone()),
            readonly_rootfs: Some(true),
            auto_remove: Some(true),
            ..HostConfig::default()
        };
        let body = ContainerCreateBody {
            image: Some(image.clone()),
            entrypoint: Some(entrypoint.to_vec()),
            cmd: Some(arguments.to_vec()),
            user: Some("0:0".to_owned()),
            env: Some(environment(binds)),
            host_config: Some(host),
            ..ContainerCreateBody::default()
        };
        Ok(self.start_attached(owner, name, body).await?.0)
    }

    /// The task returns the beginning of the container's error output, once it has ended.
    pub(super) async fn start_attached(
        &self,
        owner: &Owner,
        name: &str,
        body: ContainerCreateBody,
    ) -> Result<(Sidecar, JoinHandle<String>), DockerError> {
        let body = ContainerCreateBody {
            labels: Some(owner.labels()),
            open_stdin: Some(true),
            stdin_once: Some(true),
            attach_stdin: Some(true),
            attach_stdout: Some(true),
            attach_stderr: Some(true),
            ..body
        };
        let options =
            CreateContainerOptions { name: Some(name.to_owned()), ..CreateContainerOptions::default() };
        let made = self.api.create_container(Some(options), body).await;
        made.map_err(DockerError::failed(format!("create the container {name}")))?;
        // Attached before the start, so that no output is missed.
        let attach = AttachContainerOptions {
            stream: true,
            stdin: true,
            stdout: true,
            stderr: true,
            // Podman looks for them even without a terminal.
            detach_keys: Some(String::new()),
            ..AttachContainerOptions::default()
        };
        let attached = self.api.attach_container(name, Some(attach)).await;
        let attached = attached.map_err(DockerError::failed(format!("attach to {name}")))?;
        self.start_container(name).await?;
        let (mut near, far) = tokio::io::duplex(WAITING_BYTES);
        let mut stream = attached.output;
        let errors = tokio::spawn(async move {
            let mut errors = String::new();
            while let Some(Ok(output)) = stream.next().await {
                match output {
                    LogOutput::StdOut { message } => {
                        let _ = near.write_all(&message).await;
                    }
                    other if errors.len() < WAITING_BYTES => errors += &other.to_string(),
                    _ => {}
                }
            }
            errors
        });
        Ok((Sidecar { input: Box::new(attached.input), output: Box::new(BufReader::new(far)) }, errors))
    }
}

fn environment(binds: &[Bind]) -> Vec<String> {
    let mut variables = vec!["PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin".to_owned()];
    let library_path = library_path(binds);
    // An empty value would replace that of an image which brings its own libraries, as a runner's does.
    if !library_path.is_empty() {
        variables.push(format!("LD_LIBRARY_PATH={library_path}"));
    }
    variables
}

/// The folders of the mounted libraries. The container lacks the settings by which the linker of this machine
/// finds those outside the usual folders.
fn library_path(binds: &[Bind]) -> String {
    let paths = binds.iter().map(|bind| &bind.path);
    let libraries =
        paths.filter(|path| path.file_name().unwrap_or_default().to_string_lossy().contains(".so"));
    let folders: BTreeSet<_> = libraries.filter_map(|path| path.parent()?.to_str()).collect();
    folders.into_iter().collect::<Vec<_>>().join(":")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_linker_is_told_every_folder_with_a_library() {
        let files = ["/opt/gcc/lib/libgcc_s.so.1", "/lib/libc.so.6", "/lib/libm.so.6", "/usr/sbin/nft"];
        let binds = files.map(|path| Bind { path: path.into(), read_only: true });
        assert_eq!(library_path(&binds), "/lib:/opt/gcc/lib");
        assert!(environment(&binds).contains(&"LD_LIBRARY_PATH=/lib:/opt/gcc/lib".to_owned()));
    }

    #[test]
    fn an_image_keeps_its_library_path_if_no_library_is_mounted() {
        assert!(!environment(&[]).iter().any(|variable| variable.starts_with("LD_LIBRARY_PATH")));
    }
}
