//! Judges a saved run: makes every metric, row and verdict of `result.json`, and the data for the charts of a report.
//! It depends on the run folder alone, so judging twice gives the same bytes. The metrics come from facts, checkers
//! and objectives.
//!
//! * **A busy machine.** A missed promise of time or service is inconclusive when other processes or the load itself
//!   overloaded the machine (`facts::overload`), unless errors that slowness cannot cause suffice for the miss.
//! * **A small machine** can show that a latency is kept, but not always that it is missed. Where the machine
//!   has no more cores than the cluster has nodes, a latency or throughput is inconclusive if it misses its
//!   target by no more than the shortage of cores explains (`noisy_host`).
//! * **A single stall** does not invalidate a run. The harness has failed to keep its schedule when more than
//!   a tenth of all operations were sent late. Latencies and outages, which a stall would falsify, are
//!   checked where they are judged.

mod action_rows;
mod catch_panic;
mod chart_data;
mod limited_load;
mod load_rows;
mod logged_traffic;
mod missed_shares;
mod noisy_host;
mod own_files;
mod own_requests;
mod run_validity;
mod stand_ins;
#[cfg(test)]
mod tests;
#[cfg(test)]
mod tests_of_causes;
#[cfg(test)]
mod tests_of_members;
#[cfg(test)]
mod tests_of_overload;
#[cfg(test)]
pub(crate) mod tests_of_sizes;
mod thin_load;
mod upgrade_gate;

pub use chart_data::picture;
pub use run_validity::{Cause, Reason, Unfinished, Validity};
pub use thin_load::thin_load;

use crate::facts::{Facts, IndexedRun, Sizes, cpu_seconds, stale_reads};
use crate::invariants::{
    Checker, KnownFindings, SERVER_SOUND, add_metrics, check_together, judged, of_the_scenario, unjudged,
};
use crate::objectives::{self, LostWrites};
use catch_panic::guarded;
use rayon::prelude::*;
use vaultquake_model::record::{RunSource, SavedRun};
use vaultquake_model::{
    Application, ChartData, Control, Event, InvariantId, InvariantRow, ObjectiveRow, Phase, PhaseRow,
    Rehearsal, RunResult, ServiceLevel, Verdict, is_exercised, is_invalidated_by_restore,
};

const RESULT_VERSION: u32 = 1;
const AFTER_A_RESTORE: &str = "not judged: a restore takes back what was acknowledged after the snapshot";

/// Judges a saved run. If something cannot be judged, its row is inconclusive and says why.
pub fn judge(run: &SavedRun) -> RunResult {
    let result = result(&Facts::in_memory(run, Sizes::default()));
    #[cfg(test)]
    tests_of_sizes::assert_same_in_tiny_pieces(run, &result);
    result
}

/// The same, with the data for the charts. This takes less time than making them one after the other.
pub fn judge_and_picture(run: &SavedRun) -> (RunResult, ChartData) {
    let facts = Facts::in_memory(run, Sizes::default());
    rayon::join(|| result(&facts), || chart_data::from_facts(&facts))
}

/// Each thread needs some tens of megabytes, and reading the history keeps no more of them busy.
const THREADS_MAX: usize = 4;

/// Judges a folder as [`judge`] does, without its history in memory.
pub struct FolderJudge {
    indexed: IndexedRun,
    threads: rayon::ThreadPool,
}

impl FolderJudge {
    /// `progress` gets the share of the history that has been read.
    pub fn read(source: RunSource, sizes: Sizes, progress: &(dyn Fn(f64) + Sync)) -> Self {
        let threads =
            rayon::ThreadPoolBuilder::new().num_threads(rayon::current_num_threads().min(THREADS_MAX));
        let threads = threads.build().expect("a thread can be started");
        Self { indexed: threads.install(|| IndexedRun::read(source, sizes, progress)), threads }
    }

    /// It has no history, and its journal lacks most polls.
    pub fn run(&self) -> &SavedRun {
        &self.indexed.run
    }

    pub fn result(&self) -> RunResult {
        self.threads.install(|| result(&self.indexed.facts()))
    }

    pub fn picture(&self) -> ChartData {
        self.threads.install(|| chart_data::from_facts(&self.indexed.facts()))
    }

    pub fn result_and_picture(&self) -> (RunResult, ChartData) {
        self.result_and_picture_so_far(None)
    }

