//! The rule `full-page-writes-off`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::LosesData,
    on_upgrade: OnUpgrade::Unrelated,
    summary: "With `full_page_writes` off, a power loss can corrupt the database, and so the whole store.",
    explanation: "A page that was half written cannot be repaired from the log.",
    example: "full_page_writes = off",
    advice: "Set `full_page_writes = on`.",
    checks: &[Check::One(check)],
};

fn check(context: &Context) -> Option<Finding> {
    fsync_off::if_off(context, "full_page_writes")
}
