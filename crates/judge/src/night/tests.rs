//! Nights in a row, with runs whose results are set by hand.

use super::*;
use crate::disruption::Disruption;
use crate::verdict::judge_and_picture;
use std::sync::LazyLock;
use vaultquake_model::FindingStatus::{Flaky, Gone, Known, New};
use vaultquake_model::Verdict::{Fail, Inconclusive, Pass};
use vaultquake_model::testing::{Response, RunBuilder, kill_run};
use vaultquake_model::{
    AcceptedCheck, LeftOut, LeftOutFor, Objective, Span, SuiteBackend, SuiteRun, Violation,
};

pub(super) const MTTR: &str = "failover.mttr";
pub(super) const BENCHMARK: &str = "kill";
pub(super) const OTHER: &str = "partition";

pub(super) fn item(name: &str) -> SuiteItem {
    SuiteItem {
        group: name.into(),
        scenario: name.into(),
        backend: SuiteBackend::Process,
        server: None,
        upgrade: None,
    }
}

/// A run with an outage of so many seconds, of which 60 are promised.
fn run(name: &str, seconds: f64) -> NightRun {
    static JUDGED: LazyLock<Measured> = LazyLock::new(|| {
        let run = kill_run().promise(MTTR, "< 60 s").build();
        let (result, charts) = judge_and_picture(&run);
        Measured::new(&run.info.scenario, &run, result, &charts, &Default::default())
    });
    let mut measured = JUDGED.clone();
    let verdict = if seconds < 60.0 { Pass } else { Fail };
    measured.result.objectives.retain(|row| row.id == MTTR);
    measured.result.invariants.retain(|row| row.id == "no-lost-writes");
    let row = &mut measured.result.objectives[0];
    row.gating = true;
    row.verdict = verdict;
    row.measured = Some(seconds);
    row.source = "ours".into();
    measured.result.verdict = verdict;
    measured.cost = Some(("leader".into(), Disruption { seconds, lasting_share: 0.0 }));
    let listed = SuiteRun {
        item: item(name),
        seed: 1,
        verdict: Some(verdict),
        said: String::new(),
        folder: None,
        took_ms: 1.0,
    };
    NightRun { listed, measured: Some(measured), has_harness_failed: false }
}

pub(super) fn runs(name: &str, seconds: &[f64]) -> Vec<NightRun> {
    seconds.iter().map(|seconds| run(name, *seconds)).collect()
}

pub(super) fn invalidate(run: &mut Measured) {
    run.result.verdict = Inconclusive;
    run.is_valid = false;
}

pub(super) fn edited(mut runs: Vec<NightRun>, edit: impl FnMut(&mut Measured)) -> Vec<NightRun> {
    runs.iter_mut().flat_map(|run| &mut run.measured).for_each(edit);
    runs
}

pub(super) fn lose_a_write(run: &mut Measured) {
    let row = &mut run.result.invariants[0];
    row.gating = true;
    row.verdict = Fail;
    row.violations = vec![Violation::default()];
    run.result.verdict = Fail;
}

pub(super) struct Nights {
    pub evidence: NightEvidence,
    pub suite: SuiteReport,
}

impl Nights {
    pub fn new() -> Self {
        let promise = |(id, target): (&str, &str)| Objective {
            id: id.into(),
            target: target.parse().unwrap(),
            source: "ours".into(),
            words: None,
        };
        let evidence = NightEvidence {
            fail_on: FailOn::News,
            promises: [(MTTR, "< 60 s"), ("availability", ">= 99.99 %")].map(promise).into(),
            failures_per_month: 1.0,
            benchmark: BENCHMARK.into(),
            ..NightEvidence::default()
        };
        let suite = SuiteReport {
            version: 1,
            suite: "nightly".into(),
            summary: String::new(),
            night: 0,
            first_seed: 1,
            within: Span::from_secs(60),
            server: "openbao".into(),
            started_at: jiff::Timestamp::UNIX_EPOCH,
            elapsed_ms: 1.0,
            end: SuiteEnd::Whole,
            runs: Vec::new(),
            left_out: vec![LeftOut { item: item(OTHER), reason: LeftOutFor::Rotation, why: String::new() }],
        };
        Self { evidence, suite }
    }

