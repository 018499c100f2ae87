//! Comparisons of many runs: two sets of runs, or one set over time.

use crate::{Account, RunInfo, RunResult, Verdict};
use serde::Serialize;

/// A past run, with its settings and its result.
#[derive(Clone, Debug)]
pub struct PastRun {
    /// The name of its folder.
    pub folder: String,
    pub info: RunInfo,
    pub result: RunResult,
}

/// Which values are better.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Direction {
    Lower,
    Higher,
    /// The promise is an exact value, so neither direction is better.
    Neither,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Change {
    Better,
    Worse,
    /// The value changed, and neither direction is better.
    Other,
    /// The test shows no difference. There may still be one.
    NoneShown,
    /// Too few runs to show any difference.
    TooFewRuns,
    /// The last run's metric is inconclusive, and not only because it lies close to its promise.
    NotCounted,
}

impl Change {
    pub fn words(self) -> &'static str {
        match self {
            Change::Better => "better",
            Change::Worse => "worse",
            Change::Other => "different",
            Change::NoneShown => "no difference shown",
            Change::TooFewRuns => "too few runs",
            Change::NotCounted => "inconclusive, not counted",
        }
    }
}

/// The values of one metric in several runs.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Sample {
    pub runs: usize,
    pub median: f64,
    pub min: f64,
    pub max: f64,
}

#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct FigureComparison {
    /// An objective's id.
    pub id: String,
    pub unit: String,
    pub direction: Direction,
    pub a: Sample,
    pub b: Sample,
    /// Per set, the runs whose metric is inconclusive, and not only because it lies close to its promise.
    /// They are in no sample.
    pub not_counted: [usize; 2],
    /// The probability of a difference at least this large if nothing had changed, corrected for the number
    /// of metrics; null where there are too few runs.
    pub p: Option<f64>,
    pub change: Change,
}

impl FigureComparison {
    /// Whether the metric has the same value in all runs of both sets.
    pub fn is_constant(&self) -> bool {
        let values = [self.a.min, self.a.max, self.b.min, self.b.max];
        values.iter().all(|value| *value == values[0])
    }
}

/// One scenario that is in both sets.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct ScenarioComparison {
    pub scenario: String,
    /// The server versions under test.
    pub servers: [Vec<String>; 2],
    pub verdicts: [Vec<Verdict>; 2],
    pub figures: Vec<FigureComparison>,
}

#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct RunComparison {
    /// Differences between A and B other than the server. They may be the cause of any change below.
    pub differing: Vec<String>,
    /// Scenarios that are in only one set.
    pub unpaired: Vec<String>,
    pub scenarios: Vec<ScenarioComparison>,
}

impl RunComparison {
    pub fn any(&self, change: Change) -> bool {
        self.scenarios.iter().any(|scenario| scenario.figures.iter().any(|figure| figure.change == change))
    }

    /// The metrics, and the verdicts of a scenario that fails only in B. A metric that counted in no run is
    /// left out.
    pub fn account(&self) -> Account {
        let figures = self.scenarios.iter().flat_map(|scenario| &scenario.figures);
        let figures =
            figures.filter(|figure| figure.a.runs + figure.b.runs > 0).map(|figure| match figure.change {
                Change::Worse => Verdict::Fail,
                Change::TooFewRuns | Change::NotCounted => Verdict::Inconclusive,
                Change::Better | Change::Other | Change::NoneShown => Verdict::Pass,
            });
        figures.chain(self.newly_failing().map(|_| Verdict::Inconclusive)).collect()
    }

    /// The scenarios with a failed run in B and none in A.
    pub fn newly_failing(&self) -> impl Iterator<Item = &str> {
        let is_new = |it: &&ScenarioComparison| {
            it.verdicts.each_ref().map(|set| set.contains(&Verdict::Fail)) == [false, true]
        };
        self.scenarios.iter().filter(is_new).map(|it| it.scenario.as_str())
    }
}

/// How the metrics of one scenario vary over the repeated runs of one command.
#[derive(Clone, Debug, PartialEq)]
pub struct ScenarioSpread {
    pub scenario: String,
    pub runs: usize,
    pub figures: Vec<FigureSpread>,
}

#[derive(Clone, Debug, PartialEq)]
pub struct FigureSpread {
    pub id: String,
    pub unit: String,
    pub sample: Sample,
}

/// One run's metric in a trend.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct TrendPoint {
    pub started_at: jiff::Timestamp,
    pub value: f64,
    /// The verdict of this metric.
    pub verdict: Verdict,
    /// Whether the metric says something about the server. Other metrics are shown, but are in no band.
    pub counts: bool,
    pub server: String,
}

/// The range of the earlier runs.
#[derive(Clone, Copy, Debug, PartialEq, Serialize)]
pub struct Band {
    pub median: f64,
    pub low: f64,
    pub high: f64,
    /// The number of earlier runs.
    pub runs: usize,
}

/// One metric of one scenario, over time.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct FigureTrend {
    pub id: String,
    pub unit: String,
    pub direction: Direction,
    /// In order of time; never empty.
    pub points: Vec<TrendPoint>,
    /// The range of all points that count, without the last one; null while there are too few.
    pub band: Option<Band>,
    pub change: Change,
}

/// One scenario under the same conditions, over time.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct ScenarioTrend {
    pub scenario: String,
    /// Backend and machine. Runs under other conditions belong to other trends.
    pub conditions: String,
    pub figures: Vec<FigureTrend>,
}
