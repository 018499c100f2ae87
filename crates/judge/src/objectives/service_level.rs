//! Service levels that people name themselves: a percentile, an error rate or the availability of one
//! operation.

use super::measurement::Judged;
use super::{availability, latency};
use crate::facts::Facts;
use vaultquake_model::{Bound, LevelFigure, ServiceLevel};

pub fn judge(facts: &Facts, bound: Bound, level: &ServiceLevel) -> Judged {
    match level.figure {
        LevelFigure::Percentile(percent) => latency::judge(facts, bound, level, percent),
        LevelFigure::Errors | LevelFigure::Availability => availability::of_level(facts, bound, level),
    }
}

#[cfg(test)]
mod tests {
    use vaultquake_model::Verdict::*;
    use vaultquake_model::record::SavedRun;
    use vaultquake_model::testing::*;
    use vaultquake_model::{Event, FaultKind, ObjectiveRow, Verdict};

    fn row(run: &SavedRun, id: &str) -> ObjectiveRow {
        let result = crate::verdict::judge(run);
        result.objectives.into_iter().find(|row| row.id == id).expect("the row exists")
    }

    #[track_caller]
    fn check(run: RunBuilder, id: &str, target: &str, verdict: Verdict, measured: Option<f64>, note: &str) {
        let row = row(&run.promise(id, target).build(), id);
        let is_near = match (row.measured, measured) {
            (Some(got), Some(expected)) => (got - expected).abs() < 0.01,
            (got, expected) => got == expected,
        };
        assert!(row.verdict == verdict && is_near && row.note.contains(note), "{row:?}");
    }

    #[test]
    fn any_percentile_is_kept_missed_or_undecided() {
        check(steady_run(), "read.p95", "< 2 ms", Pass, Some(1.5), "");
        check(steady_run(), "read.any.p95", "< 2 ms", Pass, Some(1.5), "");
        check(steady_run(), "read.p95", "< 1 ms", Fail, Some(1.5), "");
        check(
            steady_run(),
            "read.p99.9",
            "< 2 ms",
            Inconclusive,
            Some(1.5),
            "about 3838 are needed if the results stay the same (38 s",
        );
        check(
            steady_run(),
            "read.leader.p95",
            "< 2 ms",
            Inconclusive,
            None,
            "no load of kv2.read via leader",
        );
        check(steady_run(), "read.fault.p95", "< 2 ms", Inconclusive, None, "0 requests in the fault phase");
    }

    #[test]
    fn a_refused_request_does_not_make_a_fault_look_fast() {
        // A third of the reads is refused after 1 ms. All others take 1.5 ms.
        check(kill_run(), "read.fault.p25", "< 1.2 ms", Fail, Some(1.5), "");
    }

    #[test]
    fn the_note_has_a_latency_for_each_fault_and_action() {
        let action = Event::ActionRequested { action: "a1".into(), what: "write tidy".into() };
        let run = RunBuilder::new()
            .load("kv2.read", "leader", 100.0)
            .phases(1e3, 5e3, 15e3, 16e3)
            .requested(5e3, "f1", FaultKind::Pause, "n3", &["n3"])
            .applied(5_001.0, "f1")
            .healed(8e3, "f1")
            .event(10e3, action)
            .traffic(0, 0.0, 16e3, |t_ms| Response::ok(if t_ms < 10e3 { 1.0 } else { 2.0 }));
        let note = "by step: f1 (pause) 1.0 ms of 300 requests, a1 2.0 ms of 500 requests";
        check(run, "read.fault.p90", "< 5 ms", Pass, Some(2.0), note);
    }

    #[test]
    fn errors_and_availability_are_counted_over_the_run_or_in_one_phase() {
        // 220 of 760 writes are refused, all of them in the fault phase.
        let percent = 220.0 / 7.6;
        check(kill_run(), "write.errors", "< 0.1 %", Fail, Some(percent), "");
        check(kill_run(), "write.availability", ">= 99.9 %", Fail, Some(100.0 - percent), "");
        check(kill_run(), "write.steady.errors", "< 2 %", Pass, Some(0.0), "");
        check(kill_run(), "write.steady.errors", "< 0.1 %", Inconclusive, Some(0.0), "are too few");
        check(kill_run(), "write.recovery.availability", ">= 98 %", Pass, Some(100.0), "");
        check(kill_run(), "login.errors", "< 1 %", Inconclusive, None, "no load of approle.login");
    }

    #[test]
    fn runs_side_by_side_decide_no_percentile() {
        let mut run = steady_run().promise("read.p95", "< 2 ms").promise("read.errors", "< 1 %").build();
        run.info.side_by_side = 2;
        assert_eq!(row(&run, "read.p95").verdict, Inconclusive);
        assert_eq!(row(&run, "read.errors").verdict, Pass);
    }
}
