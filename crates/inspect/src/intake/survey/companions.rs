//! Takes the files that come with a cluster: its balancer, clients, alert rules, units, scripts, snapshots
//! and logs.

use super::recognise::{DetectedKind, File, of_text};
use crate::intake::address::Address;
use crate::intake::client_path::ServerFiles;
use crate::intake::{
    Balancer, Deployment, Fact, Facts, FileRole, Located, Monitoring, Route, Source, SourceLocation, Tree,
};
use crate::intake::{balancer, operations, rules, scrape, traefik};
use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::path::Path;

const UNREFERENCED: &str = "nothing that deploys the server refers to that file";

pub struct Companions<'c> {
    /// What a reference has led to.
    pub installed: &'c [Source],
    /// What merely lies among the user's files. The nearest come first.
    pub loose: &'c [&'c File],
    /// Whether the user gives the files of the servers themselves, so that there are no references to follow.
    pub trusts_loose: bool,
    pub tree: &'c Tree,
}

impl Companions<'_> {
    /// Returns what they show of the facts.
    pub fn add_to(&self, deployment: &mut Deployment) -> Facts {
        let installed = self.installed.iter().map(|source| (&source.file, of_text(source.clone(), false)));
        let installed: Vec<_> = installed.collect();
        let all = installed.iter().map(|(path, kind)| (*path, kind));
        let mut rule_files = Vec::new();
        let mut seen = BTreeSet::new();
        for (path, kind) in all.chain(self.loose.iter().map(|file| (&file.path, &file.kind))) {
            match kind {
                // A link such as `latest.snap` is no second backup.
                DetectedKind::Snapshot | DetectedKind::AuditLog
                    if !seen.insert(path.canonicalize().unwrap_or(path.clone())) => {}
                DetectedKind::Rules(source) => rule_files.push(source.clone()),
                _ => take(deployment, path, kind),
            }
        }
        self.add_monitoring(deployment, rule_files);
        crate::intake::client_path::find_templates(deployment, self.installed, self.tree);

        let texts = installed.into_iter().filter_map(|(_, kind)| match kind {
            DetectedKind::Text { source, .. } => Some(source),
            _ => None,
        });
        let loose: Vec<_> = self.loose.iter().filter_map(|file| file.source().cloned()).collect();
        for file in
            operations::read_all(&texts.collect::<Vec<_>>(), &loose, self.tree, &mut deployment.operations)
        {
            deployment.take(&file.path, file.taken_for);
        }
        let facts = self.facts(deployment);
        if !deployment.facts.route.is_known()
            && let Some(location) = facts.route.location()
        {
            deployment.take(&location.file, FileRole::LoadBalancer);
        }
        facts
    }

    fn add_monitoring(&self, deployment: &mut Deployment, mut rule_files: Vec<Source>) {
        let is_other = deployment.facts.monitoring.known().is_some_and(|kind| *kind != Monitoring::Rules);
        if rule_files.is_empty() || is_other {
            let texts =
                self.loose.iter().filter(|file| file.observation.is_some()).filter_map(|file| file.source());
            for configuration in scrape::configurations(texts, deployment) {
                deployment.take(&configuration.location.file, FileRole::ScrapeConfiguration);
            }
            return take_rules(deployment, rule_files);
        }
        let texts = self.installed.iter().chain(self.loose.iter().filter_map(|file| file.source()));
        let configurations = scrape::configurations(texts, deployment);
        let uncertainties = scrape::keep_loaded(&mut rule_files, &configurations, self.tree, deployment);
        take_rules(deployment, rule_files);
        if let Some(rules) = &mut deployment.rules {
            rules.differences.extend(uncertainties);
        }
        scrape::add(&configurations, self.tree, deployment);
    }

    fn facts(&self, deployment: &Deployment) -> Facts {
        let shown = operations::facts_of(deployment);
        let has_loose_device =
            shown.audit.value().into_iter().flatten().any(|device| self.is_uncertain(&device.location));
        let rules = deployment.rules.iter().flat_map(|rules| &rules.sources);
        let rules = rules.map(|source| self.weighed(Fact::Read(Monitoring::Rules, source.location(1))));
        Facts {
            product: self.weighed(shown.product),
            unseal: self.weighed(shown.unseal),
            restarts: self.weighed(shown.restarts),
            audit: if has_loose_device { shown.audit.made_uncertain(UNREFERENCED) } else { shown.audit },
            backup: self.weighed(shown.backup),
            route: self.route(deployment),
            monitoring: rules.min_by_key(Fact::is_known).unwrap_or_default(),
            ..Facts::default()
        }
    }

    /// Through the balancer that was taken, or else through a Traefik.
    fn route(&self, deployment: &Deployment) -> Fact<Route> {
        let of_program = deployment.balancer.as_ref().map(|file| {
            let servers = balancer::behaviour(file).map(|behaviour| behaviour.servers).unwrap_or_default();
            (servers, Located { value: Route::Program(file.program), location: file.location.clone() })
        });
        let of_traefik = || {
            let loose = self.loose.iter().filter_map(|file| file.source());
            let (urls, route) = self.installed.iter().chain(loose).find_map(traefik::route_of_file)?;
            Some((urls.iter().map(|url| Address::of(url)).collect(), route))
        };
        let Some((servers, Located { value, location })) = of_program.or_else(of_traefik) else {
            return Fact::Unknown;
        };
        if !self.is_loose(&location) {
            // The reader that found the file knows how certain it is.
            let is_settled = deployment.facts.route.value() == Some(&value);
            return if is_settled { Fact::Unknown } else { Fact::Read(value, location) };
        }
        // A balancer refers to the cluster by the addresses of its nodes, or by their names.
        let nodes = ServerFiles::of(&deployment.server).node_addresses();
        let has_address = servers.iter().any(|server| nodes.iter().any(|node| node.is_same_as(server)));
        let has_names =
            deployment.balancer.as_ref().is_some_and(|file| self.trusts_loose && names_all(file, &nodes));
        let route = Fact::Read(value, location);
        if has_address || has_names {
            route
        } else {
            route.made_uncertain("the servers' configuration has none of its addresses")
        }
    }

    fn is_loose(&self, location: &SourceLocation) -> bool {
        self.loose.iter().any(|file| file.path == location.file)
    }

    fn is_uncertain(&self, location: &SourceLocation) -> bool {
        !self.trusts_loose && self.is_loose(location)
    }

    fn weighed<T>(&self, fact: Fact<T>) -> Fact<T> {
        if fact.location().is_some_and(|location| self.is_uncertain(location)) {
            fact.made_uncertain(UNREFERENCED)
        } else {
            fact
        }
    }
}

