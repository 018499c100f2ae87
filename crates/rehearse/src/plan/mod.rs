//! The plan of an upgrade.
//!
//! 1. [`timeline`] has the steps, and an ordinary run takes them.
//! 2. `what_ran` reads from that run which of them succeeded, and what each cost.
//! 3. [`write_instructions`] writes only those down, in the commands of the team's platform.
//!
//! Where a copy of the platform can be started, the module `platform` runs the steps of
//! [`expected_procedure`] on it, and the plan has those instead.
//!
//! Each step is one command for Bash, which ends at its first failure. It begins with the checks that make it
//! safe, so a step that is pasted at the wrong time changes nothing.

mod advice;
mod expected;
pub(crate) mod platforms;
mod proof;
pub(crate) mod restore;
mod rollback;
pub(crate) mod script;
mod set_up;
pub(crate) mod shell;
mod steps;
#[cfg(test)]
mod tests;
mod timeline;
mod what_ran;

pub use expected::expected_procedure;
pub use platforms::{FIND_SERVER, LONE_CONTAINER};
pub use set_up::{SetUp, set_up};
pub use steps::{instructions, looks_nodes_up, write_instructions};
pub use timeline::timeline;
pub(crate) use what_ran::{add_what_ran, split_at_undo};
