//! Finds the commands that make a backup, and what each backs up.

use super::backup_file::{Fate, fate};
use super::backup_run;
use crate::intake::Located;
use crate::intake::address::{Address, names_the_server};
use crate::intake::operation_notes::{BackupJob, Schedule, Subject};
use crate::intake::shell::{Certainty, Command, UNKNOWN, operands, option};
use std::path::PathBuf;

pub(super) const ONLY_NAMED: &str = "the job is only named like a backup, and no file shows what it does";
/// Words of jobs that handle backups and make none.
const OTHER_JOBS: &str =
    "prune clean cleanup purge rotate verify check restore test list status sync upload dry help";
/// Words that do not say to which application a job belongs.
const PLAIN_WORDS: &str =
    "backup backups snapshot snapshots raft run do take hourly daily nightly sh py service";

/// The job of a command among all those of one run.
pub(super) fn job(command: &Command, all: &[Command], schedule: Located<Schedule>) -> Option<BackupJob> {
    let subject = subject(command)?;
    let uncertainty = match (&subject, command.certainty) {
        (Subject::Named, _) if command.foreign_script.is_some() => {
            Some("the job is no shell script, and was not followed")
        }
        (Subject::Named, _) => Some(ONLY_NAMED),
        (_, Certainty::Doubtful) => {
            Some("the files do not decide whether each run reaches the command of the backup")
        }
        _ => None,
    };
    let file = file(command, &subject);
    if file == Some("/dev/null") {
        return None;
    }
    let (kept, uncertainty) = match file.map(|file| fate(file, command, all)) {
        Some(Fate::Kept(path)) => (Some(path), uncertainty),
        Some(Fate::Deleted) => {
            (None, uncertainty.or(Some("the job deletes its file before any command copies it")))
        }
        Some(Fate::PassedOn) | None => (None, uncertainty),
    };
    let location = || command.location.clone();
    Some(BackupJob {
        host: if subject == Subject::Storage("raft") {
            host(command, all).map(|value| Located { value, location: location() })
        } else {
            None
        },
        file: kept.map(|value| Located { value, location: location() }),
        never_sent: (file.is_some() && backup_run::sends_nothing(command, all)).then(location),
        logs_in: all.iter().any(|command| command.mentions("/login") || command.mentions("-method")),
        upload: backup_run::upload(file, command, all),
        opens: if subject == Subject::Named { None } else { backup_run::opens(command, all) },
        flaws: backup_run::flaws(command, all),
        ..BackupJob::new(subject, schedule, uncertainty)
    })
}

pub(super) fn subject(command: &Command) -> Option<Subject> {
    let runs = |programs: &[&str]| command.arguments_of(programs).is_some();
    let saves = command.after(&["snapshot", "save"]).is_some();
    let downloads = |path: &str| {
        let sends = command.has_any(&[
            "POST",
            "PUT",
            "-XPOST",
            "-XPUT",
            "--data-binary",
            "-T",
            "--upload-file",
            "-I",
        ]);
        runs(&["curl", "wget"]) && !sends && command.words.iter().any(|word| word.ends_with(path))
    };
    Some(
        if command.has_any(&[
            "--help",
            "-help",
            "--version",
            "--dry-run",
            "--schema-only",
            "--no-data",
            "-output-curl-string",
        ]) {
            return None;
        } else if saves && command.has_any(&["raft"]) || downloads("sys/storage/raft/snapshot") {
            Subject::Storage("raft")
        } else if saves && runs(&["consul"]) || downloads("/v1/snapshot") {
            Subject::Storage("consul")
        } else if saves && runs(&["etcdctl"]) {
            Subject::Storage("etcd")
        } else if runs(&["pg_dump", "pg_dumpall"])
            && command.has_any(&["-s", "-g", "--globals-only", "--roles-only"])
        {
            return None;
        } else if runs(&["pg_dumpall", "pg_basebackup"])
            || runs(&["pgbackrest", "wal-g", "barman"]) && command.has_any(&["backup", "backup-push"])
        {
            Subject::Storage("postgresql")
        } else if let Some(arguments) = command.arguments_of(&["pg_dump"]) {
            let operand =
                operands(arguments, "-f -h -p -U -F -Z -j -n -t -T --file --host --port --username --format")
                    .pop();
            let name = option(arguments, "-d").or(option(arguments, "--dbname")).or(operand);
            let name = name.or(command.environment.get("PGDATABASE").map(String::as_str));
            let is_partial = arguments
                .iter()
                .any(|word| ["-t", "-T", "--table", "--exclude"].iter().any(|flag| word.starts_with(flag)));
            Subject::Database {
                storage: "postgresql",
                name: database(if is_partial { UNKNOWN } else { name.unwrap_or(UNKNOWN) }),
            }
        } else if let Some(arguments) = command.arguments_of(&["mysqldump", "mariadb-dump"]) {
            let named = |name: &&str| Subject::Database { storage: "mysql", name: database(name) };
            operands(arguments, "-h -u -P -r").first().map_or(Subject::Storage("mysql"), named)
        } else if let Some(folders) = archived(command) {
            Subject::Folders(
                folders.into_iter().map(PathBuf::from).filter(|path| path.is_absolute()).collect(),
            )
        } else {
            let takes_snapshot =
                |text: &str| ["raft/snapshot", "take_raft_snapshot"].iter().any(|call| text.contains(call));
            let is_foreign =
                command.foreign_script.as_ref().is_some_and(|script| takes_snapshot(&script.text));
            let is_other_job =
                command.words[1..].iter().any(|word| !word.contains('/') && is_other_job(word));
            return if (is_foreign || is_named_like_one(command.program())) && !is_other_job {
                Some(Subject::Named)
            } else {
                None
            };
        },
    )
}

