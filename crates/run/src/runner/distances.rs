//! Puts the distances between the sites of a cluster in force, and measures what was reached.
//!
//! The network knows the nodes, and one party for all clients. So clients in one site get their delay from
//! the network, and with them balancers and applications. Loads from several sites get a proxy for each site
//! instead, in front of the nodes.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};
use vaultquake_client::{Endpoint, LoadClient};
use vaultquake_cluster::backend::{Cluster, LinkNeeds, Links, Node};
use vaultquake_cluster::machine::ports::{self, ReservedPort};
use vaultquake_cluster::proxy::{Dialers, Front, Proxy};
use vaultquake_cluster::tasks::join_all;
use vaultquake_load::LoadEngine;
use vaultquake_model::error::{Context, Result};
use vaultquake_model::record::Journal;
use vaultquake_model::{
    Distance, Event, LinkMap, NodeId, Party, ProbeWhen, Scenario, Sender, Sites, bail, median,
};

/// The requests with which the distance of clients is measured. The first ones may open a connection.
const REQUESTS: usize = 7;
/// A delay is never shorter than requested. Less than this share means that it is not in force.
const REACHED_SHARE_MIN: f64 = 0.9;

/// The links that the faults and the sites of a scenario need.
pub(super) fn link_needs(scenario: &Scenario) -> LinkNeeds {
    let of_faults = crate::fault::link_needs(&scenario.timeline);
    let has_sites = scenario.deployment.sites.is_some();
    LinkNeeds {
        peers: of_faults.peers || has_sites,
        clients: of_faults.clients || has_sites && !scenario.has_clients_in_several_sites(),
    }
}

/// The state of the network without any fault.
pub(super) fn link_map(scenario: &Scenario, cluster: &dyn Cluster) -> LinkMap {
    let Some(sites) = &scenario.deployment.sites else { return LinkMap::default() };
    let nodes = ids(cluster.nodes());
    let mut map = sites.links_between(&nodes);
    if !scenario.has_clients_in_several_sites() {
        map.0.extend(sites.links_of_clients(&sites.clients, &nodes).0);
    }
    map
}

pub(super) async fn put_in_force(scenario: &Scenario, cluster: &dyn Cluster) -> Result<()> {
    if scenario.deployment.sites.is_none() {
        return Ok(());
    }
    let set = links_of(cluster)?.set(&link_map(scenario, cluster)).await;
    set.context("the delays between the sites cannot be set")?;
    Ok(())
}

fn links_of(cluster: &dyn Cluster) -> Result<&dyn Links> {
    Ok(cluster.links().ok_or("the network of this cluster cannot have the delays of `sites`")?)
}

fn ids(nodes: &[Node]) -> Vec<NodeId> {
    nodes.iter().map(|node| node.id.clone()).collect()
}

/// The distances of one run. Dropping this closes the proxies of the clients.
pub(super) struct Distances<'r> {
    scenario: &'r Scenario,
    sites: &'r Sites,
    cluster: &'r dyn Cluster,
    /// For each site with clients, the endpoints at which they reach the nodes, in the cluster's order.
    endpoints: BTreeMap<&'r str, Vec<Endpoint>>,
    proxies: Vec<(Proxy, Vec<ReservedPort>)>,
}

impl<'r> Distances<'r> {
    /// `None` if the cluster has no sites.
    pub async fn start(scenario: &'r Scenario, cluster: &'r dyn Cluster) -> Result<Option<Self>> {
        let Some(sites) = &scenario.deployment.sites else { return Ok(None) };
        put_in_force(scenario, cluster).await?;
        let mut distances =
            Self { scenario, sites, cluster, endpoints: BTreeMap::new(), proxies: Vec::new() };
        let of_loads = (0..scenario.load.len()).filter_map(|load| scenario.site_of_load(load));
        for site in of_loads.chain([sites.clients.as_str()]) {
            if distances.endpoints.contains_key(site) {
                continue;
            }
            let endpoints = if scenario.has_clients_in_several_sites() {
                distances.start_proxy(site).await.context("the proxy for the clients of a site")?
            } else {
                cluster.nodes().iter().map(|node| node.endpoint.clone()).collect()
            };
            distances.endpoints.insert(site, endpoints);
        }
        Ok(Some(distances))
    }

    async fn start_proxy(&mut self, site: &str) -> Result<Vec<Endpoint>> {
        let nodes = self.cluster.nodes();
        let proxy = Proxy::start()?;
        let ports = ports::reserve(nodes.len())?;
        let mut endpoints = Vec::new();
        for (node, port) in nodes.iter().zip(&ports) {
            if self.sites.site_of(&node.id) == Some(site) {
                endpoints.push(node.endpoint.clone());
                continue;
            }
            let party = Party::Node(node.id.clone());
            let behind = node.endpoint.address;
            proxy.open(&Front { listen: port.addr(), party, behind, dialers: Dialers::Clients })?;
            endpoints.push(node.endpoint.behind_proxy_at(port.addr()));
        }
        proxy.set(self.sites.links_of_clients(site, &ids(nodes))).await?;
        self.proxies.push((proxy, ports));
        Ok(endpoints)
    }

