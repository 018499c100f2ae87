//! The rule `asynchronous-commit`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::LosesData,
    on_upgrade: OnUpgrade::Unrelated,
    summary: "PostgreSQL acknowledges writes before they are on disk, so its crash loses the last of them.",
    explanation: "The server has by then told its clients that these writes succeeded.",
    example: "synchronous_commit = off",
    advice: "Set `synchronous_commit = on`. Writes then wait for any standby in `synchronous_standby_names`.",
    checks: &[Check::One(check)],
};

fn check(context: &Context) -> Option<Finding> {
    Some(fsync_off::if_off(context, "synchronous_commit")?.shown_by(Event::StorageAway))
}
