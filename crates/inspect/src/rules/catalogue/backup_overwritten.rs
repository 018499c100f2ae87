//! The rule `backup-overwritten`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::LosesData,
    on_upgrade: OnUpgrade::Unrelated,
    summary: "Each backup overwrites the one before, so a failed run or an unnoticed deletion leaves none \
              to restore.",
    explanation: "A bucket that keeps versions is exempt.",
    example: "vault operator raft snapshot save /backup/raft.snap",
    advice: "Put the time into the file's name: `$(date +%s)` in a script, or `$(date +\\%s)` in a crontab. \
             Delete old files after a run that has succeeded, so that they do not fill the disk.",
    checks: &[Check::One(of_file), Check::One(of_object)],
};

fn of_file(context: &Context) -> Option<Finding> {
    let jobs = context.most_frequent_backup_jobs();
    let file = jobs.first().filter(|job| job.flaws.has_fixed_file_name)?.file.as_ref()?;
    let is_shared = jobs.iter().all(|job| job.file.as_ref().is_some_and(|other| other.value == file.value));
    if is_shared && !context.details.backup.are_copied { Some(context.finding(&file.location)) } else { None }
}

fn of_object(context: &Context) -> Option<Finding> {
    let upload = context.only_backup_job()?.upload.as_ref().filter(|upload| upload.value.overwrites)?;
    let bucket = context.backup_bucket().filter(|bucket| !bucket.keeps_versions)?;
    let what = "Each backup overwrites the one before, and the bucket keeps no versions. An unnoticed \
                deletion leaves none to restore.";
    Some(
        context
            .report_at(what, [upload.location.clone(), bucket.location.clone()])
            .advising("Put the time into the name of the object."),
    )
}
