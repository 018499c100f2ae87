//! Keeps the file with the addresses of the pods up to date.

use crate::api::KubeApi;
use crate::pod_hosts_file::refresh;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

/// Pods get a new address when they are replaced.
const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// Keeps the addresses of the pods up to date until it is dropped.
pub struct AddressWatcher {
    ended: Arc<AtomicBool>,
}

impl AddressWatcher {
    pub fn start(api: KubeApi, file: &Path) -> std::io::Result<Self> {
        let ended = Arc::new(AtomicBool::new(false));
        let file = file.to_owned();
        let is_over = ended.clone();
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        std::thread::Builder::new().name("addresses".into()).spawn(move || {
            runtime.block_on(async {
                while !is_over.load(Ordering::Relaxed) {
                    // While the API is away, the last addresses are the best that anybody knows.
                    let _ = refresh(&api, &file).await;
                    tokio::time::sleep(POLL_INTERVAL).await;
                }
            });
        })?;
        Ok(Self { ended })
    }
}

impl Drop for AddressWatcher {
    fn drop(&mut self) {
        self.ended.store(true, Ordering::Relaxed);
    }
}
