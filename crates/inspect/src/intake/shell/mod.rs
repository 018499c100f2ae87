//! Works out which commands a shell script would run and which files it would write. Nothing is executed.
//!
//! What the files do not decide stays in a word as a gap, such as [`UNKNOWN`]. A condition with a gap takes
//! both branches, and what happens in them is marked with its [`Certainty`].

mod command;
mod conditions;
mod files;
mod programs;
mod run;
mod state;
mod syntax;
#[cfg(test)]
mod tests;

pub(crate) use command::{Command, operands, option};
pub(crate) use files::{Text, is_script, stem};
pub(crate) use state::Shell;
pub(crate) use syntax::is_complete;
pub(crate) use vaultquake_input::shell::{
    Certainty, OUTPUT, UNKNOWN, Unset, Variables, file_name, has_gap, split,
};
