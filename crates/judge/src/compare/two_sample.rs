//! Compares two sets of runs: whether a metric is significantly different. It uses the rank test of Mann and
//! Whitney, which assumes no distribution, with Holm's correction for the number of metrics.

use super::comparable_runs::differing;
use super::experiment::changes;
use super::metrics::{self, Metric, sample};
use crate::growth::material;
use statrs::stats_tests::Alternative;
use statrs::stats_tests::mannwhitneyu::{MannWhitneyUMethod, mannwhitneyu};
use std::collections::{BTreeMap, BTreeSet};
use vaultquake_model::{
    Change, Direction, FigureComparison, Gauge, PastRun, RunComparison, ScenarioComparison,
};

/// The accepted share of false differences: 1 in 20.
pub const CHANCE_MAX: f64 = 0.05;
/// The load decides the number of leases, and timing the size of Raft's log.
const USAGE: [(&str, Gauge); 4] = [
    ("server.memory", Gauge::Memory),
    ("server.goroutines", Gauge::Goroutines),
    ("server.open-files", Gauge::OpenFiles),
    ("server.store", Gauge::Store),
];
const USAGE_CHANGE_MIN: f64 = 0.1;
/// With fewer runs in each set, no result would be significant.
pub const RUNS_MIN: usize = 4;

fn names(runs: &[PastRun]) -> BTreeSet<String> {
    runs.iter().map(|run| run.result.scenario.clone()).collect()
}

fn of(runs: &[PastRun], scenario: &str) -> Vec<PastRun> {
    runs.iter().filter(|run| run.result.scenario == scenario).cloned().collect()
}

/// The differences that keep two sets from being compared: all but a changed configuration.
pub fn obstacles(a: &[PastRun], b: &[PastRun]) -> Vec<String> {
    let of_scenario = |name: &String| {
        differing(&of(a, name), &of(b, name))
            .into_iter()
            .map(|what| format!("{name}: {what}"))
            .collect::<Vec<_>>()
    };
    names(a).intersection(&names(b)).flat_map(of_scenario).collect()
}

pub fn compare(a: &[PastRun], b: &[PastRun]) -> RunComparison {
    let in_a = names(a);
    let in_b = names(b);
    let mut differences = obstacles(a, b);
    let mut scenarios: Vec<_> = in_a
        .intersection(&in_b)
        .map(|name| {
            let a = of(a, name);
            let b = of(b, name);
            let changed = changes(&a, &b).unwrap_or_default();
            let is_experiment = !changed.is_empty();
            for line in changed {
                if !differences.contains(&line) {
                    differences.push(line);
                }
            }
            scenario(name, &a, &b, is_experiment)
        })
        .collect();
    correct(&mut scenarios);
    // Corrected among themselves, so that they take no power from the objectives.
    let of_usage = |of_scenario: &ScenarioComparison| ScenarioComparison {
        figures: usage(&of(a, &of_scenario.scenario), &of(b, &of_scenario.scenario)),
        ..of_scenario.clone()
    };
    let mut usages: Vec<_> = scenarios.iter().map(of_usage).collect();
    correct(&mut usages);
    for (scenario, usage) in scenarios.iter_mut().zip(usages) {
        scenario.figures.extend(usage.figures.into_iter().map(only_if_large));
    }
    let unpaired = in_a.symmetric_difference(&in_b).cloned().collect();
    RunComparison { differing: differences, unpaired, scenarios }
}

fn scenario(name: &str, a: &[PastRun], b: &[PastRun], is_experiment: bool) -> ScenarioComparison {
    let servers = |runs: &[PastRun]| {
        let named = runs.iter().flat_map(|run| run.result.server.all());
        named.map(|server| format!("{}@{}", server.product, server.version)).collect::<BTreeSet<_>>()
    };
    let mut in_a = values(a);
    let in_b = values(b);
    // The change may have ended an outage that never ended before.
    for (id, b) in in_b.iter().filter(|(_, b)| is_experiment && !b.counting.is_empty()) {
        in_a.entry(*id).or_insert(Values { counting: Vec::new(), uncertain: Vec::new(), ..*b });
    }
    let figures = in_a.iter().map(|(id, a)| {
        // A metric that is gone, such as the time of a failover that never ended, stays in the comparison.
        let (counting, uncertain) =
            in_b.get(id).map_or((&[][..], &[][..]), |b| (&b.counting[..], &b.uncertain[..]));
        let mut compared = figure(id, a.unit, a.direction, &a.counting, counting);
        compared.not_counted = [a.uncertain.len(), uncertain.len()];
        // A busy machine makes only missed values uncertain, which may be all of the slower set. They are
        // shown untested.
        let shown = match (a.counting.is_empty(), counting.is_empty()) {
            (true, false) => Some((&mut compared.a, &a.uncertain[..])),
            (false, true) => Some((&mut compared.b, uncertain)),
            _ => None,
        };
        if let Some((side, values)) = shown.filter(|(_, values)| is_experiment && !values.is_empty()) {
            *side = sample(values);
            compared.change = Change::NotCounted;
        }
        compared
    });
    ScenarioComparison {
        scenario: name.to_owned(),
        servers: [servers(a), servers(b)].map(|servers| servers.into_iter().collect()),
        verdicts: [a, b].map(|runs| runs.iter().map(|run| run.result.verdict).collect()),
        figures: figures.collect(),
    }
}

