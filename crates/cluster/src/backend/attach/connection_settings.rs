//! How the addresses of an attach file are reached: certificates, headers and proxies.

use crate::backend::Node;
use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;
use vaultquake_client::{DefaultHeaders, Endpoint, EndpointError, ProxySettings, TlsMaterial};
use vaultquake_model::{AttachFile, AttachNode, AttachService, NodeId, TLS_NOT_VERIFIED};

/// The nodes of an attach file, with the TLS files and headers that we need to reach them.
pub fn nodes_of(file: &AttachFile) -> Result<Vec<Node>, EndpointError> {
    let reach = Reach::new(file)?;
    let node = |node: &AttachNode| {
        let name = node.tls_server_name.as_ref().or(file.tls_server_name.as_ref());
        reach.node(&node.id, &node.api_addr, name, file.addresses.as_deref())
    };
    file.nodes.iter().map(node).collect()
}

/// The services of an attach file. Their addresses stay the same while the nodes behind them move.
pub fn services_of(file: &AttachFile) -> Result<Vec<Node>, EndpointError> {
    let reach = Reach::new(file)?;
    let name = file.tls_server_name.as_ref();
    let service = |service: &AttachService| {
        reach.node(&NodeId::new(service.id.as_str()), &service.api_addr, name, None)
    };
    file.services.iter().map(service).collect()
}

/// The proxies of the environment, if the file asks for them. No proxy knows the addresses of nodes that
/// move.
pub fn proxies_of(file: &AttachFile) -> ProxySettings {
    if file.use_proxy && file.addresses.is_none() {
        ProxySettings::of_this_process()
    } else {
        ProxySettings::default()
    }
}

/// The certificates of an attach file; `None` if it names none.
pub fn tls_of(file: &AttachFile) -> Result<Option<TlsMaterial>, EndpointError> {
    let identity = file.client_cert.as_deref().zip(file.client_key.as_deref());
    if file.tls_skip_verify {
        TlsMaterial::unverified(identity).map(Some)
    } else {
        file.ca_cert.as_ref().map(|ca| TlsMaterial::from_files(ca, identity)).transpose()
    }
}

/// What users must know about the way to these nodes, one sentence each.
pub fn connection_remarks(nodes: &[Node]) -> Vec<String> {
    let mut remarks = Vec::new();
    if nodes.iter().filter_map(|node| node.endpoint.tls.as_ref()).any(|tls| !tls.verifies()) {
        remarks.push(TLS_NOT_VERIFIED.to_owned());
    }
    let mut proxied: BTreeMap<String, Vec<&str>> = BTreeMap::new();
    for node in nodes {
        if let Some(proxy) = node.endpoint.proxy() {
            proxied.entry(proxy.to_string()).or_default().push(node.id.as_str());
        }
    }
    remarks.extend(proxied.into_iter().map(|(proxy, ids)| {
        format!("requests to {} go through {proxy}, whose delays are part of every latency", ids.join(", "))
    }));
    remarks
}

/// What every request needs.
struct Reach {
    tls: Option<TlsMaterial>,
    carried: Arc<DefaultHeaders>,
    proxies: ProxySettings,
}

impl Reach {
    fn new(file: &AttachFile) -> Result<Self, EndpointError> {
        let headers = file.headers.iter().map(|(name, value)| (name.as_str(), value.0.as_str()));
        let carried = Arc::new(DefaultHeaders::new(file.namespace.as_deref(), headers)?);
        Ok(Self { tls: tls_of(file)?, carried, proxies: proxies_of(file) })
    }

    fn node(
        &self,
        id: &NodeId,
        api_addr: &str,
        server_name: Option<&String>,
        addresses: Option<&Path>,
    ) -> Result<Node, EndpointError> {
        let tls = self.tls.as_ref();
        let endpoint = match addresses {
            Some(file) => Endpoint::found_in(file, api_addr, tls)?,
            None => Endpoint::through(&self.proxies, api_addr, tls)?,
        };
        let endpoint = endpoint.carrying(self.carried.clone());
        let endpoint = match server_name {
            Some(name) => endpoint.known_as(name)?,
            None => endpoint,
        };
        Ok(Node { id: id.clone(), endpoint })
    }
}
