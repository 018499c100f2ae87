//! Carries out the commands of Vaultquake: runs, suites, shrinking, conformance, rehearsals and local
//! clusters. It reaches the terminal only through [`frontend`].
//!
//! Internal: the library is the crate `vaultquake`.

pub mod accept_file;
pub mod attach;
pub mod check_config;
pub mod check_deployment;
mod client_programs;
pub mod conform;
mod cpu_throttling;
pub mod doctor;
pub mod error;
mod execute_run;
pub mod exit;
pub mod extract_builtin;
pub mod file_records;
pub mod frontend;
pub mod interrupts;
pub mod laboratory;
pub mod load_scenarios;
pub mod local;
mod long_run_status;
pub mod options;
mod parallel_jobs;
pub mod progress_output;
pub mod rehearse;
pub mod remote_runner;
mod run_end;
pub mod run_index;
pub mod run_scenarios;
pub mod runner_container;
pub mod runtime;
mod sandboxed_job;
pub mod sarif;
pub mod schedule;
pub mod server_image;
pub mod server_under_test;
pub mod shell;
pub mod shrink;
pub mod storage;
pub mod suite;
pub mod traffic;
pub mod twin;
pub mod twin_of_run;
pub mod unfinished_run;
pub mod upgrade_versions;
pub mod validate;
pub mod writable_folders;
pub mod write_reports;
