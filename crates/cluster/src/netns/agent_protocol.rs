//! The messages between the controller and an agent: one JSON value on each line, and one response to each
//! request.

use super::node_impairments::Part;
use serde::{Deserialize, Serialize};
use std::net::SocketAddr;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct RequestMessage {
    /// Increases with each request. The response has the same number, so that a late response is not taken
    /// for the next one.
    pub number: u64,
    pub request: Request,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Request {
    /// Make the network match this part of the map.
    Set(Part),
    /// Start to record the packets of a probe.
    ProbeListen { probe: u64 },
    /// Send probe packets. The response does not wait for them.
    ProbeSend { probe: u64, to: SocketAddr, packets: u32, every_ms: u64 },
    /// Return the packets of a probe that have arrived so far.
    ProbeSeen { probe: u64 },
    /// Return the agent's table as the kernel reports it.
    Show,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ResponseMessage {
    /// 0 for the message that an agent sends on its own when it is ready.
    pub number: u64,
    pub answer: Response,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Response {
    /// The table exists and is empty. `holds` is the means by which packets can be held back, or the reason
    /// why they cannot be.
    Ready {
        probe_port: u16,
        holds: Result<String, String>,
    },
    /// In force since `at_ns`, with `rules` rules as read back from the kernel.
    Set {
        at_ns: u64,
        rules: usize,
    },
    Listening,
    Sending,
    /// The times at which each packet was sent and received, on the monotonic clock.
    Seen {
        packets: Vec<(u64, u64)>,
    },
    Table(String),
    Failed(String),
}
