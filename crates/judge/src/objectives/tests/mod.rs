//! Each objective in three ways: kept, broken for the expected reason, and undecided.

mod error_budget_tests;
mod incident_tests;
mod lasting_tests;
mod notice_tests;
mod own_files_tests;
mod ramp_tests;
mod route_tests;

use super::*;
use vaultquake_model::Verdict::*;
use vaultquake_model::record::SavedRun;
use vaultquake_model::testing::*;
use vaultquake_model::{Entry, Event, FaultKind, ObjectiveRow, Phase, Rate, RatePlan, Span};

fn row(run: &SavedRun, id: &str) -> ObjectiveRow {
    let result = crate::verdict::judge(run);
    result.objectives.into_iter().find(|row| row.id == id).expect("the row exists")
}

#[track_caller]
fn check(run: RunBuilder, id: &str, verdict: Verdict, measured: Option<f64>, note: &str) {
    let row = row(&run.build(), id);
    assert_eq!(row.verdict, verdict, "{row:?}");
    match (row.measured, measured) {
        (Some(got), Some(expected)) => {
            assert!((got - expected).abs() < expected.abs() * 0.002 + 1e-9, "{row:?}")
        }
        (got, expected) => assert_eq!(got, expected, "{row:?}"),
    }
    assert!(row.note.contains(note), "{row:?}");
}

fn reads(rate: f64, seconds: f64, response: impl Fn(f64) -> Response) -> RunBuilder {
    let end_ms = seconds * 1e3;
    RunBuilder::new()
        .load("kv2.read", "leader", rate)
        .phases(0.0, end_ms, end_ms, end_ms)
        .traffic(0, 0.0, end_ms, response)
}

#[test]
fn read_p99() {
    check(steady_run(), "read.p99", Pass, Some(1.5), "");
    let every_20th = |slow: f64| move |t_ms: f64| Response::ok(if t_ms % 200.0 == 0.0 { slow } else { 1.0 });
    check(reads(100.0, 30.0, every_20th(9.0)), "read.p99", Fail, Some(9.0), "");
    // Slightly more than 1 % of the requests are slow. The 99th percentile is above the bound, but its
    // interval contains the bound.
    let near = |t_ms: f64| Response::ok(if t_ms % 900.0 == 0.0 { 9.0 } else { 1.0 });
    check(reads(100.0, 9.0, near), "read.p99", Inconclusive, Some(9.0), "samples are too few");
    check(
        reads(100.0, 2.0, |_| Response::ok(1.0)),
        "read.p99",
        Inconclusive,
        Some(1.0),
        "about 381 are needed",
    );
    check(reads(10.0, 5.0, |_| Response::ok(1.0)), "read.p99", Inconclusive, None, "50 requests");
    let mostly_refused = |t_ms: f64| if t_ms < 9e3 { Response::ok(1.0) } else { Response::refused(0.1) };
    check(
        reads(100.0, 30.0, mostly_refused),
        "read.p99",
        Inconclusive,
        Some(1.0),
        "2100 of 3000 requests failed",
    );
    check(RunBuilder::new(), "read.p99", Inconclusive, None, "no steady phase");
}

#[test]
fn an_idle_machine_excuses_no_latency_however_small_it_is() {
    let on = |cores: u32, answer_ms: f64| {
        let mut run = reads(100.0, 30.0, move |_| Response::ok(answer_ms)).build();
        run.info.machine.cores = cores;
        row(&run, "read.p99")
    };
    for (cores, answer_ms, verdict) in [(2, 9.0, Fail), (2, 11.0, Fail), (4, 9.0, Fail), (2, 1.0, Pass)] {
        assert_eq!(on(cores, answer_ms).verdict, verdict, "{cores} cores, {answer_ms} ms");
    }
}

#[test]
fn an_outage_can_hide_where_the_harness_sent_nothing() {
    let mut run = follower_kill(20.0).build();
    let stalled = |op: &&mut vaultquake_model::Operation| (15_000_000..15_800_000).contains(&op.due_us);
    for op in run.history.iter_mut().filter(stalled) {
        op.sent_us = 15_800_000;
        op.done_us = 15_802_000;
    }
    let row = row(&run, "failover.rto");
    assert_eq!(row.verdict, Inconclusive, "{row:?}");
    assert!(row.note.contains("Vaultquake sent nothing for 800 ms"), "{row:?}");
}

