//! Follows the lines of a crontab, and the scripts in folders such as `cron.daily`.

use super::calendar::{self, Calendar, cron_schedule};
use super::reader::{Reader, Trigger};
use super::startable::{LACKS_BASH, needs_bash};
use crate::intake::Source;
use crate::intake::address::names_the_server;
use crate::intake::operation_notes::{BackupJob, Schedule, Uncertainty};
use crate::intake::shell::{Shell, has_gap, is_complete, stem};
use std::path::Path;

/// The cron of BusyBox takes a `%` as it is, and needs no final newline.
const BUSYBOX_FOLDER: &str = "/etc/crontabs";
const ENTRIES_MAX: usize = 200;
/// Programs that take a path or a program as their first argument, as if they were the field of the user.
const PROGRAMS: &str = "sh bash cd test find rm ls cat cp mv echo touch chmod source export sudo su env \
                        flock docker podman kubectl ssh python python3 pg_dump mysqldump tar rsync \
                        rclone restic borg aws gsutil scp curl wget systemctl if for true false exit";
const COMMENTED_OUT: Schedule =
    Schedule::Never { reason: "its line is commented out", advice: "Find out why, and turn it on again." };
const CUT: Schedule = Schedule::Never {
    reason: "cron cuts its command at the first `%`",
    advice: "Write `\\%` for each `%`, or move the command into a script.",
};
const NO_USER: Schedule = Schedule::Never {
    reason: "cron takes the first word of its command for the user",
    advice: "Put the name of a user between the schedule and the command.",
};

const BAD_FIELD: Schedule = Schedule::Never {
    reason: "Debian's cron refuses a schedule in this file, and then ignores all of it",
    advice: "Write steps like `*/6`, `*` for `?`, and names with three letters. `crontab -n` checks that.",
};

struct CronEntry<'t> {
    is_refused: bool,
    /// `None` for `@reboot`.
    calendar: Option<Calendar>,
    has_user: bool,
    command: &'t str,
}

/// `path` is that on its machine if that is known.
pub(super) fn read(source: &Source, path: &Path, reader: &mut Reader) {
    let folder = path.parent().map_or("", stem);
    let is_skipped = (path != source.file || folder != "cron.d")
        && folder.starts_with("cron.")
        && stem(path).contains('.');
    let uncertainty = if is_skipped {
        Some("the cron of Debian and Ubuntu skips a file with a dot in its name")
    } else {
        None
    };
    reader.read_uncertain(uncertainty, |reader| match folder.strip_prefix("cron.") {
        Some(period @ ("hourly" | "daily" | "weekly" | "monthly")) => {
            let mut run = reader.machine.clone();
            run.run(source);
            run.scripts.extend([source.file.clone()]);
            reader.record(
                &run,
                Trigger::Scheduled(cron_schedule(&format!("@{period}"))),
                &source.location(1),
            );
        }
        _ if is_table(source, path) => reader
            .read_uncertain(unfinished(source, path).or(unparsed(source)), |reader| {
                table(source, path, reader)
            }),
        _ => {}
    });
}

fn unfinished(source: &Source, path: &Path) -> Uncertainty {
    let last = source.text.rsplit('\n').next()?.trim();
    if last.is_empty() || last.starts_with(['#', '{']) || path.starts_with(BUSYBOX_FOLDER) {
        return None;
    }
    Some("the cron of Debian and Ubuntu ignores a file that does not end with a newline")
}

fn unparsed(source: &Source) -> Uncertainty {
    let is_entry =
        |line: &&str| line.starts_with(|first: char| first.is_ascii_digit() || "*@".contains(first));
    let mut lines = source.text.lines().map(str::trim).filter(is_entry);
    if lines.any(|line| !has_gap(line) && entry(line).is_none()) {
        Some("cron ignores a whole file for one line that it refuses")
    } else {
        None
    }
}

/// A line in a script or a manual is an example.
fn is_table(source: &Source, path: &Path) -> bool {
    let lines = || source.text.lines().map(str::trim);
    let belongs = |line: &str| {
        line.is_empty()
            || line.starts_with(['#', '*', '@', '{', '$', '%'])
            || line.starts_with(|first: char| first.is_ascii_digit())
            || line.split_once('=').is_some_and(|(name, _)| !name.trim().contains(' '))
    };
    let is_named =
        path.iter().rev().take(2).any(|part| part.to_string_lossy().contains("cron")) || !source.is_editable;
    lines().all(belongs)
        && lines().any(|line| entry(if is_named { line.trim_start_matches('#') } else { line }).is_some())
}

