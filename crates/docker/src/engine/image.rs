//! Images: built here from a server's program, or pulled by name.

use super::image_tarball::{Recipe, write};
use super::{ContainerPlan, DockerError, Engine, Owner};
use bollard::models::CreateImageInfo;
use bollard::query_parameters::{CreateImageOptions, ImportImageOptions, InspectImageOptions};
use bytes::Bytes;
use futures_util::{StreamExt, TryStreamExt};
use std::io::{self, Write};
use std::path::PathBuf;
use std::time::Duration;
use vaultquake_cluster::machine::Sha256;
use vaultquake_cluster::machine::linked_files::linked_files;

/// The program from which an image is built.
#[derive(Clone, Debug)]
pub struct ImageSource {
    /// `openbao` or `vault`.
    pub product: String,
    pub version: String,
    pub binary: PathBuf,
    /// The SHA-256 of the binary as it is now, as 64 lower-case hexadecimal digits.
    pub sha256: String,
    /// The name of the program in the image.
    pub program: String,
}

/// An image that the engine has.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Image {
    /// The name and tag.
    pub name: String,
    /// `sha256:…`
    pub id: String,
    /// Whether the image has just been built or pulled.
    pub is_new: bool,
}

/// The version of the image's contents apart from the program. Increase it when they change.
const RECIPE: &str = "1";
const BINARY: &str = "vaultquake.binary-sha256";
/// A program prints its version at once, but the disk may still be busy after a pull.
const PRINTS_WITHIN: Duration = Duration::from_secs(60);
/// The engine may be behind a slow link.
const LOADED_WITHIN: Duration = Duration::from_secs(30 * 60);
const CHUNK_LEN: usize = 1 << 20;

/// For example `vaultquake/openbao:2.7.2-…`. The version is for people, and the hash of the content tells us
/// whether the image is up to date.
pub fn image_name(source: &ImageSource) -> String {
    let content = Sha256::of(format!("{RECIPE} {} {}", source.program, source.sha256));
    // A tag must not contain a `+`, but a version may.
    let version = source.version.replace('+', "_");
    format!("vaultquake/{}:{version}-{}", source.product, &content[..12])
}

impl Engine {
    /// Builds the image unless it exists. `say` is called before a step that takes long.
    pub async fn build_image(
        &self,
        source: &ImageSource,
        say: &mut dyn FnMut(&str),
    ) -> Result<Image, DockerError> {
        let name = image_name(source);
        if let Some((id, binary)) = self.find_image(&name).await?
            && binary.as_deref() == Some(source.sha256.as_str())
        {
            return Ok(Image { name, id, is_new: false });
        }
        let linked = linked_files(&source.binary)?;
        say(&format!("building the image {name}"));
        let ImageSource { product, version, binary, sha256, program } = source.clone();
        let labels = vec![
            (BINARY, sha256),
            ("org.opencontainers.image.title", product),
            ("org.opencontainers.image.version", version),
        ];
        self.load_image(Recipe { binary, program, linked, name, labels }).await
    }

    pub(super) async fn load_image(&self, recipe: Recipe) -> Result<Image, DockerError> {
        let name = recipe.name.clone();
        let archive = archive_stream(recipe);
        let api = self.api.clone().with_timeout(LOADED_WITHIN);
        let options = ImportImageOptions { quiet: true, ..ImportImageOptions::default() };
        let responses = api.import_image(options, bollard::body_try_stream(archive), None);
        let responses: Result<Vec<_>, _> = responses.try_collect().await;
        responses.map_err(DockerError::failed(format!("load the image {name}")))?;
        let (id, _) = self.find_image(&name).await?.ok_or_else(|| DockerError::Failed {
            doing: format!("load the image {name}"),
            why: "the engine accepted it, but does not have it".to_owned(),
            status: None,
        })?;
        Ok(Image { name, id, is_new: true })
    }

    /// Finds an image by the name that the user gave, and pulls it if it does not exist.
    pub async fn named_image(
        &self,
        reference: &str,
        say: &mut dyn FnMut(&str),
    ) -> Result<Image, DockerError> {
        if reference.is_empty() {
            return Err(DockerError::NoImage {
                reference: String::new(),
                why: "write a name after `image:`".into(),
            });
        }
        if let Some((id, _)) = self.find_image(reference).await? {
            return Ok(Image { name: reference.to_owned(), id, is_new: false });
        }
        say(&format!("pulling {reference}"));
        let no_image = |reason: String| DockerError::NoImage { reference: reference.to_owned(), why: reason };
        let options =
            CreateImageOptions { from_image: Some(with_tag(reference)), ..CreateImageOptions::default() };
        let mut pulled = self.api.create_image(Some(options), None, None);
        while let Some(step) = pulled.next().await {
            let info: Result<CreateImageInfo, _> = step;
            let info = info.map_err(|error| no_image(DockerError::reason(error)))?;
            if let Some(reason) = info.error_detail.and_then(|detail| detail.message) {
                return Err(no_image(reason));
            }
        }
        let found = self.find_image(reference).await?;
        let (id, _) = found.ok_or_else(|| no_image("the registry has none for this platform".to_owned()))?;
        Ok(Image { name: reference.to_owned(), id, is_new: true })
    }

