//! One address for a test cluster, which stays valid when the leader changes.

use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::time::Duration;
use tokio::net::{TcpListener, TcpStream};
use vaultquake_cluster::backend::{Node, active_node};
use vaultquake_load::DedicatedRuntime;

/// Shorter than an election, because the client is meant to see the outage.
const LEADER_WITHIN: Duration = Duration::from_secs(1);

/// Passes each new connection to the leader, and closes it if there is none.
pub(super) struct Balancer {
    pub address: SocketAddr,
    /// A thread of its own, because the client under test may block the thread of the test.
    _thread: DedicatedRuntime,
}

impl Balancer {
    pub fn start(nodes: Vec<Node>) -> io::Result<Self> {
        let listener = std::net::TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?;
        listener.set_nonblocking(true)?;
        let address = listener.local_addr()?;
        let thread = DedicatedRuntime::in_background("balancer")?;
        thread.handle().spawn(async move {
            let listener = TcpListener::from_std(listener)?;
            while let Ok((client, _)) = listener.accept().await {
                tokio::spawn(pass_on(client, nodes.clone()));
            }
            io::Result::Ok(())
        });
        Ok(Self { address, _thread: thread })
    }
}

async fn pass_on(mut client: TcpStream, nodes: Vec<Node>) -> io::Result<()> {
    let leader = active_node(&nodes, LEADER_WITHIN).await.map_err(io::Error::other)?;
    let mut server = TcpStream::connect(leader.endpoint.address).await?;
    client.set_nodelay(true)?;
    server.set_nodelay(true)?;
    tokio::io::copy_bidirectional(&mut client, &mut server).await.map(drop)
}
