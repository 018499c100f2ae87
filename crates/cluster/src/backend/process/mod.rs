//! Nodes as child processes on loopback: no privilege, no daemon, runs anywhere.
//!
//! Scenarios that disturb the network have a TCP proxy in front of the nodes' ports, and nodes advertise the
//! ports of the proxies. In all other scenarios there is nothing between the nodes.
//!
//! With the files of a user, the processes run on [hosts](crate::hosts), and packet rules disturb their
//! links.

mod child;
mod link_proxies;
mod nodes;
mod on_host;
mod slot;

pub use super::capabilities::CANNOT_LOSE;
pub use child::{spawn_server, spawn_server_with_run, spawn_server_without_network};
pub use nodes::{ProcessCluster, ProcessOptions, StartGuard};
pub use on_host::{HostedNode, Launch};
