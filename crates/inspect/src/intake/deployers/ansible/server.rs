//! The configuration that the server on one host reads.

use super::files::{names_server, unquoted};
use super::galaxy::MissingRole;
use super::modelled::changed_paths;
use super::product::is_server_container;
use super::task::{Module, Task, UNDECIDED};
use super::walk::Visit;
use super::written::{Disk, Written, may_configure_server};
use crate::intake::address::Address;
use crate::intake::release::mentions;
use crate::intake::server::{Node, ServerText, mentions_stanza, shape};
use crate::intake::template::GAP;
use crate::intake::template::jinja::{Evaluated, Truth};
use crate::intake::tree::file_name;
use crate::intake::{Fact, Facts, UnreadFile};
use std::collections::BTreeSet;
use std::path::Path;

pub struct AnsibleServer<'v> {
    pub host: &'v str,
    /// The task that configures the server.
    pub task: &'v Task<'v>,
    /// Whether the host has it.
    pub exists: Truth,
    pub texts: Vec<ServerText>,
    pub facts: Facts,
    pub variables: BTreeSet<String>,
    pub cluster_name: Option<String>,
    /// The names and addresses of its host, and those of the hosts that it joins.
    pub names: BTreeSet<String>,
    pub peers: BTreeSet<String>,
    pub unread: Vec<UnreadFile>,
    pub role: Option<MissingRole<'v>>,
    /// Whether a task runs it as a container.
    pub is_in_container: bool,
}

/// A file that has a part of a configuration.
struct Part<'d> {
    file: &'d Written<'d>,
    has_storage: bool,
    has_seal: bool,
}

impl<'v> AnsibleServer<'v> {
    pub fn on(host: &'v str, visit: &'v Visit<'v>) -> Option<Self> {
        Self::configured(host, visit).or_else(|| {
            let role = visit
                .tasks
                .iter()
                .filter(|task| task.module == Module::MissingRole)
                .find_map(MissingRole::of)?;
            let exists = if role.is_sure() { Truth::Yes } else { role.task.runs.min(Truth::Possible) };
            let server = Self::new(host, role.task, exists);
            let peers = literal(role.peers());
            Some(Self { facts: role.facts(), peers, unread: vec![role.unread()], role: Some(role), ..server })
        })
    }

    fn new(host: &'v str, task: &'v Task<'v>, exists: Truth) -> Self {
        let names = literal([host.to_owned(), Evaluated::of(&task.scope.get("ansible_host")).text()]);
        Self {
            host,
            task,
            exists,
            texts: Default::default(),
            facts: Default::default(),
            variables: Default::default(),
            cluster_name: Default::default(),
            names,
            peers: Default::default(),
            unread: Default::default(),
            role: Default::default(),
            is_in_container: false,
        }
    }

