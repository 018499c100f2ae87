//! Checks the steps that change the members of the cluster, and the options of autopilot.

use crate::error_collector::ErrorCollector;
use crate::raw::autopilot::RawAutopilot;
use crate::raw::step::RawStep;
use crate::spanned::Spanned;
use crate::yaml::shorten;
use vaultquake_model::{Autopilot, FaultKind, NodeId, Span, Step, Target};

/// Each node is a process on this machine.
const JOINS_MAX: u8 = 9;
/// The server refuses less.
const DEAD_AFTER_MIN: Span = Span::from_secs(60);

/// The number of nodes with those that join.
pub(crate) fn with_joining(nodes: Option<u8>, raw: &[Spanned<RawStep>]) -> Option<u8> {
    let joins = raw.iter().filter(|line| line.value.aim(FaultKind::Join).is_some());
    Some(nodes? + joins.take(JOINS_MAX.into()).count() as u8)
}

/// Whether a fault that allows it may leave this target down for good. Without the others no write could be
/// read back.
pub(super) fn may_stay_down(target: &Target) -> bool {
    use Target::*;
    matches!(target, Leader | Follower | Minority | Node(_) | Several(_))
}

/// The members after the steps so far.
struct Members<'s> {
    founders: u8,
    joined: u8,
    dead: Vec<&'s NodeId>,
    /// Whether a node is dead that was chosen by its role.
    has_unnamed_dead: bool,
}

/// `placed` is sorted by time.
pub(super) fn check(checker: &mut ErrorCollector, placed: &[(&Spanned<RawStep>, Step)], nodes: Option<u8>) {
    if !placed.iter().any(|(_, step)| step.changes_members()) {
        return;
    }
    let Some(founders) = nodes else {
        return;
    };
    let mut members = Members { founders, joined: 0, dead: Vec::new(), has_unnamed_dead: false };
    for (line, step) in placed {
        if let Some((message, help)) = members.objection(step) {
            checker.error(line, message, help);
        }
        members.joined += u8::from(step.fault == FaultKind::Join);
        if step.stays_down() {
            members.dead.extend(step.target.node_ids());
            members.has_unnamed_dead |= step.target.node_ids().is_empty();
        }
    }
}

impl Members<'_> {
    /// The message and the help, if the step is not possible now.
    fn objection(&self, step: &Step) -> Option<(String, String)> {
        let fault = step.fault;
        let named = step.target.node_ids();
        let number = self.founders + self.joined + 1;
        let is_new = |node: &&&NodeId| node.as_str().get(1..).and_then(|it| it.parse().ok()) >= Some(number);
        let has_dead = self.has_unnamed_dead || !self.dead.is_empty();
        let error = |message: String, help: &str| Some((message, help.to_owned()));
        match fault {
            FaultKind::Lose | FaultKind::Corrupt => error(
                format!("`{fault}` cannot be combined with nodes that join or stay down"),
                "use a scenario of its own for each, and give every `kill` and `stop` here a `heal_after`",
            ),
            _ if step.changes_members() && step.times > 1 => error(
                format!("this `{fault}` is never healed, so it cannot be repeated"),
                "write one step for each node",
            ),
            FaultKind::Join if self.joined >= JOINS_MAX => {
                error(format!("more than {JOINS_MAX} nodes join"), "split the scenario")
            }
            FaultKind::Join if step.target.to_string() != format!("n{number}") => error(
                format!("`{}` is not the next free id", shorten(&step.target.to_string())),
                &format!("write `join: n{number}`; to replace a node under its old id, use `lose`"),
            ),
            FaultKind::Join => None,
            _ if named.iter().any(|node| is_new(&node)) => error(
                format!("{} has not joined yet", named.iter().find(is_new)?),
                "move this step behind the `join`, and let it wait with `when: whole`",
            ),
            FaultKind::RemovePeer
                if !has_dead
                    || !(self.has_unnamed_dead || named.iter().all(|node| self.dead.contains(node))) =>
            {
                error(
                    "`remove-peer` needs a dead node".to_owned(),
                    "kill or stop the node in an earlier step, without `heal_after`",
                )
            }
            FaultKind::RemovePeer => None,
            _ => error(
                format!("{} is already down for good", named.iter().find(|node| self.dead.contains(node))?),
                "the earlier step has no `heal_after`; add one, or aim at another node",
            ),
        }
    }
}

