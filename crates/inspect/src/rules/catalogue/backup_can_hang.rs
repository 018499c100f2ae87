//! The rule `backup-can-hang`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::LessReserve,
    on_upgrade: OnUpgrade::Unrelated,
    summary: "The backup job has no deadline and forbids a second run, so one stuck pod ends all backups.",
    explanation: "No job fails then, so an alert on failures stays silent.",
    example: "concurrencyPolicy: Forbid",
    advice: "Set the job's `activeDeadlineSeconds` to several times its usual length.",
    checks: &[Check::One(check)],
};

fn check(context: &Context) -> Option<Finding> {
    Some(context.finding(context.only_backup_job()?.flaws.no_deadline.as_ref()?))
}
