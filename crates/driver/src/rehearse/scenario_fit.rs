//! Which scenarios and options work on the copy of a snapshot, and what changes in a scenario there.

use super::sandbox_launcher::CheckedSnapshot;
use crate::error::{CommandError, usage};
use crate::load_scenarios::LoadedScenario;
use crate::options::{Backend, RunOptions};
use vaultquake_model::error::{Context, Result};
use vaultquake_model::{Criterion, FaultKind, InvariantId, Scenario, SealKind, Step, Target};
use vaultquake_rehearsal::preflight::other_version;
use vaultquake_run::runner::RunRequest;
use vaultquake_scenario::fit_config_to_copy;

const AS_PROCESSES: &str = "the sandbox runs its nodes as processes";

/// Refuses options of `run` that contradict `--snapshot`.
pub fn check_copy_options(options: &RunOptions) -> Result<(), CommandError> {
    super::logged_traffic::needs_a_copy(options)?;
    let rules = [
        (options.backend != Backend::Process, AS_PROCESSES, "--backend"),
        (options.cluster.is_some(), "a copy never touches a running cluster", "--cluster"),
        (options.reuse, "nothing of a copy is kept for later runs", "--reuse"),
        (options.jobs > 1, "a sandbox cannot tell how other runs disturb it", "--jobs"),
    ];
    match rules.into_iter().find(|(holds, ..)| *holds && options.copy.snapshot.is_some()) {
        Some((_, why, option)) => Err(usage(format!("--snapshot: {why}; remove {option}"))),
        None => Ok(()),
    }
}

impl CheckedSnapshot {
    /// Takes out of the scenario what the snapshot decides. Fails with the reason why it cannot run on a copy.
    pub fn fit(&self, scenario: &mut Scenario, backend: Backend) -> Result<()> {
        let refused = match backend {
            Backend::Process => {
                refusal(scenario, self.has_auto_unseal(), rustix::process::geteuid().is_root())
            }
            _ => Some(AS_PROCESSES.to_owned()),
        };
        let fitted = refused.map_or_else(|| fit_config_to_copy(scenario), |why| Err(why.into()));
        fitted.context("it cannot run on the copy of a snapshot")?;
        scenario.deployment.from_snapshot = true;
        scenario.deployment.traffic.clone_from(&self.traffic);
        scenario.note_own_files();
        scenario.blueprint.audit.clear();
        // Vaultquake starts no KMS. That of `--seal` is no part of the scenario.
        scenario.blueprint.seal.kind = SealKind::Shamir;
        Ok(())
    }

    /// Skips the scenarios that cannot run on a copy, and fails if none is left.
    pub fn fit_all(&self, planned: &mut Vec<LoadedScenario>) -> Result<(), CommandError> {
        planned.retain_mut(|LoadedScenario { scenario, .. }| {
            let fitted = self.fit(scenario, Backend::Process);
            fitted.inspect_err(|why| self.terminal.line(&format!("skipped {}: {why}", scenario.name))).is_ok()
        });
        match planned.is_empty() {
            true => Err(usage("no scenario is left: name another one, or remove --snapshot")),
            false => Ok(()),
        }
    }

    /// Adds what reports must say about the copy.
    pub(super) fn describe(&self, request: &mut RunRequest) {
        let (scenario, seen) = (&request.scenario, &self.seen);
        let taken = seen.taken_at.map(|at| format!(" from {}", at.strftime("%F %R UTC"))).unwrap_or_default();
        let opening = if self.has_relay() { " but the key of --seal" } else { "" };
        request.overrides.push(format!(
            "the cluster is the copy of a snapshot of {:.1} MiB{taken}, with its seal, audit devices and \
             quotas; it could reach nothing{opening}, so databases, clouds and identity providers were not \
             tested",
            seen.bytes as f64 / 1_048_576.0
        ));
        let speed = self.traffic.as_ref().map(|traffic| traffic.speed);
        request.overrides.extend(
            speed.map(|it| format!("the requests of an audit log are added to the load, at speed {it}")),
        );
        let nodes = scenario.blueprint.nodes;
        let other_size = seen.voters.filter(|voters| *voters != nodes).map(|voters| {
            format!(
                "the copy has {nodes} voters, and the cluster of the snapshot has {voters}; `nodes` in a \
                 scenario sets the number"
            )
        });
        let option = if request.upgraded_to.is_some() { "--from" } else { "--server" };
        for remark in other_version(seen, &request.server.version, option).into_iter().chain(other_size) {
            self.terminal.line(&remark);
            request.overrides.push(remark);
        }
    }
}

