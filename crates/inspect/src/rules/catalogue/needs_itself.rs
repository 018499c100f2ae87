//! The rule `needs-itself`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::NeedsPerson,
    on_upgrade: OnUpgrade::BarsWayBack,
    summary: "The servers need a Secret that is filled from their own cluster.",
    explanation: "Once that Secret is lost or has expired, they cannot start, and so nothing can fill it \
                  again.",
    example: "kind: Issuer\nspec: { vault: { server: \"http://vault:8200\" } }   # issues the certificate \
              of the servers",
    advice: "Fill it from a source that works without this cluster.",
    checks: &[Check::One(check)],
};

fn check(context: &Context) -> Option<Finding> {
    let what = "The servers need the Secret `{name}`, which is filled from this cluster itself. Once it is \
                lost or has expired, they cannot come back.";
    context.report_property(Property::SecretFromOwnCluster, what)
}
