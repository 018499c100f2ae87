//! How an image starts its program.

use super::{DockerError, Engine};
use bollard::query_parameters::ContainerArchiveInfoOptions;
use std::path::Path;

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
        let end = words.iter().position(|word| word == "server").unwrap_or(self.entrypoint.len());
        let mut launcher = words[..end].to_vec();
        // A line for the shell takes no arguments.
        if launcher.first().is_some_and(|word| word.ends_with("sh"))
            && launcher.iter().any(|word| word.starts_with('-') && word.ends_with('c'))
        {
            launcher.clear();
        }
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
    #[doc(hidden)]
    pub async fn image_config(&self, image: &str) -> Result<ImageConfig, DockerError> {
        let seen =
            self.api.inspect_image(image).await.map_err(DockerError::failed(format!("inspect {image}")))?;
        let config = seen.config.unwrap_or_default();
        Ok(ImageConfig {
            entrypoint: config.entrypoint.unwrap_or_default(),
            command: config.cmd.unwrap_or_default(),
            user: config.user.unwrap_or_default(),
            working_dir: config.working_dir.unwrap_or_default(),
        })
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
        let words = |text: &str| Vec::from_iter(text.split_whitespace().map(str::to_owned));
        for (entrypoint, command, launcher) in [
            ("docker-entrypoint.sh", "server -dev", "docker-entrypoint.sh"),
            ("tini --", "vault server -config=/a", "tini -- vault"),
            ("tini --", "/start", "tini -- vault"),
            ("/opt/vault server", "-config=/a", "/opt/vault"),
            ("./start.sh", "", "/app/start.sh"),
            ("/bin/sh -c start", "", "vault"),
            ("bash -o pipefail -ec start", "", "vault"),
            ("dumb-init", "/start", "dumb-init vault"),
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
