//! Carries out the commands of Vaultquake: runs, suites, shrinking, conformance, rehearsals and local clusters. It parses no
//! arguments, and reaches the terminal only through [`frontend`]. This crate is internal; the library is `vaultquake`.
//!
//! Internal: the library is the crate `vaultquake`.

pub mod attach;
mod client_programs;
pub mod conform;
pub mod console;
pub mod doctor;
pub mod error;
mod execute;
pub mod exit;
pub mod extract_builtin;
pub mod frontend;
pub mod interrupts;
mod jobs;
#[cfg(feature = "kubernetes")]
pub mod kubernetes;
mod load_scenarios;
pub mod local;
pub mod options;
mod preflight;
pub mod rehearse;
pub mod remote_runner;
pub mod run;
pub mod run_index;
pub mod runtime;
pub mod server_image;
pub mod server_under_test;
pub mod shell;
pub mod shrink;
pub mod suite;
mod upgrade_versions;
pub mod write_reports;
