//! Relates the balancer, the clients and the alerts to the rest of a deployment, and adds the weaknesses of their files.

mod alerts;
mod balancers;
mod clients;
mod server_files;
#[cfg(test)]
pub(crate) mod tests;

pub(crate) use server_files::ServerFiles;

use crate::{Deployment, balancer};

/// Called last, when everything else has been read.
pub(crate) fn complete(deployment: &mut Deployment) {
    let (server, nodes) = (ServerFiles::of(&deployment.server), deployment.server.nodes);
    let mut addresses = server.node_addresses();
    if let Some(balancer) = &mut deployment.balancer
        && let Some(behaviour) = balancer::behaviour(balancer)
    {
        deployment.weaknesses.extend(balancers::weaknesses(balancer, &behaviour, nodes));
        let fitted = balancer::with_servers(&balancer.for_drills, usize::from(nodes));
        if fitted != balancer.for_drills {
            balancer.for_drills = fitted;
            let place = balancer.source.place(behaviour.first_server_line);
            deployment.assumptions.push(format!(
                "{place} lists more servers than there are nodes; drills use the first {nodes}."
            ));
        }
        addresses.extend(behaviour.servers.into_iter().filter(|_| !behaviour.finds_servers));
    }
    if let Some(rules) = &deployment.rules {
        deployment.weaknesses.extend(alerts::weaknesses(rules, &server, deployment.server.product));
    }
    clients::complete(deployment, &addresses);
}