/// What the active node used.
fn usage(a: &[PastRun], b: &[PastRun]) -> Vec<FigureComparison> {
    let compared = |(id, gauge): (&str, Gauge)| {
        let (unit, per_unit) = unit_of(gauge);
        let level = |run: &PastRun| Some(*run.result.growth()?.levels.get(&gauge)? as f64 / per_unit);
        let [a, b] = [a, b].map(|runs| runs.iter().filter_map(level).collect::<Vec<_>>());
        if !a.is_empty() && !b.is_empty() { Some(figure(id, unit, Direction::Lower, &a, &b)) } else { None }
    };
    USAGE.into_iter().filter_map(compared).collect()
}

fn unit_of(gauge: Gauge) -> (&'static str, f64) {
    if gauge.is_in_bytes() { ("MiB", f64::from(1 << 20)) } else { ("", 1.0) }
}

/// What a server uses varies so little between runs that any two builds differ significantly.
fn only_if_large(figure: FigureComparison) -> FigureComparison {
    let gauge = USAGE.into_iter().find(|(id, _)| *id == figure.id).map(|(_, gauge)| gauge);
    let least = gauge.map_or(0.0, |gauge| material(gauge, 0.0) / unit_of(gauge).1);
    let is_small = (figure.b.median - figure.a.median).abs() < least.max(USAGE_CHANGE_MIN * figure.a.median);
    let change = if is_small && figure.p.is_some() { Change::NoneShown } else { figure.change };
    FigureComparison { change, ..figure }
}

struct Values<'r> {
    unit: &'r str,
    direction: Direction,
    counting: Vec<f64>,
    uncertain: Vec<f64>,
}

fn values(runs: &[PastRun]) -> BTreeMap<&str, Values<'_>> {
    let mut values = BTreeMap::new();
    for figure in runs.iter().flat_map(|run| metrics::from_result(&run.result)) {
        let Metric { id, unit, direction, value, counts, .. } = figure;
        let of = values.entry(id).or_insert_with(|| Values {
            unit,
            direction,
            counting: Vec::new(),
            uncertain: Vec::new(),
        });
        if counts { of.counting.push(value) } else { of.uncertain.push(value) }
    }
    values
}

/// Not corrected and not judged yet.
fn figure(id: &str, unit: &str, direction: Direction, a: &[f64], b: &[f64]) -> FigureComparison {
    let enough = a.len() >= RUNS_MIN && b.len() >= RUNS_MIN;
    FigureComparison {
        id: id.to_owned(),
        unit: unit.to_owned(),
        direction,
        a: sample(a),
        b: sample(b),
        not_counted: [0, 0],
        p: if enough { Some(chance(a, b)) } else { None },
        change: Change::TooFewRuns,
    }
}

/// How likely two sets of the same kind would differ at least this much.
pub fn chance(a: &[f64], b: &[f64]) -> f64 {
    // Equal values cannot be ranked.
    if a.iter().chain(b).all(|value| *value == a[0]) {
        return 1.0;
    }
    // The exact method is not used: in statrs 0.19 it returns the wrong probability unless the first set is
    // the larger one.
    let method = MannWhitneyUMethod::AsymptoticInclContinuityCorrection;
    let tested = mannwhitneyu(a, b, method, Alternative::TwoSided);
    tested.map_or(1.0, |(_, p)| if p.is_finite() { p } else { 1.0 })
}

