//! The rule `preemptible-machines`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::Outage,
    on_upgrade: OnUpgrade::Unrelated,
    summary: "The servers run on spot machines, which the cloud can take back all at once.",
    explanation: "A disruption budget or a rolling update does not hold that back.",
    example: "instance_market_options { market_type = \"spot\" }",
    advice: "Move the servers to regular machines, one at a time.",
    checks: &[Check::Has(Property::SpotMachine)],
};
