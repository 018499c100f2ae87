//! An overloaded machine gives no failure and is named with its cause. An idle one excuses nothing.

use super::*;
use vaultquake_model::testing::*;
use vaultquake_model::{OVERLOAD_BY_LOAD_ROW as BY_LOAD, OVERLOAD_BY_OTHERS_ROW as BY_OTHERS, TrafficSource};

const IDLE: (f64, f64) = (0.3, 0.05);
const LOADED: (f64, f64) = (1.8, 0.05);
const BUILDING: (f64, f64) = (0.3, 1.6);
const SHARED: (f64, f64) = (1.0, 0.8);

/// `used` gives the cores of the servers and of other processes in each second, on a machine with two.
fn with_cpu(mut run: SavedRun, used: impl Fn(f64) -> (f64, f64)) -> SavedRun {
    run.info.machine.cores = 2;
    for entry in &mut run.journal {
        if let Event::Cpu { servers, other, .. } = &mut entry.event {
            (*servers, *other) = used(entry.t_ms / 1e3);
        }
    }
    run
}

/// The leader is killed at 12 s.
fn slow_failover() -> SavedRun {
    kill_run()
        .probe(22_990.0, "n2", Response::refused(1.0))
        .promise("failover.mttr", "< 5 s")
        .expect(&["failover.mttr", "no-lost-writes"])
        .build()
}

#[track_caller]
fn check(run: &SavedRun, verdict: Verdict, causes: &[&str]) -> RunResult {
    let result = judge(run);
    let ids = result.objectives.iter().map(|row| row.id.as_str());
    let named: Vec<_> = ids.filter(|id| [BY_OTHERS, BY_LOAD].contains(id)).collect();
    assert_eq!((result.verdict, &named[..]), (verdict, causes), "{:?}", result.reasons);
    result
}

#[test]
fn each_cause_is_named_and_an_idle_machine_excuses_nothing() {
    let with = |used| with_cpu(slow_failover(), move |_| used);
    check(&with(IDLE), Verdict::Fail, &[]);
    check(&with(BUILDING), Verdict::Inconclusive, &[BY_OTHERS]);
    check(&with(LOADED), Verdict::Inconclusive, &[BY_LOAD]);
    check(&with(SHARED), Verdict::Inconclusive, &[BY_OTHERS, BY_LOAD]);
    check(&with_cpu(kill_run().build(), |_| BUILDING), Verdict::Pass, &[]);
}

#[test]
fn the_rates_of_the_scenario_and_of_the_traffic_are_told_apart() {
    let mut run = with_cpu(slow_failover(), |_| LOADED);
    let deployment = &mut run.info.scenario.deployment;
    deployment.traffic = Some(TrafficSource { files: Vec::new(), speed: 1.0 });
    run.info.scenario.load[1].options.name = Some(TrafficSource::LOAD_NAME.into());
    let reasons = check(&run, Verdict::Inconclusive, &[BY_LOAD]).reasons;
    let rates = "120 requests a second (100 of the scenario, 20 of --audit-log)";
    assert!(reasons.last().unwrap().contains(rates), "{reasons:?}");
}

#[test]
fn an_overload_excuses_only_what_happened_during_it() {
    let outages = judge(&slow_failover()).outages;
    let end_s = outages.iter().map(|outage| outage.end_ms / 1e3).fold(0.0, f64::max);
    let during = |from_s: f64, to_s: f64, used| {
        with_cpu(slow_failover(), move |at_s| if (from_s..to_s).contains(&at_s) { used } else { IDLE })
    };
    check(&during(12.0, end_s + 1.0, BUILDING), Verdict::Inconclusive, &[BY_OTHERS]);
    check(&during(0.0, 12.0, BUILDING), Verdict::Fail, &[]);
    check(&during(13.0, 15.0, BUILDING), Verdict::Fail, &[]);
    // The server spins after the fault.
    check(&during(12.5, f64::INFINITY, LOADED), Verdict::Fail, &[]);
}

#[test]
fn a_latency_is_not_missed_by_a_machine_that_the_load_fills() {
    let slow = || steady_run().promise("read.p50", "< 0.6 ms").expect(&["read.p50"]).build();
    check(&with_cpu(slow(), |_| IDLE), Verdict::Fail, &[]);
    check(&with_cpu(slow(), |_| LOADED), Verdict::Inconclusive, &[BY_LOAD]);
}

