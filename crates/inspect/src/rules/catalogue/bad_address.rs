//! The rule `bad-address`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::Outage,
    on_upgrade: OnUpgrade::BarsAlways,
    summary: "An address has a wrong scheme, host or port.",
    explanation: "Other nodes cannot reach `0.0.0.0` or a loopback address, and a join needs the port of \
                  the API.",
    example: "cluster_addr = \"https://0.0.0.0:8201\"",
    advice: "Use an address at which the other nodes reach this one.",
    checks: &[Check::External(&[FactName::Configuration])],
};
