//! Records what a run of commands means for the deployment, given what triggers it.

use super::calendar::duration;
use super::unseal::Unsealing;
use super::{api_commands, backup, backup_file, unseal};
use crate::intake::address::names_the_server;
use crate::intake::operation_notes::{BackupJob, Schedule, Subject, Uncertainty, read_unless};
use crate::intake::shell::{Command, Shell, file_name};
use crate::intake::{Fact, FileRole, Located, Operations, SourceLocation, TakenFile, Unsealer};
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use vaultquake_model::Span;

/// With a longer wait for the next run, a person is quicker.
const UNSEAL_INTERVAL_MAX: Span = Span::from_secs(5 * 60);

#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Trigger {
    Scheduled(Schedule),
    /// Each start of the server.
    WithServer,
    /// It is started again whenever it ends.
    Supervised,
    /// The boot of a machine, or the first start of a container.
    Once,
    ByHand,
}

pub(super) struct Reader<'r> {
    /// With the files that commands can reach.
    pub machine: Shell<'r>,
    pub operations: &'r mut Operations,
    /// The uncertainty of the text that is being read.
    pub uncertainty: Uncertainty,
    pub taken: Vec<TakenFile>,
    /// The scripts that something runs.
    pub followed: BTreeSet<PathBuf>,
    /// The files to which no reference has led.
    pub loose: BTreeSet<&'r Path>,
    /// Why a file may have no effect.
    pub uncertain_files: BTreeMap<&'r Path, &'static str>,
}

/// Adds what a container or a boot script has run, and returns the files from which something was taken.
pub(crate) fn read_container(
    run: &Shell,
    image: &str,
    trigger: Located<Trigger>,
    uncertainty: Uncertainty,
    operations: &mut Operations,
) -> Vec<TakenFile> {
    let mut reader = Reader { uncertainty, ..Reader::new(Shell::default(), operations) };
    reader.record_container(run, image, trigger.value, &trigger.location);
    reader.taken
}

impl<'r> Reader<'r> {
    pub fn new(machine: Shell<'r>, operations: &'r mut Operations) -> Self {
        Self {
            machine,
            operations,
            uncertainty: None,
            taken: Vec::new(),
            followed: BTreeSet::new(),
            loose: BTreeSet::new(),
            uncertain_files: BTreeMap::new(),
        }
    }

    pub fn take(&mut self, path: &Path, taken_for: FileRole) {
        if self.taken.iter().all(|file| file.path != path) {
            self.taken.push(TakenFile { path: path.to_owned(), taken_for });
        }
    }

    pub fn read_uncertain(&mut self, uncertainty: Uncertainty, read: impl FnOnce(&mut Self)) {
        let outer = self.uncertainty;
        self.uncertainty = outer.or(uncertainty);
        read(self);
        self.uncertainty = outer;
    }

    pub fn add_backup(&mut self, job: BackupJob) {
        let is_off = matches!(job.schedule.value, Schedule::Never { .. });
        if may_be_store(&job.subject) {
            self.take(
                &job.schedule.location.file,
                if is_off { FileRole::DisabledBackupSchedule } else { FileRole::BackupSchedule },
            );
        }
        self.operations
            .notes
            .backups
            .push(BackupJob { uncertainty: self.uncertainty.or(job.uncertainty), ..job });
    }

    /// `location` is that of the trigger.
    pub fn record(&mut self, run: &Shell, trigger: Trigger, location: &SourceLocation) {
        let is_loose = |path: &PathBuf| self.loose.contains(path.as_path());
        let lacks_script = !is_loose(&location.file) && run.scripts.iter().any(is_loose);
        let uncertainty =
            if lacks_script { Some("nothing was seen to install the script that it runs") } else { None };
        let uncertainty = uncertainty
            .or(run.scripts.iter().find_map(|path| self.uncertain_files.get(path.as_path()).copied()));
        self.read_uncertain(uncertainty, |reader| reader.record_commands(run, trigger, location));
    }

    fn record_commands(&mut self, run: &Shell, trigger: Trigger, location: &SourceLocation) {
        let is_off = matches!(trigger, Trigger::Scheduled(Schedule::Never { .. }));
        for command in &run.commands {
            self.record_backup(command, run, trigger, location);
            let is_secret_id = |word: &String| word.starts_with("auth/") && word.ends_with("/secret-id");
            self.operations.notes.replaces_credentials |= matches!(trigger, Trigger::Scheduled(_))
                && (command.after(&["token", "create"]).is_some() || command.words.iter().any(is_secret_id));
            if !is_off
                && let Some(taken_for) =
                    api_commands::read(command, &run.commands, self.uncertainty, self.operations)
            {
                self.take(&command.location.file, taken_for);
            }
        }
        if self.uncertainty.is_none() {
            super::setup_commands::read(&run.commands, self.operations);
        }
        if let Some(Unsealing { command, uncertainty }) = unseal::find(&run.commands) {
            self.take(&command.location.file, FileRole::UnsealScript);
            let trigger =
                if command.repeats && trigger == Trigger::Once { Trigger::Supervised } else { trigger };
            self.add_unsealer(
                trigger,
                uncertainty,
                if trigger == Trigger::ByHand { &command.location } else { location },
            );
        }
        self.followed.extend(run.scripts.iter().cloned());
    }