#[test]
fn latency_and_throughput_are_not_judged_on_a_shared_machine() {
    let beside = |answer_ms: f64| {
        let mut run = reads(100.0, 30.0, move |_| Response::ok(answer_ms)).expect(&["read.p99"]).build();
        run.info.side_by_side = 2;
        row(&run, "read.p99")
    };
    for (answer_ms, alone) in [(1.0, Pass), (9.0, Fail)] {
        check(reads(100.0, 30.0, move |_| Response::ok(answer_ms)), "read.p99", alone, Some(answer_ms), "");
        let row = beside(answer_ms);
        assert_eq!((row.verdict, row.measured.is_some()), (Inconclusive, true), "{row:?}");
        assert!(row.note.contains("up to 2 runs shared the machine"), "{row:?}");
        assert!(row.breakdown.iter().all(|part| part.verdict == Inconclusive), "{row:?}");
    }
    let mut run = steady_run().build();
    run.info.side_by_side = 2;
    assert_eq!(row(&run, "failover.rpo").verdict, row(&steady_run().build(), "failover.rpo").verdict);
}

#[test]
fn a_relay_is_not_blamed_on_the_server() {
    let mut run = reads(100.0, 30.0, |_| Response::ok(190.0)).build();
    assert_eq!(row(&run, "read.p99").verdict, Fail);
    run.info.scenario.deployment.twin.get_or_insert_default().is_relayed = true;
    let row = row(&run, "read.p99");
    assert!(row.verdict == Inconclusive && row.note.contains("container engine"), "{row:?}");
    assert!(crate::verdict::latency_samples_in_memory(&run).is_empty());
}

#[test]
fn the_row_is_the_worst_route() {
    let run = reads(100.0, 30.0, |_| Response::ok(1.0)).load("kv2.read", "standby", 50.0);
    let row = row(&run.traffic(1, 0.0, 30e3, |_| Response::ok(7.0)).build(), "read.p99");
    assert_eq!((row.verdict, row.samples, row.breakdown.len()), (Fail, 1_500, 2));
    assert_eq!(row.breakdown.iter().map(|part| part.verdict).collect::<Vec<_>>(), [Pass, Fail]);
}

#[test]
fn read_p50_and_write_p99() {
    check(steady_run(), "read.p50", Pass, Some(1.5), "");
    check(reads(100.0, 10.0, |_| Response::ok(3.0)), "read.p50", Fail, Some(3.0), "");
    check(reads(10.0, 5.0, |_| Response::ok(1.0)), "read.p50", Inconclusive, None, "at least 100");
    check(steady_run(), "write.p99", Pass, Some(8.0), "");
    let writes = |latency_ms: f64, seconds: f64| {
        let run = RunBuilder::new().load("kv2.write", "leader", 20.0);
        let run = run.phases(0.0, seconds * 1e3, seconds * 1e3, seconds * 1e3);
        run.traffic(0, 0.0, seconds * 1e3, move |_| Response::ok(latency_ms))
    };
    check(writes(80.0, 30.0), "write.p99", Fail, Some(80.0), "");
    let beside = |other: f64| {
        let cpu = Event::Cpu { window_ms: 1e3, servers: 0.3, harness: 0.2, siblings: 0.0, other, steal: 0.0 };
        (1..30).fold(writes(80.0, 30.0), |run, second| run.event(f64::from(second) * 1e3, cpu.clone()))
    };
    check(beside(0.1), "write.p99", Fail, Some(80.0), "");
    check(beside(0.5), "write.p99", Fail, Some(80.0), "");
    check(writes(8.0, 10.0), "write.p99", Inconclusive, Some(8.0), "200 samples are too few");
}

#[test]
fn a_stall_of_two_seconds_shows_as_a_p99_of_two_seconds() {
    let stalled = |t_ms: f64| Response::ok(if (4e3..6e3).contains(&t_ms) { 6_001.0 - t_ms } else { 1.0 });
    let row = row(&reads(100.0, 10.0, stalled).build(), "read.p99");
    assert_eq!(row.verdict, Fail);
    assert!((1_880.0..2_001.0).contains(&row.measured.unwrap()), "{row:?}");
}

