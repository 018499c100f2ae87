//! The plan of an upgrade.
//!
//! 1. [`timeline`] has the steps, and an ordinary run takes them.
//! 2. `what_ran` reads from that run which of them succeeded, and what each cost.
//! 3. [`write_instructions`] writes only those down, in the commands of the team's platform.
//!
//! Each step is one command for Bash, which ends at its first failure. It begins with the checks that make it
//! safe, so a step that is pasted at the wrong time changes nothing.

mod advice;
pub(crate) mod platforms;
pub(crate) mod restore;
mod rollback;
pub(crate) mod script;
pub(crate) mod shell;
mod steps;
#[cfg(test)]
mod tests;
mod timeline;
mod what_ran;

pub use steps::{looks_nodes_up, write_instructions};
pub use timeline::timeline;
pub(crate) use what_ran::{add_what_ran, split_at_undo};
