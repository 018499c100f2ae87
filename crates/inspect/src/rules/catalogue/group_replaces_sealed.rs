//! The rule `group-replaces-sealed`.

use super::group_replaces_standbys::{failing, report};
use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::LosesData,
    on_upgrade: OnUpgrade::BarsUnlessSuspended,
    summary: "A scaling group replaces sealed nodes.",
    explanation: "If all nodes stay sealed, as while the KMS is away, it replaces them all.",
    example: "health_check_type = \"ELB\"\npath = \"/v1/sys/health?standbyok=true\"",
    advice: group_replaces_standbys::RULE.advice,
    checks: &[Check::One(check)],
};

fn check(context: &Context) -> Option<Finding> {
    let check = failing(context, NodeState::Sealed)?;
    let effect = if check.store == StoreFate::Kept {
        context
            .is_unsealed_by_people()
            .then_some("a sealed node fails, so it replaces each node that waits for its key shares")?
    } else {
        "a sealed node fails, so it replaces the nodes if they ever stay sealed"
    };
    Some(report(context, check, Harm::NeedsPerson, effect))
}
