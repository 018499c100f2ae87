//! How an image starts its program.

use super::{ContainerPlan, DockerError, Engine, Owner};
use bollard::query_parameters::{ContainerArchiveInfoOptions, InspectImageOptions};
use futures_util::StreamExt;
use std::path::Path;
use std::time::Duration;

const TRIAL_WITHIN: Duration = Duration::from_secs(30);
/// A script may start the server in the background, and fail afterwards.
const KEEPS_RUNNING_FOR: Duration = Duration::from_secs(5);
const USAGE: &str = " server [options]";
const BANNER: &str = " server started! Log data will stream in below";

/// What an image's own start did with the arguments `server -h`.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum StartTrial {
    PassesArguments,
    /// It started a server with arguments of its own, and kept running.
    IgnoresArguments,
    MissesServer,
}

#[derive(Clone, Default)]
pub struct ImageConfig {
    pub entrypoint: Vec<String>,
    pub command: Vec<String>,
    /// Empty for root.
    pub user: String,
    working_dir: String,
}

impl ImageConfig {
    /// The words that come before `server`. `program` is the server's name on the image's PATH.
    pub fn server_launcher(&self, program: &str) -> Vec<String> {
        let words = [&self.entrypoint[..], &self.command].concat();
        let is_script = |word: &String| word.contains('/') || word.ends_with("sh");
        let has_script = match &self.command[..] {
            // Base images start a shell.
            [only] if ["sh", "bash", "ash"].iter().any(|shell| Path::new(only).ends_with(shell)) => false,
            [first, ..] if !first.starts_with('-') && !Path::new(first).ends_with(program) => {
                self.entrypoint.is_empty() || is_script(first)
            }
            _ => false,
        };
        let end = if has_script { words.len() } else { self.entrypoint.len() };
        let mut launcher = words[..words.iter().position(|word| word == "server").unwrap_or(end)].to_vec();
        if launcher
            .last()
            .is_none_or(|word| ["--", "tini", "dumb-init"].iter().any(|end| word.ends_with(end)))
        {
            launcher.push(program.to_owned());
        }
        // A node runs in its own folder.
        for word in launcher.iter_mut().filter(|word| word.starts_with("./")) {
            *word = Path::new("/").join(&self.working_dir).join(&word[2..]).display().to_string();
        }
        launcher
    }

    /// Whether it adds nothing to the start of its server, like the images that Vaultquake builds.
    pub fn is_plain(&self, program: &str) -> bool {
        self.user.is_empty() && self.entrypoint == [program] && self.command.is_empty()
    }
}

impl Engine {
    pub async fn image_config(&self, image: &str) -> Result<ImageConfig, DockerError> {
        let inspected = self.api.inspect_image(image, None::<InspectImageOptions>).await;
        let config =
            inspected.map_err(DockerError::failed(format!("inspect {image}")))?.config.unwrap_or_default();
        Ok(ImageConfig {
            entrypoint: config.entrypoint.unwrap_or_default(),
            command: config.cmd.unwrap_or_default(),
            user: config.user.unwrap_or_default(),
            working_dir: config.working_dir.unwrap_or_default(),
        })
    }

    pub(crate) async fn try_start(
        &self,
        owner: &Owner,
        plan: &ContainerPlan,
    ) -> Result<StartTrial, DockerError> {
        self.create_container(owner, plan).await?;
        let watch = async {
            self.start_container(&plan.name).await.ok()?;
            let mut output = std::pin::pin!(self.output(&plan.name, true));
            loop {
                let text = String::from_utf8_lossy(&output.next().await?.ok()?).into_owned();
                if text.contains(USAGE) {
                    return Some(StartTrial::PassesArguments);
                } else if text.contains(BANNER) {
                    let has_ended = tokio::time::timeout(KEEPS_RUNNING_FOR, output.count()).await.is_ok();
                    return if has_ended { None } else { Some(StartTrial::IgnoresArguments) };
                }
            }
        };
        let trial = tokio::time::timeout(TRIAL_WITHIN, watch).await.ok().flatten();
        self.remove_container(&plan.name).await?;
        Ok(trial.unwrap_or(StartTrial::MissesServer))
    }

    pub(crate) async fn has_path(&self, container: &str, path: &str) -> bool {
        let options = ContainerArchiveInfoOptions { path: path.to_owned() };
        self.api.get_container_archive_info(container, Some(options)).await.is_ok()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_entrypoint_stays_and_its_arguments_go() {
        let words = |text: &str| text.split_whitespace().map(str::to_owned).collect::<Vec<_>>();
        for (entrypoint, command, launcher) in [
            ("docker-entrypoint.sh", "server -dev", "docker-entrypoint.sh"),
            ("tini --", "vault server -config=/a", "tini -- vault"),
            ("tini --", "/start", "tini -- /start"),
            ("/opt/vault server", "-config=/a", "/opt/vault"),
            ("./start.sh", "", "/app/start.sh"),
            ("/bin/sh -c start", "", "/bin/sh -c start"),
            ("", "/bin/bash", "vault"),
            ("", "start --now", "start --now"),
            ("vault", "version", "vault"),
            ("dumb-init", "", "dumb-init vault"),
            ("", "", "vault"),
        ] {
            let image = ImageConfig {
                entrypoint: words(entrypoint),
                command: words(command),
                working_dir: "/app".into(),
                user: String::new(),
            };
            assert_eq!(image.server_launcher("vault"), words(launcher));
        }
    }
}
