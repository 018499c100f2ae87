//! Where each part of a twin comes from, and what stood in for it in one run.

use super::claim::Claim;
use super::product::{Line, TeamServer};
use std::fmt::Display;
use vaultquake_input::client_path::users_file;
use vaultquake_model::{Objective, Placement, Provenance, Route, Scenario, Server, counted};

#[derive(Clone, Default)]
pub struct Origins {
    /// The parts that are the same in every run.
    pub settled: Provenance,
    pub server: TeamServer,
    /// The user's files of the servers, such as `vault-1.hcl and 4 more files`.
    pub files: Option<String>,
    /// The balancer, or what stands in for it.
    pub route: Option<String>,
    /// The source of their number, unless that is a guess or the scenario's.
    pub voters: Option<String>,
    /// The place that states the sites.
    pub sites: Option<String>,
    /// The number of zones that the files show.
    pub zones: Option<u8>,
    /// Whether the team's servers run in an image, and the twin's do not.
    pub has_image: bool,
    /// Whether the audit devices are those of the scenario. Each makes every request slower.
    pub has_guessed_audit: bool,
    pub dead_voters: Vec<String>,
    /// Drills have the balancer and the clients of the user in their own files, and their limits decide
    /// nothing.
    pub is_of_drills: bool,
}

impl Origins {
    pub fn yours(&mut self, part: impl Into<String>) {
        self.settled.yours.push(part.into());
    }

    pub fn stand_in(&mut self, part: impl Into<String>) {
        self.settled.stand_ins.push(part.into());
    }

    /// The first claim counts, and each other that differs is named.
    pub fn settle<T: PartialEq + Display>(
        &mut self,
        part: &str,
        claims: impl IntoIterator<Item = Option<Claim<T>>>,
    ) -> Option<Claim<T>> {
        let mut claims = claims.into_iter().flatten();
        let won = claims.next()?;
        for lost in claims.filter(|claim| claim.value != won.value) {
            let line = format!(
                "{part}: {} of {} counts, not {} of {}",
                won.value, won.source, lost.value, lost.source
            );
            self.settled.overruled.push(line);
        }
        Some(won)
    }

    /// The scenario must have its placement.
    pub fn of_run(&self, scenario: &Scenario, server: &Server) -> Provenance {
        let mut of_run = Self::default();
        match self.server.line(server) {
            Line::Yours(line) => of_run.yours(line),
            Line::StandIn(line) => of_run.stand_in(line),
        }
        if self.has_image {
            of_run.stand_in("the server's program for your image and its entrypoint");
        }
        self.add_voters(scenario, &mut of_run);
        self.add_sites(scenario, &mut of_run);
        self.add_files(scenario, &mut of_run);
        self.add_route(scenario, &mut of_run);
        of_run.settled.yours.extend(self.settled.yours.clone());
        of_run.settled.stand_ins.extend(self.settled.stand_ins.clone());
        add_unsealing(scenario, &mut of_run);
        if self.has_guessed_audit && !scenario.blueprint.audit.is_empty() {
            of_run.stand_in(counted(scenario.blueprint.audit.len() as u64, "audit device") + " (`audit`)");
        }
        if self.is_of_drills {
            add_clients(scenario, &mut of_run)
        } else {
            if scenario.alerts.is_some() && !scenario.deployment.rules.files.is_empty() {
                of_run.yours(counted(scenario.blueprint.alerts.len() as u64, "alert rule"));
            }
            add_limits(scenario, &mut of_run)
        }
        Provenance {
            name: self.settled.name.clone(),
            overruled: self.settled.overruled.clone(),
            ..of_run.settled
        }
    }

    fn add_sites(&self, scenario: &Scenario, of_run: &mut Self) {
        match (&scenario.deployment.sites, &self.sites, self.zones) {
            (Some(sites), Some(source), _) => of_run.yours(format!("the sites {} ({source})", sites.words())),
            (Some(sites), None, _) => of_run.stand_in(format!("the scenario's sites {}", sites.words())),
            (None, Some(source), _) => of_run.stand_in(format!("no distance between your sites ({source})")),
            (None, None, Some(zones @ 2..)) => {
                of_run.stand_in(format!("no distance between your {zones} zones (`sites`)"))
            }
            (None, None, _) => {}
        }
    }

