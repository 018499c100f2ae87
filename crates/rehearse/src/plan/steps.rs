//! Writes each turn of the procedure as a step for an operator.

use super::advice;
use super::platforms::{self, Commands, Node, Setting, Side};
use super::proof::Checks;
use super::restore::Restore;
use super::rollback::{self, LAST_SNAPSHOT};
use super::script::{Script, function, if_then, printed_done};
use super::shell::{define_functions, set_variables};
use vaultquake_model::rehearsal::platform::Platform;
use vaultquake_model::rehearsal::{
    CopyServer, Instructions, NodeTurn, PlanStep, PlannedCluster, Procedure, TurnKind, UpgradeMethod,
    UpgradePlan, UpgradeReport,
};
use vaultquake_model::{BalancerHandling, DrainCommands, counted, shell_quote};

const SEE_MISHAPS: &str = "Touch no other node, and see \"If the day goes wrong\".";
/// The steps that define the functions and set the variables.
const SHELL_STEPS: usize = 2;
const AUTOPILOT: &str = "sys/storage/raft/autopilot/configuration";

/// For the leader that the plan names, and for the nodes that it does not know to be upgraded.
pub fn write_instructions(plan: &mut UpgradePlan, UpgradeReport { from, to, .. }: &UpgradeReport) {
    plan.instructions = instructions(&plan.cluster, &plan.procedure, [from, to]);
}

/// Whether the steps for this cluster find its leader by themselves, whichever node the plan names.
pub fn looks_nodes_up(cluster: &PlannedCluster, UpgradeReport { from, to, .. }: &UpgradeReport) -> bool {
    let setting = Setting::new(cluster, [from, to], 0, 0.0);
    platforms::commands(&setting).is_some_and(|commands| commands.looks_nodes_up())
}

/// Empty for a platform without commands.
pub fn instructions(
    cluster: &PlannedCluster,
    procedure: &Procedure,
    servers: [&CopyServer; 2],
) -> Instructions {
    if procedure.turns.is_empty() || cluster.leader >= cluster.nodes.len() {
        return Instructions::default();
    }
    let longest_ms = procedure.turns.iter().map(|turn| turn.took_ms).fold(0.0, f64::max);
    let setting = Setting::new(cluster, servers, procedure.key_threshold, longest_ms);
    let Some(commands) = platforms::commands(&setting) else { return Instructions::default() };
    let restore = Restore { setting: &setting, commands: &*commands };
    let checks = Checks { setting: &setting, commands: &*commands };
    let mut written = Writer { setting: &setting, commands: &*commands, restore, checks, procedure }.write();
    for step in written.all_steps() {
        step.took_ms = procedure.step_ms.get(&step.title).copied().or(step.took_ms);
    }
    written
}

struct Writer<'w> {
    setting: &'w Setting<'w>,
    commands: &'w dyn Commands,
    restore: Restore<'w>,
    checks: Checks<'w>,
    procedure: &'w Procedure,
}

