//! `vaultquake rehearse`: an upgrade or a change on a copy of somebody's own cluster.
//!
//! The command checks everything that can be checked without a server. Then it starts itself again in a sandbox
//! without a network, where the copy is restored, upgraded and looked through. The keys go there through a pipe. When the
//! pipe closes, the sandbox ends, so nothing goes on after this command was killed.

pub(crate) mod accepted_differences;
mod blueprint;
mod command;
mod preflight;
mod sandbox_entrypoint;
mod sandbox_job;
mod sandbox_launcher;
mod seal;
mod upgrade;
mod write_report;

pub use blueprint::blueprint_of_snapshot;
pub use command::rehearse;
pub use sandbox_entrypoint::sandbox;
