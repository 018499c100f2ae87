//! The plan of an upgrade: the steps that ran, with the names of the team's nodes.

use crate::platform::{Platform, VersionLines};
use crate::{FileFingerprints, SettingFingerprints};
use serde::{Deserialize, Serialize};
use vaultquake_model::{BalancerHandling, PlannedNode, RestartTrial, Rollback, RollbackMethod, Span};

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
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct NodeTurn {
    pub kind: TurnKind,
    pub led: bool,
    pub handling: BalancerHandling,
    /// See [`vaultquake_model::DrainCommands::substitute`].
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
