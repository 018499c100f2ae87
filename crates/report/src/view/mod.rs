//! The values for the page's templates: finished texts and charts. Only charts are marked as safe, because their own
//! code escapes. The template engine escapes everything else.

mod charts;
mod growth;

use crate::chart::{self, Size};
use crate::result_rows::{self, Row};
use crate::violations::{headline, kinds};
use crate::{actions, alerts, labels, network, notable, number_format, summary_sentence, upgrade_steps};
use charts::{BudgetView, Chart, FailoverView, Ramp, Titled};
use serde::Serialize;
use vaultquake_model::{
    ChartData, ErrorCount, FaultKind, FaultRow, InvariantRow, LoadRow, Outcome, RunResult,
};

/// Longer lists are cut. `result.json` has all rows.
const ROWS_MAX: usize = 200;

/// How much is shown of the lists that grow with the length of a run.
#[derive(Clone, Copy)]
pub struct Detail {
    rows: usize,
    failovers: usize,
    /// The kinds of violations of one invariant, and how many of them get a chart.
    kinds: usize,
    drawn_kinds: usize,
    evidence_lines: usize,
    drawn_loads: usize,
}

impl Detail {
    pub const FULL: Self = Self {
        rows: 50,
        failovers: 8,
        kinds: 50,
        drawn_kinds: 5,
        evidence_lines: 60,
        drawn_loads: usize::MAX,
    };
    /// For a page that would be too large otherwise.
    pub const BRIEF: Self =
        Self { rows: 20, failovers: 2, kinds: 5, drawn_kinds: 1, evidence_lines: 10, drawn_loads: 6 };
}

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
    objectives: Vec<Objective>,
    unexercised: Vec<(String, String)>,
    without_limits: Option<&'static str>,
    sources: Vec<String>,
    invariants: Vec<Invariant>,
    timeline: Option<Chart>,
    timeline_note: Option<String>,
    percentiles: Vec<Titled>,
    rehearsal: Option<RehearsalView>,
    alerts: AlertsView,
    growth: Option<growth::GrowthView>,
    faults: Table,
    action_headings: [&'static str; 5],
    actions: Table,
    failovers: Vec<FailoverView>,
    all_failovers: Option<String>,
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
struct Objective {
    #[serde(flatten)]
    row: Row,
    more_parts: usize,
}

#[derive(Serialize)]
struct AlertsView {
    headings: [&'static str; 6],
    rows: Vec<Vec<String>>,
    incident_headings: [&'static str; 5],
    incidents: Table,
}

#[derive(Serialize)]
struct RehearsalView {
    word: String,
    meaning: &'static str,
    snapshot: Option<String>,
    usage: Option<String>,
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

pub fn view(result: &RunResult, picture: &ChartData, detail: Detail) -> View {
    let joins = result.faults.iter().filter(|fault| fault.kind == FaultKind::Join).count();
    let nodes = (!picture.lanes.is_empty()).then_some(picture.lanes.len().saturating_sub(joins));
    let mut sources: Vec<String> = result.objectives.iter().map(|row| row.source.clone()).collect();
    sources.retain(|source| !source.is_empty());
    sources.sort();
    sources.dedup();
    let drawn = &ChartData {
        series: picture.series.iter().take(detail.drawn_loads).cloned().collect(),
        ..picture.clone()
    };
    View {
        scenario: result.scenario.clone(),
        about: result.summary.clone(),
        verdict: result.verdict.name(),
        word: labels::verdict_word(result.verdict),
        verdict_meaning: labels::verdict_meaning(result.verdict),
        reasons: limited(result_rows::reasons(result), detail.rows, "reasons"),
        sentence: summary_sentence::sentence(result, nodes),
        facts: facts(result),
        nothing_judged: result_rows::nothing_was_judged(result),
        objectives: result_rows::objectives(result).into_iter().map(|row| objective(row, detail)).collect(),
        unexercised: result_rows::unexercised(result),
        without_limits: result_rows::without_limits(result),
        sources,
        invariants: result_rows::invariants(result).into_iter().map(|row| invariant(row, detail)).collect(),
        timeline: charts::both(|size| chart::timeline(result, drawn, size)),
        timeline_note: timeline_note(result, picture, drawn),
        percentiles: charts::percentiles(result, picture),
        rehearsal: result.rehearsal.as_ref().map(|upgrade| RehearsalView {
            word: upgrade_steps::headline(result, upgrade),
            meaning: upgrade_steps::meaning(upgrade),
            snapshot: upgrade_steps::snapshot(upgrade),
            usage: upgrade_steps::usage(result).map(str::to_owned),
            headings: upgrade_steps::HEADINGS,
            rows: upgrade_steps::rows(upgrade),
            errors: upgrade_steps::errors(upgrade),
            changes: upgrade_steps::changes(upgrade),
        }),
        alerts: AlertsView {
            headings: alerts::HEADINGS,
            rows: alerts::rows(result),
            incident_headings: alerts::INCIDENT_HEADINGS,
            incidents: table_of(
                alerts::incident_rows(result, detail.rows),
                alerts::incidents(result).len(),
                |row| row,
            ),
        },
        growth: growth::growth(result),
        faults: table_of(notable::faults(result, detail.rows), result.faults.len(), fault_row),
        action_headings: actions::HEADINGS,
        actions: table(&actions::rows(result), Vec::clone),
        failovers: (notable::failovers(result, detail.failovers).into_iter().enumerate())
            .map(|(index, failover)| charts::failover(result, failover, index))
            .collect(),
        all_failovers: notable::all_failovers(result, detail.failovers),
        outages: table_of(notable::outages(result, detail.rows), result.outages.len(), |outage| {
            vec![
                outage.operation.clone(),
                outage.route.clone(),
                number_format::moment(outage.start_ms),
                number_format::moment(outage.end_ms),
                number_format::duration(notable::length_ms(outage)),
                outage.fault.clone().unwrap_or_else(|| "none".to_owned()),
            ]
        }),
        network: limited(network::sentences(result), detail.rows, "network faults"),
        link_headings: network::LINK_HEADINGS,
        links: table(&network::links(result), Vec::clone),
        stale_headings: network::STALE_HEADINGS,
        stale_reads: table_of(network::stale_reads(result, detail.rows), result.stale_reads.len(), |row| row),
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
    table_of(items.iter().take(ROWS_MAX).collect(), items.len(), cells)
}

fn table_of<T>(shown: Vec<T>, total: usize, cells: impl Fn(T) -> Vec<String>) -> Table {
    Table { more: total - shown.len(), rows: shown.into_iter().map(cells).collect() }
}

fn limited(mut sentences: Vec<String>, most: usize, what: &str) -> Vec<String> {
    let more = sentences.drain(most.min(sentences.len())..).count();
    sentences.extend((more > 0).then(|| format!("… {more} more {what} in result.json")));
    sentences
}

fn objective(row: Row, detail: Detail) -> Objective {
    let parts: Vec<_> = notable::parts(&row.parts, detail.rows).into_iter().cloned().collect();
    Objective { more_parts: row.parts.len() - parts.len(), row: Row { parts, ..row } }
}

fn timeline_note(result: &RunResult, picture: &ChartData, drawn: &ChartData) -> Option<String> {
    let joined = chart::seconds_per_point(result, drawn, Size::Wide).map(|seconds| {
        format!("Each point joins {seconds} seconds; latencies are those of the worst second in it.")
    });
    let crowded = chart::is_crowded(result).then(|| {
        "Faults are marks above the nodes, and tall if they were not applied or not healed. Of roles that change too \
         quickly to be drawn, the longest is shown."
            .to_owned()
    });
    let (shown, loads) = (drawn.series.len(), picture.series.len());
    let left_out = (shown < loads).then(|| format!("Only the first {shown} of {loads} loads are drawn."));
    let sentences: Vec<_> = joined.into_iter().chain(crowded).chain(left_out).collect();
    (!sentences.is_empty()).then(|| sentences.join(" "))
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

fn invariant(row: &InvariantRow, detail: Detail) -> Invariant {
    let kinds = kinds(row);
    let more = kinds.len().saturating_sub(detail.kinds);
    let violations = kinds.into_iter().take(detail.kinds).enumerate().map(|(i, kind)| ViolationView {
        summary: if kind.is_headline { String::new() } else { kind.sentence },
        code: kind.example.code().map(str::to_owned),
        known: kind.example.known.clone(),
        chart: (i < detail.drawn_kinds)
            .then(|| charts::violation(kind.example, &format!("{}-{i}", row.id)))
            .flatten(),
        evidence: kind.example.evidence.iter().take(detail.evidence_lines).cloned().collect(),
        more: kind.example.evidence.len().saturating_sub(detail.evidence_lines),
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
        moment(fault.applied_ms, "not applied"),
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
