//! Writes each turn of the procedure as a step for an operator.

use super::commands::{Cli, Machines, not_run};
use super::rollback::{SNAPSHOT_FILE, WayBack, join_command};
use vaultquake_model::{
    BalancerHandling, CopyServer, DrainCommands, Instructions, NodeTurn, PlanStep, PlannedCluster,
    PlannedNode, Procedure, TurnKind, UpgradeMethod, UpgradePlan, UpgradeReport, counted, shell_quote,
};

const HEALTH: &str = "operator raft autopilot state";
const PEERS: &str = "operator raft list-peers";
const UNDO: &str =
    "Take this node back, as under \"The way back\". Touch no other node before the cluster is healthy.";
const LEAVE_STOPPED: &str = "Leave it stopped, and read its log. Touch no other node.";
const ROLL_BACK: &str = "If another node leads, repair this one, and never start the old version beside it. If \
                         none leads, take the way back by the snapshot.";

/// For the leader that the plan names.
pub fn write_instructions(plan: &mut UpgradePlan, UpgradeReport { from, to, .. }: &UpgradeReport) {
    let prepared: Vec<_> = crate::verdict::emergency_step(from, to).into_iter().collect();
    plan.instructions = instructions((&plan.cluster, &plan.procedure), [from, to], prepared);
}

/// `prepared` are the steps that come before anything is changed.
pub(super) fn instructions(
    (cluster, procedure): (&PlannedCluster, &Procedure),
    [from, to]: [&CopyServer; 2],
    prepared: Vec<PlanStep>,
) -> Instructions {
    if procedure.turns.is_empty() {
        return Instructions::default();
    }
    let Some(leader) = cluster.nodes.get(cluster.leader) else {
        return Instructions::default();
    };
    let mut old: Vec<_> = cluster.nodes.to_vec();
    old.remove(cluster.leader);
    if cluster.method == UpgradeMethod::Pods {
        old.reverse();
    }
    old.push(leader.clone());
    let (scheme, port) = leader.address.rsplit_once(&leader.host).unwrap_or_default();
    let new_node = |number: usize| PlannedNode {
        store: leader.store.clone(),
        address: format!("{scheme}NEW_{number}{port}"),
        ..PlannedNode::placeholder(format!("NEW_{number}"))
    };
    let new = match cluster.method {
        UpgradeMethod::Replacement => (1..=old.len()).map(new_node).collect::<Vec<_>>(),
        UpgradeMethod::InPlace | UpgradeMethod::Pods => old.clone(),
    };
    let writer =
        Writer { cli: Cli::of(from), machines: Machines(cluster), procedure, leader, first: &new[0] };
    let mut steps = vec![writer.check_cluster(from)];
    steps.extend(prepared);
    steps.push(writer.snapshot());
    let snapshot_step = steps.len();
    if writer.machines.are_pods() {
        steps.push(writer.set_image(to));
    }
    let mut leaving = old.iter();
    let mut joining = new.iter();
    steps.extend(procedure.turns.iter().filter_map(|turn| {
        Some(match turn.kind {
            TurnKind::Restart => writer.restart(turn, leaving.next()?, [from, to]),
            TurnKind::Join => writer.join(turn, joining.next()?, to),
            TurnKind::Retire => writer.retire(turn, leaving.next()?, from),
        })
    }));
    let undo = procedure.undo.as_ref().map(|turn| {
        let step = match turn.kind {
            TurnKind::Restart => writer.restart(turn, &new[0], [to, from]),
            TurnKind::Join | TurnKind::Retire => writer.retire(turn, &new[0], to),
        };
        let image = if writer.machines.are_pods() { "Set the old image in your release again. " } else { "" };
        PlanStep {
            title: format!("Take {} back", new[0].name()),
            text: format!("{image}{}", step.text),
            otherwise: LEAVE_STOPPED.into(),
            ..step
        }
    });
    let nodes = if cluster.method == UpgradeMethod::Replacement { &new } else { &cluster.nodes };
    let way_back =
        WayBack { machines: writer.machines, nodes, from, to, key_threshold: procedure.key_threshold };
    let walked = procedure.rollbacks.iter().filter(|rollback| rollback.error.is_none());
    let rollbacks = walked.rev().map(|rollback| (rollback.by, way_back.steps(rollback))).collect();
    Instructions { steps, snapshot_step, undo, rollbacks }
}

