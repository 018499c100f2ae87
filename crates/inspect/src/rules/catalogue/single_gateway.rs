//! The rule `single-gateway`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::LessReserve,
    on_upgrade: OnUpgrade::Unrelated,
    summary: "The only NAT gateway is in one zone. While that is down, no server behind it reaches the KMS \
              to unseal.",
    explanation: "Nodes that are unsealed keep running, but none can restart.",
    example: "single_nat_gateway = true",
    advice: "Give each zone a gateway, or add a VPC endpoint for the KMS.",
    checks: &[Check::One(check)],
};

fn check(context: &Context) -> Option<Finding> {
    let finding = context.report_property(Property::KmsBehindOneGateway, RULE.summary)?;
    if context.seal() == Some("awskms") { Some(finding) } else { None }
}
