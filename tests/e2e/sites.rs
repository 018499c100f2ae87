//! Sites on processes, hosts and containers. A busy machine only adds time, so the tests check that requests
//! take at least the round trips that lie on their way.

use crate::docker::engine::docker_engine;
use crate::group::Group;
use crate::harness::{Finished, Running, finish, place, result, vaultquake};
use crate::hosts::has_namespaces;
use crate::twin::team::Team;
use libtest_mimic::Failed;
use std::fs;
use vaultquake_model::{Sender, SiteLatency, SiteResults};

const ROUND_TRIP_US: u64 = 60_000;
const SITES: &str = "sites: { east: [n1, n2], west: [n3], round_trip: 60ms }\n";
const HEAD: &str = "name: sites\nsummary: Made by a test.\nblueprint: alphapulse\nwarm_up: 1s\nsteady: 3s\n\
                    recovery: { hold: 3s }\nexpect: [no-lost-writes]\n";

pub fn run_all(group: &mut Group) {
    let trials = vec![
        group.trial("have_clients_of_their_own", || Ok(()), |()| clients_in_two_sites()),
        group.trial("stay_apart_on_a_twin", has_namespaces, |()| on_hosts()),
        group.trial("stay_apart_when_a_container_restarts", docker_engine, |_| on_containers()),
    ];
    group.share_machine(trials);
}

/// The run must pass, and every round trip must have been reached before and after its faults.
fn results_of(running: Running) -> SiteResults {
    let Finished { ended, folder, .. } = finish(running);
    ended.expect_code(0);
    assert!(ended.all().contains("Round trips reached: east to west"), "{}", ended.all());
    let results = result(&folder).sites.unwrap();
    for distances in [&results.distances, &results.distances_at_end] {
        let senders: Vec<Sender> = distances.iter().map(|distance| distance.sender).collect();
        assert!(senders.contains(&Sender::Nodes) && senders.contains(&Sender::Clients), "{distances:?}");
        assert!(distances.iter().all(|distance| distance.reached_ms >= 60.0), "{distances:?}");
    }
    results
}

#[track_caller]
fn median_us(results: &SiteResults, load: &str, leader_site: &str) -> u64 {
    let is_wanted = |row: &&SiteLatency| {
        row.load == load && row.leader_site == leader_site && row.period == SiteLatency::WHOLE_RUN
    };
    results.latencies.iter().find(is_wanted).unwrap_or_else(|| panic!("{:#?}", results.latencies)).p50_us
}

fn clients_in_two_sites() -> Result<(), Failed> {
    let loads = "load:\n  - { workload: kv2.write, route: leader, rate: 5/s }\n  \
                 - { workload: kv2.read, route: n1, rate: 5/s }\n  \
                 - { workload: kv2.read, route: n1, rate: 5/s, from: west }\n";
    let timeline = "timeline:\n  - { at: 0s, isolate: west, heal_after: 2s }\n  \
                    - { at: 3s, when: whole, step-down: leader, to: west }\n";
    let text = format!("{HEAD}{SITES}{loads}{timeline}");
    let results = results_of(Running::scenario(&place("sites-of-clients"), &text));
    let near_read_us = median_us(&results, "kv2.read via n1", "east");
    let far_read_us = median_us(&results, "kv2.read from west via n1", "east");
    assert!(far_read_us >= ROUND_TRIP_US && far_read_us > near_read_us, "{near_read_us} and {far_read_us}");
    // One round trip leads to the leader, and one from there to its quorum.
    assert!(median_us(&results, "kv2.write via leader", "west") >= 2 * ROUND_TRIP_US);
    Ok(())
}

fn on_hosts() -> Result<(), Failed> {
    let team = Team::new("sites", "raft", "shamir");
    team.use_default_timing();
    team.add_haproxy("inter 500ms fall 4 rise 1");
    team.state("sites: { east: [kv1, kv2], west: [kv3], round_trip: 60ms, clients: west }\n");
    let rest = "load: [{ workload: kv2.write, route: leader, rate: 10/s }]\n\
                timeline: [{ at: 0s, kill: west, heal_after: 2s }]\n";
    team.write("scenario.yaml", &format!("{HEAD}{}{rest}", SITES.replace("60ms", "1ms")));
    let results = results_of(team.start(&["run", "scenario.yaml"]));
    assert!(median_us(&results, "kv2.write via service:balancer", "east") >= ROUND_TRIP_US);
    Ok(())
}

fn on_containers() -> Result<(), Failed> {
    let directory = place("sites-of-containers");
    let rest = "load: [{ workload: kv2.write, route: leader, rate: 10/s, from: west }]\n\
                timeline: [{ at: 0s, kill: n2, heal_after: 2s }]\n";
    let file = directory.join("scenario.yaml");
    fs::write(&file, format!("{HEAD}{SITES}{rest}"))?;
    let mut command = vaultquake();
    command.arg("run").arg(file).args(["--backend", "docker", "--out"]).arg(directory.join("out"));
    let results = results_of(Running::start(&directory, &mut command));
    assert!(median_us(&results, "kv2.write via leader", "east") >= ROUND_TRIP_US);
    Ok(())
}