/// With errors it is incomplete; `checker` has them.
pub(crate) fn autopilot(checker: &mut ErrorCollector, raw: Option<&Spanned<RawAutopilot>>) -> Autopilot {
    let Some(line) = raw else { return Autopilot::default() };
    let raw = &line.value;
    let second = Span::from_secs(1);
    if raw.cleanup_dead_servers == Some(true) && raw.min_quorum.is_none() {
        let help = "add the number of voters that the cluster should have, such as `min_quorum: 3`";
        checker.error(line, "`cleanup_dead_servers` needs `min_quorum`", help);
    }
    Autopilot {
        cleanup_dead_servers: raw.cleanup_dead_servers,
        dead_server_last_contact_threshold: checker
            .whole_seconds(raw.dead_server_last_contact_threshold.as_ref(), DEAD_AFTER_MIN)
            .flatten(),
        last_contact_threshold: checker.whole_seconds(raw.last_contact_threshold.as_ref(), second).flatten(),
        max_trailing_logs: checker
            .optional_number(raw.max_trailing_logs.as_ref(), 1..=1_000_000_000)
            .flatten(),
        min_quorum: checker.optional_number(raw.min_quorum.as_ref(), 3..=u8::MAX).flatten(),
        server_stabilization_time: checker
            .whole_seconds(raw.server_stabilization_time.as_ref(), second)
            .flatten(),
    }
}

#[cfg(test)]
mod tests {
    use crate::{plan, scenario_from_text};
    use std::path::Path;

    fn plan(more: &str) -> Result<String, String> {
        let text = format!(
            "name: x\nsummary: It holds.\nblueprint: alphapulse\nload: [{{ workload: kv2.write, route: \
             leader, rate: 10/s }}]\nexpect: [no-lost-writes]\n{more}\n"
        );
        let scenario = scenario_from_text(Path::new("x.yaml"), &text);
        scenario.map(|it| plan::describe(&it)).map_err(|errors| errors.to_string())
    }

    fn timeline(steps: &[&str]) -> Result<String, String> {
        let steps: Vec<_> = (0..).zip(steps).map(|(at, step)| format!("{{ at: {at}0s, {step} }}")).collect();
        plan(&format!("timeline: [{}]", steps.join(", ")))
    }

    #[test]
    fn the_plan_says_that_a_node_stays_down() {
        let plan = timeline(&["kill: n3", "join: n4", "kill: n2, heal_after: 20s"]).unwrap();
        assert!(plan.contains("kill n3, never healed") && plan.contains("join n4"), "{plan}");
        timeline(&["stop: leader", "join: n4", "remove-peer: dead", "pause: n4, heal_after: 1s"]).unwrap();
    }

    #[test]
    fn steps_must_fit_the_members_of_their_time() {
        for (steps, reason) in [
            (&["kill: all"][..], "needs `heal_after`"),
            (&["kill: kms"], "needs `heal_after`"),
            (&["join: n3"], "write `join: n4`"),
            (&["join: n4", "join: n6"], "write `join: n5`"),
            (&["restart: n4", "join: n4"], "n4 has not joined yet"),
            (&["kill: n3", "restart: [n2, n3]"], "n3 is already down for good"),
            (&["remove-peer: dead"], "needs a dead node"),
            (&["kill: n3", "remove-peer: n2"], "needs a dead node"),
            (&["kill: follower, times: 2, every: 5s"], "cannot be repeated"),
            (&["join: n4", "lose: n2, heal_after: 1s"], "cannot be combined"),
        ] {
            let errors = timeline(steps).unwrap_err();
            assert!(errors.contains(reason), "{errors}");
        }
    }

    #[test]
    fn autopilot_takes_what_the_server_takes() {
        let of = |options: &str| plan(&format!("autopilot: {{ cleanup_dead_servers: true{options} }}"));
        assert!(of(", min_quorum: 3").unwrap().contains("cleanup_dead_servers: true, min_quorum: 3"));
        assert!(of("").unwrap_err().contains("needs `min_quorum`"));
        let early = of(", min_quorum: 3, dead_server_last_contact_threshold: 10s");
        assert!(early.unwrap_err().contains("at least 1m"));
    }
}
