//! Container images of servers: built from a binary, or an existing image that the user names.

use crate::error::CommandError;
use vaultquake_cluster::docker::{DockerError, Engine, Image, ImageSource, Owner};
use vaultquake_cluster::machine::random_run_id;
use vaultquake_cluster::server::{Product, ServerBinary, read_version};
use vaultquake_model::Server;

/// An image and the server that it contains.
pub struct ServerImage {
    pub image: Image,
    pub server: Server,
    /// Name of the server's program on the PATH of the image.
    pub program: String,
}

impl From<DockerError> for CommandError {
    fn from(error: DockerError) -> Self {
        CommandError::setup(error)
    }
}

/// Builds the image of a binary, unless the engine already has it.
pub fn image_of(binary: &ServerBinary, progress: &mut dyn FnMut(&str)) -> Result<ServerImage, CommandError> {
    let program = binary.product.binary().to_owned();
    let source = ImageSource {
        product: binary.product.to_string(),
        version: binary.version.clone(),
        binary: binary.path.clone(),
        sha256: binary.sha256.clone(),
        program: program.clone(),
    };
    let image = wait(async {
        Engine::connect().await?.build_image(&source, progress).await.map_err(CommandError::from)
    })?;
    let server = Server { product: source.product, version: source.version };
    Ok(ServerImage { image, server, program })
}

/// Finds or pulls the image and asks it for the version of its server.
pub fn image_named(reference: &str, progress: &mut dyn FnMut(&str)) -> Result<ServerImage, CommandError> {
    wait(async {
        let engine = Engine::connect().await?;
        let image = engine.named_image(reference, progress).await?;
        let scratch = tempfile::tempdir().map_err(CommandError::setup)?;
        let run_id = random_run_id();
        // There is no run folder with a lock here. `clean` sees from the process id that this command is
        // alive.
        let owner = Owner { run_id, lock: scratch.path().join("lock") };
        for product in Product::ALL {
            let output = engine.ask_image(&owner, &image, product.binary(), "version").await?;
            if let Some((product, version)) = output.as_deref().and_then(read_version) {
                let server = Server { product: product.to_string(), version };
                return Ok(ServerImage { image, server, program: product.binary().to_owned() });
            }
        }
        let programs = Product::ALL.map(Product::binary).join("` nor `");
        Err(CommandError::setup(format!(
            "the image {reference} contains no server: neither `{programs}` on its PATH reports a version"
        )))
    })
}

fn wait<T>(work: impl Future<Output = Result<T, CommandError>>) -> Result<T, CommandError> {
    let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build();
    runtime.map_err(CommandError::setup)?.block_on(work)
}
