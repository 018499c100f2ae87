//! Tests the stages of ramps, and the knee that follows from them.

use super::*;

/// Stages of 5 s at 400, 800, 1200 and 1600/s on one node.
fn ramp(answer: impl Fn(f64) -> Response) -> RunBuilder {
    let mut run = RunBuilder::new().load("kv2.read", "n1", 400.0).expect(&["throughput.knee"]);
    for stage in 0..4 {
        let from_ms = 5e3 * f64::from(stage);
        let rate = 400.0 * f64::from(stage + 1);
        run = run.event(from_ms, Event::Stage { load: 0, rate });
        run = run.traffic_at(0, rate, from_ms, from_ms + 5e3, |_, _| answer(rate));
    }
    run.phases(0.0, 20e3, 20e3, 20e3)
}

#[test]
fn throughput() {
    let breaks_at = |limit: f64| move |rate: f64| Response::ok(if rate >= limit { 30.0 } else { 2.0 });
    check(
        ramp(breaks_at(1_600.0)),
        "throughput.knee",
        Pass,
        Some(1_200.0),
        "1200 /s was sustained and 1600 /s was not",
    );
    check(ramp(breaks_at(1_600.0)), "throughput.node", Pass, Some(1_200.0), "");
    check(ramp(breaks_at(800.0)), "throughput.knee", Pass, Some(400.0), "");
    check(
        ramp(breaks_at(800.0)),
        "throughput.node",
        Fail,
        Some(400.0),
        "800 /s per node was not sustained; CPU",
    );
    check(ramp(breaks_at(9e9)), "throughput.knee", Inconclusive, Some(1_600.0), "must go higher");
    check(ramp(breaks_at(0.0)), "throughput.knee", Inconclusive, None, "must start lower");
    check(ramp(breaks_at(0.0)), "throughput.node", Fail, None, "400 /s per node was not sustained");
    let late = |rate: f64| if rate > 800.0 { Response::ok(30.0).sent_late(27.0) } else { Response::ok(2.0) };
    check(ramp(late), "throughput.knee", Inconclusive, Some(800.0), "Vaultquake itself sent requests late");
    check(ramp(late), "throughput.node", Inconclusive, Some(800.0), "Vaultquake itself sent requests late");
    check(steady_run().expect(&["throughput.knee"]), "throughput.knee", Inconclusive, None, "no ramp");
    let errors = |rate: f64| if rate > 800.0 { Response::refused(1.0) } else { Response::ok(2.0) };
    check(ramp(errors), "throughput.knee", Pass, Some(800.0), "");
    let disturbed = |rate: f64| Response::ok(if rate == 800.0 || rate > 1_200.0 { 30.0 } else { 2.0 });
    check(ramp(disturbed), "throughput.knee", Pass, Some(1_200.0), "1600 /s was not");
}

#[test]
fn a_doubtful_stage_widens_the_knee_and_does_not_hide_it() {
    let late_then_broken = |rate: f64| match rate as u32 {
        1_200 => Response::ok(30.0).sent_late(27.0),
        1_600 => Response::ok(300.0).sent_late(27.0),
        _ => Response::ok(2.0),
    };
    let knee = row(&ramp(late_then_broken).build(), "throughput.knee");
    assert_eq!((knee.verdict, knee.measured, knee.interval), (Pass, Some(800.0), Some([800.0, 1_600.0])));
    assert!(knee.note.contains("since Vaultquake itself sent requests late; CPU in these 20 s"), "{knee:?}");
    check(ramp(late_then_broken), "throughput.node", Inconclusive, Some(800.0), "");
}

#[test]
fn a_stage_whose_samples_do_not_decide_is_doubtful() {
    let one_slow_in = |every: usize| {
        let mut run = ramp(|rate| Response::ok(if rate > 1_200.0 { 30.0 } else { 2.0 })).build();
        let stage = run.history.iter_mut().filter(|op| (10_000_000..15_000_000).contains(&op.due_us));
        for op in stage.step_by(every) {
            op.done_us = op.due_us + 6_000;
        }
        row(&run, "throughput.knee")
    };
    // At most one in a hundred requests may be slow. 67 of 6000 are slightly more, and 120 are certainly too
    // many.
    let little = one_slow_in(90);
    let many = one_slow_in(50);
    assert_eq!((little.verdict, little.interval), (Pass, Some([800.0, 1_600.0])));
    assert!(little.note.contains("too few samples for a verdict"), "{little:?}");
    assert_eq!((many.verdict, many.interval), (Pass, Some([800.0, 1_200.0])));
}

#[test]
fn only_other_processes_and_the_hypervisor_excuse_a_failed_stage() {
    let knee = |stall_ms: f64, others: f64, stolen: f64| {
        let mut run = ramp(|rate| Response::ok(if rate > 800.0 { 30.0 } else { 2.0 })).build();
        for entry in run.journal.iter_mut().filter(|entry| entry.t_ms > 10e3) {
            match &mut entry.event {
                Event::Control { stall_p99_ms, .. } => *stall_p99_ms = stall_ms,
                Event::Cpu { other, steal, .. } => {
                    *other = others;
                    *steal = stolen;
                }
                _ => {}
            }
        }
        row(&run, "throughput.knee")
    };
    for row in [knee(20.0, 0.05, 0.0), knee(0.1, 0.05, 0.2)] {
        assert_eq!((row.verdict, row.measured), (Pass, Some(800.0)));
    }
    for (excused, reason) in [
        (knee(20.0, 0.6, 0.0), "other processes kept the machine busy"),
        (knee(0.1, 0.6, 0.0), "other processes kept the machine busy"),
        (knee(20.0, 0.05, 0.2), "the hypervisor stalled the machine"),
    ] {
        assert!(excused.verdict == Inconclusive && excused.note.contains(reason), "{excused:?}");
    }
}

#[test]
fn a_ramp_is_no_steady_load() {
    let mut run = ramp(|_| Response::ok(2.0)).build();
    let stages = [400.0, 800.0, 1_200.0, 1_600.0].map(Rate).to_vec();
    run.info.scenario.load[0].rate = RatePlan::Ramp { stages, every: Span::from_secs(5) };
    assert!(row(&run, "read.p99").note.contains("is a ramp"));
}
