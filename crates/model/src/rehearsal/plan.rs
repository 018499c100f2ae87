//! The plan of an upgrade: the steps that ran, with the names of the team's nodes.

use crate::rehearsal::platform::{Platform, VersionLines};
use crate::rehearsal::{CopyFinding, FileFingerprints, SettingFingerprints};
use crate::{BalancerHandling, PlannedNode, RestartTrial, Rollback, RollbackMethod, Span, VersionCost};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum UpgradeMethod {
    #[default]
    InPlace,
    /// New machines join while old ones leave.
    Replacement,
    /// The pods of a StatefulSet are deleted one by one.
    Pods,
}

impl UpgradeMethod {
    pub const ALL: [Self; 3] = [Self::InPlace, Self::Replacement, Self::Pods];

    pub fn name(self) -> &'static str {
        match self {
            Self::InPlace => "in-place",
            Self::Replacement => "replacement",
            Self::Pods => "pods",
        }
    }
}

/// What the sources of the twin say about the real cluster.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct PlannedCluster {
    pub name: Option<String>,
    pub method: UpgradeMethod,
    /// In the order of the twin's `n1`, `n2` and so on.
    pub nodes: Vec<PlannedNode>,
    /// The index of the node that is taken to lead.
    pub leader: usize,
    /// The longest time that the balancer needs to drop a node; `None` without a balancer.
    pub balancer_switch: Option<Span>,
    pub admin_socket: Option<String>,
    pub has_new_files: bool,
    pub has_new_plugins: bool,
    /// `None` in a plan from before platforms were read.
    #[serde(default)]
    pub platform: Option<Platform>,
    #[serde(default)]
    pub version_lines: Option<VersionLines>,
    #[serde(default)]
    pub is_enterprise: bool,
    /// The paths of the namespaces that have a seal of their own. A parent comes before its children.
    #[serde(default)]
    pub sealed_namespaces: Vec<String>,
    /// Sentences on what bears on the upgrade without preventing it.
    #[serde(default)]
    pub cautions: Vec<String>,
    /// The findings that are about the cluster's state in its record. `--ready` looks at that state again.
    #[serde(default)]
    pub findings_of_record: Vec<String>,
    /// `None` if the names are hidden, and in a plan from before `--ready` compared files.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub files: Option<FileFingerprints>,
    /// Those of the snapshot. They are empty without one.
    #[serde(default, skip_serializing_if = "SettingFingerprints::is_empty")]
    pub settings: SettingFingerprints,
}

impl PlannedCluster {
    pub fn non_voter_count(&self) -> usize {
        self.nodes.iter().filter(|node| node.is_non_voter).count()
    }
}

