//! A container, whichever format describes it.

use crate::intake::deployers::hosts::dockerfile::{ENTRYPOINT, Image};
use crate::intake::operation_notes::Uncertainty;
use crate::intake::operations::Trigger;
use crate::intake::shell::{Shell, Text, file_name};
use crate::intake::yaml_tree::Node;
use crate::intake::{Fact, Located, ServerProcess, Source, SourceLocation, TakenFile, Tree, UnreadFile};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use vaultquake_input::client_path::is_in;

/// Containers that are deployed together.
#[derive(Default)]
pub struct Stack {
    pub by: &'static str,
    pub environment: Option<String>,
    pub is_on_one_machine: bool,
    /// The arguments of `docker compose -f`. Empty if something else starts the containers.
    pub compose_files: Vec<PathBuf>,
    pub containers: Vec<Container>,
    pub files: Vec<TakenFile>,
    pub unread: Vec<UnreadFile>,
}

pub struct Container {
    /// Its host names and addresses. The first is that of its service.
    pub names: Vec<String>,
    pub location: SourceLocation,
    /// The image, with the mounted files and the variables of the container.
    pub image: Image,
    pub mounts: Vec<Mount>,
    /// Where each volume is mounted, by its name or its path on the host.
    pub volumes: BTreeMap<String, PathBuf>,
    /// The paths of the named volumes that keep the owner which the engine gives them.
    pub new_volumes: Vec<Located<PathBuf>>,
    /// Where it replaces the command of its image.
    pub command_location: Option<SourceLocation>,
    /// The value of `VAULT_LOCAL_CONFIG`.
    pub local_config: Option<Source>,
    pub replicas: Fact<u8>,
    pub restarts: Fact<bool>,
    /// What the format says of a server in it, apart from its command and its variables.
    pub process: ServerProcess,
    pub trigger: Trigger,
    /// Labels, or the tags of its service in Consul, as `key=value`.
    pub labels: Vec<Located<String>>,
    /// Whether it replaces the user of its image by root.
    pub runs_as_root: bool,
    /// The service whose network it shares.
    pub network_of: Option<String>,
    /// Whether it sets its own limit for locked memory.
    pub has_memlock_limit: bool,
    /// Whether Docker or Consul checks its health.
    pub has_health_check: bool,
    /// The files that build its image or hold its variables.
    pub files: Vec<TakenFile>,
    /// Why it may not run, or may have other files.
    pub uncertainty: Uncertainty,
}

pub struct Mount {
    pub target: PathBuf,
    /// Whether its content is among the user's files.
    pub is_seen: bool,
    pub is_lasting: bool,
}

impl Container {
    pub fn new(name: &str, location: &SourceLocation, image: Image) -> Self {
        Self {
            names: vec![name.to_owned()],
            location: location.clone(),
            image,
            mounts: Vec::new(),
            volumes: BTreeMap::new(),
            new_volumes: Vec::new(),
            command_location: None,
            local_config: None,
            replicas: Fact::Read(1, location.clone()),
            restarts: Fact::Unknown,
            process: ServerProcess::in_container(location),
            trigger: Trigger::Once,
            labels: Vec::new(),
            has_health_check: false,
            runs_as_root: false,
            network_of: None,
            has_memlock_limit: false,
            files: Vec::new(),
            uncertainty: None,
        }
    }

    pub fn set_variable(&mut self, name: &str, value: &Source) {
        self.image.machine.variables.set(name, &value.text);
        if matches!(name, "VAULT_LOCAL_CONFIG" | "BAO_LOCAL_CONFIG") {
            self.local_config = Some(value.clone());
        }
    }

    pub fn set_replicas(&mut self, count: Option<&Node>) {
        if let Some(count) = count {
            self.replicas = count
                .plain_text()
                .parse()
                .map_or(Fact::Unknown, |number| Fact::Read(number, count.location.clone()));
        }
    }

    /// A path of the host hides what the image has there. A named volume, which has no path, begins with it.
    pub fn mount(&mut self, from: Option<&Path>, target: &str, tree: &Tree) {
        let path = self.image.machine.files.absolute(target);
        self.image.machine.files.placed.retain(|file, _| from.is_none() || !file.starts_with(&path));
        let is_seen = from.is_some_and(|from| self.image.copy(from, "", target, tree));
        self.mounts.push(Mount { target: path, is_seen, is_lasting: true });
    }

    /// The path of one of its files in another container that has the same volume.
    pub fn path_in(&self, other: &Self, file: &Path) -> Option<PathBuf> {
        let holding = self.volumes.iter().filter(|(_, target)| file.starts_with(target));
        let (name, target) = holding.max_by_key(|(_, target)| *target)?;
        Some(other.volumes.get(name)?.join(file.strip_prefix(target).ok()?))
    }

    /// Whether its image has a name such as `haproxy`.
    pub fn is_of(&self, program: &str) -> bool {
        file_name(&self.image.name).starts_with(program)
    }

    /// Whether a text has one of its names as a host.
    pub fn is_named_in(&self, text: &str) -> bool {
        let is_own = |host: &str| {
            self.names.iter().any(|name| {
                host == name
                    || host.split('.').next() == Some(name)
                    || host.strip_prefix("tasks.") == Some(name)
            })
        };
        text.split(|letter: char| !letter.is_alphanumeric() && !"._-".contains(letter)).any(is_own)
    }

    /// Follows its command. The entrypoint of the makers' images writes `local.json`, and adds its folder to
    /// `server`.
    pub fn run(&self) -> Shell<'static> {
        let mut machine = self.image.machine.clone();
        machine.start(&[&self.image.entrypoint[..], &self.image.command].concat(), &self.location);
        let entered = machine.commands.iter().find(|command| command.program() == ENTRYPOINT).cloned();
        let Some((entered, product)) = entered.zip(self.image.release.product.value()) else {
            return machine;
        };
        let variable = format!("{}_LOCAL_CONFIG", product.binary().to_uppercase());
        let folder = format!("/{}/config", product.name());
        if let Some(text) = entered.environment.get(&variable) {
            let in_place = self.local_config.clone().filter(|source| source.text == *text);
            let source = in_place.unwrap_or_else(|| Source::implied(&entered.location, text.clone()));
            machine.files.put(&format!("{folder}/local.json"), Text::sure(source));
        }
        let mut words = entered.words[1..].to_vec();
        if words.first().is_some_and(|word| word == "server") {
            words.insert(1, format!("-config={folder}"));
        }
        if words.first().is_some_and(|word| is_in("server agent proxy operator audit", word)) {
            words.insert(0, product.binary().into());
        }
        machine.variables.values.extend(entered.environment);
        machine.start(&words, &self.location);
        machine
    }
}