fn table(source: &Source, path: &Path, reader: &mut Reader) {
    let mut machine = reader.machine.clone();
    machine.variables.load(&source.text);
    let needs_user =
        path.parent().is_some_and(|folder| folder.ends_with("cron.d")) || path.ends_with("etc/crontab");
    let cuts = !path.starts_with(BUSYBOX_FOLDER);
    let mut running: Vec<(usize, Calendar)> = Vec::new();
    let lines = (1..).zip(source.text.lines().map(str::trim));
    let may_replace = |line: &str| {
        line.starts_with(['{', '$'])
            || line.contains('*') && !line.starts_with('#') && (has_gap(line) || names_the_server(line))
    };
    let has_successor = lines.clone().any(|(_, line)| may_replace(line));
    let is_ignored = cuts && lines.clone().filter_map(|(_, line)| entry(line)).any(|entry| entry.is_refused);
    for (number, line) in lines.filter(|(_, line)| line.contains(['*', '@'])).take(ENTRIES_MAX) {
        let Some(entry) = entry(line.trim_start_matches('#')) else { continue };
        let location = source.location(number);
        let run = |command: &str| follow(&machine, &Source::implied(&location, command.replace("\\%", "%")));
        let replaced = if has_successor && line.starts_with('#') {
            Some("another line may have taken its place")
        } else {
            None
        };
        let lacks_user = needs_user && !entry.has_user;
        if let Some(never) = line
            .starts_with('#')
            .then_some(COMMENTED_OUT)
            .or(lacks_user.then_some(NO_USER))
            .or(is_ignored.then_some(BAD_FIELD))
        {
            reader.read_uncertain(replaced, |reader| {
                reader.record(&run(entry.command), Trigger::Scheduled(never), &location)
            });
            continue;
        }
        let mut kept = entry.command.match_indices('%').map(|(index, _)| &entry.command[..index]);
        let kept = kept.find(|before| cuts && !before.ends_with(['\\', '{', '<']));
        let first_job = reader.operations.notes.backups.len();
        let trigger =
            entry.calendar.map_or(Trigger::Once, |times| Trigger::Scheduled(calendar::schedule(&[times])));
        let has_bash = source.text.lines().any(|line| line.starts_with("SHELL") && line.contains("bash"));
        let uncertainty = if cuts && !has_bash && !entry.command.contains("bash") && needs_bash(entry.command)
        {
            Some(LACKS_BASH)
        } else {
            None
        };
        reader.read_uncertain(uncertainty, |reader| {
            reader.record(&run(kept.unwrap_or(entry.command)), trigger, &location)
        });
        let jobs = first_job..reader.operations.notes.backups.len();
        running.extend(jobs.filter_map(|job| Some((job, entry.calendar?))).take(8));
        if kept.is_some() {
            reader.record(&run(entry.command), Trigger::Scheduled(CUT), &location);
        }
    }
    join(&running, &mut reader.operations.notes.backups);
}

fn follow<'m>(machine: &Shell<'m>, command: &Source) -> Shell<'m> {
    let mut run = machine.clone();
    if is_complete(command) {
        run.run(command);
    }
    run
}

/// Lines that make the same backup, as on weekdays and at weekends, are one schedule.
fn join(running: &[(usize, Calendar)], jobs: &mut [BackupJob]) {
    for (running_job, _) in running {
        let is_same = |other: &BackupJob| {
            other.subject == jobs[*running_job].subject && other.uncertainty == jobs[*running_job].uncertainty
        };
        let same = running.iter().filter(|(other, _)| is_same(&jobs[*other])).map(|(_, calendar)| *calendar);
        jobs[*running_job].schedule.value = calendar::schedule(&same.collect::<Vec<_>>());
    }
}

fn first_word(text: &str) -> (&str, &str) {
    let (word, rest) = text.split_once([' ', '\t']).unwrap_or((text, ""));
    (word, rest.trim_start())
}

fn entry(line: &str) -> Option<CronEntry<'_>> {
    let line = line.trim_start();
    let rest = (0..if line.starts_with('@') { 1 } else { 5 }).fold(line, |rest, _| first_word(rest).1);
    let fields = line[..line.len() - rest.len()].trim();
    let calendar = if fields == "@reboot" { None } else { Some(Calendar::from_cron(fields)?) };
    let (first, after) =
        rest.strip_prefix("{{").and_then(|rest| rest.split_once("}} ")).unwrap_or(first_word(rest));
    let has_user = (!first.contains(['/', '=', '.', '[', '(', '$'])
        || has_gap(first) && first.ends_with('}'))
        && !PROGRAMS.split(' ').any(|program| program == first)
        && !after.starts_with(['-', '>', '&', '|'])
        && !after.starts_with(|first: char| first.is_ascii_digit())
        && !matches!(first_word(after).0, "" | "operator" | "snapshot");
    let is_foreign = |part: &str| {
        let has_bare_step =
            part.split_once('/').is_some_and(|(range, _)| range != "*" && !range.contains('-'));
        has_bare_step
            || matches!(part, "?" | "@minutely" | "@quarterly")
            || part.to_lowercase().ends_with("day")
    };
    Some(CronEntry {
        is_refused: fields.split([' ', '\t', ',']).any(is_foreign),
        calendar,
        has_user,
        command: if has_user { after } else { rest },
    })
}
