//! Which scenarios do not work on the copy of a snapshot.

use vaultquake_model::{Criterion, FaultKind, InvariantId, Scenario, Step, Target};

pub(super) fn refusal(scenario: &Scenario, has_auto_unseal: bool, is_root: bool) -> Option<String> {
    let of_step = |step: Step| {
        let reason = match (step.fault, &step.target) {
            (_, Target::Kms) => "the KMS of a copy is that of your cluster, which is never disturbed",
            (FaultKind::FillAudit | FaultKind::RotateAudit, _) | (_, Target::Collector) => {
                "the copy has the audit devices of its cluster, whose entries are discarded"
            }
            (FaultKind::PowerLoss | FaultKind::FailDisk | FaultKind::HangDisk, _) => {
                "the sandbox of a copy has no loop devices"
            }
            _ if step.source_runs => "the cluster of your snapshot is out of reach; remove `source_runs`",
            (FaultKind::FillData, _) => "the disk that it fills is too small for a copy",
            (FaultKind::Seal | FaultKind::Rekey, _) if has_auto_unseal => "the copy has no unseal keys",
            _ => return None,
        };
        Some(format!("`{}: {}` does not work, because {reason}", step.fault, step.target))
    };
    let of_expected = |id: &String| {
        let reason = match Criterion::find(id)?.not_on_a_copy {
            None if has_auto_unseal && id == InvariantId::SnapshotEqual.name() => {
                return Some(format!(
                    "`{id}` cannot be judged, because the copy has no unseal keys; `vaultquake rehearse \
                     --restore` tests that your snapshot can be restored"
                ));
            }
            reason => reason?,
        };
        Some(format!("`{id}` cannot be judged, because {reason}; remove it from `expect`"))
    };
    let of_database = || {
        let reason = "it needs a PostgreSQL, which only root can start in the sandbox";
        if scenario.uses_a_database() && !is_root { Some(reason.to_owned()) } else { None }
    };
    if scenario.deployment.fill.is_some() {
        return Some("the snapshot decides what the store holds; remove `fill`".to_owned());
    }
    if !scenario.storage().is_raft() {
        return Some(format!("a snapshot can be restored only into Raft, not into {}", scenario.storage()));
    }
    let step = scenario.possible_steps().find_map(of_step);
    step.or_else(|| scenario.expect.iter().find_map(of_expected)).or_else(of_database)
}

#[cfg(test)]
mod tests {
    use super::*;
    use vaultquake_scenario::{find_named, load_scenario};

    #[test]
    fn what_a_copy_cannot_show_is_refused_with_the_reason() {
        let reason = |name: &str, has_auto_unseal, is_root| {
            let scenario = load_scenario(&find_named(&[name.into()]).unwrap()[0]).unwrap();
            refusal(&scenario, has_auto_unseal, is_root).unwrap_or_default()
        };
        for name in ["leader-kill", "leader-sealed", "upgrade/rolling", "lease-partition"] {
            assert_eq!(reason(name, false, true), "", "{name}");
        }
        assert!(reason("kms-away-one-node", true, true).contains("never disturbed"));
        assert!(reason("audit-rotated", false, true).starts_with("`rotate-audit: "));
        assert!(reason("audited-leader-kill", false, true).ends_with("remove it from `expect`"));
        assert!(reason("leader-sealed", true, true).contains("no unseal keys"));
        assert!(reason("recovery/total-loss", true, true).contains("rehearse --restore"));
        assert!(reason("few-leases", false, true).ends_with("remove `fill`"));
        assert!(reason("lease-partition", false, false).contains("only root"));
    }
}
