//! Seeded properties on saved real runs that pass: whatever happens without a cause, and whatever evidence is
//! lost, the run no longer passes.

use crate::catalogue::mutants;
use crate::monotonic::{check, phase_start_ms};
use crate::saved;
use libtest_mimic::{Failed, Trial};
use proptest::prelude::*;
use proptest::sample::{Index, select};
use vaultquake_judge::verdict::judge;
use vaultquake_model::record::SavedRun;
use vaultquake_model::{Entry, ErrorKind, Event, NodeId, Operation, Outcome, Phase, Role, Verdict};

/// A load tolerates one failure less.
const FAILURES_MIN: usize = 3;

type Edit = fn(&mut SavedRun, &Choice) -> bool;

pub fn trials() -> Vec<Trial> {
    let edits: [(&str, Edit); 5] = [
        ("errors_outside_any_fault", add_errors),
        ("a_frozen_node", freeze_a_node),
        ("an_election", add_an_election),
        ("a_node_that_goes_down", take_a_node_down),
        ("missing_evidence", remove_evidence),
    ];
    let trial =
        |(name, edit)| Trial::test(format!("accounted::no_pass_with_{name}"), move || never_passes(edit));
    edits.map(trial).into()
}

/// The random choices of an edit.
#[derive(Clone, Debug)]
struct Choice {
    what: Index,
    when: Index,
    status: u16,
}

/// `edit` returns whether the run has anything to apply it to.
fn never_passes(edit: Edit) -> Result<(), Failed> {
    let clean = mutants().map(|mutant| mutant.name).filter(|name| name.starts_with("clean-"));
    let clean = clean.map(|name| Ok((name, judge(&saved::read(name)?).verdict)));
    let clean: Vec<_> = clean.collect::<Result<_, Failed>>()?;
    let passing: Vec<_> =
        clean.iter().filter(|(_, verdict)| *verdict == Verdict::Pass).map(|it| it.0).collect();
    assert!(passing.len() * 2 > clean.len(), "{clean:?}");
    let choices = (any::<Index>(), any::<Index>(), select(vec![400, 403, 404, 429, 500, 503]));
    let choices = choices.prop_map(|(what, when, status)| Choice { what, when, status });
    check((select(passing), choices), |(name, choice)| {
        let mut run = saved::read(name).expect("the saved run can be read");
        prop_assume!(edit(&mut run, &choice));
        prop_assert_ne!(judge(&run).verdict, Verdict::Pass);
        Ok(())
    })
}

/// From the end of the warm-up until the first fault or action, or until the end of the load.
fn undisturbed_ms(run: &SavedRun) -> std::ops::Range<f64> {
    let is_end = |event: &Event| {
        matches!(
            event,
            Event::FaultRequested { .. }
                | Event::ActionRequested { .. }
                | Event::Phase { phase: Phase::Collect }
        )
    };
    let end = run.journal.iter().find(|entry| is_end(&entry.event)).expect("a run that passes has an end");
    phase_start_ms(run, Phase::Steady)..end.t_ms
}

/// Some requests of one load, one after the other.
fn add_errors(run: &mut SavedRun, choice: &Choice) -> bool {
    let time = undisturbed_ms(run);
    let load = Some(choice.what.index(run.info.scenario.load.len()) as u16);
    let is_candidate = |op: &Operation| {
        op.load == load && op.is_ok() && time.contains(&op.due_ms()) && time.contains(&op.done_ms())
    };
    let mut candidates: Vec<_> = run.history.iter_mut().filter(|op| is_candidate(op)).collect();
    let Some(last_start) = candidates.len().checked_sub(FAILURES_MIN) else { return false };
    for op in &mut candidates[choice.when.index(last_start + 1)..][..FAILURES_MIN] {
        op.outcome = Outcome::Unknown;
        op.error = Some(ErrorKind::Status);
        op.status = Some(choice.status);
        op.version = None;
        op.digest.take_if(|_digest| op.op.reads_a_secret());
    }
    true
}

/// The node responds to no request of the load in the steady phase.
fn freeze_a_node(run: &mut SavedRun, choice: &Choice) -> bool {
    let time = undisturbed_ms(run);
    let node = Some(choice.what.get(&run.info.nodes).id.clone());
    let mut hit_by_load = vec![0; run.info.scenario.load.len()];
    for op in run.history.iter_mut().filter(|op| op.node == node && time.contains(&op.due_ms())) {
        let Some(load) = op.load.filter(|_load| time.contains(&op.done_ms())) else { continue };
        hit_by_load[usize::from(load)] += 1;
        op.outcome = Outcome::Unknown;
        op.error = Some(ErrorKind::Timeout);
        op.status = None;
        op.version = None;
        op.digest.take_if(|_digest| op.op.reads_a_secret());
    }
    hit_by_load.into_iter().any(|hit| hit >= FAILURES_MIN)
}

