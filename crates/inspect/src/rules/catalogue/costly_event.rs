//! The rule `costly-event`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::Outage,
    on_upgrade: OnUpgrade::Unrelated,
    summary: "One kind of event takes a tenth or more of the error budget.",
    explanation: "Its cost is the measured outage times its rate, which is assumed unless you state it.",
    example: "slo: 99.999",
    advice: "State your own rate in vaultquake.yaml, or shorten the outage.",
    checks: &[Check::External(&[
        FactName::Nodes,
        FactName::Storage,
        FactName::Configuration,
        FactName::Route,
    ])],
};
