//! The rule `backup-in-one-region`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::LessReserve,
    on_upgrade: OnUpgrade::Unrelated,
    summary: "All backups are in the region of the cluster, and are lost with it.",
    explanation: "No resource among your files replicates their bucket.",
    example: "resource \"aws_s3_bucket\" \"backups\" {}",
    advice: "Copy the backups to another region, and make sure that they can be unsealed there.",
    checks: &[Check::One(check)],
};

fn check(context: &Context) -> Option<Finding> {
    let bucket = context.backup_bucket()?;
    if !bucket.leaves_region? && !bucket.is_copied { Some(context.finding(&bucket.location)) } else { None }
}
