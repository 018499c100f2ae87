//! Whole runs with hand-built samples.

use crate::verdict::judge;
use vaultquake_model::record::SavedRun;
use vaultquake_model::testing::{RunBuilder, node};
use vaultquake_model::{GrowthTrend as Trend, *};

const MIB: f64 = 1_048_576.0;

/// A run with a sample of each node every 5 s. `change` gets the second and a sample of a server that does
/// not grow.
fn run(builder: RunBuilder, minutes: u32, change: impl Fn(f64, &mut NodeUsage)) -> SavedRun {
    let end_ms = f64::from(minutes) * 60e3;
    let mut builder = builder.phases(0.0, end_ms, end_ms, end_ms);
    for t_s in (1..minutes * 12).map(|index| f64::from(index * 5)) {
        for name in ["n1", "n2", "n3"] {
            let role = if name == "n1" { Role::Active } else { Role::Standby };
            let used = Gauge::ALL.into_iter().zip([40 << 20, 500, 30, 1 << 20, 1 << 20, 8]);
            let disk = GaugeLimit::Disk(10 << 30);
            let mut usage = NodeUsage {
                node: node(name),
                role,
                started_ms: 0.0,
                used: used.filter(|(gauge, _)| *gauge != Gauge::Leases || role == Role::Active).collect(),
                limits: [
                    (Gauge::Memory, GaugeLimit::Machine(8 << 30)),
                    (Gauge::OpenFiles, GaugeLimit::OpenFiles(20_000)),
                    (Gauge::Store, disk),
                    (Gauge::RaftLog, disk),
                ]
                .into(),
                new_leases: Vec::new(),
                no_metrics: None,
            };
            change(t_s, &mut usage);
            builder = builder.event(t_s * 1e3, Event::Usage(Box::new(usage)));
        }
    }
    builder.build()
}

fn reads() -> RunBuilder {
    RunBuilder::new().load("kv2.read", "any", 100.0)
}

fn add(usage: &mut NodeUsage, name: &str, gauge: Gauge, amount: f64) {
    if usage.node.as_str() == name {
        usage.used.entry(gauge).and_modify(|used| *used += amount as u64);
    }
}

fn row(run: &SavedRun) -> InvariantRow {
    judge(run).invariants.into_iter().find(|row| row.id == "no-leak").unwrap()
}

fn series(row: &InvariantRow, gauge: Gauge) -> GrowthSeries {
    let all = &row.metrics.as_ref().unwrap().growth.as_ref().unwrap().series;
    all.iter().filter(|series| series.gauge == gauge).max_by_key(|series| series.trend).unwrap().clone()
}

#[test]
fn a_level_server_passes_and_a_run_without_samples_has_no_row() {
    let level = row(&run(reads(), 15, |_, _| ()));
    assert_eq!((level.verdict, level.gating), (Verdict::Pass, false));
    assert!(level.note.starts_with("ruled out is growth above: memory "), "{}", level.note);
    assert!(judge(&reads().build()).invariants.iter().all(|row| row.id != "no-leak"));
    assert_eq!(row(&reads().expect(&["no-leak"]).build()).verdict, Verdict::Inconclusive);
}

#[test]
fn growing_memory_decides_only_a_long_run_and_once_it_has_lasted() {
    let growing = |minutes, is_stretched: bool| {
        let mut run = run(reads(), minutes, |t_s, usage| add(usage, "n2", Gauge::Memory, t_s * 1e6));
        run.info.scenario.deployment.stretched_to =
            if is_stretched { Some(run.info.scenario.steady) } else { None };
        let row = row(&run);
        (row.verdict, row.gating)
    };
    assert_eq!([growing(15, false), growing(12, true)], [(Verdict::Fail, false); 2]);
    assert_eq!(growing(15, true), (Verdict::Fail, true));
}

#[test]
fn a_leak_of_open_files_has_a_date_and_decides_any_run() {
    let leak = |minutes| run(reads(), minutes, |t_s, usage| add(usage, "n2", Gauge::OpenFiles, t_s));
    let stretched = |minutes| {
        let mut run = leak(minutes);
        run.info.scenario.deployment.stretched_to = Some(run.info.scenario.steady);
        run
    };
    let long = row(&stretched(15));
    assert!(long.gating && row(&stretched(5)).gating && row(&leak(15)).gating);
    let [violation] = &long.violations[..] else { panic!("{long:?}") };
    assert_eq!((violation.code(), violation.evidence.len()), (Some("open-file-leak"), 2));
    let text = "the number of open files on n2 grows by 3,600 an hour and reaches the limit of open files \
                (20,000) in 5 h, on ";
    assert!(violation.summary.starts_with(text), "{}", violation.summary);
    let date = series(&long, Gauge::OpenFiles).reaches_limit_at.unwrap();
    let after_s = date.duration_since(leak(15).info.started_at).as_secs();
    assert!((19_969..=19_970).contains(&after_s), "{after_s}");
    assert_eq!(judge(&stretched(15)).verdict, Verdict::Fail);
}

