//! What a change does to the facts that no drill measures.

use super::lines::{ChangedLine, ConfigLine};
use crate::assessment::Risk;
use vaultquake_input::Hcl;
use vaultquake_inspect::intake::{Backup, Code, Deployment, Fact, Harm, Monitoring, SourceLocation};

const SCHEDULE_KEYS: [&str; 6] = ["schedule", "oncalendar", "onunit", "interval", "hour", "minute"];

/// Files that are silent about a backup leave it unknown. Here they had one, and a file of it is gone.
pub fn lost_backup(old: &Deployment, new: &Deployment) -> Option<Risk> {
    let (Fact::Read(Backup::Every(interval), location), Fact::Unknown) =
        (old.backup_of_jobs(), new.backup_of_jobs())
    else {
        return None;
    };
    let files = |side: &Deployment| side.files.iter().filter(|file| file.taken_for.is_of_backup()).count();
    let what =
        format!("The change removes the backup that ran every {interval}, and the files show no other.");
    let advice = "Keep it. If something else makes the backups now, give --accept `code: no-backup`.";
    let is_stated = |side: &Deployment| matches!(side.facts.backup, Fact::Stated(..));
    if files(new) < files(old) && (is_stated(old) || !is_stated(new)) {
        Some(Risk::new(Code::NoBackup, Harm::LosesData, what).at([location]).advising(advice))
    } else {
        None
    }
}

/// The facts that may have got worse, each with a sentence.
pub fn not_compared(old: &Deployment, new: &Deployment) -> Vec<(SourceLocation, String)> {
    let before = &old.facts;
    let after = &new.facts;
    let mut found = Vec::new();
    let backups = [old, new].map(|side| match side.backup_of_jobs() {
        Fact::Unknown => side.facts.backup.clone(),
        of_jobs => of_jobs,
    });
    if let (Some(Backup::Every(was)), Some(Backup::Every(is))) = (backups[0].value(), backups[1].value())
        && is > was
        && new.promises.rpo.is_none_or(|rpo| *is > rpo)
    {
        let done = format!("The backup runs every {is} instead of every {was}, and no `rpo` allows that.");
        found.push((backups[1].location(), done));
    }
    if let (Some(Monitoring::PagesAfter(was)), Some(Monitoring::PagesAfter(is))) =
        (before.monitoring.value(), after.monitoring.value())
        && is > was
    {
        found.push((after.monitoring.location(), format!("An outage pages after {is} instead of {was}.")));
    }
    if before.version.known().zip(after.version.known()).is_some_and(|(was, is)| was != is) {
        let done =
            "The version changes, but both sides ran on one server. `vaultquake rehearse` tries an upgrade.";
        found.push((after.version.location(), done.to_owned()));
    }
    found.into_iter().map(|(location, done)| (location.unwrap_or(&new.location).clone(), done)).collect()
}

/// Whether the backup's interval was read from this line, and nothing else changed in it.
pub fn only_schedules_backup(pair: &ChangedLine, location: &SourceLocation, deployment: &Deployment) -> bool {
    let [Some(old), Some(new)] = pair else { return false };
    after_schedule(old) == after_schedule(new) && deployment.backup_of_jobs().location() == Some(location)
}

/// Whether only one time changed: old files are kept for longer, or an Agent's interval moves towards that of
/// the drills.
pub fn is_more_cautious(pair: &ChangedLine) -> bool {
    let [Some(old), Some(new)] = pair else { return false };
    let differs = |index: &usize| old.words.get(*index) != new.words.get(*index);
    let [index @ (1..)] = (0..old.words.len().max(new.words.len())).filter(differs).collect::<Vec<_>>()[..]
    else {
        return false;
    };
    let age = |line: &ConfigLine| line.words.get(index)?.strip_prefix('+')?.parse::<u32>().ok();
    let interval = |line: &ConfigLine| Hcl::Scalar(line.words.get(index)?.trim_matches('"').into()).seconds();
    if matches!(&*new.words[index - 1], "-mtime" | "-mmin") {
        return age(old).zip(age(new)).is_some_and(|(was, is)| is > was);
    }
    new.key() == "static_secret_render_interval"
        && interval(old).zip(interval(new)).is_some_and(|(was, is)| (1.0..was).contains(&is))
}

fn after_schedule(line: &ConfigLine) -> &[String] {
    let fields = match line.words[0].chars().next() {
        Some('@') => 1,
        Some('*' | '0'..='9') => 5,
        _ if SCHEDULE_KEYS.iter().any(|key| line.key().contains(key)) => line.words.len(),
        _ => 0,
    };
    line.words.get(fields..).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::super::lines::significant;

    #[test]
    fn a_time_may_change_in_one_direction() {
        let is_cautious = |texts: [&str; 2]| {
            super::is_more_cautious(&texts.map(|text| significant("a.hcl".as_ref(), text).pop()))
        };
        for [old, new] in [
            ["find /b -mtime +7 -delete", "find /b -mtime +30 -delete"],
            ["static_secret_render_interval = \"5m\"", "static_secret_render_interval = \"90s\""],
        ] {
            assert!(is_cautious([old, new]) && !is_cautious([new, old]), "{old}");
        }
        assert!(!is_cautious(["find /b -mtime +7 -delete", "find /b -mtime -30 -delete"]));
    }
}
