//! The only ways into and out of a copied Compose project, whose networks have no address of this machine.
//!
//! Each is a container with this program, and carries connections over its standard input and output.
//!
//! * **In:** this machine names a service and a port, and the container connects to it.
//! * **Out:** the container accepts connections, and this machine passes all of them to the one KMS.

use crate::platform::seal::KMS_PORT;
use std::net::{Ipv4Addr, SocketAddr};
use std::os::fd::AsFd;
use std::process::{Command, Stdio};
use std::sync::Arc;
use tokio::io::{AsyncBufReadExt, AsyncReadExt, BufReader};
use tokio::net::unix::pipe;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::Mutex;
use vaultquake_cluster::machine::ChildProcess;
use vaultquake_cluster::machine::tunnel::{Tunnel, relay};
use vaultquake_model::error::Result;

/// The program in the container. It ends with its standard input.
pub fn serve(is_for_kms: bool) -> Result<()> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    runtime.block_on(async {
        let input = pipe::Receiver::from_owned_fd(std::io::stdin().as_fd().try_clone_to_owned()?)?;
        let output = pipe::Sender::from_owned_fd(std::io::stdout().as_fd().try_clone_to_owned()?)?;
        let mut tunnel = Tunnel::over(input, output);
        if !is_for_kms {
            while let Some(stream) = tunnel.accept().await {
                tokio::spawn(async move {
                    let mut stream = BufReader::new(stream);
                    let mut address = String::new();
                    stream.read_line(&mut address).await?;
                    relay(stream, connect(address.trim()).await?).await;
                    std::io::Result::Ok(())
                });
            }
            return Ok(());
        }
        let listener = TcpListener::bind((Ipv4Addr::UNSPECIFIED, KMS_PORT)).await?;
        loop {
            tokio::select! {
                accepted = listener.accept() => tunnel.open(accepted?.0).await,
                _ = tunnel.accept() => return Ok(()),
            }
        }
    })
}

async fn connect(address: impl tokio::net::ToSocketAddrs) -> std::io::Result<TcpStream> {
    let stream = TcpStream::connect(address).await?;
    stream.set_nodelay(true)?;
    Ok(stream)
}

/// The end on this machine. It must be started inside a runtime.
pub(crate) struct Gateway {
    _container: ChildProcess,
    tunnel: Arc<Mutex<Tunnel>>,
}

impl Gateway {
    /// `command` runs the container in the foreground.
    pub fn start(mut command: Command) -> Result<Self> {
        let (their_input, input) = std::io::pipe()?;
        let (output, their_output) = std::io::pipe()?;
        command.stdout(their_output).stderr(Stdio::null());
        let container = ChildProcess::spawn_with_descendants(command, their_input.into())?;
        let output = pipe::Receiver::from_owned_fd(output.into())?;
        let tunnel = Tunnel::over(output, pipe::Sender::from_owned_fd(input.into())?);
        Ok(Self { _container: container, tunnel: Arc::new(Mutex::new(tunnel)) })
    }

    /// Returns a loopback address of this machine that leads to `HOST:PORT` in the copy.
    pub async fn forward(&self, target: &str) -> Result<SocketAddr> {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await?;
        let address = listener.local_addr()?;
        let header = format!("{target}\n");
        let tunnel = self.tunnel.clone();
        tokio::spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                let _ = stream.set_nodelay(true);
                let (reader, writer) = stream.into_split();
                let reader = std::io::Cursor::new(header.clone()).chain(reader);
                tunnel.lock().await.open(tokio::io::join(reader, writer)).await;
            }
        });
        Ok(address)
    }

    /// Passes every connection from the copy to this address.
    pub fn lead_to(&self, kms: SocketAddr) {
        let tunnel = self.tunnel.clone();
        tokio::spawn(async move {
            let mut tunnel = tunnel.lock().await;
            while let Some(stream) = tunnel.accept().await {
                if let Ok(kms) = connect(kms).await {
                    tokio::spawn(relay(stream, kms));
                }
            }
        });
    }
}
