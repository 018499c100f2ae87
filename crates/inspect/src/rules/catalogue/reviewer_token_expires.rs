//! The rule `reviewer-token-expires`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::NeedsPerson,
    on_upgrade: OnUpgrade::Unrelated,
    summary: "Kubernetes auth stores a `token_reviewer_jwt` that expires or ends with its pod. From then on \
              no pod can log in.",
    explanation: "It works on the day of the setup, and fails later.",
    example: "token_reviewer_jwt=$(kubectl create token reviewer)",
    advice: "If the servers run in that Kubernetes cluster, write the configuration without it. They then \
             use their own token, whose account needs `system:auth-delegator`.",
    checks: &[Check::Has(Property::ExpiringReviewerToken)],
};