/// What ran. It names nodes by their turn, so that it can be written down for whichever node leads on the
/// day.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Procedure {
    /// The cluster id of the snapshot.
    pub cluster_id: Option<String>,
    /// 0 if nodes unseal themselves.
    pub key_threshold: usize,
    pub unseal_takes: Span,
    pub snapshot_ms: Option<f64>,
    /// Whether other programs took enough of the machine to lengthen the outages.
    #[serde(default)]
    pub was_machine_busy: bool,
    pub trials: Vec<RestartTrial>,
    /// Empty unless every node was upgraded.
    pub turns: Vec<NodeTurn>,
    /// How the first node was taken back.
    pub undo: Option<NodeTurn>,
    pub rollbacks: Vec<Rollback>,
    /// What the steps took on a copy of the platform, by their titles.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub step_ms: BTreeMap<String, f64>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct NodeTurn {
    pub kind: TurnKind,
    pub led: bool,
    pub handling: BalancerHandling,
    /// See [`crate::DrainCommands::substitute`].
    pub has_substitute: bool,
    pub took_ms: f64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum TurnKind {
    /// The node comes back with the other version.
    Restart,
    Join,
    /// The node stops, and is removed from Raft.
    Retire,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct UpgradePlan {
    pub cluster: PlannedCluster,
    pub procedure: Procedure,
    /// The route of the team's clients comes first.
    pub outages: Vec<RouteOutage>,
    /// `None` in a plan from before platforms were run.
    #[serde(default)]
    pub proof: Option<Proof>,
    /// How the new version compares with the old one.
    #[serde(default)]
    pub cost: Option<VersionCost>,
    /// These are written from `cluster` and `procedure`.
    pub instructions: Instructions,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct RouteOutage {
    pub clients: String,
    pub longest_ms: f64,
    pub total_ms: f64,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Instructions {
    pub steps: Vec<PlanStep>,
    /// The number of the last step that takes a snapshot, or 0 if none is left.
    pub snapshot_step: usize,
    /// See [`Self::leader_step`].
    #[serde(default)]
    pub leader_step: Option<usize>,
    /// The number of the step that upgrades or adds the first node.
    #[serde(default)]
    pub first_node_step: usize,
    /// The number of the step that proves that the upgraded nodes can lead. A single node has none.
    #[serde(default)]
    pub proof_step: Option<usize>,
    /// Takes nodes back while the old version leads.
    pub undo: Option<PlanStep>,
    /// The ways back after it that worked.
    pub rollbacks: Vec<(RollbackMethod, Vec<PlanStep>)>,
    /// Sentences on the steps whose commands were never run on a real platform.
    #[serde(default)]
    pub untried: Vec<String>,
    /// The obvious command that would do harm, and its harm.
    #[serde(default)]
    pub warning: String,
    /// Ordinary mishaps, each with what to do.
    #[serde(default)]
    pub mishaps: Vec<(String, String)>,
}

impl Instructions {
    /// The steps of the upgrade and of every rollback.
    pub fn all_steps(&mut self) -> impl Iterator<Item = &mut PlanStep> {
        let rollbacks = self.rollbacks.iter_mut().flat_map(|(_, steps)| steps);
        self.steps.iter_mut().chain(&mut self.undo).chain(rollbacks)
    }

    /// The number of the step in which the new version begins to lead.
    pub fn leader_step(&self) -> usize {
        self.leader_step.unwrap_or(self.steps.len())
    }
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct PlanStep {
    pub title: String,
    pub text: String,
    pub commands: Vec<PlanCommand>,
    /// Continues "Go on when".
    pub check: String,
    pub otherwise: String,
    pub took_ms: Option<f64>,
}

impl PlanStep {
    /// The lines of one command for a shell, which ends at the first failure. A shell reads all of it before
    /// it begins, so no prompt can swallow a pasted line.
    pub fn script(&self) -> Vec<String> {
        let commands: Vec<_> = self.commands.iter().map(|command| command.line.as_str()).collect();
        commands.join(" &&\n").lines().map(str::to_owned).collect()
    }
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct PlanCommand {
    /// A function has several lines.
    pub line: String,
    /// Whether the rehearsal sent the requests that it sends.
    pub was_run: bool,
}

/// What shows that the steps of a plan work on the team's platform.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "kebab-case")]
#[expect(clippy::large_enum_variant, reason = "a rehearsal has only one")]
pub enum Proof {
    /// The steps ran on a copy of the platform.
    Platform(PlatformTrial),
    /// A step of the plan tests the upgraded nodes before the leader is touched.
    OnTheDay {
        /// Why the platform was not run, as a sentence.
        why: String,
    },
}

/// The steps of a plan and its rollback, as they ran on a copy of the platform.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct PlatformTrial {
    /// Such as `your Compose project`.
    pub platform: String,
    /// Sentences on how the copy differed from the files.
    pub differences: Vec<String>,
    /// Whether every step of the upgrade and of the rollback printed `DONE`.
    pub is_complete: bool,
    /// Whether the cluster's own seal was used.
    pub has_own_seal: bool,
    /// Each with the name that accepts it.
    pub findings: Vec<(String, CopyFinding)>,
    pub procedure: Procedure,
    pub outages: Vec<RouteOutage>,
    pub cost: Option<VersionCost>,
    /// The acknowledged writes that were looked for afterwards.
    pub writes: u64,
}

impl Proof {
    /// Whether a trial has ended early, with a finding that says why.
    pub fn has_failed(&self) -> bool {
        matches!(self, Self::Platform(trial) if !trial.is_complete)
    }

    /// The trial, if it ran to its end.
    pub fn complete_trial(&self) -> Option<&PlatformTrial> {
        match self {
            Self::Platform(trial) if trial.is_complete => Some(trial),
            _ => None,
        }
    }
}
