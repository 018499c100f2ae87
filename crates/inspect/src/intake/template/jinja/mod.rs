//! Jinja as Ansible has it, on minijinja, for variables of which some are only known on the host.
//!
//! Each expression is evaluated by itself, so that one that fails or touches an unknown value spoils no
//! other.

mod filters;
mod instrument;
mod rendered;
mod run;
mod scope;
mod value;

pub(crate) use rendered::{Rendered, render};
pub(crate) use scope::{Layer, Scope, Variable};
pub(crate) use value::{Evaluated, Truth, guess, is_yes, unknown};
