//! Starts HAProxy or nginx in front of the nodes, and waits until it routes as it would after a long time.
//!
//! If the nodes are on hosts, a user's file runs as it is on the host `front`. Every other configuration is
//! rewritten, and runs on this machine.

mod dns;
mod haproxy;
mod hosted;
mod ingress;
mod needs;
mod nginx;
mod rewritten;
mod running;
mod servers;

pub(crate) use hosted::name_balanced_hosts;
pub use nginx::Build as NginxBuild;
pub(super) use running::Running;

use super::setting::{ClientEnvironment, Trust};
use vaultquake_cluster::backend::Node;
use vaultquake_input::client_path::users_file;
use vaultquake_model::Balancer;
use vaultquake_model::error::Result;

pub(super) async fn start(
    balancer: &Balancer,
    setting: &ClientEnvironment<'_>,
    trust: &Trust,
) -> Result<(Running, Node)> {
    tracing::info!("starting the balancer {}", balancer.id);
    match setting.hosted.zip(users_file(&balancer.kind)) {
        Some((nodes, file)) => {
            let started = hosted::start(balancer, nodes, setting).await;
            // The account keeps its first failure, so one of the file itself stays.
            started.inspect_err(|reason| drop(setting.account.cannot_host(&file.path, reason)))
        }
        None => rewritten::start(balancer, setting, trust).await,
    }
}
