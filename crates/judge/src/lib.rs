//! Judges run folders.
//!
//! Internal: the library is the crate `vaultquake`.

pub mod compare;
pub mod disruption;
pub mod facts;
mod growth;
mod history;
pub mod invariants;
pub mod night;
pub mod objectives;
pub mod verdict;
