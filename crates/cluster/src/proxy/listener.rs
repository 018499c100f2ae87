//! A front: a stable port at which the proxy accepts connections for a party.

use super::connection::{Line, carry};
use super::link_state::Network;
use super::peer_lookup::Dialers;
use crate::tasks::spawn;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;
use tokio::net::{TcpListener, TcpStream};
use vaultquake_model::Party;

#[derive(Clone)]
pub struct Front {
    /// The address at which others reach the party.
    pub listen: SocketAddr,
    /// The party behind the front.
    pub party: Party,
    /// The address on which the party really listens.
    pub behind: SocketAddr,
    pub dialers: Dialers,
}

/// The wait after a failed accept, because no file descriptor was left or a dialler gave up. The next attempt
/// may succeed, but not at once.
const AFTER_ERROR: Duration = Duration::from_millis(5);

/// Stops listening when it is dropped, even if a child that was just forked still holds the socket.
pub struct Listener(pub TcpListener);

impl Drop for Listener {
    fn drop(&mut self) {
        let _ = rustix::net::shutdown(&self.0, rustix::net::Shutdown::Both);
    }
}

pub async fn serve(front: Front, listener: Listener, network: Arc<Network>) {
    loop {
        match listener.0.accept().await {
            Ok((stream, peer)) => {
                spawn(admit(front.clone(), network.clone(), stream, peer));
            }
            Err(_) => tokio::time::sleep(AFTER_ERROR).await,
        }
    }
}

async fn admit(front: Front, network: Arc<Network>, stream: TcpStream, peer: SocketAddr) {
    let probe = network.probes.lock().unwrap().get(&peer.port()).cloned();
    let to = front.party;
    let line = match probe {
        Some(probe) => Line { network, from: probe.from, to, behind: probe.behind, is_probe: true },
        None => match front.dialers.party(&network, peer, front.listen).await {
            Some(from) => Line { network, from, to, behind: front.behind, is_probe: false },
            None => {
                let _ = stream.set_zero_linger();
                return;
            }
        },
    };
    carry(line, stream).await;
}
