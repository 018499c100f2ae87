//! What the other commands of a job mean for its backup: where it goes, what encrypts it, and how long it is
//! kept.

use super::backup_file::copies;
use crate::intake::Located;
use crate::intake::operation_notes::Upload;
use crate::intake::shell::{Certainty, Command, UNKNOWN, file_name, has_gap, option};
use crate::rules::details::JobFlaws;
use std::path::Path;
use vaultquake_input::shell::DATE;

const ENCRYPTERS: [&str; 8] = ["gpg", "age", "openssl", "sops", "restic", "borg", "kopia", "duplicity"];
const LOCAL_PROGRAMS: &str = "vault bao cp mv rm ln ls find xargs mkdir chmod chown touch sync stat du date \
                              sort head tail awk cut wc cat jq grep gzip xz zstd tar gpg age sha256sum \
                              logger set umask trap sleep";

/// The bucket and the object of the last address in a command.
fn object(command: &Command) -> Option<(&str, &str)> {
    let words = &command.words;
    let url = words.iter().rev().find_map(|word| word.strip_prefix("s3://").or(word.strip_prefix("gs://")));
    url.map(|url| url.split_once('/').unwrap_or((url, "")))
        .or(option(words, "--bucket").zip(option(words, "--key")))
        .or(option(words, "--account-name").zip(option(words, "--name")))
}

/// `file` is what the command `save` has written.
pub(super) fn upload(file: Option<&str>, save: &Command, all: &[Command]) -> Option<Located<Upload>> {
    let is_remote = |command: &Command| command.program() != "rsync" || command.mentions(":");
    let sends = |command: &&Command| {
        copies(command) && is_remote(command) && !command.has_any(&["rm", "stat", "alias", "login", "forget"])
    };
    let uploads: Vec<_> = save.later(all).iter().filter(sends).collect();
    let first = uploads.iter().find(|command| command.certainty != Certainty::Doubtful)?;
    let has_fixed_name = |command: &&Command| {
        object(command).is_some_and(|(_, name)| {
            let is_folder =
                !file_name(name).contains('.') || command.has_any(&["sync", "rsync", "--recursive"]);
            !has_gap(name)
                && (!is_folder || file.is_some_and(|file| !has_gap(file) && command.has_any(&[file])))
        })
    };
    let of_environment = first.environment.iter().find(|(name, _)| name.starts_with("AWS_ENDPOINT"));
    let endpoint = option(&first.words, "--endpoint-url").or(of_environment.map(|(_, url)| url.as_str()));
    let is_source =
        |word: &String| file.is_some_and(|file| word.starts_with(file) || Path::new(file).starts_with(word));
    let is_certain = object(first).is_some()
        && matches!(first.program(), "aws" | "gsutil" | "gcloud" | "az")
        && endpoint.is_none()
        && first.words.iter().any(is_source);
    let name_of_object = |command: &&Command| match object(command) {
        Some((_, folder))
            if folder.is_empty() || folder.ends_with('/') || command.has_any(&["sync", "rsync"]) =>
        {
            Path::new(folder).join(file.map_or(UNKNOWN, file_name)).display().to_string()
        }
        // An unknown name may have folders.
        Some((_, name)) if has_gap(&file_name(name).replace(DATE, "")) => format!("{name}/"),
        other => other.map_or(UNKNOWN, |(_, name)| name).to_owned(),
    };
    let value = Upload {
        objects: uploads.iter().map(name_of_object).collect(),
        uncertainty: if is_certain {
            None
        } else {
            Some("the files do not show what that command sends, or where it is kept")
        },
        bucket: object(first).map(|(bucket, _)| bucket.to_owned()).filter(|bucket| !has_gap(bucket)),
        overwrites: uploads.iter().all(has_fixed_name),
        stays_in_cluster: endpoint.is_some_and(|url| url.contains(".svc"))
            || all.iter().any(|command| copies(command) && command.mentions(".svc")),
        is_only: uploads.iter().all(|other| object(other).unzip().0 == object(first).unzip().0),
    };
    Some(Located { value, location: first.location.clone() })
}

