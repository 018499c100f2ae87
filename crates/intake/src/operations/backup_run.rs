//! What the other commands of a job mean for its backup: where it goes, what encrypts it, and how long it is kept.

use super::backup_file::copies;
use crate::operation_notes::Upload;
use crate::shell::{Certainty, Command, file_name, has_gap, option};
use crate::{Code, Fact, Finding, Harm, Placed};
use std::path::Path;

const ENCRYPTERS: [&str; 8] = ["gpg", "age", "openssl", "sops", "restic", "borg", "kopia", "duplicity"];
const LOCAL_PROGRAMS: &str = "vault bao cp mv rm ln ls find xargs mkdir chmod chown touch sync stat du date \
                              sort head tail awk cut wc cat jq grep gzip xz zstd tar gpg age sha256sum \
                              logger set umask trap sleep";
/// A deletion on a Friday is noticed later than this.
const BRIEF_DAYS: u32 = 3;

/// The bucket and the object of the last address in a command.
fn object(command: &Command) -> Option<(&str, &str)> {
    let words = &command.words;
    let url = words.iter().rev().find_map(|word| word.strip_prefix("s3://").or(word.strip_prefix("gs://")));
    url.map(|url| url.split_once('/').unwrap_or((url, "")))
        .or(option(words, "--bucket").zip(option(words, "--key")))
        .or(option(words, "--account-name").zip(option(words, "--name")))
}

/// `file` is what the command `save` has written.
pub(super) fn upload(file: Option<&str>, save: &Command, all: &[Command]) -> Option<Placed<Upload>> {
    let is_remote = |command: &Command| command.program() != "rsync" || command.mentions(":");
    let sends = |command: &&Command| {
        copies(command) && is_remote(command) && !command.has_any(&["rm", "stat", "alias", "login", "forget"])
    };
    let uploads = Vec::from_iter(save.later(all).iter().filter(sends));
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
    let value = Upload {
        doubt: (!is_certain).then_some("the files do not show what that command sends, or where it is kept"),
        bucket: object(first).map(|(bucket, _)| bucket.to_owned()).filter(|bucket| !has_gap(bucket)),
        overwrites: uploads.iter().all(has_fixed_name),
        stays_in_cluster: endpoint.is_some_and(|url| url.contains(".svc"))
            || all.iter().any(|command| copies(command) && command.mentions(".svc")),
        is_only: uploads.iter().all(|other| object(other).unzip().0 == object(first).unzip().0),
    };
    Some(Placed { value, place: first.place.clone() })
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

pub(super) fn opens(save: &Command, all: &[Command]) -> Fact<bool> {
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
    let is_known = |own: &Command| {
        is_local(own) || matches!(own.program(), "aws" | "gsutil" | "gcloud" | "az" | "curl" | "scp")
    };
    match all.iter().find(fetches_key) {
        Some(command) => Fact::Read(false, command.place.clone()),
        None if is_encrypted || !save.later(all).iter().all(is_known) => Fact::Unknown,
        None => Fact::Read(true, save.place.clone()),
    }
}

pub(super) fn findings(save: &Command, all: &[Command]) -> Vec<Finding> {
    let logs_in = all.iter().any(|command| command.has_any(&["login"]) && !command.mentions("-token-only"));
    let lacks_token = save.lacks_exported_token && !logs_in && matches!(save.program(), "vault" | "bao");
    let unexported = lacks_token.then(|| {
        let what =
            "The backup job sets a token without exporting it, so the command of the snapshot lacks it.";
        Finding::of_harm(Code::BackupLosesAccess, Harm::LosesData, what)
            .at([save.place.clone()])
            .advising("Add `export` for the variable, and run the job once.")
    });
    let is_copied = all.iter().any(copies);
    let pruning = all.iter().filter(|_| !is_copied).find_map(|command| {
        let days: u32 = option(&command.words, "-mtime")?.strip_prefix('+')?.parse().ok()?;
        let deletes =
            command.has_any(&["-delete", "rm"]) && command.words.iter().any(|own| own.ends_with(".snap"));
        deletes.then(|| Placed { value: days.saturating_add(1), place: command.place.clone() })
    });
    unexported
        .into_iter()
        .chain(unchecked(save, all))
        .chain(pruning.as_ref().and_then(kept_briefly))
        .collect()
}

/// `curl` succeeds whatever the status is, unless it is told otherwise.
fn unchecked(save: &Command, all: &[Command]) -> Option<Finding> {
    let reads_status = |word: &String| match word.strip_prefix("--") {
        Some(name) => name.starts_with("fail") || name == "write-out",
        None => word.starts_with('-') && word.contains(['f', 'w']),
    };
    let is_checked = save.words.iter().any(reads_status)
        || save
            .later(all)
            .iter()
            .any(|own| own.has_any(&["inspect", "tar", "gzip", "gunzip", "stat", "wc", "file"]));
    (save.program() == "curl" && !is_checked).then(|| {
        let what = "The backup job does not check the server's response, so it keeps an error or a redirect \
                    as a snapshot, and succeeds.";
        Finding::of_harm(Code::BackupUnchecked, Harm::LosesData, what)
            .at([save.place.clone()])
            .advising("Use `operator raft snapshot save`, which checks what it has received.")
    })
}

pub(super) fn kept_briefly(days: &Placed<u32>) -> Option<Finding> {
    let what = format!(
        "Backups are deleted after {}, so damage that is noticed later cannot be undone.",
        vaultquake_model::counted(days.value.into(), "day")
    );
    let finding = Finding::of_harm(Code::BackupKeptBriefly, Harm::LessReserve, what).at([days.place.clone()]);
    (days.value <= BRIEF_DAYS).then(|| finding.advising("Keep one backup of each day for several weeks."))
}