    fn configured(host: &'v str, visit: &'v Visit<'v>) -> Option<Self> {
        if !visit.tasks.iter().any(may_write_storage) {
            return None;
        }
        let mut disk = Disk::after(&visit.tasks, may_configure_server);
        let container = visit.tasks.iter().rfind(|task| is_server_container(task));
        disk.files.extend(container.and_then(local_configuration));
        let mut parts: Vec<_> = disk.files.iter().filter_map(Part::of).collect();
        let named = if container.is_some() { Vec::new() } else { named_by_units(&disk) };
        let is_named = |path: &str| {
            named.iter().any(|config| {
                [Some(Path::new(path)), Path::new(path).parent()].contains(&Some(Path::new(config)))
            })
        };
        let storages = parts.iter().rev().filter(|part| part.has_storage).map(|part| part.file);
        let main = storages.max_by_key(|file| (is_named(&file.path), file.exists))?;
        let is_certain_which = is_named(&main.path);
        let is_read = |path: &str| {
            let is_beside = container.is_some() || Path::new(path).parent() == Path::new(&main.path).parent();
            let has_ending = [".hcl", ".json", "\u{1}"].iter().any(|ending| path.ends_with(ending));
            path == main.path || has_ending && if is_certain_which { is_named(path) } else { is_beside }
        };
        parts.retain(|part| is_read(&part.file.path));
        parts.sort_by_key(|part| &part.file.path);
        let task = visit.tasks.iter().find(|task| std::ptr::eq(*task, main.task))?;
        let mut server = Self { is_in_container: container.is_some(), ..Self::new(host, task, main.exists) };

        let is_main = |part: &Part| std::ptr::eq(part.file, main);
        let is_settled = |part: &Part| {
            part.file.exists == Truth::Yes && (is_certain_which || is_main(part) && named.is_empty())
        };
        let mut has_seal = parts.iter().any(|part| part.has_seal && (is_main(part) || is_settled(part)));
        for part in &parts {
            let is_alternative =
                part.file.exists == Truth::Unlikely || part.has_storage || part.has_seal && has_seal;
            if is_main(part) || is_settled(part) || !is_alternative {
                has_seal |= part.has_seal;
                server.texts.extend(part.file.rendered.server_texts());
            }
        }
        let is_broken = |file: &&Written| Part::of(file).is_none() && file.rendered.is_open_about(|_| false);
        let broken = disk.files.iter().filter(is_broken).map(|file| (&file.path, file.task));
        let changes = disk.changes.iter().map(|(path, task)| (path, *task)).chain(broken);
        let hits = changes.filter(|(path, _)| is_read(path) && !path.ends_with(GAP));
        server.unread.extend(hits.map(|(_, task)| changed_by(task)));
        let later = visit.tasks.iter().skip_while(|earlier| !std::ptr::eq(*earlier, task));
        for command in later.filter(|task| task.module == Module::Command) {
            let folder = command.text(&["chdir"]);
            let is_hit = |path: &str| {
                !path.ends_with(GAP) && is_read(&Path::new(&folder).join(path).to_string_lossy())
            };
            if changed_paths(&command.text(&["cmd", "argv"])).any(is_hit) {
                server.unread.push(changed_by(command));
            }
        }
        server.texts[0].is_uncertain |= !server.unread.is_empty() || !parts.iter().all(is_settled);

        let is_whole = server.unread.is_empty();
        let uncertainty = |words: &[&str], has: fn(&Part) -> bool| {
            let matters = |line: &str| {
                line.split(|letter: char| !letter.is_alphanumeric() && letter != '_')
                    .any(|word| words.contains(&word))
            };
            let unsettled = parts.iter().find(|part| (has(part) || is_main(part)) && !is_settled(part));
            match unsettled.map(|part| part.file.exists) {
                _ if !is_whole => Some("another task changes the configuration"),
                Some(Truth::Yes) => Some("no unit shows that the server reads this file"),
                Some(_) => Some(UNDECIDED),
                None => {
                    if parts.iter().any(|part| part.file.rendered.is_open_about(matters)) {
                        Some("the files do not decide that part of the template")
                    } else {
                        None
                    }
                }
            }
        };
        server.read_texts(
            uncertainty(&["storage", "backend"], |part| part.has_storage),
            uncertainty(&["seal", "disabled"], |part| part.has_seal),
        );
        server.read_environment(&disk, container);
        Some(server)
    }

    fn read_texts(&mut self, storage_uncertainty: Option<&str>, seal_uncertainty: Option<&str>) {
        let Ok(node) = Node::read(self.texts.clone()) else { return };
        let seal = node.seal(self.texts[0].source.location(1));
        self.facts.seal = seal_uncertainty.into_iter().fold(seal, Fact::made_uncertain);
        self.facts.storage =
            storage_uncertainty.into_iter().fold(Some(node.storage.clone()).into(), Fact::made_uncertain);
        self.texts[0].is_uncertain |= storage_uncertainty.or(seal_uncertainty).is_some();
        self.cluster_name = node.option("cluster_name");
        self.names.extend(literal(["api_addr", "cluster_addr"].iter().filter_map(|key| node.option(key))));
        self.peers = literal(node.joins().into_iter().flat_map(|joins| joins.addresses));
    }