    fn wants_repeat(&mut self, name: &str, seconds: &[f64]) -> bool {
        self.evidence.runs = runs(name, seconds);
        self.evidence.wants_repeat(&self.suite, &item(name))
    }

    #[track_caller]
    pub fn expect(&mut self, runs: Vec<NightRun>, verdict: Verdict, statuses: &[FindingStatus]) -> SloReport {
        self.evidence.runs = runs;
        let report = self.evidence.judge(&self.suite);
        let found: Vec<_> = report.findings.iter().map(|finding| finding.status).collect();
        assert_eq!((report.verdict, &found[..]), (Some(verdict), statuses), "{report:#?}");
        let stored = serde_json::to_vec(&self.evidence.remember(&self.suite, &report)).unwrap();
        self.evidence.history = serde_json::from_slice(&stored).unwrap();
        self.suite.night += 1;
        report
    }

    pub fn accept(&mut self, check: &str, scenario: Option<&str>) {
        self.evidence.accepted = vec![AcceptedCheck {
            check: check.into(),
            scenario: scenario.map(Into::into),
            subject: None,
            product: None,
            at_most: None,
            reason: "agreed".into(),
        }];
    }
}

#[test]
fn a_failure_is_flaky_new_known_worse_and_gone() {
    let mut nights = Nights::new();
    assert!(
        nights.wants_repeat(OTHER, &[70.0])
            && !nights.wants_repeat(OTHER, &[70.0, 70.0])
            && !nights.wants_repeat(OTHER, &[9.0])
    );
    assert_eq!(
        nights.expect(runs(OTHER, &[70.0, 9.0]), Pass, &[Flaky]).promises[0].status,
        PromiseStatus::Undecided
    );
    assert!(nights.wants_repeat(BENCHMARK, &[70.0, 9.0, 9.0]) && !nights.wants_repeat(OTHER, &[70.0, 9.0]));
    nights.expect(runs(OTHER, &[70.0, 71.0]), Fail, &[New]);
    assert!(!nights.wants_repeat(OTHER, &[70.0]) && nights.wants_repeat(OTHER, &[9.0]));
    nights.expect(runs(OTHER, &[75.0]), Pass, &[Known]);
    let elsewhere = nights.expect(runs(BENCHMARK, &[9.0]), Pass, &[Known]);
    assert_eq!(elsewhere.promises[0].status, PromiseStatus::Missed);
    nights.expect(runs(OTHER, &[200.0, 200.0]), Fail, &[New]);
    let fixed = nights.expect(runs(OTHER, &[9.0, 9.0]), Pass, &[Gone]);
    assert_eq!((fixed.promises[0].status, fixed.promises[0].nights.len()), (PromiseStatus::Holds, 6));
    nights.expect(runs(OTHER, &[9.0]), Pass, &[]);
}

#[test]
fn a_limit_that_nobody_promised_is_news_only_beyond_ten_times_its_value() {
    let mut nights = Nights::new();
    nights.evidence.unpromised_latencies = nights.evidence.promises[..1].into();
    assert!(nights.wants_repeat(OTHER, &[610.0]) && !nights.wants_repeat(OTHER, &[590.0]));
    nights.expect(runs(OTHER, &[610.0, 590.0]), Pass, &[Known]);
    assert!(nights.expect(runs(BENCHMARK, &[9.0]), Pass, &[Known]).promises[0].accepted.is_some());
    nights.expect(runs(OTHER, &[610.0, 620.0]), Fail, &[New]);
    assert!(nights.expect(runs(BENCHMARK, &[9.0]), Pass, &[Known]).promises[0].accepted.is_none());
}

#[test]
fn neither_a_killed_night_nor_a_retried_job_makes_a_failure_known() {
    let mut nights = Nights::new();
    nights.suite.end = SuiteEnd::UnderWay;
    nights.expect(runs(OTHER, &[70.0]), Fail, &[New]);
    nights.suite.end = SuiteEnd::Whole;
    nights.expect(runs(OTHER, &[70.0]), Fail, &[New]);
    nights.suite.night -= 1;
    nights.expect(runs(OTHER, &[70.0]), Fail, &[New]);
}

