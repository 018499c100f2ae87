//! Requests that go on failing after the first success. The leader is killed at 12 s, another writes from
//! 23 s on, and the heal comes at 62 s.

use super::*;
use rand::rngs::ChaCha12Rng;
use rand::{RngExt, SeedableRng};
use vaultquake_model::Role;

const MTTR: &str = "failover.mttr";
const RTO: &str = "failover.rto";
const BALANCER: &str = "service:lb";
const PROMISES: [&str; 4] = [MTTR, RTO, "failover.mttr.service:lb", "failover.rto.service:lb"];

fn response(fails: bool) -> Response {
    if fails { Response::refused(1.0) } else { Response::ok(2.0) }
}

fn in_the_election(t_ms: f64) -> bool {
    (12e3..23e3).contains(&t_ms)
}

/// Every third request of a load with ten a second, up to `until_ms`.
fn a_third(until_ms: f64) -> impl Fn(f64) -> bool {
    move |t_ms| (12e3..until_ms).contains(&t_ms) && t_ms % 300.0 == 0.0
}

fn killed(heal_ms: f64) -> RunBuilder {
    RunBuilder::new()
        .load("kv2.write", "leader", 10.0)
        .phases(2e3, 12e3, heal_ms, 80e3)
        .requested(12_000.0, "f1", FaultKind::Kill, "leader", &["n1"])
        .applied(12_001.0, "f1")
        .role("n1", 12_020.0, Role::Unreachable, 12_000.0)
        .role("n2", 22_800.0, Role::Active, 22_780.0)
        .event(heal_ms, Event::HealRequested { fault: "f1".into() })
        .healed(heal_ms + 2e3, "f1")
        .probe(22_990.0, "n2", Response::refused(1.0))
        .traffic(0, 0.0, 23e3, |t_ms| response(in_the_election(t_ms)))
        .leader("n2")
        .traffic(0, 23e3, 80e3, |_| Response::ok(2.0))
}

/// With writes through a balancer, which fail in the election and while `fails` is true of their time.
fn balanced(heal_ms: f64, fails: impl Fn(f64) -> bool) -> RunBuilder {
    let run = killed(heal_ms).load("kv2.write", BALANCER, 10.0);
    run.traffic(1, 0.0, 80e3, |t_ms| response(in_the_election(t_ms) || fails(t_ms)))
}

#[track_caller]
fn check_all(run: impl Fn() -> RunBuilder, limit: &str, verdict: Verdict, seconds: f64, note: &str) {
    for id in PROMISES {
        let row = row(&run().promise(id, limit).build(), id);
        let is_near = row.measured.is_some_and(|measured| (measured - seconds).abs() < 0.4);
        assert!(row.verdict == verdict && is_near && row.note.contains(note), "{row:?}");
    }
}

#[test]
fn an_outage_lasts_until_a_share_stops_failing() {
    check_all(|| balanced(62e3, a_third(47e3)), "< 30 s", Fail, 35.0, BALANCER);
    check_all(|| balanced(62e3, a_third(37e3)), "< 30 s", Pass, 25.0, "");
}

#[test]
fn failures_until_the_heal_miss_any_limit() {
    check_all(|| balanced(62e3, a_third(62e3)), "< 5 min", Fail, 50.0 / 60.0, "until the heal at 50.0 s");
    check_all(|| balanced(62e3, |t_ms| (12e3..63e3).contains(&t_ms)), "< 60 s", Fail, 51.0, "until the heal");
    let one_in_twenty = |t_ms: f64| (12e3..62e3).contains(&t_ms) && t_ms % 2_000.0 == 0.0;
    let sparse = balanced(62e3, one_in_twenty).promise(MTTR, "< 30 s");
    assert_eq!(row(&sparse.build(), MTTR).verdict, Fail);
}

#[test]
fn a_busy_machine_does_not_excuse_failures_until_the_heal() {
    let mut run = balanced(62e3, a_third(62e3)).promise(MTTR, "< 45 s").build();
    for entry in &mut run.journal {
        if let Event::Cpu { servers, other, .. } = &mut entry.event {
            *servers = 0.3;
            *other = 1.6;
        }
    }
    run.info.machine.cores = 2;
    assert!(Facts::of(&run).host_overload().is_some());
    assert_eq!(row(&run, MTTR).verdict, Fail);
}

