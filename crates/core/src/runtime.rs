//! The runtimes of commands that query servers, and of runs.

use std::sync::Arc;
use std::time::Instant;
use tokio::runtime::{Builder, Runtime};
use vaultquake_cluster::machine::priority;
use vaultquake_model::record::RunFolder;
use vaultquake_run::runner::{self, Progress, RunError, RunRequest, Stop};

#[derive(Debug, thiserror::Error)]
#[error("cannot start the runtime: {0}")]
pub struct RuntimeError(#[source] std::io::Error);

pub fn runtime() -> Result<Runtime, RuntimeError> {
    Builder::new_multi_thread().enable_all().build().map_err(RuntimeError)
}

/// `None` if a stop is requested before the work is done.
pub async fn until_stopped<T>(stop: &Stop, work: impl Future<Output = T>) -> Option<T> {
    tokio::select! {
        done = work => Some(done),
        () = stop.asked() => None,
    }
}

/// A run that has its folder, and has not begun.
pub struct PendingRun<'r> {
    pub request: RunRequest,
    pub folder: &'r RunFolder,
    /// The moment on the wall clock at which the run's own clock has its zero.
    pub started_at: jiff::Timestamp,
    pub zero: Instant,
    pub progress: Arc<dyn Progress>,
    pub stop: &'r Stop,
}

impl<'r> PendingRun<'r> {
    /// The clock of the run starts now.
    pub fn new(
        request: RunRequest,
        folder: &'r RunFolder,
        progress: Arc<dyn Progress>,
        stop: &'r Stop,
    ) -> Self {
        Self { request, folder, started_at: jiff::Timestamp::now(), zero: Instant::now(), progress, stop }
    }

    /// Runs it in this process, and returns when it has ended.
    pub fn run_here(self) -> Result<(), RunError> {
        let Self { request, folder, started_at, zero, progress, stop } = self;
        let runtime =
            Builder::new_multi_thread().enable_all().on_thread_start(priority::raise_thread_priority).build();
        let runtime = runtime.map_err(|error| RunError::SetUp(RuntimeError(error).to_string()))?;
        runtime
            .block_on(runner::run(request, folder.clone(), started_at, zero, progress, stop.clone()))
            .map(drop)
    }
}