#[test]
fn a_suite_without_the_key_fails_for_every_failure() {
    let mut nights = Nights::new();
    nights.evidence.fail_on = FailOn::Failure;
    assert!(!nights.wants_repeat(OTHER, &[70.0]));
    nights.expect(runs(OTHER, &[70.0, 9.0]), Fail, &[Flaky]);
    nights.expect(runs(OTHER, &[70.0]), Fail, &[New]);
    nights.expect(runs(OTHER, &[70.0]), Fail, &[Known]);
    nights.expect(runs(OTHER, &[9.0]), Pass, &[Gone]);
}

#[test]
fn a_lost_write_stays_red_until_the_cluster_changes_or_it_is_accepted() {
    let mut nights = Nights::new();
    let sound = || runs(BENCHMARK, &[9.0, 9.0]);
    let lossy = || [edited(runs(BENCHMARK, &[9.0]), lose_a_write), sound()].concat();
    nights.expect(lossy(), Fail, &[New]);
    nights.expect(sound(), Fail, &[Known]);
    let upgraded = edited(sound(), |run| drop(run.settings.insert("version".into(), "9".into())));
    assert!(nights.expect(upgraded, Pass, &[Gone]).changes[0].ends_with("→ 9"));
    nights.accept("no-lost-writes", None);
    nights.expect(lossy(), Fail, &[New]);
    nights.accept("no-lost-writes", Some(BENCHMARK));
    nights.expect(sound(), Pass, &[Gone]);
}

#[test]
fn a_longer_outage_is_news_within_its_promise_and_never_becomes_the_baseline_by_itself() {
    let mut nights = Nights::new();
    let slow = || runs(BENCHMARK, &[20.0, 21.0, 22.0, 23.0, 24.0]);
    nights.expect(edited(runs(BENCHMARK, &[10.0, 11.0, 13.0]), |run| run.is_overloaded = true), Pass, &[]);
    assert!(
        nights.wants_repeat(BENCHMARK, &[20.0, 21.0, 22.0])
            && !nights.wants_repeat(BENCHMARK, &[12.0, 13.0, 25.0])
    );
    let busy = nights.expect(edited(slow(), |run| run.is_overloaded = true), Inconclusive, &[]);
    assert_eq!(busy.benchmarks[0].outcome, BenchmarkOutcome::Undecided);
    // The earlier files are as slow, so the cause is elsewhere.
    nights.evidence.against = Some(slow());
    nights.expect(slow(), Fail, &[New]);
    nights.evidence.against = None;
    assert_eq!(nights.expect(slow(), Pass, &[Known]).benchmarks[0].baseline_ms.len(), 3);
    nights.accept("outage", None);
    nights.expect(slow(), Pass, &[Known]);
    nights.expect(slow(), Pass, &[Gone]);
}

#[test]
fn latency_is_compared_only_with_runs_that_took_turns() {
    let reads = |mut median_us: u64| {
        edited(runs(BENCHMARK, &[0.0; 5]), |run| {
            run.cost = None;
            run.result.faults = Vec::new();
            median_us += 10;
            run.calm_read_ms = Some(median_us as f64 / 1e3);
        })
    };
    let mut nights = Nights::new();
    nights.expect(reads(1_000), Pass, &[]);
    nights.expect(reads(3_000), Pass, &[]);
    nights.evidence.against = Some(Vec::new());
    nights.evidence.needs_comparison = true;
    nights.expect(reads(1_000), Inconclusive, &[]);
    nights.evidence.against = Some(reads(1_000));
    nights.expect(reads(1_100), Pass, &[]);
    nights.expect(reads(1_300), Fail, &[New]);
    for (medians_us, is_noisy) in [([1_000, 1_000, 1_050], false), ([700, 1_000, 1_900], true)] {
        let Nights { mut evidence, suite } = Nights::new();
        evidence.against = Some(reads(1_000));
        evidence.runs = medians_us.map(|us| reads(us).remove(0)).into();
        assert_eq!(evidence.wants_repeat(&suite, &item(BENCHMARK)), is_noisy);
        evidence.commit = Some("tonight".into());
        let report = evidence.judge(&suite);
        assert_eq!(report.benchmarks[0].summary.contains("could hide"), is_noisy);
        assert_eq!(report.benchmarks[0].outcome == BenchmarkOutcome::Undecided, is_noisy);
        assert_eq!(evidence.remember(&suite, &report).baseline_commit.is_none(), is_noisy);
    }
}

