//! `failover.mttr` when the leader is evicted at 10 s and serves until 40 s. Another node writes from 42.4 s
//! on.

use super::*;
use vaultquake_model::{FaultKind, Role};

const MTTR: &str = "failover.mttr";

fn failing(fails: impl Fn(f64) -> bool) -> impl Fn(f64) -> Response {
    move |t_ms| if fails(t_ms) { Response::refused(1.0) } else { Response::ok(2.0) }
}

fn in_the_election(t_ms: f64) -> bool {
    (40e3..42.4e3).contains(&t_ms)
}

fn given_notice(kind: FaultKind, rate: f64, response: impl Fn(f64) -> Response) -> RunBuilder {
    RunBuilder::new()
        .load("kv2.write", "leader", rate)
        .phases(0.0, 10e3, 50e3, 60e3)
        .promise(MTTR, "< 10 s")
        .requested(10e3, "f1", kind, "leader", &["n1"])
        .applied(10e3, "f1")
        .role("n1", 40_020.0, Role::Unreachable, 40e3)
        .role("n2", 42_390.0, Role::Active, 42_370.0)
        .healed(50e3, "f1")
        .traffic(0, 0.0, 40e3, &response)
        .leader("n2")
        .traffic(0, 40e3, 60e3, &response)
}

fn evicted(response: impl Fn(f64) -> Response) -> RunBuilder {
    given_notice(FaultKind::Evict, 20.0, response)
}

#[test]
fn the_time_in_which_the_old_leader_serves_is_no_outage() {
    check(evicted(failing(in_the_election)), MTTR, Pass, Some(2.452), "without 29.9 s in which the old");
}

#[test]
fn slow_writes_of_the_old_leader_are_no_outage() {
    // Twice a second, it acknowledges nothing for 300 ms.
    let slow = |t_ms: f64| {
        if t_ms < 40e3 && t_ms % 500.0 < 300.0 {
            Response::ok(300.0 - t_ms % 500.0)
        } else {
            failing(in_the_election)(t_ms)
        }
    };
    check(evicted(slow), MTTR, Pass, Some(2.452), "still acknowledged");
}

#[test]
fn a_stop_is_a_notice_only_where_a_supervisor_does_it() {
    for (backend, seconds) in [("attach", 2.452), ("process", 32.402)] {
        let mut run = given_notice(FaultKind::Stop, 20.0, failing(in_the_election)).build();
        run.info.backend = backend.to_owned();
        assert!((row(&run, MTTR).measured.unwrap() - seconds).abs() < 0.01, "{backend}");
    }
}

#[test]
fn failures_and_stalls_before_the_leader_stops_count() {
    let fails = |t_ms| in_the_election(t_ms) || (15e3..27e3).contains(&t_ms);
    check(evicted(failing(fails)), MTTR, Fail, Some(14.552), "without 17.9 s");
    let stalls = |t_ms: f64| {
        if (15e3..27e3).contains(&t_ms) { Response::ok(27e3 - t_ms) } else { failing(in_the_election)(t_ms) }
    };
    check(evicted(stalls), MTTR, Fail, Some(14.452), "still acknowledged");
}

#[test]
fn a_service_that_drops_the_leader_at_once_has_the_whole_outage() {
    let dropped = failing(|t_ms| (10e3..42.4e3).contains(&t_ms));
    let run = evicted(failing(in_the_election)).load("kv2.write", "service:active", 20.0);
    check(run.traffic(1, 0.0, 60e3, dropped), MTTR, Fail, Some(32.402), "via service:active");
}

#[test]
fn rare_writes_do_not_show_that_the_old_leader_served() {
    let run = given_notice(FaultKind::Evict, 0.2, failing(in_the_election)).build();
    assert!(row(&run, MTTR).measured.unwrap() >= 32.4);
}
