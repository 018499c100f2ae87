//! Finds out which node opened a connection: the one whose process holds the other end.

use super::link_state::Network;
use crate::machine::{blocking, sockets};
use std::io;
use std::net::{SocketAddr, SocketAddrV4};
use std::sync::Arc;
use std::time::Duration;
use vaultquake_model::{NodeId, Party};

/// Returns the process ids of the nodes that run at the moment.
pub type NodePids = Arc<dyn Fn() -> Vec<(NodeId, u32)> + Send + Sync>;

/// The parties that may connect to a front.
#[derive(Clone)]
pub enum Dialers {
    /// Every connection counts as one from a client.
    Clients,
    /// Connections from the processes of nodes are recognised. All others count as connections from clients.
    Nodes(NodePids),
}

/// The socket of the dialler exists before its connection does. Only our list of processes may be out of date
/// for a moment.
const TRIES: u32 = 4;
const FIRST_WAIT: Duration = Duration::from_millis(1);

impl Dialers {
    /// `None` if the dialler cannot be determined. The connection must not be carried then.
    pub async fn party(&self, network: &Network, peer: SocketAddr, local: SocketAddr) -> Option<Party> {
        let Dialers::Nodes(pids) = self else { return Some(Party::Clients) };
        let (SocketAddr::V4(peer), SocketAddr::V4(local)) = (peer, local) else {
            return Some(Party::Clients);
        };
        let mut failure = None;
        for attempt in 0..TRIES {
            if attempt > 0 {
                tokio::time::sleep(FIRST_WAIT * 2u32.pow(attempt)).await;
            }
            let pids = pids.clone();
            match blocking(move || node_of(peer, local, &pids())).await {
                Ok(Some(node)) => return Some(Party::Node(node)),
                Ok(None) => failure = None,
                // A process that is just ending shows no open files. The next list no longer contains it.
                Err(error) => failure = Some(error),
            }
        }
        match failure {
            None => Some(Party::Clients),
            Some(error) => {
                let reason = format!("cannot tell which node connected to {local}: {error}");
                *network.failure.lock().unwrap() = Some(reason);
                None
            }
        }
    }
}

fn node_of(peer: SocketAddrV4, local: SocketAddrV4, nodes: &[(NodeId, u32)]) -> io::Result<Option<NodeId>> {
    let pids: Vec<u32> = nodes.iter().map(|(_, pid)| *pid).collect();
    let holder = sockets::holder(peer, local, &pids)?;
    Ok(nodes.iter().find(|(_, pid)| Some(*pid) == holder).map(|(node, _)| node.clone()))
}