    /// Lets each of the first `loads` lines reach the nodes from its site.
    pub fn place_loads(&self, engine: &LoadEngine, loads: usize) -> Result<()> {
        if !self.scenario.has_clients_in_several_sites() {
            return Ok(());
        }
        for load in 0..loads {
            let site = self.scenario.site_of_load(load).unwrap_or(&self.sites.clients);
            let clients = self.endpoints[site].iter().map(|endpoint| LoadClient::new(endpoint).map(Arc::new));
            engine.set_clients(load, clients.collect::<Result<_, _>>()?);
        }
        Ok(())
    }

    /// Measures the round trips to the `running` nodes, and writes them to the journal.
    ///
    /// # Errors
    /// A delay is not in force.
    pub async fn measure(&self, when: ProbeWhen, running: &[NodeId], journal: &Journal) -> Result<()> {
        let mut samples = self.between_nodes(links_of(self.cluster)?, running).await;
        samples.extend(self.of_clients(running).await);
        let mut by_sites: BTreeMap<(Sender, &str, &str), Vec<f64>> = BTreeMap::new();
        for Sample { sender, from, to, round_trip_ms } in samples {
            let requested_ms = self.sites.round_trip(from, to).as_ms();
            if round_trip_ms < requested_ms * REACHED_SHARE_MIN {
                bail!("a round trip from {from} to {to} took {round_trip_ms:.1} ms, not {requested_ms} ms");
            }
            by_sites.entry((sender, from, to)).or_default().push(round_trip_ms);
        }
        if by_sites.is_empty() && when == ProbeWhen::Before {
            bail!("no round trip between the sites could be measured");
        }
        let distance = |((sender, from, to), round_trips_ms): ((Sender, &str, &str), Vec<f64>)| {
            Some(Distance {
                sender,
                from: from.to_owned(),
                to: to.to_owned(),
                requested_ms: self.sites.round_trip(from, to).as_ms(),
                reached_ms: (median(round_trips_ms)? * 1e3).round() / 1e3,
            })
        };
        let distances = by_sites.into_iter().filter_map(distance).collect();
        journal.write(Event::DistancesMeasured { when, distances });
        Ok(())
    }

    /// Probe packets go in both directions between each two nodes in different sites.
    async fn between_nodes(&self, links: &dyn Links, running: &[NodeId]) -> Vec<Sample<'r>> {
        let one_way_ms = async |from, to| median(links.probe(from, to).await.ok()?.delays_ms);
        let sample = async |(one, other)| {
            let from = self.sites.site_of(one)?;
            let to = self.sites.site_of(other)?;
            // Each pair of sites is measured once.
            if from >= to {
                return None;
            }
            let (there_ms, back_ms) = tokio::join!(one_way_ms(one, other), one_way_ms(other, one));
            Some(Sample { sender: Sender::Nodes, from, to, round_trip_ms: there_ms? + back_ms? })
        };
        let pairs = running.iter().flat_map(|one| running.iter().map(move |other| (one, other)));
        join_all(pairs.map(sample)).await.into_iter().flatten().collect()
    }

    async fn of_clients(&self, running: &[NodeId]) -> Vec<Sample<'r>> {
        let mut samples = Vec::new();
        for (&from, endpoints) in &self.endpoints {
            for (node, endpoint) in self.cluster.nodes().iter().zip(endpoints) {
                let Some(to) = self.sites.site_of(&node.id) else { continue };
                if to != from && running.contains(&node.id) {
                    samples.push(async move {
                        let round_trip_ms = request_ms(endpoint).await?;
                        Some(Sample { sender: Sender::Clients, from, to, round_trip_ms })
                    });
                }
            }
        }
        join_all(samples).await.into_iter().flatten().collect()
    }
}

/// The round trip between two parties in different sites.
struct Sample<'r> {
    sender: Sender,
    from: &'r str,
    to: &'r str,
    round_trip_ms: f64,
}

/// The median time of a request to which a node responds at once. `None` if it does not respond.
async fn request_ms(endpoint: &Endpoint) -> Option<f64> {
    const DEADLINE: Duration = Duration::from_secs(5);
    let client = LoadClient::new(endpoint).ok()?;
    let mut times_ms = Vec::new();
    for _ in 0..REQUESTS {
        let began = Instant::now();
        client.get("sys/leader", None, DEADLINE).await.ok()?;
        times_ms.push(began.elapsed().as_secs_f64() * 1e3);
    }
    median(times_ms)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fault::testing::{ScriptedLinks, networked};
    use serde_json::json;
    use vaultquake_client::testing::Scripted;
    use vaultquake_model::StatedSites;
    use vaultquake_model::testing::RunBuilder;

    #[tokio::test]
    async fn a_delay_that_is_not_in_force_is_an_error() {
        let node = Scripted::start(|_, _| Some((200, json!({})))).await;
        let links = ScriptedLinks { obeys: Some(0), ..Default::default() };
        let (context, _folder) = networked(&[&node, &node], Arc::new(links));
        let mut scenario = RunBuilder::new().build().info.scenario;
        let stated = StatedSites::from_json(&json!({ "east": "n1", "west": "n2", "round_trip": "20ms" }));
        scenario.deployment.sites = stated.unwrap().place(2, 2).ok();
        let distances = Distances::start(&scenario, context.cluster.as_ref()).await.unwrap().unwrap();
        let error =
            distances.measure(ProbeWhen::Before, context.view.ids(), &context.journal).await.unwrap_err();
        assert_eq!(error.to_string(), "a round trip from east to west took 0.2 ms, not 20 ms");
    }
}
