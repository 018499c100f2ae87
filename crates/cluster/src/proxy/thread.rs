//! The thread in which all proxies of a cluster run, and the functions to control it.

use super::link_state::Network;
use super::listener::{Front, Listener, serve};
use super::probe::{ProbeResult, probe};
use crate::machine::priority;
use std::collections::HashMap;
use std::io;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex};
use std::time::Instant;
use tokio::runtime::{Builder, Handle};
use tokio::sync::oneshot;
use tokio::task::JoinHandle;
use vaultquake_model::{LinkMap, Party};

/// All proxies of a cluster. Dropping this closes them.
pub struct Proxy {
    network: Arc<Network>,
    runtime: Handle,
    fronts: Mutex<HashMap<SocketAddr, JoinHandle<()>>>,
    stop: Option<oneshot::Sender<()>>,
    thread: Option<std::thread::JoinHandle<()>>,
}

/// The result of putting a map in force.
#[derive(Clone, Copy, Debug)]
pub struct Applied {
    /// The moment from which the map was in force on every link.
    pub at: Instant,
    /// The number of open connections that the map disturbs.
    pub disturbed: usize,
    /// The number of all open connections.
    pub open: usize,
}

impl Proxy {
    pub fn start() -> io::Result<Self> {
        let runtime = Builder::new_current_thread().enable_all().build()?;
        let handle = runtime.handle().clone();
        let (stop, stopped) = oneshot::channel();
        let thread = std::thread::Builder::new().name("proxy".into()).spawn(move || {
            priority::raise_thread_priority();
            let _ = runtime.block_on(stopped);
        })?;
        Ok(Self {
            network: Arc::default(),
            runtime: handle,
            fronts: Mutex::default(),
            stop: Some(stop),
            thread: Some(thread),
        })
    }

    /// Starts to listen for a party. Does nothing if its port is open already.
    ///
    /// # Errors
    /// Another program uses the port.
    pub fn open(&self, front: &Front) -> io::Result<()> {
        let mut fronts = self.fronts.lock().unwrap();
        if fronts.contains_key(&front.listen) {
            return Ok(());
        }
        let listener = std::net::TcpListener::bind(front.listen)?;
        listener.set_nonblocking(true)?;
        let _entered = self.runtime.enter();
        let listener = Listener(tokio::net::TcpListener::from_std(listener)?);
        let serving = self.runtime.spawn(serve(front.clone(), listener, self.network.clone()));
        fronts.insert(front.listen, serving);
        Ok(())
    }

    /// Refuses new connections from now on. Open ones continue.
    pub async fn close(&self, listen: SocketAddr) {
        let serving = self.fronts.lock().unwrap().remove(&listen);
        if let Some(serving) = serving {
            serving.abort();
            let _ = serving.await;
        }
    }

    /// Makes the network match `map`, on all links at once.
    ///
    /// # Errors
    /// The parties of some connection are not known, or the thread has ended.
    pub async fn set(&self, map: LinkMap) -> io::Result<Applied> {
        if let Some(error) = self.network.failure.lock().unwrap().clone() {
            return Err(io::Error::other(error));
        }
        let network = self.network.clone();
        // This runs in the same thread as the pumps, so none of them runs at the same time.
        let applied = self.runtime.spawn(async move {
            let (disturbed, open) = network.set(map);
            Applied { at: Instant::now(), disturbed, open }
        });
        applied.await.map_err(io::Error::other)
    }

    /// Sends a probe from one party to the other, through the front at `listen`.
    pub async fn probe(&self, from: &Party, to: &Party, listen: SocketAddr) -> io::Result<ProbeResult> {
        probe(&self.network, from, to, listen).await
    }
}

impl Drop for Proxy {
    fn drop(&mut self) {
        drop(self.stop.take());
        if let Some(thread) = self.thread.take() {
            let _ = thread.join();
        }
    }
}