struct Writer<'w> {
    cli: Cli,
    machines: Machines<'w>,
    procedure: &'w Procedure,
    leader: &'w PlannedNode,
    /// The first node with the new version.
    first: &'w PlannedNode,
}

impl Writer<'_> {
    fn check_cluster(&self, from: &CopyServer) -> PlanStep {
        let address =
            if self.machines.are_pods() { "ADDRESS_OF_THE_ACTIVE_SERVICE" } else { &self.leader.address };
        let cli = self.cli;
        let voters = counted(self.machines.0.nodes.len() as u64, "voter");
        PlanStep {
            title: "Check the cluster".into(),
            text: format!(
                "Log in as an operator, with a token that outlasts the change and the way back. Keep {} at hand.",
                self.machines.package(from)
            ),
            commands: vec![cli.clear_overrides(), cli.point_at(address), cli.run("login"), cli.run(HEALTH)],
            check: format!("it is healthy with {voters}, and {} leads", self.leader.name()),
            otherwise:
                "Do not begin. `vaultquake rehearse --ready FOLDER`, with the folder of this page, says \
                        what differs, and writes the steps for another leader."
                    .into(),
            took_ms: None,
        }
    }

    fn snapshot(&self) -> PlanStep {
        PlanStep {
            title: "Take a snapshot".into(),
            text: "Keep it outside the cluster's machines.".into(),
            commands: vec![self.cli.run(&format!("operator raft snapshot save {SNAPSHOT_FILE}"))],
            check: "the command has succeeded".into(),
            otherwise: "Do not begin, because you would have no way back.".into(),
            took_ms: self.procedure.snapshot_ms,
        }
    }

    fn set_image(&self, to: &CopyServer) -> PlanStep {
        PlanStep {
            title: "Set the new image".into(),
            text: format!(
                "First see that this prints `OnDelete`, because any other strategy replaces pods at once, \
                 whichever leads. Then set {} in your release, and apply it.",
                self.machines.package(to)
            ),
            commands: vec![not_run(
                "kubectl get statefulset STATEFULSET -o 'jsonpath={.spec.updateStrategy.type}'".into(),
            )],
            check: "no pod has restarted".into(),
            otherwise: "Set the strategy `OnDelete`, and wait until the cluster is healthy.".into(),
            took_ms: None,
        }
    }

    /// Unseals a node that has started, and asks for its state.
    fn unseal(&self, node: &PlannedNode, server: &CopyServer, step: &mut PlanStep) {
        let on_node = |arguments| {
            if self.machines.are_pods() {
                not_run(format!(
                    "kubectl exec -it {} -- {}",
                    Machines::pod(node),
                    Cli::of(server).run(arguments).line
                ))
            } else {
                self.cli.run(arguments)
            }
        };
        if self.procedure.key_threshold > 0 {
            let shares = counted(self.procedure.key_threshold as u64, "key share");
            step.text += &format!(" Unsealing takes {shares}, one for each run of the command.");
            step.commands.push(on_node("operator unseal"));
        }
        step.commands.extend([on_node("status"), self.cli.run(HEALTH)]);
        step.check = format!(
            "it is unsealed with version {}, and autopilot lists it as a healthy voter in a healthy cluster",
            server.version
        );
    }

    fn restart(&self, turn: &NodeTurn, node: &PlannedNode, [from, to]: [&CopyServer; 2]) -> PlanStep {
        let role = if turn.led { "leader" } else { "standby" };
        let mut step = PlanStep {
            title: format!("Upgrade the {role} {}", node.name()),
            otherwise: match self.procedure.undo {
                _ if turn.led => ROLL_BACK,
                Some(_) => UNDO,
                None => LEAVE_STOPPED,
            }
            .into(),
            took_ms: Some(turn.took_ms),
            ..PlanStep::default()
        };
        let drain = if turn.handling == BalancerHandling::Drain {
            Some(DrainCommands {
                server: node.balancer_server.clone(),
                substitute: if turn.has_substitute { Some(self.first.balancer_server.clone()) } else { None },
            })
        } else {
            None
        };
        if self.machines.are_pods() {
            step.text = "Delete its pod, and wait until the next one runs.".into();
            step.commands.push(Machines::delete_pod(node));
        } else {
            step.text =
                format!("First install {} on it, without restarting the service.", self.machines.package(to));
            drain.iter().for_each(|drain| self.take_out(drain, &mut step));
            step.commands.push(Machines::service(node, "stop", from));
            self.wait_for_balancer(turn, &mut step);
            step.commands.extend([Machines::service(node, "start", to), self.cli.point_at(&node.address)]);
        }
        if turn.led {
            step.text += match self.machines.0.nodes.len() {
                1 | 2 => " No client is served until it is back.",
                _ => " Do not make it step down.",
            };
        }
        self.unseal(node, to, &mut step);
        step.commands.extend(drain.map(|drain| self.machines.haproxy(&drain.put_back())));
        if !turn.led && self.machines.0.nodes.len() > 2 {
            step.check += &format!(" that {} still leads", self.leader.name());
        }
        step
    }

    fn take_out(&self, drain: &DrainCommands, step: &mut PlanStep) {
        step.text += " Take it out of each HAProxy until it is unsealed again.";
        if drain.substitute.is_some() {
            step.text += &format!(
                " {} gets the requests meanwhile, without a health check. So run the last command even if you give up.",
                self.first.name()
            );
        }
        step.commands.extend([
            self.machines.haproxy(&drain.take_out()),
            not_run(format!("sleep {}", DrainCommands::GRACE.0.as_secs())),
            self.machines.haproxy(&drain.close_connections()),
        ]);
    }

    /// The rehearsal watched the balancer, and an operator waits for the longest time that it can need.
    fn wait_for_balancer(&self, turn: &NodeTurn, step: &mut PlanStep) {
        let (Some(switch), BalancerHandling::Wait) = (self.machines.0.balancer_switch, turn.handling) else {
            return;
        };
        let seconds = switch.0.as_secs() + 1;
        step.text += " Leave it stopped until the balancer has marked it down, so that no client connects to it before it serves.";
        step.commands.push(not_run(format!("sleep {seconds}")));
        let plain = self.procedure.turns.iter().find(|turn| turn.handling == BalancerHandling::Ignore);
        let restart_ms = plain.map_or(self.procedure.unseal_takes.as_ms(), |plain| plain.took_ms);
        step.took_ms = Some(turn.took_ms.max(seconds as f64 * 1e3 + restart_ms));
    }

    fn join(&self, turn: &NodeTurn, node: &PlannedNode, to: &CopyServer) -> PlanStep {
        let balancer = if self.machines.0.balancer_switch.is_some() {
            "Add it to the balancer."
        } else {
            "Give your clients its address."
        };
        let mut step = PlanStep {
            title: format!("Add the machine {}", node.name()),
            text: format!(
                "Create it with {}, an empty data folder and a `node_id` of its own. {balancer} Leave the join \
                 out if its `retry_join` finds the cluster.",
                self.machines.package(to)
            ),
            commands: vec![
                Machines::service(node, "start", to),
                self.cli.point_at(&node.address),
                join_command(self.cli, &self.leader.address),
            ],
            otherwise: UNDO.into(),
            took_ms: Some(turn.took_ms),
            ..PlanStep::default()
        };
        self.unseal(node, to, &mut step);
        step
    }

    fn retire(&self, turn: &NodeTurn, node: &PlannedNode, server: &CopyServer) -> PlanStep {
        let (role, remaining, wait) = if turn.led {
            ("leader", self.first, " Do not make it step down. Remove it once another node leads.")
        } else {
            ("standby", self.leader, "")
        };
        let id = node.raft_id.clone().unwrap_or(format!("NODE_ID_OF_{}", node.host));
        PlanStep {
            title: format!("Retire the {role} {}", node.name()),
            text: format!("Stop it for good, and see that nothing starts or replaces it.{wait}"),
            commands: vec![
                Machines::service(node, "disable --now", server),
                self.cli.point_at(&remaining.address),
                self.cli.run(&format!("operator raft remove-peer {}", shell_quote(&id))),
                self.cli.run(PEERS),
            ],
            check: format!("the list has {} without it", counted(self.machines.0.nodes.len() as u64, "voter")),
            otherwise: "Repeat the removal, and stop no other node. If none leads, take the way back by the snapshot.".into(),
            took_ms: Some(turn.took_ms),
        }
    }
}
