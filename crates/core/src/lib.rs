//! Carries out the commands of the core: runs, suites, shrinking and attach files. They reach the terminal
//! only through [`frontend`], and the other tools only through [`tools`]. [`cli`] reads the command line.
//!
//! Internal: the library is the crate `vaultquake`.

pub mod accept_file;
pub mod attach;
pub mod cli;
pub mod client_programs;
pub mod cluster_description;
mod cpu_throttling;
pub mod error;
pub mod execute_run;
pub mod exit;
pub mod extract_builtin;
pub mod file_records;
pub mod finish_folder;
pub mod frontend;
pub mod interrupts;
pub mod laboratory;
pub mod load_scenarios;
mod long_run_status;
pub mod options;
pub mod parallel_jobs;
pub mod progress_output;
pub mod remote_runner;
pub mod resolve_server;
mod resolve_twin;
pub mod run_end;
pub mod run_index;
pub mod run_scenarios;
pub mod runtime;
pub mod sandboxed_job;
pub mod schedule;
pub mod server_under_test;
pub mod shell;
pub mod show_plan;
pub mod shrink;
pub mod snapshot_sandbox;
pub mod storage;
pub mod suite;
pub mod tools;
pub mod twin_of_run;
pub mod unfinished_run;
pub mod upgrade_versions;
pub mod writable_folders;
pub mod write_reports;
