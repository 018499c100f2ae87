//! How long a new leader needs at the cluster's size, from the runs at one size or at three.

use crate::assessment::{Spread, Takeover, TakeoverRun};
use crate::reading::DrillResult;
use crate::sizes::Trial;

/// `None` unless the run saw each takeover to its end. Leaving out the slow ones would flatter the cluster.
pub fn measured(trial: &Trial, reading: &DrillResult) -> Option<TakeoverRun> {
    let times = reading
        .takeovers
        .iter()
        .map(|times| Some([times.elected_ms, times.served_ms?, times.restored_ms?.max(times.served_ms?)]));
    let times = times.collect::<Option<Vec<_>>>().filter(|all| !all.is_empty())?;
    let [elected_s, serves_s, loaded_s] = [0, 1, 2]
        .map(|part| Spread::from_samples(&times.iter().map(|ms| ms[part] / 1e3).collect::<Vec<_>>()));
    Some(TakeoverRun {
        store: trial.fill.words(),
        share: trial.share,
        elected_s,
        serves_s,
        loaded_s,
        run: reading.run.clone(),
    })
}

/// `runs` must not be empty. `empty` are the runs of a lost leader with an empty store.
pub fn estimate(runs: Vec<TakeoverRun>, empty: &[DrillResult]) -> Takeover {
    let at_size = |time: fn(&TakeoverRun) -> Spread| {
        extrapolate(&runs.iter().map(|run| (run.share, time(run).typical)).collect::<Vec<_>>())
    };
    let serves_s = at_size(|run| run.serves_s);
    let when_empty =
        empty.iter().flat_map(|reading| &reading.takeovers).filter_map(|times| Some(times.served_ms? / 1e3));
    Takeover {
        elected_s: Spread::median(runs.iter().map(|run| run.elected_s.typical)),
        serves_s,
        loaded_s: at_size(|run| run.loaded_s).max(serves_s),
        added_s: (serves_s - Spread::median(when_empty)).max(0.0),
        is_extrapolated: runs.len() > 1,
        runs,
    }
}

/// The value at 1 of the line that fits best. It never falls.
fn extrapolate(points: &[(f64, f64)]) -> f64 {
    let mean = |term: &dyn Fn(f64, f64) -> f64| {
        points.iter().map(|(share, time)| term(*share, *time)).sum::<f64>() / points.len() as f64
    };
    let mean_share = mean(&|share, _| share);
    let mean_time = mean(&|_, time| time);
    let variance = mean(&|share, _| (share - mean_share).powi(2));
    let covariance = mean(&|share, time| (share - mean_share) * (time - mean_time));
    let slope = if variance > 0.0 { covariance / variance } else { 0.0 };
    mean_time + slope.max(0.0) * (1.0 - mean_share)
}

#[cfg(test)]
mod tests {
    use super::*;
    use vaultquake_judge::objectives::TakeoverTimes;

    #[test]
    fn only_the_part_that_grows_is_extrapolated() {
        assert_eq!(extrapolate(&[(0.2, 9.0), (0.1, 5.0), (0.05, 3.0)]).round(), 41.0);
        assert_eq!([extrapolate(&[(0.98, 9.0)]), extrapolate(&[(0.2, 1.0), (0.1, 3.0)])], [9.0, 2.0]);
    }

    #[test]
    fn a_takeover_that_did_not_end_leaves_no_figure() {
        let trial = Trial { fill: vaultquake_model::Fill::EMPTY, share: 1.0, kills: 2, filling_s: 0 };
        let loaded_s = |second_ms| {
            let takeovers = [Some(2e3), second_ms].map(|restored_ms| TakeoverTimes {
                elected_ms: 0.0,
                served_ms: Some(1.0),
                restored_ms,
            });
            Some(
                measured(&trial, &DrillResult { takeovers: takeovers.into(), ..DrillResult::default() })?
                    .loaded_s
                    .typical,
            )
        };
        assert_eq!([loaded_s(Some(4e3)), loaded_s(None)], [Some(3.0), None]);
    }
}
