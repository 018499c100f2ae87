//! Objectives that are measured on several routes. The leader is killed at 12 s, and the cluster writes again
//! at 23 s.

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
    let note = "service:haproxy: requests worked again only";
    check(run(balanced(27e3)), MTTR, Inconclusive, Some(15.001), note);
    check(run(balanced(25e3)), MTTR, Pass, Some(13.001), THROUGH);
    let relapses = |t_ms| (12e3..23e3).contains(&t_ms) || (27e3..39e3).contains(&t_ms);
    for note in [THROUGH, "without the 3.8 s in which they worked"] {
        check(run(with_route("service:haproxy", 10.0, relapses)), MTTR, Pass, Some(23.201), note);
    }
    // Each of the two outages alone would keep the promise.
    check(healed_at(26e3, with_route("service:haproxy", 10.0, relapses)), MTTR, Fail, Some(23.201), THROUGH);
}

#[test]
fn a_survivor_that_waits_for_the_old_leader_does_not_pass() {
    for id in [MTTR, "failover.mttr.n3"] {
        let run = |back_ms| {
            let run = with_route("n3", 10.0, |t_ms| (12e3..back_ms).contains(&t_ms));
            healed_at(26e3, run).promise(id, "< 60 s")
        };
        check(run(27e3), id, Inconclusive, Some(15.001), "only after the heal at 14.0 s");
        check(run(25e3), id, Pass, Some(13.001), "");
    }
}

#[test]
fn a_write_that_the_old_leader_acknowledged_shows_no_failover() {
    let run = kill_run().probe(12_005.0, "n2", Response::ok(2.0));
    let run = run.probe(22_990.0, "n2", Response::refused(1.0)).promise(MTTR, "< 60 s");
    check(healed_at(12.5e3, run), MTTR, Inconclusive, Some(11.001), "only after the heal at 0.5 s");
}

#[test]
fn an_outage_that_the_heal_may_have_ended_is_a_lower_limit() {
    let id = "failover.rto";
    let killed = |healed_ms, bound| healed_at(healed_ms, kill_run()).promise(id, bound);
    check(killed(20e3, "< 60 s"), id, Inconclusive, Some(11.002), "only after the heal at 8.0 s");
    check(killed(20e3, "< 5 s"), id, Fail, Some(11.002), "");
    // The probe writes a moment before the load does, and `heal_on_failover` heals in between.
    check(killed(22.96e3, "< 60 s").probe(22_950.0, "n2", Response::ok(2.0)), id, Pass, Some(11.002), "");
    let balanced = |back_ms| healed_at(26e3, balanced(back_ms)).promise(id, "< 60 s");
    check(balanced(27e3), id, Inconclusive, Some(15.002), "service:haproxy: requests worked again");
    check(balanced(25e3), id, Pass, Some(13.002), "");
    let at_least = healed_at(20e3, kill_run()).promise("failover.rto.leader", ">= 5 s");
    check(at_least, "failover.rto.leader", Pass, Some(11.002), "");
}

#[test]
fn a_balancer_that_returns_with_the_heal_does_not_pass_even_just_after_the_cluster() {
    let id = "failover.rto";
    let run = healed_at(23.3e3, balanced(23.5e3));
    check(run.promise(id, "< 60 s"), id, Inconclusive, Some(11.502), "only after the heal");
}

#[test]
fn a_stall_that_coincides_with_the_heal_casts_no_doubt_on_the_failover() {
    let run = with_route("service:haproxy", 10.0, |t_ms| {
        (12e3..24e3).contains(&t_ms) || (25.9e3..26.2e3).contains(&t_ms)
    });
    check(healed_at(26e3, run).promise("failover.rto", "< 60 s"), "failover.rto", Pass, Some(12.002), "");
}

#[test]
fn a_route_that_waits_for_a_follower_does_not_pass() {
    for (back_ms, verdict) in [(21e3, Inconclusive), (15e3, Pass)] {
        let response =
            |t_ms| if (12e3..back_ms).contains(&t_ms) { Response::refused(1.0) } else { Response::ok(2.0) };
        let run = RunBuilder::new()
            .load("kv2.write", "service:haproxy", 10.0)
            .phases(2e3, 12e3, 27e3, 40e3)
            .promise("failover.rto", "< 60 s")
            .requested(12_000.0, "f1", FaultKind::Kill, "follower", &["n2"])
            .applied(12_001.0, "f1")
            .traffic(0, 0.0, 40e3, response);
        assert_eq!(row(&healed_at(20e3, run).build(), "failover.rto").verdict, verdict);
    }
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

#[test]
fn writes_aimed_at_a_leader_that_is_cut_off_do_not_prolong_the_failover() {
    let standby_back_at = |back_ms: f64| {
        let response = |t_ms: f64, node: &str| {
            let fails_until_ms = match node {
                "n1" => 44e3,
                "n2" => 23e3,
                _ => back_ms,
            };
            if (12e3..fails_until_ms).contains(&t_ms) { Response::refused(1.0) } else { Response::ok(2.0) }
        };
        let run = isolated_run().probe(22_990.0, "n2", Response::refused(1.0)).promise(MTTR, "< 15 s");
        run.load("kv2.write", "any", 10.0).traffic_by(2, 0.0, 55e3, response)
    };
    check(standby_back_at(23.7e3), MTTR, Pass, Some(11.802), "kv2.write via any");
    check(standby_back_at(32e3), MTTR, Fail, Some(19.902), "kv2.write via any");
}
