//! The rule `secrets-unrecoverable`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::LessReserve,
    on_upgrade: OnUpgrade::Unrelated,
    summary: "One request can destroy a secret or a key for good.",
    explanation: "Only a restore of the whole cluster brings it back.",
    example: "vault write kv/config max_versions=1",
    advice: "Raise `max_versions`, and set `deletion_allowed` to false.",
    checks: &[Check::One(of_versions), Check::One(of_keys)],
};

fn of_versions(context: &Context) -> Option<Finding> {
    let what = "Only one version of each secret is kept, so an overwrite cannot be undone.";
    Some(context.report_property(Property::OneVersionKept, what)?.advising("Raise `max_versions`."))
}

fn of_keys(context: &Context) -> Option<Finding> {
    let what = "One request can delete this key, and nothing that it has encrypted can be read after that.";
    Some(context.report_property(Property::DeletableKey, what)?.advising("Set `deletion_allowed` to false."))
}
