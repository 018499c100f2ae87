//! Copies the output of a container into the node's log, across restarts of the container.

use crate::engine::Engine;
use futures_util::StreamExt;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tokio::task::JoinHandle;
use vaultquake_cluster::backend::log_file::append;

/// Copies the output of one container into one file.
pub struct LogCopy {
    engine: Engine,
    container: String,
    file: PathBuf,
    /// How many bytes of the container's output were copied. The file may have been shortened since.
    copied: Arc<AtomicUsize>,
    task: Mutex<Option<JoinHandle<()>>>,
}

/// The engine delivers the last output of an ended container at once.
const ENDS_WITHIN: Duration = Duration::from_secs(3);
const AGAIN_AFTER: Duration = Duration::from_millis(200);

impl LogCopy {
    pub fn new(engine: Engine, container: String, file: PathBuf) -> Self {
        Self { engine, container, file, copied: Arc::default(), task: Mutex::default() }
    }

    /// Must be called after each start of the container.
    pub async fn follow(&self) {
        self.finish().await;
        let engine = self.engine.clone();
        let container = self.container.clone();
        let file = self.file.clone();
        let copied = self.copied.clone();
        let task = tokio::spawn(async move {
            // The engine may close the connection while the container runs. It keeps all output, so nothing
            // is lost.
            loop {
                match copy(&engine, &container, &file, &copied).await {
                    Err(Broken::File) => return,
                    Ok(()) if !is_running(&engine, &container).await => return,
                    Ok(()) | Err(Broken::Engine) => tokio::time::sleep(AGAIN_AFTER).await,
                }
            }
        });
        *self.task.lock().unwrap() = Some(task);
    }

    /// Must be called after a container has ended and before another is created under the same name.
    pub async fn begin_anew(&self) {
        self.finish().await;
        self.copied.store(0, Ordering::Relaxed);
    }

    /// Waits until the last output of an ended container is in the file.
    pub async fn finish(&self) {
        let task = self.task.lock().unwrap().take();
        if let Some(mut task) = task
            && tokio::time::timeout(ENDS_WITHIN, &mut task).await.is_err()
        {
            task.abort();
        }
    }
}

impl Drop for LogCopy {
    fn drop(&mut self) {
        if let Ok(Some(task)) = self.task.get_mut().map(Option::take) {
            task.abort();
        }
    }
}

enum Broken {
    Engine,
    /// The file cannot be written. The journal is on the same disk and will report it.
    File,
}

/// Appends the output that the file does not contain yet. The engine always sends everything since the
/// container was created.
async fn copy(engine: &Engine, container: &str, file: &Path, copied: &AtomicUsize) -> Result<(), Broken> {
    append(file, b"").map_err(|_| Broken::File)?;
    let mut had = copied.load(Ordering::Relaxed);
    let mut output = engine.output(container, true);
    while let Some(chunk) = output.next().await {
        let chunk = chunk.map_err(|_| Broken::Engine)?;
        let new = &chunk[had.min(chunk.len())..];
        had -= chunk.len() - new.len();
        if !new.is_empty() {
            append(file, without_keys(new)).map_err(|_| Broken::File)?;
            copied.fetch_add(new.len(), Ordering::Relaxed);
        }
    }
    Ok(())
}

/// A team's entrypoint may start a development server or initialise one, and both print their keys. The
/// engine sends single lines.
fn without_keys(line: &[u8]) -> &[u8] {
    let is_secret = ["Root Token:", "Initial Root Token:", "Unseal Key", "Recovery Key"]
        .iter()
        .any(|label| line.starts_with(label.as_bytes()));
    if is_secret { b"(secret)\n" } else { line }
}

async fn is_running(engine: &Engine, container: &str) -> bool {
    engine.inspect_container(container).await.is_ok_and(|state| state.running)
}