#[test]
fn a_heal_soon_after_the_election_leaves_failures_until_then_undecided() {
    check_all(|| balanced(28e3, a_third(28e3)), "< 60 s", Inconclusive, 16.0, "raise `heal_after`");
}

#[test]
fn a_share_that_fails_until_the_load_ends_does_not_pass() {
    let after_the_heal = |t_ms: f64| t_ms >= 63e3 && t_ms % 300.0 == 0.0;
    for id in PROMISES {
        let row = row(&balanced(62e3, after_the_heal).promise(id, "< 60 s").build(), id);
        assert!(row.verdict == Inconclusive && row.note.contains("when the load ended"), "{row:?}");
    }
}

#[test]
fn a_leader_that_flaps_makes_one_outage() {
    let flaps = |t_ms: f64| (27e3..46e3).contains(&t_ms) && (t_ms - 27e3) % 8e3 < 3e3;
    check_all(|| balanced(62e3, flaps), "< 30 s", Fail, 34.0, BALANCER);
}

#[test]
fn a_failover_is_not_over_before_its_second_outage() {
    let run = || balanced(62e3, |t_ms| (45e3..48e3).contains(&t_ms));
    check(run().promise(MTTR, "< 30 s"), MTTR, Fail, Some(36.001), BALANCER);
    check(run().promise(RTO, "< 30 s"), RTO, Pass, Some(11.002), "");
}

#[test]
fn stray_failures_make_no_outage_longer() {
    let strays = |t_ms: f64| [27e3, 35e3, 44e3, 61.9e3].contains(&t_ms);
    check_all(|| balanced(62e3, strays), "< 15 s", Pass, 11.0, "");
}

#[test]
fn failures_count_through_a_second_fault_but_are_not_blamed_on_the_first_alone() {
    let run = || {
        let run = balanced(62e3, a_third(62e3));
        run.requested(30e3, "f2", FaultKind::SlowDisk, "follower", &["n3"])
            .applied(30e3, "f2")
            .healed(70e3, "f2")
    };
    check_all(run, "< 30 s", Fail, 50.0, BALANCER);
    check_all(run, "< 60 s", Inconclusive, 50.0, "f2 may be the reason");
}

#[test]
fn a_balancer_that_keeps_a_dead_follower_misses_the_promise_of_an_upgrade_too() {
    for (kind, id, limit) in
        [(FaultKind::Kill, RTO, "< 60 s"), (FaultKind::Upgrade, "upgrade.rolling", "< 5 s")]
    {
        let run = RunBuilder::new()
            .load("kv2.read", BALANCER, 10.0)
            .phases(2e3, 12e3, 32e3, 40e3)
            .promise(id, limit)
            .requested(12_000.0, "f1", kind, "follower", &["n3"])
            .applied(12_001.0, "f1")
            .event(32e3, Event::HealRequested { fault: "f1".into() })
            .healed(33e3, "f1")
            .traffic(0, 0.0, 40e3, |t_ms| response(a_third(32e3)(t_ms)));
        check(run, id, Fail, Some(19.8), BALANCER);
    }
}

#[test]
fn more_failures_never_improve_a_verdict() {
    for seed in 0..9 {
        let mut random = ChaCha12Rng::seed_from_u64(seed);
        let heal_ms = [28e3, 40e3, 62e3][seed as usize % 3];
        let mut failing = Vec::new();
        let mut before = [Pass; 5];
        for _ in 0..5 {
            let start_ms = f64::from(random.random_range(120..780)) * 100.0;
            let span_ms = start_ms..start_ms + f64::from(random.random_range(1..120)) * 100.0;
            failing.push((span_ms, [100.0, 300.0, 1_500.0][random.random_range(0..3)]));
            let fails =
                |t_ms| failing.iter().any(|(span, every)| span.contains(&t_ms) && t_ms % every == 0.0);
            let run = PROMISES.iter().fold(balanced(heal_ms, fails), |run, id| run.promise(id, "< 35 s"));
            let run = run.promise("availability", ">= 75 %").build();
            let result = crate::verdict::judge(&run);
            for (id, before) in PROMISES.iter().chain(&["availability"]).zip(&mut before) {
                let row = result.objectives.iter().find(|row| row.id == *id).unwrap();
                assert!(row.verdict >= *before, "seed {seed}, {failing:?}: {before} became {row:?}");
                *before = row.verdict;
            }
        }
    }
}