/// Applies Holm's correction to all comparisons, and then judges them.
fn correct(scenarios: &mut [ScenarioComparison]) {
    let tested = scenarios.iter_mut().flat_map(|scenario| &mut scenario.figures).filter(|f| f.p.is_some());
    // A value that is the same in every run cannot differ by chance, so it does not count.
    let (still, mut figures): (Vec<_>, Vec<_>) = tested.partition(|figure| figure.is_constant());
    still.into_iter().for_each(|figure| figure.change = Change::NoneShown);
    figures.sort_by(|one, other| one.p.unwrap_or(1.0).total_cmp(&other.p.unwrap_or(1.0)));
    let count = figures.len();
    let mut highest = 0.0_f64;
    let mut significant = 0;
    for (index, figure) in figures.into_iter().enumerate() {
        highest = highest.max(figure.p.unwrap_or(1.0) * (count - index) as f64).min(1.0);
        figure.p = Some(highest);
        let risen = figure.b.median > figure.a.median;
        figure.change = match (highest < CHANCE_MAX, figure.direction) {
            (false, _) if !can_differ(figure.a.runs, figure.b.runs, count - significant) => {
                Change::TooFewRuns
            }
            (false, _) => Change::NoneShown,
            (true, Direction::Neither) => Change::Other,
            (true, Direction::Lower) if risen => Change::Worse,
            (true, Direction::Higher) if !risen => Change::Worse,
            (true, _) => Change::Better,
        };
        significant += usize::from(highest < CHANCE_MAX);
    }
}

/// Whether sets of these sizes that do not overlap at all would be significant among so many metrics.
fn can_differ(a: usize, b: usize, metrics: usize) -> bool {
    let ranks: Vec<f64> = (0..a + b).map(|rank| rank as f64).collect();
    chance(&ranks[..a], &ranks[a..]) * (metrics as f64) < CHANCE_MAX
}

/// The runs on each side with which any of the metrics that vary can differ significantly.
pub fn runs_needed(compared: &RunComparison) -> usize {
    let figures = compared.scenarios.iter().flat_map(|scenario| &scenario.figures);
    let metrics = figures.filter(|figure| !figure.is_constant()).count();
    (RUNS_MIN..).find(|runs| can_differ(*runs, *runs, metrics)).unwrap_or(RUNS_MIN)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn judged(direction: Direction, a: &[f64], b: &[f64]) -> FigureComparison {
        let mut scenarios = [ScenarioComparison {
            scenario: "s".into(),
            servers: [vec![], vec![]],
            verdicts: [vec![], vec![]],
            figures: vec![figure("read.p99", "ms", direction, a, b)],
        }];
        correct(&mut scenarios);
        scenarios[0].figures[0].clone()
    }

    #[test]
    fn only_a_clear_difference_is_significant() {
        let a = [1.0, 1.1, 1.2, 1.3, 1.4];
        let far = [2.0, 2.1, 2.2, 2.3, 2.4];
        let near = [1.05, 1.15, 1.25, 1.12, 1.31];
        assert_eq!(judged(Direction::Lower, &a, &far).change, Change::Worse);
        assert_eq!(judged(Direction::Higher, &a, &far).change, Change::Better);
        assert_eq!(judged(Direction::Neither, &a, &far).change, Change::Other);
        assert_eq!(judged(Direction::Lower, &far, &a).change, Change::Better);
        assert_eq!(judged(Direction::Lower, &a, &near).change, Change::NoneShown);
        let same = [0.0; 5];
        assert_eq!(judged(Direction::Lower, &same, &same).p, Some(1.0));
        // Two of 252 arrangements are this far apart, which is 0.8 %. The normal approximation gives slightly
        // more.
        let p = judged(Direction::Lower, &a, &far).p.unwrap();
        assert!((0.008..0.013).contains(&p), "{p}");
        assert_eq!(judged(Direction::Lower, &far, &a).p, Some(p));
    }

    #[test]
    fn three_runs_show_nothing() {
        let few = judged(Direction::Lower, &[1.0, 1.1, 1.2], &[9.0, 9.1, 9.2]);
        assert_eq!((few.change, few.p), (Change::TooFewRuns, None));
    }

    #[test]
    fn many_figures_are_corrected_for_chance_findings() {
        let a = [1.0, 1.1, 1.2, 1.3];
        let b = [2.0, 2.1, 2.2, 2.3];
        assert_eq!(judged(Direction::Lower, &a, &b).change, Change::Worse);
        let one = |a: &[f64], b: &[f64]| figure("x", "ms", Direction::Lower, a, b);
        let noise = [1.02, 1.12, 1.22, 1.18];
        let mut scenarios = [ScenarioComparison {
            scenario: "s".into(),
            servers: [vec![], vec![]],
            verdicts: [vec![], vec![]],
            figures: vec![one(&a, &b), one(&a, &noise), one(&a, &noise)],
        }];
        correct(&mut scenarios);
        let [first, second, _] = &scenarios[0].figures[..] else { panic!() };
        assert_eq!(first.change, Change::TooFewRuns, "{:?}", first.p);
        assert!(first.p.unwrap() <= second.p.unwrap());
    }
}
