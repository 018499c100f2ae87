//! `clients-recover`: every client program that worked before the faults works again after them.
//!
//! After the last heal, the load goes on for some time. If a program was served before the first fault and is
//! never served in this time, it has not recovered. It may keep using an old address, a broken connection or
//! an invalid token. `running_clients` checks the clients that run for the whole scenario.

use super::{Checked, line_at, running_clients, sentences, violation};
use crate::facts::{Facts, LoadOps, longest_outage_ms};
use vaultquake_model::{Phase, Verdict, ViolationCode as Code, Workload};

/// A program may fail now and then, so fewer runs of it show nothing.
const INVOCATIONS_MIN: u64 = 3;
const EVIDENCE_MAX: usize = 3;

pub fn has_data(facts: &Facts) -> bool {
    has_running_clients(facts) || has_disturbed_programs(facts)
}

fn has_running_clients(facts: &Facts) -> bool {
    !facts.run.info.scenario.deployment.client_path.clients.is_empty()
}

fn has_disturbed_programs(facts: &Facts) -> bool {
    programs(facts).next().is_some() && facts.disturbing_faults().next().is_some()
}

fn programs<'f, 'a>(facts: &'f Facts<'a>) -> impl Iterator<Item = &'f LoadOps<'a>> {
    facts.loads.iter().filter(|load| load.load.workload == Workload::Program)
}

pub fn check(facts: &Facts) -> Checked {
    match (has_running_clients(facts), has_disturbed_programs(facts)) {
        (false, _) => check_programs(facts),
        (true, false) => running_clients::check(facts),
        (true, true) => running_clients::check(facts).merge(check_programs(facts)),
    }
}

fn check_programs(facts: &Facts) -> Checked {
    let Some(first_fault_ms) = facts.first_fault_ms() else {
        return Checked::undecided("no node was disturbed");
    };
    let Some(over_ms) = held_from_ms(facts) else {
        return Checked::undecided("no request was sent after the faults");
    };
    let mut checked = 0;
    let mut notes = Vec::new();
    let mut violations = Vec::new();
    let mut coverage = Verdict::Pass;
    for load in programs(facts) {
        let name = &load.name;
        let ops = facts.of_load(load);
        let before = ops.counts_within(0.0, first_fault_ms);
        let after = ops.counts_within(over_ms, f64::INFINITY);
        let good = before.all - before.unserved;
        let later = after.all;
        checked += later;
        if good < INVOCATIONS_MIN || later < INVOCATIONS_MIN {
            coverage = Verdict::Inconclusive;
            notes.push(format!(
                "{name}: too few calls to judge: {good} succeeded before the faults, {later} were made \
                 after them"
            ));
        } else if after.unserved == later {
            let summary = format!("{name} was never served again: {later} times after the faults");
            violations.push(violation(
                Code::ClientNotRecovered,
                summary,
                ops.within(over_ms, f64::INFINITY)
                    .take(EVIDENCE_MAX)
                    .map(|op| line_at(facts, op.at))
                    .collect(),
            ));
        } else if let Some(failed) = failures_at_the_end(facts, load, over_ms) {
            coverage = Verdict::Inconclusive;
            notes.push(format!("{name}: it was served after the faults, but its last {failed} calls failed"));
        } else {
            notes.push(format!("{name}: {}", gone(facts, load)));
        }
    }
    if checked == 0 && notes.is_empty() {
        return Checked::undecided("no program was run");
    }
    Checked { checked, coverage, note: sentences(notes), violations }
}

/// How many calls in a row failed at the end, if they are too many for an accident.
fn failures_at_the_end(facts: &Facts, load: &LoadOps, from_ms: f64) -> Option<u64> {
    let calls = facts.of_load(load).within(from_ms, f64::INFINITY);
    let failed = calls.fold(0, |failed, op| if op.is_served { 0 } else { failed + 1 });
    if failed >= INVOCATIONS_MIN { Some(failed) } else { None }
}

