//! Follows the references between machines and the balancers in front of them.

use super::checks::{Backend, backends};
use super::uncertainties::made_uncertain;
use crate::intake::address::Address;
use crate::intake::terraform::{Resource, Stack, Uncertainty, Value};
use crate::intake::{Fact, HealthCheck, Route};
use std::collections::BTreeMap;

/// The arguments that put something behind a balancer, at any depth, each with a part of the type that it
/// names.
const LINKS: [(&str, &str); 10] = [
    (
        "target_group_arns target_group_arn lb_target_group_arn alb_target_group_arn identifier",
        "lb_target_group",
    ),
    ("load_balancers elb", "aws_elb"),
    ("autoscaling_group_name", "autoscaling_group"),
    ("target_id instance instances", "_instance"),
    ("target_pools", "target_pool"),
    ("group", "instance_group"),
    ("network_interface_ids network_interface_id", "network_interface"),
    (
        "load_balancer_backend_address_pool_ids backend_address_pool_ids backend_address_pool_id",
        "backend_address_pool",
    ),
    ("application_gateway_backend_address_pool_ids backend_address_pool_id", "application_gateway"),
    ("ip_addresses", "azurerm_"),
];
/// How the types between a machine and a balancer end, in the order in which they come.
const BETWEEN: [&str; 5] =
    ["network_interface", "_attachment", "_association", "instance_group", "backend_address_pool"];
/// How the types end that get no requests until a listener or a rule names them.
const POOLS: [&str; 3] = ["_target_group", "_backend_service", "_target_pool"];
const LISTENERS: [&str; 5] = ["_listener", "_listener_rule", "_forwarding_rule", "_url_map", "_proxy"];
const CLUSTER_PORT: u16 = 8201;

#[derive(Clone)]
struct Link<'s> {
    to: &'s Resource,
    uncertainty: Uncertainty,
}

/// The links of each address, in both directions.
pub struct Links<'s> {
    pub stack: &'s Stack,
    of_address: BTreeMap<&'s str, Vec<Link<'s>>>,
}

impl<'s> Links<'s> {
    pub fn new(stack: &'s Stack) -> Self {
        let mut of_address = BTreeMap::<&str, Vec<Link>>::new();
        for from in &stack.resources {
            for (value, kind) in from.values.parts().into_iter().flat_map(linking_arguments) {
                let uncertainty = value.uncertainty.clone().or_else(|| from.uncertainty());
                for to in stack.named_by(&value, kind) {
                    let uncertainty = uncertainty.clone().or_else(|| other_port(from, to));
                    for [from, to] in [[from, to], [to, from]] {
                        of_address
                            .entry(&from.address)
                            .or_default()
                            .push(Link { to, uncertainty: uncertainty.clone() });
                    }
                }
            }
        }
        Self { stack, of_address }
    }

    /// The balancers in front of a machine or a group, by their addresses.
    fn balancers(&self, machine: &'s Resource) -> BTreeMap<&'s str, Link<'s>> {
        let mut reached = vec![Link { to: machine, uncertainty: None }];
        for kind in BETWEEN {
            let mut next = self.neighbours(&reached);
            next.retain(|_, link| link.to.kind.ends_with(kind));
            reached.extend(next.into_values());
        }
        let mut found = self.neighbours(&reached);
        found.retain(|_, link| !backends(link.to, self.stack).is_empty());
        found
    }

