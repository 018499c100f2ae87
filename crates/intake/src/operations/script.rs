//! The commands of a shell script that enable audit devices, write roles, unseal, or take a snapshot.

use super::api_objects::{add_audit_device, add_role, note_token_ttl};
use super::backup::Job;
use super::calendar;
use crate::{Operations, Place, Placed, Source};
use std::collections::HashMap;

/// A longer value of a variable is no path or address, and is not put in.
const VALUE_MAX: usize = 256;
const COPIERS: [&str; 14] = [
    "aws", "s3cmd", "gsutil", "gcloud", "az", "azcopy", "rclone", "rsync", "scp", "sftp", "restic", "borg",
    "mc", "ssh",
];

struct Command {
    /// Without quotes, and with the values of the variables that the script sets.
    words: Vec<String>,
    place: Place,
}

impl Command {
    /// The arguments of a command such as `audit enable`.
    fn after(&self, first: &str, second: &str) -> Option<&[String]> {
        let index = self.words.windows(2).position(|pair| pair[0].ends_with(first) && pair[1] == second)?;
        let is_printed = self.words.first().is_some_and(|word| word == "echo" || word == "printf")
            && !self.words[..index].iter().any(|word| word == "|" || word == "&&");
        let arguments = &self.words[index + 2..];
        let is_end = |word: &String| word.starts_with(['|', '&', ';', '>']) || word.starts_with("2>");
        arguments.split(is_end).next().filter(|_| !is_printed)
    }
}

fn option<'w>(words: &'w [String], key: &str) -> Option<&'w str> {
    words.iter().rev().find_map(|word| word.strip_prefix(key)?.strip_prefix('='))
}

struct Script {
    commands: Vec<Command>,
    variables: HashMap<String, String>,
}

pub(super) fn read(source: &Source, operations: &mut Operations) -> Option<&'static str> {
    let telling = ["audit enable", "/role/", "unseal", "snap", "pg_dump", "backup"];
    if !telling.iter().any(|word| source.text.contains(word)) {
        return None;
    }
    let script = Script::parse(source);
    let mut taken = script.backup(operations);
    for command in &script.commands {
        let found = audit_device(command, operations).or_else(|| written(command, operations));
        taken = taken.or(found);
    }
    let unseals = script.unseals(source).map(|place| {
        operations.unseals_by_script = Some(place);
        "script that unseals"
    });
    taken.or(unseals)
}

fn audit_device(command: &Command, operations: &mut Operations) -> Option<&'static str> {
    let arguments = command.after("audit", "enable")?;
    let is_type = |word: &&String| matches!(word.as_str(), "file" | "socket" | "syslog");
    // An earlier one is the value of `-path`.
    let kind = arguments.iter().rfind(is_type)?;
    add_audit_device(
        kind,
        option(arguments, "file_path").or(option(arguments, "path")),
        command.place.clone(),
        operations,
    )
}

fn written(command: &Command, operations: &mut Operations) -> Option<&'static str> {
    let arguments = command.after("", "write")?;
    let path = arguments.iter().find(|word| word.contains('/') && !word.starts_with('-'))?;
    match path.trim_start_matches('/').split('/').collect::<Vec<_>>()[..] {
        ["auth", mount, "role", name]
            if mount.contains("approle") || option(arguments, "secret_id_ttl").is_some() =>
        {
            Some(add_role(name, |key| option(arguments, key), command.place.clone(), operations))
        }
        ["auth", _, "role", _] => {
            note_token_ttl(|key| option(arguments, key), command.place.clone(), operations)
        }
        ["sys", "storage", "raft", "snapshot-auto", "config", _] => {
            let interval = calendar::duration(option(arguments, "interval")?)?;
            Some(Job::OfStore.record(interval, command.place.clone(), operations))
        }
        _ => None,
    }
}

impl Script {
    fn parse(source: &Source) -> Self {
        let mut script = Self { commands: Vec::new(), variables: HashMap::new() };
        let mut open: Option<Command> = None;
        for (index, line) in source.text.lines().enumerate() {
            let mut command =
                open.take().unwrap_or_else(|| Command { words: Vec::new(), place: source.place(index + 1) });
            let line = line.trim_end();
            let words =
                line.trim_end_matches('\\').split_whitespace().take_while(|word| !word.starts_with('#'));
            for word in words {
                let bare = script.expand(word.trim_end_matches(';')).replace(['"', '\''], "");
                if let Some((name, value)) =
                    bare.split_once('=').filter(|(_, value)| value.len() <= VALUE_MAX)
                {
                    script.variables.insert(name.to_owned(), value.to_owned());
                }
                command.words.push(bare);
                command.words.extend(word.ends_with(';').then(|| ";".to_owned()));
            }
            if line.ends_with('\\') { open = Some(command) } else { script.commands.push(command) }
        }
        script.commands.extend(open);
        script
    }

