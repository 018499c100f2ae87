//! Runs in the order of time: for a terminal, and as the index page of a folder of runs.

use crate::chart::trend_line;
use crate::document::SectionKind::{Folded, Main};
use crate::document::Shape::{Number, Prose, Short};
use crate::document::Style::{Badge, Muted, Plain};
use crate::document::{self, Block, Layout, Span, Table, Text, each, group, row};
use crate::styled_labels::badge;
use crate::suite::Shards;
use crate::{number_format, slo_labels, suite, summary_sentence};
use vaultquake_model::{
    Change, FigureTrend, PastRun, ScenarioTrend, SloReport, SuiteReport, Verdict, counted,
};

const METHOD: &str = "The band covers three deviations around the median of the earlier runs (scaled median \
                      absolute deviation). It needs at least five earlier runs. A ring marks a value that \
                      is inconclusive for another reason than being close to its promise: it is shown but \
                      not counted. Whether a change is better or worse depends on the promise.";

/// One line for each metric. Ends with a line break.
pub fn trends(trends: &[ScenarioTrend]) -> String {
    let columns = [
        ("metric", Short),
        ("runs", Number),
        ("last", Number),
        ("range of earlier runs", Number),
        ("", Short),
    ];
    let row = |it: &FigureTrend| row![&it.id, it.points.len().to_string(), last(it), band(it), change(it)];
    let sections = each(trends, |ScenarioTrend { scenario, conditions, figures, .. }| {
        Main.titled(format!("{scenario} ({conditions})"), Table::new(&columns, figures.iter().map(row)))
    });
    document::terminal::render(&sections, false)
}

fn last(row: &FigureTrend) -> String {
    let last = row.points.last().map_or(f64::NAN, |point| point.value);
    format!("{} {}", number_format::three_digits(last), row.unit)
}

fn band(row: &FigureTrend) -> String {
    let Some(band) = row.band else { return "–".to_owned() };
    format!("{} to {}", number_format::three_digits(band.low), number_format::three_digits(band.high))
}

fn change(row: &FigureTrend) -> Text {
    let style = match row.change {
        Change::Better => Badge(Verdict::Pass),
        Change::Worse => Badge(Verdict::Fail),
        Change::Other => Badge(Verdict::Inconclusive),
        Change::NoneShown | Change::TooFewRuns | Change::NotCounted => Muted,
    };
    style.text(row.change.words())
}

/// The index page of a folder of runs: the last night, every run with its verdict and report, and every
/// metric over time.
pub fn index(runs: &[PastRun], trends: &[ScenarioTrend], suite: Option<&SuiteReport>) -> String {
    shards_index(runs, trends, suite, &Shards::default(), None)
}

/// The same for a suite that may have run in shards.
pub fn shards_index(
    runs: &[PastRun],
    trends: &[ScenarioTrend],
    suite: Option<&SuiteReport>,
    shards: &Shards,
    slo: Option<&SloReport>,
) -> String {
    let rows = runs.iter().rev().map(|PastRun { folder, result, .. }| {
        let text = result.started_at.strftime("%Y-%m-%d %H:%M:%S").to_string();
        let link = Span::Link { folder: folder.clone(), text };
        let verdict = badge(result.verdict, true);
        row![link, &result.scenario, verdict, &result.backend, summary_sentence::sentence(result, None)]
    });
    let columns = [
        ("Started (UTC)", Short),
        ("Scenario", Short),
        ("Verdict", Short),
        ("Backend", Short),
        ("Result", Prose),
    ];
    let table = Table::new(&columns, rows).layout(Layout::Compact);
    let head = suite
        .map_or_else(|| Block::Title(counted(runs.len() as u64, "run")), |it| suite::page(it, shards, slo));
    let metrics = group![
        Main.titled(format!("All {} runs in this folder, newest first", runs.len()), table),
        each(trends.iter().enumerate(), |(number, trend)| section(number, trend)),
        Block::Footer(METHOD),
    ];
    match slo {
        Some(_) => document::html::render(
            "SLO report",
            &group![head, Folded.titled("Metrics across all runs in this folder", metrics)],
        ),
        None => document::html::render("Metrics across runs", &group![head, metrics]),
    }
}

fn section(number: usize, trend: &ScenarioTrend) -> Block {
    let rows = trend.figures.iter().enumerate().map(|(index, row)| {
        let name = Plain.text(slo_labels::title(&row.id)) + Muted.text(&row.id);
        let chart = Span::Block(Block::Svg(trend_line(&format!("t{number}-{index}"), row)));
        row![name, row.points.len().to_string(), chart, last(row), band(row), change(row)]
    });
    let columns = [
        ("Metric", Prose),
        ("Runs", Number),
        ("Over time", Short),
        ("Last", Number),
        ("Range of earlier runs", Number),
        ("Last run", Short),
    ];
    let title = Plain.text(&trend.scenario) + " " + Muted.text(&trend.conditions);
    Main.titled(title, Table::new(&columns, rows).layout(Layout::Compact))
}
