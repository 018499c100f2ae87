//! Judges a saved run: makes every metric, row and verdict of `result.json`, and the data for the charts of a
//! report. It depends on the run folder alone, so judging twice gives the same bytes. The metrics come from
//! facts, checkers and objectives.
//!
//! * **Checkers and objectives say what they saw.** `invariant_rows`, `objective_rows` and `recovery` turn
//!   that into observations, and claim the excuses for which the run has evidence. `model::policy`
//!   decides.
//! * **A single stall** does not invalidate a run. The harness has failed to keep its schedule when more than
//!   a tenth of all operations were sent late. Latencies and outages, which a stall would falsify, are
//!   checked where they are judged.

mod account_rows;
mod action_rows;
mod busy_machine;
mod catch_panic;
mod chart_data;
mod early_latency;
mod invariant_rows;
mod latency_samples;
mod limited_load;
mod load_rows;
mod logged_traffic;
mod missed_shares;
mod nature_of_fault;
mod objective_rows;
mod overload_rows;
mod own_files;
mod own_requests;
mod recovery;
mod run_validity;
mod site_rows;
mod stand_ins;
#[cfg(test)]
mod tests;
#[cfg(test)]
mod tests_of_causes;
#[cfg(test)]
mod tests_of_excuses;
#[cfg(test)]
mod tests_of_members;
#[cfg(test)]
mod tests_of_overload;
#[cfg(test)]
pub(crate) mod tests_of_sizes;
mod thin_load;
mod upgrade_losses;

pub use chart_data::picture;
pub use early_latency::latencies_before_actions;
pub use latency_samples::{LatencySample, LatencySamples};
pub(crate) use objective_rows::is_about_safety;
pub use run_validity::{Cause, Reason, Unfinished, Validity};
pub use thin_load::thin_load;

use crate::facts::{Facts, IndexedRun, Sizes, cpu_seconds, stale_reads};
use crate::invariants::{SERVER_SOUND, sentences};
use crate::objectives;
use busy_machine::BusyMachine;
use invariant_rows::{InvariantRows, invariant_rows};
use objective_rows::{Circumstances, objective_rows};
use vaultquake_model::policy::{Decision, Observation, decide};
use vaultquake_model::record::{RunSource, SavedRun};
use vaultquake_model::{
    Application, Budget, ChartData, CheckOutcome, Control, Event, Excuse, InvariantRow, ObjectiveId,
    ObjectiveRow, PhaseRow, Rehearsal, RunResult, Verdict,
};

const RESULT_VERSION: u32 = 1;
/// The evidence for the excuse `not-under-test`.
const NOT_EXPECTED: &str = "the scenario does not expect it";
/// The name of the observation about the run as a whole.
const WHOLE_RUN: &str = "run";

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

