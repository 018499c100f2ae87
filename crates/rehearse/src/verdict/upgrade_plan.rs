//! What the steps and the rollback mean for the verdict.

use super::findings::{Findings, listed};
use super::redact::Names;
use vaultquake_model::rehearsal::platform::Platform;
use vaultquake_model::rehearsal::{
    CopyFinding, Procedure, Proof, RehearsalFacts, RehearsalReport, UpgradePlan, WayBackRow,
};
use vaultquake_model::{PlannedNode, RollbackMethod, Verdict, VersionCost};

pub(super) fn judge(
    seen: &RehearsalFacts,
    report: &mut RehearsalReport,
    names: &Names,
    found: &mut Findings,
) {
    let Some(mut plan) = seen.plan.clone() else { return };
    if names.are_hidden() {
        hide_names(&mut plan, names);
    }
    let obstacles = seen.obstacles.iter().cloned().map(|(name, CopyFinding { verdict, what, advice })| {
        (name, CopyFinding { verdict, what: names.text(&what), advice: names.text(&advice) })
    });
    found.obstacles.extend(obstacles);
    if seen.lacks_snapshot {
        plan.procedure.cluster_id = None;
    }
    if !matches!(plan.proof, Some(Proof::Platform(_))) {
        judge_turns(&mut plan, report, found);
    }
    way_back(&mut plan, &mut report.copy.way_back, seen.lacks_snapshot, found);
    plan.cost = seen.cost;
    if let Some(Proof::Platform(trial)) = plan.proof.clone() {
        // What was observed comes before what a rule predicts.
        found.obstacles.splice(..0, trial.findings);
        plan.procedure = Procedure { cluster_id: plan.procedure.cluster_id, ..trial.procedure };
        plan.outages = trial.outages;
        plan.cost = [trial.cost, seen.cost].into_iter().flatten().rev().max_by_key(VersionCost::is_slower);
    } else if plan.cluster.nodes.len() == 1 {
        found.add_obstacle(
            "proof".into(),
            "Nothing proves that your node serves with the new version before it is stopped, because your \
             platform was not run and the cluster has no standby."
                .into(),
            "Try the steps on a test machine that is built from the same files, and then accept this.",
        );
    }
    if let Some(cost) = plan.cost.filter(VersionCost::is_slower) {
        let what = format!("The new version is slower under the same load: {}.", cost.in_words());
        let advice = "See that your nodes have that much to spare, and then accept this.".to_owned();
        found
            .obstacles
            .push((VersionCost::SLOWDOWN.into(), CopyFinding { verdict: Verdict::Fail, what, advice }));
    }
    report.plan = Some(plan);
}

fn judge_turns(plan: &mut UpgradePlan, report: &RehearsalReport, found: &mut Findings) {
    // Nodes that are too few for a quorum elect at every restart.
    if plan.procedure.turns.last().is_some_and(|last| !last.led) && plan.cluster.nodes.len() > 2 {
        let what = "The leadership moved before the leader's turn, so the last step was not measured.";
        found.add(Verdict::Inconclusive, what, "Rehearse again, on a machine that does nothing else.");
        plan.procedure.turns.clear();
    } else if plan.procedure.turns.is_empty()
        && report.copy.findings.iter().all(|it| it.verdict == Verdict::Pass)
    {
        found.add(
            Verdict::Inconclusive,
            "Not every node was upgraded.",
            "Read `report.html`, and rehearse again.",
        );
    }
}

fn way_back(plan: &mut UpgradePlan, row: &mut WayBackRow, lacks_snapshot: bool, found: &mut Findings) {
    for rollback in &mut plan.procedure.rollbacks {
        match (rollback.by, &rollback.error) {
            (RollbackMethod::Snapshot, None) => {}
            (RollbackMethod::Snapshot, Some(error)) => found.add_obstacle(
                // Accept files name the difference so.
                "the way back".into(),
                format!("The rollback with the snapshot failed: {error}."),
                "Read `logs/*.way-back.log`. Do not upgrade before you have restored a snapshot.",
            ),
            (RollbackMethod::OldProgram, Some(error)) => {
                *row = WayBackRow {
                    possible: Some(false),
                    said: format!("The old version does not work on the upgraded store: {error}."),
                };
            }
            (RollbackMethod::OldProgram, None) => {
                if lacks_snapshot {
                    *row = WayBackRow {
                        possible: Some(true),
                        said: "The old version served the made-up data again.".into(),
                    };
                }
                if row.possible != Some(true) {
                    rollback.error = Some(row.said.clone());
                } else if !rollback.leftovers.is_empty() {
                    row.said += &format!(
                        " It keeps what the new version has added: {}.",
                        listed(&rollback.leftovers)
                    );
                }
            }
        }
    }
}

fn hide_names(UpgradePlan { cluster, procedure, .. }: &mut UpgradePlan, names: &Names) {
    cluster.name = None;
    procedure.cluster_id = None;
    // Only the commands for machines stay right when variables replace the names.
    let has_steps = matches!(cluster.platform, None | Some(Platform::Machines { .. }))
        && cluster.sealed_namespaces.is_empty();
    cluster.platform =
        Some(if has_steps { Platform::Machines { unit: None } } else { Platform::Other("hidden".into()) });
    cluster.sealed_namespaces.clear();
    cluster.version_lines = None;
    cluster.findings_of_record.clear();
    cluster.files = None;
    cluster.settings.clear();
    cluster.admin_socket = cluster.admin_socket.as_ref().map(|_| "/SOCKET".into());
    for (number, node) in (1..).zip(&mut cluster.nodes) {
        names.path(node.name());
        *node = PlannedNode {
            has_retry_join: node.has_retry_join,
            is_non_voter: node.is_non_voter,
            ..PlannedNode::unnamed(number)
        };
    }

    for rollback in &mut procedure.rollbacks {
        rollback.error = rollback.error.as_deref().map(|error| names.text(error));
        rollback.leftovers.iter_mut().for_each(|path| *path = names.path(path));
    }
}
