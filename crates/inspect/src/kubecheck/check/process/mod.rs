//! The process of a server: its environment, and the configuration that it reads once its start command has
//! copied and edited the files. Nothing is run; what a command does that is not understood is unknown.

pub mod environment;
pub mod mounts;
mod sed;
pub mod shell;

use crate::kubecheck::installation::{Installation, Product};
use crate::kubecheck::resources::items;
use environment::{Environment, TEXT_MAX, is_hidden};
use mounts::{Content, File, absolute};
use sed::Sed;
use shell::Command;
use std::collections::BTreeMap;
use std::path::PathBuf;
use vaultquake_input::configcheck::listener_read_twice;
use vaultquake_input::shell::{file_name, is_shell};

/// They change no file that they name.
const ONLY_READ: [&str; 10] = ["[", "test", "grep", "ls", "chmod", "chown", "cat", "echo", "printf", "touch"];
/// The chart of Vault puts in the name of a zone here, on which no rule depends.
const ZONE_OPTION: &str = "autopilot_redundancy_zone";
/// Far more scripts than call each other at any start.
const SCRIPTS_MAX: usize = 8;

pub struct Process<'r> {
    installation: Installation<'r>,
    pub environment: Environment,
    /// In the order in which the server reads them.
    pub files: Vec<File>,
    /// The parts of the configuration that cannot be seen, such as "/a/b.hcl in the Secret c".
    pub unseen: Vec<String>,
    /// The paths after `-config` that lead to no file.
    pub missing: Vec<String>,
    /// The words that `sed` would replace by a variable, if that were set.
    pub unset_placeholders: Vec<String>,
    /// The files that the start command writes.
    pub written: BTreeMap<PathBuf, Content>,
    /// The words after `server`.
    pub arguments: Vec<String>,
    /// A file with a listener to which two `-config` lead.
    pub read_twice: Option<PathBuf>,
    pub is_dev: bool,
    /// Whether the start command does something that is not understood, such as making a folder.
    pub does_more: bool,
    is_started: bool,
    scripts: usize,
}

impl<'r> Process<'r> {
    /// The process of the pod with this index.
    pub fn new(installation: &Installation<'r>, index: usize) -> Self {
        let container = installation.container;
        let environment = Environment::new(installation, container, index);
        let mut words: Vec<String> =
            container.command.clone().unwrap_or_else(|| vec!["docker-entrypoint.sh".into()]);
        words.extend(items(&container.args).iter().cloned());
        // The default command of the official images.
        if container.command.is_none() && words.len() == 1 && has_official_image(installation) {
            words.extend(["server".into(), "-dev".into()]);
        }
        words.iter_mut().for_each(|word| *word = environment.expand(word));
        let mut process = Self {
            installation: *installation,
            environment,
            files: Vec::new(),
            unseen: Vec::new(),
            missing: Vec::new(),
            unset_placeholders: Vec::new(),
            written: BTreeMap::new(),
            arguments: Vec::new(),
            read_twice: None,
            is_dev: false,
            does_more: false,
            is_started: false,
            scripts: 0,
        };
        process.run(&words, true);
        if !process.is_started {
            process.unseen.push("the files of a start command that is not understood".to_owned());
        }
        process
    }

    /// A variable of the server, such as `API_ADDR`. OpenBao also reads those of Vault.
    pub fn variable(&self, name: &str) -> Option<&str> {
        self.prefixes().iter().find_map(|prefix| self.environment.get(&format!("{prefix}{name}")))
    }

