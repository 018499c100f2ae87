//! An async runtime on a single thread that nothing else uses. It is in this crate, so that its loop is
//! optimised.

use std::io;
use tokio::runtime::{Builder, Handle};
use tokio::sync::oneshot;
use vaultquake_cluster::machine::priority;

/// For tasks that send and time requests. Other tasks cannot delay them, and a request takes less processor
/// time, because no thread has to wake another. The tasks end when this is dropped.
pub struct DedicatedRuntime {
    handle: Handle,
    /// The thread waits until this is dropped.
    _end: oneshot::Sender<()>,
}

impl DedicatedRuntime {
    pub fn start(name: &str) -> io::Result<Self> {
        Self::prepared_by(name, || {
            priority::raise_thread_priority();
            // By default the kernel ends a sleep 50 µs late, which would count as latency.
            let _ = rustix::thread::set_current_timer_slack(Some(std::num::NonZeroU64::MIN));
        })
    }

    /// For tasks that time nothing, and so need no higher priority.
    pub fn in_background(name: &str) -> io::Result<Self> {
        Self::prepared_by(name, || {})
    }

    fn prepared_by(name: &str, prepare: fn()) -> io::Result<Self> {
        let runtime = Builder::new_current_thread().enable_all().build()?;
        let handle = runtime.handle().clone();
        let (end, ended) = oneshot::channel::<()>();
        std::thread::Builder::new().name(name.to_owned()).spawn(move || {
            prepare();
            let _ = runtime.block_on(ended);
        })?;
        Ok(Self { handle, _end: end })
    }

    pub fn handle(&self) -> &Handle {
        &self.handle
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn tasks_share_one_thread_and_end_with_it() {
        let thread = DedicatedRuntime::start("own").unwrap();
        let name = || std::thread::current().name().map(str::to_owned);
        let spawned = [(); 2].map(|()| thread.handle().spawn(async move { name() }));
        for task in spawned {
            assert_eq!(task.await.unwrap().as_deref(), Some("own"));
        }
        let endless = thread.handle().spawn(std::future::pending::<()>());
        drop(thread);
        assert!(endless.await.unwrap_err().is_cancelled());
    }
}
