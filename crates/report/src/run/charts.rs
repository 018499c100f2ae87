//! The parts of a run's page that have a chart, with their texts and numbers.

use super::sections::in_order;
use crate::chart::{self, Size};
use crate::document::ParagraphKind::{Caption, Normal, Small};
use crate::document::SectionKind::{Article, Folded, Main, Sub};
use crate::document::Shape::{Number, Short};
use crate::document::Style::{Badge, Plain, Strong};
use crate::document::{Block, Layout, Table, each, group, row};
use crate::number_format::{duration, latency, percent, three_digits};
use crate::result_rows::grouped;
use crate::{labels, notable};
use vaultquake_model::{
    ChartData, ERROR_BUDGET_ROW, ErrorBudget, Failover, Gauge, GrowthSeries, GrowthTrend, ObjectiveId,
    Operation, RunResult, Violation,
};

/// Fewer points show no development.
const POINTS_MIN: usize = 3;

fn both(draw: impl Fn(Size) -> Option<String>) -> Option<Block> {
    Some(Block::Chart { wide: draw(Size::Wide)?, narrow: draw(Size::Narrow)? })
}

pub fn timeline(result: &RunResult, picture: &ChartData, loads_max: usize) -> Block {
    let series = picture.series.iter().take(loads_max).cloned().collect();
    let drawn = &ChartData { series, ..picture.clone() };
    match both(|size| chart::timeline(result, drawn, size)) {
        Some(chart) => group![chart, Caption.text(timeline_note(result, picture, drawn))],
        None => Small.text("There is no timeline: no node was watched and no load was run."),
    }
}

fn timeline_note(result: &RunResult, picture: &ChartData, drawn: &ChartData) -> String {
    let joined = chart::seconds_per_point(result, drawn, Size::Wide).map(|seconds| {
        format!("Each point joins {seconds} seconds; latencies are those of the worst second in it.")
    });
    let crowded = if chart::is_crowded(result) {
        Some("Faults are marks above the nodes, and tall if they were not applied or not healed. Of roles that \
         change too quickly to be drawn, the longest is shown."
            .to_owned())
    } else {
        None
    };
    let shown = drawn.series.len();
    let loads = picture.series.len();
    let left_out = if shown < loads {
        Some(format!("Only the first {shown} of {loads} loads are drawn."))
    } else {
        None
    };
    joined.into_iter().chain(crowded).chain(left_out).collect::<Vec<_>>().join(" ")
}

pub fn percentiles(result: &RunResult, picture: &ChartData) -> Option<Block> {
    let [wide, narrow] = [Size::Wide, Size::Narrow].map(|size| chart::percentiles(result, picture, size));
    let figure = |((title, wide), (_, narrow))| (title, Block::Chart { wide, narrow });
    let figures: Vec<_> = wide.into_iter().zip(narrow).map(figure).collect();
    let method = "Latency is measured from the planned send time of a request until its answer or timeout. \
                  All outcomes are included.";
    if figures.is_empty() {
        return None;
    }
    Some(Main.titled("Latency by percentile", group![Block::Grid(figures), Caption.text(method)]))
}

pub fn failovers(result: &RunResult, most: usize) -> Option<Block> {
    let shown = notable::failovers(result, most);
    let title = match shown.len() {
        0 => return None,
        1 => "Steps of the failover".to_owned(),
        several => format!("Steps of {several} failovers"),
    };
    let method = "All times are measured from the moment when the fault took effect. The server's own log \
                  is shown for comparison. Of the measured times, only “elected” is taken from it.";
    let all = notable::all_failovers(result, most).map(|all| Normal.text(all + " All are in result.json."));
    let shown = each(shown.into_iter().enumerate(), |(index, it)| failover(result, it, index));
    Some(Main.titled(title, group![all, shown, Caption.text(method)]))
}

fn failover(result: &RunResult, failover: &Failover, index: usize) -> Block {
    let phases = &failover.phases_ms;
    let fault = result.faults.iter().find(|fault| fault.id == failover.fault);
    let cause = fault.map_or_else(|| failover.fault.clone(), labels::fault_phrase);
    let successor =
        failover.new_leader.as_ref().map(|node| format!("; {node} took over")).unwrap_or_default();
    let steps = in_order([
        ("First error", phases.first_error),
        ("New leader elected", phases.elected),
        ("Seen active", phases.active),
        ("First read through a survivor", phases.first_read),
        ("First acknowledged write", phases.first_write),
        ("Ready, by the server's own log", failover.log_ready_ms),
        ("Every voter healthy again", phases.redundant),
    ]);
    let steps = steps.into_iter().chain([("Resolution", format!("±{}", duration(failover.resolution_ms)))]);
    let (columns, times): (Vec<_>, Vec<_>) = steps.map(|(name, time)| ((name, Number), time)).unzip();
    let chart = both(|size| chart::anatomy(failover, index, size));
    let table = Table::new(&columns, [times]).layout(Layout::Steps);
    Article.titled(labels::capitalised(&format!("{cause}{successor}")), group![chart, table])
}

