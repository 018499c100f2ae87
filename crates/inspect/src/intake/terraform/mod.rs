//! Turns the sources, plans and states of Terraform and OpenTofu into lists of resource instances.
//!
//! * **What no file decides stays unknown,** and still names the resources from which it comes.
//! * **A value that may be wrong carries the reason,** as does everything that is computed from it.
//! * **Nothing is run or fetched.** `hcl-edit` parses, and this module evaluates.

mod expression;
mod functions;
mod module;
pub(crate) mod objects;
mod providers;
mod roots;
mod shown;
mod stack;
mod strings;
mod syntax;
mod template;
#[cfg(test)]
mod tests;
mod text;
mod types;
mod value;

pub(crate) use module::plain_body;
pub(crate) use roots::stacks;
pub(crate) use stack::{REMOTE_MODULE, Resource, SHOW_COMMAND, Stack};
pub(crate) use syntax::File;
pub(crate) use template::render;
pub(crate) use text::UNKNOWN;
pub(crate) use value::{Uncertainty, Value};