#[test]
fn a_turn_of_the_earlier_files_without_a_verdict_is_made_up_for() {
    let mut nights = Nights::new();
    let blank = |count| edited(runs(BENCHMARK, &vec![9.0; count]), invalidate);
    for (decided, undecided, is_repeated) in [(2, 1, true), (3, 1, false), (2, 5, false), (0, 3, false)] {
        nights.evidence.against = Some([runs(BENCHMARK, &vec![9.0; decided]), blank(undecided)].concat());
        assert_eq!(nights.wants_repeat(BENCHMARK, &vec![9.0; decided + undecided]), is_repeated, "{decided}");
    }
}

#[test]
fn availability_is_what_the_faults_leave_of_the_budget() {
    let mut nights = Nights::new();
    let kill = || runs(BENCHMARK, &[11.0]);
    nights.evidence.failures_per_month = 23.0;
    let kept = &nights.expect(kill(), Pass, &[]).promises[1];
    assert!(
        kept.status == PromiseStatus::Holds
            && kept.note.contains("use 253.0 s of a monthly error budget of 259 s"),
        "{kept:?}"
    );
    let until_the_heal = edited(kill(), |run| run.cost.as_mut().unwrap().1.lasting_share = 1.0);
    assert_eq!(nights.expect(until_the_heal, Pass, &[]).promises[1].status, PromiseStatus::Undecided);
    nights.evidence.failures_per_month = 24.0;
    nights.expect(kill(), Fail, &[New]);
    nights.accept("availability", None);
    let accepted = &nights.expect(kill(), Pass, &[Known]).promises[1];
    assert_eq!((accepted.status, accepted.accepted.as_deref()), (PromiseStatus::Missed, Some("agreed")));
    nights.evidence.accepted = Vec::new();
    nights.evidence.failures_per_month = 40.0;
    nights.expect(kill(), Fail, &[New]);
}

#[test]
fn errors_without_a_fault_are_charged_for_the_whole_month() {
    let failing = |name| {
        let rate = vaultquake_model::ErrorRate { load: "kv2.read via any".into(), percent: 40.0 };
        edited(runs(name, &[11.0]), |run| run.result.account.unexplained_errors = Some(rate.clone()))
    };
    let month = |night: Vec<NightRun>| {
        let mut nights = Nights::new();
        nights.evidence.runs = night;
        nights.evidence.judge(&nights.suite).promises.swap_remove(1)
    };
    let missed = month([runs(BENCHMARK, &[11.0]), failing(OTHER)].concat());
    assert!(missed.status == PromiseStatus::Missed && missed.measured < Some(60.0), "{missed:?}");
    let repeated = [runs(BENCHMARK, &[11.0]), failing(OTHER), runs(OTHER, &[11.0])];
    assert_eq!(month(repeated.concat()).status, PromiseStatus::Holds);
}

