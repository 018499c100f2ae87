//! The options of PostgreSQL that decide whether the store survives, and whether all servers can connect.

use super::calendar;
use super::options::Options;
use super::reader::Reader;
use crate::intake::operation_notes::{BackupJob, Schedule, Subject};
use crate::intake::{FileRole, Located, Source};

const OWN_OPTIONS: [&str; 7] = [
    "synchronous_commit",
    "full_page_writes",
    "shared_buffers",
    "wal_level",
    "archive_mode",
    "listen_addresses",
    "fsync",
];

pub(super) fn read(source: &Source, reader: &mut Reader) {
    let operations = &mut *reader.operations;
    let is_named =
        source.file.file_name().is_some_and(|name| name.to_string_lossy().contains("postgresql.conf"));
    if reader.uncertainty.is_some()
        || !is_named && !OWN_OPTIONS.iter().any(|option| source.text.contains(option))
    {
        return;
    }
    let options = Options::from_source(source);
    if !is_named && OWN_OPTIONS.iter().all(|option| options.get(option).is_none()) {
        return;
    }
    let is_off = |text: &str| ["off", "false", "no", "0"].iter().any(|off| text.eq_ignore_ascii_case(off));
    match options.get("synchronous_commit") {
        Some(option) => {
            operations.synchronous_commit =
                Some(Located { value: !is_off(option.value), location: option.location.clone() });
        }
        None => {
            _ = operations
                .synchronous_commit
                .get_or_insert(Located { value: true, location: source.location(1) })
        }
    }
    for name in ["fsync", "full_page_writes"] {
        let off = options.get(name).filter(|option| is_off(option.value));
        operations
            .notes
            .database
            .turned_off
            .extend(off.map(|it| Located { value: name, location: it.location.clone() }));
    }
    if let Some((value, option)) =
        options.get("max_connections").and_then(|it| Some((it.value.parse().ok()?, it)))
    {
        operations.notes.database.max_connections =
            Some(Located { value, location: option.location.clone() });
    }
    let does_work =
        |command: &str| !matches!(command, "" | ":" | "true" | "/bin/true" | "/usr/bin/true" | "cd .");
    let archives = options.text("archive_mode").is_some_and(|mode| !is_off(mode))
        && options.text("archive_command").into_iter().chain(options.text("archive_library")).any(does_work);
    // Without a timeout, a quiet database keeps its last segment for any length of time.
    if archives
        && let Some(timeout) = options.get("archive_timeout")
        && let Some(interval) = calendar::duration(timeout.value).filter(|interval| !interval.0.is_zero())
    {
        let schedule = Located { value: Schedule::Every(interval), location: timeout.location.clone() };
        operations.notes.backups.push(BackupJob::new(Subject::Storage("postgresql"), schedule, None));
    }
    reader.take(&source.file, FileRole::PostgresConfiguration);
}
