//! The clock of a container, as its server reports it.

use super::fixture::block_on;
use super::nodes::private;
use super::strain::one_node_of;
use std::time::Duration;
use vaultquake_cluster::backend::{Cluster, Signal, shows_clock};
use vaultquake_cluster::server::ServerBinary;
use vaultquake_docker::backend::clock_unsupported;
use vaultquake_model::ResourceFault;
use vaultquake_test_support::Unmet;

pub fn supported() -> Result<(), Unmet> {
    clock_unsupported().map_or_else(super::strain::root, |reason| Err(Unmet::Missing(reason)))
}

pub fn stays_wrong_across_a_restart(binary: &ServerBinary) {
    let private = private("clock");
    block_on(async {
        let (cluster, _) = one_node_of(binary, &private).await;
        let node = &cluster.nodes()[0];
        let fault = ResourceFault::Clock { by_s: -3600 };
        let shows = async |by_s| shows_clock(node, by_s, Duration::from_secs(10)).await.unwrap();
        cluster.strain(&node.id, &fault).await.unwrap();
        shows(-3600).await;
        cluster.signal(&node.id, Signal::Kill).await.unwrap();
        cluster.start(&node.id).await.unwrap();
        shows(-3600).await;
        cluster.relieve(&node.id, &fault).await.unwrap();
        shows(0).await;
        cluster.tear_down().await.unwrap();
    });
}
