//! The rule `group-replaces-standbys`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::LosesData,
    on_upgrade: OnUpgrade::Bars,
    summary: "A scaling group replaces every standby.",
    explanation: "It judges its machines by a health check to which a standby responds with 429.",
    example: "health_check_type = \"ELB\"\npath = \"/v1/sys/health\"",
    advice: "Give the group a check of its own, of \
             `/v1/sys/health?standbyok=true&perfstandbyok=true&sealedcode=200&uninitcode=200&\
             haunhealthycode=200`, and leave the balancer's check as it is.",
    checks: &[Check::One(check)],
};

fn check(context: &Context) -> Option<Finding> {
    let effect = "every standby fails, so it keeps replacing all nodes but the leader";
    let check = failing(context, NodeState::Standby)?;
    if context.nodes() <= 1 {
        return None;
    }
    Some(report(context, check, Harm::DoesNotStart, effect))
}

pub fn failing<'d>(context: &Context<'d>, state: NodeState) -> Option<&'d GroupCheck> {
    let checks = context.details.group_checks.iter().filter(|(fails, _)| *fails == state);
    Some(context.read(checks.map(|(_, check)| check).min_by_key(|check| !check.is_certain())?))
}

pub fn report(context: &Context, check: &GroupCheck, harm: Harm, effect: &str) -> Finding {
    let (harm, loss) = match check.store {
        StoreFate::Deleted => (Harm::LosesData, " A store on the machine's own disk is deleted with it."),
        _ => (harm, ""),
    };
    let what = format!("The group judges its machines by a health check that {effect}.{loss}");
    let on_aws = "Set `health_check_type = \"EC2\"`, and leave the balancer's check as it is.";
    context.report_at(what, check.locations.clone()).with_harm(harm).advising(if check.is_on_aws {
        on_aws
    } else {
        RULE.advice
    })
}
