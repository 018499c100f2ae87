//! The rule `replaced-nodes-vote`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::NeedsPerson,
    on_upgrade: OnUpgrade::Bars,
    summary: "Machines that a group has replaced stay voters.",
    explanation: "Each raises the quorum, until the living nodes no longer reach it.",
    example: "instance_refresh { strategy = \"Rolling\" }",
    advice: "Run `operator raft remove-peer` for each machine that is gone, and replace the next one only \
             when the new one votes.",
    checks: &[Check::One(check)],
};

fn check(context: &Context) -> Option<Finding> {
    let membership = &context.details.membership;
    let group = membership.group.as_ref()?;
    if context.storage() != "raft" || context.voting_nodes() < 3 {
        return None;
    }
    let kept_voters = membership.min_quorum.unwrap_or(0);
    let cause = match membership.cleans_up_after {
        _ if membership.may_remove_voters => return None,
        Some(_) if kept_voters / 2 >= context.voting_nodes() - 1 => {
            format!("`min_quorum` keeps {kept_voters} voters")
        }
        Some(_) if membership.cleans_up_between_replacements => return None,
        Some(wait) => format!("autopilot removes the old ones only after {wait}"),
        None => "no file removes the old ones".to_owned(),
    };
    let (harm, effect) = match group.value {
        Replacing::AllMachines => (
            Harm::NeedsPerson,
            "A new image or template costs the quorum, because the group replaces every machine",
        ),
        Replacing::FailedMachines => {
            (Harm::LessReserve, "Each machine that the group replaces leaves a dead voter")
        }
    };
    let what = format!("{effect}. New machines join as new voters, and {cause}.");
    let locations = [group.location.clone()].into_iter().chain(membership.autopilot.clone());
    Some(context.report_at(what, locations).with_harm(harm).shown_by(Event::NodesReplaced))
}
