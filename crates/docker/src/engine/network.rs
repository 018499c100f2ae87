//! A run's own network: a bridge with a subnet that we choose, so that nodes can have fixed addresses.

use super::subnet::routed;
use super::{DockerError, Engine, Owner, Subnet};
use bollard::models::{Ipam, IpamConfig, NetworkCreateRequest};
use bollard::query_parameters::ListNetworksOptions;
use ipnet::Ipv4Net;

impl Engine {
    /// Creates the network in the first free subnet of `candidates`.
    pub async fn create_network(
        &self,
        owner: &Owner,
        name: &str,
        candidates: &[Subnet],
    ) -> Result<Subnet, DockerError> {
        self.create_bridge(owner, name, candidates, false).await
    }

    /// An internal network has no route out.
    pub(crate) async fn create_bridge(
        &self,
        owner: &Owner,
        name: &str,
        candidates: &[Subnet],
        is_internal: bool,
    ) -> Result<Subnet, DockerError> {
        let mut taken = self.subnets_of(name).await?;
        // A runner container sees the routes of the engine's machine in its first process.
        for table in ["/proc/net/route", "/proc/1/net/route"] {
            taken.extend(routed(&std::fs::read_to_string(table).unwrap_or_default()));
        }
        for subnet in candidates.iter().filter(|subnet| subnet.is_free(&taken)) {
            let range = IpamConfig {
                subnet: Some(subnet.text()),
                gateway: Some(subnet.gateway().to_string()),
                ..IpamConfig::default()
            };
            let request = NetworkCreateRequest {
                name: name.to_owned(),
                driver: Some("bridge".to_owned()),
                internal: Some(is_internal),
                labels: Some(owner.labels()),
                ipam: Some(Ipam { config: Some(vec![range]), ..Ipam::default() }),
                ..NetworkCreateRequest::default()
            };
            let made = self.api.create_network(request).await;
            match made.map_err(DockerError::failed(format!("create the network {name}"))) {
                Ok(_) => return Ok(*subnet),
                // Another process took this subnet first. The next one may still be free.
                Err(DockerError::Failed { why: reason, .. })
                    if reason.contains("overlaps") || reason.contains("is already used") => {}
                Err(error) => return Err(error),
            }
        }
        Err(DockerError::NoSubnet { tried: candidates.len() })
    }

    /// The subnets of all networks on the engine. Fails if a network has this name already, because the
    /// engine would create a second one with the same name.
    async fn subnets_of(&self, name: &str) -> Result<Vec<Ipv4Net>, DockerError> {
        let networks = self.api.list_networks(None::<ListNetworksOptions>).await;
        let networks = networks.map_err(DockerError::failed("list its networks"))?;
        if networks.iter().any(|network| network.name.as_deref() == Some(name)) {
            return Err(DockerError::NameTaken { kind: "network", name: name.to_owned() });
        }
        let configs = networks.into_iter().filter_map(|network| network.ipam?.config).flatten();
        // IPv6 subnets do not parse. They do not matter here.
        Ok(configs.filter_map(|config| config.subnet?.parse().ok()).collect())
    }
}
