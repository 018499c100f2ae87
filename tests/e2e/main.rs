//! The slow tier: the program on real servers, containers and network namespaces. `cargo e2e` runs it, and
//! `cargo e2e docker::` one group. A test that lacks a requirement is skipped with its name and the reason.

mod applications;
mod assess;
mod attach;
mod attached_vault;
mod client_files;
mod client_path;
mod compose;
mod config_check;
mod config_service;
mod conformance;
mod differences;
mod docker;
mod explore;
mod field;
mod following;
mod group;
mod harness;
mod hosted_balancer;
mod hosts;
#[cfg(feature = "kubernetes")]
mod kubernetes;
mod leaks;
mod links;
mod live;
mod netns;
mod night;
mod prometheus;
mod running_cluster;
mod scenarios;
mod scrape_jobs;
mod server_install;
mod sharing;
mod sites;
mod supervisor;
mod tools;
mod tutorial;
mod twin;
mod vault;

use group::Group;
use libtest_mimic::{Arguments, Trial};
use std::process::ExitCode;

type RunAll = fn(&mut Group);
type Groups = &'static [(&'static str, RunAll)];

/// They pass while something of the lowest priority fills the machine. Tests that share the machine start in
/// this order too, so the longest come first, and the heavy ones of `live` and `vault` are apart.
const BESIDE_A_BUILD: Groups = &[
    ("following", following::run_all),
    ("tools", tools::run_all),
    ("prometheus", prometheus::run_all),
    ("server_install", server_install::run_all),
    ("links", links::run_all),
    ("attach", attach::run_all),
    ("config_check", config_check::run_all),
    ("scenarios", scenarios::run_all),
    ("field", field::run_all),
    ("live", live::run_all),
    ("differences", differences::run_all),
    ("hosts", hosts::run_all),
    ("twin", twin::run_all),
    ("night", night::run_all),
    ("sites", sites::run_all),
    ("vault", vault::run_all),
    ("applications", applications::run_all),
    ("leaks", leaks::run_all),
    ("client_files", client_files::run_all),
    ("client_path", client_path::run_all),
    ("supervisor", supervisor::run_all),
    ("scrape_jobs", scrape_jobs::run_all),
    ("hosted_balancer", hosted_balancer::run_all),
    ("docker", docker::run_all),
    ("compose", compose::run_all),
    ("attached_vault", attached_vault::run_all),
    #[cfg(feature = "kubernetes")]
    ("chart_mends", kubernetes::chart_mends::run_all),
    #[cfg(feature = "kubernetes")]
    ("kubernetes", kubernetes::run_all),
];

/// They measure, fill the machine themselves, or expect a failure that a busy machine would excuse.
const ON_A_CALM_MACHINE: Groups = &[
    ("netns", netns::run_all),
    ("conformance", conformance::run_all),
    ("explore", explore::run_all),
    ("config_service", config_service::run_all),
    ("live", live::run_on_a_calm_machine),
    ("twin", twin::run_on_a_calm_machine),
    ("applications", applications::run_on_a_calm_machine),
    ("following", following::run_on_a_calm_machine),
    ("vault", vault::run_on_a_calm_machine),
];

/// `assess` starts a drill only while a third of the machine is free, so its tests share it only with each
/// other.
const ASSESSING: Groups = &[("running_cluster", running_cluster::run_all), ("assess", assess::run_all)];

fn main() -> ExitCode {
    // Some tests start this program again, in another role.
    let words: Vec<String> = std::env::args().skip(1).collect();
    if let Some(code) = attach::roles::play(&words).or_else(|| config_service::serve(&words)) {
        return code;
    }
    let arguments = Arguments::from_args();
    // The long tests include some that measure, in every group.
    if arguments.include_ignored || arguments.ignored {
        sharing::wait_for_build();
    }
    let mut failed = Vec::new();
    let mut sharing = run_groups(BESIDE_A_BUILD, &arguments, &mut failed);
    sharing::wait_for_build();
    sharing.extend(run_groups(ON_A_CALM_MACHINE, &arguments, &mut failed));
    let assessing = run_groups(ASSESSING, &arguments, &mut failed);
    for (trials, at_once) in [(assessing, 2), (sharing, sharing::AT_ONCE)] {
        let mut group = Group::new(group::SHARING, arguments.clone());
        group.run_side_by_side(trials, at_once);
        failed.extend(group.finish());
    }
    group::print_long_tests();
    if failed.is_empty() {
        return ExitCode::SUCCESS;
    }
    eprintln!("groups with failed tests: {}", failed.join(", "));
    ExitCode::FAILURE
}

/// Returns the tests that they have put aside to share the machine.
fn run_groups(groups: Groups, arguments: &Arguments, failed: &mut Vec<&str>) -> Vec<Trial> {
    let mut sharing = Vec::new();
    for (name, run_all) in groups {
        let mut group = Group::new(name, arguments.clone());
        run_all(&mut group);
        sharing.extend(group.take_sharing());
        failed.extend(group.finish());
    }
    sharing
}