    pub fn validity(&self) -> Validity {
        self.threads.install(|| {
            let facts = self.indexed.facts();
            Validity { reasons: run_validity::reasons(&facts, None), overload: facts.host_overload() }
        })
    }

    pub fn takeovers(&self) -> Vec<crate::objectives::TakeoverTimes> {
        self.threads.install(|| crate::objectives::takeover_times(&self.indexed.facts()))
    }

    /// For a run that may have no end yet.
    pub fn result_and_picture_so_far(&self, unfinished: Option<Unfinished>) -> (RunResult, ChartData) {
        self.threads.install(|| {
            let facts = self.indexed.facts();
            rayon::join(|| result_so_far(&facts, unfinished), || chart_data::from_facts(&facts))
        })
    }
}

fn result(facts: &Facts) -> RunResult {
    result_so_far(facts, None)
}

fn result_so_far(facts: &Facts, unfinished: Option<Unfinished>) -> RunResult {
    let unfinished = unfinished.filter(|_| !facts.run.journal.is_empty() && !facts.run.ended());
    let validity = run_validity::reasons(facts, unfinished);
    let ((mut invariants, lost), load) =
        rayon::join(|| invariants(facts, validity.is_empty()), || load_rows::load_rows(facts));
    let mut objectives = objectives(facts, &invariants, lost);
    objectives.retain(|row| !is_invalidated_by_restore(&facts.run.info.scenario, &row.id));
    if validity.iter().any(|reason| reason.cause == Cause::Harness) {
        let is_early = unfinished.is_some() && harness_failed(facts.run).is_none();
        let why = if is_early { "missed so far" } else { "missed, but Vaultquake itself had a problem" };
        objectives.iter_mut().for_each(|row| excuse_the_server(row, why));
    }
    excuse_for_missing_fault(facts, &mut objectives);
    noisy_host::excuse_for_busy_machine(facts, &mut objectives, &mut invariants);
    noisy_host::excuse_for_small_machine(facts, &mut objectives);
    limited_load::excuse_for_connection_limit(facts, &mut objectives);
    own_files::remove_borrowed_limits(&facts.run.info.scenario, &mut objectives);
    objectives.extend(objectives::error_budget_row(facts, &invariants, validity.is_empty()));
    invariants.extend(objectives::incidents_row(facts));
    objectives.extend(limited_load::rows(facts));
    objectives.extend(logged_traffic::row(facts));
    upgrade_gate::apply(facts, &mut invariants);
    let verdict = verdict(&objectives, &invariants, &validity);
    let mut reasons = reasons(&objectives, &invariants, validity);
    if verdict == Verdict::Inconclusive {
        let overload = noisy_host::overload_rows(facts);
        reasons.extend(overload.iter().map(|row| format!("the machine was overloaded: {}", row.note)));
        objectives.extend(overload);
    }
    let info = &facts.run.info;
    RunResult {
        version: RESULT_VERSION,
        twin: info.scenario.deployment.provenance.clone(),
        excuses: Vec::new(),
        scenario: info.scenario.name.clone(),
        summary: info.scenario.summary.clone(),
        backend: info.backend.clone(),
        server: info.servers(),
        seed: info.seed,
        started_at: info.started_at,
        duration_ms: facts.end_ms,
        verdict,
        reasons: if verdict == Verdict::Pass { Vec::new() } else { reasons },
        objectives,
        invariants,
        faults: facts.faults.iter().map(|fault| fault.row()).collect(),
        actions: action_rows::action_rows(facts),
        stale_reads: stale_reads(facts),
        rehearsal: rehearsal(facts, verdict),
        alerts: facts.alerts().map(|seen| seen.rows).unwrap_or_default(),
        load,
        budget: objectives::budget(facts),
        control: control(facts),
        phases: facts.phases.iter().map(|span| span.row()).collect::<Vec<PhaseRow>>(),
        overrides: (own_files::what_ran(facts).into_iter())
            .chain(info.overrides.iter().cloned())
            .chain(run_validity::faults_left_out(facts))
            .collect(),
        command: info.command.clone(),
        failovers: facts.failovers.clone(),
        outages: facts.outages.clone(),
        client_failures: facts.client_failures(),
    }
}

