//! The rule `lease-not-renewed`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::NeedsPerson,
    on_upgrade: OnUpgrade::Unrelated,
    summary: "A workload gets dynamic credentials that nothing renews.",
    explanation: "Its Agent runs only before the pod starts.",
    example: "vault.hashicorp.com/agent-pre-populate-only: \"true\"",
    advice: "Remove `agent-pre-populate-only`, and let the application read the file again.",
    checks: &[Check::One(check)],
};

fn check(context: &Context) -> Option<Finding> {
    let what = "`{name}` gets its dynamic credentials only when a pod starts, and no Agent renews them. It \
                loses them when their lease ends.";
    context.report_property(Property::UnrenewedCredentials, what)
}
