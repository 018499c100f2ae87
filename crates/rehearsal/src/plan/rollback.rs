//! Writes the steps of a way back that was walked. The runbook of a restore shares those that load a
//! snapshot.

use super::commands::{Cli, Machines};
use vaultquake_model::{
    CopyServer, PlanCommand, PlanStep, PlannedNode, Rollback, RollbackStep, counted, shell_quote,
};

pub const SNAPSHOT_FILE: &str = "before-upgrade.snap";

pub fn join_command(cli: Cli, leader: &str) -> PlanCommand {
    let ca = if leader.starts_with("http://") { "" } else { " -leader-ca-cert=@CA_FILE" };
    cli.run(&format!("operator raft join{ca} {}", shell_quote(leader)))
}

/// What [`vaultquake_cluster::bootstrap::restore::restore`] does to an empty node that runs. `keys` names the
/// shares that unseal it, if any do.
pub fn restore_steps(cli: Cli, file: &str, keys: Option<&str>) -> [PlanStep; 3] {
    let unseal = || keys.map(|_| cli.run("operator unseal"));
    let (shares, until) =
        if keys.is_some() { ("key", "is sealed") } else { ("recovery", "has another cluster id") };
    let init = cli.run(&format!("operator init -{shares}-shares=1 -{shares}-threshold=1"));
    [
        PlanStep {
            title: "Initialise the node".into(),
            text: "Log in once it is active. Use the key and the token that it prints, which last only until the restore.".into(),
            commands: [init].into_iter().chain(unseal()).chain([cli.run("login")]).collect(),
            check: "the login has succeeded".into(),
            otherwise: "Wait for its election, and log in again.".into(),
            took_ms: None,
        },
        PlanStep {
            title: "Load the snapshot".into(),
            text: "A large one needs a longer `VAULT_CLIENT_TIMEOUT`, and in the listener a longer \
                   `http_read_timeout` and `max_request_duration`."
                .into(),
            commands: vec![cli.run(&format!("operator raft snapshot restore -force {file}")), cli.run("status")],
            check: format!("the node {until}"),
            otherwise: "After a minute in which it does nothing, kill it, and begin again with an empty data folder.".into(),
            took_ms: None,
        },
        PlanStep {
            title: "Restart the node".into(),
            text: keys.map_or("It unseals itself.".into(), |keys| format!("Then unseal it with {keys}.")),
            commands: unseal().into_iter().chain([cli.run("status")]).collect(),
            check: "it is active".into(),
            otherwise: "Read its log. The keys or the seal must be those of the snapshot.".into(),
            took_ms: None,
        },
    ]
}

pub(super) struct WayBack<'w> {
    pub machines: Machines<'w>,
    /// The nodes that run after the upgrade.
    pub nodes: &'w [PlannedNode],
    pub from: &'w CopyServer,
    pub to: &'w CopyServer,
    pub key_threshold: usize,
}

