//! Vaultquake tests whether a HashiCorp Vault or OpenBao cluster survives failures, and reports what held.
//!
//! This crate is the library and the command line. The crates below `crates/` are its inside, and promise nothing.

mod api;
pub mod cli;
mod released;

pub use api::*;
