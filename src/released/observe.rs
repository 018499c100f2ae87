//! Functions of the library that were replaced, under their old names and signatures.

use std::time::Duration;
use vaultquake_client::{ClientError, LoadClient};
use vaultquake_cluster::backend::Node;
use vaultquake_load::Keyspace;
use vaultquake_model::NodeId;
use vaultquake_model::record::Journal;
use vaultquake_run::observe::{self, Listed, ReadSource};

#[deprecated = "use `read_back_from_leader`, which follows the leader and repeats failed reads"]
pub async fn read_back(
    keys: &Keyspace,
    written: &[u32],
    node: &NodeId,
    client: &LoadClient,
    token: &str,
    journal: &Journal,
) {
    let holder = || Some(ReadSource { node, wire: client });
    observe::read_back(keys, written, holder, token, Duration::ZERO, journal).await;
}

#[deprecated = "use `read_restored_from`"]
pub async fn read_restored(
    keys: &Keyspace,
    written: &[u32],
    client: &LoadClient,
    token: &str,
    journal: &Journal,
) -> Result<(), String> {
    // The events of a restored store name no node.
    let node = NodeId::new("restored");
    observe::read_restored(keys, written, ReadSource { node: &node, wire: client }, token, journal).await
}

#[deprecated = "use `compare_nodes_and_lists`, which also finds keys that no node lists"]
pub async fn compare_nodes(nodes: &[Node], token: &str, journal: &Journal) -> Result<(), ClientError> {
    observe::compare_nodes(nodes, token, &Listed::new(), journal).await
}