#[test]
fn a_busy_machine_or_a_late_harness_makes_a_missed_latency_inconclusive() {
    let missed = || steady_run().promise("read.p99", "< 0.5 ms").build();
    let with_noise = |mut run: vaultquake_model::record::SavedRun| {
        for entry in run.journal.iter_mut().filter(|entry| (10e3..15e3).contains(&entry.t_ms)) {
            if matches!(entry.event, Event::Control { .. }) {
                entry.event = control_second(entry.t_ms, 6.0).event;
            }
        }
        row(&run, "read.p99")
    };
    assert_eq!(with_noise(steady_run().build()).verdict, Pass, "a limit that was met is met");
    let noisy = with_noise(missed());
    assert_eq!(noisy.verdict, Inconclusive);
    assert!(
        noisy.note.contains("in 5 of 30 seconds") && noisy.note.contains("servers 6.0 s"),
        "{}",
        noisy.note
    );
    let mut blind = missed();
    blind.journal.retain(|entry| !matches!(entry.event, Event::Control { .. }));
    assert_eq!(row(&blind, "read.p99").verdict, Fail, "no waiting was measured");
    let mut gaps = missed();
    gaps.journal.retain(|e| !matches!(e.event, Event::Control { .. } if (10e3..14e3).contains(&e.t_ms)));
    assert_eq!(row(&gaps, "read.p99").verdict, Fail);
    // One window of four seconds counts as much as four windows of one second.
    gaps.journal.push(Entry {
        t_ms: 13_000.0,
        event: match control_second(0.0, 6.0).event {
            Event::Control { stall_p99_ms, stall_max_ms, echo_p99_ms, echo_max_ms, .. } => {
                Event::Control { window_ms: 4e3, stall_p99_ms, stall_max_ms, echo_p99_ms, echo_max_ms }
            }
            other => other,
        },
    });
    assert!(row(&gaps, "read.p99").note.contains("in 4 of 30 seconds"), "{}", row(&gaps, "read.p99").note);
    // Latency counts from the planned send time. A bound that was kept although requests were sent late is
    // kept. A bound that was missed for this reason is undecided.
    let late = |_| Response::ok(2.0).sent_late(1.5);
    check(reads(100.0, 30.0, late), "read.p99", Pass, Some(2.0), "");
    let too_late = |_| Response::ok(7.0).sent_late(4.0);
    check(
        reads(100.0, 30.0, too_late),
        "read.p99",
        Inconclusive,
        Some(7.0),
        "Vaultquake itself sent requests late",
    );
    let slow_besides = |_| Response::ok(12.0).sent_late(4.0);
    check(reads(100.0, 30.0, slow_besides), "read.p99", Fail, Some(12.0), "");
}

#[test]
fn availability() {
    let conflict = |t_ms: f64| if t_ms % 100.0 == 0.0 { Response::conflict(2.0) } else { Response::ok(2.0) };
    check(reads(2_000.0, 20.0, |_| Response::ok(1.0)), "availability", Pass, Some(100.0), "");
    check(reads(2_000.0, 20.0, conflict), "availability", Pass, Some(100.0), "");
    check(kill_run(), "availability", Fail, Some(71.05), "kv2.write via leader");
    check(
        reads(100.0, 20.0, |_| Response::ok(1.0)),
        "availability",
        Inconclusive,
        Some(100.0),
        "38411 are needed if the results stay the same (6 min",
    );
    check(RunBuilder::new(), "availability", Inconclusive, None, "no load");
    let parts = row(&kill_run().build(), "availability").breakdown;
    assert!(parts.iter().any(|part| part.part == "kv2.write via leader, fault phase"), "{parts:?}");
}

#[test]
fn auth_success() {
    let logins = |seconds: f64, answer: fn(f64) -> Response| {
        let end_ms = seconds * 1e3;
        let run = RunBuilder::new().load("approle.login", "any", 50.0).phases(0.0, end_ms, end_ms, end_ms);
        run.traffic(0, 0.0, end_ms, answer)
    };
    let bad = |t_ms: f64| if t_ms % 500.0 == 0.0 { Response::refused(1.0) } else { Response::ok(4.0) };
    check(logins(30.0, |_| Response::ok(4.0)), "auth.success", Pass, Some(100.0), "");
    check(logins(30.0, bad), "auth.success", Fail, Some(96.0), "");
    check(
        logins(4.0, |_| Response::ok(4.0)),
        "auth.success",
        Inconclusive,
        Some(100.0),
        "samples are too few",
    );
    check(steady_run(), "auth.success", Inconclusive, None, "no load of approle.login");
}

/// A failure of a follower at 12 s, which clients of the leader do not notice.
fn follower_kill(rate: f64) -> RunBuilder {
    follower_kill_answered(rate, |_| Response::ok(2.0))
}

