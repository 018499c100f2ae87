//! An application that is an image. It shares the network of this process, so its addresses are those of any
//! other.

use super::copy_log::LogCopy;
use super::node_image::open_to_any_user;
use super::nodes::DockerCluster;
use crate::engine::{Bind, ContainerPlan, DockerError, Engine, Extras};
use std::sync::{Arc, OnceLock};
use std::time::Duration;
use tokio::sync::{Mutex, oneshot};
use vaultquake_cluster::backend::containers;
use vaultquake_cluster::backend::containers::ApplicationPlan;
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
struct StartedContainer {
    end: Arc<OnceLock<Result<i64, DockerError>>>,
    _kill: oneshot::Sender<()>,
}

impl DockerCluster {
    pub(crate) async fn create_application(&self, plan: ApplicationPlan<'_>) -> Result<ApplicationContainer> {
        let ApplicationPlan { id, image, arguments, env, folder, service_account } = plan;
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
        let extras = Extras { has_our_network: true, moved: service_account, ..Extras::default() };
        engine.create_with(&self.owner, &plan, extras).await?;
        let log = LogCopy::new(engine.clone(), name.clone(), folder.join("log")).into();
        Ok(ApplicationContainer { engine, name, log })
    }
}

impl containers::ApplicationContainer for ApplicationContainer {
    fn start(self: Arc<Self>) -> Box<dyn containers::StartedContainer> {
        let end = Arc::new(OnceLock::new());
        let (kill, killed) = oneshot::channel();
        let started = StartedContainer { end: end.clone(), _kill: kill };
        tokio::spawn(async move { drop(end.set(self.run(killed).await)) });
        Box::new(started)
    }
}

impl ApplicationContainer {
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

impl containers::StartedContainer for StartedContainer {
    fn ended(&self) -> Option<Result<i64>> {
        Some(self.end.get()?.as_ref().copied().map_err(|error| error.to_string().into()))
    }
}