#[test]
fn open_files_that_have_reached_their_limit_are_not_level() {
    let run = run(reads(), 15, |t_s, usage| add(usage, "n2", Gauge::OpenFiles, (t_s * 200.0).min(19_970.0)));
    assert_eq!(series(&row(&run), Gauge::OpenFiles).note, "has reached the limit of open files (20,000)");
}

#[test]
fn connections_that_faults_make_the_load_open_are_no_leak() {
    let trend = |per_s: f64| {
        let mut run = run(reads(), 15, |t_s, usage| add(usage, "n2", Gauge::OpenFiles, t_s * per_s));
        let step = Step::plain(Span::default(), FaultKind::StepDown, Target::Leader, None);
        run.info.scenario.timeline.push(step);
        series(&row(&run), Gauge::OpenFiles).trend
    };
    assert_eq!([trend(0.5), trend(5.0)], [Trend::FromLoad, Trend::Leak]);
}

#[test]
fn a_long_run_adds_no_data_even_without_keys() {
    let writes = reads().load("kv2.write", "leader", 20.0);
    let mut run = run(writes, 60, |t_s, usage| add(usage, "n1", Gauge::Store, t_s * 20e3));
    run.info.scenario.deployment.stretched_to = Some(Span::from_secs(3_600));
    assert_eq!(series(&row(&run), Gauge::Store).trend, Trend::Leak);
}

#[test]
fn the_limit_decides_whether_growth_is_a_leak() {
    let trend = |limit: Option<GaugeLimit>| {
        let run = run(reads(), 60, |t_s, usage| {
            add(usage, "n1", Gauge::Memory, t_s * MIB / 300.0);
            usage.limits = limit.map(|limit| (Gauge::Memory, limit)).into_iter().collect();
        });
        series(&row(&run), Gauge::Memory).trend
    };
    assert_eq!(trend(Some(GaugeLimit::Cgroup(512 << 20))), Trend::Leak);
    assert_eq!(trend(Some(GaugeLimit::Machine(64 << 30))), Trend::Slow);
    assert_eq!(trend(None), Trend::Leak);
}

#[test]
fn a_tight_limit_needs_a_longer_run() {
    let tight = |minutes| {
        let limit = GaugeLimit::Cgroup(128 << 20);
        row(&run(reads(), minutes, |_, usage| _ = usage.limits.insert(Gauge::Memory, limit))).verdict
    };
    assert_eq!([tight(10), tight(120)], [Verdict::Inconclusive, Verdict::Pass]);
}

#[test]
fn data_of_the_load_is_no_leak_until_the_load_adds_none() {
    let writes = |keys, gauge, bytes_per_s: f64| {
        let mut run = run(reads().load("kv2.write", "leader", 20.0), 60, |t_s, usage| {
            add(usage, "n1", gauge, t_s * bytes_per_s);
        });
        run.info.scenario.keys = keys;
        let row = row(&run);
        (series(&row, gauge).trend, row.verdict)
    };
    assert_eq!(writes(None, Gauge::Store, 20e3), (Trend::FromLoad, Verdict::Pass));
    assert_eq!(writes(Some(8), Gauge::Store, 20e3), (Trend::Leak, Verdict::Fail));
    assert_eq!(writes(Some(8), Gauge::RaftLog, 20e3), (Trend::FromLoad, Verdict::Pass));
    assert_eq!(writes(None, Gauge::Memory, 20e3), (Trend::FromLoad, Verdict::Inconclusive));
    assert_eq!(writes(None, Gauge::Memory, 900e3), (Trend::Leak, Verdict::Fail));
    assert_eq!(writes(Some(8), Gauge::Memory, 20e3), (Trend::Leak, Verdict::Fail));
}

