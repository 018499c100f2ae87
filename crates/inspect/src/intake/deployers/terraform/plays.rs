//! Joins the machines that Terraform creates with the play of Ansible that installs a server on them.
//!
//! No reference leads from one tool to the other, so what the machines add is a guess.

use super::balancers::Links;
use super::machines::{self, Machines};
use super::settings::Settings;
use super::uncertainties::mark_uncertain;
use super::{clusters, likeness, replacements};
use crate::intake::deployed::Deployed;
use crate::intake::location::{Root, environment_in};
use crate::intake::terraform::Stack;
use crate::intake::{FileRole, SourceLocation, Tree, UnreadFile, operations};

const ONLY_ALIKE: &str = "no reference shows that the play runs on these machines";

/// The machines of a root module that seem to be meant for servers.
pub struct Hosts<'s> {
    stack: &'s Stack,
    links: Links<'s>,
    /// There is at least one machine.
    machines: Vec<Machines<'s>>,
    unread: Vec<UnreadFile>,
}

impl<'s> Hosts<'s> {
    /// `None` if what Terraform was `found` to deploy needs no play, or if none fits.
    pub fn of(stack: &'s Stack, found: &[Deployed], plays: &[Deployed]) -> Option<Self> {
        let needs_play = |deployed: &Deployed| {
            let mut files = deployed.texts().map(|text| &text.source.file);
            !deployed.is_on_kubernetes
                && files.all(|file| plays.iter().flat_map(Deployed::paths).any(|path| path == file))
        };
        if plays.is_empty() || found.len() > 1 || !found.iter().all(needs_play) {
            return None;
        }
        let links = Links::new(stack);
        let (served, mut named): (Vec<_>, Vec<_>) =
            machines::all(stack).into_iter().partition(|machines| clusters::shows_server(machines, &links));
        named.retain(likeness::is_named_like_servers);
        let machines = [served, named].into_iter().find(|machines| !machines.is_empty())?;
        let unread = found.iter().flat_map(|deployed| deployed.unread.clone()).collect();
        Some(Self { stack, links, machines, unread }).filter(|hosts| plays.iter().any(|play| hosts.fit(play)))
    }

    fn location(&self) -> &SourceLocation {
        self.stack.entry.as_ref().unwrap_or(&self.machines[0].resource.entry)
    }

    fn fit(&self, play: &Deployed) -> bool {
        let files = [self.location().file.clone(), play.location.file.clone()];
        let root = Root::of(&files);
        let environment = |name: &Option<String>, file| {
            name.as_deref().and_then(environment_in).or(root.locate(file).environment())
        };
        let both =
            environment(&self.stack.environment, &files[0]).zip(environment(&play.environment, &files[1]));
        self.stack.is_example == play.is_example && both.is_none_or(|(one, other)| one == other)
    }

    fn with(&self, mut play: Deployed, tree: &Tree) -> Deployed {
        let all: Vec<_> = self.machines.iter().collect();
        let resources: Vec<_> = all.iter().map(|machines| machines.resource).collect();
        let settings = Settings::of(&play, tree);
        let nodes = machines::nodes(&all, self.stack).made_uncertain(ONLY_ALIKE);
        let facts = &mut play.facts;
        if nodes.value().is_some() && nodes.value() != facts.nodes.value() {
            mark_uncertain(
                &mut facts.nodes,
                &format!("{} creates another number of machines", self.location()),
            );
        }
        let zones = machines::zones(&all, self.stack).unwrap_or_default();
        facts.nodes = facts.nodes.clone().or(nodes);
        facts.zones = facts.zones.clone().or(zones.made_uncertain(ONLY_ALIKE));
        facts.route =
            facts.route.clone().or(self.links.route(&resources, &settings.ports).made_uncertain(ONLY_ALIKE));
        for group in resources {
            replacements::add(group, &self.links, &settings, &mut play);
        }
        operations::read_resources(self.stack, None, &mut play.operations);
        for file in &self.stack.files {
            play.take(file, FileRole::Terraform);
        }
        play.unread.extend(self.unread.iter().cloned());
        play.assumptions.push(format!("The play is taken to run on the machines of {}.", self.location()));
        play
    }
}

/// A play that fits the machines of several environments deploys a cluster in each.
pub fn joined(play: Deployed, all: &[Hosts], tree: &Tree) -> Vec<Deployed> {
    let in_own_environment = |hosts: &&Hosts| Deployed {
        location: hosts.location().clone(),
        environment: hosts.stack.environment.clone().or(play.environment.clone()),
        ..hosts.with(play.clone(), tree)
    };
    match &all.iter().filter(|hosts| hosts.fit(&play)).collect::<Vec<_>>()[..] {
        [] => vec![play],
        [only] => vec![only.with(play, tree)],
        several => several.iter().map(in_own_environment).collect(),
    }
}
