//! What a job does with the file of a backup after it has written it.

use crate::intake::shell::{Certainty, Command, OUTPUT, UNKNOWN, file_name, operands};
use std::path::{Path, PathBuf};

const COPIERS: [&str; 14] = [
    "aws", "s3cmd", "gsutil", "gcloud", "az", "azcopy", "rclone", "rsync", "scp", "sftp", "restic", "borg",
    "mc", "ssh",
];

pub(super) enum Fate {
    Kept(PathBuf),
    /// A command may copy it to another place.
    PassedOn,
    /// Before any command has copied it.
    Deleted,
}

/// The fate of the file which a command writes, among all the commands of its run.
pub(super) fn fate(file: &str, command: &Command, all: &[Command]) -> Fate {
    let mut file = file.to_owned();
    for later in command.later(all) {
        match (later.program(), &operands(&later.words[1..], "")[..]) {
            ("mv", [from, to]) if *from == file && Path::new(from).with_extension("") == Path::new(to) => {
                file = to.to_string()
            }
            // The target may be a folder.
            ("mv", [from, to]) if *from == file && to.starts_with('/') => file = format!("{to}/{UNKNOWN}"),
            _ if passes_on(later, &file) => return Fate::PassedOn,
            _ if later.certainty == Certainty::Sure && deletes(later, &file) => return Fate::Deleted,
            _ => {}
        }
    }
    let is_temporary = all.iter().any(|other| match other.program() {
        "mktemp" => file.starts_with(OUTPUT),
        "trap" => other.mentions("rm ") && other.mentions(&file) && other.has_any(&["EXIT", "0"]),
        _ => false,
    });
    if is_temporary { Fate::Deleted } else { Fate::Kept(file.into()) }
}

/// Whether a command copies files to another machine.
pub(super) fn copies(command: &Command) -> bool {
    let is_of_cloud = matches!(command.program(), "aws" | "gcloud" | "az");
    COPIERS.contains(&command.program())
        && !command.has_any(&["ls", "--dryrun", "--dry-run"])
        && (!is_of_cloud
            || command.has_any(&["cp", "mv", "sync", "rsync", "put-object", "upload", "upload-batch"]))
}

fn passes_on(command: &Command, file: &str) -> bool {
    let names_output = command.output.is_some() || command.has_any(&["-o", "-out", "--output"]);
    match command.program() {
        "mv" | "cp" | "tar" => true,
        "curl" => ["PUT", "-T", "--upload-file"].iter().any(|word| command.mentions(word)),
        "install" | "zip" | "oci" | "s5cmd" | "b2" | "swift" | "smbclient" | "lftp" => command.mentions(file),
        "gpg" | "age" | "openssl" | "kopia" | "duplicity" => true,
        "gzip" | "xz" | "zstd" | "bzip2" => names_output,
        // A name with an ending is that of a script which was not followed.
        program => program.contains('.') || copies(command) || command.is_remote(),
    }
}

fn deletes(command: &Command, file: &str) -> bool {
    let fits = |pattern: &str, text: &str| {
        pattern
            .split_once('*')
            .is_some_and(|(start, end)| text.starts_with(start) && text.ends_with(end.trim_end_matches('*')))
    };
    let holds = |path: &str| {
        path == file || path.starts_with('/') && (Path::new(file).starts_with(path) || fits(path, file))
    };
    let arguments = command.words[1..].iter().map(String::as_str);
    let mut arguments: Vec<_> = arguments.filter(|word| !matches!(*word, "-type" | "f")).collect();
    // A new file is younger than any age.
    let is_younger = |test: &[&str]| {
        matches!(test[0], "-mtime" | "-mmin" | "-ctime" | "-cmin") && test[1].starts_with('-')
    };
    if let Some(at) = arguments.windows(2).position(is_younger) {
        arguments.drain(at..at + 2);
    }
    match (command.program(), &arguments[..]) {
        ("rm", paths) => paths.iter().copied().any(holds),
        ("find", [folder, "-delete"]) => holds(folder),
        ("find", [folder, "-name", name, "-delete"]) => holds(folder) && fits(name, file_name(file)),
        _ => false,
    }
}
