//! The metrics of results: their names, whether higher or lower is better, and the range of several of them.

use vaultquake_model::{
    Bound, Comparison, Direction, LevelFigure, ObjectiveId, ObjectiveRow, RunResult, Sample, ServiceLevel,
    Unit, Verdict, median,
};

/// A measured metric of a run.
pub struct Metric<'r> {
    pub id: &'r str,
    pub unit: &'r str,
    pub direction: Direction,
    pub value: f64,
    /// Whether the metric says something about the server. A metric from a disturbed machine is shown but not
    /// counted.
    pub counts: bool,
    pub verdict: Verdict,
}

pub fn from_result(result: &RunResult) -> impl Iterator<Item = Metric<'_>> {
    result.objectives.iter().filter_map(|row| {
        Some(Metric {
            id: &row.id,
            unit: &row.unit,
            direction: if row.has_limit() { direction(&row.target) } else { direction_without_limit(row) },
            value: row.measured.filter(|value| value.is_finite())?,
            counts: counts(row),
            verdict: row.verdict,
        })
    })
}

/// Whether the value of a row says something about the server.
pub(crate) fn counts(row: &ObjectiveRow) -> bool {
    if row.has_limit() {
        row.verdict != Verdict::Inconclusive || is_only_close(row)
    } else {
        row.note.is_empty()
    }
}

fn direction_without_limit(row: &ObjectiveRow) -> Direction {
    use ObjectiveId::{DbTtl, PkiTtl, Quorum, TlsMin, TokenTtl};
    let is_errors = ServiceLevel::of(&row.id).is_some_and(|level| level.figure == LevelFigure::Errors);
    let is_amount = [Unit::Percent, Unit::PerSecond].iter().any(|unit| unit.name() == row.unit);
    match ObjectiveId::from_id(&row.id) {
        Some(TokenTtl | DbTtl | PkiTtl) => Direction::Neither,
        Some(TlsMin | Quorum) => Direction::Higher,
        _ if is_amount && !is_errors => Direction::Higher,
        _ => Direction::Lower,
    }
}

/// Whether the row is inconclusive only because the promise lies within its interval. Such a metric is as
/// good as any other. Leaving it out would remove exactly the values close to the promise.
fn is_only_close(row: &ObjectiveRow) -> bool {
    match (row.interval, row.target.parse::<Bound>()) {
        (Some([low, high]), Ok(bound)) => (low..=high).contains(&bound.value),
        _ => false,
    }
}

pub fn direction(target: &str) -> Direction {
    match target.parse::<Bound>().map(|bound| (bound.comparison, bound.value)) {
        Ok((Comparison::Less | Comparison::AtMost, _)) => Direction::Lower,
        Ok((Comparison::More | Comparison::AtLeast, _)) => Direction::Higher,
        // "RTO 0 s" is promised as an exact value, but less is better.
        Ok((Comparison::Equal, 0.0)) => Direction::Lower,
        _ => Direction::Neither,
    }
}

pub fn sample(values: &[f64]) -> Sample {
    let sorted = sorted(values);
    Sample {
        runs: sorted.len(),
        median: median(sorted.iter().copied()).unwrap_or(f64::NAN),
        min: sorted.first().copied().unwrap_or(f64::NAN),
        max: sorted.last().copied().unwrap_or(f64::NAN),
    }
}

pub fn sorted(values: &[f64]) -> Vec<f64> {
    let mut sorted = values.to_vec();
    sorted.sort_by(f64::total_cmp);
    sorted
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_inconclusive_figure_counts_only_where_the_promise_lies_within_its_interval() {
        let run = vaultquake_model::testing::kill_run().promise("failover.mttr", "< 60 s").build();
        let mut result = crate::verdict::judge(&run);
        result.objectives.retain(|row| row.id == "failover.mttr");
        let mut counts = |verdict, interval| {
            let row = &mut result.objectives[0];
            row.verdict = verdict;
            row.interval = interval;
            row.measured = Some(60.1);
            from_result(&result).next().unwrap().counts
        };
        assert!(counts(Verdict::Pass, None) && counts(Verdict::Fail, None));
        assert!(counts(Verdict::Inconclusive, Some([59.9, 60.2])));
        assert!(!counts(Verdict::Inconclusive, Some([60.0001, 60.2])), "disturbed, and not only close");
        assert!(!counts(Verdict::Inconclusive, None));
    }

    #[test]
    fn the_promise_says_which_way_is_better() {
        assert_eq!(direction("< 5 ms"), Direction::Lower);
        assert_eq!(direction("≥ 99.99 %"), Direction::Higher);
        assert_eq!(direction("= 0"), Direction::Lower);
        assert_eq!(direction("= 1 h"), Direction::Neither);
        assert_eq!(direction("found"), Direction::Neither);
    }
}
