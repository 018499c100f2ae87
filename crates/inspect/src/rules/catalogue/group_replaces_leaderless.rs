//! The rule `group-replaces-leaderless`.

use super::group_replaces_standbys::{failing, report};
use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::LosesData,
    on_upgrade: OnUpgrade::Caution,
    summary: "A scaling group replaces the survivors of a lost quorum.",
    explanation: "Since Vault 1.19, a standby without a leader responds with 474, whatever `standbyok` says.",
    example: "request_path = \"/v1/sys/health?standbyok=true&sealedcode=200\"",
    advice: group_replaces_standbys::RULE.advice,
    checks: &[Check::One(check)],
};

fn check(context: &Context) -> Option<Finding> {
    let check = failing(context, NodeState::WithoutLeader)?;
    if !context.may_report_lost_leader() {
        return None;
    }
    let effect = "a standby without a leader fails with 474 since Vault 1.19, so it replaces the survivors \
                  of a lost quorum";
    Some(report(context, check, Harm::NeedsPerson, effect))
}