#[test]
fn each_event_of_pods_is_charged_at_its_own_rate() {
    use vaultquake_model::FaultKind::{Evict, LoseHost};
    let of_kind =
        |name, kind, seconds| edited(runs(name, &[seconds]), |run| run.result.faults[0].kind = kind);
    let judged = |machines_per_month, lasting_share| {
        let mut nights = Nights::new();
        let lost = edited(of_kind("lost", LoseHost, 40.0), |run| {
            run.cost.as_mut().unwrap().1.lasting_share = lasting_share
        });
        nights.evidence.faults_per_month = vec![(Evict, 4.0), (LoseHost, machines_per_month)];
        nights.evidence.runs = [runs(BENCHMARK, &[11.0]), of_kind("evicted", Evict, 2.0), lost].concat();
        nights.evidence.judge(&nights.suite).promises.remove(1)
    };
    let kept = judged(0.5, 0.0);
    let percent = vaultquake_model::ErrorBudget::availability_percent(11.0 + 4.0 * 2.0 + 0.5 * 40.0);
    assert_eq!((kept.status, kept.measured), (PromiseStatus::Holds, Some(percent)));
    assert!(kept.note.ends_with("lost costs 40.0 s on average, and we assume 0.5 a month"), "{kept:?}");
    assert_eq!(judged(6.1, 0.0).status, PromiseStatus::Missed);
    assert_eq!(judged(0.5, 0.5).status, PromiseStatus::Undecided);
    assert_eq!(judged(0.0, 0.5).status, PromiseStatus::Holds);

    let mut nights = Nights::new();
    nights.evidence.faults_per_month = vec![(Evict, 4.0)];
    let unmeasured = nights.expect(runs(BENCHMARK, &[11.0]), Pass, &[]).promises.remove(1);
    assert_eq!(unmeasured.status, PromiseStatus::Undecided);
    assert!(unmeasured.note.ends_with("no run has measured the fault evict"), "{unmeasured:?}");
    nights.evidence.failures_per_month = 24.0;
    assert_eq!(
        nights.expect(runs(BENCHMARK, &[11.0]), Fail, &[New]).promises[1].status,
        PromiseStatus::Missed
    );
}

#[test]
fn nights_without_verdicts_never_pass() {
    let mut nights = Nights::new();
    let blank = || edited(runs(OTHER, &[9.0]), invalidate);
    nights.expect(Vec::new(), Inconclusive, &[]);
    nights.expect(blank(), Inconclusive, &[New]);
    assert_eq!(nights.expect(blank(), Inconclusive, &[Known]).promises[0].status, PromiseStatus::Undecided);
    nights.evidence.runs[0].measured = None;
    assert_eq!(nights.evidence.judge(&nights.suite).verdict, None);
}

#[test]
fn only_a_valid_run_keeps_a_promise_whatever_its_other_rows_say() {
    use PromiseStatus::{Holds, Missed, Undecided};
    for (seconds, verdict, is_valid, expected) in [
        (9.0, Inconclusive, true, Holds),
        (9.0, Inconclusive, false, Undecided),
        (9.0, Fail, true, Holds),
        (9.0, Fail, false, Undecided),
        (90.0, Fail, false, Missed),
        (90.0, Inconclusive, false, Undecided),
    ] {
        let Nights { mut evidence, suite } = Nights::new();
        evidence.runs = edited(runs(BENCHMARK, &[seconds]), |run| {
            run.result.objectives[0].gating = false;
            run.result.verdict = verdict;
            run.is_valid = is_valid;
        });
        assert_eq!(evidence.judge(&suite).promises[0].status, expected, "{seconds} {verdict} {is_valid}");
    }
}

#[test]
fn shards_have_the_worst_of_their_verdicts_and_values() {
    let shard = |seconds| Nights::new().expect(runs(OTHER, &[seconds]), Pass, &[]);
    assert_eq!(merge_shards(shard(9.0), shard(20.0)).promises[0].measured, Some(20.0));
    let all = merge_shards(shard(9.0), Nights::new().expect(runs(OTHER, &[70.0]), Fail, &[New]));
    assert_eq!((all.verdict, all.promises[0].status), (Some(Fail), PromiseStatus::Missed));
}

#[test]
fn a_scenario_that_no_longer_runs_is_news_once() {
    let mut nights = Nights::new();
    nights.expect(runs(OTHER, &[9.0]), Pass, &[]);
    nights.suite.left_out[0].reason = LeftOutFor::Unsupported;
    nights.expect(runs(BENCHMARK, &[9.0]), Inconclusive, &[New]);
    nights.expect(runs(BENCHMARK, &[9.0]), Pass, &[Known]);
}

#[test]
fn a_changed_setting_ends_only_a_violation_that_every_run_showed() {
    let sound = || runs(BENCHMARK, &[9.0, 9.0]);
    for (passes, verdict, status) in [(Vec::new(), Pass, Gone), (sound(), Fail, Known)] {
        let mut nights = Nights::new();
        nights.expect([edited(sound(), lose_a_write), passes].concat(), Fail, &[New]);
        nights.expect(
            edited(sound(), |run| drop(run.settings.insert("ui".into(), "true".into()))),
            verdict,
            &[status],
        );
    }
}