fn follower_kill_answered(rate: f64, response: impl Fn(f64) -> Response) -> RunBuilder {
    RunBuilder::new()
        .load("kv2.write", "leader", rate)
        .phases(0.0, 12e3, 27e3, 40e3)
        .requested(12_000.0, "f1", FaultKind::Kill, "follower", &["n3"])
        .applied(12_001.0, "f1")
        .redundancy(13_000.0, 3, 2, 0)
        .healed(27_000.0, "f1")
        .redundancy(29_000.0, 3, 3, 1)
        .traffic(0, 0.0, 40e3, response)
}

#[test]
fn failover_rto() {
    check(follower_kill(20.0), "failover.rto", Pass, Some(0.0), "no window of 100 ms or more");
    let one_failed =
        |t_ms: f64| if t_ms == 12_000.0 + 50.0 { Response::refused(1.0) } else { Response::ok(2.0) };
    let short = || follower_kill_answered(20.0, one_failed);
    check(short(), "failover.rto", Inconclusive, Some(0.0), "but 1 requests failed after the fault");
    assert_eq!(row(&short().build(), "failover.rto").interval, Some([0.0, 0.1]));
    check(short().promise("failover.rto", "< 1 s"), "failover.rto", Pass, Some(0.0), "");
    check(kill_run(), "failover.rto", Fail, Some(11.002), "kv2.write via leader");
    check(kill_run().promise("failover.rto", "< 30 s"), "failover.rto", Pass, Some(11.002), "");
    check(
        follower_kill(5.0),
        "failover.rto",
        Inconclusive,
        Some(0.0),
        "an outage of 100 ms can go unnoticed",
    );
    check(steady_run(), "failover.rto", Inconclusive, None, "no fault was applied");
}

#[test]
fn failover_mttr() {
    let run = kill_run().build();
    let mttr = row(&run, "failover.mttr");
    assert_eq!((mttr.verdict, mttr.samples), (Pass, 1));
    assert!((mttr.measured.unwrap() - 11.001).abs() < 1e-9, "{mttr:?}");
    // Writes through the leader's route go to the dead node. Without the probe, the first write through n2 is
    // also the first attempt there, so the service may have been back long before.
    let promised = |bound: &str| kill_run().promise("failover.mttr", bound);
    check(promised("< 15 s"), "failover.mttr", Inconclusive, Some(11.001), "f1: known only to ± 10999 ms");
    let probed = |bound: &str| promised(bound).probe(22_900.0, "n2", Response::refused(1.0));
    check(probed("< 15 s"), "failover.mttr", Pass, Some(11.001), "");
    check(probed("< 5 s"), "failover.mttr", Fail, Some(11.001), "f1");
    check(follower_kill(20.0), "failover.mttr", Inconclusive, None, "no applied fault hit the leader");
}

#[test]
fn a_write_that_is_never_acknowledged_again_fails_only_after_the_promised_time() {
    let dead = |within: &str| {
        RunBuilder::new()
            .promise("failover.mttr", within)
            .load("kv2.write", "leader", 20.0)
            .phases(0.0, 12e3, 27e3, 40e3)
            .requested(12_000.0, "f1", FaultKind::Kill, "leader", &["n1"])
            .applied(12_001.0, "f1")
            .traffic(0, 0.0, 12e3, |_| Response::ok(2.0))
            .traffic(0, 12e3, 40e3, |_| Response::refused(2.0))
    };
    check(dead("< 20 s"), "failover.mttr", Fail, None, "no survivor acknowledged a write in the 28.0 s");
    check(dead("< 60 s"), "failover.mttr", Inconclusive, None, "no survivor acknowledged");
}

#[test]
fn failover_rpo() {
    check(kill_run(), "failover.rpo", Pass, Some(0.0), "");
    let mut lossy = kill_run().build();
    for entry in &mut lossy.journal {
        if let Event::ReadBack { key: 3, versions, .. } = &mut entry.event {
            versions.pop();
        }
    }
    let lost = row(&lossy, "failover.rpo");
    assert_eq!((lost.verdict, lost.measured), (Fail, Some(1.0)));
    let mut unread = kill_run().build();
    unread.journal.retain(|entry| !matches!(entry.event, Event::ReadBackDone { .. }));
    assert_eq!(row(&unread, "failover.rpo").verdict, Inconclusive);
}

