//! The rule `client-fails`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::NeedsPerson,
    on_upgrade: OnUpgrade::Unrelated,
    summary: "An Agent or Proxy came back later than the cluster, or not at all.",
    explanation: "Your clients run in each drill with their own files.",
    example: "exit_on_retry_failure = true",
    advice: "Apply the fix that `assess` has tried, or read the log of the client in the run folder.",
    checks: &[Check::External(&[])],
};