#[cfg(test)]
pub(crate) fn latency_samples_in_memory(run: &SavedRun) -> LatencySamples {
    latency_samples::latency_samples(&Facts::in_memory(run, Sizes::default()))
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

    pub fn latency_samples(&self) -> LatencySamples {
        self.threads.install(|| latency_samples::latency_samples(&self.indexed.facts()))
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
    let unfinished = if !facts.run.journal.is_empty() && !facts.run.ended() { unfinished } else { None };
    let validity = run_validity::reasons(facts, unfinished);
    let busy_machine = BusyMachine::new(facts);
    let harness_failure = if validity.iter().all(|reason| reason.cause != Cause::Harness) {
        None
    } else if unfinished.is_some() && harness_failed(facts.run).is_none() {
        Some("the run has no end yet")
    } else {
        Some("Vaultquake itself had a problem")
    };
    let circumstances = Circumstances { facts, busy_machine: &busy_machine, harness_failure };
    let (invariants, load) =
        rayon::join(|| invariant_rows(&circumstances, validity.is_empty()), || load_rows::load_rows(facts));
    let (mut objectives, of_objectives) =
        objective_rows(&circumstances, &invariants.rows, invariants.lost_writes);
    let InvariantRows { rows: mut invariants, mut observations, .. } = invariants;
    observations.extend(of_objectives);
    let recovery = recovery::observe(&circumstances, &mut objectives);
    let is_recovery_missed = recovery.is_some();
    observations.extend(recovery);
    objectives.extend(objectives::error_budget_row(facts, &invariants, validity.is_empty()));
    invariants.extend(objectives::incidents_row(facts));
    objectives.extend(limited_load::rows(facts));
    objectives.extend(logged_traffic::row(facts));

    let mut uncertainties: Vec<String> = validity.into_iter().map(|reason| reason.text).collect();
    uncertainties.extend(upgrade_losses::lost_configuration(facts));
    uncertainties.extend(invariant_rows::not_shown(facts, &invariants));
    if !objectives.iter().any(|row| row.gating) && !invariants.iter().any(|row| row.gating) {
        uncertainties.push("the scenario expects nothing, so nothing was judged for the verdict".into());
    }
    if !uncertainties.is_empty() {
        observations.push(Observation::new(WHOLE_RUN, CheckOutcome::Undecided));
    }
    let Decision { verdict, mut excuses } = decide(&observations);
    // The recovery decides even where its row is not expected.
    if is_recovery_missed {
        let recovery = ObjectiveId::RecoveryRedundancy.name();
        excuses.retain(|used| used.excuse != Excuse::NotUnderTest || used.check != recovery);
    }
    let mut reasons = reasons(&objectives, &invariants, uncertainties);
    if verdict == Verdict::Inconclusive {
        let overload = overload_rows::overload_rows(facts);
        reasons.extend(overload.iter().map(|row| format!("the machine was overloaded: {}", row.note)));
        objectives.extend(overload);
    }
    let info = &facts.run.info;
    let account = account_rows::account(facts, &invariants);
    // Requests that fail without a fault fail all month.
    let unexplained_percent = account.unexplained_errors.as_ref().map_or(0.0, |rate| rate.percent);
    let budget = objectives::budget(facts).map(|budget| Budget {
        projected_month_percent: (budget.projected_month_percent - unexplained_percent).max(0.0),
        ..budget
    });
    RunResult {
        version: RESULT_VERSION,
        twin: info.scenario.deployment.provenance.clone(),
        excuses,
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
        sites: site_rows::site_results(facts),
        rehearsal: rehearsal(facts, verdict),
        alerts: facts.alerts().map(|seen| seen.rows).unwrap_or_default(),
        load,
        budget,
        account,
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
    if lacks_one || !steps.is_empty() {
        Some(Rehearsal { go, snapshot, steps, compared, changes })
    } else {
        None
    }
}

/// Why the harness itself failed, if it did. The run then says nothing about the server.
pub fn harness_failed(run: &SavedRun) -> Option<String> {
    run.journal.iter().find_map(|entry| match &entry.event {
        Event::HarnessError { reason } => Some(reason.clone()),
        _ => None,
    })
}

/// Writes into a row that an excuse with this evidence leaves its miss undecided.
fn undecide(verdict: &mut Verdict, note: &mut String, evidence: &str) {
    *verdict = Verdict::Inconclusive;
    *note = sentences([format!("missed, but {evidence}"), std::mem::take(note)]);
}

fn reasons(
    objectives: &[ObjectiveRow],
    invariants: &[InvariantRow],
    uncertainties: Vec<String>,
) -> Vec<String> {
    // A server that breaks down causes most of the other failures, so it comes first.
    let (first, mut others): (Vec<_>, Vec<_>) = invariants
        .iter()
        .filter(|row| row.gating && row.verdict != Verdict::Pass)
        .partition(|row| row.id == SERVER_SOUND && row.verdict == Verdict::Fail);
    let mut reasons: Vec<String> = first.into_iter().map(reason).collect();
    reasons.extend(uncertainties);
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
    others.sort_by_key(|row| (gravity(row), row.verdict != Verdict::Fail));
    reasons.extend(others.into_iter().map(reason));
    reasons
}

/// Sorts the rows of applications behind the others: failures first, and among those the gravest.
fn gravity(row: &InvariantRow) -> Option<(bool, usize)> {
    let rank = Application::INVARIANTS.iter().position(|id| id.name() == row.id)?;
    Some((row.verdict != Verdict::Fail, rank))
}

/// Why an invariant did not pass.
fn reason(row: &InvariantRow) -> String {
    let unknown = row.violations.iter().find(|violation| !violation.is_excused());
    let reason = match unknown {
        Some(violation) if row.verdict == Verdict::Fail || row.note.is_empty() => &violation.summary,
        _ => &row.note,
    };
    format!("{} {}: {reason}", row.id, row.verdict)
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