/// A chart of the operations in the evidence, if there are several on one secret.
pub fn violation(violation: &Violation, id: &str) -> Option<Block> {
    let lines = violation.evidence.iter();
    let operations: Vec<Operation> = lines.filter_map(|line| serde_json::from_str(line).ok()).collect();
    let first = operations.first()?.key?;
    let one_secret = operations.iter().all(|op| op.key == Some(first));
    if one_secret { both(|size| chart::operations(&operations, id, size)) } else { None }
}

pub fn ramps(result: &RunResult, picture: &ChartData) -> Option<Block> {
    let loads = grouped(&picture.ramp, |stage| &stage.load);
    let ramps = each(loads.into_iter().enumerate(), |(index, (load, stages))| {
        let title = match chart::knee(&stages) {
            Some(knee) => format!("{load}: sustained {} /s", three_digits(knee.rate)),
            None => format!("{load}: no rate was sustained"),
        };
        let rows = stages.iter().map(|stage| {
            let rate = three_digits(stage.rate);
            let achieved = three_digits(stage.achieved);
            let outcome = if stage.holds { "sustained" } else { "failed" };
            row![rate, achieved, latency(stage.p99_us), percent(stage.error_percent), outcome]
        });
        let columns = [
            ("Requested, /s", Number),
            ("Achieved, /s", Number),
            ("p99", Number),
            ("Errors", Number),
            ("Objectives", Short),
        ];
        let table = Folded.titled(format!("{} stages", stages.len()), Table::new(&columns, rows));
        Sub.titled(title, group![both(|size| chart::ramp(result, &stages, index, size)), table])
    });
    if picture.ramp.is_empty() { None } else { Some(Main.titled("Capacity", ramps)) }
}

pub fn budget(result: &RunResult) -> Option<Block> {
    let budget = result.budget.as_ref()?;
    let objective = |id: &str| result.objectives.iter().find(|row| row.id == id);
    let availability = objective(ObjectiveId::Availability.name()).and_then(|row| row.measured);
    let burned = duration(budget.burned_ms);
    let share = percent(budget.burned_share_percent);
    let cost = if let Some(undecided) = objective(ERROR_BUDGET_ROW) {
        Strong.text("This run does not show that the promise is kept:")
            + format!(
                " {}. Until the run ended, the faults had cost the load {burned} of service, which is \
                 {share} of a month's budget. The bar shows only that.",
                undecided.note
            )
    } else if budget.burned_ms == 0.0 && availability.is_some_and(|it| it < budget.target_percent) {
        Plain.text(
            "The faults of this run used none of this budget, but requests failed at other times: \
             availability was still below the promise.",
        )
    } else {
        let failures = match budget.assumed_failures_per_month {
            1.0 => "1 such failure".to_owned(),
            several => format!("{} such failures", three_digits(several)),
        };
        let outcome = if budget.projected_month_percent >= budget.target_percent { "met" } else { "missed" };
        let before = format!(
            "The faults of this run cost {burned} of service (outages and the failed share of other seconds, for \
             the worst workload and route), which is {share} of a month's budget. We assume {failures} a month, \
             each with the same average cost. A month would then lose "
        );
        let lost_ms = ErrorBudget { target_percent: budget.projected_month_percent }.month_s() * 1e3;
        Strong
            .text(duration(lost_ms))
            .between(before, &format!(" of service, so the target would be {outcome}."))
    };
    let target = percent(budget.target_percent);
    let month = duration(budget.month_budget_ms);
    let text = Plain.text(format!("{target} of a 30-day month leaves {month} without service. ")) + cost;
    let chart = both(|size| Some(chart::budget(budget, size)));
    Some(Main.titled("Error budget", group![chart, Normal.text(text)]))
}

pub fn growth(result: &RunResult) -> Option<Block> {
    let growth = result.growth()?;
    let figure = |(index, gauge): (usize, Gauge)| {
        let series: Vec<_> = growth.series.iter().filter(|series| series.gauge == gauge).collect();
        if series.iter().any(|series| series.points.iter().flatten().count() >= POINTS_MIN) {
            let chart = Block::Svg(chart::growth(&format!("growth-{index}"), &series, growth.step_ms));
            let trends = each(grouped(series, |series| &series.note), |(note, alike)| trend(note, &alike));
            Some((labels::capitalised(gauge.words()), group![chart, trends]))
        } else {
            None
        }
    };
    let figures: Vec<_> = Gauge::ALL.into_iter().enumerate().filter_map(figure).collect();
    let missing = each(&growth.not_measured, |what| Small.text(format!("Not measured: {what}.")));
    if figures.is_empty() {
        return None;
    }
    Some(Main.titled("What the servers used", group![Block::Grid(figures), missing]))
}

/// One line for the nodes that have the same note.
fn trend(note: &str, alike: &[&GrowthSeries]) -> Block {
    let nodes: Vec<_> = alike.iter().flat_map(|series| &series.node).map(|node| node.as_str()).collect();
    let trend = match alike[0].trend {
        leak @ GrowthTrend::Leak => Badge(vaultquake_model::Verdict::Fail).text(leak.words()),
        trend => Strong.text(trend.words()) + ";",
    };
    Small.text(Plain.text(nodes.join(", ")).between("", ": ") + trend + " " + note)
}