    fn add_files(&self, scenario: &Scenario, of_run: &mut Self) {
        let files = if scenario.deployment.config.is_some() { self.files.as_ref() } else { None };
        match (files, &scenario.deployment.hosts.placement) {
            (None, _) => of_run.stand_in("the servers' configuration"),
            (Some(files), Placement::OnHosts) => {
                of_run.yours(format!("{files}, on hosts with their own names"))
            }
            (Some(files), Placement::Unset) => of_run.yours(format!("the first node's options in {files}")),
            (Some(files), Placement::Rewritten(reason)) => {
                of_run.stand_in(format!("a rewritten configuration for {files}, because {reason}"))
            }
        }
        let config = scenario.deployment.config.as_ref();
        if let Some(storage) = config.and_then(|config| config.untested_storage.as_ref()) {
            of_run.stand_in(format!("{} for {storage}", scenario.storage()));
        }
        if let Some(seal) = config.and_then(|config| config.seal.as_ref()) {
            of_run.stand_in(format!("a local key for your {seal} seal"));
        }
    }

    fn add_route(&self, scenario: &Scenario, of_run: &mut Self) {
        let Some(route) = &self.route else { return };
        let balancers = &scenario.deployment.client_path.balancers;
        let has_load =
            scenario.load.is_empty() || scenario.load.iter().any(|load| load.route == Route::balancer());
        let is_of_twin =
            self.is_of_drills || scenario.deployment.twin.as_ref().is_some_and(|twin| twin.has_balancer);
        let used_balancer = if has_load && is_of_twin { balancers.first() } else { None };
        match used_balancer {
            None => of_run.stand_in(format!("the scenario's own routes, not {route}")),
            Some(balancer) if users_file(&balancer.kind).is_none() => of_run.stand_in(route),
            Some(_) if scenario.deployment.hosts.are_used() => of_run.yours(route),
            Some(_) => of_run.stand_in(format!("a rewritten {route}")),
        }
    }

    fn add_voters(&self, scenario: &Scenario, of_run: &mut Self) {
        let nodes = scenario.describe_nodes();
        match (&self.voters, self.is_of_drills || scenario.deployment.twin.is_some()) {
            (Some(source), _) => of_run.yours(format!("{nodes} ({source})")),
            (None, true) => of_run.stand_in(format!("{nodes}, which is a guess (`nodes`)")),
            (None, false) => of_run.stand_in("the number of nodes, and the routes to them"),
        }
        let count = self.dead_voters.len() as u64;
        let ids = self.dead_voters.join(", ");
        if count > 0 && scenario.changes_members() {
            of_run.yours(format!("{} ({ids}), killed before the first step", counted(count, "dead voter")));
        } else if count > 0 {
            of_run.stand_in(format!("{} for the dead {ids}", counted(count, "living node")));
        }
    }
}

fn add_unsealing(scenario: &Scenario, of_run: &mut Origins) {
    let Some(twin) = scenario.deployment.twin.as_ref() else { return };
    let time = scenario.unseal_takes();
    match twin.unseal_takes.map(|stated| scenario.deployment.unseal_takes.unwrap_or(stated)) {
        Some(_) if time.0.is_zero() => {
            of_run.stand_in("key shares that are entered at once (`unseal_takes`)")
        }
        Some(stated) if stated != time => {
            of_run.stand_in(format!("{time} until a node is unsealed (`unseal_takes`)"))
        }
        Some(_) => of_run.yours(format!("{time} until a node is unsealed")),
        None => {}
    }
}

fn add_clients(scenario: &Scenario, of_run: &mut Origins) {
    let clients = scenario.deployment.client_path.clients.iter().filter(|client| client.config.is_some());
    clients.for_each(|client| of_run.yours(format!("the client {}", client.id)));
}

fn add_limits(scenario: &Scenario, of_run: &mut Origins) {
    let deciding = scenario.blueprint.objectives.iter().filter(|objective| scenario.expects(&objective.id));
    let (default, promised): (Vec<_>, Vec<_>) =
        deciding.partition(|objective| scenario.source_of_limit(objective) == Objective::DEFAULT_SOURCE);
    let ids = |objectives: &[&Objective]| {
        objectives.iter().map(|objective| &*objective.id).collect::<Vec<_>>().join(", ")
    };
    if !promised.is_empty() {
        of_run.yours(format!("the limit of {}", ids(&promised)));
    }
    if !default.is_empty() {
        of_run.stand_in(format!("the default limit of {}", ids(&default)));
    }
}
