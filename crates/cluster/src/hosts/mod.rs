//! Hosts in a sandbox, on which programs find the names, addresses and paths of production.
//!
//! * **Each host has its own network namespace,** with one interface on a bridge. The bridge is in a
//!   namespace without any other interface, so no packet can leave. Every address counts as local, so any can
//!   be used without a router.
//! * **Each host has its own file system,** which is a folder of the run. It has only the programs that were
//!   installed, so a command of the user's files cannot be executed.
//! * **Vaultquake stays outside.** It gets sockets of a host from a child process, and a [`Relay`] joins one
//!   port inside with one on this machine's loopback.
//! * **Nothing has to be removed.** Namespaces and mounts end with the processes that use them.
//! * **No privilege is needed,** because everything belongs to a user namespace.

mod confine;
mod files;
mod host;
mod interfaces;
mod keeper;
mod network;
mod relay;
mod supervised;
#[cfg(test)]
mod tests;

pub use crate::machine::tunnel::Stream;
pub use files::{HostFiles, WORKING_FOLDER, inside};
pub use host::Host;
pub use network::{Network, lacks_namespaces};
pub use relay::Relay;
pub use supervised::Supervised;
