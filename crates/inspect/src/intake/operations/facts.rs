//! Turns the notes into facts, now that the store is known.

use super::setting::ClusterSetting;
use crate::intake::address::{Address, names_the_server};
use crate::intake::operation_notes::{BackupJob, Schedule, Subject, read_unless};
use crate::intake::shell::has_gap;
use crate::intake::{AuditDevice, Backup, Deployment, Fact, Facts, Located, Operations};
use vaultquake_model::Product;

/// The product, who unseals, restarts, the audit devices and the backup.
pub(crate) fn facts_of(deployment: &Deployment) -> Facts {
    of(&deployment.operations, &ClusterSetting::of(deployment))
}

impl Deployment {
    /// What its jobs show of the backup, whatever the user states.
    pub fn backup_of_jobs(&self) -> Fact<Backup> {
        facts_of(self).backup
    }
}

/// Like [`facts_of`], while only the type of the storage is known.
pub(crate) fn facts(operations: &Operations, storage: &str) -> Facts {
    of(operations, &ClusterSetting { storage: storage.to_owned(), ..ClusterSetting::default() })
}

pub(super) fn of(operations: &Operations, setting: &ClusterSetting) -> Facts {
    Facts {
        product: product(&operations.notes.products),
        unseal: operations.notes.unsealer.clone(),
        restarts: restarts(operations),
        audit: audit(operations).unwrap_or_default(),
        backup: backup(&jobs_for_store(operations, setting)).unwrap_or_default(),
        ..Facts::default()
    }
}

fn product(of_units: &[Fact<Product>]) -> Fact<Product> {
    let best = of_units.iter().cloned().fold(Fact::Unknown, Fact::or);
    let is_contradicted = of_units.iter().any(|other| other.is_known() && other.value() != best.value());
    if is_contradicted { best.made_uncertain("another unit starts the other product") } else { best }
}

fn restarts(operations: &Operations) -> Fact<bool> {
    let units = &operations.notes.server_units;
    let Some(worst) = units.iter().min_by_key(|unit| (unit.uncertainty.is_some(), unit.restarts.value))
    else {
        return Fact::Unknown;
    };
    let is_contradicted =
        units.iter().any(|unit| unit.uncertainty.is_none() && unit.restarts.value != worst.restarts.value);
    let uncertainty =
        worst.uncertainty.or(is_contradicted.then_some("another unit of the server says otherwise"));
    read_unless(uncertainty, worst.restarts.value, &worst.restarts.location)
}

fn audit(operations: &Operations) -> Option<Fact<Vec<Located<AuditDevice>>>> {
    let devices = operations.audit_devices.as_ref()?;
    Some(read_unless(operations.notes.audit_uncertainty, devices.clone(), &devices.first()?.location))
}

/// The most frequent job that is beyond doubt counts. There is no backup only if no job can run.
fn backup(jobs: &[BackupJob]) -> Option<Fact<Backup>> {
    let job = jobs.iter().min_by_key(|job| match job.schedule.value {
        Schedule::Every(interval) => (0, job.uncertainty.is_some(), Some(interval)),
        Schedule::Unknown => (1, false, None),
        Schedule::Never { .. } => (2, job.uncertainty.is_some(), None),
    })?;
    let value = match job.schedule.value {
        Schedule::Every(interval) => Backup::Every(interval),
        Schedule::Never { .. } => Backup::None,
        Schedule::Unknown => return None,
    };
    Some(read_unless(job.uncertainty, value, &job.schedule.location))
}

pub(super) fn jobs_for_store(operations: &Operations, setting: &ClusterSetting) -> Vec<BackupJob> {
    operations.notes.backups.iter().filter_map(|job| for_store(job, setting)).collect()
}

fn for_store(job: &BackupJob, setting: &ClusterSetting) -> Option<BackupJob> {
    let holds_store = |folder| setting.options.store.as_ref().is_some_and(|store| store.starts_with(folder));
    let uncertainty = match &job.subject {
        Subject::Named => None,
        Subject::Storage(storage) if *storage == setting.storage => None,
        Subject::Snapshots if setting.storage == "raft" => {
            if setting.is_enterprise {
                None
            } else {
                Some("only Vault Enterprise takes snapshots by itself")
            }
        }
        Subject::Database { storage, name } if *storage == setting.storage => match &setting.database {
            _ if has_gap(name) => Some("no file shows that the job dumps the database of the store"),
            Some(known_name) if known_name == name => None,
            None if names_the_server(name) => Some("no file shows which database the servers use"),
            _ => return None,
        },
        Subject::Folders(folders) if folders.iter().any(holds_store) => {
            if setting.storage != "file" {
                Some("a copy of the files of a running Raft store may not be consistent")
            } else {
                None
            }
        }
        _ => return None,
    };
    let is_other_environment = |word: &str| {
        matches!(word, "dev" | "test" | "stage" | "staging" | "stg" | "qa" | "uat" | "sandbox" | "old")
            && !setting.node_addresses.contains(word)
    };
    let is_elsewhere = job
        .host
        .iter()
        .flat_map(|host| host.value.split('.').take(2))
        .flat_map(|label| label.split('-'))
        .any(is_other_environment);
    let elsewhere =
        if is_elsewhere { Some("the job's address may be that of another environment") } else { None };
    let mut job = BackupJob { uncertainty: job.uncertainty.or(uncertainty).or(elsewhere), ..job.clone() };
    job.is_local = job.host.as_ref().is_none_or(|host| Address::of(&host.value).is_local());
    job.flaws.asks_one_node = job.host.as_ref().is_some_and(|host| setting.is_one_node(&host.value));
    job.flaws.has_fixed_file_name =
        job.file.as_ref().is_some_and(|file| !has_gap(&file.value.to_string_lossy()));
    Some(job)
}