#[test]
fn a_busy_machine_delays_writes_as_it_delays_reads() {
    use Verdict::{Fail, Inconclusive};
    const ONE_BUSY_CORE: (f64, f64) = (0.3, 0.9);
    for (id, used, stall_ms, write_ms, verdict) in [
        ("write.p50", BUILDING, 8.0, 600.0, Inconclusive),
        ("write.p50", BUILDING, 0.5, 600.0, Fail),
        ("write.p50", ONE_BUSY_CORE, 4.0, 90.0, Inconclusive),
        ("write.p50", ONE_BUSY_CORE, 4.0, 200.0, Fail),
        ("write.p99", BUILDING, 0.5, 1_300.0, Inconclusive),
        ("write.p99", ONE_BUSY_CORE, 0.5, 1_300.0, Fail),
        ("write.p99", IDLE, 0.5, 55.0, Fail),
    ] {
        let run = RunBuilder::new()
            .load("kv2.write", "leader", 20.0)
            .phases(2e3, 32e3, 32e3, 32e3)
            .traffic(0, 0.0, 32e3, |_| Response::ok(write_ms))
            .promise("read.p99", "< 5 ms")
            .promise(id, "< 50 ms")
            .expect(&[id]);
        let mut run = with_cpu(run.build(), |_| used);
        for entry in &mut run.journal {
            if let Event::Control { stall_p99_ms, .. } = &mut entry.event {
                *stall_p99_ms = stall_ms;
            }
        }
        let result = judge(&run);
        let row = result.objectives.iter().find(|row| row.id == id).unwrap();
        assert_eq!(row.verdict, verdict, "{id} {used:?} {stall_ms} {write_ms}: {}", row.note);
    }
}

#[test]
fn no_overload_excuses_a_lost_write() {
    for used in [LOADED, BUILDING, SHARED] {
        let mut run = with_cpu(slow_failover(), |_| used);
        for entry in &mut run.journal {
            if let Event::ReadBack { current, versions, .. } = &mut entry.event {
                *current = None;
                *versions = Vec::new();
            }
        }
        check(&run, Verdict::Fail, &[]);
    }
}

#[test]
fn a_build_at_idle_priority_excuses_nothing() {
    let mut run = with_cpu(slow_failover(), |_| BUILDING);
    for entry in std::mem::take(&mut run.journal) {
        if let Event::Cpu { other: seconds, .. } = entry.event {
            run.journal.push(vaultquake_model::Entry { t_ms: entry.t_ms, event: Event::IdleCpu { seconds } });
        }
        run.journal.push(entry);
    }
    check(&run, Verdict::Fail, &[]);
}

#[test]
fn overload_excuses_a_lease_that_ends_a_little_late_and_no_token() {
    use vaultquake_model::Credential::{Lease, Token};
    for (credential, sent_ms, used, verdict) in [
        (Lease, 8.5e3, BUILDING, Verdict::Inconclusive),
        (Lease, 8.5e3, IDLE, Verdict::Fail),
        (Lease, 15e3, BUILDING, Verdict::Fail),
        (Token, 8.5e3, BUILDING, Verdict::Fail),
    ] {
        let fault = String::from("f1");
        let subject = String::from("a");
        let end = vaultquake_model::EndRule::LeftAlone;
        let observation = Event::Sighting {
            fault: fault.clone(),
            subject: subject.clone(),
            node: node("n2"),
            sent_ms,
            alive: Some(true),
        };
        let minted = Event::Minted { fault, subject, ttl_ms: 5e3, documented_ttl_ms: None, credential, end };
        let run = steady_run().expect(&["token-expiry"]).event(2e3, minted).event(sent_ms + 3.0, observation);
        assert_eq!(judge(&with_cpu(run.build(), |_| used)).verdict, verdict, "{sent_ms} {used:?}");
    }
}

#[test]
fn parallel_runs_that_fill_the_machine_after_the_fault_are_an_overload() {
    let mut run = with_cpu(slow_failover(), |_| IDLE);
    for entry in run.journal.iter_mut().filter(|entry| entry.t_ms > 12e3) {
        if let Event::Cpu { siblings, .. } = &mut entry.event {
            *siblings = 1.6;
        }
    }
    check(&run, Verdict::Inconclusive, &[BY_LOAD]);
}

#[test]
fn no_overload_excuses_a_cluster_that_logs_why_it_has_no_leader() {
    use vaultquake_model::Role::{Active, Standby};
    for (error, from_ms, role, fails) in [
        ("failed to load response wrapping policy", 35e3, Standby, true),
        ("context deadline exceeded", 35e3, Standby, false),
        ("failed to load response wrapping policy", 13e3, Standby, false),
        ("failed to load response wrapping policy", 35e3, Active, false),
    ] {
        let mut run = kill_run();
        for (name, later_ms) in [("n1", 0.0), ("n2", 1e3), ("n3", 2e3)] {
            run = run.log(
                name,
                from_ms + later_ms,
                &format!("core: post-unseal setup failed: error=\"{error}\""),
            );
            run = run.event(
                34e3,
                Event::Role {
                    node: node(name),
                    role: if name == "n2" { role } else { Standby },
                    previous_ms: 33.9e3,
                },
            );
        }
        let result = judge(&with_cpu(run.build(), |_| BUILDING));
        assert_eq!(
            result.verdict == Verdict::Fail && result.reasons[0].contains(error),
            fails,
            "{:?}",
            result.reasons
        );
    }
}
