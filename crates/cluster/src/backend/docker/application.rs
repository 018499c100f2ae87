//! An application that is an image. It shares the network of this process, so its addresses are those of any
//! other.

use super::copy_log::LogCopy;
use super::node_image::open_to_any_user;
use super::nodes::DockerCluster;
use crate::docker::{Bind, ContainerPlan, DockerError, Engine, Extras};
use std::path::Path;
use std::sync::{Arc, OnceLock};
use std::time::Duration;
use tokio::sync::{Mutex, oneshot};
use vaultquake_model::error::Result;

const INSPECT_EVERY: Duration = Duration::from_millis(500);

/// It is removed with the cluster.
pub struct ApplicationContainer {
    engine: Engine,
    name: String,
    /// Locked while the container runs, so that a start waits for the end of the last one.
    log: Mutex<LogCopy>,
}

/// Dropping it kills the container.
pub struct StartedContainer {
    end: Arc<OnceLock<Result<i64, DockerError>>>,
    _kill: oneshot::Sender<()>,
}

impl DockerCluster {
    /// It may read `folder`, which gets its output as `log`. Without `arguments` it has those of its image.
    pub async fn create_application(
        &self,
        id: &str,
        image: &str,
        arguments: Vec<String>,
        env: Vec<String>,
        folder: &Path,
    ) -> Result<ApplicationContainer> {
        let engine = self.engine.clone();
        let name = self.owner.name(&format!("app-{id}"));

        let config = engine.image_config(image).await?;
        let plan = ContainerPlan {
            name: name.clone(),
            image: image.to_owned(),
            command: [config.entrypoint, if arguments.is_empty() { config.command } else { arguments }]
                .concat(),
            user: config.user,
            working_dir: None,
            env,
            binds: vec![Bind { path: folder.to_owned(), read_only: true }],
            network: None,
        };
        open_to_any_user(folder)?;
        self.made.about_to_make(&self.owner.run_id, "container", &name)?;
        engine.create_with(&self.owner, &plan, Extras { has_our_network: true, ..Extras::default() }).await?;
        let log = LogCopy::new(engine.clone(), name.clone(), folder.join("log")).into();
        Ok(ApplicationContainer { engine, name, log })
    }
}

impl ApplicationContainer {
    pub fn start(self: &Arc<Self>) -> StartedContainer {
        let container = self.clone();
        let end = Arc::new(OnceLock::new());
        let (kill, killed) = oneshot::channel();
        let started = StartedContainer { end: end.clone(), _kill: kill };
        tokio::spawn(async move { drop(end.set(container.run(killed).await)) });
        started
    }

    async fn run(&self, mut killed: oneshot::Receiver<()>) -> Result<i64, DockerError> {
        let log = self.log.lock().await;
        self.engine.start_container(&self.name).await?;
        log.follow().await;
        loop {
            tokio::select! {
                _ = &mut killed, if !killed.is_terminated() => self.engine.signal_container(&self.name, "SIGKILL").await?,
                () = tokio::time::sleep(INSPECT_EVERY) => {}
            }
            let state = self.engine.inspect_container(&self.name).await?;
            if !state.running {
                log.finish().await;
                return Ok(state.exit_code);
            }
        }
    }
}

impl StartedContainer {
    /// Its exit code; `None` while it runs.
    pub fn ended(&self) -> Option<&Result<i64, DockerError>> {
        self.end.get()
    }
}