/// Whether an HAProxy that lists IP addresses calls its servers by the host names of all nodes.
fn names_all(balancer: &Balancer, nodes: &[Address]) -> bool {
    let lines = balancer.source.text.lines().map(|line| line.split_whitespace().collect::<Vec<_>>());
    let names: Vec<_> = lines
        .filter_map(|words| match words[..] {
            ["server", name, address, ..] if address.parse::<SocketAddr>().is_ok() => Some(name),
            _ => None,
        })
        .collect();
    nodes.len() > 1
        && nodes.iter().all(|node| node.host.split('.').next().is_some_and(|host| names.contains(&host)))
}

fn take(deployment: &mut Deployment, path: &Path, kind: &DetectedKind) {
    let taken_for = match kind {
        DetectedKind::Snapshot => {
            deployment.snapshots.push(path.to_owned());
            FileRole::Snapshot
        }
        DetectedKind::AuditLog => {
            deployment.audit_logs.push(path.to_owned());
            FileRole::AuditLog
        }
        DetectedKind::Keys if deployment.keys.is_some() => {
            let reason = "another file of keys was taken; put all shares into one file, and name only that";
            return deployment.leave(path, reason);
        }
        DetectedKind::Keys => {
            deployment.keys = Some(path.to_owned());
            FileRole::Keys
        }
        DetectedKind::Promises(_) => FileRole::Promises,
        DetectedKind::Balancer(balancer) => return take_balancer(deployment, path, balancer),
        DetectedKind::Client(client) => {
            deployment.clients.push((**client).clone());
            if client.is_proxy { FileRole::Proxy } else { FileRole::Agent }
        }
        DetectedKind::Unusable(reason) => return deployment.leave(path, reason),
        DetectedKind::Rules(_) | DetectedKind::Text { .. } | DetectedKind::Other => return,
    };
    deployment.take(path, taken_for);
}

fn take_balancer(deployment: &mut Deployment, path: &Path, balancer: &Balancer) {
    let route = &deployment.facts.route;
    let is_other_route = route.known().is_some_and(|route| *route != Route::Program(balancer.program));
    if is_other_route && let Some(location) = route.location() {
        let reason = format!(
            "{location} shows another route; if clients do not use this one, list it under `reviewed`"
        );
        deployment.leave(path, &reason);
    } else if deployment
        .balancer
        .as_ref()
        .is_some_and(|taken| !crate::intake::balancer::are_twins(taken, balancer))
    {
        deployment.leave(
            path,
            "drills use one balancer, and another was taken; to use this one, leave the other out",
        );
    } else {
        deployment.balancer.get_or_insert_with(|| balancer.clone());
        deployment.take(path, FileRole::LoadBalancer);
    }
}

/// A file with an error does not keep the others from being used.
fn take_rules(deployment: &mut Deployment, mut sources: Vec<Source>) {
    if deployment.facts.monitoring.known().is_some_and(|monitoring| *monitoring != Monitoring::Rules) {
        let reason =
            "the sheet states other monitoring; write `monitoring: rules`, or list it under `reviewed`";
        return sources.iter().for_each(|source| deployment.leave(&source.file, reason));
    }
    sources.retain(|source| {
        let read = rules::read(vec![source.clone()]);
        read.map_err(|reason| deployment.leave(&source.file, &reason.to_string())).is_ok()
    });
    let paths: Vec<_> = sources.iter().map(|source| source.file.clone()).collect();
    match (!sources.is_empty()).then(|| rules::read(sources)) {
        Some(Ok(rules)) => {
            deployment.rules = Some(rules);
            paths.iter().for_each(|path| deployment.take(path, FileRole::AlertRules));
        }
        Some(Err(reason)) => paths.iter().for_each(|path| deployment.leave(path, &reason.to_string())),
        None => {}
    }
}
