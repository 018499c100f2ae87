//! Container images of servers: built from a binary, or an existing image that the user names.

use crate::Docker;
use crate::engine::{Engine, Image, ImageSource, Owner};
use vaultquake_cluster::machine::random_run_id;
use vaultquake_cluster::server::{Product, ServerBinary, ServerSpec, read_version};
use vaultquake_core::error::{CommandError, usage};
use vaultquake_core::options::ServerChoice;
use vaultquake_core::server_under_test::{ServerUnderTest, server_binary};
use vaultquake_model::Server;
use vaultquake_model::error::Result;
use vaultquake_run::runner::BackendChoice;

/// An image and the server that it contains.
pub struct ServerImage {
    pub image: Image,
    pub server: Server,
    /// Name of the server's program on the PATH of the image.
    pub program: String,
}

/// The server of `--server` as the docker backend runs it.
pub fn in_containers(
    choice: &ServerChoice,
    progress: &mut dyn FnMut(&str),
) -> Result<ServerUnderTest, CommandError> {
    let spec: ServerSpec = choice.server.parse().map_err(|error| usage(format!("--server: {error}")))?;
    let (image, overrides, program) = match &spec {
        ServerSpec::Image { reference } => {
            let image = image_named(reference, progress)?;
            let remark = format!("the server runs in the image {reference}, {}", image.image.id);
            (image, vec![remark], None)
        }
        _ => {
            let binary = server_binary(choice, progress)?;
            let overrides = vec![binary.provenance()];
            (image_of(&binary, progress)?, overrides, Some(binary.path))
        }
    };
    progress(&format!("{} {} in the image {}", image.server.product, image.server.version, image.image.name));
    // By its id: the name may refer to another image before the last run starts.
    let id = image.image.id;
    let here = program.clone();
    let backend = BackendChoice::Docker {
        image: id,
        program: image.program,
        upgrade_to: None,
        here,
        containers: &Docker,
    };
    Ok(ServerUnderTest::new(backend, image.server, overrides, program))
}

/// Why no container can be started, and how to change that.
pub fn lacks_engine() -> Option<String> {
    wait(async { Ok(Engine::connect().await?) }).err().map(|error| error.why)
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
    let image = wait(async { Ok(Engine::connect().await?.build_image(&source, progress).await?) })?;
    let server = Server { product: source.product, version: source.version };
    Ok(ServerImage { image, server, program })
}

/// Finds or pulls the image and asks it for the version of its server.
pub fn image_named(reference: &str, progress: &mut dyn FnMut(&str)) -> Result<ServerImage, CommandError> {
    wait(async {
        let engine = Engine::connect().await?;
        let image = engine.named_image(reference, progress).await?;
        let scratch = tempfile::tempdir()?;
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
        Err(format!(
            "the image {reference} contains no server: neither `{programs}` on its PATH reports a version"
        )
        .into())
    })
}

fn wait<T>(work: impl Future<Output = Result<T>>) -> Result<T, CommandError> {
    let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build();
    runtime.map_err(CommandError::setup)?.block_on(work).map_err(CommandError::setup)
}
