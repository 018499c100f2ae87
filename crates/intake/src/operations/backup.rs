//! Tells a job that backs the store up from other jobs, and records how often it runs.

use super::calendar::{self, Calendar};
use crate::{Operations, Place, Placed};
use vaultquake_model::Span;

pub(super) const SCHEDULE: &str = "backup schedule";
const COMMANDS: [&str; 7] = [
    "snapshot save",
    "raft/snapshot",
    "pg_dump",
    "pg_basebackup",
    "backup-push",
    "pgbackrest",
    "snapshot-agent",
];
const STORES: [&str; 6] = ["vault", "bao", "raft", "consul", "postgres", "pg"];
/// Jobs that handle backups and make none, and backups of something else.
const OTHER_JOBS: [&str; 22] = [
    "find",
    "rm",
    "rsync",
    "rclone",
    "scp",
    "s3",
    "gsutil",
    "prune",
    "clean",
    "cleanup",
    "purge",
    "rotate",
    "verify",
    "check",
    "restore",
    "test",
    "etcd",
    "mysql",
    "mysqldump",
    "zfs",
    "vaultwarden",
    "logrotate",
];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Job {
    /// It is called a backup, and does not say of what.
    Unnamed,
    OfStore,
}

impl Job {
    /// From its command, its name or its description.
    pub fn from_text(text: &str) -> Option<Self> {
        let text = text.to_ascii_lowercase();
        if COMMANDS.iter().any(|command| text.contains(command)) {
            return Some(Self::OfStore);
        }
        // What follows the first command, such as the file of its log, does not say what the job is.
        let first = text.split(['>', ';', '|']).next().unwrap_or_default();
        let is_about = |text: &str| ["backup", "snapshot", "dump"].iter().any(|word| text.contains(word));
        let first = first.split("&&").find(|command| is_about(command))?;
        let words: Vec<_> = first.split(|c: char| !c.is_ascii_alphanumeric()).collect();
        // In `backup-to-s3.sh` the place is only where the backup goes.
        let before = words.iter().position(|word| is_about(word)).unwrap_or(0);
        let is_other =
            |(index, word): (usize, &&str)| OTHER_JOBS.contains(word) && (index < before || *word != "s3");
        if words.iter().enumerate().any(is_other) {
            return None;
        }
        let names_store = words.iter().any(|word| STORES.iter().any(|store| word.contains(store)));
        // Many things are dumped that are no backup.
        if names_store { Some(Self::OfStore) } else { (!first.contains("dump")).then_some(Self::Unnamed) }
    }

    /// Of several backups the most frequent counts.
    pub fn record(self, interval: Span, place: Place, operations: &mut Operations) -> &'static str {
        let names_store = self == Self::OfStore;
        let known =
            operations.backup_interval.as_ref().map(|it| (!operations.notes.backup_names_store, it.value.0));
        if known.is_none_or(|known| (!names_store, interval.0) < known) {
            operations.backup_interval = Some(Placed { value: interval, place });
            operations.notes.backup_names_store = names_store;
        }
        SCHEDULE
    }

    pub fn record_runs(
        self,
        calendars: &[Calendar],
        place: Place,
        operations: &mut Operations,
    ) -> Option<&'static str> {
        Some(self.record(calendar::longest_gap(calendars)?, place, operations))
    }

    pub fn record_stopped(self, place: Place, operations: &mut Operations) -> Option<&'static str> {
        (self == Self::OfStore).then(|| {
            operations.notes.stopped_backup.get_or_insert(place);
            "backup schedule that is turned off"
        })
    }
}
