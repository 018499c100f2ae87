//! Tells the load what it needs to know about the cluster and its database.

use super::RunError;
use super::run_context::Run;
use crate::client_path::RunningPath;
use std::sync::Arc;
use vaultquake_client::LoadClient;
use vaultquake_cluster::backend::{Cluster, Node};
use vaultquake_cluster::services::Database;
use vaultquake_load::{DatabasePlan, ProgramPlan};

/// Clients of the services that loads can go through.
pub(super) fn service_clients(
    cluster: &dyn Cluster,
    path: &RunningPath,
) -> Result<Vec<(String, Arc<LoadClient>)>, RunError> {
    let client = |service: &Node| {
        let client = LoadClient::new(&service.endpoint);
        let client =
            client.map_err(|error| RunError::SetUp(format!("TLS of the service {}: {error}", service.id)))?;
        Ok((service.id.to_string(), Arc::new(client)))
    };
    cluster.services().iter().chain(&path.services).map(client).collect()
}

pub(super) fn database_plan(run: &Run, database: Arc<Database>, token: &str) -> Option<DatabasePlan> {
    let scenario = &run.request.scenario;
    let (path, engine) = scenario.blueprint.database()?;
    Some(DatabasePlan {
        mount: format!("{}{path}", run.testbed.prefix),
        roles: engine.roles.iter().map(|role| role.name.clone()).collect(),
        database,
        operator_token: token.to_owned(),
        leases: Arc::new(vaultquake_load::Leases::with_token_ttl(
            scenario.database_token_ttl().map(|ttl| ttl.0),
        )),
    })
}

/// What external programs need to know about the cluster; `None` if the scenario runs none.
pub(super) fn program_plan(run: &Run, path: &RunningPath) -> Result<Option<ProgramPlan>, RunError> {
    let Run { request, testbed, folder, .. } = *run;
    if !request.scenario.runs_programs() {
        return Ok(None);
    }
    let urls = testbed.cluster.nodes().iter().chain(testbed.cluster.services()).chain(&path.services);
    let urls = urls.map(|node| (node.endpoint.address, node.endpoint.url.clone())).collect();
    let plan = std::path::absolute(folder.private()).and_then(|private| ProgramPlan::new(&private, urls));
    let plan = plan.map_err(|error| RunError::SetUp(format!("the folder of programs: {error}")))?;
    let (ca, identity) = testbed.trust();
    let ca = path.ca_file.clone().or(ca);
    Ok(Some(plan.trusting(ca, identity).telling(testbed.variables()).through(testbed.proxies())))
}
