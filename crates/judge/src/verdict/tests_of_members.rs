//! Verdicts of runs in which nodes stay down or join.

use super::judge;
use vaultquake_model::record::SavedRun;
use vaultquake_model::testing::*;
use vaultquake_model::{Event, FaultKind, NodeInfo, ObjectiveRow, Role, RunResult, Verdict};

fn voters(healthy: &[&str], unhealthy: &[&str], failure_tolerance: u8) -> Event {
    let nodes = |names: &[&str]| names.iter().map(|name| node(name)).collect();
    Event::Voters { healthy: nodes(healthy), unhealthy: nodes(unhealthy), failure_tolerance }
}

/// n3 dies for good at 12 s, and n4 has joined at 16 s. Writes fail in `outage_ms`.
fn replaced(outage_ms: std::ops::Range<f64>) -> RunBuilder {
    let write =
        move |t_ms| if outage_ms.contains(&t_ms) { Response::refused(1.0) } else { Response::ok(2.0) };
    let polls_ms = (150..600).map(|poll| f64::from(poll) * 100.0);
    RunBuilder::new()
        .load("kv2.write", "leader", 20.0)
        .phases(2e3, 12e3, 45e3, 60e3)
        .event(0.0, voters(&["n1", "n2", "n3"], &[], 1))
        .requested(12e3, "f1", FaultKind::Kill, "n3", &["n3"])
        .applied(12e3, "f1")
        .event(12e3, Event::LeftDown { fault: "f1".into() })
        .role("n3", 12_020.0, Role::Unreachable, 12e3)
        .requested(14e3, "f2", FaultKind::Join, "n4", &["n4"])
        .role("n4", 15e3, Role::Standby, 15e3)
        .event(
            60e3,
            Event::Indices { node: node("n4"), samples: polls_ms.map(|t_ms| (t_ms, 1, 1)).collect() },
        )
        .applied(16e3, "f2")
        .event(16e3, voters(&["n1", "n2", "n4"], &["n3"], 0))
        .traffic(0, 0.0, 60e3, write)
}

/// n2 is away from 25 s to 45 s.
fn then_n2_dies(run: RunBuilder) -> RunBuilder {
    run.requested(25e3, "f3", FaultKind::Kill, "n2", &["n2"])
        .applied(25e3, "f3")
        .event(44e3, Event::HealRequested { fault: "f3".into() })
        .healed(45e3, "f3")
}

fn judged(run: RunBuilder, expect: &str) -> RunResult {
    let mut run: SavedRun = run.expect(&[expect]).build();
    run.info.nodes.push(NodeInfo { id: node("n4"), api_addr: String::new() });
    run.info.scenario.timeline[0].heal_after = None;
    run.info.scenario.recovery.within = vaultquake_model::Span::from_secs(10);
    judge(&run)
}

fn row<'r>(result: &'r RunResult, id: &str) -> &'r ObjectiveRow {
    result.objectives.iter().find(|row| row.id == id).unwrap()
}

#[test]
fn a_dead_voter_is_no_failed_recovery_and_no_full_redundancy() {
    let run = || replaced(0.0..0.0).event(17e3, voters(&["n1", "n2", "n4"], &["n3"], 0));
    let result = judged(run(), "no-lost-writes");
    assert_eq!(result.verdict, Verdict::Pass, "{:?}", result.reasons);
    assert!(result.faults[0].stays_down() && result.faults[0].healed_ms.is_none());
    let result = judged(run(), "recovery.redundancy");
    assert_eq!(result.verdict, Verdict::Fail);
    assert!(result.reasons[0].contains("n3 is dead and still a voter"), "{:?}", result.reasons);
}

#[test]
fn redundancy_is_back_when_the_dead_voter_is_removed() {
    let run = replaced(0.0..0.0)
        .event(20e3, Event::Membership { node: node("n3"), is_member: false })
        .event(20e3, voters(&["n1", "n2", "n4"], &[], 1));
    let result = judged(run, "recovery.redundancy");
    assert_eq!(result.verdict, Verdict::Pass, "{:?}", result.reasons);
    assert_eq!(row(&result, "recovery.redundancy").measured, Some(4.0));
}

