//! A proxy between each node and the storage, so that the way of one node can be cut or slowed.

use super::{Done, failed};
use crate::backend::FaultEvidence;
use crate::machine::ports::{self, ReservedPort};
use crate::proxy::{Dialers, Front, Proxy};
use crate::tasks::try_join_all;
use std::net::SocketAddr;
use vaultquake_model::{Impairment, LinkMap, NodeId, Party};

pub struct StorageLinks {
    proxy: Proxy,
    /// In the map of links, the storage has the name of the node that dials it.
    fronts: Vec<(NodeId, ReservedPort)>,
}

impl StorageLinks {
    pub fn open(nodes: &[NodeId], storage: SocketAddr) -> Done<Self> {
        let ports = ports::reserve(nodes.len()).map_err(failed)?;
        let links = Self {
            proxy: Proxy::start().map_err(failed)?,
            fronts: nodes.iter().cloned().zip(ports).collect(),
        };
        for (node, port) in &links.fronts {
            let party = Party::Node(node.clone());
            let front = Front { listen: port.addr(), party, behind: storage, dialers: Dialers::Clients };
            links.proxy.open(&front).map_err(failed)?;
        }
        Ok(links)
    }

    pub fn address_of(&self, node: &NodeId) -> Option<SocketAddr> {
        self.fronts.iter().find(|(id, _)| id == node).map(|(_, port)| port.addr())
    }

    /// Disturbs the links of `hit` and no others. Probes must show that on every link.
    pub async fn set(&self, hit: &[NodeId], impairment: &Impairment) -> Done<FaultEvidence> {
        let parties = hit.iter().cloned().map(Party::Node);
        let ways = parties.flat_map(|node| [(Party::Clients, node.clone()), (node, Party::Clients)]);
        let map = LinkMap(ways.map(|way| (way, impairment.clone())).collect());
        let applied = self.proxy.set(map).await.map_err(failed)?;
        if applied.disturbed == 0 && !hit.is_empty() {
            return Err(failed("no open connection to the storage was hit"));
        }
        let undisturbed = Impairment::default();
        let probes = self.fronts.iter().map(|(node, port)| {
            self.probe(node, port.addr(), if hit.contains(node) { impairment } else { &undisturbed })
        });
        let evidence = format!(
            "{} of {} open connections to the storage are disturbed; probes that arrived: {}",
            applied.disturbed,
            applied.open,
            try_join_all(probes).await?.join(", ")
        );
        Ok(FaultEvidence { at: applied.at, evidence })
    }

    async fn probe(&self, node: &NodeId, listen: SocketAddr, asked: &Impairment) -> Done<String> {
        let seen =
            self.proxy.probe(&Party::Clients, &Party::Node(node.clone()), listen).await.map_err(failed)?;
        let mut evidence = format!("{} of {} from {node}", seen.delays_ms.len(), seen.sent);
        let fastest_ms = seen.delays_ms.first();
        if !asked.delay.0.is_zero()
            && let Some(ms) = fastest_ms
        {
            evidence += &format!(" after at least {ms:.0} ms");
        }
        let fits = match fastest_ms {
            None => asked.cut.is_some(),
            Some(ms) => asked.cut.is_none() && *ms >= asked.delay.as_ms(),
        };
        if fits {
            Ok(evidence)
        } else {
            Err(failed(format!("the link should be {}, but {evidence} arrived", asked.words())))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use tokio::net::{TcpListener, TcpStream};
    use vaultquake_model::Cut;

    #[tokio::test]
    async fn a_cut_takes_effect_only_if_the_node_uses_its_link() {
        let storage = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let nodes = ["n1", "n2"].map(NodeId::new);
        let links = StorageLinks::open(&nodes, storage.local_addr().unwrap()).unwrap();
        let _dialled = TcpStream::connect(links.address_of(&nodes[0]).unwrap()).await.unwrap();
        let _accepted = storage.accept().await.unwrap();
        let cut = Impairment { cut: Some(Cut::BlackHole), ..Impairment::default() };
        let unused = links.set(&nodes[1..], &cut).await.err().unwrap().to_string();
        assert!(unused.contains("no open connection"), "{unused}");
        let evidence = links.set(&nodes[..1], &cut).await.unwrap().evidence;
        assert!(evidence.starts_with("1 of 1 open") && evidence.contains("arrived: 0 of "), "{evidence}");
    }
}