    /// The output of `program argument` in the image; `None` if the image has no such program.
    pub async fn ask_image(
        &self,
        owner: &Owner,
        image: &Image,
        program: &str,
        argument: &str,
    ) -> Result<Option<String>, DockerError> {
        let plan = ContainerPlan {
            name: owner.name(&format!("ask-{program}")),
            image: image.id.clone(),
            command: vec![program.to_owned(), argument.to_owned()],
            user: "65534:65534".to_owned(),
            working_dir: None,
            env: Vec::new(),
            binds: Vec::new(),
            network: None,
        };
        self.create_container(owner, &plan).await?;
        let output = tokio::time::timeout(PRINTS_WITHIN, self.output_of(&plan.name)).await;
        let (_, error) = self.remove_run(&owner.run_id).await;
        let output = output.unwrap_or_else(|_| {
            let reason = format!("it did not end within {} s", PRINTS_WITHIN.as_secs());
            Err(DockerError::Failed {
                doing: format!("run `{program} {argument}`"),
                why: reason,
                status: None,
            })
        })?;
        match error.into_iter().next() {
            None => Ok(output),
            Some(reason) => {
                Err(DockerError::Failed { doing: "clean up".to_owned(), why: reason, status: None })
            }
        }
    }

    async fn output_of(&self, name: &str) -> Result<Option<String>, DockerError> {
        match self.start_container(name).await {
            Ok(()) => {}
            // The program does not exist, or may not be executed.
            Err(error) if matches!(error.status(), Some(400 | 404)) => return Ok(None),
            // Podman has no status for it.
            Err(error) if error.to_string().contains("not found in $PATH") => return Ok(None),
            Err(error) => return Err(error),
        }
        let output: Vec<Bytes> = self.output(name, true).try_collect().await?;
        Ok(Some(String::from_utf8_lossy(&output.concat()).into_owned()))
    }

    /// The id of an image, and the hash of the program in it if we built the image.
    pub(super) async fn find_image(
        &self,
        name: &str,
    ) -> Result<Option<(String, Option<String>)>, DockerError> {
        let seen = self.api.inspect_image(name, None::<InspectImageOptions>).await;
        match seen.map_err(DockerError::failed(format!("look for the image {name}"))) {
            Ok(image) => {
                let labels = image.config.and_then(|config| config.labels).unwrap_or_default();
                Ok(Some((image.id.unwrap_or_default(), labels.get(BINARY).cloned())))
            }
            Err(error) if error.is_gone() => Ok(None),
            Err(error) => Err(error),
        }
    }
}

/// Without a tag, the engine would pull every tag of the image.
fn with_tag(reference: &str) -> String {
    let last = reference.rsplit('/').next().unwrap_or(reference);
    if last.contains([':', '@']) { reference.to_owned() } else { format!("{reference}:latest") }
}

/// Streams the archive while another thread writes it, because writing may wait for the disk.
fn archive_stream(recipe: Recipe) -> impl futures_util::Stream<Item = io::Result<Bytes>> + Send {
    let (sender, receiver) = tokio::sync::mpsc::channel(4);
    tokio::task::spawn_blocking(move || {
        let to = io::BufWriter::with_capacity(CHUNK_LEN, ToChannel(&sender));
        if let Err(error) = write(&recipe, to) {
            let _ = sender.blocking_send(Err(error));
        }
    });
    futures_util::stream::unfold(receiver, |mut receiver| async {
        receiver.recv().await.map(|chunk| (chunk, receiver))
    })
}

struct ToChannel<'a>(&'a tokio::sync::mpsc::Sender<io::Result<Bytes>>);

impl Write for ToChannel<'_> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let chunk = Ok(Bytes::copy_from_slice(bytes));
        self.0.blocking_send(chunk).map_err(|_| io::ErrorKind::BrokenPipe)?;
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn source(version: &str, sha256: &str) -> ImageSource {
        ImageSource {
            product: "openbao".into(),
            version: version.into(),
            binary: "/x/bao".into(),
            sha256: sha256.into(),
            program: "bao".into(),
        }
    }

    #[test]
    fn the_tag_carries_the_version_and_the_content() {
        let name = image_name(&source("2.7.2", "aa"));
        assert!(name.starts_with("vaultquake/openbao:2.7.2-"), "{name}");
        assert_eq!(name, image_name(&source("2.7.2", "aa")));
        assert_ne!(name, image_name(&source("2.7.2", "bb")));
        assert!(!image_name(&source("1.20.0+ent", "aa")).contains('+'));
    }

    #[test]
    fn only_a_bare_name_gets_a_tag() {
        assert_eq!(with_tag("openbao/openbao"), "openbao/openbao:latest");
        for reference in ["a/b:1", "localhost:5000/a:1", "a@sha256:00"] {
            assert_eq!(with_tag(reference), reference);
        }
        assert_eq!(with_tag("localhost:5000/a"), "localhost:5000/a:latest");
    }
}