    /// Puts in `$NAME`, `${NAME}` and `${NAME:-default}`, and leaves what it does not know.
    fn expand(&self, word: &str) -> String {
        let mut parts = word.split('$');
        let mut text = parts.next().unwrap_or_default().to_owned();
        for part in parts {
            let end = part.find(|c: char| !c.is_ascii_alphanumeric() && c != '_').unwrap_or(part.len());
            let (name, rest) =
                part.strip_prefix('{').and_then(|it| it.split_once('}')).unwrap_or(part.split_at(end));
            let (name, default) = name.split_once(":-").map_or((name, None), |(name, it)| (name, Some(it)));
            match self.variables.get(name).map(String::as_str).or(default) {
                Some(value) => text.extend([value, rest]),
                None => text.extend(["$", part]),
            }
        }
        text
    }

    fn has(&self, is_it: impl Fn(&str) -> bool) -> bool {
        self.commands.iter().flat_map(|command| &command.words).any(|word| is_it(word))
    }

    /// A script that asks a person for the shares does not count, nor one that unseals as a step of a set-up.
    fn unseals(&self, source: &Source) -> Option<Place> {
        let has_pair =
            |first: &str, second: &str| self.commands.iter().any(|it| it.after(first, second).is_some());
        let repeats = has_pair("while", "true") || has_pair("while", ":") || has_pair("while", "sleep");
        let asks = ["-s", "-p", "-sp", "-rs", "-rsp", "-srp"].iter().any(|flag| has_pair("read", flag));
        let initialises = has_pair("operator", "init") || self.has(|word| word.ends_with("sys/init"));
        let unseals = |command: &&Command| {
            let shares = command.after("operator", "unseal");
            shares.is_some_and(|words| words.iter().any(|word| !word.starts_with('-')))
                || command.words.iter().any(|word| word.ends_with("v1/sys/unseal"))
        };
        let command = self.commands.iter().find(unseals)?;
        let is_its_job =
            source.file.file_name().is_some_and(|name| name.to_string_lossy().contains("unseal"));
        (!asks && (repeats || is_its_job && !initialises)).then(|| command.place.clone())
    }

    fn backup(&self, operations: &mut Operations) -> Option<&'static str> {
        let copies = self.has(|word| COPIERS.contains(&word.rsplit('/').next().unwrap_or(word)));
        let notes = &mut operations.notes;
        notes.copies_backups |= copies && self.has(|word| word.contains("snap") || word.contains("backup"));
        let saved =
            self.commands.iter().find_map(|command| Some((command, command.after("snapshot", "save")?)));
        let Some((command, arguments)) = saved else {
            let dump =
                self.commands.iter().find(|it| it.words.iter().any(|word| word.ends_with("pg_dump")))?;
            let after_flag = dump.words.windows(2).find(|pair| pair[0] == "-f" || pair[0] == ">");
            let file = option(&dump.words, "--file").or(after_flag.map(|pair| pair[1].as_str()));
            notes
                .backup_files
                .extend(file.map(|file| Placed { value: file.into(), place: dump.place.clone() }));
            return Some("backup job");
        };
        let place = || command.place.clone();
        let finds_leader =
            self.has(|word| ["leader", "is_self", "active=true"].iter().any(|it| word.contains(it)));
        let variable = ["VAULT_ADDR", "BAO_ADDR"].iter().find_map(|name| self.variables.get(*name));
        let address = option(&command.words, "-address").or(variable.map(String::as_str));
        let host = address.and_then(|address| address.split_once("://")?.1.split([':', '/']).next());
        let pod = command.words.iter().skip_while(|word| *word != "exec").find(|word| word.ends_with("-0"));
        let host = pod.map(String::as_str).or(host).filter(|_| !finds_leader);
        notes.backup_hosts.extend(host.map(|host| Placed { value: host.to_owned(), place: place() }));

        let Some(file) = arguments.iter().find(|word| !word.starts_with('-')) else {
            return Some("backup job");
        };
        let is_moved = self.has(|word| matches!(word, "mv" | "cp"));
        let is_dated = self.has(|word| word.contains("(date") || word.contains("`date"));
        if !file.contains(['$', '`', '%', '{']) && !is_dated && !is_moved && !copies {
            notes.overwritten_backup = Some(place());
        }
        notes.backup_files.extend((!is_moved).then(|| Placed { value: file.into(), place: place() }));
        Some("backup job")
    }
}
