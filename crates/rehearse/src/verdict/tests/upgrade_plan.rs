//! What bars GO beside the responses to clients.

use super::super::judge_rehearsal;
use vaultquake_model::Verdict::{Fail, Inconclusive, Pass};
use vaultquake_model::rehearsal::testing::{client_facts, copy_facts, lost_access};
use vaultquake_model::rehearsal::*;
use vaultquake_model::*;

fn planned(hide_paths: bool, edit: impl Fn(&mut Procedure)) -> RehearsalReport {
    let turn = |led| NodeTurn {
        kind: TurnKind::Restart,
        led,
        handling: BalancerHandling::Ignore,
        has_substitute: false,
        took_ms: 1.0,
    };
    let mut plan = UpgradePlan::default();
    plan.cluster.nodes =
        ["safe-1", "safe-2", "safe-3"].map(|host| PlannedNode::placeholder(host.into())).into();
    plan.procedure.turns = [false, false, true].map(turn).into();
    plan.procedure.rollbacks.push(Rollback {
        by: RollbackMethod::Snapshot,
        steps: Vec::new(),
        error: None,
        leftovers: Vec::new(),
    });
    edit(&mut plan.procedure);
    let mut seen = client_facts(Vec::new());
    seen.plan = Some(plan);
    judge_rehearsal(&copy_facts(), &seen, &[], hide_paths)
}

#[test]
fn go_needs_every_step_and_a_way_back() {
    let verdict = |edit: fn(&mut Procedure)| planned(false, edit).copy.verdict;
    assert_eq!(verdict(|_| {}), Pass);
    assert_eq!(verdict(|it| it.turns.clear()), Inconclusive);
    assert_eq!(verdict(|it| it.turns.reverse()), Inconclusive);
    assert_eq!(verdict(|it| it.rollbacks[0].error = Some("no node leads".into())), Inconclusive);
}

#[test]
fn hidden_names_are_not_in_the_plan() {
    for is_hidden in [false, true] {
        assert_eq!(format!("{:?}", planned(is_hidden, |_| {})).contains("safe-1"), !is_hidden);
    }
}

#[test]
fn an_obstacle_counts_unless_it_is_accepted() {
    let mut seen = client_facts(Vec::new());
    let finding = CopyFinding { verdict: Fail, what: "It is dead.".into(), advice: String::new() };
    seen.plan = planned(false, |_| {}).plan;
    seen.obstacles = vec![("dead voter a".into(), finding)];
    assert_eq!(judge_rehearsal(&copy_facts(), &seen, &[], false).copy.verdict, Fail);
    for (name, verdict) in [("dead voter b", Fail), ("*", Fail), ("dead voter a", Pass)] {
        let entry = Acceptance { what: Accepted::Difference { name: name.into() }, reason: "is back".into() };
        assert_eq!(judge_rehearsal(&copy_facts(), &seen, &[entry], false).copy.verdict, verdict, "{name}");
    }
}

#[test]
fn without_its_record_a_rehearsal_keeps_every_other_finding() {
    let obstacle = |what: &str| {
        (what.to_owned(), CopyFinding { verdict: Fail, what: what.into(), advice: String::new() })
    };
    for (obstacles, verdict) in [(&["It is dead."][..], Pass), (&["It is dead.", "It has no volume."], Fail)]
    {
        let mut seen = client_facts(Vec::new());
        seen.plan = planned(false, |_| {}).plan;
        seen.plan.as_mut().unwrap().cluster.findings_of_record = vec!["It is dead.".into()];
        seen.obstacles = obstacles.iter().copied().map(obstacle).collect();
        let mut report = judge_rehearsal(&copy_facts(), &seen, &[], false);
        super::super::forget_record(&mut report);
        assert_eq!(report.copy.verdict, verdict);
        assert!(!report.copy.headline.contains("dead"), "{}", report.copy.headline);
    }
}

#[test]
fn an_error_that_the_new_version_repeats_bars_go() {
    let judged = |message: &str, times| {
        let mut facts = copy_facts();
        let text = message.to_owned();
        let group = LogGroup {
            level: LogLevel::Error,
            logger: "core".into(),
            message: text.clone(),
            times,
            example: text,
            cause: None,
        };
        facts.logs.push(StageLogs {
            stage: CopyStage::Upgrade,
            node: NodeId::new("n1"),
            groups: vec![group],
        });
        judge_rehearsal(&facts, &client_facts(Vec::new()), &[], false).copy
    };
    assert_eq!(judged("plugin is shut down: connection closed", 5).verdict, Inconclusive);
    let repeated = judged("cannot decode an entry", 5);
    assert!(repeated.verdict == Inconclusive && repeated.headline.contains("cannot decode an entry"));
    assert_eq!(
        [judged("cannot decode an entry", 1).verdict, judged("leadership lost", 50).verdict],
        [Pass; 2]
    );
}

#[test]
fn a_probe_of_ours_counts_only_if_a_client_sends_it() {
    for (times, verdict) in [(0, Pass), (1, Inconclusive)] {
        let probe = Difference { is_unused: true, effect: Effect::Same, times, ..lost_access() };
        assert_eq!(
            judge_rehearsal(&copy_facts(), &client_facts(vec![probe]), &[], false).copy.verdict,
            verdict
        );
    }
}
