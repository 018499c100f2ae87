//! Judges a percentile by the requests of all runs of one scenario. A single run has too few to tell a
//! latency from a limit near it.
//!
//! A busy machine only adds time. So the limit is kept if the latencies keep it as measured, and missed if
//! they miss it even without the time that the machine can have added.

use super::evidence::Measured;
use crate::facts::Latencies;
use crate::objectives::pooled_percentile;
use crate::verdict::LatencySample;
use std::collections::BTreeMap;
use vaultquake_model::{LevelFigure, Objective, ObjectiveRow, ServiceLevel, Verdict};

/// One sample for each load. Empty unless every run has samples for the id.
pub(super) fn pool(id: &str, runs: &[&Measured]) -> Vec<LatencySample> {
    let mut by_load = BTreeMap::<&str, LatencySample>::new();
    for run in runs {
        let Some(samples) = run.latencies.get(id) else { return Vec::new() };
        for sample in samples {
            let pooled = by_load.entry(&sample.load).or_insert_with(|| LatencySample {
                load: sample.load.clone(),
                measured: Latencies::default(),
                of_server: Latencies::default(),
                excuse: None,
            });
            pooled.measured.add(&sample.measured);
            pooled.of_server.add(&sample.of_server);
            pooled.excuse = pooled.excuse.take().or_else(|| sample.excuse.clone());
        }
    }
    by_load.into_values().collect()
}

/// The row of the worst load, made from the row of one of the runs. `None` if they cannot be pooled.
pub(super) fn pooled_row(
    promise: &Objective,
    runs: &[&Measured],
    of_one: &ObjectiveRow,
) -> Option<ObjectiveRow> {
    let LevelFigure::Percentile(percent) = ServiceLevel::of(&promise.id)?.figure else { return None };
    let row_of = |sample: LatencySample| {
        let mut figure = pooled_percentile(&sample.measured, &promise.target, percent / 100.0);
        let of_server = pooled_percentile(&sample.of_server, &promise.target, percent / 100.0);
        if figure.verdict == Verdict::Fail && of_server.verdict != Verdict::Fail {
            figure = figure.doubted(format!("missed, but {}", sample.excuse.unwrap_or_default()));
        }
        ObjectiveRow {
            measured: figure.measured,
            interval: figure.interval,
            samples: figure.samples,
            verdict: figure.verdict,
            note: figure.note,
            breakdown: Vec::new(),
            ..of_one.clone()
        }
    };
    let value = |row: &ObjectiveRow| row.measured.unwrap_or(f64::INFINITY);
    let rows = pool(&promise.id, runs).into_iter().map(row_of);
    rows.max_by(|a, b| a.verdict.cmp(&b.verdict).then(value(a).total_cmp(&value(b))))
}

#[cfg(test)]
mod tests {
    use crate::night::tests::{BENCHMARK, Nights, OTHER, edited, item, runs};
    use crate::night::{Measured, NightRun};
    use crate::verdict::{judge_and_picture, latency_samples_in_memory};
    use vaultquake_model::PromiseStatus::{Holds, Missed, Undecided};
    use vaultquake_model::testing::{Response, RunBuilder};
    use vaultquake_model::{Objective, PromiseRow, Verdict};

    const P99: &str = "read.p99";

    /// 800 reads of 1 ms, of which so many take 8 ms.
    fn light_load(slow: u32) -> NightRun {
        let slow_ms = 5e3..5e3 + 25.0 * f64::from(slow);
        let response = |t_ms| Response::ok(if slow_ms.contains(&t_ms) { 8.0 } else { 1.0 });
        let run = RunBuilder::new()
            .load("kv2.read", "leader", 40.0)
            .phases(2e3, 22e3, 22e3, 23e3)
            .traffic(0, 0.0, 23e3, response)
            .promise(P99, "< 5 ms")
            .build();
        let (result, charts) = judge_and_picture(&run);
        let mut measured = Measured::new(&run.info.scenario, &run, result, &charts, &Default::default());
        measured.latencies = latency_samples_in_memory(&run);
        measured.result.verdict = Verdict::Pass;
        measured.result.invariants.clear();
        measured.result.objectives.retain(|row| row.id == P99);
        measured.result.objectives[0].gating = false;
        measured.result.objectives[0].source = "ours".into();
        NightRun { measured: Some(measured), ..runs(BENCHMARK, &[0.0]).remove(0) }
    }

    fn night(runs: Vec<NightRun>) -> Nights {
        let mut nights = Nights::new();
        let target = "< 5 ms".parse().unwrap();
        nights.evidence.promises =
            vec![Objective { id: P99.into(), target, source: "ours".into(), words: None }];
        nights.evidence.are_promises_own = true;
        nights.evidence.runs = runs;
        nights
    }

    fn row(nights: &Nights) -> PromiseRow {
        nights.evidence.judge(&nights.suite).promises.remove(0)
    }

    #[test]
    fn runs_that_are_undecided_one_by_one_decide_together() {
        for (slow, status, ms, verdict) in [(4, Holds, 1.0, Verdict::Pass), (13, Missed, 8.0, Verdict::Fail)]
        {
            assert_eq!(row(&night(vec![light_load(slow)])).status, Undecided);
            let nights = night(vec![light_load(slow); 3]);
            let pooled = row(&nights);
            assert_eq!((pooled.status, pooled.measured.map(f64::round)), (status, Some(ms)));
            assert!(
                pooled.note.contains("2400 requests of 3 runs") && pooled.note.contains("on this machine")
            );
            assert_eq!(nights.evidence.judge(&nights.suite).verdict, Some(verdict));
        }
    }

    #[test]
    fn an_undecided_percentile_gets_up_to_seven_runs() {
        let is_repeated = |slow, count| {
            let nights = night(vec![light_load(slow); count]);
            nights.evidence.wants_repeat(&nights.suite, &item(BENCHMARK))
        };
        assert_eq!([is_repeated(8, 3), is_repeated(8, 7), is_repeated(0, 3)], [true, false, false]);
    }

    #[test]
    fn the_pool_does_not_hide_a_run_that_missed_the_limit_and_broke_down() {
        let broken = edited(vec![light_load(100)], |run| {
            run.is_valid = false;
            run.result.verdict = Verdict::Fail;
        });
        assert_eq!(row(&night([vec![light_load(0); 3], broken].concat())).status, Undecided);
    }

    #[test]
    fn a_miss_that_the_machine_explains_is_undecided() {
        let on_a_busy_machine = edited(vec![light_load(30); 3], |run| {
            let sample = &mut run.latencies.get_mut(P99).unwrap()[0];
            sample.of_server = crate::facts::Latencies::of([1_000; 800]);
            sample.excuse = Some("other processes used the machine".into());
        });
        let excused = row(&night(on_a_busy_machine));
        assert!(excused.status == Undecided && excused.note.ends_with("used the machine"), "{excused:?}");
    }

    #[test]
    fn a_scenario_that_expects_the_latency_decides_it_only_with_a_verdict() {
        let with_expecting = |slow| {
            let mut expecting = edited(vec![light_load(slow)], |run| run.result.objectives[0].gating = true);
            expecting[0].listed.item = item(OTHER);
            row(&night([vec![light_load(0); 3], expecting].concat()))
        };
        assert_eq!(with_expecting(100).status, Missed);
        let kept = with_expecting(8);
        assert!(kept.status == Holds && kept.note.ends_with("undecided in partition"), "{kept:?}");
    }
}
