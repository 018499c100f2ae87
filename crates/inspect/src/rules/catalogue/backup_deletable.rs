//! The rule `backup-deletable`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::LosesData,
    on_upgrade: OnUpgrade::Unrelated,
    summary: "The bucket of the backups has `force_destroy`, so destroying or renaming it deletes them all.",
    explanation: "The `terraform destroy` that removes the cluster then removes its backups too.",
    example: "force_destroy = true",
    advice: "Remove `force_destroy`, and set `prevent_destroy`.",
    checks: &[Check::One(check)],
};

fn check(context: &Context) -> Option<Finding> {
    let bucket = context.backup_bucket()?;
    if bucket.is_deletable && !bucket.is_copied { Some(context.finding(&bucket.location)) } else { None }
}
