//! What a run adds to the number of clients by which an attached Vault is billed. It is shown before anything
//! is created.

use super::RunError;
use std::collections::BTreeSet;
use std::time::Duration;
use vaultquake_client::Client;
use vaultquake_cluster::backend::Cluster;
use vaultquake_cluster::backend::attach::AttachCluster;
use vaultquake_cluster::bootstrap::{Identities, Logins, Progress};
use vaultquake_model::{FaultKind, Product, Scenario, Workload};

/// Chooses as whom the tenants log in, and says what that costs. OpenBao counts no clients, so nothing stays
/// there.
pub(super) async fn choose_logins(
    cluster: &AttachCluster,
    operator: &Client,
    scenario: &Scenario,
    steps: &dyn Progress,
) -> Result<Logins, RunError> {
    let nodes = cluster.nodes().len();
    if cluster.product() == Product::OpenBao.name() {
        return Ok(Logins::NewIdentities);
    }
    // These faults can log in with roles of their own: a revocation with one for each node.
    let roles = scenario.timeline.iter().map(|step| match step.fault {
        FaultKind::Expire => 1,
        FaultKind::Revoke => nodes,
        _ => 0,
    });
    let clients = usize::from(scenario.blueprint.tenants) + roles.sum::<usize>();
    let adds = format!("this run adds up to {clients} to Vault's count of clients for the month");
    announce_other_logins(scenario, steps);
    let (logins, more) = if Identities::are_allowed(operator).await? {
        (
            Logins::SharedIdentities,
            "less those that earlier runs added: all runs share the entities `vq-client-N`. They stay, \
             without policy or login, until `vaultquake clean --cluster FILE` removes them",
        )
    } else {
        (
            Logins::NewIdentities,
            "and so does every further run, because the token may not use the entities `vq-client-N`. To \
             share them between runs, give it the rules of `vaultquake attach policy`",
        )
    };
    steps.step(&format!("{adds}, {more}"), Duration::ZERO);
    Ok(logins)
}

/// Logins by other auth methods share no entity with earlier runs.
fn announce_other_logins(scenario: &Scenario, steps: &dyn Progress) {
    if scenario.deployment.client_path.has_pods() {
        steps.step(
            "the pods of `clients` add 1 to Vault's count of clients for the month, in every run",
            Duration::ZERO,
        );
    }
    let workloads: BTreeSet<Workload> = scenario.load.iter().map(|load| load.workload).collect();
    for workload in workloads.into_iter().filter(|it| it.is_login() && *it != Workload::ApproleLogin) {
        let clients = if workload.is_preset() { "1" } else { "1 for each user or role that logs in" };
        let adds =
            format!("`{workload}` adds {clients} to Vault's count of clients for the month, in every run");
        steps.step(&adds, Duration::ZERO);
    }
}
