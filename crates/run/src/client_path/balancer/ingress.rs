//! The ways by which clients come to the balancer's host, and whether their requests get through.

use super::needs::{Backend, Bind, Needs, is_local};
use crate::client_path::setting::ClientEnvironment;
use crate::site::HostedNodes;
use ipnet::Ipv4Net;
use reqwest::Method;
use serde_json::json;
use std::net::{Ipv4Addr, SocketAddr, TcpListener};
use std::sync::Arc;
use vaultquake_client::{Client, DefaultHeaders, Endpoint, TlsMaterial};
use vaultquake_cluster::hosts::{Host, Relay};
use vaultquake_input::Hcl;
use vaultquake_input::configcheck::Address;
use vaultquake_model::error::Result;
use vaultquake_model::{FileDifference, Route, Scenario, bail};

/// The most networks of access rules, and the most listeners, that are tried.
const TRIED_MAX: usize = 4;
const REDIRECT: u16 = 307;

pub struct Entrance {
    /// As clients write it.
    pub url: String,
    /// It leads there from this machine.
    pub endpoint: Endpoint,
    pub relay: Relay,
    pub assumptions: Vec<FileDifference>,
    /// The network of the access rule from which its clients come.
    pub network: Option<Ipv4Net>,
    from: Arc<Host>,
    to: SocketAddr,
}

/// The addresses of the balancer in the files of its Agents and of the nodes.
fn stated_addresses(id: &str, nodes: &HostedNodes, scenario: &Scenario) -> Vec<Address> {
    let clients = scenario.deployment.client_path.clients.iter();
    let of_clients =
        clients.filter(|client| client.route == Route::Service(id.to_owned())).filter_map(|client| {
            Hcl::parse(&client.config.as_ref()?.text).ok()?.get("vault")?.get("address")?.text()
        });
    let all = of_clients.chain(nodes.nodes[0].config.api_addr()).filter_map(|text| Address::parse(&text));
    all.filter(|address| nodes.front.names().contains(&address.host)).collect()
}

/// The likeliest first. If the files state an address, no other is tried.
pub fn ingresses(
    id: &str,
    needs: &Needs,
    backend: &Backend,
    nodes: &HostedNodes,
    setting: &ClientEnvironment,
) -> Result<Vec<Entrance>> {
    let is_reachable = |bind: &Bind| !bind.host.as_deref().is_some_and(is_local);
    let mut binds: Vec<_> = backend.binds.iter().collect();
    if !backend.binds.iter().any(is_reachable) {
        binds.extend(&needs.binds);
    }
    binds.sort_by_key(|bind| (!bind.ends_tls, bind.port == 80));
    let nodes_have_tls = setting.nodes[0].endpoint.tls.is_some();
    let mut addresses = stated_addresses(id, nodes, setting.scenario);
    let is_stated = !addresses.is_empty();
    let guesses = if is_stated { 0 } else { TRIED_MAX };
    for bind in binds.iter().take(guesses) {
        let schemes: &[&str] = match bind.port {
            port if port == 443 || bind.ends_tls => &["https"],
            _ if nodes_have_tls => &["https", "http"],
            _ => &["http"],
        };
        let bound_host = if is_reachable(bind) { bind.host.as_ref() } else { None };
        let host = backend.public_name.as_ref().or(bound_host).unwrap_or(&nodes.front.name);
        addresses.extend(schemes.iter().map(|scheme| Address {
            scheme: Some(scheme.to_string()),
            host: host.clone(),
            port: Some(bind.port),
        }));
    }
    let mut found = Vec::new();
    for (from, network) in client_hosts(needs, nodes)? {
        for address in &addresses {
            let bind = binds.iter().find(|bind| bind.port == address.port_or_default() && is_reachable(bind));
            let mut ingress =
                Entrance::open(address, bind.copied().unwrap_or(&Bind::default()), &from, nodes)?;
            if !is_stated {
                let done = format!("Clients used {}, because no file has their address.", ingress.url);
                let can_change_result =
                    ingress.endpoint.tls.is_none() && (nodes_have_tls || binds[0].ends_tls);
                ingress.assumptions.push(FileDifference {
                    can_change_result,
                    ..FileDifference::minor(done, "the scheme, name and port that yours use")
                });
            }
            if let Some(network) = network {
                let done = format!("Clients came from {network}, which an access rule admits.");
                ingress.assumptions.push(FileDifference::decisive(done, "whether it admits yours"));
            }
            found.push(Entrance { network, ..ingress });
        }
    }
    Ok(found)
}

