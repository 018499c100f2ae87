//! The rule `fsync-off`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::LosesData,
    on_upgrade: OnUpgrade::Unrelated,
    summary: "With `fsync` off, a power loss can corrupt the database, and so the whole store.",
    explanation: "PostgreSQL then never waits for its disk.",
    example: "fsync = off",
    advice: "Set `fsync = on`.",
    checks: &[Check::One(check)],
};

fn check(context: &Context) -> Option<Finding> {
    if_off(context, "fsync")
}

pub fn if_off(context: &Context, option: &str) -> Option<Finding> {
    let off = context.read(&context.details.database).turned_off.iter().find(|off| off.value == option)?;
    if context.storage() == "postgresql" { Some(context.finding(&off.location)) } else { None }
}
