//! Carries out the commands about this machine: what it can run, what killed runs have left on it, and
//! clusters to experiment with.
//!
//! Internal: the library is the crate `vaultquake`.

pub mod cleanup;
pub mod compose;
pub mod doctor;
pub mod up;
