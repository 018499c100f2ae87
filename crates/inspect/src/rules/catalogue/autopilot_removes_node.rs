//! The rule `autopilot-removes-node`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::LessReserve,
    on_upgrade: OnUpgrade::BarsAlways,
    summary: "Autopilot removes a node that is only rebooted or repaired.",
    explanation: "The node must then be wiped to join again.",
    example: "-cleanup-dead-servers=true -dead-server-last-contact-threshold=1m -min-quorum=3   # with five \
              nodes",
    advice: "Set `min_quorum` to the number of nodes, so that one is removed only after another has joined.",
    checks: &[Check::One(check)],
};

fn check(context: &Context) -> Option<Finding> {
    let membership = &context.details.membership;
    if !membership.cleans_up_during_maintenance {
        return None;
    }
    let wait = membership.cleans_up_after?;
    let what = format!(
        "Autopilot removes a node that is away for more than {wait}, and it must then be wiped to join \
         again."
    );
    if context.storage() == "raft" && membership.min_quorum? < context.voting_nodes() {
        Some(context.report_at(what, membership.autopilot.clone()).shown_by(Event::NodeAway))
    } else {
        None
    }
}
