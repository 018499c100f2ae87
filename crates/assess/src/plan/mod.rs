//! Chooses the drills that a deployment can suffer, and writes them as ordinary scenarios.

mod alerts;
mod choice;
mod client;
mod faults;
mod given;
mod route;
mod running;
mod text;
mod typos;
mod untried;
mod upkeep;

pub use alerts::SCRAPE_FILE;
pub use faults::Timing;
pub use given::{GivenFile, Owner};
pub use running::differences as unread_of_cluster;

use crate::assessment::NotRun;
use crate::equipment::Equipment;
use crate::events::describe;
use crate::words::listed;
use choice::Choice;
use given::GivenHost;
use route::ClientRoute;
use std::path::Path;
use vaultquake_inspect::intake::{Deployment, Event};
use vaultquake_inspect::traffic::Rates;
use vaultquake_inspect::twin::non_voters;
use vaultquake_model::error::{Context, Result};
use vaultquake_model::{FileDifference, Product, Span, Storage};

/// The id of the balancer in the scenarios.
pub const BALANCER: &str = "balancer";

/// PostgreSQL or Consul, with the proxies in front of it.
const STORAGE_WEIGHT: u32 = 2;
/// The load, the observers, the balancer and Prometheus.
const WEIGHT_OF_THE_REST: u32 = 2;

pub struct Plan {
    /// The most telling first.
    pub drills: Vec<Drill>,
    /// These run only to compare two variants.
    pub guards: Vec<Drill>,
    /// These are made from the facts of a running cluster.
    pub of_cluster: Vec<Drill>,
    pub not_run: Vec<NotRun>,
    /// Such as `3 nodes`, or `3 voters and 2 non-voters`.
    pub nodes: String,
    /// The way of the clients' requests, such as `through HAProxy`.
    pub route: String,
    /// Whether the load goes through a balancer.
    pub has_ingress: bool,
    /// Whether the user's alert rules run.
    pub has_rules: bool,
    /// The ids of the clients that run in the drills.
    pub clients: Vec<String>,
    /// What the drills leave out of the deployment, each with a way out.
    pub gaps: Vec<String>,
    /// What stands in for something that no file shows.
    pub assumptions: Vec<String>,
    /// A drill takes as much of the machine as this many servers.
    pub weight: u32,
    pub given: Vec<GivenFile>,
    /// The differences that are known before any run, with the user's own paths and lines.
    pub differences: Vec<FileDifference>,
    /// The scenarios and the other files that Vaultquake writes, by their paths in the folder of the drills.
    files: Vec<(String, String)>,
}

pub struct Drill {
    pub event: Event,
    /// How long its fault lasts.
    pub hold: Span,
    /// The node that leads first, counted from 1. Drills take turns, so that each node is seen to lead.
    pub first_host: u8,
}

/// What a plan is made from, beside the deployment.
#[derive(Clone)]
pub struct DrillSetting {
    pub equipment: Equipment,
    pub timing: Timing,
    pub traffic: Option<Rates>,
    pub takeover: Option<crate::sizes::Trial>,
}

impl Plan {
    pub fn new(deployment: &Deployment, setting: &DrillSetting) -> Self {
        let all_non_voters = deployment.facts.non_voter_count();
        let deployment = &runnable(deployment);
        let route = ClientRoute::new(deployment, &setting.equipment);
        let mut gaps = route.gaps.clone();
        let rules = if setting.equipment.has_prometheus { deployment.rules.as_ref() } else { None };
        if deployment.rules.is_some() && rules.is_none() {
            gaps.push("Your alert rules were not tested, because `prometheus` is not installed.".to_owned());
        }
        let hosts = given::hosts(deployment, Owner::Server);
        let writer = text::Writer { deployment, setting, hosts: &hosts, route: &route, rules };
        let mut drills = Vec::new();
        let mut not_run = Vec::new();
        let mut files = writer.shared_files();
        let places = writer.non_voter_places();
        let voters =
            (0..deployment.facts.node_count()).filter(|index| !places.contains(&usize::from(*index)));
        let mut turns = voters.cycle();
        for event in Event::ALL {
            match faults::choose(event, deployment, setting) {
                Choice::Run(fault) => {
                    // What can lose data is tried even if only the first node can lead.
                    // A guard must be alike in all variants.
                    let is_fixed = event == Event::PowerLoss || Event::GUARDS.contains(&event);
                    let turn = if is_fixed { 0 } else { turns.next().unwrap_or(0) };
                    let text = if describe(event).is_without_files {
                        running::without_files(&writer, event, &fault)
                    } else {
                        writer.scenario(event, &fault, turn + 1, &[])
                    };
                    files.push((file_name(event), text));
                    drills.push(Drill { event, hold: fault.hold, first_host: turn + 1 });
                }
                Choice::NotNeeded(reason) => {
                    not_run.push(NotRun { event, is_needed: false, reason: reason.to_owned() })
                }
                Choice::Impossible(reason) => not_run.push(NotRun { event, is_needed: true, reason }),
            }
        }
        let mut guards = Vec::new();
        for event in
            Event::GUARDS.into_iter().filter(|event| drills.iter().all(|drill| drill.event != *event))
        {
            if let Choice::Run(fault) = faults::of_event(event, deployment, setting) {
                files.push((file_name(event), writer.scenario(event, &fault, 1, &[])));
                guards.push(Drill { event, hold: fault.hold, first_host: 1 });
            }
        }
        let of_cluster = running::drills(&writer, &mut files);
        let listeners = route.clients.iter().filter(|(client, _)| client.has_listener).count() as u32;
        let of_storage = if storage(deployment).is_raft() { 0 } else { STORAGE_WEIGHT };
        let weight = u32::from(deployment.facts.node_count()) + listeners + of_storage + WEIGHT_OF_THE_REST;
        let clients = route.clients.iter().map(|(client, _)| client.id.clone()).collect();
        let mut assumptions = route.assumptions;
        if all_non_voters > deployment.facts.non_voter_count() {
            assumptions.push(format!("The drills have {}.", non_voters::left_out(all_non_voters)));
        }
        if hosts.iter().any(|given| given.has_image()) {
            assumptions.push(
                "Your image starts its server. The drills run neither the image nor its entrypoint.".into(),
            );
        }
        assumptions.extend(rules.filter(|rules| !rules.left_out.is_empty()).map(|rules| {
            let names = listed(&rules.left_out, "and");
            format!("By their severity or their subject, these alerts page nobody for an outage: {names}.")
        }));
        let given: Vec<_> = hosts.iter().flat_map(|host| host.files.clone()).chain(route.given).collect();
        let of_upkeep: Vec<_> =
            drills.iter().flat_map(|drill| upkeep::differences(drill, deployment)).collect();
        Self {
            drills,
            guards,
            of_cluster,
            not_run,
            nodes: deployment.facts.describe_nodes(),
            route: route.description,
            has_ingress: route.has_ingress,
            has_rules: rules.is_some(),
            clients,
            gaps,
            assumptions,
            weight,
            differences: [
                given::process_differences(&hosts),
                untried::differences(deployment),
                of_upkeep,
                deployment.running.as_ref().map(running::differences).unwrap_or_default(),
                typos::differences(&given),
                rules
                    .map(|rules| vaultquake_inspect::twin::alerts::differences(rules, alerts::scale(rules)))
                    .unwrap_or_default(),
            ]
            .concat(),
            given,
            files,
        }
    }

