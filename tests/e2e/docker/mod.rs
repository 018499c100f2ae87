//! The docker backend on a real container engine: its image, its nodes, what it refuses, and that it leaves
//! nothing behind. The tests are skipped if no engine answers or there is no server.

mod cleaning;
mod clock;
mod cycles;
pub mod engine;
mod fixture;
mod image;
mod links;
mod nodes;
mod own_engine;
mod refused;
mod remote;
mod strain;

use crate::group::Group;
use engine::docker_engine;
use libtest_mimic::Trial;
use vaultquake_cluster::server::ServerBinary;
use vaultquake_test_support::default_server;

/// They take long, or others show the main part of the same.
const WEEKLY: [&str; 4] = [
    "strain::is_taken_away_and_given_back",
    "cycles::leave_the_machine_as_it_was",
    "own_engine::restarted_in_the_middle",
    "own_engine::with_a_full_disk",
];

pub fn run_all(group: &mut Group) {
    // The tests use the same engine, and runs wait for the machine anyway.
    group.prefer_threads(1);
    type Test = (&'static str, fn(&ServerBinary));
    let anybody: [Test; 14] = [
        ("image::has_the_same_id_whenever_it_is_made", image::has_the_same_id_whenever_it_is_made),
        ("image::starts_a_server_that_answers", image::starts_a_server_that_answers),
        ("image::says_by_name_which_server_it_holds", image::says_by_name_which_server_it_holds),
        ("nodes::are_killed_paused_stopped_and_started", nodes::are_killed_paused_stopped_and_started),
        ("links::leader_is_cut_off", links::leader_is_cut_off),
        ("links::leader_is_cut_off_from_beside", links::leader_is_cut_off_from_beside),
        ("refused::a_network_of_that_name", refused::a_network_of_that_name),
        ("refused::a_container_of_that_name", refused::a_container_of_that_name),
        ("refused::no_free_subnet", refused::no_free_subnet),
        ("refused::an_image_that_cannot_be_had", refused::an_image_that_cannot_be_had),
        ("refused::an_engine_that_does_not_answer", refused::an_engine_that_does_not_answer),
        ("cleaning::sigint_leaves_nothing", cleaning::sigint_leaves_nothing),
        ("cleaning::sigkill_leaves_nothing", cleaning::sigkill_leaves_nothing),
        ("cleaning::sigkill_leaves_what_clean_removes", cleaning::sigkill_leaves_what_clean_removes),
    ];
    let root: [Test; 2] = [
        ("strain::is_taken_away_and_given_back", strain::is_taken_away_and_given_back),
        ("cycles::leave_the_machine_as_it_was", cycles::leave_the_machine_as_it_was),
    ];
    let x86_64: [Test; 1] =
        [("image::starts_a_program_marked_to_lock_memory", image::starts_a_program_marked_to_lock_memory)];
    let own_engine: [Test; 3] = [
        ("remote::needs_only_the_api", remote::needs_only_the_api),
        ("own_engine::restarted_in_the_middle", own_engine::restarted_in_the_middle),
        ("own_engine::with_a_full_disk", own_engine::with_a_full_disk),
    ];
    type Need = fn() -> Result<(), vaultquake_test_support::Unmet>;
    let trial = |need: Need, (name, test): Test| -> Trial {
        let prepare = move || need().and_then(|()| docker_engine()).and_then(|()| default_server());
        group.trial(name, prepare, move |binary| {
            test(&binary);
            Ok(())
        })
    };
    let trials = anybody.into_iter().map(|test| trial(|| Ok(()), test));
    let trials = trials.chain(root.into_iter().map(|test| trial(strain::root, test)));
    let trials = trials.chain(x86_64.into_iter().map(|test| trial(image::x86_64, test)));
    let trials = trials.chain(own_engine.into_iter().map(|test| trial(own_engine::engine_program, test)));
    let trials = trials.chain([trial(
        clock::supported,
        ("clock::stays_wrong_across_a_restart", clock::stays_wrong_across_a_restart),
    )]);
    group.run(group.only_weekly(trials.collect(), &WEEKLY));
}
