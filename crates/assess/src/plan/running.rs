//! The drills that only a running cluster has: a takeover at its size, and a lost leader beside its dead
//! voters.
//!
//! They have its storage, timers and autopilot, and none of the user's files. So a filled store fits every
//! later assessment.

use super::choice::{Fault, at, healed_after, node, step};
use super::text::{BLUEPRINT, Writer, head, load, timeline};
use super::{Drill, file_name, storage};
use crate::events::describe;
use crate::sizes::Trial;
use crate::words::{capitalised, listed};
use std::collections::BTreeMap;
use vaultquake_inspect::intake::Event;
use vaultquake_inspect::intake::running::Record;
use vaultquake_inspect::twin::timing::{election_s, multiplier};
use vaultquake_model::{
    FaultKind, FileDifference, Fill, InvariantId, ObjectiveId, Route, Span, Step, Target, When, Workload,
};
use vaultquake_scenario::{Node, Notes, map};

/// The limit of a blueprint.
const NODES_MAX: usize = 9;
const BLUEPRINT_OF_VOTERS: &str = "all-voters.yaml";
const MULTIPLIER_MAX: u64 = 10;

/// A drill, with the keys that only this drill has.
type Planned = (Event, Fault, Node);

/// Adds their files to `files`.
pub fn drills(writer: &Writer, files: &mut Vec<(String, String)>) -> Vec<Drill> {
    let Some(record) = &writer.deployment.running else { return Vec::new() };
    let mut planned: Vec<_> =
        writer.setting.takeover.map(|trial| takeover(writer, trial)).into_iter().collect();
    let voters = record.voters().count();
    let living = record.living_voters();
    if record.is_raft() && living < voters && voters <= NODES_MAX && 2 * living > voters {
        files.push((BLUEPRINT_OF_VOTERS.to_owned(), writer.blueprint(voters as u8)));
        planned.push(dead_voters(writer, record, Event::DeadVoters));
        if record.failure_tolerance() == 0 && living > 2 {
            planned.push(dead_voters(writer, record, Event::DeadVotersRemoved));
        }
    }
    let add = |(event, fault, keys): Planned| {
        let blueprint = if event == Event::Takeover { BLUEPRINT } else { BLUEPRINT_OF_VOTERS };
        files.push((file_name(event), scenario(writer, event, &fault, blueprint, keys)));
        Drill { event, hold: fault.hold, first_host: 1 }
    };
    planned.into_iter().map(add).collect()
}

/// For a fault that needs Vaultquake's own ids or certificates.
pub fn without_files(writer: &Writer, event: Event, fault: &Fault) -> String {
    let keys = if event == Event::NodesReplaced { takes_over_within(fault.hold) } else { expecting(None) };
    scenario(writer, event, fault, writer.blueprint_of_voters(), keys)
}

fn expecting(objective: Option<ObjectiveId>) -> Node {
    let ids = [InvariantId::NoLostWrites.name()].into_iter().chain(objective.map(ObjectiveId::name));
    map! { "expect" => ids.collect::<Vec<_>>() }
}

fn takes_over_within(limit: Span) -> Node {
    let id = ObjectiveId::FailoverMttr;
    let objective = map! { "id" => id.name(), "target" => format!("< {} s", limit.0.as_secs()) };
    expecting(Some(id)).with("objectives", Node::List(vec![objective]))
}

/// `keys` are those in which these drills differ.
fn scenario(writer: &Writer, event: Event, fault: &Fault, blueprint: &str, keys: Node) -> String {
    let subject = capitalised(describe(event).subject);
    let summary = format!("{subject} leaves a cluster that serves, and loses no acknowledged write.");
    let mut file = head(event, &summary, blueprint).with("timeline", timeline(&fault.steps));
    file.merge(keys);
    let storage = storage(writer.deployment);
    if storage.is_raft() {
        let multiplier = multiplier(writer.deployment).min(MULTIPLIER_MAX);
        file.set("server", map! { "performance_multiplier" => multiplier });
    } else {
        file.merge(map! { "storage" => storage.name() });
    }
    file.set("autopilot", writer.autopilot(event));
    let writes = load(Workload::Kv2Write, &Route::Leader, 5.0, false);
    let of_fault = fault.load.map(|(workload, rate)| load(workload, &Route::Leader, rate, true));
    file.set("load", [writes].into_iter().chain(of_fault).collect());
    file.merge(writer.before(fault));
    file.set("recovery", map! { "within" => Span::from_secs(120), "hold" => Span::from_secs(4) });
    file.to_file(&Notes::default())
}

/// A kill of the leader, once the cluster has recovered.
fn leader_lost(at_s: u64, down_s: u64) -> Step {
    Step { when: When::Whole, ..at(healed_after(step(FaultKind::Kill, Target::Leader), down_s), at_s) }
}

fn takeover(writer: &Writer, trial: Trial) -> Planned {
    let Fill { leases, entities, mounts, .. } = trial.fill;
    let down_s = election_s(writer.deployment).max(15) + trial.loading_s();
    let kills = (0..trial.kills).map(|earlier| leader_lost(earlier * (down_s + 5), down_s));
    let fault = Fault::new(kills.collect(), trial.filling_s + trial.kills * (down_s + 5));
    let mut keys = map! { "nodes" => 3 };
    keys.set("fill", map! { "leases" => leases, "entities" => entities, "mounts" => mounts });
    keys.merge(expecting(Some(ObjectiveId::FailoverTakeover)));
    (Event::Takeover, fault, keys)
}

fn dead_voters(writer: &Writer, record: &Record, event: Event) -> Planned {
    let hold_s = election_s(writer.deployment) + 10;
    let dead = (record.living_voters() + 1..=record.voters().count()).zip(0..);
    let mut steps: Vec<_> =
        dead.map(|(number, at_s)| at(step(FaultKind::Kill, node(number as u64)), at_s)).collect();
    if event == Event::DeadVotersRemoved {
        steps.push(Step { when: When::Whole, ..at(step(FaultKind::RemovePeer, Target::Dead), 5) });
    }
    steps.push(leader_lost(8, hold_s));
    (event, Fault::new(steps, hold_s), takes_over_within(Span::from_secs(hold_s)))
}

/// What was not read of the cluster, by its cause.
pub fn differences(record: &Record) -> Vec<FileDifference> {
    let mut by_cause = BTreeMap::<_, Vec<&str>>::new();
    for unknown in &record.unknown {
        by_cause.entry((unknown.can_be_known, &*unknown.reason)).or_default().push(&unknown.path);
    }
    if record.voters().any(|voter| voter.is_alive.is_none()) {
        by_cause.insert((true, "the cluster's lists do not agree on it"), vec!["the health of every voter"]);
    }
    if record.size.leases.is_none() && by_cause.keys().all(|(can_be_known, _)| !can_be_known) {
        by_cause.insert((true, "the record lacks it"), vec!["the number of leases"]);
    }
    let difference = |((can_change_result, reason), paths): ((bool, &str), Vec<&str>)| {
        let done = format!("Nothing is known of {}, because {reason}.", listed(paths, "and"));
        FileDifference { can_change_result, ..FileDifference::minor(done, "what that would show") }
    };
    by_cause.into_iter().map(difference).collect()
}
