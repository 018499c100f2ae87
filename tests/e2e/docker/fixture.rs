//! Shared by the tests: their own view of the container engine, the image of the default server, and
//! containers that belong to others.

use crate::harness::wait_for;
use bollard::Docker;
use bollard::query_parameters::{ListContainersOptions, ListNetworksOptions, ListVolumesOptions};
use std::collections::BTreeSet;
use std::path::PathBuf;
use std::process::Command;
use std::time::Duration;
use vaultquake_cluster::server::ServerBinary;
use vaultquake_docker::engine::{Engine, Image, ImageSource, Owner};

pub fn block_on<T>(work: impl Future<Output = T>) -> T {
    tokio::runtime::Runtime::new().unwrap().block_on(work)
}

pub fn source(binary: &ServerBinary) -> ImageSource {
    ImageSource {
        product: binary.product.to_string(),
        version: binary.version.clone(),
        binary: binary.path.clone(),
        sha256: binary.sha256.clone(),
        program: binary.product.binary().to_owned(),
    }
}

pub async fn image(binary: &ServerBinary) -> Image {
    let engine = Engine::connect().await.unwrap();
    engine.build_image(&source(binary), &mut |line| eprintln!("{line}")).await.unwrap()
}

/// The owner of a test run; `directory` contains its lock file.
pub fn owner(directory: PathBuf) -> Owner {
    Owner { run_id: format!("{:06x}", rand::random_range(0..1u32 << 24)), lock: directory.join("lock") }
}

pub fn client() -> Docker {
    Docker::connect_with_defaults().unwrap()
}

/// All containers, volumes and networks, except those of other runs: other tests may be active.
pub async fn everything(but_of_runs_other_than: &str) -> BTreeSet<String> {
    let docker = client().negotiate_version().await.unwrap();
    let is_ours_or_theirs = |labels: Option<&String>| labels.is_none_or(|run| run == but_of_runs_other_than);
    let mut all = BTreeSet::new();
    let options = ListContainersOptions { all: true, ..ListContainersOptions::default() };
    for container in docker.list_containers(Some(options)).await.unwrap() {
        let labels = container.labels.unwrap_or_default();
        if is_ours_or_theirs(labels.get("vaultquake.run")) {
            all.insert(format!("container {}", container.names.unwrap_or_default().join(",")));
        }
    }
    for network in docker.list_networks(None::<ListNetworksOptions>).await.unwrap() {
        let labels = network.labels.unwrap_or_default();
        if is_ours_or_theirs(labels.get("vaultquake.run")) {
            all.insert(format!("network {}", network.name.unwrap_or_default()));
        }
    }
    let volumes = docker.list_volumes(None::<ListVolumesOptions>).await.unwrap().volumes;
    for volume in volumes.unwrap_or_default() {
        if is_ours_or_theirs(volume.labels.get("vaultquake.run")) {
            all.insert(format!("volume {}", volume.name));
        }
    }
    all
}

/// The objects of this run on the engine.
pub async fn of_run(run_id: &str) -> Vec<String> {
    let engine = Engine::connect().await.unwrap();
    let found = engine.find_ours(Some(run_id)).await.unwrap();
    found.into_iter().map(|ours| format!("{} {}", ours.kind, ours.name)).collect()
}

/// A server in development mode that another user started with Docker's own program, without Vaultquake's
/// configuration. Removed when dropped.
pub struct Theirs {
    container: String,
}

impl Theirs {
    pub fn start(image: &Image, options: &[&str]) -> Self {
        let server = ["server", "-dev", "-dev-no-store-token", "-dev-listen-address=0.0.0.0:8200"];
        let offline = ["--env=CHECKPOINT_DISABLE=1", "--env=AWS_EC2_METADATA_DISABLED=true"];
        let run = ["run", "--detach", "--env", "HOME=/tmp"].iter().chain(&offline).chain(options).copied();
        let container = docker(&run.chain([image.name.as_str()]).chain(server).collect::<Vec<_>>());
        let theirs = Self { container };
        wait_for("their server", Duration::from_secs(30), || {
            if docker(&["logs", &theirs.container]).contains("server started!") { Some(()) } else { None }
        });
        theirs
    }

    /// The address on this machine that leads to port 8200.
    pub fn address(&self) -> String {
        docker(&["port", &self.container, "8200"]).lines().next().unwrap_or_default().to_owned()
    }

    pub fn is_running(&self) -> bool {
        docker(&["inspect", "--format", "{{.State.Running}}", &self.container]) == "true"
    }
}

impl Drop for Theirs {
    fn drop(&mut self) {
        docker(&["rm", "--force", "--volumes", &self.container]);
    }
}

fn docker(arguments: &[&str]) -> String {
    let output = Command::new("docker").args(arguments).output().unwrap();
    assert!(output.status.success(), "docker {arguments:?}: {}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8_lossy(&output.stdout).trim().to_owned()
}