fn kill_run_heard(keep: impl Fn(f64, &Event) -> bool) -> SavedRun {
    let mut run = kill_run().build();
    run.journal.retain(|entry| keep(entry.t_ms, &entry.event));
    run
}

#[test]
fn a_token_that_runs_out_is_nothing_to_recover_from() {
    let expiring =
        || steady_run().requested(12_000.0, "f1", FaultKind::Expire, "token", &[]).applied(12_001.0, "f1");
    check(expiring(), "failover.rto", Inconclusive, None, "no fault was applied");
    let run = expiring().build();
    assert!(!promises(&Facts::of(&run)).iter().any(|promise| promise.id == "recovery.redundancy"));
    assert_eq!(recovery(&Facts::of(&run)).note, "no fault was applied");
    // A kill at the same time counts alone.
    let both = kill_run().requested(39_000.0, "f2", FaultKind::Expire, "token", &[]).applied(39_001.0, "f2");
    check(both, "recovery.redundancy", Pass, Some(3.0), "");
}

#[test]
fn recovery_redundancy() {
    check(kill_run(), "recovery.redundancy", Pass, Some(3.0), "");
    assert_eq!(row(&kill_run().build(), "recovery.redundancy").interval, Some([2.8, 3.0]));
    let within = |run: RunBuilder, within: u64| {
        let mut run = run.build();
        run.info.scenario.recovery.within = Span::from_secs(within);
        row(&run, "recovery.redundancy")
    };
    assert_eq!(within(kill_run(), 2).verdict, Fail);
    let never = || kill_run().redundancy(35_000.0, 3, 2, 0);
    assert_eq!(within(never(), 10).verdict, Fail);
    let lost_again = "healthy 3.0 s after the heal, but not when monitoring ended, 13.0 s after the heal";
    assert!(within(never(), 10).note.contains(lost_again));
    assert_eq!(within(never(), 60).verdict, Inconclusive);
    let momentary = kill_run().redundancy(39_945.0, 3, 2, 0).redundancy(40_150.0, 3, 3, 1);
    check(momentary, "recovery.redundancy", Pass, Some(3.0), "");
    // Full redundancy from before the fault is no evidence. Autopilot must have responded after the heal.
    let silent = || {
        kill_run_heard(|t_ms, event| {
            !(t_ms > 12_000.0 && matches!(event, Event::Redundancy { .. } | Event::Term { .. }))
        })
    };
    let silent_row = row(&silent(), "recovery.redundancy");
    assert_eq!((silent_row.verdict, silent_row.measured), (Inconclusive, None));
    assert!(silent_row.note.contains("no data from autopilot"), "{silent_row:?}");
    let mut unled = silent();
    unled.info.scenario.recovery.within = Span::from_secs(5);
    assert_eq!(row(&unled, "recovery.redundancy").verdict, Inconclusive);
    let role = vaultquake_model::Role::Standby;
    unled.journal.extend(["n1", "n2", "n3"].map(|id| Entry {
        t_ms: 31_000.0,
        event: Event::Role { node: node(id), role, previous_ms: 30_900.0 },
    }));
    unled.journal.sort_by(|a, b| a.t_ms.total_cmp(&b.t_ms));
    assert_eq!(row(&unled, "recovery.redundancy").verdict, Fail);
    let mut unnoticed = silent();
    unnoticed.journal.push(Entry { t_ms: 27_800.0, event: Event::Term { term: 3, leader: node("n2") } });
    assert_eq!(row(&unnoticed, "recovery.redundancy").measured, Some(0.8));
    check(
        steady_run().expect(&["recovery.redundancy"]),
        "recovery.redundancy",
        Inconclusive,
        None,
        "no fault",
    );
}

