//! Turns a template of Jinja, Terraform, ERB, Go or a shell into a text that a server could get.
//!
//! * **Each line keeps its place.** A branch that is not taken leaves empty lines.
//! * **Nothing is run.** Variables come from the user's files. What they do not decide gets a stand-in, and
//!   is recorded.

pub(crate) mod jinja;
mod render;
mod stand_ins;
mod substitution;
pub(crate) mod terraform;
#[cfg(test)]
mod tests;
mod variables;

pub(crate) use render::render;
pub(crate) use stand_ins::{GAP, UNKNOWN};
pub(crate) use variables::{VariableFile, Variables, script_variables};
