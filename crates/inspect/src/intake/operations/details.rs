//! Turns the notes into the details that rules read, now that the facts are settled.

use super::facts::jobs_for_store;
use super::setting::ClusterSetting;
use super::{aging, autopilot};
use crate::intake::shell::has_gap;
use crate::intake::{AuditDevice, Backup, Fact, FactName, Facts, Located, Operations, Tree, guess_about};
use crate::rules::Uncertain;
use crate::rules::details::{BackupJob, Property, Schedule};

pub(crate) fn add_details(facts: &Facts, operations: &mut Operations, setting: &ClusterSetting, tree: &Tree) {
    add_jobs(facts, operations, setting);
    operations.details.backup.login_end = aging::backup_login(operations, tree);
    operations.details.membership = autopilot::membership(operations);
    let Operations { notes, details, .. } = operations;
    let guess = guess_about(FactName::Configuration, &facts.sheet());
    details.options = Uncertain::new(setting.options.clone(), guess.as_deref());
    details.restarts_clients.clone_from(&operations.restarts_clients);
    let unit = notes.server_units.iter().find(|unit| {
        unit.uncertainty.is_none()
            && !matches!(&facts.restarts, Fact::Read(_, place) if *place != unit.restarts.location)
    });
    details.server_start_limit = unit.and_then(|unit| unit.start_limit.clone());
    details.has_unknown_audit_folder = facts.audit.value().into_iter().flatten().any(|device| {
matches!(&device.value, AuditDevice::File(folder) if folder.is_relative() || has_gap(&folder.to_string_lossy()))
});
    let is_tidied = || tree.mentions_any(&["/tidy", "auto-tidy", "auto_tidy", "tidy_cert_store", ".tidy("]);
    let untidied = match &notes.access.storing_pki_role {
        Some(role) if !is_tidied() => Some(role.clone()),
        _ => None,
    };
    details.saw(Property::UntidiedCertificates, untidied);
    let mut database = notes.database.clone();
    if let Some(Located { value: false, location }) = operations.synchronous_commit.clone() {
        database.turned_off.push(Located { value: "synchronous_commit", location });
    }
    details.database =
        Uncertain::new(database, notes.is_database_guessed.then_some("the servers use this database"));
}

fn add_jobs(facts: &Facts, operations: &mut Operations, setting: &ClusterSetting) {
    let all = jobs_for_store(operations, setting);
    let running = running_jobs(operations, setting);
    let backup = &mut operations.details.backup;
    let guess = guess_about(FactName::Backup, &facts.sheet());
    backup.stopped = all.iter().find(|job| is_stopped(job)).map(|job| job.schedule.clone());
    let counts = |job: &BackupJob| matches!((job.schedule.value, facts.backup.value()), (Schedule::Every(gap), Some(Backup::Every(most))) if gap <= *most);
    backup.most_frequent = Uncertain::new(all.into_iter().filter(counts).collect(), guess.as_deref());
    backup.jobs = running
        .into_iter()
        .map(|job| {
            let of_job = if job.uncertainty.is_some() && !facts.backup.is_known() {
                Some("this job backs the store up")
            } else {
                None
            };
            Uncertain::new(job, guess.as_deref().or(of_job))
        })
        .collect::<Vec<_>>();
}

fn is_stopped(job: &BackupJob) -> bool {
    matches!(job.schedule.value, Schedule::Never { .. })
}

pub(super) fn running_jobs(operations: &Operations, setting: &ClusterSetting) -> Vec<BackupJob> {
    let mut jobs = jobs_for_store(operations, setting);
    jobs.retain(|job| !is_stopped(job));
    // One job can be read by several ways.
    jobs.sort_by_key(|job| (job.schedule.location.clone(), job.uncertainty.is_some()));
    jobs.dedup_by_key(|job| job.schedule.location.clone());
    jobs
}
