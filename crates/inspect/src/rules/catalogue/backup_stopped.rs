//! The rule `backup-stopped`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::LosesData,
    on_upgrade: OnUpgrade::Unrelated,
    summary: "A backup job exists, and does not run.",
    explanation: "It is turned off, or cron or systemd refuses it.",
    example: "0 0/6 * * * root /usr/local/bin/backup",
    advice: "Correct the schedule, and alert on the age of the newest backup.",
    checks: &[Check::One(check)],
};

fn check(context: &Context) -> Option<Finding> {
    if context.backup() != Some(Backup::None) {
        return None;
    }
    let stopped = context.details.backup.stopped.as_ref()?;
    let Schedule::Never { reason, advice } = stopped.value else { return None };
    let what = format!(
        "The backup does not run, because {reason}. A restore loses all that was written since the last one."
    );
    Some(
        context
            .report(what, &stopped.location)
            .advising(format!("{advice} Alert on the age of the newest backup.")),
    )
}