#[test]
fn cluster_init_and_node_join() {
    let ready = |took_ms, reused_state| Event::ClusterReady { took_ms, reused_state };
    check(steady_run().event(1.0, ready(14e3, false)), "cluster.init", Pass, Some(14.0 / 60.0), "");
    check(steady_run().event(1.0, ready(400e3, false)), "cluster.init", Fail, Some(400.0 / 60.0), "");
    check(
        steady_run().event(1.0, ready(14e3, true)),
        "cluster.init",
        Inconclusive,
        Some(14.0 / 60.0),
        "saved storage",
    );
    let init = row(&steady_run().event(1.0, ready(14e3, false)).build(), "cluster.init");
    assert_eq!(init.interval, Some([0.2325, 0.233333]), "the resolution, at six digits");
    assert_eq!(init.measured, Some(0.233333));
    let at_the_bound = steady_run().promise("cluster.init", "< 14 s").event(1.0, ready(14_020.0, false));
    check(at_the_bound, "cluster.init", Inconclusive, Some(14.02), "resolution of one poll");
    check(steady_run(), "cluster.init", Inconclusive, None, "the cluster never had all its voters");
    let mut attached = steady_run().build();
    attached.info.backend = "attach".into();
    assert!(row(&attached, "cluster.init").note.contains("the cluster was started before this run"));
    let joined = |name: &str, voter_ms| Event::NodeJoined { node: node(name), requested_ms: 1e3, voter_ms };
    let one = || steady_run().event(1.0, joined("n2", 12e3));
    check(one().event(1.0, joined("n3", 14e3)), "node.join", Pass, Some(13.0), "");
    check(one().event(1.0, joined("n3", 44e3)), "node.join", Fail, Some(43.0), "n3");
    check(one(), "node.join", Inconclusive, Some(11.0), "only 1 of 2");
    check(steady_run(), "node.join", Inconclusive, None, "no node joined");
}

#[test]
fn health_latency() {
    let polled = |run: RunBuilder, every_ms: f64, answer: &dyn Fn(&str, f64) -> (u16, f64)| {
        let mut run = run;
        for step in 1..(31e3 / every_ms) as u32 {
            for name in ["n1", "n2", "n3"] {
                let t_ms = f64::from(step) * every_ms;
                let (status, latency_ms) = answer(name, t_ms);
                run = run.event(t_ms, Event::Health { node: node(name), status, latency_ms });
            }
        }
        run
    };
    let fine = |_: &str, _: f64| (200, 3.0);
    check(polled(steady_run(), 50.0, &fine), "health.latency", Pass, Some(3.0), "");
    check(polled(steady_run(), 50.0, &|_, _| (200, 300.0)), "health.latency", Fail, Some(300.0), "");
    let sealed = |name: &str, t_ms: f64| (if name == "n2" && t_ms == 9e3 { 503 } else { 200 }, 3.0);
    check(polled(steady_run(), 50.0, &sealed), "health.latency", Fail, Some(3.0), "n2: 1 of 619 checks");
    let leaderless = |_: &str, t_ms: f64| (if t_ms == 9e3 { 474 } else { 200 }, 3.0);
    check(polled(steady_run(), 50.0, &leaderless), "health.latency", Pass, Some(3.0), "");
    check(polled(steady_run(), 1e3, &fine), "health.latency", Inconclusive, Some(3.0), "samples are too few");
    check(steady_run(), "health.latency", Inconclusive, None, "no health check");
    // A node that a fault had stopped need not be healthy in that time. Every other node must.
    let dead = |name: &str, t_ms: f64| {
        if name == "n1" && (12e3..27e3).contains(&t_ms) { (0, 1_000.0) } else { (200, 3.0) }
    };
    check(polled(kill_run(), 25.0, &dead), "health.latency", Pass, Some(3.0), "");
}

#[test]
fn token_ttl() {
    let looked_up = |ttl_s, renewable| steady_run().event(1e3, Event::TokenLookup { ttl_s, renewable });
    check(looked_up(3_599.0, true), "token.ttl", Pass, Some(3_599.0 / 3_600.0), "");
    check(looked_up(1_800.0, true), "token.ttl", Fail, Some(0.5), "");
    check(steady_run(), "token.ttl", Inconclusive, None, "no token was looked up");
    let mut run = looked_up(3_600.0, false).build();
    let role = &run.info.scenario.blueprint.approle;
    for (token_max_ttl, expected) in [(None, Fail), (Some(role.token_ttl), Pass)] {
        run.info.scenario.blueprint.approle.token_max_ttl = token_max_ttl;
        for quotation in ["Token TTL: 1 hour (renewable)", "can be renewed", "Not renewable"] {
            for objective in &mut run.info.scenario.blueprint.objectives {
                objective.words = Some(quotation.into());
            }
            assert_eq!(row(&run, "token.ttl").verdict, expected, "{quotation}");
        }
    }
}

