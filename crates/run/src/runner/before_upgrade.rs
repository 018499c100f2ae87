//! What a rehearsal notes of its cluster before the first step, for its plan and for the rollback.

use crate::fault::FaultContext;
use crate::haproxy::RuntimeApi;
use std::collections::BTreeSet;
use std::sync::Arc;
use vaultquake_client::Client;
use vaultquake_cluster::backend::active_node;
use vaultquake_model::error::Result;
use vaultquake_model::{ProcedureEvent, UpgradeSide};

pub(super) struct BeforeUpgrade {
    pub faults: Arc<FaultContext>,
    pub contents: BTreeSet<String>,
}

impl BeforeUpgrade {
    pub async fn record(faults: &Arc<FaultContext>, haproxy: Option<RuntimeApi>) -> Result<Self> {
        let operator = operator(faults).await?;
        let mut balancer_servers = Vec::new();
        if let Some(api) = haproxy {
            for node in faults.cluster.founders() {
                balancer_servers
                    .push(api.server_of(faults.cluster.as_ref(), &node.id).await?.map(|it| it.name));
            }
        }
        let cluster_id =
            operator.get("sys/seal-status").await?.body["cluster_id"].as_str().map(str::to_owned);
        let key_threshold = faults.access.threshold;
        faults.journal.write(ProcedureEvent::Began { cluster_id, key_threshold, balancer_servers }.into());
        Ok(Self { contents: contents(&operator, &faults.prefix).await?, faults: faults.clone() })
    }

    pub fn is_upgraded(&self) -> bool {
        self.faults.node_with(UpgradeSide::From, false, &self.faults.view.running()).is_none()
    }
}

pub(super) async fn operator(faults: &FaultContext) -> Result<Client> {
    let leader = active_node(faults.cluster.nodes(), faults.back_within).await?;
    Ok(Client::new(&leader.endpoint)?.with_token(&faults.access.root_token))
}

/// The paths of mounts and policies. A copy loses those of the load, which have `prefix`, before its last
/// inventory.
pub(super) async fn contents(operator: &Client, prefix: &str) -> Result<BTreeSet<String>> {
    let mut paths = BTreeSet::new();
    for list in ["sys/mounts", "sys/auth"] {
        let mounts = operator.get(list).await?.body["data"].take();
        paths.extend(mounts.as_object().into_iter().flatten().map(|(path, _)| format!("{list}/{path}")));
    }
    let policies = operator.get("sys/policies/acl?list=true").await?.body["data"]["keys"].take();
    let names = policies.as_array().into_iter().flatten().filter_map(|name| name.as_str());
    paths.extend(names.map(|name| format!("sys/policies/acl/{name}")));
    paths.retain(|path| prefix.is_empty() || !path.contains(prefix));
    Ok(paths)
}