/// The paths that an archiver reads.
fn archived(command: &Command) -> Option<Vec<&str>> {
    let arguments = &command.words[1..];
    let mut paths = operands(arguments, "--exclude -e");
    match (command.program(), arguments.first()?.as_str()) {
        ("tar", mode) if mode == "--create" || mode.contains('c') && !mode.starts_with("--") => Some(paths),
        ("restic" | "borg", _) if paths.contains(&"backup") || paths.contains(&"create") => Some(paths),
        ("rsync" | "rclone", _) => paths.pop().map(|_| paths),
        _ => None,
    }
}

/// The name of the database in a URL, in a list of keywords, or by itself.
pub(super) fn database(connection: &str) -> String {
    let name = match connection.split_once("://") {
        Some((_, rest)) => rest.rsplit('@').next().and_then(|rest| rest.split(['/', '?']).nth(1)),
        None if connection.contains('=') => {
            connection.split(' ').find_map(|pair| pair.strip_prefix("dbname="))
        }
        None => Some(connection),
    };
    name.unwrap_or(UNKNOWN).to_owned()
}

fn words(name: &str) -> impl Iterator<Item = &str> {
    name.split(|letter: char| !letter.is_ascii_alphabetic()).filter(|word| !word.is_empty())
}

fn is_other_job(name: &str) -> bool {
    words(name).any(|word| OTHER_JOBS.split(' ').any(|other| other == word))
}

pub(super) fn is_named_like_one(name: &str) -> bool {
    let name = name.to_ascii_lowercase();
    let is_plain = words(&name).all(|word| PLAIN_WORDS.split(' ').any(|plain| plain == word));
    ["backup", "snapshot", "dump"].iter().any(|word| name.contains(word))
        && !is_other_job(&name)
        && (is_plain || names_the_server(&name))
}

fn file<'c>(command: &'c Command, subject: &Subject) -> Option<&'c str> {
    let given = |keys: [&str; 2]| {
        keys.iter().find_map(|key| option(&command.words, key)).or(command.output.as_deref())
    };
    match (command.after(&["snapshot", "save"]), subject) {
        (Some(arguments), _) => {
            operands(arguments, "-address -ca-cert -token").pop().filter(|file| *file != "/dev/stdout")
        }
        (_, Subject::Database { .. }) => given(["-f", "--file"]),
        _ if command.program() == "curl" => given(["-o", "--output"]),
        _ => None,
    }
}

fn host(command: &Command, all: &[Command]) -> Option<String> {
    let finds_leader =
        all.iter().any(|other| ["leader", "is_self", "active=true"].iter().any(|word| other.mentions(word)));
    let url = command.words.iter().map(String::as_str).find(|word| word.starts_with("http"));
    let address = option(&command.words, "-address").or(url).or(command.variable("ADDR"));
    let pod = command.after(&["exec"]).and_then(|words| words.iter().find(|word| word.ends_with("-0")));
    if finds_leader { None } else { pod.cloned().or(address.map(|address| Address::of(address).host)) }
}