impl WayBack<'_> {
    pub fn steps(&self, rollback: &Rollback) -> Vec<PlanStep> {
        let mut steps = Vec::new();
        for (step, took_ms) in &rollback.steps {
            let mut written = self.write(*step);
            written.last_mut().into_iter().for_each(|last| last.took_ms = Some(*took_ms));
            steps.extend(written);
        }
        steps
    }

    fn keys(&self) -> Option<String> {
        if self.key_threshold == 0 {
            return None;
        }
        Some(format!("{} of the cluster", counted(self.key_threshold as u64, "key share")))
    }

    /// With `leader`, the nodes are empty and join it.
    fn start(&self, nodes: &[PlannedNode], leader: Option<&PlannedNode>) -> PlanStep {
        let cli = Cli::of(self.from);
        let mut commands = Vec::new();
        if self.machines.are_pods() {
            commands.push(Machines::scale(self.nodes.len()));
        }
        for node in nodes {
            if !self.machines.are_pods() {
                commands.push(Machines::service(node, "start", self.from));
            }
            let join = if node.has_retry_join {
                None
            } else {
                leader.map(|leader| join_command(cli, &leader.address))
            };
            let per_node: Vec<_> =
                join.into_iter().chain(self.keys().map(|_| cli.run("operator unseal"))).collect();
            if !per_node.is_empty() || nodes.last() == Some(node) {
                commands.push(cli.point_at(&node.address));
            }
            commands.extend(per_node);
        }
        commands.push(cli.run("operator raft autopilot state"));
        let (title, otherwise, once) = match leader {
            Some(_) => (
                "Start the other nodes, and let them join",
                "Read the log of the node that is missing.",
                " once it has found the leader",
            ),
            None => ("Start every node", "Take the way back by the snapshot.", ""),
        };
        PlanStep {
            title: title.into(),
            text: self.keys().map(|keys| format!("Unseal each with {keys}{once}.")).unwrap_or_default(),
            commands,
            check: format!("the cluster is healthy with {}", counted(self.nodes.len() as u64, "voter")),
            otherwise: otherwise.into(),
            took_ms: None,
        }
    }

    fn write(&self, step: RollbackStep) -> Vec<PlanStep> {
        let cli = Cli::of(self.from);
        let first = &self.nodes[0];
        let are_pods = self.machines.are_pods();
        match step {
            RollbackStep::StopAndDowngrade if are_pods => vec![PlanStep {
                title: "Stop every pod".into(),
                text: format!(
                    "Clients are not served from here on. First see that the claims outlast their pods, and that nothing \
                     scales the StatefulSet back. Afterwards give it {} again, still without replicas. The next steps need \
                     a shell that reaches the addresses of pods.",
                    self.machines.package(self.from)
                ),
                commands: vec![Machines::scale(0)],
                check: "no pod is left".into(),
                otherwise: "Wait for the end of their grace period.".into(),
                took_ms: None,
            }],
            RollbackStep::StopAndDowngrade => vec![PlanStep {
                title: "Stop every node".into(),
                text: format!(
                    "Clients are not served from here on. Then install {} on each, without starting it.",
                    self.machines.package(self.from)
                ),
                commands: self.nodes.iter().map(|node| Machines::service(node, "stop", self.to)).collect(),
                check: "no node runs".into(),
                otherwise: "Kill the process that is left.".into(),
                took_ms: None,
            }],
            RollbackStep::StartAll => vec![self.start(self.nodes, None)],
            RollbackStep::EmptyStores => {
                let on_volumes = if are_pods {
                    "Mount each claim in a pod of your own, and move `raft` and `vault.db` into a new folder. "
                } else {
                    ""
                };
                let move_away = |node: &PlannedNode| {
                    let store = shell_quote(node.store.trim_end_matches('/'));
                    Machines::ssh(
                        node,
                        &format!(
                            "sudo mkdir {store}/upgraded && sudo mv {store}/raft {store}/vault.db {store}/upgraded"
                        ),
                    )
                };
                vec![PlanStep {
                    title: "Put every store aside".into(),
                    text: format!(
                        "{on_volumes}Keep them, because only they have what was written since the snapshot."
                    ),
                    commands: if are_pods { Vec::new() } else { self.nodes.iter().map(move_away).collect() },
                    check: "no data folder has `vault.db` or `raft`".into(),
                    otherwise: "Start no node that still has its store.".into(),
                    took_ms: None,
                }]
            }
            RollbackStep::RestoreFirst => {
                let [start_first, restart_first] = if are_pods {
                    [Machines::scale(1), Machines::delete_pod(first)]
                } else {
                    ["start", "restart"].map(|verb| Machines::service(first, verb, self.from))
                };
                let start = PlanStep {
                    title: format!("Start only {}", first.name()),
                    commands: vec![
                        start_first,
                        cli.clear_overrides(),
                        cli.point_at(&first.address),
                        cli.run("status"),
                    ],
                    check: format!("`Initialized` is `false`, and the version is {}", self.from.version),
                    otherwise: "Stop it. It has kept its store, or has joined a node that still runs.".into(),
                    ..PlanStep::default()
                };
                let [init, load, mut restart] = restore_steps(cli, SNAPSHOT_FILE, self.keys().as_deref());
                restart.text += " Once it is active, log in as before the upgrade.";
                restart.commands.insert(0, restart_first);
                restart.commands.push(cli.run("login"));
                vec![start, init, load, restart]
            }
            RollbackStep::JoinOthers if self.nodes.len() == 1 => Vec::new(),
            RollbackStep::JoinOthers => vec![self.start(&self.nodes[1..], Some(first))],
        }
    }
}