#[test]
fn a_run_alone_replaces_a_parallel_one_without_a_verdict_but_not_one_with_a_lost_write() {
    let parallel = || {
        edited(runs(OTHER, &[9.0]), |run| (run.result.control.side_by_side, run.is_overloaded) = (4, true))
    };
    let mut nights = Nights::new();
    let blank = edited(parallel(), invalidate);
    nights.evidence.runs.clone_from(&blank);
    assert!(nights.evidence.wants_repeat(&nights.suite, &item(OTHER)));
    let replaced = nights.expect([blank, runs(OTHER, &[9.0])].concat(), Pass, &[]);
    assert_eq!(replaced.excuses[0].excuse, vaultquake_model::Excuse::CrowdedOut);
    nights.expect(
        [edited(parallel(), |run| run.result.verdict = Fail), runs(OTHER, &[9.0])].concat(),
        Pass,
        &[Flaky],
    );
    nights.expect([edited(parallel(), lose_a_write), runs(OTHER, &[9.0])].concat(), Fail, &[New]);
}

#[test]
fn a_repeat_excuses_a_failed_setup_and_no_later_error() {
    for (has_harness_failed, verdict) in [(false, Some(Pass)), (true, None)] {
        let Nights { mut evidence, suite } = Nights::new();
        evidence.runs = runs(OTHER, &[9.0, 9.0]);
        evidence.runs[0].measured = None;
        evidence.runs[0].has_harness_failed = has_harness_failed;
        assert_eq!(evidence.judge(&suite).verdict, verdict);
    }
}

#[test]
fn a_shallow_clone_gives_no_verdict_and_keeps_the_baseline() {
    let mut nights = Nights::new();
    for (commit, is_cut_off, verdict) in [("a", false, Pass), ("b", true, Inconclusive)] {
        nights.evidence.commit = Some(commit.into());
        nights.evidence.is_history_cut_off = is_cut_off;
        nights.expect(runs(BENCHMARK, &[10.1, 10.2, 10.3]), verdict, &[]);
        assert_eq!(nights.evidence.history.baseline_commit.as_deref(), Some("a"));
    }
}

#[test]
fn files_with_a_regression_do_not_become_the_baseline() {
    let mut nights = Nights::new();
    for (commit, seconds, verdict, statuses, baseline) in [
        ("a", 10.0, Pass, &[][..], "a"),
        ("b", 20.0, Fail, &[New], "a"),
        ("b", 20.0, Pass, &[Known], "a"),
        ("c", 10.0, Pass, &[Gone], "c"),
    ] {
        nights.evidence.commit = Some(commit.into());
        nights.expect(
            runs(BENCHMARK, &[0.1, 0.2, 0.3, 0.4, 0.5].map(|noise| seconds + noise)),
            verdict,
            statuses,
        );
        assert_eq!(nights.evidence.history.baseline_commit.as_deref(), Some(baseline));
    }
}

#[test]
fn a_slower_health_check_shows_behind_elections_that_vary_more() {
    let with_lag = |lag_s: f64| {
        edited(runs(BENCHMARK, &[9.0, 10.0, 12.0, 14.0, 15.0]), |run| {
            let (route, cost) = run.cost.as_mut().unwrap();
            run.result.failovers[0].phases_ms.first_write = Some(cost.seconds * 1e3);
            *route = "service:balancer".into();
            cost.seconds = cost.seconds * 1.01 + lag_s;
        })
    };
    let mut nights = Nights::new();
    nights.evidence.against = Some(with_lag(0.3));
    nights.expect(with_lag(0.6), Pass, &[]);
    assert!(nights.expect(with_lag(2.0), Fail, &[New]).findings[0].summary.contains("the balancer"));
}