#[test]
fn leases_leak_if_they_outlive_their_ttl_or_reach_the_limit_first() {
    let logins = |ttl_s: Option<u64>, expire_after_s: f64| {
        let run = run(reads().load("approle.login", "any", 5.0), 20, |t_s, usage| {
            let leases = 5.0 * t_s.min(expire_after_s);
            add(usage, "n1", Gauge::Leases, leases);
            add(usage, "n1", Gauge::Memory, leases * 10e3);
            if usage.role == Role::Active {
                usage.new_leases.push(NewLeases { ttl_s, count: 25 });
            }
        });
        let row = row(&run);
        assert_ne!(series(&row, Gauge::Memory).trend, Trend::Leak);
        (series(&row, Gauge::Leases).trend, row.verdict)
    };
    assert_eq!(logins(Some(600), 300.0), (Trend::Level, Verdict::Pass));
    assert_eq!(logins(Some(3_600), 3_600.0), (Trend::FromLoad, Verdict::Inconclusive));
    assert_eq!(logins(Some(86_400), 86_400.0), (Trend::Undecided, Verdict::Inconclusive));
    assert_eq!(logins(Some(60), f64::INFINITY), (Trend::Leak, Verdict::Fail));
    assert_eq!(logins(None, f64::INFINITY), (Trend::Leak, Verdict::Fail));
}

#[test]
fn leases_of_our_own_logins_are_no_leak_if_the_server_hides_their_ttl() {
    let trend = |load| {
        let run = run(load, 20, |t_s, usage| add(usage, "n1", Gauge::Leases, 5.0 * t_s));
        series(&row(&run), Gauge::Leases).trend
    };
    assert_eq!(trend(reads().load("approle.login", "any", 5.0)), Trend::Undecided);
    assert_eq!(trend(reads()), Trend::Leak);
}

#[test]
fn restarts_neither_hide_a_leak_nor_make_one() {
    let restarted = |every_s: f64, curve: fn(f64) -> f64| {
        let run = run(reads(), 60, |t_s, usage| {
            usage.started_ms = (t_s / every_s).floor() * every_s * 1e3;
            add(usage, "n1", Gauge::Memory, curve(t_s % every_s) * MIB);
        });
        series(&row(&run), Gauge::Memory).trend
    };
    assert_eq!(restarted(900.0, |age_s| age_s / 4.0), Trend::Leak);
    assert_eq!(restarted(900.0, |age_s| age_s.min(120.0)), Trend::Level);
    assert_eq!(restarted(90.0, |age_s| age_s), Trend::TooShort);
}

#[test]
fn a_new_role_and_a_pile_during_a_fault_are_no_growth() {
    let paused =
        reads().requested(1_500e3, "f1", FaultKind::Pause, "follower", &["n3"]).applied(1_500e3, "f1");
    let run = run(paused.healed(2_090e3, "f1"), 35, |t_s, usage| {
        add(usage, "n1", Gauge::Goroutines, if t_s < 2_090.0 { (t_s - 1_500.0).max(0.0) } else { 0.0 });
        if usage.node.as_str() == "n2" && t_s > 900.0 {
            usage.role = Role::Active;
            add(usage, "n2", Gauge::Goroutines, 300.0);
        }
    });
    assert_eq!(series(&row(&run), Gauge::Goroutines).trend, Trend::Level);
}

#[test]
fn a_node_that_cannot_be_seen_is_not_passed() {
    let row = row(&run(reads(), 15, |_, usage| {
        if usage.node.as_str() == "n3" {
            usage.used.clear();
            usage.no_metrics = Some("the token may not read sys/metrics".into());
        }
    }));
    assert_eq!(row.verdict, Verdict::Inconclusive);
    let text = "not measured: memory, goroutines, open files of n3: the token may not read sys/metrics";
    assert!(row.note.contains(text), "{}", row.note);
}

/// n2 is upgraded after half the run, and then has more connections. Each process gains 1 MiB a second in its
/// first minute.
fn upgraded(minutes: u32, old_started_ms: f64, extra: fn(bool, f64) -> f64) -> SavedRun {
    let at_s = f64::from(minutes) * 30.0;
    let builder = reads().requested(at_s * 1e3 - 2e3, "f1", FaultKind::Upgrade, "follower", &["n2"]);
    let mut run = run(builder, minutes, |t_s, usage| {
        let is_new = usage.node.as_str() == "n2" && t_s >= at_s;
        usage.started_ms = if is_new { at_s * 1e3 - 1e3 } else { old_started_ms };
        let name = usage.node.to_string();
        let age_s = t_s - usage.started_ms / 1e3;
        add(usage, &name, Gauge::Memory, (age_s.min(60.0) + extra(is_new, age_s)) * MIB);
        for gauge in [Gauge::OpenFiles, Gauge::Goroutines] {
            add(usage, &name, gauge, if is_new { 150.0 } else { 0.0 });
        }
    });
    run.info.upgraded_to = Some(Server { product: "openbao".into(), version: "9.0.0".into() });
    run
}

