//! Terraform's node pools of Kubernetes that are named after the server.

use crate::intake::address::names_the_server;
use crate::intake::platform::{self, MACHINES};
use crate::intake::terraform::{Resource, Stack, Value};
use crate::intake::{Fact, Operations};

const POOLS: [&str; 3] =
    ["google_container_node_pool", "aws_eks_node_group", "azurerm_kubernetes_cluster_node_pool"];
const OF_MACHINE: &str =
    "node_config.spot node_config.preemptible node_config.machine_type capacity_type priority vm_size";

/// If there are several pools, each may hold only a part of the servers.
pub(super) fn read(stack: &Stack, Operations { notes, details, .. }: &mut Operations) {
    let is_own = |pool: &&Resource| POOLS.contains(&&*pool.kind) && names_the_server(&pool.name);
    let [Resource { values, location, .. }] = stack.resources.iter().filter(is_own).collect::<Vec<_>>()[..]
    else {
        return;
    };
    let observations = platform::of_arguments(&MACHINES, values, OF_MACHINE).into_iter().flatten();
    details.observations.extend(
        observations.map(|observation| observation.made_uncertain(Some("the servers run in this node pool"))),
    );
    let zones = ["node_locations", "zones", "subnet_ids"].map(|path| values.all(path)).concat();
    if let Ok(count @ 1..) = u8::try_from(zones.len())
        && !zones.iter().any(Value::is_unknown)
    {
        notes.pool_zones = Fact::guessed(count, format!("the node pool at {location} has so many"));
    }
}
