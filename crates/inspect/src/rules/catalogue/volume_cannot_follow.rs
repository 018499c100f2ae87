//! The rule `volume-cannot-follow`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::LessReserve,
    on_upgrade: OnUpgrade::Unrelated,
    summary: "The store is on the disk of one machine, so its pod cannot move, and it is lost with that \
              machine.",
    explanation: "The pod stays pending until a person deletes its claim.",
    example: "provisioner: rancher.io/local-path",
    advice: unsuitable_disk::RULE.advice,
    checks: &[Check::Has(Property::NodeLocalVolume), Check::External(&[FactName::Configuration])],
};
