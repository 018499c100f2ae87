//! A container that runs a server, and whether two of them are of one cluster.

use super::container::Container;
use crate::intake::address::names_the_server;
use crate::intake::deployers::hosts::dockerfile::ENTRYPOINT;
use crate::intake::deployers::hosts::started::{Started, is_configuration};
use crate::intake::operations::{Mode, mode};
use crate::intake::server::Node;
use crate::intake::shell::{Command, Shell, UNKNOWN, Unset, file_name, has_gap};
use crate::intake::{Code, Fact, Facts, FileRole, Finding, Harm, SHAMIR, ServerHost, ServerImage, release};
use vaultquake_model::Product;

pub struct ContainerServer<'c> {
    pub container: &'c Container,
    pub run: Shell<'static>,
    pub started: Started,
    /// `None` if its configuration is not among the files.
    pub node: Option<Node>,
    command: Command,
}

impl<'c> ContainerServer<'c> {
    pub fn of(container: &'c Container) -> Option<Self> {
        let run = container.run();
        let may_start_it = |command: &&Command| {
            let starts = |text: &str| text.contains("server") && text.contains("-config");
            container.image.release.product.is_known()
                && command.foreign_script.as_ref().is_some_and(|script| starts(&script.text))
        };
        let command = run
            .commands
            .iter()
            .rfind(|command| matches!(mode(command), Some(Mode::Server | Mode::DevServer)));
        let command = command.or(run.commands.iter().find(may_start_it))?.clone();
        let mut started = Started::of(Some(&command), &run);
        // A dev server that is given a storage was meant to be a real one.
        if mode(&command) == Some(Mode::DevServer) && started.texts.is_empty() {
            return None;
        }
        let mut unseen = container.mounts.iter().filter(|mount| !mount.is_seen).map(|mount| &mount.target);
        let may_have_more = unseen.any(|target| {
            started
                .paths
                .iter()
                .any(|path| path == target || target.parent() == Some(path) && is_configuration(target))
        });
        started
            .texts
            .iter_mut()
            .for_each(|text| text.is_uncertain |= may_have_more || container.uncertainty.is_some());
        for (interface, address) in [
            ("CLUSTER_INTERFACE", "CLUSTER_ADDR"),
            ("REDIRECT_INTERFACE", "API_ADDR"),
            ("REDIRECT_ADDR", "API_ADDR"),
        ] {
            started.variables.extend(command.variable(interface).map(|_| address.to_owned()));
        }
        if container.image.machine.variables.unset == Unset::Unknown {
            let reason = format!(
                "the `env_file` of the service at {} is missing, and may set a seal",
                container.location
            );
            started.seal = started.seal.or(Fact::guessed(SHAMIR.into(), reason));
            started.variables.extend(release::VARIABLES.map(str::to_owned));
        }
        let node = Node::usable(&started.texts);
        Some(Self { container, run, started, node, command })
    }

    pub fn host(&self) -> ServerHost {
        let mut process = self.container.process.clone();
        let of_command = &self.command.environment;
        let others = self.run.variables.values.iter().filter(|(name, _)| !of_command.contains_key(*name));
        of_command.iter().chain(others).for_each(|(name, value)| process.set_variable(name, value));
        process.set_flags(&self.command.words);
        // The image's entrypoint looks these addresses up.
        for (interface, name) in
            [("CLUSTER_INTERFACE", "VAULT_CLUSTER_ADDR"), ("REDIRECT_INTERFACE", "VAULT_API_ADDR")]
        {
            if self.command.variable(interface).is_some() {
                process.set_variable(name, UNKNOWN);
            }
        }
        let mut names = self.container.names.clone();
        names.retain(|name| !has_gap(name));
        let configuration = self.started.texts.iter().map(|text| text.source.clone()).collect();
        let host = ServerHost { configuration, process, ..ServerHost::default() };
        match self.container.replicas.value() {
            Some(1) if !names.iter().any(|name| name.ends_with(".consul")) => ServerHost { names, ..host },
            _ => ServerHost { shared_names: names, ..host },
        }
    }

    /// The addresses in its `retry_join`. `None` if it has no such stanza.
    pub fn joins(&self) -> Option<Vec<String>> {
        Some(self.node.as_ref()?.joins()?.addresses)
    }

    pub fn is_at(&self, address: &str) -> bool {
        let host = address.split(':').next().unwrap_or(address);
        self.container.is_named_in(host)
            || self.command.variable("API_ADDR").map_or_else(
                || self.node.as_ref().is_some_and(|node| node.is_at(address)),
                |url| url.contains(address),
            )
    }

    fn seal(&self) -> Option<&String> {
        self.node.as_ref()?.config.seal.as_ref().or(self.started.seal.known())
    }

    /// Whether the other is the server of its transit seal.
    pub fn is_unsealed_by(&self, other: &Self) -> bool {
        let stanzas = self.node.iter().flat_map(|node| node.stanzas("seal"));
        let addresses = stanzas.filter_map(|stanza| stanza.body.get("address")?.text());
        self.seal().is_some_and(|seal| seal == "transit")
            && other.seal() != self.seal()
            && addresses
                .chain(self.command.variable("ADDR").map(str::to_owned))
                .any(|address| other.container.is_named_in(&address))
    }