/// The moment from which everything was healed and every voter was back, for the rest of the load.
fn held_from_ms(facts: &Facts) -> Option<f64> {
    let recovery = facts.phase(Phase::Recovery)?;
    let held_ms = facts.run.info.scenario.recovery.hold.as_ms();
    Some((recovery.end_ms - held_ms).max(recovery.start_ms))
}

/// Says how long the program was not served.
fn gone(facts: &Facts, load: &LoadOps) -> String {
    let route = load.load.route.to_string();
    let of_load = facts.outages.iter().filter(|outage| {
        outage.fault.is_some() && outage.operation == Workload::Program.name() && outage.route == route
    });
    match longest_outage_ms(of_load) {
        0.0 => "never without service".to_owned(),
        longest_ms => format!("served again after {:.1} s", longest_ms / 1e3),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariants::testing::verdict;
    use vaultquake_model::FaultKind;
    use vaultquake_model::record::SavedRun;
    use vaultquake_model::testing::*;

    /// Killed at 12 s and healed at 22 s, with load until 40 s. From the kill on, the program gets `answer`.
    fn killed(answer: fn(f64) -> Response) -> SavedRun {
        RunBuilder::new()
            .load("program", "leader", 2.0)
            .phases(2e3, 12e3, 23e3, 40e3)
            .requested(12_000.0, "f1", FaultKind::Kill, "leader", &["n1"])
            .applied(12_001.0, "f1")
            .healed(22_000.0, "f1")
            .traffic(0, 0.0, 40e3, move |t_ms| if t_ms < 12e3 { Response::ok(200.0) } else { answer(t_ms) })
            .build()
    }

    #[test]
    fn passes_when_the_program_is_served_again_and_says_after_how_long() {
        let run = killed(|t_ms| if t_ms < 21e3 { Response::refused(300.0) } else { Response::ok(200.0) });
        let (passed, found) = verdict(check, &run);
        assert_eq!(passed, Verdict::Pass, "{}", found.note);
        assert!(found.note.contains("program via leader: served again after 9"), "{}", found.note);
        assert!(has_data(&Facts::of(&run)) && found.checked > 0);
    }

    #[test]
    fn fails_when_the_program_is_never_served_again() {
        let (failed, found) = verdict(check, &killed(|_| Response::refused(300.0)));
        assert_eq!(failed, Verdict::Fail);
        assert!(found.violations[0].summary.contains("never served again"), "{:?}", found.violations);
        assert_eq!(found.violations[0].evidence.len(), EVIDENCE_MAX);
    }

    #[test]
    fn inconclusive_when_it_never_was_served_or_nobody_was_disturbed() {
        let mut never = killed(|_| Response::refused(300.0));
        never.history.retain(|op| !op.is_ok());
        assert_eq!(verdict(check, &never).0, Verdict::Inconclusive);
        let mut unasked = killed(|_| Response::ok(200.0));
        unasked.history.retain(|op| op.due_us < 22_000_000);
        assert_eq!(verdict(check, &unasked).0, Verdict::Inconclusive);
        let calm = RunBuilder::new()
            .load("program", "leader", 2.0)
            .phases(2e3, 12e3, 23e3, 40e3)
            .traffic(0, 0.0, 40e3, |_| Response::ok(200.0))
            .build();
        assert!(!has_data(&Facts::of(&calm)));
        assert_eq!(verdict(check, &calm).0, Verdict::Inconclusive);
    }

    #[test]
    fn a_program_that_stops_working_again_has_not_recovered() {
        let run = killed(|t_ms| if t_ms < 38e3 { Response::ok(200.0) } else { Response::refused(300.0) });
        let (undecided, found) = verdict(check, &run);
        assert_eq!(undecided, Verdict::Inconclusive);
        assert!(found.note.ends_with("its last 4 calls failed"), "{}", found.note);
    }
}
