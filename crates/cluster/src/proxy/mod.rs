//! TCP links with stable ports between the parties of a cluster, without any privilege: delay, spread,
//! bandwidth, black hole, reject, one way, heal.
//!
//! A proxy sees bytes and not packets, so it imitates what TCP makes of packets:
//!
//! * A black hole keeps what was read, in order, and delivers it after the heal, as retransmission would.
//!   Connections that one end closed during the cut are closed after the heal. The kernel accepts new
//!   connections into its backlog, which we cannot prevent. But no data moves on them until a handshake would
//!   have succeeded.
//! * When one direction is cut, the other carries [`WINDOW`] more bytes per connection, because no
//!   acknowledgement comes back. A new connection hangs, because a handshake needs both directions.
//! * A delay holds for the handshake too: the first bytes arrive one round trip and one way after the dial.
//! * Reject resets connections, old and new, whichever direction is rejected. A node that is down resets too,
//!   where packets would be refused.
//! * Memory is bounded: when [`QUEUE_MAX`] bytes wait in one direction of a connection, reading stops, and
//!   the sender meets a full window.
//!
//! Two things differ from a pulled cable. A dial into a black hole is accepted and then hangs, instead of
//! hanging in the handshake. A dial that still waits at the heal goes on at once, where the kernel would
//! repeat its handshake up to seconds later. Packet loss cannot be imitated and is refused.
//!
//! All links run in one thread at raised priority. A change of the network happens between two steps of that
//! thread, so it never holds on some links only.
//!
//! The kernel's socket table and the open files of the nodes show which node opened a connection. When they
//! cannot be read, the connection is refused, and no cut is reported.
//!
//! Probes do not involve the servers. They are records with their own times, sent through the same proxy to a
//! listener behind it. Like packets, they do not depend on the way back.

mod bandwidth_limit;
mod connection;
mod copy_bytes;
mod link_state;
mod listener;
mod peer_lookup;
mod probe;
#[cfg(test)]
mod tests;
mod thread;

pub use copy_bytes::{QUEUE_MAX, WINDOW};
pub use listener::Front;
pub use peer_lookup::{Dialers, NodePids};
pub use probe::ProbeResult;
pub use thread::{Applied, Proxy};