/// A moment without a disturbance, at least `margin_ms` before the next one.
fn moment_ms(run: &SavedRun, choice: &Choice, margin_ms: f64) -> Option<f64> {
    let time = undisturbed_ms(run);
    let choices = (time.end - time.start - margin_ms) as usize;
    (choices > 0).then(|| time.start + choice.when.index(choices) as f64)
}

fn role_at(run: &SavedRun, wanted: &NodeId, t_ms: f64) -> Option<Role> {
    run.journal.iter().rev().find_map(|entry| match &entry.event {
        Event::Role { node, role, .. } if node == wanted && entry.t_ms <= t_ms => Some(*role),
        _ => None,
    })
}

fn set_role(run: &mut SavedRun, node: &NodeId, role: Role, t_ms: f64) {
    let event = Event::Role { node: node.clone(), role, previous_ms: t_ms - 1.0 };
    let place = run.journal.partition_point(|entry| entry.t_ms < t_ms);
    run.journal.insert(place, Entry { t_ms, event });
}

/// The leader steps down for a moment, and is elected again. No request fails.
fn add_an_election(run: &mut SavedRun, choice: &Choice) -> bool {
    let Some(t_ms) = moment_ms(run, choice, 100.0) else { return false };
    let mut nodes = run.info.nodes.iter().map(|node| node.id.clone());
    let Some(leader) = nodes.find(|node| role_at(run, node, t_ms) == Some(Role::Active)) else {
        return false;
    };
    set_role(run, &leader, Role::Standby, t_ms);
    set_role(run, &leader, Role::Active, t_ms + 50.0);
    true
}

/// A standby is sealed for a second and a half, and the load sends it nothing meanwhile.
fn take_a_node_down(run: &mut SavedRun, choice: &Choice) -> bool {
    const DOWN_MS: f64 = 1_500.0;
    let Some(t_ms) = moment_ms(run, choice, DOWN_MS) else { return false };
    let node = choice.what.get(&run.info.nodes).id.clone();
    if role_at(run, &node, t_ms) != Some(Role::Standby) {
        return false;
    }
    set_role(run, &node, Role::Sealed, t_ms);
    set_role(run, &node, Role::Standby, t_ms + DOWN_MS);
    let is_hit =
        |op: &Operation| op.node.as_ref() == Some(&node) && (t_ms..t_ms + DOWN_MS).contains(&op.sent_ms());
    let other = run.info.nodes.iter().find(|other| other.id != node).map(|other| other.id.clone());
    run.history.iter_mut().filter(|op| is_hit(op)).for_each(|op| op.node.clone_from(&other));
    true
}

/// Removes every event of one kind on which a check rests. The saved runs are older than the event that lists
/// the planned checks, so it is added with the checks that the run has.
fn remove_evidence(run: &mut SavedRun, choice: &Choice) -> bool {
    let kinds: [fn(&Event) -> bool; 12] = [
        |event| matches!(event, Event::Role { .. }),
        |event| matches!(event, Event::ReadBack { .. } | Event::ValueReadBack { .. }),
        |event| matches!(event, Event::AuditRead(_)),
        |event| matches!(event, Event::PlaintextSearched(_)),
        |event| matches!(event, Event::LogsRead(_)),
        |event| matches!(event, Event::ReplicasCompared(_)),
        |event| matches!(event, Event::Minted { .. }),
        |event| matches!(event, Event::DecryptionDone { .. }),
        |event| matches!(event, Event::RevocationList { .. }),
        |event| matches!(event, Event::DatabaseRolesLeft { .. }),
        |event| matches!(event, Event::FaultApplied { .. }),
        |event| matches!(event, Event::Ended),
    ];
    let present: Vec<_> =
        kinds.into_iter().filter(|is_it| run.journal.iter().any(|it| is_it(&it.event))).collect();
    let checks = judge(run).invariants.into_iter().map(|row| row.id).collect();
    run.journal.insert(0, Entry { t_ms: 0.0, event: Event::ChecksPlanned { checks } });
    let is_removed = choice.what.get(&present);
    run.journal.retain(|entry| !is_removed(&entry.event));
    true
}