#[test]
fn a_lost_write_outlasts_the_versions_in_the_name_of_its_run() {
    let night = |version: &str, mut upgrades: Vec<NightRun>| {
        upgrades.iter_mut().for_each(|run| run.listed.item.server = Some(version.into()));
        [
            edited(runs(BENCHMARK, &[9.0]), |run| {
                drop(run.settings.insert("version".into(), version.into()))
            }),
            upgrades,
        ]
        .concat()
    };
    let mut nights = Nights::new();
    nights.expect(night("1", edited(runs(OTHER, &[9.0]), lose_a_write)), Fail, &[New]);
    nights.expect(night("2", Vec::new()), Fail, &[Known]);
    nights.expect(night("2", runs(OTHER, &[9.0, 9.0])), Pass, &[Gone]);
}

#[test]
fn an_upgrade_decides_its_own_promise_outside_the_benchmark() {
    for (id, status) in
        [("upgrade.rolling", PromiseStatus::Missed), ("recovery.redundancy", PromiseStatus::Untested)]
    {
        let mut nights = Nights::new();
        nights.evidence.promises[0].id = id.into();
        let upgrade = edited(runs(OTHER, &[9.0]), |run| {
            let row = &mut run.result.objectives[0];
            row.id = id.into();
            row.gating = false;
            row.verdict = Fail;
        });
        assert_eq!(nights.expect(upgrade, Pass, &[]).promises[0].status, status);
    }
}

#[test]
fn a_burst_of_other_work_does_not_change_the_read_that_is_compared() {
    let compared_ms = |slow_from_ms: f64| {
        let response = |t_ms| Response::ok(if t_ms < slow_from_ms { 2.0 } else { 6.0 });
        let run = RunBuilder::new()
            .load("kv2.read", "leader", 20.0)
            .phases(2e3, 22e3, 22e3, 25e3)
            .traffic(0, 0.0, 25e3, response)
            .build();
        let (result, charts) = judge_and_picture(&run);
        Measured::new(&run.info.scenario, &run, result, &charts, &Default::default())
            .calm_read_ms
            .map(f64::round)
    };
    assert_eq!([8e3, 2e3].map(compared_ms), [Some(2.0), Some(6.0)]);
}

#[test]
fn the_longest_outage_is_that_of_any_failover_and_a_miss_is_repeated() {
    const RTO: &str = "failover.rto";
    let mut nights = Nights::new();
    nights.evidence.are_promises_own = true;
    nights.evidence.promises[0].id = RTO.into();
    let unexpected = |run: &mut Measured| {
        let row = &mut run.result.objectives[0];
        row.id = RTO.into();
        row.gating = false;
        run.result.verdict = Pass;
    };
    let with_other = |seconds: &[f64], is_decided: bool| {
        let others = edited(runs(OTHER, seconds), |run| {
            if !is_decided {
                run.result.objectives[0].verdict = Inconclusive;
            }
        });
        edited([runs(BENCHMARK, &[9.0]), others].concat(), unexpected)
    };
    assert_eq!(nights.expect(with_other(&[27.0], true), Pass, &[]).promises[0].measured, Some(27.0));
    assert_eq!(nights.expect(with_other(&[0.0], false), Pass, &[]).promises[0].status, PromiseStatus::Holds);
    nights.evidence.runs = with_other(&[70.0], true);
    assert_eq!(
        [OTHER, BENCHMARK].map(|name| nights.evidence.wants_repeat(&nights.suite, &item(name))),
        [true, false]
    );
    assert_eq!(
        nights.expect(with_other(&[70.0, 9.0], true), Pass, &[Flaky]).promises[0].status,
        PromiseStatus::Undecided
    );
    nights.expect(with_other(&[70.0, 71.0], true), Fail, &[New]);
    assert_eq!(
        nights.expect(with_other(&[], true), Pass, &[Known]).promises[0].status,
        PromiseStatus::Missed
    );
    nights.expect(with_other(&[70.0], true), Pass, &[Known]);
    nights.expect(with_other(&[9.0], true), Pass, &[Gone]);

    let third = || edited(runs("failover/third", &[70.0, 71.0]), unexpected);
    nights.expect([with_other(&[70.0, 71.0], true), third()].concat(), Fail, &[New, New]);
    nights.expect([with_other(&[], true), third()].concat(), Pass, &[Known, Known]);
}
