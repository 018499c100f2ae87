//! The rule `no-backup`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::LosesData,
    on_upgrade: OnUpgrade::HandledBySteps,
    summary: "The store has no backup, so what is deleted or damaged in it is lost for good.",
    explanation: "Replicas are no backup, because they repeat every deletion.",
    example: "backup_every: never",
    advice: "Schedule a backup of the storage, keep several copies on another machine, and try a restore on \
             a spare one.",
    checks: &[Check::One(check), Check::External(&[FactName::Backup])],
};

fn check(context: &Context) -> Option<Finding> {
    context.unless_reported(&[Code::BackupStopped])?;
    let location = context.location_of(FactName::Backup)?;
    if context.backup() != Some(Backup::None) {
        return None;
    }
    let how = match context.location_of(FactName::Storage).map(|_| context.storage()) {
        Some("raft") => "`operator raft snapshot save` against the active node",
        Some("consul") => "`consul snapshot save`",
        Some("postgresql") => "`pg_dump`",
        _ => return Some(context.finding(&location)),
    };
    Some(context.finding(&location).advising(RULE.advice.replace("a backup of the storage", how)))
}
