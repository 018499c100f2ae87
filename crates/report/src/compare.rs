//! Compares two sets of runs, for a terminal.

use crate::document::ParagraphKind::Line;
use crate::document::SectionKind::Main;
use crate::document::Shape::{Number, Short};
use crate::document::{self, Block, Row, Table, each, group, row};
use crate::{labels, number_format};
use vaultquake_model::{
    Change, FigureComparison, FigureSpread, RunComparison, Sample, ScenarioComparison, ScenarioSpread,
    Verdict,
};

/// The differences in conditions, then a table for each scenario. Ends with a line break.
pub fn comparison(compared: &RunComparison) -> String {
    let figures = || compared.scenarios.iter().flat_map(|scenario| &scenario.figures);
    let counts = [
        (Change::Worse, "worse"),
        (Change::Better, "better"),
        (Change::Other, "different"),
        (Change::NoneShown, "without a significant difference"),
        (Change::TooFewRuns, "with too few runs"),
    ]
    .map(|(change, caption)| format!("{} {caption}", figures().filter(|it| it.change == change).count()));
    let failing = |name| group![Block::Gap, Line.text(format!("{name} fails in B and never in A"))];
    let text = group![
        each(&compared.differing, |what| Line.text(format!("not the same: {what}"))),
        each(&compared.unpaired, |name| Line.text(format!("only in one of the two: {name}"))),
        each(&compared.scenarios, scenario),
        each(compared.newly_failing(), failing),
        Block::Gap,
        Line.text(counts.join(", ")),
    ];
    document::terminal::render(&text, false)
}

fn scenario(scenario: &ScenarioComparison) -> Block {
    let columns =
        [("figure", Short), ("A", Number), ("B", Number), ("change", Number), ("p", Number), ("", Short)];
    let [a, b] = &scenario.verdicts;
    let body = group![
        Line.text(format!("verdicts: A {}; B {}", verdicts(a), verdicts(b))),
        scenario.figures.is_empty().then(|| Line.text("no metric was measured in both")),
        Table::new(&columns, scenario.figures.iter().map(figure)),
    ];
    let [a, b] = &scenario.servers;
    Main.titled(format!("{}: A {}, B {}", scenario.scenario, a.join(", "), b.join(", ")), body)
}

fn figure(FigureComparison { id, unit, a, b, p, change, not_counted, .. }: &FigureComparison) -> Row {
    let share = match a.median {
        0.0 => String::new(),
        median if median.is_nan() || b.median.is_nan() => String::new(),
        median => format!("{:+.1} %", (b.median - median) * 100.0 / median.abs()),
    };
    let p = p.map_or_else(|| "–".to_owned(), |p| format!("{p:.3}"));
    let note = match not_counted {
        [0, 0] => String::new(),
        [a, b] => format!("inconclusive and not counted: {a} of A, {b} of B"),
    };
    Row { note, ..row![id, spread(a, unit), spread(b, unit), share, p, change.words()] }
}

/// The range of each metric for scenarios that ran several times. Empty if there are none, otherwise it ends
/// with a line break.
pub fn spreads(spreads: &[ScenarioSpread]) -> String {
    let sections = each(spreads, |ScenarioSpread { scenario, runs, figures }| {
        let lines = each(figures, |FigureSpread { id, unit, sample }| {
            Line.text(format!("{id:<20} {}, {}", spread(sample, unit), sample.runs))
        });
        Main.titled(format!("{scenario}, {runs} runs: median (minimum to maximum), number of runs"), lines)
    });
    document::terminal::render(&sections, false)
}

fn verdicts(verdicts: &[Verdict]) -> String {
    let count = |verdict| verdicts.iter().filter(|other| **other == verdict).count();
    let counts = [Verdict::Pass, Verdict::Fail, Verdict::Inconclusive]
        .map(|verdict| (count(verdict), labels::verdict_word(verdict)))
        .into_iter()
        .filter(|(count, _)| *count > 0);
    counts.map(|(count, word)| format!("{count} {word}")).collect::<Vec<_>>().join(", ")
}

/// The median, with minimum and maximum: `11.3 s (11.2 to 11.9)`.
fn spread(sample: &Sample, unit: &str) -> String {
    let Sample { median, min, max, runs } = sample;
    if *runs == 0 {
        return "none".to_owned();
    }
    let number = |value: f64| number_format::three_digits(value);
    format!("{} {unit} ({} to {})", number(*median), number(*min), number(*max))
}