#[test]
fn versions_are_compared_at_the_same_age() {
    let summary = |run: SavedRun| judge(&run).growth().unwrap().versions.clone().unwrap().summary;
    let more: fn(bool, f64) -> f64 = |is_new, _| if is_new { 50.0 } else { 0.0 };
    assert!(summary(upgraded(2, 0.0, |_, _| 0.0)).starts_with("The new version was not seen to need more"));
    let text = summary(upgraded(2, 0.0, more));
    assert!(text.starts_with("The new version needs more for the same load: memory of a standby"), "{text}");
    assert!(text.ends_with("The active node was not compared."), "{text}");
    assert!(summary(upgraded(2, -86_400e3, more)).contains("was not compared: they had no processes"));
}

#[test]
fn an_upgraded_node_is_judged_by_its_new_version() {
    let of_n2 = |extra| {
        let result = judge(&upgraded(20, 0.0, extra));
        result.growth().unwrap().series.iter().find(|series| series.node == Some(node("n2"))).unwrap().trend
    };
    assert_eq!(of_n2(|is_new, age_s| if is_new { age_s } else { 0.0 }), Trend::Leak);
    assert_eq!(of_n2(|is_new, age_s| if is_new { 0.0 } else { age_s }), Trend::Level);
}

#[test]
fn compare_needs_a_large_difference_in_enough_runs() {
    let set = |count: u32, extra_mib: f64, started_ms: f64| -> Vec<PastRun> {
        let past = |index| {
            let run = run(reads(), 1, |_, usage| {
                usage.started_ms = started_ms;
                add(usage, "n1", Gauge::Memory, (extra_mib + f64::from(index) / 10.0) * MIB);
            });
            PastRun { folder: String::new(), result: judge(&run), info: run.info }
        };
        (0..count).map(past).collect()
    };
    let change = |count, extra_mib, started_ms| {
        let compared = crate::compare::compare(&set(count, 0.0, started_ms), &set(count, extra_mib, 0.0));
        compared.scenarios[0].figures.iter().find(|figure| figure.id == "server.memory").map(|it| it.change)
    };
    assert_eq!(change(5, 20.0, 0.0), Some(Change::Worse));
    assert_eq!(change(5, 1.0, 0.0), Some(Change::NoneShown));
    assert_eq!(change(3, 20.0, 0.0), Some(Change::TooFewRuns));
    assert_eq!(change(5, 20.0, -1e6), None);
}

#[test]
fn a_small_leak_passes_only_if_it_reaches_no_limit() {
    let leak = |minutes: u32| {
        let per_s = 4.0 * MIB / (f64::from(minutes) * 60.0);
        row(&run(reads(), minutes, |t_s, usage| add(usage, "n2", Gauge::Memory, t_s * per_s)))
    };
    // 16 MiB an hour fill 8 GiB in three weeks, and 2 MiB an hour in half a year.
    let fast = leak(15);
    let slow = leak(120);
    assert_eq!((fast.verdict, slow.verdict), (Verdict::Inconclusive, Verdict::Pass));
    assert!(
        fast.note.starts_with("1 of 16 gauges is undecided; the memory on n2: growth of up to 16"),
        "{}",
        fast.note
    );
    assert!(slow.note.contains("above: memory 2"), "{}", slow.note);
}

#[test]
fn a_gauge_without_samples_or_without_late_ones_is_undecided() {
    for gauge in Gauge::ALL {
        for until_s in [0.0, 3_000.0] {
            let name = if gauge == Gauge::Leases { "n1" } else { "n3" };
            let row = row(&run(reads(), 60, |t_s, usage| {
                if usage.node.as_str() == name && t_s > until_s {
                    usage.used.remove(&gauge);
                }
            }));
            assert_eq!(row.verdict, Verdict::Inconclusive, "{gauge:?} {until_s}");
            assert!(row.note.starts_with("1 of 16 gauges is undecided"), "{}", row.note);
        }
    }
}
