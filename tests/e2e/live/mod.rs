//! The harness on real servers, through the real program: what it leaves behind, how it ends, what it
//! reports, and whether it measures correctly. The tests are skipped if there is no server.

mod audit;
mod auto_unseal;
mod calendar;
mod change_gate;
mod clock;
pub mod copied;
mod copied_clients;
mod copied_seal;
mod damage;
mod disk;
mod library;
mod limits;
mod long_run;
mod measurement_accuracy;
mod members;
mod messages;
mod own_data;
mod power;
pub mod restore_drill;
mod reused;
mod rolling_upgrade;
mod runs;
mod saved;
mod secrets;
mod side_by_side;
mod signals;
mod storage_migration;
mod upgrade_gate;
mod validity;

use crate::group::Group;
use libtest_mimic::Trial;
use vaultquake_test_support::default_server;

/// They take long, and others show the main part of the same.
const WEEKLY: [&str; 20] = [
    "rolling_upgrade::passes_between_two_patch_releases",
    "copied_clients::learn_what_a_change_does_to_them",
    "long_run::rotates_and_reports",
    "measurement_accuracy::tells_multiplier_1_from_5",
    "own_data::a_filled_store_is_used_again",
    "long_run::restarts_a_node",
    "limits::a_change_of_leader",
    "limits::a_node_that_ignores_sigterm",
    "limits::a_quota_that_refuses_everything",
    "limits::a_node_that_stays_stopped",
    "copied_seal::reaches_its_kms_and_nothing_else",
    "copied::reaches_nothing_and_leaves_nothing",
    "reused::from_the_second_run_on",
    "measurement_accuracy::shows_a_stall_of_two_seconds",
    "validity::too_few_operations",
    "validity::an_aborted_run_does_not_stop_the_next",
    "signals::sigint_in_the_recovery_phase",
    "signals::sigint_twice",
    "side_by_side::share_the_machine_but_for_latency",
    "disk::full_in_the_steady_phase",
];

/// Tests that examine the same run of `runs` are either all here or none, because its folder ends with the
/// group.
const SHARING: &[&str] = &[
    "library::a_test_cluster_fails_over_and_leaves_nothing",
    "library::the_examples_with_a_test_cluster_pass",
    "copied_clients::send_their_requests_as_load",
    "change_gate::stops_a_break_and_lists_a_grant",
    "audit::values_written_down_as_they_are",
    "audit::entries_that_were_taken_away",
    "own_data::a_copy_has_the_data",
    "limits::a_quota_below_the_load",
    "secrets::stay_private_in_a_run_that_does_not",
    "secrets::stay_out_of_verbose_output",
    "validity::a_victim_that_is_dead_already",
    "validity::a_heal_before_the_failover",
    "signals::killed_in_the_fault_phase",
    "signals::sigterm_in_the_fault_phase",
    "calendar::proves_each_date",
    "calendar::can_guard_a_night",
    "damage::a_cut_store_is_repaired_and_a_flipped_bit_is_found",
    "damage::a_snapshot_that_replaces_the_damage_is_no_pass",
    "auto_unseal::a_sealed_node_is_restarted",
    "restore_drill::names_what_is_damaged",
    "restore_drill::passes_a_whole_backup",
    "storage_migration::tries_the_second_start",
    "storage_migration::passes_without_a_namespace",
    "members::a_dead_voter",
];

