//! The rule `audit-not-rotated`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::LessReserve,
    on_upgrade: OnUpgrade::Unrelated,
    summary: "Nothing rotates the audit file.",
    explanation: "It grows until its disk is full. logrotate skips a whole stanza for one argument that it \
                  refuses.",
    example: "rotate 7 # one week",
    advice: "Put comments on lines of their own, and check the file with `logrotate --debug`.",
    checks: &[Check::One(check), Check::External(&[FactName::Audit])],
};

fn check(context: &Context) -> Option<Finding> {
    let what = "logrotate refuses an argument here and skips the stanza, so the audit file grows until its \
                disk is full.";
    Some(context.report_property(Property::RefusedRotation, what)?.with_harm(Harm::NeedsPerson))
}
