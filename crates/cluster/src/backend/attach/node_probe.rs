//! How an attached node reacts to a request: the evidence that a hook did what it says.

use crate::backend::Node;
use std::io;
use std::time::{Duration, Instant};
use vaultquake_client::{Failure, LoadClient, is_exhaustion, is_proxy_failure};

/// A node's reaction to one request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reaction {
    Responds,
    /// The node refuses the connection, or closes it at once.
    Refuses,
    /// The node accepts the connection but sends nothing before the deadline.
    Hangs,
    /// There is no response at all, not even to the connection attempt.
    Silent,
    /// The request could not be sent, so there is no evidence.
    Unknown,
}

impl Reaction {
    pub fn describe(self) -> &'static str {
        match self {
            Reaction::Responds => "answers",
            Reaction::Refuses => "refuses connections",
            Reaction::Hangs => "accepts connections but does not answer",
            Reaction::Silent => "does not accept connections",
            Reaction::Unknown => {
                "could not be asked, because this machine has no free socket, no usable TLS settings or no \
                 working proxy"
            }
        }
    }

    pub fn is_gone(self) -> bool {
        matches!(self, Reaction::Refuses | Reaction::Hangs | Reaction::Silent)
    }
}

pub const POLL_EVERY: Duration = Duration::from_millis(20);

/// Requests `sys/seal-status` over a new connection. Any status counts as a response.
pub async fn react(node: &Node, within: Duration) -> Reaction {
    match tokio::time::timeout(within, node.endpoint.connect()).await {
        Err(_) => return Reaction::Silent,
        Ok(Err(error)) if error.kind() == io::ErrorKind::ConnectionRefused => return Reaction::Refuses,
        Ok(Err(error)) if is_exhaustion(&error) || is_proxy_failure(&error) => return Reaction::Unknown,
        Ok(Err(_)) => return Reaction::Silent,
        Ok(Ok(_)) => {}
    }
    let Ok(client) = LoadClient::new(&node.endpoint) else { return Reaction::Unknown };
    match client.get("sys/seal-status", None, within).await {
        Ok(_) => Reaction::Responds,
        Err(Failure::Exhausted) => Reaction::Unknown,
        // The node accepted the first connection. What is missing is data on it, which may be the TLS
        // handshake.
        Err(Failure::ConnectTimeout | Failure::Timeout) => Reaction::Hangs,
        Err(Failure::ConnectRefused | Failure::Connect | Failure::Tls | Failure::Reset) => Reaction::Refuses,
    }
}

/// Repeats the request until the reaction `fits`, for `within` at most. Returns the last reaction.
pub async fn react_until(
    node: &Node,
    within: Duration,
    deadline: Duration,
    fits: impl Fn(Reaction) -> bool,
) -> Result<Reaction, Reaction> {
    let began = Instant::now();
    loop {
        let reaction = react(node, deadline).await;
        if fits(reaction) {
            return Ok(reaction);
        }
        if began.elapsed() >= within {
            return Err(reaction);
        }
        tokio::time::sleep(POLL_EVERY).await;
    }
}
