//! The rule `outage-pages-nobody`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::Unnoticed,
    on_upgrade: OnUpgrade::Unrelated,
    summary: "An outage fires none of your alerts.",
    explanation: "Your rules run in a real Prometheus during the drills.",
    example: "monitoring: none",
    advice: "Add the alerts that `assess` has tried, which are in its patch.",
    checks: &[Check::External(&[FactName::Monitoring])],
};