    /// The name of the image counts where the commands show nothing.
    pub fn record_container(
        &mut self,
        run: &Shell,
        image: &str,
        trigger: Trigger,
        location: &SourceLocation,
    ) {
        let jobs = self.operations.notes.backups.len();
        self.record(run, trigger, location);
        let name = file_name(image).split([':', '@']).next().unwrap_or_default();
        if name == "bank-vaults"
            && run.commands.iter().any(|command| command.mentions("unseal") && !command.mentions("--once"))
        {
            self.add_unsealer(Trigger::Supervised, None, location);
        } else if run.scripts.is_empty() && (name.contains("unseal") || name.starts_with("vault-init")) {
            self.add_unsealer(
                Trigger::Supervised,
                Some("only the name of the image says that it unseals"),
                location,
            );
        }
        if let Trigger::Scheduled(value) = trigger
            && jobs == self.operations.notes.backups.len()
            && run.scripts.is_empty()
            && backup::is_named_like_one(name)
        {
            let schedule = Located { value, location: location.clone() };
            self.add_backup(if name == "openbao-snapshot-agent" && run.commands.is_empty() {
                BackupJob::new(Subject::Storage("raft"), schedule, None)
            } else {
                BackupJob::new(Subject::Named, schedule, Some(backup::ONLY_NAMED))
            });
        }
    }

    fn record_backup(&mut self, command: &Command, run: &Shell, trigger: Trigger, location: &SourceLocation) {
        let schedule = match trigger {
            Trigger::Scheduled(schedule) => Some(schedule),
            Trigger::ByHand => None,
            _ => {
                if command.repeats {
                    Some(pauses(&run.commands).map_or(Schedule::Unknown, Schedule::Every))
                } else {
                    None
                }
            }
        };
        self.operations.details.backup.are_copied |= matches!(schedule, Some(Schedule::Every(_)))
            && backup_file::copies(command)
            && (command.mentions("snap") || command.mentions("backup"));
        let placed = Located { value: schedule.unwrap_or(Schedule::Unknown), location: location.clone() };
        let Some(job) = backup::job(command, &run.commands, placed) else { return };
        let is_listed = job.subject != Subject::Named && may_be_store(&job.subject);
        if schedule.is_some() {
            self.add_backup(job);
        }
        if is_listed {
            self.take(
                &command.location.file,
                if schedule.is_some() { FileRole::BackupJob } else { FileRole::UnscheduledBackupJob },
            );
            if schedule.is_some() {
                run.scripts.iter().for_each(|path| self.take(path, FileRole::BackupJob));
            }
        }
    }

    fn add_unsealer(&mut self, trigger: Trigger, uncertainty: Uncertainty, location: &SourceLocation) {
        let program = |of_program: Uncertainty| {
            read_unless(uncertainty.or(self.uncertainty).or(of_program), Unsealer::Program, location)
        };
        let people =
            |reason: &str| Fact::guessed(Unsealer::People, format!("{location} unseals, but {reason}"));
        let found = match trigger {
            Trigger::WithServer | Trigger::Supervised => program(None),
            Trigger::Scheduled(Schedule::Every(interval)) if interval <= UNSEAL_INTERVAL_MAX => program(None),
            Trigger::Scheduled(Schedule::Every(interval)) => people(&format!("only every {interval}")),
            Trigger::Scheduled(Schedule::Unknown) => program(Some("no file shows how often it runs")),
            Trigger::Scheduled(Schedule::Never { reason, .. }) => people(reason),
            Trigger::Once => people("it does not run again when a server restarts"),
            Trigger::ByHand => people("no unit, timer, cron job or container runs it"),
        };
        let known = std::mem::take(&mut self.operations.notes.unsealer);
        let is_better = found.value() == Some(&Unsealer::Program);
        self.operations.notes.unsealer = if is_better { found.or(known) } else { known.or(found) };
        self.take(&location.file, FileRole::UnsealJob);
    }
}

/// The longest sleep of an endless loop. Shorter ones wait for a retry.
fn pauses(commands: &[Command]) -> Option<Span> {
    let sleeps = commands.iter().filter(|command| command.repeats && command.program() == "sleep");
    sleeps.map(|sleep| duration(sleep.words.get(1)?)).collect::<Option<Vec<_>>>()?.into_iter().max()
}

/// Whether the files of a job are worth listing before the storage is known.
fn may_be_store(subject: &Subject) -> bool {
    match subject {
        Subject::Database { name, .. } => names_the_server(name),
        Subject::Folders(paths) => paths.iter().any(|path| names_the_server(&path.to_string_lossy())),
        _ => true,
    }
}