fn refusal(scenario: &Scenario, has_auto_unseal: bool, is_root: bool) -> Option<String> {
    let of_step = |step: Step| {
        let why = match (step.fault, &step.target) {
            (_, Target::Kms) => "the KMS of a copy is that of your cluster, which is never disturbed",
            (FaultKind::FillAudit | FaultKind::RotateAudit, _) | (_, Target::Collector) => {
                "the copy has the audit devices of its cluster, whose entries are discarded"
            }
            (FaultKind::PowerLoss | FaultKind::FailDisk, _) => "the sandbox of a copy has no loop devices",
            _ if step.source_runs => "the cluster of your snapshot is out of reach; remove `source_runs`",
            (FaultKind::FillData, _) => "the disk that it fills is too small for a copy",
            (FaultKind::Seal | FaultKind::Rekey, _) if has_auto_unseal => "the copy has no unseal keys",
            _ => return None,
        };
        Some(format!("`{}: {}` does not work, because {why}", step.fault, step.target))
    };
    let of_expected = |id: &String| {
        let why = match Criterion::find(id)?.not_on_a_copy {
            None if has_auto_unseal && id == InvariantId::SnapshotEqual.name() => {
                return Some(format!(
                    "`{id}` cannot be judged, because the copy has no unseal keys; `vaultquake rehearse \
                     --restore` tests that your snapshot can be restored"
                ));
            }
            why => why?,
        };
        Some(format!("`{id}` cannot be judged, because {why}; remove it from `expect`"))
    };
    let of_database = || {
        let why = "it needs a PostgreSQL, which only root can start in the sandbox";
        (scenario.uses_a_database() && !is_root).then(|| why.to_owned())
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
    use crate::options::CopyOptions;
    use vaultquake_scenario::{find_named, load_scenario};

    #[test]
    fn what_a_copy_cannot_show_is_refused_with_the_reason() {
        let why = |name: &str, has_auto_unseal, is_root| {
            let scenario = load_scenario(&find_named(&[name.into()]).unwrap()[0]).unwrap();
            refusal(&scenario, has_auto_unseal, is_root).unwrap_or_default()
        };
        for name in ["leader-kill", "leader-sealed", "upgrade/rolling", "lease-partition"] {
            assert_eq!(why(name, false, true), "", "{name}");
        }
        assert!(why("kms-away-one-node", true, true).contains("never disturbed"));
        assert!(why("audit-rotated", false, true).starts_with("`rotate-audit: "));
        assert!(why("audited-leader-kill", false, true).ends_with("remove it from `expect`"));
        assert!(why("leader-sealed", true, true).contains("no unseal keys"));
        assert!(why("recovery/total-loss", true, true).contains("rehearse --restore"));
        assert!(why("few-leases", false, true).ends_with("remove `fill`"));
        assert!(why("lease-partition", false, false).contains("only root"));
    }

    #[test]
    fn options_are_refused_only_beside_a_snapshot() {
        let docker = RunOptions { backend: Backend::Docker, ..RunOptions::default() };
        assert!(check_copy_options(&docker).is_ok());
        let copy = CopyOptions { snapshot: Some("a.snap".into()), ..CopyOptions::default() };
        let why = check_copy_options(&RunOptions { copy, ..docker }).unwrap_err().why;
        assert!(why.ends_with("remove --backend"), "{why}");
    }
}
