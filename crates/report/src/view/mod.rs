//! The values for the page's templates: finished texts and charts. Only charts are marked as safe, because their own
//! code escapes. The template engine escapes everything else.

mod charts;

use crate::chart::{self, Size};
use crate::result_rows::{self, Row};
use crate::violations::{headline, kinds};
use crate::{actions, alerts, labels, network, number_format, summary_sentence, upgrade_steps};
use charts::{BudgetView, Chart, FailoverView, Ramp, Titled};
use serde::Serialize;
use vaultquake_model::{
    ChartData, ErrorCount, FaultKind, FaultRow, InvariantRow, LoadRow, Outcome, RunResult,
};

/// Longer lists are cut. `result.json` has all rows.
const ROWS_MAX: usize = 200;
const EVIDENCE_LINES_MAX: usize = 60;
/// How many kinds of violations of one invariant get a chart.
const DRAWN_KINDS_MAX: usize = 5;

#[derive(Serialize)]
pub struct View {
    scenario: String,
    about: String,
    verdict: &'static str,
    word: &'static str,
    verdict_meaning: &'static str,
    reasons: Vec<String>,
    sentence: String,
    facts: Vec<(&'static str, String)>,
    nothing_judged: bool,
    objectives: Vec<Row>,
    unexercised: Vec<(String, String)>,
    sources: Vec<String>,
    invariants: Vec<Invariant>,
    timeline: Option<Chart>,
    timeline_note: Option<String>,
    percentiles: Vec<Titled>,
    rehearsal: Option<RehearsalView>,
    alerts: AlertsView,
    faults: Table,
    action_headings: [&'static str; 5],
    actions: Table,
    failovers: Vec<FailoverView>,
    outages: Table,
    network: Vec<String>,
    link_headings: [&'static str; 6],
    links: Table,
    stale_headings: [&'static str; 8],
    stale_reads: Table,
    errors: Table,
    load: Table,
    ramps: Vec<Ramp>,
    budget: Option<BudgetView>,
    deviations: Vec<vaultquake_model::Deviation>,
    overrides: Vec<String>,
    environment: Vec<(&'static str, String)>,
    command: String,
    generator: &'static str,
}

/// The rows of a table, and how many were left out.
#[derive(Default, Serialize)]
struct Table {
    rows: Vec<Vec<String>>,
    more: usize,
}

#[derive(Serialize)]
struct AlertsView {
    headings: [&'static str; 6],
    rows: Vec<Vec<String>>,
}

#[derive(Serialize)]
struct RehearsalView {
    word: &'static str,
    meaning: &'static str,
    snapshot: Option<String>,
    headings: [&'static str; 7],
    rows: Vec<Vec<String>>,
    errors: Vec<String>,
    changes: Option<(String, Vec<String>)>,
}

#[derive(Serialize)]
struct Invariant {
    id: String,
    title: String,
    meaning: &'static str,
    gating: bool,
    verdict: &'static str,
    checked: String,
    headline: Option<String>,
    line: String,
    note: String,
    violations: Vec<ViolationView>,
    more: usize,
}

#[derive(Serialize)]
struct ViolationView {
    /// Empty for the headline, which is above the list.
    summary: String,
    code: Option<String>,
    known: Option<String>,
    /// Set if the evidence is several operations on one secret.
    chart: Option<Chart>,
    evidence: Vec<String>,
    more: usize,
}

pub fn view(result: &RunResult, picture: &ChartData) -> View {
    let joins = result.faults.iter().filter(|fault| fault.kind == FaultKind::Join).count();
    let nodes = (!picture.lanes.is_empty()).then_some(picture.lanes.len().saturating_sub(joins));
    let mut sources: Vec<String> = result.objectives.iter().map(|row| row.source.clone()).collect();
    sources.sort();
    sources.dedup();
    View {
        scenario: result.scenario.clone(),
        about: result.summary.clone(),
        verdict: result.verdict.name(),
        word: labels::verdict_word(result.verdict),
        verdict_meaning: labels::verdict_meaning(result.verdict),
        reasons: result_rows::reasons(result),
        sentence: summary_sentence::sentence(result, nodes),
        facts: facts(result),
        nothing_judged: result_rows::nothing_was_judged(result),
        objectives: result_rows::objectives(result),
        unexercised: result_rows::unexercised(result),
        sources,
        invariants: result_rows::invariants(result).into_iter().map(invariant).collect(),
        timeline: charts::both(|size| chart::timeline(result, picture, size)),
        timeline_note: chart::seconds_per_point(result, picture, Size::Wide).map(|seconds| {
            format!("Each point joins {seconds} seconds; latencies are those of the worst second in it.")
        }),
        percentiles: charts::percentiles(result, picture),
        rehearsal: result.rehearsal.as_ref().map(|upgrade| RehearsalView {
            word: upgrade_steps::word(upgrade),
            meaning: upgrade_steps::meaning(upgrade),
            snapshot: upgrade_steps::snapshot(upgrade),
            headings: upgrade_steps::HEADINGS,
            rows: upgrade_steps::rows(upgrade),
            errors: upgrade_steps::errors(upgrade),
            changes: upgrade_steps::changes(upgrade),
        }),
        alerts: AlertsView { headings: alerts::HEADINGS, rows: alerts::rows(result) },
        faults: table(&result.faults, fault_row),
        action_headings: actions::HEADINGS,
        actions: table(&actions::rows(result), Vec::clone),
        failovers: result
            .failovers
            .iter()
            .take(ROWS_MAX)
            .enumerate()
            .map(|(i, f)| charts::failover(result, f, i))
            .collect(),
        outages: table(&result.outages, |outage| {
            vec![
                outage.operation.clone(),
                outage.route.clone(),
                number_format::moment(outage.start_ms),
                number_format::moment(outage.end_ms),
                number_format::duration(summary_sentence::length_ms(outage)),
                outage.fault.clone().unwrap_or_else(|| "none".to_owned()),
            ]
        }),
        network: network::sentences(result),
        link_headings: network::LINK_HEADINGS,
        links: table(&network::links(result), Vec::clone),
        stale_headings: network::STALE_HEADINGS,
        stale_reads: table(&network::stale_reads(result), Vec::clone),
        errors: table(&picture.errors, error_row),
        load: table(&result.load, load_row),
        ramps: charts::ramps(result, picture),
        budget: charts::budget(result),
        deviations: picture.deviations.clone(),
        overrides: result.overrides.clone(),
        environment: environment(result, picture),
        command: result.command.clone(),
        generator: concat!("Vaultquake ", env!("CARGO_PKG_VERSION")),
    }
}

fn load_row(row: &LoadRow) -> Vec<String> {
    let mut cells = vec![row.name.clone(), row.phase.clone()];
    cells.extend([row.planned, row.sent, row.ok, row.failed, row.unknown].map(number_format::count));
    let latency = &row.latency_us;
    cells.extend(
        [latency.p50, latency.p90, latency.p99, latency.p999, latency.max].map(number_format::latency),
    );
    cells.push(number_format::latency(row.send_lag_p99_us));
    cells
}

fn error_row(error: &ErrorCount) -> Vec<String> {
    let outcome = match error.outcome {
        Outcome::Ok => "acknowledged",
        Outcome::Failed => "failed",
        Outcome::Unknown => "unknown",
    };
    vec![
        error.load.clone(),
        error.node.clone(),
        error.error.clone(),
        outcome.to_owned(),
        number_format::count(error.count),
        number_format::moment(error.first_ms),
        number_format::moment(error.last_ms),
    ]
}

fn table<T>(items: &[T], cells: impl Fn(&T) -> Vec<String>) -> Table {
    Table {
        rows: items.iter().take(ROWS_MAX).map(cells).collect(),
        more: items.len().saturating_sub(ROWS_MAX),
    }
}

fn facts(result: &RunResult) -> Vec<(&'static str, String)> {
    vec![
        ("Server", labels::servers_name(&result.server)),
        ("Backend", result.backend.clone()),
        ("Started", result.started_at.strftime("%Y-%m-%d %H:%M:%S UTC").to_string()),
        ("Took", number_format::duration(result.duration_ms)),
        ("Seed", result.seed.to_string()),
    ]
}

fn invariant(row: &InvariantRow) -> Invariant {
    let kinds = kinds(row);
    let more = kinds.len().saturating_sub(ROWS_MAX);
    let violations = kinds.into_iter().take(ROWS_MAX).enumerate().map(|(i, kind)| ViolationView {
        summary: if kind.is_headline { String::new() } else { kind.sentence },
        code: kind.example.code().map(str::to_owned),
        known: kind.example.known.clone(),
        chart: (i < DRAWN_KINDS_MAX)
            .then(|| charts::violation(kind.example, &format!("{}-{i}", row.id)))
            .flatten(),
        evidence: kind.example.evidence_lines().iter().take(EVIDENCE_LINES_MAX).cloned().collect(),
        more: kind.example.evidence_lines().len().saturating_sub(EVIDENCE_LINES_MAX),
    });
    Invariant {
        id: row.id.clone(),
        title: labels::title(&row.id).to_owned(),
        meaning: labels::meaning(&row.id),
        gating: row.gating,
        verdict: row.verdict.name(),
        checked: number_format::count(row.checked),
        headline: headline(row),
        line: result_rows::counts_line(row),
        note: row.note.clone(),
        violations: violations.collect(),
        more,
    }
}

fn fault_row(fault: &FaultRow) -> Vec<String> {
    let moment =
        |ms: Option<f64>, without: &str| ms.map_or_else(|| without.to_owned(), number_format::moment);
    let healed = if fault.kind.is_one_shot() { "not applicable" } else { "never" };
    vec![
        fault.id.clone(),
        labels::capitalised(&labels::fault_phrase(fault)),
        moment(fault.applied_ms, "had no effect"),
        fault.evidence.clone(),
        moment(fault.healed_ms, healed),
        fault.heal_evidence.clone(),
    ]
}

fn environment(result: &RunResult, picture: &ChartData) -> Vec<(&'static str, String)> {
    let mut facts = vec![];
    if let Some(machine) = &picture.machine {
        facts.push((
            "Machine",
            format!(
                "{}, {} cores, {} MiB",
                machine.cpu,
                machine.cores,
                number_format::count(machine.memory_mib)
            ),
        ));
        facts.push(("System", format!("{}, kernel {}", machine.os, machine.kernel)));
    }
    facts.push(("Server", labels::servers_name(&result.server)));
    if !picture.lanes.is_empty() {
        facts.push((
            "Nodes",
            picture.lanes.iter().map(|lane| lane.node.to_string()).collect::<Vec<_>>().join(", "),
        ));
    }
    facts.push(("Backend", result.backend.clone()));
    facts.push(("Seed", result.seed.to_string()));
    let control = &result.control;
    if control.windows > 0 {
        let share =
            number_format::percent(control.contaminated_windows as f64 / control.windows as f64 * 100.0);
        let (disturbed, windows) =
            (number_format::count(control.contaminated_windows), number_format::count(control.windows));
        facts.push((
            "Disturbed seconds",
            format!(
                "In {disturbed} of {windows} seconds ({share}) the control probe was slower than the strictest latency \
                 objective. A latency objective gets no verdict if the probe was slower than it in more than 10 % of \
                 the steady phase"
            ),
        ));
        facts.push((
            "Control probe",
            format!(
                "longest timer stall {}, p99 of a local echo {}",
                number_format::duration(control.stall_max_ms),
                number_format::duration(control.echo_p99_ms)
            ),
        ));
    }
    let beside = control.side_by_side > 1;
    if beside {
        let text = format!(
            "up to {} runs, including this one, shared the machine; latency and throughput are shown without a verdict",
            control.side_by_side
        );
        facts.push(("Side by side", text));
    }
    let cpu = &control.cpu_s;
    let used = [cpu.servers, cpu.harness, cpu.siblings, cpu.other, cpu.steal];
    if used.iter().any(|seconds| *seconds > 0.0) {
        let [servers, harness, siblings, other, steal] =
            used.map(|seconds| number_format::duration(seconds * 1e3));
        let harness = if beside {
            format!("Vaultquake {harness} (all runs), servers of the other runs {siblings}")
        } else {
            format!("Vaultquake {harness}")
        };
        facts.push((
            "CPU time",
            format!("servers {servers}, {harness}, others {other}, stolen by the host {steal}"),
        ));
    }
    facts
}
