//! Vaultquake tests whether a HashiCorp Vault or OpenBao cluster survives failures, and reports what held.
//!
//! A run writes a folder, the judge turns that folder into a result, and reports render the result.
//!
//! | to | use |
//! |---|---|
//! | read a scenario, and see what it will do | [`scenario::load_scenario`], [`scenario::plan::describe`] |
//! | find or download a server | [`server::provision`] |
//! | run a scenario | [`runner::run`], on a [`runner::BackendChoice`] |
//! | describe a cluster that already runs | [`scenario::load_attach_file`] |
//! | judge a run folder | [`record::read_run`], [`analyse::judge`] |
//! | read `result.json` | [`model::RunResult`] |
//! | render a result | [`report::html`], [`report::junit`] |
//! | compare two sets of runs | [`compare::compare`] |
//! | test a server against documented behaviour | [`conformance::run`] |
//! | start a cluster for your own tests | [`up::run`] |
//!
//! The other modules are the parts of these. Every path and signature stays, and no struct gains a field.
//! Only the catalogues [`model::FaultKind`], [`model::Workload`] and [`model::Event`] grow, so match them
//! with `_`. The crates named `vaultquake-*` are internal and promise nothing.
//!
//! # Example
//!
#![doc = concat!("```no_run\n", include_str!("../examples/run-scenario.rs"), "```")]

mod api;
pub mod cli;
mod released;

pub use api::*;