/// Only a pass is GO.
fn rehearsal(facts: &Facts, verdict: Verdict) -> Option<Rehearsal> {
    let steps = facts.upgrade_steps();
    let configuration = facts.events().find_map(|(_, event)| match event {
        Event::ConfigurationCompared { compared, changes } => Some((*compared, changes.clone())),
        _ => None,
    });
    let (compared, changes) = configuration.unzip();
    let changes = changes.unwrap_or_default();
    let snapshot = facts.events().find_map(|(_, event)| match event {
        Event::SnapshotFirst(snapshot) => Some(snapshot.clone()),
        _ => None,
    });
    let lacks_one = snapshot.as_ref().is_some_and(|snapshot| snapshot.trouble.is_some());
    let go = verdict == Verdict::Pass && !lacks_one;
    (lacks_one || !steps.is_empty()).then_some(Rehearsal { go, snapshot, steps, compared, changes })
}

/// All invariants that are expected or have data, and the number of lost writes. `valid` says whether the run can
/// have a verdict.
fn invariants(facts: &Facts, valid: bool) -> (Vec<InvariantRow>, u64) {
    let knowledge = KnownFindings::in_run(facts, valid);
    let mut rows = Vec::new();
    let mut lost = 0;
    let scenario = &facts.run.info.scenario;
    let has_row = |id: InvariantId| scenario.expects(id.name()) || (Checker::new(id).has_data)(facts);
    let is_undone =
        |id: InvariantId| !scenario.expects(id.name()) && is_invalidated_by_restore(scenario, id.name());
    // After a panic each runs again by itself, so that only one row is lost.
    let together = guarded(|| check_together(facts, |id| !is_undone(id) && has_row(id))).unwrap_or_default();
    let checked = InvariantId::ALL.into_par_iter().with_max_len(1).filter(|id| has_row(*id)).map(|id| {
        let found = match together.iter().find(|(done, _)| *done == id) {
            _ if is_undone(id) => Err(AFTER_A_RESTORE.into()),
            Some((_, found)) => Ok(found.clone()),
            None => guarded(|| (Checker::new(id).check)(facts)),
        };
        (id, scenario.expects(id.name()), found)
    });
    for (id, gating, found) in checked.collect::<Vec<_>>() {
        rows.push(match found {
            Ok(found) => {
                let (mut row, unknown) = judged(id.name(), gating, found, &knowledge);
                add_metrics(id, facts, &mut row);
                let always_decides = matches!(id, InvariantId::ServerSound | InvariantId::ReplicasEqual)
                    || Application::LAWS.contains(&id);
                row.gating |= always_decides && unknown > 0;
                if id == InvariantId::NoLostWrites {
                    lost = unknown;
                }
                row
            }
            Err(why) => unjudged(id.name(), gating, why.into()),
        });
    }
    match guarded(|| of_the_scenario(facts)) {
        Ok(own) => rows.extend(own.into_iter().map(|(id, found)| judged(&id, true, found, &knowledge).0)),
        Err(why) => rows.push(unjudged("expectations of the scenario", true, why.into())),
    }
    (rows, lost)
}

fn objectives(facts: &Facts, invariants: &[InvariantRow], lost: u64) -> Vec<ObjectiveRow> {
    let unchecked = unjudged(InvariantId::NoLostWrites.name(), false, "no write was acknowledged".into());
    let row = invariants.iter().find(|row| row.id == unchecked.id).unwrap_or(&unchecked);
    let lost = LostWrites { row, lost };
    objectives::promises(facts)
        .par_iter()
        .map(|promise| {
            let row = guarded(|| objectives::judge(facts, promise, &lost));
            let row = row.unwrap_or_else(|why| objectives::unjudged(promise, why.into()));
            let info = &facts.run.info;
            ObjectiveRow { exercised: is_exercised(&info.scenario, info.backend_kind(), &row.id), ..row }
        })
        .collect()
}

/// Why the harness itself failed, if it did. The run then says nothing about the server.
pub fn harness_failed(run: &SavedRun) -> Option<String> {
    run.journal.iter().find_map(|entry| match &entry.event {
        Event::HarnessError { reason } => Some(reason.clone()),
        _ => None,
    })
}