/// Any host, and then one in each network that an access rule names.
fn client_hosts(needs: &Needs, nodes: &HostedNodes) -> Result<Vec<(Arc<Host>, Option<Ipv4Net>)>> {
    let parse = |text: &String| {
        text.parse::<Ipv4Net>().ok().or_else(|| text.parse::<Ipv4Addr>().ok().map(Ipv4Net::from))
    };
    let named = needs
        .client_networks
        .iter()
        .filter_map(parse)
        .filter(|allowed| !is_local(&allowed.addr().to_string()));
    let mut hosts = vec![(nodes.site.add_client_host("balanced-clients")?, None)];
    for (address, network) in
        named.filter_map(|allowed| Some((nodes.site.free_address(&allowed)?, allowed))).take(TRIED_MAX)
    {
        hosts.push((nodes.site.network.add_host(&[address])?, Some(network)));
    }
    Ok(hosts)
}

impl Entrance {
    fn open(address: &Address, bind: &Bind, from: &Arc<Host>, nodes: &HostedNodes) -> Result<Self> {
        let port = address.port_or_default();
        let scheme = address.scheme.as_deref().unwrap_or("https");
        let literal =
            [&address.host].into_iter().chain(&bind.host).find_map(|host| host.parse::<Ipv4Addr>().ok());
        let to = SocketAddr::new(literal.map_or(nodes.front.address, Into::into), port);
        let authority = match (scheme, port) {
            ("https", 443) | ("http", 80) => address.host.clone(),
            _ => format!("{}:{port}", address.host),
        };
        let client_certificate = nodes.site.ca.issue("balanced-client", Ipv4Addr::LOCALHOST.into())?;
        let shows_certificate = bind.verifies_clients || nodes.client_certificate.is_some();
        let tls = TlsMaterial::from_files(
            &nodes.site.ca.ca_file(),
            shows_certificate.then_some((&*client_certificate.cert_file, &*client_certificate.key_file)),
        )?;
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?;
        let endpoint = Endpoint::new(&format!("{scheme}://{}", listener.local_addr()?), Some(&tls))?
            .known_as(&address.host)?
            .carrying(DefaultHeaders::new(None, [("host", &*authority)])?.into());
        let demands = [
            (bind.expects_proxy, "Clients sent the PROXY header that the balancer demands."),
            (
                bind.verifies_clients && nodes.client_certificate.is_none(),
                "Clients showed the certificate that the balancer demands.",
            ),
        ];
        let met = demands.into_iter().filter(|(applies, _)| *applies);
        Ok(Self {
            url: format!("{scheme}://{authority}"),
            endpoint,
            relay: Relay::via(listener, from.clone(), to, bind.expects_proxy)?,
            assumptions: met.map(|(_, done)| FileDifference::decisive(done, "whether yours do")).collect(),
            network: None,
            from: from.clone(),
            to,
        })
    }

    /// The names of a host resolve to its first address, and the balancer may listen only on another.
    pub fn serve_by_name(&self, front: &Host) -> Result<Option<Relay>> {
        let listener = front.listen(SocketAddr::new(front.address, self.to.port())).ok();
        Ok(listener.map(|listener| Relay::via(listener, self.from.clone(), self.to, false)).transpose()?)
    }

    /// Writes and reads a secret, on as many connections as there are nodes.
    pub async fn try_requests(&self, setting: &ClientEnvironment<'_>) -> Result<()> {
        if let Err(error) = self.from.connect(self.to).await {
            bail!("{}", error.kind());
        }
        let path = match setting.scenario.blueprint.kv() {
            Some(_) => setting.keys.path_beside("data", 0, "balanced"),
            None => "cubbyhole/balanced".to_owned(),
        };
        let body = json!({ "data": { "through": "the balancer" } });
        for turn in 0..setting.nodes.len().max(2) {
            let client =
                Client::new(&self.endpoint)?.with_token(&setting.access.root_token).without_quota_wait();
            // Some clients write with PUT, and others with POST.
            let write = if turn % 2 == 0 { Method::PUT } else { Method::POST };
            for (method, body) in [(write, Some(&body)), (Method::GET, None)] {
                let response = client.call(method.clone(), &path, body).await.map_err(|error| {
                    format!(
                        "a {method} got no response: {}",
                        error.to_string().rsplit(": ").next().unwrap_or_default()
                    )
                })?;
                if !response.is_success() && response.status != REDIRECT {
                    let errors =
                        response.body.get("errors").map(|_| format!(" ({})", response.errors().trim()));
                    bail!("a {method} got status {}{}", response.status, errors.unwrap_or_default());
                }
            }
        }
        Ok(())
    }
}