#[test]
fn a_dead_voter_does_not_excuse_another_node() {
    for (unwell, after) in
        [("n2", voters(&["n1", "n4"], &["n2", "n3"], 0)), ("n4", voters(&["n1", "n2", "n3"], &[], 1))]
    {
        let result = judged(replaced(0.0..0.0).event(20e3, after), "no-lost-writes");
        assert_eq!(result.verdict, Verdict::Fail);
        assert!(result.reasons[0].contains(&format!("{unwell} should run")), "{:?}", result.reasons);
    }
}

#[test]
fn writes_that_only_the_heal_brings_back_are_no_failover() {
    let after = || voters(&["n1", "n2", "n4"], &["n3"], 0);
    let result = judged(then_n2_dies(replaced(25e3..46e3)).event(47e3, after()), "failover.mttr");
    assert_eq!(result.verdict, Verdict::Fail, "although 21 s are within the promise");
    let reason = "kill n2 cost the quorum: 2 of 4 voters were left (n3 is dead and still a voter)";
    assert!(result.reasons[0].contains(reason), "{:?}", result.reasons);
    // Autopilot's list may be out of date.
    let result = judged(then_n2_dies(replaced(0.0..0.0)).event(47e3, after()), "failover.mttr");
    assert!(!row(&result, "failover.mttr").note.contains("quorum"));
}

#[test]
fn a_change_of_members_counts_before_autopilot_has_reported_it() {
    let removed = replaced(25e3..46e3).requested(24.8e3, "f4", FaultKind::RemovePeer, "n3", &["n3"]);
    let result = judged(then_n2_dies(removed.applied(24.9e3, "f4")), "failover.mttr");
    assert!(!row(&result, "failover.mttr").note.contains("quorum"), "{:?}", result.reasons);
}

#[test]
fn a_removed_member_is_a_reason_also_if_its_cluster_could_not_be_restored() {
    let run = steady_run()
        .requested(12e3, "f1", FaultKind::Kill, "n3", &["n3"])
        .applied(12e3, "f1")
        .event(15e3, Event::Membership { node: node("n3"), is_member: false })
        .event(20e3, Event::HealRequested { fault: "f1".into() })
        .event(25e3, Event::HealFailed { fault: "f1".into(), reason: "sealed".into() })
        .event(26e3, Event::HarnessError { reason: "the cluster was not fully restored".into() });
    let reasons = judge(&run.build()).reasons;
    assert!(
        reasons.iter().any(|text| text.starts_with("n3 is no longer a member since 15.0 s")),
        "{reasons:?}"
    );
}

#[test]
fn non_voters_that_run_are_no_quorum() {
    let outage_ms = 12e3..31e3;
    let write =
        move |t_ms| if outage_ms.contains(&t_ms) { Response::refused(1.0) } else { Response::ok(2.0) };
    let mut run = RunBuilder::new()
        .load("kv2.write", "leader", 20.0)
        .phases(2e3, 12e3, 31e3, 45e3)
        .event(0.0, voters(&["n1", "n2", "n3"], &[], 1))
        .requested(12e3, "f1", FaultKind::Kill, "n1+n2", &["n1", "n2"])
        .applied(12e3, "f1")
        .event(30e3, Event::HealRequested { fault: "f1".into() })
        .healed(31e3, "f1")
        .traffic(0, 0.0, 45e3, write)
        .build();
    let non_voters = ["n4", "n5"].map(node);
    run.info.nodes.extend(non_voters.clone().map(|id| NodeInfo { id, api_addr: String::new() }));
    run.info.scenario.deployment.membership.non_voters = non_voters.into();
    let facts = crate::facts::Facts::of(&run);
    let lost = facts.lost_quorum(&facts.faults[0]).unwrap();
    assert!(lost.ends_with("1 of 3 voters were left, and n4, n5 ran without a vote"), "{lost}");
    assert!(facts.keeps_majority_without(&["n1", "n4", "n5"].map(node)));
    assert_eq!(facts.redundancy.full_at(5e3), Some(true));
}
