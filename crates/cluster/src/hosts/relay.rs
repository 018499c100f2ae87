//! Serves the connections of one port, usually by joining each with one on the other side of the sandbox.

use super::host::Host;
use crate::machine::priority;
use crate::machine::tunnel::Stream;
use crate::tasks::spawn;
use std::io;
use std::net::{SocketAddr, TcpListener};
use std::sync::{Arc, LazyLock};
use tokio::io::{AsyncWriteExt, copy_bidirectional};
use tokio::net::TcpStream;
use tokio::runtime::{Builder, Runtime};
use tokio::task::JoinHandle;

/// Requests must not wait for a thread that has other work.
static RUNTIME: LazyLock<Runtime> = LazyLock::new(|| {
    let mut builder = Builder::new_multi_thread();
    builder.worker_threads(1).thread_name("relay").enable_all().on_thread_start(|| {
        priority::raise_thread_priority();
    });
    builder.build().expect("a thread can be started")
});

/// Dropping it refuses new connections. Open ones continue.
pub struct Relay {
    listener: TcpListener,
    accepting: JoinHandle<()>,
}

impl Relay {
    pub fn serving<F>(
        listener: TcpListener,
        serve: impl Fn(TcpStream) -> F + Send + 'static,
    ) -> io::Result<Self>
    where
        F: Future<Output = io::Result<()>> + Send + 'static,
    {
        listener.set_nonblocking(true)?;
        let _entered = RUNTIME.enter();
        let waiting = tokio::net::TcpListener::from_std(listener.try_clone()?)?;
        let accepting = spawn(async move {
            loop {
                match waiting.accept().await {
                    Ok((stream, _)) => {
                        let _ = stream.set_nodelay(true);
                        spawn(serve(stream));
                    }
                    Err(_) => tokio::time::sleep(std::time::Duration::from_millis(5)).await,
                }
            }
        });
        Ok(Self { listener, accepting })
    }

    /// A connection is reset if the one that `connect` opens for it fails.
    pub fn new<F, S>(listener: TcpListener, connect: impl Fn() -> F + Send + 'static) -> io::Result<Self>
    where
        F: Future<Output = io::Result<S>> + Send + 'static,
        S: Stream,
    {
        Self::serving(listener, move |mut accepted| {
            let connecting = connect();
            async move {
                let copied = async { copy_bidirectional(&mut accepted, &mut connecting.await?).await }.await;
                copied.map(drop).or_else(|_| accepted.set_zero_linger())
            }
        })
    }

    /// To a service that the run has started on this machine.
    pub fn outward(listener: TcpListener, to: SocketAddr) -> io::Result<Self> {
        Self::new(listener, move || async move {
            let stream = TcpStream::connect(to).await?;
            stream.set_nodelay(true).map(|()| stream)
        })
    }

    /// Connects to `to` as a client on `host` would. With `sends_proxy`, each connection begins with a PROXY
    /// header.
    pub fn via(
        listener: TcpListener,
        host: Arc<Host>,
        to: SocketAddr,
        sends_proxy: bool,
    ) -> io::Result<Self> {
        Self::new(listener, move || {
            let host = host.clone();
            async move {
                let mut stream = host.connect(to).await?;
                if sends_proxy {
                    let from = stream.local_addr()?;
                    let family = if to.is_ipv4() { "TCP4" } else { "TCP6" };
                    let header =
                        format!("PROXY {family} {} {} {} {}\r\n", from.ip(), to.ip(), from.port(), to.port());
                    stream.write_all(header.as_bytes()).await?;
                }
                Ok(stream)
            }
        })
    }
}

impl Drop for Relay {
    fn drop(&mut self) {
        self.accepting.abort();
        // A child that was just forked may still hold the socket.
        let _ = rustix::net::shutdown(&self.listener, rustix::net::Shutdown::Both);
    }
}
