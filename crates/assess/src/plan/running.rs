//! The drills that only a running cluster has: a takeover at its size, and a lost leader beside its dead voters.
//!
//! They have its storage, timers and autopilot, and none of the user's files. So a filled store fits every later assessment.

use super::choice::Fault;
use super::faults::{election_s, multiplier};
use super::text::{Writer, entries};
use super::{Drill, file_name, storage};
use crate::events::describe;
use crate::sizes::Trial;
use crate::words::{capitalised, listed};
use std::collections::BTreeMap;
use vaultquake_intake::Event;
use vaultquake_intake::running::Record;
use vaultquake_model::{FileDifference, Fill, Span};

/// That of a blueprint.
const NODES_MAX: usize = 9;
const BLUEPRINT_OF_VOTERS: &str = "all-voters.yaml";
const MULTIPLIER_MAX: u64 = 10;

/// Adds their files to `files`.
pub fn drills(writer: &Writer, files: &mut Vec<(String, String)>) -> Vec<Drill> {
    let Some(record) = &writer.deployment.running else { return Vec::new() };
    let mut planned = Vec::from_iter(writer.setting.takeover.map(|trial| takeover(writer, trial)));
    let (voters, living) = (record.voters().count(), record.living_voters());
    if record.is_raft() && living < voters && voters <= NODES_MAX && 2 * living > voters {
        files.push((BLUEPRINT_OF_VOTERS.to_owned(), writer.blueprint(voters as u8)));
        planned.push(dead_voters(writer, record, Event::DeadVoters));
        if record.failure_tolerance() == 0 && living > 2 {
            planned.push(dead_voters(writer, record, Event::DeadVotersRemoved));
        }
    }
    let (drills, keys): (Vec<Drill>, Vec<String>) = planned.into_iter().unzip();
    files.extend(
        drills
            .iter()
            .zip(keys)
            .map(|(drill, keys)| (file_name(drill.event), scenario(writer, drill.event, &keys, ""))),
    );
    drills
}

/// For a fault that needs Vaultquake's own ids or certificates.
pub fn without_files(writer: &Writer, event: Event, fault: &Fault) -> String {
    let timeline = entries("timeline", fault.steps.clone());
    let load = fault.load.map(|(workload, rate)| {
        format!(", {{ workload: {}, route: leader, rate: {rate}/s, connections: fresh }}", workload.name())
    });
    let mut keys = format!("blueprint: ./blueprint.yaml\n{timeline}");
    if event == Event::NodesReplaced {
        keys +=
            &format!("objectives: [{{ id: failover.mttr, target: \"< {} s\" }}]\n", fault.hold.0.as_secs());
        keys += "expect: [no-lost-writes, failover.mttr]\n";
    } else {
        keys += "expect: [no-lost-writes]\n";
    }
    scenario(writer, event, &keys, &load.unwrap_or_default())
}

fn scenario(writer: &Writer, event: Event, keys: &str, more_load: &str) -> String {
    let storage = storage(writer.deployment);
    let server = if storage.is_raft() {
        format!("server: {{ performance_multiplier: {} }}", multiplier(writer.deployment).min(MULTIPLIER_MAX))
    } else {
        format!("storage: {}", storage.name())
    };
    format!(
        "name: {}\nsummary: {} leaves a cluster that serves, and loses no acknowledged \
         write.\n{keys}{server}\n{}load: [{{ workload: kv2.write, route: leader, rate: 5/s \
         }}{more_load}]\nwarm_up: 2s\nsteady: 5s\nrecovery: {{ within: 2m, hold: 4s }}\n",
        event.name(),
        capitalised(describe(event).subject),
        writer.autopilot(event)
    )
}

fn takeover(writer: &Writer, trial: Trial) -> (Drill, String) {
    let Fill { leases, entities, mounts, .. } = trial.fill;
    let down_s = election_s(writer.deployment).max(15) + trial.loading_s();
    let kills = (0..trial.kills).map(|earlier| {
        format!(
            "  - {{ at: {}s, kill: leader, heal_after: {down_s}s, when: whole }}\n",
            earlier * (down_s + 5)
        )
    });
    let keys = format!(
        "blueprint: ./blueprint.yaml\nnodes: 3\nfill: {{ leases: {leases}, entities: {entities}, mounts: \
         {mounts} }}\ntimeline:\n{}expect: [no-lost-writes, failover.takeover]\n",
        String::from_iter(kills)
    );
    (
        Drill {
            event: Event::Takeover,
            hold: Span::from_secs(trial.filling_s + trial.kills * (down_s + 5)),
            first_host: 1,
        },
        keys,
    )
}

fn dead_voters(writer: &Writer, record: &Record, event: Event) -> (Drill, String) {
    let hold_s = election_s(writer.deployment) + 10;
    let dead = (record.living_voters() + 1..=record.voters().count()).zip(0..);
    let deaths =
        String::from_iter(dead.map(|(number, at)| format!("  - {{ at: {at}s, kill: n{number} }}\n")));
    let removal = if event == Event::DeadVotersRemoved {
        "  - { at: 5s, remove-peer: dead, when: whole }\n"
    } else {
        ""
    };
    let keys = format!(
        "blueprint: ./{BLUEPRINT_OF_VOTERS}\nobjectives: [{{ id: failover.mttr, target: \"< {hold_s} s\" \
         }}]\ntimeline:\n{deaths}{removal}  - {{ at: 8s, kill: leader, heal_after: {hold_s}s, when: whole \
         }}\nexpect: [no-lost-writes, failover.mttr]\n"
    );
    (Drill { event, hold: Span::from_secs(hold_s), first_host: 1 }, keys)
}

/// What was not read of the cluster, by its cause.
pub fn differences(record: &Record) -> Vec<FileDifference> {
    let mut by_cause = BTreeMap::<_, Vec<&str>>::new();
    for unknown in &record.unknown {
        by_cause.entry((unknown.can_be_known, &*unknown.why)).or_default().push(&unknown.path);
    }
    if record.voters().any(|voter| voter.is_alive.is_none()) {
        by_cause.insert((true, "the cluster's lists do not agree on it"), vec!["the health of every voter"]);
    }
    if record.size.leases.is_none() && by_cause.keys().all(|(can_be_known, _)| !can_be_known) {
        by_cause.insert((true, "the record lacks it"), vec!["the number of leases"]);
    }
    let difference = |((can_change_result, why), paths): ((bool, &str), Vec<&str>)| {
        let done = format!("Nothing is known of {}, because {why}.", listed(paths, "and"));
        FileDifference { can_change_result, ..FileDifference::minor(done, "what that would show") }
    };
    by_cause.into_iter().map(difference).collect()
}
