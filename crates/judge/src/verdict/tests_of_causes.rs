//! Verdicts name the right cause: a quota, the limit of connections, or a busy machine.

use super::*;
use vaultquake_model::testing::*;
use vaultquake_model::{
    CONNECTION_LIMIT_ROW, CutOff, Entry, ErrorKind, FaultKind, Operation, Outcome, QUOTA_ROW,
};

/// Changes the requests of the loads that `chosen` picks by their number and their time in seconds.
fn changed(
    mut run: SavedRun,
    chosen: impl Fn(usize, f64) -> bool,
    change: impl Fn(&mut Operation),
) -> SavedRun {
    let of_loads = run.history.iter_mut().filter(|op| op.load == Some(0)).enumerate();
    of_loads.filter(|(number, op)| chosen(*number, op.due_ms() / 1e3)).for_each(|(_, op)| change(op));
    run
}

fn status(status: u16) -> impl Fn(&mut Operation) {
    let error = if status == 307 { ErrorKind::Redirect } else { ErrorKind::Status };
    let outcome = if status / 100 == 4 { Outcome::Failed } else { Outcome::Unknown };
    move |op| {
        (op.outcome, op.error, op.status, op.done_us) = (outcome, Some(error), Some(status), op.sent_us + 100)
    }
}

fn cut_off(reason: CutOff) -> impl Fn(&mut Operation) {
    move |op| {
        op.outcome = Outcome::Failed;
        op.error = Some(ErrorKind::ConnectTimeout);
        op.subject = Some(reason.name().into());
    }
}

fn reads(latency_ms: f64) -> RunBuilder {
    let builder = RunBuilder::new().load("kv2.read", "any", 300.0).phases(2e3, 30e3, 30e3, 40e3);
    builder.traffic(0, 0.0, 40e3, move |_| Response::ok(latency_ms))
}

fn busy(mut run: SavedRun) -> SavedRun {
    let cpu =
        Event::Cpu { window_ms: 1e3, servers: 0.3, harness: 0.2, siblings: 0.0, other: 1.4, steal: 0.0 };
    run.info.machine.cores = 2;
    run.journal.retain(|entry| !matches!(entry.event, Event::Cpu { .. }));
    run.journal
        .splice(0..0, (0..40).map(|second| Entry { t_ms: f64::from(second) * 1e3, event: cpu.clone() }));
    run
}

fn row(run: &SavedRun, id: &str) -> ObjectiveRow {
    judge(run).objectives.into_iter().find(|row| row.id == id).expect("the row exists")
}

#[test]
fn refusals_of_a_quota_are_counted_and_fail_the_run() {
    let run = || steady_run().build();
    let plain = judge(&run());
    assert!(plain.verdict == Verdict::Pass && plain.objectives.iter().all(|row| row.id != QUOTA_ROW));
    let limited = changed(run(), |number, _| number % 2 == 1, status(429));
    assert_eq!(judge(&limited).verdict, Verdict::Fail);
    let counted = row(&limited, QUOTA_ROW);
    assert_eq!((counted.measured, counted.samples), (Some(1_600.0), 3_840));
    let shut_out = judge(&changed(run(), |_, at_s| at_s >= 20.0, status(429)));
    assert_eq!(shut_out.verdict, Verdict::Fail);
    assert!(shut_out.reasons[0].contains("a quota refused"), "{:?}", shut_out.reasons);
}

#[test]
fn refusals_make_neither_a_percentile_nor_a_chart_fast() {
    let run = reads(50.0).promise("read.p50", "< 10 ms").build();
    let run = changed(run, |number, at_s| number % 10 > 0 || (20.0..22.0).contains(&at_s), status(429));
    assert_eq!(row(&run, "read.p50").verdict, Verdict::Fail);
    let chart = picture(&run);
    let seconds = &chart.series[0].seconds;
    assert!(seconds[10].p50_us >= 49_000 && seconds[20].max_us == 0 && seconds[20].failed > 0);
    assert!(chart.percentile_curves.iter().all(|curve| curve.points[0].1 >= 49_000));
}

#[test]
fn the_limit_of_connections_excuses_only_what_it_can_have_caused() {
    let with = |reason| changed(reads(1.0).build(), |_, at_s| (10.0..15.0).contains(&at_s), cut_off(reason));
    assert_eq!(row(&with(CutOff::NodeSilent), "availability").verdict, Verdict::Fail);
    assert!(row(&with(CutOff::NodeSilent), CONNECTION_LIMIT_ROW).note.contains("responded to nothing"));
    let ours = row(&with(CutOff::AllInUse), "availability");
    assert!(ours.verdict == Verdict::Inconclusive && ours.note.contains("limit of connections"), "{ours:?}");
    let also_errors = changed(with(CutOff::AllInUse), |_, at_s| at_s >= 30.0, status(500));
    assert_eq!(row(&also_errors, "availability").verdict, Verdict::Fail);
}

#[test]
fn a_busy_machine_excuses_no_redirect_and_no_refusal() {
    for (code, verdict) in [(307, Verdict::Fail), (403, Verdict::Fail), (500, Verdict::Inconclusive)] {
        let run = busy(changed(reads(1.0).build(), |_, at_s| at_s >= 30.0, status(code)));
        assert_eq!(row(&run, "availability").verdict, verdict, "{code}");
        let upgraded = reads(1.0)
            .requested(12_000.0, "f1", FaultKind::Upgrade, "each", &["n2"])
            .applied(12_001.0, "f1")
            .redundancy(13_000.0, 3, 2, 0)
            .healed(15_000.0, "f1")
            .redundancy(16_000.0, 3, 3, 1);
        let result = judge(&busy(changed(upgraded.build(), |_, at_s| at_s >= 20.0, status(code))));
        let served = result.invariants.iter().find(|row| row.id == "served-through-every-node").unwrap();
        assert_eq!(served.verdict, verdict, "{code}: {served:?}");
    }
}

#[test]
fn a_busy_machine_excuses_the_redirects_of_an_election() {
    let redirects_until = |end_s| {
        let run = reads(1.0).log("n2", 12e3, "storage.raft: entering leader state").build();
        changed(run, |_, at_s| (10.0..end_s).contains(&at_s), status(307))
    };
    assert_eq!(row(&busy(redirects_until(14.0)), "availability").verdict, Verdict::Inconclusive);
    assert_eq!(row(&busy(redirects_until(40.0)), "availability").verdict, Verdict::Fail);
    assert_eq!(row(&redirects_until(14.0), "availability").verdict, Verdict::Fail);
}

#[test]
fn errors_are_not_those_of_a_fault_that_had_no_effect() {
    let mut run = kill_run().promise("write.fault.errors", "< 5 %").promise("write.errors", "< 5 %").build();
    assert_eq!(row(&run, "write.fault.errors").verdict, Verdict::Fail);
    for entry in &mut run.journal {
        if let Event::FaultApplied { fault, .. } = &entry.event {
            entry.event = Event::FaultNotApplied { fault: fault.clone(), reason: "no node leads".into() };
        }
    }
    let missed = row(&run, "write.fault.errors");
    assert!(missed.verdict == Verdict::Inconclusive && missed.note.contains("no fault took effect"));
    assert_eq!(row(&run, "write.errors").verdict, Verdict::Fail);
}