    /// Adds the drill in which a cluster of these files gets those of `new`, unless the servers' files are
    /// the same.
    pub fn add_rollout(&mut self, deployment: &Deployment, new: &Deployment, setting: &DrillSetting) {
        let event = Event::Rollout;
        let deployment = &runnable(deployment);
        let new = &runnable(new);
        let next = given::hosts(new, Owner::NextServer);
        let present = given::hosts(deployment, Owner::Server);
        let Choice::Run(fault) = faults::choose(event, deployment, setting) else { return };
        if next.iter().map(GivenHost::meaning).ne(present.iter().map(GivenHost::meaning)) {
            let writer = text::Writer {
                deployment,
                setting,
                hosts: &present,
                route: &ClientRoute::default(),
                rules: None,
            };
            self.files.push((file_name(event), writer.scenario(event, &fault, 1, &next)));
            self.guards.push(Drill { event, hold: fault.hold, first_host: 1 });
            self.given.extend(next.into_iter().flat_map(|host| host.files));
        }
    }

    /// `path` is one that a run has reported.
    pub fn given_file(&self, path: &Path) -> Option<&GivenFile> {
        self.given.iter().find(|file| path.ends_with(&file.name))
    }

    fn texts(&self) -> impl Iterator<Item = (&String, &String)> {
        let given = self.given.iter().map(|file| (&file.name, &file.edited.text));
        self.files.iter().map(|(name, text)| (name, text)).chain(given)
    }

    pub fn drill(&self, event: Event) -> Option<&Drill> {
        self.drills.iter().chain(&self.guards).chain(&self.of_cluster).find(|drill| drill.event == event)
    }

    /// Whether no difference between the two deployments reaches a drill.
    pub fn has_same_files(&self, other: &Self) -> bool {
        // Comments have left blank lines behind. HAProxy refuses a last line without an end.
        let content = |(name, text): (&String, &String)| {
            let lines = text.lines().map(str::trim_end).filter(|line| !line.is_empty());
            (name.clone(), lines.collect::<Vec<_>>().join("\n"), text.ends_with('\n'))
        };
        self.texts().map(content).eq(other.texts().map(content))
    }

    pub fn write(&self, folder: &Path) -> Result<()> {
        let cannot = |path: &Path| format!("cannot write {}", path.display());
        let inner = folder.join("files");
        std::fs::create_dir_all(&inner).context(&cannot(&inner))?;
        self.texts().try_for_each(|(name, text)| {
            let path = folder.join(name);
            std::fs::write(&path, text).context(&cannot(&path))
        })
    }
}

/// The drills run Vault's community edition, which has no non-voters.
fn runnable(deployment: &Deployment) -> Deployment {
    let is_vault = deployment.facts.product.value() == Some(&Product::Vault);
    if is_vault && deployment.facts.non_voter_count() > 0 {
        deployment.without_non_voters()
    } else {
        deployment.clone()
    }
}

pub fn file_name(event: Event) -> String {
    format!("{}.yaml", event.name())
}

/// The storage on which the nodes of the drills run.
pub fn storage(deployment: &Deployment) -> Storage {
    deployment.server.config.storage()
}

#[cfg(test)]
mod tests;
#[cfg(test)]
mod upkeep_tests;
