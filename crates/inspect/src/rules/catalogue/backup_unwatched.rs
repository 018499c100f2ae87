//! The rule `backup-unwatched`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::Unnoticed,
    on_upgrade: OnUpgrade::Unrelated,
    summary: "None of your alerts fires when the backup does not run, so it can stop unnoticed.",
    explanation: "An alert on failed runs stays silent when there is no run at all.",
    example: "expr: kube_job_status_failed > 0",
    advice: "Alert when the newest backup is too old, and when its age is not known.",
    checks: &[Check::One(check)],
};

fn check(context: &Context) -> Option<Finding> {
    Some(context.finding(context.read(context.details.backup.unwatched.as_ref()?)))
}
