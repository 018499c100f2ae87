//! Starts an isolated copy of a team's platform, and follows the steps of a plan on it.
//!
//! Upgrades break in images, entrypoints, mounts and sidecars, which a twin on processes replaces. So this
//! module runs the real `docker compose` or `helm` on the team's own files, and pastes the blocks of the page
//! into a real Bash.
//!
//! 1. [`compose`] or [`helm`] makes a [`Copy`] that cannot reach production, or says why there can be none.
//! 2. [`cluster`] turns its empty nodes into a cluster, with the team's snapshot if there is one.
//! 3. [`trial`] runs the upgrade and the rollback under the load of `clients`.
//! 4. The [`Workplace`] removes the copy. After a kill, its watchdog does.

mod attach;
mod clients;
pub mod cluster;
pub mod compose;
mod copy;
pub mod gateway;
pub mod helm;
mod log_cause;
mod program;
mod seal;
mod shell;
pub mod trial;
mod workplace;

pub use copy::{Copy, Entrance, Upgrade};
pub use seal::SealSubstitute;
pub use workplace::Workplace;
