//! The rule `pod-security`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::NeedsPerson,
    on_upgrade: OnUpgrade::Bars,
    summary: "The namespace's Pod Security level refuses the next pod.",
    explanation: "Running pods stay, so this shows only at a restart. Sysctls and SELinux are not judged.",
    example: "pod-security.kubernetes.io/enforce: restricted",
    advice: "Set the security context that the finding gives.",
    checks: &[Check::External(&[FactName::Configuration])],
};
