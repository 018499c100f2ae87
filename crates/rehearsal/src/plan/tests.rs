//! Tests of the steps as they are written down.

use super::steps::instructions;
use vaultquake_model::*;

fn written(edit: impl Fn(&mut PlannedCluster, &mut Procedure)) -> Instructions {
    let nodes = ["a", "b", "c"].map(|host| PlannedNode::placeholder(host.into())).into();
    let mut cluster =
        PlannedCluster { nodes, balancer_switch: Some(Span::from_secs(15)), ..Default::default() };
    let turn = |led| NodeTurn {
        kind: TurnKind::Restart,
        led,
        handling: BalancerHandling::Ignore,
        has_substitute: led,
        took_ms: 1.0,
    };
    let rollback = |by: RollbackMethod| Rollback {
        by,
        steps: by.steps().iter().map(|step| (*step, 1.0)).collect(),
        error: None,
        leftovers: Vec::new(),
    };
    let mut procedure = Procedure {
        turns: [false, false, true].map(turn).into(),
        rollbacks: [RollbackMethod::OldProgram, RollbackMethod::Snapshot].map(rollback).into(),
        ..Procedure::default()
    };
    edit(&mut cluster, &mut procedure);
    let [from, to] =
        ["1.21.4", "2.0.1"].map(|version| CopyServer { product: "Vault".into(), version: version.into() });
    instructions((&cluster, &procedure), [&from, &to], Vec::new())
}

fn script(step: &PlanStep) -> String {
    step.commands.iter().map(|command| format!("{}\n", command.line)).collect()
}

#[test]
fn whichever_node_leads_comes_last() {
    for (leader, order) in [(0, "bca"), (1, "acb"), (2, "abc")] {
        let plan = written(|cluster, _| cluster.leader = leader);
        let turns = plan.steps[plan.snapshot_step..].iter().filter_map(|step| step.title.chars().last());
        assert_eq!(turns.collect::<String>(), order);
    }
}

#[test]
fn what_did_not_work_is_not_written() {
    assert_eq!(written(|_, procedure| procedure.turns.clear()), Instructions::default());
    let plan = written(|_, procedure| procedure.rollbacks[0].error = Some("no node can lead".into()));
    assert!(matches!(plan.rollbacks[..], [(RollbackMethod::Snapshot, _)]));
}

#[test]
fn the_leader_is_handled_as_in_the_run() {
    let last = |handling| {
        script(written(|_, procedure| procedure.turns[2].handling = handling).steps.last().unwrap())
    };
    assert!(last(BalancerHandling::Wait).contains("stop vault'\nsleep 16\n"));
    assert!(!last(BalancerHandling::Ignore).contains("sleep"));
    let drained = last(BalancerHandling::Drain);
    assert!(drained.starts_with("echo 'disable health BACKEND/b;"), "{drained}");
    assert!(drained.lines().last().unwrap().contains("BACKEND/a state ready; enable health BACKEND/b"));
}

#[test]
fn a_name_stays_one_word() {
    let plan = written(|cluster, _| cluster.nodes[0] = PlannedNode::placeholder("-a; $(b)".into()));
    let last = script(plan.steps.last().unwrap());
    assert!(last.starts_with("ssh 'a; $(b)' ") && last.contains("='ADDRESS_OF_-a; $(b)'"), "{last}");
}

#[test]
fn pods_go_in_descending_order_and_need_no_ssh() {
    let plan = written(|cluster, _| cluster.method = UpgradeMethod::Pods);
    assert!(script(&plan.steps[3]).starts_with("kubectl delete pod c\n"));
    assert!(!format!("{plan:?}").contains("ssh"));
    let start = script(&plan.rollbacks[0].1[2]);
    assert!(start.contains("--replicas=1\n") && start.contains("=ADDRESS_OF_a\n"), "{start}");
}

#[test]
fn new_machines_need_a_ca_only_with_tls() {
    for (scheme, ca) in [("http", ""), ("https", " -leader-ca-cert=@CA_FILE")] {
        let plan = written(|cluster, _| {
            cluster.method = UpgradeMethod::Replacement;
            cluster.nodes[0].address = format!("{scheme}://a:8200");
        });
        let joins = script(plan.rollbacks[0].1.last().unwrap());
        assert!(joins.contains(&format!("raft join{ca} {scheme}://NEW_1:8200\n")), "{joins}");
    }
}