    pub fn prefixes(&self) -> &'static [&'static str] {
        match self.installation.product {
            Product::Vault => &["VAULT_"],
            Product::OpenBao => &["BAO_", "VAULT_"],
        }
    }

    pub fn content(&self, path: &str) -> Content {
        match self.written.get(&absolute(&self.installation, path)) {
            Some(content) => content.clone(),
            None if is_hidden(path) => Content::Hidden("a place that the start command computes".to_owned()),
            None => mounts::content(&self.installation, path),
        }
    }

    /// Whether there is no such file for certain. An image of one's own may have any.
    pub fn lacks(&self, path: &str) -> bool {
        let is_official = has_official_image(&self.installation);
        let folder = absolute(&self.installation, path);
        let is_of_system =
            ["/etc/ssl", "/etc/pki", "/var/run", "/run"].iter().any(|it| folder.starts_with(it));
        // Webhooks add volumes to pods whose annotations request it.
        let annotations =
            self.installation.spec.template.metadata.iter().flat_map(|it| it.annotations.iter().flatten());
        let is_injected = annotations.into_iter().any(|(key, _)| key.contains("inject"));
        let mut mounts = items(&self.installation.container.volume_mounts).iter();
        let has_mount =
            mounts.any(|mount| absolute(&self.installation, &mount.mount_path).starts_with(&folder));
        match self.content(path) {
            Content::Missing => true,
            Content::InImage => is_official && !(has_mount || is_of_system || is_injected || self.does_more),
            _ => false,
        }
    }

    fn script(&mut self, script: &str) {
        self.scripts += 1;
        let commands = if self.scripts <= SCRIPTS_MAX { shell::commands(script) } else { None };
        // `holds` is the result of the command before, if it is known.
        let mut depth = 0_usize;
        let mut holds = None;
        for command in commands.iter().flatten() {
            let mut words = self.environment.arguments(&command.words);
            while let Some(keyword) = words.first().map(String::as_str) {
                match keyword {
                    "if" | "while" | "until" | "for" | "case" => depth += 1,
                    "fi" | "done" | "esac" => depth = depth.saturating_sub(1),
                    "then" | "else" | "elif" | "do" | "!" | "{" | "}" | "exec" | "export" | "env" => {}
                    other => match other.split_once('=').filter(|(name, _)| !name.contains(['-', '/'])) {
                        Some((name, value)) if depth == 0 => self.environment.set(name, value.to_owned()),
                        Some((name, _)) => self.environment.set(name, format!("${{{name}}}")),
                        None => break,
                    },
                }
                words.remove(0);
            }
            let runs = match command.joined_by {
                Some("&&") => holds,
                Some("||") => holds.map(|holds: bool| !holds),
                _ => Some(true),
            };
            if runs == Some(false) {
                let skipped = Sed::parse(&words).into_iter().flat_map(|sed| sed.substitutions);
                self.unset_placeholders.extend(skipped.map(|(placeholder, ..)| placeholder.to_owned()));
                continue;
            }
            let is_certain = depth == 0 && runs.is_some();
            self.run(&words, is_certain);
            self.write_output(command, &words, is_certain);
            holds = match words.iter().map(String::as_str).collect::<Vec<_>>()[..] {
                ["[" | "test", "-n", value, ..] => Some(!value.is_empty()),
                ["[" | "test" | "grep", ..] => None,
                _ => runs,
            };
        }
    }

    fn run(&mut self, words: &[String], is_certain: bool) {
        if self.is_started {
            return;
        }
        let Some(program) = words.first().map(|path| file_name(path)) else {
            return;
        };
        let is_server = |pair: &[String]| {
            matches!(file_name(&pair[0]), "vault" | "bao" | "docker-entrypoint.sh") && pair[1] == "server"
        };
        let paths: Vec<&String> = words[1..].iter().filter(|word| !word.starts_with('-')).collect();
        let script = if is_shell(program) { paths.first().copied() } else { words.first() };
        if let Some(at) = words.windows(2).position(is_server) {
            self.start(&words[at + 2..], words[at].ends_with(".sh"));
        } else if let Some(script) = shell::script_of(words) {
            self.script(script);
        } else if let Some(Content::File(file)) = script.map(|path| self.content(path)) {
            self.script(&file.text);
        } else if let ("cp" | "mv", [from, to], true) = (program, &paths[..], is_certain) {
            self.write(to, self.content(from));
        } else if is_certain && let Some(sed) = Sed::parse(words) {
            if sed.is_in_place {
                self.write(sed.path, self.edited(&sed));
            }
        } else if !ONLY_READ.contains(&program)
            && !matches!(program, "exit" | "set" | "sleep")
            && !words.iter().any(|word| word.contains(ZONE_OPTION))
        {
            self.does_more = true;
            let known = paths
                .into_iter()
                .filter(|path| self.written.contains_key(&absolute(&self.installation, path)));
            for path in known.collect::<Vec<_>>() {
                self.write(path, Content::Hidden(format!("the state in which `{program}` leaves it")));
            }
        }
    }

    fn edited(&self, sed: &Sed) -> Content {
        let mut content = self.content(sed.path);
        if let Content::File(file) = &mut content {
            sed.apply(&mut file.text);
        }
        content
    }

    fn write_output(&mut self, command: &Command, words: &[String], is_certain: bool) {
        let path = self.environment.arguments(command.output.as_slice()).pop();
        let Some(path) = path.filter(|path| !path.starts_with("/dev/") && !self.is_started) else { return };
        let of_script = |text: String| {
            let object = self.installation.name().to_owned();
            let key = file_name(&path).to_owned();
            Content::File(File { kind: "StatefulSet", object, key, text })
        };
        let is_followed = is_certain && command.joined_by != Some("|");
        let call = if is_followed { words.split_first() } else { None };
        let added = match call {
            Some((program, paths)) if program == "cat" => {
                paths.iter().map(|path| self.content(path)).collect()
            }
            Some((program, [text])) if program == "echo" && !is_hidden(text) => {
                vec![of_script(format!("\n{text}"))]
            }
            Some(_) => vec![Sed::parse(words).map_or(Content::InImage, |sed| self.edited(&sed))],
            None => vec![Content::InImage],
        };
        let mut parts = command.appends.then(|| self.content(&path)).into_iter().chain(added);
        let joined = parts.next().and_then(|first| {
            parts.try_fold(first, |all, part| match (all, part) {
                (Content::File(all), Content::File(part)) if all.text.len() < TEXT_MAX => {
                    Some(Content::File(File { text: all.text + &part.text, ..all }))
                }
                _ => None,
            })
        });
        let joined = joined.filter(|content| matches!(content, Content::File(_)));
        self.write(
            &path,
            joined.unwrap_or_else(|| Content::Hidden("the output of the start command".to_owned())),
        );
    }

    fn write(&mut self, path: &str, content: Content) {
        let content = match content {
            Content::InImage => Content::Hidden("the image".to_owned()),
            other => other,
        };
        self.written.insert(absolute(&self.installation, path), content);
    }

    /// Given `server` as its first word, the entry point of the official images adds a folder and a file of
    /// its own.
    fn start(&mut self, arguments: &[String], by_entry_point: bool) {
        self.is_started = true;
        self.arguments = arguments.to_vec();
        let mut paths = Vec::new();
        let folder = format!("/{}/config", self.installation.product.name());
        if by_entry_point {
            paths.extend(mounts::mounted(&self.installation, &folder).map(|_| folder.clone()));
            let mounts =
                items(&self.installation.container.volume_mounts).iter().map(|it| it.mount_path.clone());
            paths.extend(mounts.filter(|path| path.strip_prefix(&folder).is_some_and(|rest| rest.len() > 1)));
            match self.variable("LOCAL_CONFIG").map(str::to_owned) {
                Some(text) if text.starts_with("${") => {
                    self.unseen.push("the variable LOCAL_CONFIG".to_owned())
                }
                Some(text) => {
                    let object = self.installation.name().to_owned();
                    let key = "local.json".to_owned();
                    self.files.push(File { kind: "StatefulSet", object, key, text });
                }
                None => {}
            }
        }
        let implied = paths.len();
        let mut arguments = arguments.iter();
        while let Some(argument) = arguments.next() {
            let flag = argument.trim_start_matches('-');
            match flag.split_once('=').unwrap_or((flag, "")) {
                ("config", "") => paths.extend(arguments.next().cloned()),
                ("config", path) => paths.push(path.to_owned()),
                ("dev" | "dev-tls", "" | "true") => self.is_dev = true,
                _ if argument.starts_with("${") => {
                    self.unseen.push("arguments that the start command computes".to_owned())
                }
                _ => {}
            }
        }
        let mut named = paths[implied..].to_vec();
        if by_entry_point && has_official_image(&self.installation) {
            named.push(folder);
        }
        self.read_twice = self.find_read_twice(&named);
        for path in paths {
            match self.content(&path) {
                _ if self.lacks(&path) => self.missing.push(path),
                Content::File(file) => self.read(file),
                Content::Folder(files) => {
                    let is_read =
                        |path: &PathBuf| path.extension().is_some_and(|it| it == "hcl" || it == "json");
                    files.into_iter().filter(|(path, _)| is_read(path)).for_each(|(_, file)| self.read(file));
                }
                Content::Hidden(location) => self.unseen.push(format!("{path} in {location}")),
                Content::Missing | Content::InImage => {
                    self.unseen.push(format!("{path}, which is on no volume"))
                }
            }
        }
    }

    fn find_read_twice(&self, paths: &[String]) -> Option<PathBuf> {
        let arguments: Vec<_> = paths.iter().map(|path| absolute(&self.installation, path)).collect();
        let files_at = |path: &PathBuf| match self.content(&path.to_string_lossy()) {
            Content::File(file) => vec![(path.clone(), file)],
            Content::Folder(files) => {
                files.into_iter().map(|(inner, file)| (path.join(inner), file)).collect()
            }
            _ => Vec::new(),
        };
        let (path, _) = arguments.iter().flat_map(files_at).find(|(path, file)| {
            listener_read_twice(self.installation.product, &arguments, path, &file.text).is_some()
        })?;
        Some(path)
    }

    fn read(&mut self, file: File) {
        let is_same =
            |read: &File| read.object == file.object && read.key == file.key && read.text == file.text;
        if !self.files.iter().any(is_same) {
            self.files.push(file);
        }
    }
}

fn has_official_image(installation: &Installation) -> bool {
    let image = installation.image().split('@').next().unwrap_or_default();
    let repository = image.rsplit_once(':').map_or(image, |(name, _)| name);
    let names = ["hashicorp/vault", "hashicorp/vault-enterprise", "openbao/openbao", "openbao/openbao-ubi"];
    repository == "vault" || names.iter().any(|name| repository.ends_with(name))
}