impl Writer<'_> {
    fn write(&self) -> Instructions {
        let setting = self.setting;
        let has_begun = setting.nodes.iter().any(|node| node.planned.is_upgraded);
        let old_leads = !self.leader().planned.is_upgraded;
        let mut steps = vec![self.check_cluster(has_begun)];
        let mut snapshot_step = 0;
        if !has_begun {
            steps.extend(crate::verdict::emergency_step(setting.from, setting.to));
            steps.push(self.snapshot("Take a snapshot", "Keep a copy outside the cluster's machines."));
            snapshot_step = SHELL_STEPS + steps.len();
        }
        if setting.cluster.is_enterprise {
            steps.push(self.disable_migration());
        }
        let otherwise = "No node has changed. Remove the cause, and paste this again.";
        steps.extend(self.commands.set_version(Side::New).into_step("Set the new version", otherwise));
        let first_node_step = SHELL_STEPS + steps.len() + 1;
        let mut leader_step = first_node_step;
        let mut proof_step = None;
        for (step, is_of_leader) in self.turns() {
            if is_of_leader && setting.nodes.len() > 1 {
                steps.push(self.checks.step());
                proof_step = Some(SHELL_STEPS + steps.len());
                let text = "The first one stays. The rollback takes this one, and so loses less.";
                steps.push(self.snapshot("Take a second snapshot", text));
                snapshot_step = SHELL_STEPS + steps.len();
            }
            steps.push(step);
            if is_of_leader {
                leader_step = SHELL_STEPS + steps.len();
            }
        }
        steps.extend(rollback::finish(&self.restore, Side::New));
        steps.push(self.restore.log_in_and_read(Side::New));

        let undo = if old_leads { self.procedure.undo.as_ref().map(|turn| self.undo(turn)) } else { None };
        let walked = self.procedure.rollbacks.iter().rev().filter(|rollback| rollback.error.is_none());
        let rollbacks = walked
            .filter_map(|rollback| Some((rollback.by, rollback::steps(&self.restore, rollback)?)))
            .collect();
        let mishaps = advice::mishaps(self.commands, undo.is_some());
        let functions = [self.functions(), self.checks.functions(), self.restore.functions()].concat();
        let functions = define_functions(setting, self.commands, functions);
        let variables = set_variables(setting, Some("A token of an operator, which outlasts the change"));
        steps.splice(..0, [functions, variables]);
        Instructions {
            steps,
            snapshot_step,
            leader_step: Some(leader_step),
            first_node_step,
            proof_step,
            undo,
            rollbacks,
            untried: advice::untried(setting, self.commands),
            warning: self.commands.warning(),
            mishaps,
        }
    }

    fn leader(&self) -> &Node {
        &self.setting.nodes[self.setting.cluster.leader]
    }

    /// The old nodes in the order in which they stop.
    fn order(&self) -> Vec<&Node> {
        let leader = self.leader();
        let mut nodes: Vec<_> = self.setting.nodes.iter().filter(|node| node.index != leader.index).collect();
        if self.setting.cluster.method == UpgradeMethod::Pods {
            nodes.reverse();
        }
        nodes.push(leader);
        nodes
    }

    /// The steps that remain, each with whether the leader stops in it.
    fn turns(&self) -> Vec<(PlanStep, bool)> {
        let order = self.order();
        let mut steps = Vec::new();
        let mut stopped = 0;
        for turn in &self.procedure.turns {
            let Some(node) = order.get(stopped) else { break };
            let is_last = stopped + 1 == order.len();
            let step = match turn.kind {
                TurnKind::Restart => (self.restart(turn, node), is_last),
                TurnKind::Join => (self.join(turn, &self.setting.upgraded_nodes[stopped]), false),
                TurnKind::Retire => (self.retire(turn, node), is_last),
            };
            if !node.planned.is_upgraded {
                steps.push(step);
            }
            if turn.kind != TurnKind::Join {
                stopped += 1;
            }
        }
        steps
    }

    fn functions(&self) -> Vec<String> {
        let old = self.setting.version(Side::Old);
        let new = self.setting.version(Side::New);
        let prefix = self.setting.snapshot_prefix();
        let may_stop = format!(
            r#"local node
has "$1" is_self:true || return 0
for node in $(nodes); do
  [ "$node" = "$1" ] || ! has "$node" version:{old} || {{ echo "$1 leads, so it comes last."; return 1; }}
done"#
        );
        // A snapshot of the new version allows no rollback, and one that broke off must not count as the
        // last.
        let snapshot = format!(
            r#"local file={prefix}-$(date -u +%Y%m%dT%H%M%SZ).snap
if leads {new} && ! leads {old}; then
  echo 'The new version leads, so the earlier snapshot stays.'
  gzip -t <{LAST_SNAPSHOT}
  return
fi
within 10 leads {old} || return
(umask 077 && on "$(leader)" operator raft snapshot save /dev/stdout >$file.part) &&
  gzip -t <$file.part && mv -n $file.part $file && echo "Saved as $file"
"#
        );
        let last = format!("last_snapshot() {{ ls {prefix}-*.snap | tail -n 1; }}");
        let own = [function("may_stop", [may_stop]), last, function("snapshot", [snapshot])];
        own.into_iter().chain(self.setting.write_version()).collect()
    }

    fn healthy(&self, more_voters: usize) -> String {
        format!("within {} healthy {}", self.setting.wait_s, self.setting.nodes.len() + more_voters)
    }

    fn replicates(&self, target: &str) -> String {
        format!("within {} replicates {target}", self.setting.wait_s)
    }

    fn check_cluster(&self, has_begun: bool) -> PlanStep {
        let mut script = Script::default();
        script
            .platform(["gzip </dev/null >/dev/null".to_owned()])
            .platform(self.commands.preconditions())
            .request(format!("within 10 healthy {}", self.setting.nodes.len()))
            .platform(["can_lead \"$(leader)\"".to_owned(), "replicates \"$(leader)\"".to_owned()]);
        if self.setting.cluster.admin_socket.is_some() {
            script.platform(["ask_haproxy 'show cli level' | grep -x admin".to_owned()]);
        }
        let servers = self.setting.nodes.iter().filter_map(|node| node.planned.known_balancer_server());
        script.platform(self.checks.through_balancer(servers));
        if !has_begun {
            script.request(format!("within 0 leads {}", self.setting.version(Side::Old)));
        }
        if let Some(id) = &self.procedure.cluster_id {
            script
                .request(format!("within 0 has \"$(leader)\" {}", shell_quote(&format!("cluster_id:{id}"))));
        }
        self.restore.log_in(&mut script);
        script.request("leader");
        let leader = if self.commands.looks_nodes_up() {
            String::new()
        } else {
            format!(" The steps expect {} to lead.", self.name(self.leader()))
        };
        PlanStep {
            title: "Check the cluster".into(),
            text: format!(
                "This changes no setting and no secret. It tries the tools of the later steps, and prints the leader.{leader}"
            ),
            commands: script.finish(),
            check: printed_done(),
            otherwise:
                "Do not begin. `vaultquake rehearse --ready FOLDER`, with the folder of this page, says what \
                        differs."
                    .into(),
            took_ms: None,
        }
    }

    /// As the commands know it.
    fn name(&self, node: &Node) -> String {
        match self.setting.platform {
            Platform::Compose(_) | Platform::Kubernetes(_) => {
                format!("`{}`", self.commands.target(node).replace('"', ""))
            }
            _ => node.planned.name().to_owned(),
        }
    }

    fn snapshot(&self, title: &str, text: &str) -> PlanStep {
        PlanStep {
            title: title.into(),
            text: format!(
                "It is saved as `{}-TIME.snap` in this folder. {text}",
                self.setting.snapshot_prefix()
            ),
            commands: Script::default().request("snapshot").finish(),
            check: printed_done(),
            otherwise: "Stop no node before you have a snapshot.".into(),
            took_ms: self.procedure.snapshot_ms,
        }
    }

    fn disable_migration(&self) -> PlanStep {
        let read = format!("on \"$(leader)\" read -field=disable_upgrade_migration {AUTOPILOT}");
        let lines = [
            format!("on \"$(leader)\" write {AUTOPILOT} disable_upgrade_migration=true"),
            format!("[ \"$({read})\" = true ]"),
        ];
        PlanStep {
            title: "Turn automated upgrade migration off".into(),
            text: "Otherwise autopilot changes the voters while you replace nodes, which can cost the quorum. If the \
                   cluster is a primary of a replication, upgrade its secondaries first. Turn it on again afterwards, \
                   if you use it."
                .into(),
            commands: Script::default().platform(lines).finish(),
            check: printed_done(),
            otherwise: "Do not go on.".into(),
            took_ms: None,
        }
    }

    fn restart(&self, turn: &NodeTurn, node: &Node) -> PlanStep {
        let setting = self.setting;
        let target = self.commands.target(node);
        let mut sentences = Vec::new();
        let mut script = Script::default();
        script.request(self.healthy(0)).request(format!("within 0 may_stop {target}"));
        script.platform(self.before_leader(turn));
        let drain = self.drain(turn, node);
        let tell = |command: String| format!("tell_haproxy {}", shell_quote(&command));
        if let Some(drain) = &drain {
            let grace = format!("sleep {}", DrainCommands::GRACE.0.as_secs());
            script.platform([tell(drain.take_out()), grace, tell(drain.close_connections())]);
            sentences.push(format!(
                "It is out of each HAProxy until it is unsealed again. If you give up, run `{}`.",
                tell(drain.put_back())
            ));
        }
        let pause_s = self.pause_s(turn);
        if pause_s.is_some() {
            sentences.push(
                "It stays stopped until the balancer has marked it down, so that no client connects to it before it \
                 serves."
                    .to_owned(),
            );
        }
        script
            .platform(self.commands.restart(
                node,
                Side::New,
                pause_s.map(|seconds| format!("sleep {seconds}")),
            ))
            .request(format!("within {} has {target} version:{}", setting.wait_s, setting.version(Side::New)))
            .request(format!("unseal {target}"))
            .platform(drain.map(|drain| tell(drain.put_back())))
            .request(self.healthy(0))
            .platform([self.replicates(&target)])
            .platform(self.checks.through_balancer(node.planned.known_balancer_server()));
        if setting.key_threshold > 0 {
            sentences
                .push(format!("Unsealing takes {}.", counted(setting.key_threshold as u64, "key share")));
        }
        if node.planned.is_non_voter {
            sentences.push("It counts for no quorum.".to_owned());
        } else if setting.nodes.len() - setting.cluster.non_voter_count() < 3 {
            sentences.push("No client is served until it is back.".to_owned());
        } else if turn.led {
            sentences.push("It hands over as it stops, so do not make it step down.".to_owned());
        }
        let follower = if node.planned.is_non_voter { "non-voter" } else { "standby" };
        let role = if turn.led { "leader" } else { follower };
        PlanStep {
            title: format!("Upgrade the {role} {}", self.name(node)),
            text: sentences.join(" "),
            commands: script.finish(),
            check: printed_done(),
            otherwise: SEE_MISHAPS.into(),
            took_ms: Some(self.restart_ms(turn)),
        }
    }

    /// Repeats the proof, so that the leader's step is safe whenever it is pasted.
    fn before_leader(&self, turn: &NodeTurn) -> Option<String> {
        if turn.led && self.setting.nodes.len() > 1 { Some("upgraded_can_lead".to_owned()) } else { None }
    }

    fn drain(&self, turn: &NodeTurn, node: &Node) -> Option<DrainCommands> {
        if turn.handling != BalancerHandling::Drain {
            return None;
        }
        let substitute =
            if turn.has_substitute { Some(self.order()[0].planned.balancer_server.clone()) } else { None };
        Some(DrainCommands { server: node.planned.balancer_server.clone(), substitute })
    }

    /// The rehearsal watched the balancer, and an operator waits for the longest time that it can need.
    fn pause_s(&self, turn: &NodeTurn) -> Option<u64> {
        let switch = self.setting.cluster.balancer_switch?;
        if turn.handling == BalancerHandling::Wait { Some(switch.0.as_secs() + 1) } else { None }
    }

    fn restart_ms(&self, turn: &NodeTurn) -> f64 {
        let Some(pause_s) = self.pause_s(turn) else { return turn.took_ms };
        let plain = self.procedure.turns.iter().find(|turn| turn.handling == BalancerHandling::Ignore);
        let restart_ms = plain.map_or(self.procedure.unseal_takes.as_ms(), |plain| plain.took_ms);
        turn.took_ms.max(pause_s as f64 * 1e3 + restart_ms)
    }

    fn join(&self, turn: &NodeTurn, node: &Node) -> PlanStep {
        let (action, target) = self.commands.add(node);
        let mut script = Script::default();
        script.request(self.healthy(0)).platform(action.lines);
        script.request(self.restore.join(&target, self.leader())).request(self.healthy(1));
        script.platform([self.replicates(&target), format!("can_lead {target}")]);
        script.platform(self.checks.through_balancer([]));
        PlanStep {
            title: format!("Add new machine {}", node.index + 1),
            text: action.text,
            commands: script.finish(),
            check: printed_done(),
            otherwise: SEE_MISHAPS.into(),
            took_ms: Some(turn.took_ms),
        }
    }

    fn retire(&self, turn: &NodeTurn, node: &Node) -> PlanStep {
        let mut script = Script::default();
        script.request(self.healthy(1));
        let role = if turn.led { "leader" } else { "standby" };
        let title = if self.commands.looks_nodes_up() {
            format!("Retire {} old {role}", if turn.led { "the" } else { "an" })
        } else {
            script.request(format!("within 0 may_stop {}", self.commands.target(node)));
            format!("Retire the {role} {}", self.name(node))
        };
        script.platform(self.before_leader(turn)).platform(self.commands.retire(node, Side::Old));
        script.request(self.healthy(0)).platform(self.checks.through_balancer([]));
        PlanStep {
            title,
            text: "It stops for good, and is removed from Raft.".into(),
            commands: script.finish(),
            check: printed_done(),
            otherwise: SEE_MISHAPS.into(),
            took_ms: Some(turn.took_ms),
        }
    }

    fn undo(&self, turn: &NodeTurn) -> PlanStep {
        let old = self.setting.version(Side::Old);
        let mut script = Script::default();
        script.request(format!("within 10 leads {old}"));
        let text = if turn.kind == TurnKind::Restart {
            script.platform(self.commands.set_version(Side::Old).lines);
            // The latest comes first, because it may be down.
            for node in self.order().into_iter().rev() {
                script.platform([self.take_back(node)]);
            }
            "It skips each node that has the old version, and refuses to go on once the new version leads."
                .to_owned()
        } else {
            let action = self.commands.undo_replacement();
            script.platform(action.lines);
            action.text
        };
        PlanStep {
            title: "Take the upgraded nodes back".into(),
            text,
            commands: script.request(self.healthy(0)).finish(),
            check: printed_done(),
            otherwise: format!(
                "Leave that node stopped, and read its log {}. Touch no other node.",
                self.commands.log()
            ),
            took_ms: Some(turn.took_ms),
        }
    }

    /// A node that serves may stop only while all others do.
    fn take_back(&self, node: &Node) -> String {
        let target = self.commands.target(node);
        let old = self.setting.version(Side::Old);
        let mut lines = vec![
            format!("within 10 leads {old}"),
            format!("{{ ! has {target} sealed:false || {}; }}", self.healthy(0)),
        ];
        lines.extend(self.commands.restart(node, Side::Old, None));
        lines.extend([
            format!("within {} has {target} version:{old}", self.setting.wait_s),
            format!("unseal {target}"),
            self.replicates(&target),
        ]);
        if_then(&format!("! has {target} version:{old}"), lines)
    }
}
