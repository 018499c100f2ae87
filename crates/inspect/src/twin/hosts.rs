//! The user's files as the hosts of a twin or a drill get them: line for line, but without secrets and
//! placeholders.

use super::placeholders::StandIns;
use crate::intake::{Deployment, ServerHost, Source};
use std::collections::{BTreeMap, BTreeSet};
use vaultquake_input::Hcl;
use vaultquake_input::configcheck::{EditedFile, replace_hcl_secrets};
use vaultquake_model::{ConfigFile, FileDifference, NodeHost};

#[derive(Clone, Copy, PartialEq)]
pub enum Owner {
    Server,
    /// The server on the other side of a change. Its files are here only to be rolled out.
    NextServer,
    /// A balancer, an Agent or a Proxy.
    ClientPath,
}

#[derive(Clone)]
pub struct GivenFile {
    pub owner: Owner,
    /// Its path in the folder of the drills.
    pub name: String,
    pub source: Source,
    pub edited: EditedFile,
}

impl GivenFile {
    pub fn new(owner: Owner, name: String, source: &Source, replace_secrets: fn(&mut EditedFile)) -> Self {
        let mut edited =
            EditedFile::new(&ConfigFile { path: name.clone().into(), text: source.text.clone() });
        replace_secrets(&mut edited);
        Self { owner, name, source: source.clone(), edited }
    }

    /// Under the path of the user's file. A text inside another file has lines of its own, so its path says
    /// where it begins.
    pub(super) fn config_file(&self) -> ConfigFile {
        let is_whole =
            (1..=self.source.text.lines().count()).all(|line| self.source.location(line).line == line);
        let mut path = self.source.file.clone();
        if !is_whole {
            path.as_mut_os_string().push(format!(" (text of line {})", self.source.first_line));
        }
        ConfigFile { path, text: self.edited.text.clone() }
    }

    /// With the user's own path and lines.
    pub(super) fn differences(&self) -> impl Iterator<Item = FileDifference> {
        self.edited.differences(&self.edited.text).into_iter().map(|difference| {
            let lines: BTreeSet<_> =
                difference.lines.iter().map(|line| self.source.location(*line).line).collect();
            FileDifference {
                lines: lines.into_iter().collect::<Vec<_>>(),
                ..difference.in_file(&self.source.file)
            }
        })
    }
}

/// A node that has its own files, as the drills get it.
pub struct GivenHost {
    pub files: Vec<GivenFile>,
    host: ServerHost,
}

impl GivenHost {
    pub fn has_image(&self) -> bool {
        self.host.process.has_image
    }

    pub fn node_host(&self) -> NodeHost {
        let ServerHost { names, shared_names, process, .. } = self.host.clone();
        NodeHost {
            names,
            shared_names,
            config: self.files.iter().map(GivenFile::config_file).collect(),
            environment: process.environment,
            supervisor: process.supervisor,
            is_guessed: process.is_guessed,
            ..NodeHost::default()
        }
    }

    pub(super) fn joins_without_vote(&self) -> bool {
        self.host.non_voter_location().is_some()
    }

    /// Whether a running cluster lists this node under this id.
    pub(super) fn is_member(&self, id: &str) -> bool {
        let has_id = |hcl: Hcl| {
            hcl.descendants()
                .iter()
                .any(|option| option.name() == "node_id" && option.value.text().as_deref() == Some(id))
        };
        self.host.names.iter().any(|name| name == id)
            || self.files.iter().any(|file| Hcl::parse(&file.edited.text).is_ok_and(has_id))
    }

    /// Its own names, and the host of its `api_addr`.
    pub(super) fn names(&self) -> Vec<String> {
        let api_host = |file: &GivenFile| {
            let url = Hcl::parse(&file.edited.text).ok()?.get("api_addr")?.text()?;
            Some(url.split_once("://")?.1.split([':', '/']).next()?.to_owned())
        };
        self.host.names.iter().cloned().chain(self.files.iter().filter_map(api_host)).collect()
    }

    /// Whether `name` is its id, one of its names, or the first label of one.
    pub(super) fn is_called(&self, name: &str) -> bool {
        let fits = |own: &String| own == name || own.split('.').next() == Some(name);
        self.is_member(name) || self.names().iter().any(fits)
    }

    /// What a rollout can change.
    pub fn meaning(&self) -> (Vec<&str>, &BTreeMap<String, String>) {
        let words = self.files.iter().flat_map(|file| file.edited.text.split_whitespace());
        (words.collect(), &self.host.process.environment)
    }
}

pub fn hosts(deployment: &Deployment, owner: Owner) -> Vec<GivenHost> {
    let prefix = if owner == Owner::NextServer { "next" } else { "server" };
    let all = &deployment.server.hosts;
    let given = |(index, (mut host, mut stand_ins)): (usize, (ServerHost, StandIns))| {
        let name = |part| match part {
            1 => format!("files/{prefix}-{}.hcl", index + 1),
            _ => format!("files/{prefix}-{}-{part}.hcl", index + 1),
        };
        let parts = (1..).zip(&host.configuration);
        let mut files: Vec<_> = parts
            .map(|(part, source)| GivenFile::new(owner, name(part), source, replace_hcl_secrets))
            .collect();
        files.iter_mut().for_each(|file| stand_ins.fill_file(&mut file.edited));
        stand_ins.fill_process(&mut host.process);
        GivenHost { files, host }
    };
    all.iter()
        .cloned()
        .zip(StandIns::of_all(all, deployment.facts.node_count()))
        .enumerate()
        .map(given)
        .collect()
}

/// What the drills do not follow of the units, containers and pods. Each has all its lines.
pub fn process_differences(hosts: &[GivenHost]) -> Vec<FileDifference> {
    let mut all = BTreeMap::<_, BTreeSet<usize>>::new();
    for mut difference in hosts.iter().flat_map(|given| given.host.process.differences.clone()) {
        let lines = std::mem::take(&mut difference.lines);
        all.entry(difference).or_default().extend(lines);
    }
    all.into_iter()
        .map(|(difference, lines)| FileDifference {
            lines: lines.into_iter().collect::<Vec<_>>(),
            ..difference
        })
        .collect()
}
