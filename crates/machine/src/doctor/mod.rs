//! `vaultquake doctor`: what this machine can run, and how to install what is missing.
//!
//! [`probe`] examines the machine, and [`diagnose`] judges the results without touching anything.

mod backend_abilities;
mod diagnose;
mod engine_limits;
mod probe;
mod render;

pub use backend_abilities::{AbilityRow, ability_table};
pub use diagnose::{Diagnosis, State, diagnose};
pub use probe::{Probes, probe};
pub use render::render;

use std::path::Path;
use vaultquake_cluster::machine::{lacks_loop_disks, process_clock};
use vaultquake_cluster::server::ProvisionOptions;
use vaultquake_core::client_programs::SearchPath;

/// Examines this machine. Takes about a second and changes nothing. `reports` is the folder for run folders.
pub fn examine(options: &ProvisionOptions, reports: &Path) -> Vec<Diagnosis> {
    let mut all = diagnose(&probe(options, reports));
    let position = all.iter().position(|seen| seen.name == "PostgreSQL").map_or(0, |index| index + 1);
    all.insert(position, diagnose::consul(vaultquake_cluster::services::find_consul()));
    let index = all.iter().position(|seen| seen.name == diagnose::PAUSING).map_or(0, |index| index + 1);
    all.insert(index, diagnose::hosts(vaultquake_cluster::hosts::lacks_namespaces()));
    all.insert(index + 1, diagnose::haproxy(SearchPath::of_this_machine().find("haproxy")));
    all.insert(index, diagnose::loop_disks(lacks_loop_disks()));
    if all.iter().any(|seen| seen.name == diagnose::DOCKER && seen.state == State::Works) {
        engine_limits::add(&mut all, index);
    }
    all.insert(index, diagnose::clock(diagnose::PROCESS_CLOCK, process_clock::unsupported()));
    all
}

/// 0 when the process backend can run, 3 when it cannot.
pub fn exit_code(diagnoses: &[Diagnosis]) -> u8 {
    let process = diagnoses.iter().find(|diagnosis| diagnosis.name == diagnose::PROCESS);
    match process {
        Some(Diagnosis { state: State::Works, .. }) => 0,
        _ => 3,
    }
}

#[cfg(test)]
#[cfg(target_os = "linux")]
mod tests {
    use super::*;

    #[test]
    fn examines_this_machine() {
        let folder = tempfile::tempdir().unwrap();
        let options = ProvisionOptions {
            cache: folder.path().join("not/there/yet"),
            ..ProvisionOptions::from_env().unwrap()
        };
        let seen = examine(&options, folder.path());
        let state = |name| seen.iter().find(|diagnosis| diagnosis.name == name).map(|found| found.state);
        for name in ["automatic cleanup", "pausing a process", "ports", "machine-wide lock"] {
            assert_eq!(state(name), Some(State::Works), "{name}: {}", render(&seen));
        }
        assert!(!options.cache.exists(), "the examination must change nothing");
    }
}