    fn neighbours(&self, reached: &[Link<'s>]) -> BTreeMap<&'s str, Link<'s>> {
        let mut found = BTreeMap::new();
        for from in reached {
            for Link { to, uncertainty } in self.of_address.get(&*from.to.address).into_iter().flatten() {
                found.insert(
                    &*to.address,
                    Link { to, uncertainty: from.uncertainty.clone().or(uncertainty.clone()) },
                );
            }
        }
        found
    }

    /// Whether a balancer asks this machine what only a server answers. A gateway may ask it of other
    /// machines.
    pub fn checks_server(&self, machine: &'s Resource) -> bool {
        self.balancers(machine)
            .values()
            .any(|link| backends(link.to, self.stack).iter().all(Backend::checks_server))
    }

    /// `ports` are those of the servers' API.
    pub fn route(&self, cluster: &[&'s Resource], ports: &[u16]) -> Fact<Route> {
        of_clients(self.backends(cluster), ports).or(unattached(self.stack))
    }

    pub fn backends(&self, cluster: &[&'s Resource]) -> Vec<Backend> {
        let of_each: Vec<_> = cluster.iter().map(|machine| self.balancers(machine)).collect();
        let mut found = Vec::new();
        for (address, link) in of_each.iter().flatten().collect::<BTreeMap<_, _>>() {
            let is_partial = !of_each.iter().all(|balancers| balancers.contains_key(address));
            let uncertainty = is_partial
                .then(|| "only some of the nodes are behind it".into())
                .or(link.uncertainty.clone())
                .or_else(|| unused(link.to, self.stack));
            let reached = backends(link.to, self.stack).into_iter();
            found.extend(
                reached
                    .map(|backend| Backend { route: made_uncertain(backend.route, &uncertainty), ..backend }),
            );
        }
        found
    }
}

/// The values of a block's arguments that are among the `LINKS`, each with the type that it names.
fn linking_arguments(block: &Value) -> Vec<(Value, &'static str)> {
    let Some(entries) = block.entries() else { return Vec::new() };
    let all = LINKS.into_iter().flat_map(|(names, kind)| names.split(' ').map(move |name| (name, kind)));
    let set = all.filter(|(name, _)| entries.contains_key(*name));
    set.flat_map(|(name, kind)| block.all(name).into_iter().map(move |value| (value, kind))).collect()
}

fn other_port(attachment: &Resource, pool: &Resource) -> Uncertainty {
    if attachment.values.get("port")?.text() != pool.values.get("port")?.text() {
        Some("the machines are attached with another port".into())
    } else {
        None
    }
}

/// Why the pool may get no requests.
fn unused(pool: &Resource, stack: &Stack) -> Uncertainty {
    let is_among =
        |resource: &Resource, kinds: &[&str]| kinds.iter().any(|kind| resource.kind.ends_with(kind));
    if !is_among(pool, &POOLS) {
        return None;
    }
    let listeners = stack.resources.iter().filter(|resource| is_among(resource, &LISTENERS));
    let uncertainties = listeners.filter_map(|listener| {
        let reference = listener.values.parts().into_iter().find(|part| pool.is_named_by(part))?;
        Some(listener.uncertainty().or(reference.uncertainty.clone()))
    });
    uncertainties.min().unwrap_or_else(|| Some("no listener among your files sends requests there".into()))
}

/// A balancer that looks like that of servers, although no reference says so.
pub fn unattached(stack: &Stack) -> Fact<Route> {
    let all = stack.resources.iter().flat_map(|resource| backends(resource, stack));
    let ports = &[Address::API_PORT];
    of_clients(all.filter(|backend| is_of_api(backend, ports)).collect(), ports)
        .made_uncertain("no reference leads from the servers to that balancer")
}

fn is_of_api(backend: &Backend, ports: &[u16]) -> bool {
    backend.checks_server() || backend.port.is_some_and(|port| ports.contains(&port))
}

/// The slowest of the routes that clients may use.
fn of_clients(mut backends: Vec<Backend>, ports: &[u16]) -> Fact<Route> {
    let has_api = backends.iter().any(|backend| is_of_api(backend, ports));
    backends.retain(|backend| backend.port != Some(CLUSTER_PORT) && (is_of_api(backend, ports) || !has_api));
    backends.sort_by_key(|backend| backend.check().map(HealthCheck::drops_after).map(|span| span.0));
    let Some(slowest) = backends.pop() else { return Fact::Unknown };
    let route = slowest.route.clone();
    if !slowest.checks_one_of(ports) {
        route.made_uncertain("its health check asks a port on which no file shows the servers to listen")
    } else if backends.iter().any(|other| other.route.value() != route.value()) {
        route.made_uncertain("the nodes are also behind a balancer with another health check")
    } else if has_api {
        route
    } else {
        route.made_uncertain("neither its port nor its health check shows that it is for the servers")
    }
}
