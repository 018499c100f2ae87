//! The rule `backup-kept-briefly`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::LessReserve,
    on_upgrade: OnUpgrade::Unrelated,
    summary: "Backups are deleted after three days or less.",
    explanation: "A deletion on a Friday is noticed later than that.",
    example: "expiration { days = 1 }",
    advice: "Keep one backup of each day for several weeks.",
    checks: &[Check::One(check)],
};

fn check(context: &Context) -> Option<Finding> {
    let of_bucket = || {
        context.backup_bucket().filter(|bucket| !bucket.keeps_versions && !bucket.is_copied)?;
        Some(context.read(context.details.backup.expiry.as_ref()?))
    };
    let days = context.only_backup_job()?.flaws.deletes_after_days.as_ref().or_else(of_bucket)?;
    let what = format!(
        "Backups are deleted after {}, so damage that is noticed later cannot be undone.",
        counted(days.value.into(), "day")
    );
    if days.value <= BRIEF_DAYS { Some(context.report(what, &days.location)) } else { None }
}
