//! The rule `burstable-machines`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::LessReserve,
    on_upgrade: OnUpgrade::Unrelated,
    summary: "The servers run on burstable machines, whose processors can be throttled under a lasting load.",
    explanation: "A throttled leader responds late, and can lose its leadership.",
    example: "instance_type = \"t3.small\"",
    advice: "Move the servers to machines with whole processors, one at a time.",
    checks: &[Check::Has(Property::BurstableMachine)],
};