pub fn run_all(group: &mut Group) {
    // Runs wait for the machine anyway, and a test that searches files would disturb measurements.
    group.prefer_threads(1);
    let on_servers: [(&str, fn()); _] = [
        ("copied_clients::send_their_requests_as_load", copied_clients::send_their_requests_as_load),
        ("change_gate::stops_a_break_and_lists_a_grant", change_gate::stops_a_break_and_lists_a_grant),
        ("limits::a_quota_below_the_load", limits::a_quota_below_the_load_passes_and_is_named),
        ("limits::a_quota_that_refuses_everything", limits::a_quota_that_refuses_everything_does_not_pass),
        ("limits::a_node_that_stays_stopped", limits::a_node_that_stays_stopped_is_given_up),
        ("limits::a_node_that_ignores_sigterm", limits::a_node_that_ignores_sigterm_is_killed_and_comes_back),
        ("limits::a_change_of_leader", limits::a_change_of_leader_is_no_failure_of_conform),
        ("long_run::restarts_a_node", long_run::restarts_a_node_that_hangs_and_does_not_pass),
        ("long_run::rotates_and_reports", long_run::rotates_its_files_and_reports_meanwhile),
        ("audit::values_written_down_as_they_are", audit::values_written_down_as_they_are),
        ("audit::entries_that_were_taken_away", audit::entries_that_were_taken_away),
        ("auto_unseal::a_sealed_node_is_restarted", auto_unseal::a_sealed_node_is_restarted),
        ("copied::reaches_nothing_and_leaves_nothing", copied::reaches_nothing_and_leaves_nothing),
        (
            "copied_clients::learn_what_a_change_does_to_them",
            copied_clients::learn_what_a_change_does_to_them,
        ),
        ("copied_seal::reaches_its_kms_and_nothing_else", copied_seal::reaches_its_kms_and_nothing_else),
        ("own_data::a_copy_has_the_data", own_data::a_copy_has_the_data_and_reaches_nothing),
        (
            "own_data::a_filled_store_is_used_again",
            own_data::a_filled_store_is_counted_used_again_and_removed,
        ),
        ("rolling_upgrade::passes_between_two_patch_releases", rolling_upgrade::passes),
        ("reused::from_the_second_run_on", reused::from_the_second_run_on),
        ("secrets::stay_private_in_a_run_that_passes", secrets::stay_private_in_a_run_that_passes),
        ("secrets::stay_private_in_a_run_that_does_not", secrets::stay_private_in_a_run_that_does_not),
        ("secrets::stay_out_of_verbose_output", secrets::stay_out_of_verbose_output),
        ("secrets::planted_ones_are_found", secrets::planted_ones_are_found),
        ("saved::recheck_gives_the_same_bytes", saved::recheck_gives_the_same_bytes),
        ("measurement_accuracy::tells_multiplier_1_from_5", measurement_accuracy::tells_multiplier_1_from_5),
        (
            "measurement_accuracy::shows_a_stall_of_two_seconds",
            measurement_accuracy::shows_a_stall_of_two_seconds,
        ),
        ("validity::a_victim_that_is_dead_already", validity::a_victim_that_is_dead_already),
        ("validity::a_heal_before_the_failover", validity::a_heal_before_the_failover),
        ("validity::too_few_operations", validity::too_few_operations),
        ("validity::an_aborted_run_does_not_stop_the_next", validity::an_aborted_run_does_not_stop_the_next),
        ("signals::killed_in_the_fault_phase", signals::killed_in_the_fault_phase),
        ("signals::sigterm_in_the_fault_phase", signals::sigterm_in_the_fault_phase),
        ("signals::sigint_in_the_recovery_phase", signals::sigint_in_the_recovery_phase),
        ("signals::sigint_twice", signals::sigint_twice),
        ("signals::sigint_during_set_up", signals::sigint_during_set_up),
        ("signals::signalled_while_waiting_for_the_machine", signals::signalled_while_waiting),
        ("side_by_side::share_the_machine_but_for_latency", side_by_side::share_the_machine_but_for_latency),
        ("side_by_side::sigint_ends_all_of_them", side_by_side::sigint_ends_all_of_them),
        ("messages::machine_taken", messages::machine_taken),
        ("messages::a_server_that_exits_at_once", messages::a_server_that_exits_at_once),
        ("messages::an_out_folder_that_cannot_be", messages::an_out_folder_that_cannot_be),
    ];
    let on_servers = [
        &on_servers,
        calendar::TESTS,
        clock::TESTS,
        damage::TESTS,
        library::TESTS,
        restore_drill::TESTS,
        storage_migration::TESTS,
    ]
    .concat();
    let on_servers = on_servers.into_iter().map(|(name, test)| on_a_server(group, name, test));
    let on_disks: [(_, fn()); 2] = [
        ("disk::full_in_the_steady_phase", disk::full_in_the_steady_phase),
        ("disk::killed_while_a_node_has_no_room", disk::killed_while_a_node_has_no_room),
    ];
    let on_disks = on_disks.iter().chain(power::TESTS).map(|&(name, test)| {
        let prepare = || default_server().and_then(|_| disk::private_mounts());
        group.trial(name, prepare, move |()| {
            test();
            Ok(())
        })
    });
    let of_members = on_a_server(group, "members::a_dead_voter", members::a_dead_voter_costs_the_quorum);
    let trials = on_servers.chain(on_disks).chain([of_members]).collect();
    let weekly = [&WEEKLY, clock::WEEKLY, damage::WEEKLY, power::WEEKLY].concat();
    group.share_machine(upgrade_gate::trials(group));
    group.run_or_share(group.only_weekly(trials, &weekly), SHARING);
}

pub fn run_on_a_calm_machine(group: &mut Group) {
    let name = "rolling_upgrade::fails_if_the_new_version_cannot_lead";
    group.prefer_threads(1);
    group.run(vec![
        on_a_server(group, name, rolling_upgrade::fails),
        on_a_server(group, "library::the_example_runs_a_scenario", library::the_example_runs_a_scenario),
    ]);
}

fn on_a_server(group: &Group, name: &str, test: fn()) -> Trial {
    group.trial(name, default_server, move |_| {
        test();
        Ok(())
    })
}
