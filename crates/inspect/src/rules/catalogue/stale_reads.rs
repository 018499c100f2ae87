//! The rule `stale-reads`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::Outage,
    on_upgrade: OnUpgrade::Unrelated,
    summary: "Reads returned secrets that had been replaced.",
    explanation: "A standby of OpenBao serves reads itself, also while it is cut off.",
    example: "option httpchk GET /v1/sys/health?standbyok=true",
    advice: "Send requests only to the leader, or set OpenBao's `disable_standby_reads = true`.",
    checks: &[Check::External(&[FactName::Route])],
};