/// If no fault took effect, the phases of the fault and of the recovery show neither.
fn excuse_for_missing_fault(facts: &Facts, rows: &mut [ObjectiveRow]) {
    if facts.faults.is_empty() || facts.faults.iter().any(|fault| fault.not_applied.is_none()) {
        return;
    }
    let is_about_a_fault = |level: ServiceLevel| matches!(level.phase, Some(Phase::Fault | Phase::Recovery));
    for row in rows.iter_mut().filter(|row| ServiceLevel::of(&row.id).is_some_and(is_about_a_fault)) {
        excuse_the_server(row, "missed, but no fault took effect, so something else was the cause");
    }
}

/// A problem of the harness or the machine is never reported as a failure of the server.
fn excuse_the_server(row: &mut ObjectiveRow, why: &str) {
    for part in row.breakdown.iter_mut().filter(|part| part.verdict == Verdict::Fail) {
        part.verdict = Verdict::Inconclusive;
    }
    excuse(&mut row.verdict, &mut row.note, why);
}

fn excuse(verdict: &mut Verdict, note: &mut String, why: &str) {
    if *verdict == Verdict::Fail {
        *verdict = Verdict::Inconclusive;
        let before = std::mem::take(note);
        *note = if before.is_empty() { why.into() } else { format!("{why}; {before}") };
    }
}

/// The worst of the deciding rows. No pass if the run itself is not valid.
fn verdict(objectives: &[ObjectiveRow], invariants: &[InvariantRow], validity: &[Reason]) -> Verdict {
    let objectives = objectives.iter().filter(|row| row.gating).map(|row| row.verdict);
    let invariants = invariants.iter().filter(|row| row.gating).map(|row| row.verdict);
    let at_best = if validity.is_empty() { Verdict::Pass } else { Verdict::Inconclusive };
    Verdict::worst(objectives.chain(invariants)).max(at_best)
}

fn reasons(objectives: &[ObjectiveRow], invariants: &[InvariantRow], validity: Vec<Reason>) -> Vec<String> {
    // A server that breaks down causes most of the other failures, so it comes first.
    let (first, others): (Vec<_>, Vec<_>) = invariants
        .iter()
        .filter(|row| row.gating && row.verdict != Verdict::Pass)
        .partition(|row| row.id == SERVER_SOUND && row.verdict == Verdict::Fail);
    let mut reasons: Vec<String> = first.into_iter().map(reason).collect();
    reasons.extend(validity.into_iter().map(|reason| reason.text));
    for row in objectives.iter().filter(|row| row.gating && row.verdict != Verdict::Pass) {
        let measured = row.measured.map_or("nothing measured".into(), |measured| {
            match row.unit.as_str() {
                // Fractions of minutes and hours are hard to read.
                "min" => format!("measured {:.1} s", measured * 60.0),
                "h" => format!("measured {:.1} s", measured * 3_600.0),
                unit => format!("measured {measured:.2} {unit}").trim_end().to_owned(),
            }
        });
        let note = if row.note.is_empty() { String::new() } else { format!(": {}", row.note) };
        let has_limit = row.target != crate::objectives::KNEE_TARGET;
        let promised = if has_limit { format!("promised {}, ", row.target) } else { String::new() };
        reasons.push(format!("{} {}: {promised}{measured}{note}", row.id, row.verdict));
    }
    reasons.extend(others.into_iter().map(reason));
    if !objectives.iter().any(|row| row.gating) && !invariants.iter().any(|row| row.gating) {
        reasons.push("the scenario expects nothing, so nothing was judged for the verdict".into());
    }
    reasons
}

/// Why an invariant did not pass.
fn reason(row: &InvariantRow) -> String {
    let unknown = row.violations.iter().find(|violation| violation.known.is_none());
    let why = match unknown {
        Some(violation) if row.verdict == Verdict::Fail || row.note.is_empty() => &violation.summary,
        _ => &row.note,
    };
    format!("{} {}: {why}", row.id, row.verdict)
}

fn control(facts: &Facts) -> Control {
    let objective_ms = facts.contamination_ms();
    let contaminated = facts.control.iter().filter(|window| window.contaminates(objective_ms)).count();
    Control {
        stall_max_ms: facts.control.iter().map(|window| window.stall_max_ms).fold(0.0, f64::max),
        echo_p99_ms: facts.control.iter().map(|window| window.echo_p99_ms).fold(0.0, f64::max),
        contaminated_windows: contaminated as u64,
        windows: facts.control.len() as u64,
        side_by_side: facts.run.info.side_by_side,
        cpu_s: cpu_seconds(facts.run, f64::NEG_INFINITY, f64::INFINITY),
    }
}
