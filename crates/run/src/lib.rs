//! Runs: faults, actions and observers beside the load, and undoing what a run did.
//!
//! Internal: the library is the crate `vaultquake`.

pub mod action;
pub mod cleanup;
mod client_path;
pub mod fault;
pub mod folder_secrets;
mod haproxy;
mod journalled_steps;
mod ledger;
mod log_errors;
mod monitoring;
pub mod observe;
mod pods;
mod redact;
pub mod runner;
pub mod site;
mod snapshot;
pub mod snapshot_copy;
pub mod store;
pub mod watchdog;
