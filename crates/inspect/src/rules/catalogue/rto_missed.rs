//! The rule `rto-missed`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::BreaksPromise,
    on_upgrade: OnUpgrade::Unrelated,
    summary: "A restore takes longer than you promise.",
    explanation: "The time is measured with your snapshot, once the machines are there.",
    example: "rto: 10s",
    advice: "See in the restore's report which step takes the time, or correct the promise.",
    checks: &[Check::External(&[])],
};
