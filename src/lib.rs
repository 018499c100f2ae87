//! Vaultquake tests whether a HashiCorp Vault or OpenBao cluster survives failures, and reports what held.
//!
//! The parts are the crates below `crates/`. This crate contains the command line and re-exports the others.

pub mod cli;
pub mod observe;

pub use vaultquake_client::vault;
pub use vaultquake_cluster::{bootstrap, cluster, docker, helper, laboratory, machine, netns, proxy, server};
pub use vaultquake_conformance::conformance;
pub use vaultquake_driver::local::{compose, up};
pub use vaultquake_inventory::{inventory, logs};
pub use vaultquake_judge::{analyse, check, compare, facts, sheet, slo};
pub use vaultquake_load as load;
pub use vaultquake_model::{input, model, record, secrecy};
pub use vaultquake_report::report;
pub use vaultquake_run::{cleaning, copied, fault, runner, watchdog};
pub use vaultquake_scenario::{scenario, soak};