    fn read_environment(&mut self, disk: &Disk, container: Option<&Task>) {
        let of_files = disk.files.iter().map(|file| (file.source.text.clone(), file.task));
        let of_edits = disk.changes.iter().map(|(_, task)| (task.text(&["line", "block"]), *task));
        let of_container = container.map(|task| (task.text(&["env"]).replace([',', '}'], "\n"), task));
        for (text, task) in of_files.chain(of_edits).chain(of_container) {
            let found = mentions(&text);
            self.variables.extend(found.variables);
            if let Some((kind, _)) = found.seal
                && self.facts.seal.value().is_some_and(|seal| seal == "shamir")
            {
                self.facts.seal = Fact::guessed(
                    kind.to_owned(),
                    format!("{} sets the seal by a variable of the environment", task.location()),
                );
                let stanza =
                    crate::intake::Source::implied(task.location(), format!("seal \"{kind}\" {{}}\n"));
                self.texts.push(ServerText { is_uncertain: true, ..ServerText::plain(stanza) });
            } else if found.seal.is_none() && text.contains("_SEAL_TYPE") {
                self.facts.seal =
                    self.facts.seal.clone().made_uncertain("a variable of the environment may set another");
                self.texts[0].is_uncertain = true;
            }
        }
        if let Some(task) = container
            && let Some(policy) = task.argument(&["restart_policy"])
        {
            let restarts = !matches!(policy.text().as_str(), "no" | "False");
            self.facts.restarts = task.fact(restarts, task.is_sure_of(&["restart_policy"]));
        }
    }
}

impl<'d> Part<'d> {
    fn of(file: &'d Written<'d>) -> Option<Self> {
        let text = Some(file)
            .filter(|file| !file.source.text.starts_with("#!") && mentions_stanza(&file.source.text))?
            .rendered
            .server_text();
        if is_other_language(&file.path) {
            return None;
        }
        let found = shape(&text.source.text)?;
        Some(Self { file, has_storage: found.has_storage, has_seal: found.has_seal })
    }
}

/// Decided without rendering, because an inventory may have hundreds of hosts that are no servers.
fn may_write_storage(task: &Task) -> bool {
    let is_telling = |text: &str| {
        ["storage", "backend", "listener", "include", "json"].iter().any(|word| text.contains(word))
    };
    if !matches!(task.module, Module::Template | Module::Copy) {
        return is_server_container(task);
    }
    names_server(&task.text(&["dest"]))
        || is_telling(&task.text(&["content"]))
        || task.sources().iter().any(|source| is_telling(&source.text))
}

/// A file in another language may quote a configuration.
fn is_other_language(path: &str) -> bool {
    [".yml", ".yaml", ".nomad", ".nomad.hcl", ".sh"]
        .iter()
        .any(|ending| file_name(Path::new(path)).ends_with(ending))
}

fn local_configuration<'v>(task: &'v Task<'v>) -> Option<Written<'v>> {
    let rendered = task.content("env.VAULT_LOCAL_CONFIG").or_else(|| task.content("env.BAO_LOCAL_CONFIG"))?;
    Some(Written {
        path: "local.json".to_owned(),
        source: rendered.source(),
        rendered,
        exists: task.runs,
        task,
    })
}

/// The paths after `-config` in the commands that start a server.
fn named_by_units(disk: &Disk) -> Vec<String> {
    let mut paths = Vec::new();
    for text in disk.files.iter().map(|file| file.source.text.replace("\\\n", " ")) {
        let starts_server = |line: &&str| {
            line.trim_start().starts_with("ExecStart") && line.contains(" server") && names_server(line)
        };
        for rest in text.lines().filter(starts_server).flat_map(|line| line.split(" -").skip(1)) {
            let path = rest
                .trim_start_matches('-')
                .strip_prefix("config")
                .and_then(|value| value.trim_start_matches('=').split_whitespace().next());
            paths.extend(path.map(|path| unquoted(path).trim_end_matches(['\'', '"']).to_owned()));
        }
    }
    paths
}

/// The hosts of those addresses that are known, and that tell one host from another.
fn literal(addresses: impl IntoIterator<Item = String>) -> BTreeSet<String> {
    let known =
        addresses.into_iter().filter(|text| !text.contains([GAP, '{'])).map(|text| Address::of(&text));
    known.filter(|address| !address.is_local()).map(|address| address.host).collect()
}

fn changed_by(task: &Task) -> UnreadFile {
    let reason = format!(
        "what the task in line {} writes into the server's configuration is not known; copy that \
         configuration from a server, and name the copy instead of the playbook",
        task.location().line
    );
    UnreadFile { path: task.location().file.clone(), reason }
}
