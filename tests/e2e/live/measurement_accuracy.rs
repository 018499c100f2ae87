//! The measurements show what happened to the cluster: fast and slow elections, and a stall that a
//! closed-loop load would hide.

use super::runs;
use crate::harness::{Finished, Running, finish, place, result};
use vaultquake_judge::verdict::picture;
use vaultquake_model::record::read_run;
use vaultquake_model::{Event, Operation, Role, Workload};

fn mttr_s(run: &Finished) -> f64 {
    run.ended.expect_code(0);
    let result = result(&run.folder);
    let row = result.objectives.iter().find(|row| row.id == "failover.mttr").expect("failover.mttr");
    let failover = result.failovers.first().expect("a failover");
    let write_ms = failover.phases_ms.first_write.unwrap();
    let log_ms = failover.log_ready_ms.unwrap();
    let applied_ms = result.faults[0].applied_ms.unwrap();
    let saved = read_run(&run.folder).unwrap();
    // A later first write is not a measurement error: the server and its disk need time for the first commit.
    assert!(write_ms >= log_ms - 50.0, "first write {write_ms} ms, the log says {log_ms} ms");
    let error_ms = failover.phases_ms.first_error.unwrap();
    // Clients find the new leader soon after it is ready. On a busy machine this takes a few hundred
    // milliseconds, so the limit is only far below what distinguishes the two runs.
    let sent_ms = |op: &Operation| op.sent_ms() - applied_ms;
    let done_ms = |op: &Operation| op.done_ms() - applied_ms;
    let acknowledged = |op: &&Operation| op.op == Workload::Kv2Write && op.is_ok() && sent_ms(op) > error_ms;
    let first = saved.history.iter().filter(acknowledged).map(sent_ms).reduce(f64::min).unwrap();
    assert!(first <= log_ms + 1e3, "first asked {first} ms after the fault, ready at {log_ms} ms");
    let seen = saved.history.iter().filter(acknowledged).map(done_ms).reduce(f64::min).unwrap();
    assert!((seen - write_ms).abs() < 1.0, "the history has {seen} ms, the result {write_ms} ms");
    row.measured.expect("a figure")
}

pub fn tells_multiplier_1_from_5() {
    let fast = mttr_s(runs::leader_kill_fast());
    let slow = mttr_s(runs::leader_kill());
    // A follower waits one to two heartbeat timeouts (1 s × multiplier), chosen at random, before it stands
    // for election. A split vote costs another round.
    assert!((0.9..4.5).contains(&fast), "multiplier 1: {fast} s");
    assert!((4.9..25.0).contains(&slow), "multiplier 5: {slow} s");
}

/// The leader is suspended for 2 s. At the default timing this is too short for an election, so only clients
/// notice.
pub fn shows_a_stall_of_two_seconds() {
    let text = runs::fast("{ at: 0s, pause: leader, heal_after: 2s }")
        .replace("server: { performance_multiplier: 1 }\n", "")
        // More delayed reads than the server has permits, together with writes, block it forever
        // (docs/findings.md). On a busy machine a stall delays more requests than those of its two seconds.
        .replace("rate: 50/s", "rate: 10/s")
        // A slow disk must not need another second for the delayed requests.
        .replace("rate: 20/s", "rate: 10/s")
        .replace("steady: 3s", "steady: 5s")
        .replace("hold: 2s", "hold: 6s");
    let run = finish(Running::scenario(&place("stall"), &text));
    run.ended.expect_code(0);
    let saved = read_run(&run.folder).unwrap();
    let judged = result(&run.folder);
    let applied_ms = judged.faults[0].applied_ms.expect("applied");

    let others = saved.journal.iter().filter(|entry| {
        let Event::Role { node, role: Role::Active, .. } = &entry.event else { return false };
        entry.t_ms > applied_ms && *node != judged.faults[0].nodes[0]
    });
    assert_eq!(others.count(), 0, "another node took over");

    let is_write = |op: &&Operation| op.load.is_some() && op.op == Workload::Kv2Write;
    let around = |op: &&Operation| {
        let due_ms = op.due_ms();
        due_ms >= applied_ms - 4e3 && due_ms < applied_ms + 6e3
    };
    let writes = saved.history.iter().filter(is_write).filter(around);
    let mut latencies_us: Vec<u64> = writes.map(|op| op.latency_us()).collect();
    latencies_us.sort_unstable();
    assert!(latencies_us.len() >= 90, "{} writes in 10 s", latencies_us.len());
    let p99_s = latencies_us[latencies_us.len() * 99 / 100] as f64 / 1e6;
    assert!((1.5..=3.0).contains(&p99_s), "p99 of 10 s around the stall: {p99_s} s");

    let picture = picture(&saved);
    let series = picture.series.iter().find(|series| series.name.contains("kv2.write")).expect("writes");
    let p99_of = |from_ms: f64, to_ms: f64| {
        let seconds = series
            .seconds
            .iter()
            .filter(move |second| second.start_ms + 1e3 > from_ms && second.start_ms < to_ms);
        seconds.map(|second| second.p99_us as f64 / 1e6).fold(0.0, f64::max)
    };
    // Leaves out the last second before the pause, because the pause itself can delay a write that was sent
    // then.
    let before_s = p99_of(applied_ms - 4e3, applied_ms - 2e3);
    let during_s = p99_of(applied_ms, applied_ms + 2e3);
    assert!((1.5..=3.0).contains(&during_s), "worst second of the stall: p99 {during_s} s");
    assert!(before_s < 1.0, "worst second before the stall: p99 {before_s} s");

    let row = judged.load.iter().find(|row| row.operation == "kv2.write" && row.phase == "all").unwrap();
    assert!(row.latency_us.max >= 1_800_000, "the slowest write took {} us", row.latency_us.max);
}
