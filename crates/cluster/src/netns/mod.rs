//! The network of one node, disturbed packet by packet inside its own network namespace.
//!
//! An agent (this program, as the hidden subcommand `link-agent`) runs in the namespace of each node. It has
//! its own table of nftables rules there, holds back packets that are to arrive later, and sends and counts
//! probe packets. It talks JSON lines with the [`Controller`]. No rule of the host or of another program is
//! read or changed.
//!
//! Knows nodes, addresses and links; nothing of servers, clusters or runs.
//!
//! * **Packets are lost or delayed at the receiver.** When a packet is dropped at its sender, the kernel
//!   tells the sender, who sends it again at once. No cable does that. Only a refusal (`reject`) is made at
//!   the sender, because the sender is meant to notice it. Clients have no agent, so packets from a node to
//!   its clients are dropped by the packet queue.
//! * **Peers and clients are distinguished by address alone.** Open connections are disturbed like new ones.
//! * **Delay and bandwidth use a packet queue (NFQUEUE), not netem.** Many kernels have no netem, and netem
//!   delays what leaves a host, not one direction of one link. Packets reach the queue by an nftables rule
//!   or, where the kernel lacks that, by the older target, written into the same table over netlink.
//! * **A link keeps its packets in order,** whatever the spread of their delay. A narrow link holds 250 ms
//!   worth of packets and drops the rest. A delay of 50 ms measured 50.3 ms (median; 55 ms at worst on a
//!   loaded machine), and a limit of 400 kB/s carried 386 kB/s of contents.
//! * **An agent heals by ending.** It removes its table at SIGTERM and when its input ends, as it does when
//!   the harness dies. After SIGKILL the table stays, and the next agent in that namespace replaces it first.
//! * **A restarted container has a new namespace.** It accepts packets from every node until its new agent
//!   has the map, about 150 ms after the engine reported its process. What it sends to others is blocked
//!   there all the while.

mod agent;
mod agent_connection;
mod agent_files;
mod agent_launcher;
mod agent_protocol;
mod controller;
mod delay_queue;
mod monotonic_clock;
pub(crate) mod netlink;
mod nfqueue_delay;
mod nfqueue_rule;
mod nft_command;
mod nft_rules;
mod node_impairments;
mod probes;
mod traffic_shaping;

pub use agent::main;
pub use agent_connection::{AgentLauncher, Pipe};
pub use agent_files::agent_files;
pub(crate) use agent_launcher::start as start_agent;
pub use agent_launcher::{NamespaceOf, try_agent};
pub use controller::{Controller, Effect, Member, NetnsError, Seen};
pub use nft_command::find_nft;
