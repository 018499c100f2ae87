//! The quick tier, together with the unit tests and `tests/mutants`: everything that works offline, and one
//! real leader kill. Nothing here needs root or Docker.

mod a_leader_kill;
mod architecture;
mod assess_command;
mod book;
mod check_command;
mod compose_files;
mod conformance_catalogue;
mod exit_codes;
mod fuzz_parser;
mod kube_check_command;
mod library;
mod messages;
mod packaging;
mod program;
mod report;
mod scenario_files;
mod server_config;
mod server_provision;
mod shipped;
mod stored_files;
mod traffic_command;
mod unwritten_output;
mod validate_command;
