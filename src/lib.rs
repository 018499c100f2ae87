//! Vaultquake tests whether a HashiCorp Vault or OpenBao cluster survives failures. This library starts real
//! clusters and runs scenarios from your own Rust tests.
//!
//! | to | use |
//! |---|---|
//! | test your client against a failover | [`TestCluster`] |
//! | run a scenario | [`Run`] |
//! | open a saved run | [`Report`] |
//! | test a server against documented behaviour | [`Conformance`] |
//!
//! # Example
//!
#![doc = concat!("```no_run\n", include_str!("../examples/failover.rs"), "```")]
//!
//! # The parts
//!
//! A run writes a folder, the judge turns that folder into a result, and reports render the result. The
//! modules offer these steps one by one.
//!
//! | to | use |
//! |---|---|
//! | read a scenario, and see what it will do | [`scenario::load_scenario`], [`scenario::plan::describe`] |
//! | find or download a server | [`server::provision`] |
//! | run a scenario on nodes of your choice | [`runner::run`], on a [`runner::BackendChoice`] |
//! | describe a cluster that already runs | [`scenario::load_attach_file`] |
//! | judge a run folder | [`record::read_run`], [`analyse::judge`] |
//! | read `result.json` | [`model::RunResult`] |
//! | render a result | [`report::html`], [`report::junit()`] |
//! | compare two sets of runs | [`compare::compare`] |
//! | run chosen conformance cases | [`conformance::run`] |
//! | start the cluster of a blueprint | [`up::run`] |
//!
//! The paths on this page stay. Structs can gain fields and enums can gain variants, so match
//! [`model::FaultKind`], [`model::Workload`] and [`model::Event`] with `_`. The crates named `vaultquake-*`
//! are internal and can change.

pub mod cli;
mod library;

pub use library::parts::*;
pub use library::{Conformance, Error, Report, Role, Run, TestCluster};