#[test]
fn the_result_has_the_share_and_its_length() {
    let lasting = crate::verdict::judge(&balanced(62e3, a_third(62e3)).build()).client_failures.lasting;
    let [only] = &lasting[..] else { panic!("{lasting:?}") };
    assert_eq!((only.start_ms, only.end_ms, only.failed, only.requests), (23e3, 61.8e3, 130, 389));
    assert!(only.until_heal && only.route == BALANCER);
    assert_eq!(crate::verdict::judge(&balanced(62e3, |_| false).build()).client_failures.lasting, []);
}

/// Reads fail at the `dead` nodes, which are down from 12 s to 32 s.
fn reads_with_dead(route: &str, dead: &[&str]) -> RunBuilder {
    let fails = |t_ms: f64, to: &str| dead.contains(&to) && (12e3..32e3).contains(&t_ms);
    RunBuilder::new()
        .load("kv2.read", route, 9.0)
        .phases(2e3, 12e3, 32e3, 42e3)
        .promise("availability", ">= 98 %")
        .promise(RTO, "< 1 s")
        .requested(12_000.0, "f1", FaultKind::Kill, "follower", dead)
        .applied(12_001.0, "f1")
        .healed(32e3, "f1")
        .traffic_by(0, 0.0, 42e3, |t_ms, to| response(fails(t_ms, to)))
}

#[test]
fn requests_that_are_aimed_at_a_dead_node_are_left_out_and_counted() {
    let run = || reads_with_dead("any", &["n3"]);
    check(
        run(),
        "availability",
        Pass,
        Some(100.0),
        "without 60 requests that Vaultquake aimed at a dead node",
    );
    let result = crate::verdict::judge(&run().build());
    assert_eq!((result.outages, result.budget.unwrap().burned_ms), (vec![], 0.0));
    assert_eq!(result.client_failures.aimed_at_dead_nodes[0].count, 60);
    let named = crate::verdict::judge(&reads_with_dead("n3", &["n3"]).build());
    assert_eq!(named.budget.unwrap().burned_ms, 0.0);
}

#[test]
fn requests_count_if_their_route_should_avoid_the_node_or_no_node_is_left() {
    check(reads_with_dead("healthy", &["n3"]), "availability", Fail, Some(83.33), "");
    check(reads_with_dead("any", &["n1", "n2", "n3"]), "availability", Fail, Some(50.0), "");
    check(reads_with_dead("any", &["n1", "n2", "n3"]), RTO, Fail, Some(20.0), "");
}

#[test]
fn a_promise_that_names_a_node_counts_its_requests_while_it_is_dead() {
    for (id, limit, measured) in [("availability.n3", ">= 98 %", 50.0), ("failover.rto.n3", "< 1 s", 20.0)] {
        check(reads_with_dead("n3", &["n3"]).promise(id, limit), id, Fail, Some(measured), "");
    }
}

#[test]
fn a_share_that_one_outage_makes_has_no_interval() {
    let promised = |limit| row(&killed(62e3).promise("availability", limit).build(), "availability");
    // 110 of 780 writes fail, which is 85.9 %.
    for (limit, verdict) in
        [(">= 99.9 %", Fail), (">= 86 %", Fail), (">= 85 %", Inconclusive), (">= 70 %", Pass)]
    {
        let row = promised(limit);
        assert_eq!((row.verdict, row.interval), (verdict, None), "{limit}");
    }
    let scattered = reads(100.0, 60.0, |t_ms| response(t_ms % 15e3 == 0.0));
    assert!(row(&scattered.build(), "availability").interval.is_some());
}
