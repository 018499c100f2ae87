//! Objectives that are measured on several routes. The leader is killed at 12 s, and the cluster writes again at 23 s.

use super::*;

const MTTR: &str = "failover.mttr";
const THROUGH: &str = "f1, kv2.write via service:haproxy";

/// With a further load of writes, which fail while `fails` is true of their time.
fn with_route(route: &str, rate: f64, fails: impl Fn(f64) -> bool) -> RunBuilder {
    let response = |t_ms| if fails(t_ms) { Response::refused(1.0) } else { Response::ok(2.0) };
    let run = kill_run().probe(22_990.0, "n2", Response::refused(1.0)).promise(MTTR, "< 15 s");
    run.load("kv2.write", route, rate).traffic(2, 0.0, 40e3, response)
}

fn balanced(back_ms: f64) -> RunBuilder {
    with_route("service:haproxy", 10.0, |t_ms| (12e3..back_ms).contains(&t_ms))
}

#[test]
fn the_clients_of_a_balancer_decide_and_the_row_names_their_route() {
    check(balanced(32e3), MTTR, Fail, Some(20.001), THROUGH);
    check(balanced(24e3), MTTR, Pass, Some(12.001), THROUGH);
    check(balanced(50e3), MTTR, Fail, None, "via service:haproxy: no write was acknowledged");
    check(balanced(50e3).promise(MTTR, "< 60 s"), MTTR, Inconclusive, None, THROUGH);
}

fn healed_at(t_ms: f64, run: RunBuilder) -> RunBuilder {
    run.event(t_ms, vaultquake_model::Event::HealRequested { fault: "f1".into() })
}

#[test]
fn a_takeover_after_the_heal_can_fail_but_cannot_pass() {
    for id in [MTTR, "failover.mttr.leader"] {
        let run = |healed_ms, bound| {
            healed_at(healed_ms, kill_run().probe(22_990.0, "n2", Response::refused(1.0))).promise(id, bound)
        };
        check(run(20e3, "< 60 s"), id, Inconclusive, Some(11.001), "only after the heal at 8.0 s");
        // A node was elected at 22.3 s, but has not shown that it can write without the old leader.
        check(run(22.5e3, "< 60 s"), id, Inconclusive, Some(11.001), "raise `heal_after`");
        check(run(23.003e3, "< 60 s"), id, Pass, Some(11.001), "");
        // This write was sent before the election, and waited for it.
        check(run(22.95e3, "< 60 s").probe(22e3, "n3", Response::ok(940.0)), id, Pass, Some(11.001), "");
        check(run(20e3, "< 5 s"), id, Fail, Some(11.001), "f1");
    }
}

#[test]
fn a_balancer_that_waits_for_the_old_leader_does_not_pass() {
    let run = |run| healed_at(26e3, run).promise(MTTR, "< 60 s");
    check(run(balanced(27e3)), MTTR, Inconclusive, Some(15.001), "service:haproxy: writes worked again only");
    check(run(balanced(25e3)), MTTR, Pass, Some(13.001), THROUGH);
    let relapses = |t_ms| (12e3..23e3).contains(&t_ms) || (27e3..39e3).contains(&t_ms);
    check(run(with_route("service:haproxy", 10.0, relapses)), MTTR, Pass, Some(27.001), THROUGH);
}

#[test]
fn a_promise_can_name_its_route() {
    for (id, verdict, measured) in [
        ("failover.mttr.leader", Pass, Some(11.001)),
        ("failover.mttr.service:haproxy", Fail, Some(20.001)),
        ("failover.mttr.service:other", Inconclusive, None),
        ("failover.rto.leader", Pass, Some(11.002)),
        ("failover.rto.service:haproxy", Fail, Some(20.002)),
        ("failover.rto.service:other", Inconclusive, None),
    ] {
        check(balanced(32e3).promise(id, "< 15 s"), id, verdict, measured, "");
    }
    for (id, verdict) in [("availability.leader", Pass), ("availability.service:haproxy", Fail)] {
        assert_eq!(row(&balanced(32e3).promise(id, ">= 60 %").build(), id).verdict, verdict);
    }
}

#[test]
fn a_few_writes_before_the_balancer_takes_every_node_out_are_no_recovery() {
    let relapse = |t_ms: f64| (12e3..23e3).contains(&t_ms) || (23.5e3..36e3).contains(&t_ms);
    check(with_route("service:haproxy", 10.0, relapse), MTTR, Fail, Some(24.001), THROUGH);
    let one_error = |t_ms: f64| (12e3..23e3).contains(&t_ms) || t_ms == 35e3;
    check(with_route("service:haproxy", 10.0, one_error), MTTR, Pass, Some(11.001), "via");
}

#[test]
fn an_outage_that_outlasts_the_load_keeps_no_promise() {
    let promised = |back_ms| balanced(back_ms).promise("failover.rto", "< 60 s");
    check(
        promised(50e3),
        "failover.rto",
        Inconclusive,
        Some(27.901),
        "service:haproxy: requests still failed",
    );
    check(promised(32e3), "failover.rto", Pass, Some(20.002), "kv2.write via service:haproxy");
}

#[test]
fn too_few_writes_through_a_balancer_decide_nothing() {
    let rare = with_route("service:haproxy", 0.1, |t_ms| (12e3..24e3).contains(&t_ms));
    check(rare, MTTR, Inconclusive, Some(18.001), "write at a higher rate");
}

#[test]
fn a_route_to_nodes_counts_where_a_survivor_fails_its_writes() {
    let until = |back_ms: f64| move |t_ms: f64| (12e3..back_ms).contains(&t_ms);
    check(with_route("n3", 10.0, until(32e3)), MTTR, Fail, Some(20.001), "f1, kv2.write via n3");
    check(with_route("n3", 0.1, until(23e3)), MTTR, Pass, Some(11.001), "");
    // This is the node that was killed.
    check(with_route("n1", 10.0, until(32e3)), MTTR, Pass, Some(11.001), "");
}

#[test]
fn writes_that_work_only_through_a_balancer_are_reported_by_route() {
    let failing = |back_ms: f64| {
        move |t_ms| if (12e3..back_ms).contains(&t_ms) { Response::refused(1.0) } else { Response::ok(2.0) }
    };
    let run = RunBuilder::new()
        .load("kv2.write", "leader", 10.0)
        .load("kv2.write", "service:haproxy", 10.0)
        .phases(2e3, 12e3, 27e3, 40e3)
        .promise(MTTR, "< 15 s")
        .requested(12_000.0, "f1", FaultKind::Kill, "leader", &["n1"])
        .applied(12_001.0, "f1")
        .traffic(0, 0.0, 40e3, failing(50e3))
        .traffic(1, 0.0, 40e3, failing(16e3));
    let row = row(&run.build(), MTTR);
    let parts: Vec<_> = row.breakdown.iter().map(|part| (part.part.as_str(), part.verdict)).collect();
    assert_eq!(parts, [("f1, kv2.write via leader", Fail), (THROUGH, Pass)]);
    assert!(row.note.starts_with("f1, kv2.write via leader: no write was acknowledged"), "{row:?}");
    assert!(row.note.ends_with("kv2.write via service:haproxy worked 4.0 s after the fault"), "{row:?}");
}