    /// Whether one joins the other, or both name one store.
    pub fn is_linked_to(&self, other: &Self) -> bool {
        let Some((this_node, others)) = self.node.as_ref().zip(other.node.as_ref()) else { return false };
        if this_node.is_raft() {
            let joins = |one: &Self, another: &Self| {
                one.joins().iter().flatten().any(|address| another.is_at(address))
            };
            others.is_raft() && (joins(self, other) || joins(other, self))
        } else {
            self.is_like(other) && self.has_same(other, "address")
        }
    }

    /// Whether a person could have joined them, or their addresses could lead to one store.
    pub fn is_like(&self, other: &Self) -> bool {
        match (&self.node, &other.node) {
            (Some(this_node), Some(others)) if this_node.is_raft() => {
                others.is_raft()
                    && self.seal() == other.seal()
                    && this_node.option("cluster_name") == others.option("cluster_name")
            }
            (Some(this_node), Some(others)) => {
                this_node.can_have_peers()
                    && this_node.storage.value == others.storage.value
                    && ["path", "connection_url", "bucket", "table", "database"]
                        .iter()
                        .all(|key| self.has_same(other, key))
            }
            (this_node, others) => this_node.is_none() && others.is_none(),
        }
    }

    fn has_same(&self, other: &Self, key: &str) -> bool {
        let option = |server: &Self| Some(server.node.as_ref()?.storage_option(key)?.value);
        option(self) == option(other)
    }

    /// What the program and the tag suggest, for an image that is not the makers'.
    pub fn guessed_release(&self) -> Facts {
        let image = &self.container.image;
        let product = if self.command.program() == "bao" { Product::OpenBao } else { Product::Vault };
        let is_named = !image.release.product.is_known() && names_the_server(&image.name);
        let tag = if is_named { file_name(&image.name).split_once(':') } else { None };
        let version = tag.and_then(|(_, tag)| release::of_text(product, tag)?.version);
        let reason =
            format!("the command and the image of the service at {} suggest it", self.container.location);
        Facts {
            version: version.map_or(Fact::Unknown, |version| Fact::guessed(version, &reason)),
            product: Fact::guessed(product, reason),
            ..Facts::default()
        }
    }

    pub fn dev_mode(&self) -> Option<Finding> {
        let what = "The container starts a dev server, as its image does by default, and that cannot \
                    start again with the store of its first run.";
        let advice =
            "Set its command to `server`. Copy out what you need first, because that replaces the container.";
        let found = Finding::of_harm(Code::DevMode, Harm::DoesNotStart, what).advising(advice);
        if mode(&self.command) == Some(Mode::DevServer) {
            Some(found.at([self.container.location.clone()]))
        } else {
            None
        }
    }

    pub fn image(&self) -> ServerImage {
        let Container { image, process, files, location, .. } = self.container;
        let sets_capability = image.entrypoint == [ENTRYPOINT]
            && !self.container.runs_as_root
            && self.run.variables.unset != Unset::Unknown
            && self.run.variables.values.get("SKIP_SETCAP").is_none_or(String::is_empty);
        ServerImage {
            name: image.name.clone(),
            location: location.clone(),
            is_built: files.iter().any(|file| file.taken_for == FileRole::Dockerfile),
            has_ipc_lock: !process.may_lack_mlock,
            has_memlock_limit: self.container.has_memlock_limit,
            sets_capability,
            has_own_start: image.entrypoint != [ENTRYPOINT]
                || image.command.first().is_some_and(|word| !["server", "vault"].contains(&&**word)),
        }
    }

    /// The folder of a store in the container, as it is written.
    pub fn store_path(&self) -> Option<String> {
        let node =
            self.node.as_ref().filter(|node| matches!(&*node.storage.value, "raft" | "file" | "pebbledb"))?;
        let of_variable =
            if node.is_raft() { self.command.variable("RAFT_PATH").map(str::to_owned) } else { None };
        of_variable.or_else(|| Some(node.storage_option("path")?.value))
    }

    pub fn store_without_volume(&self) -> Option<Finding> {
        let node = self.node.as_ref()?;
        let path = self.store_path()?;
        let store = self.run.files.absolute(&path);
        let mounts = &self.container.mounts;
        let is_open = has_gap(&path) || mounts.iter().any(|mount| has_gap(&mount.target.to_string_lossy()));
        let holding =
            mounts.iter().filter(|mount| store.starts_with(&mount.target)).max_by_key(|mount| &mount.target);
        let what = "The store is on no named volume and in no folder of the host, so once its container \
                    is removed, the next one starts empty.";
        let advice = "Stop the container and copy the store out of it first, because a new mount \
                      replaces the container. Then mount that copy at the storage's `path`.";
        if is_open || holding.is_some_and(|mount| mount.is_lasting) {
            return None;
        }
        Some(
            Finding::of_harm(Code::NoVolume, Harm::LosesData, what)
                .at([self.container.location.clone(), node.storage.location.clone()])
                .advising(advice),
        )
    }
}