fn is_local(command: &Command) -> bool {
    let runs_another = command.has_any(&["xargs", "-exec"]) && !command.has_any(&["rm"]);
    LOCAL_PROGRAMS.split_whitespace().any(|program| program == command.program()) && !runs_another
}

pub(super) fn sends_nothing(save: &Command, all: &[Command]) -> bool {
    let uses_mount =
        |command: &Command| ["/mnt/", "/media/", "/net/"].iter().any(|folder| command.mentions(folder));
    !uses_mount(save) && save.later(all).iter().all(|command| is_local(command) && !uses_mount(command))
}

pub(super) fn opens(save: &Command, all: &[Command]) -> Option<Located<bool>> {
    let encrypts =
        |command: &&Command| ENCRYPTERS.contains(&command.program()) && !command.has_any(&["dgst"]);
    let is_encrypted = save.later(all).iter().any(|command| encrypts(&command));
    let fetches_key = |command: &&Command| {
        let is_passphrase =
            ["passphrase", "encryption", "restic", "gpg"].iter().any(|word| command.mentions(word));
        let is_of_cluster = command.arguments_of(&["vault", "bao"]).is_some()
            && command.variable("ADDR") == save.variable("ADDR")
            && option(&command.words, "-address") == option(&save.words, "-address");
        is_of_cluster
            && (command.mentions("/encrypt/")
                || command.mentions("/datakey/")
                || is_encrypted
                    && is_passphrase
                    && !command.mentions("pub")
                    && command.has_any(&["get", "read"]))
    };
    let is_known = |command: &Command| {
        is_local(command) || matches!(command.program(), "aws" | "gsutil" | "gcloud" | "az" | "curl" | "scp")
    };
    match all.iter().find(fetches_key) {
        Some(command) => Some(Located { value: false, location: command.location.clone() }),
        None if is_encrypted || !save.later(all).iter().all(is_known) => None,
        None => Some(Located { value: true, location: save.location.clone() }),
    }
}

pub(super) fn flaws(save: &Command, all: &[Command]) -> JobFlaws {
    let logs_in = all.iter().any(|command| command.has_any(&["login"]) && !command.mentions("-token-only"));
    let lacks_token = save.lacks_exported_token && !logs_in && matches!(save.program(), "vault" | "bao");
    let is_copied = all.iter().any(copies);
    let pruning = if !is_copied {
        all.iter().find_map(|command| {
            let days: u32 = option(&command.words, "-mtime")?.strip_prefix('+')?.parse().ok()?;
            let deletes = command.has_any(&["-delete", "rm"])
                && command.words.iter().any(|word| word.ends_with(".snap"));
            if deletes {
                Some(Located { value: days.saturating_add(1), location: command.location.clone() })
            } else {
                None
            }
        })
    } else {
        None
    };
    JobFlaws {
        unexported_token: if lacks_token { Some(save.location.clone()) } else { None },
        ignored_status: if ignores_status(save, all) { Some(save.location.clone()) } else { None },
        deletes_after_days: pruning,
        ..JobFlaws::default()
    }
}

/// `curl` succeeds whatever the status is, unless it is told otherwise.
fn ignores_status(save: &Command, all: &[Command]) -> bool {
    let reads_status = |word: &String| match word.strip_prefix("--") {
        Some(name) => name.starts_with("fail") || name == "write-out",
        None => word.starts_with('-') && word.contains(['f', 'w']),
    };
    let is_checked = save.words.iter().any(reads_status)
        || save
            .later(all)
            .iter()
            .any(|command| command.has_any(&["inspect", "tar", "gzip", "gunzip", "stat", "wc", "file"]));
    save.program() == "curl" && !is_checked
}