#[test]
fn tls_min() {
    let probe = |run: RunBuilder, name: &str, accepted: &[&str], refused: &[&str]| {
        let [accepted, refused] =
            [accepted, refused].map(|names| names.iter().map(|n| n.to_string()).collect());
        run.event(1e3, Event::TlsProbe { node: node(name), accepted, refused })
    };
    let good = |run, name| probe(run, name, &["TLSv1.3"], &["TLSv1.2"]);
    let two = || good(good(steady_run(), "n1"), "n2");
    check(good(two(), "n3"), "tls.min", Pass, Some(1.3), "");
    check(probe(two(), "n3", &["TLSv1.2", "TLSv1.3"], &[]), "tls.min", Fail, Some(1.2), "n3");
    check(probe(two(), "n3", &["TLSv1.3"], &[]), "tls.min", Inconclusive, Some(1.3), "no older version");
    check(two(), "tls.min", Inconclusive, Some(1.3), "1 nodes were not probed");
    check(steady_run(), "tls.min", Inconclusive, None, "probed");
}

#[test]
fn the_budget_is_burned_by_what_the_faults_made_fail() {
    let run = kill_run().build();
    let budget = budget(&Facts::of(&run)).expect("availability is promised");
    assert!((budget.month_budget_ms - 259_200.0).abs() < 1e-3);
    // Writes failed for 11 s, and the next response took 2 ms.
    assert!((budget.burned_ms - 11_002.0).abs() < 1e-6, "{budget:?}");
    assert!((budget.burned_share_percent - 4.2446).abs() < 1e-3);
    assert!((budget.projected_month_percent - 99.9995756).abs() < 1e-6);
    assert_eq!(super::budget(&Facts::of(&steady_run().build())), None);
}

#[test]
fn failures_without_an_outage_burn_too_and_several_faults_are_averaged() {
    // One in three reads goes to the dead node for 15 s. There is never a gap, but this costs 5 s of service.
    let mut reads = kill_run().build();
    let facts = Facts::of(&reads);
    assert!(!facts.outages.iter().any(|outage| outage.operation == "kv2.read"));
    reads.history.retain(|op| !op.op.stores_a_version());
    assert_eq!(budget(&Facts::of(&reads)).unwrap().burned_ms, 0.0, "the route `any` aims at it on purpose");
    reads.info.scenario.load[0].route = vaultquake_model::Route::Healthy;
    reads.history.iter_mut().for_each(|op| op.route = vaultquake_model::Route::Healthy);
    let budget = budget(&Facts::of(&reads)).unwrap();
    assert!((budget.burned_ms - 5_000.0).abs() < 20.0, "{budget:?}");
    let mut twice = RunBuilder::new()
        .load("kv2.write", "leader", 20.0)
        .phases(0.0, 10e3, 30e3, 50e3)
        .traffic(0, 0.0, 50e3, |t_ms| {
            let down = (10e3..14e3).contains(&t_ms) || (30e3..32e3).contains(&t_ms);
            if down { Response::refused(1.0) } else { Response::ok(2.0) }
        });
    for (at_ms, id) in [(10e3, "f1"), (30e3, "f2")] {
        twice = twice.requested(at_ms, id, FaultKind::StepDown, "leader", &["n1"]).applied(at_ms + 1.0, id);
    }
    let budget = super::budget(&Facts::of(&twice.build())).unwrap();
    // Each outage ends with a response that takes 2 ms.
    assert!((budget.burned_ms - 6_004.0).abs() < 1e-6, "{budget:?}");
    let projected = 100.0 - 3_002.0 / (30.0 * 86.4e6) * 100.0;
    assert!((budget.projected_month_percent - projected).abs() < 1e-9, "{budget:?}");
}

#[test]
fn what_nobody_promised_or_measures_is_inconclusive() {
    check(steady_run().expect(&["quorum"]), "quorum", Inconclusive, None, "promises nothing");
    check(steady_run().promise("quorum", "= 2"), "quorum", Inconclusive, None, "no fault partitioned");
    check(steady_run().promise("read.p99", "< 5 %"), "read.p99", Inconclusive, None, "is not a time");
    check(
        steady_run().promise("availability", "< 5 ms"),
        "availability",
        Inconclusive,
        None,
        "not a percentage",
    );
}

#[test]
fn without_a_phase_the_run_is_judged_without_a_panic() {
    let mut run = kill_run().build();
    run.journal
        .retain(|Entry { event, .. }| !matches!(event, Event::Phase { phase } if *phase > Phase::Setup));
    assert_eq!(row(&run, "read.p99").verdict, Inconclusive);
}
