//! The rule `entities-grow`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::Outage,
    on_upgrade: OnUpgrade::Unrelated,
    summary: "Logins keep creating entities.",
    explanation: "Entities do not expire, and each new leader has to load them all.",
    example: "user_claim=job_id",
    advice: "Let the auth method name its aliases by something that stays the same.",
    checks: &[Check::External(&[])],
};
