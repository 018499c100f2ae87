//! Starts the cluster, writes its files, and keeps it until it is asked to stop.

use super::attach_file::{attach_file, pid_file, start_request_file};
use super::{UpCluster, UpError, UpFolder, UpRequest, UpState};
use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;
use vaultquake_cluster::backend::Cluster;
use vaultquake_cluster::bootstrap::{BootstrapError, Progress};
use vaultquake_cluster::machine::FileLock;
use vaultquake_core::frontend::errln;
use vaultquake_core::runtime::until_stopped;
use vaultquake_run::runner::{IdleCluster, RunError, Stop};

/// How often the owner checks for nodes that ended and for requests to start one.
const TEND_EVERY: Duration = Duration::from_millis(25);

/// Starts the cluster, calls `ready`, waits for `stop` and removes everything. After a failure the folder
/// keeps the servers' output.
///
/// # Errors
/// The name is in use, the cluster cannot be started, or `stop` came before the cluster was up.
pub async fn run(
    request: &UpRequest,
    folder: &UpFolder,
    progress: &dyn Progress,
    ready: &(dyn Fn(&UpCluster) + Sync),
    stop: &Stop,
) -> Result<(), UpError> {
    let lock = folder.try_lock()?;
    let lock = lock.ok_or_else(|| UpError::AlreadyUp { name: folder.name().to_owned() })?;
    folder.make_empty()?;
    run_locked(request, folder, lock, progress, ready, stop).await
}

/// Like [`run`], in a folder that is already prepared.
pub(super) async fn run_locked(
    request: &UpRequest,
    folder: &UpFolder,
    _lock: FileLock,
    progress: &dyn Progress,
    ready: &(dyn Fn(&UpCluster) + Sync),
    stop: &Stop,
) -> Result<(), UpError> {
    folder.set_state(&UpState::Starting)?;
    match keep(request, folder, progress, ready, stop).await {
        Ok(()) => folder.remove(),
        Err(UpError::Interrupted) => folder.remove().and(Err(UpError::Interrupted)),
        Err(error) => {
            folder.set_state(&UpState::Failed { reason: error.to_string() })?;
            Err(error)
        }
    }
}

async fn keep(
    request: &UpRequest,
    folder: &UpFolder,
    progress: &dyn Progress,
    ready: &(dyn Fn(&UpCluster) + Sync),
    stop: &Stop,
) -> Result<(), UpError> {
    let scenario = request.scenario().map_err(|reason| UpError::Failed(reason.into()))?;
    let server = request.server();
    let mut idle = IdleCluster::prepare(scenario, (&request.binary, &server), folder.root())
        .await
        .map_err(not_started)?;
    let cluster = idle.cluster().clone();
    let brought_up = until_stopped(stop, bring_up(folder, &mut idle, progress)).await;
    let kept = match brought_up.unwrap_or(Err(UpError::Interrupted)) {
        Ok(up) => {
            ready(&up);
            tend(&cluster, folder, stop).await
        }
        Err(error) => Err(error),
    };
    kept.and(idle.shut_down().await.map_err(not_started))
}

fn not_started(error: RunError) -> UpError {
    match error {
        RunError::Bootstrap(error) => error.into(),
        other => UpError::Failed(other.to_string()),
    }
}

async fn bring_up(
    folder: &UpFolder,
    idle: &mut IdleCluster,
    progress: &dyn Progress,
) -> Result<UpCluster, UpError> {
    let (access, operator) = idle.start(progress).await.map_err(not_started)?;
    let cluster = idle.cluster().as_ref();
    let ca_file = cluster.ca_file();
    let health = operator.get("sys/health").await.map_err(BootstrapError::Api)?;
    let cluster_id = health.body["cluster_id"].as_str().unwrap_or_default().to_owned();

    folder.write(&folder.token_file(), access.root_token.as_bytes())?;
    let keys = access.unseal_keys.iter().map(|key| format!("{key}\n"));
    folder.write(&folder.unseal_keys_file(), keys.collect::<String>().as_bytes())?;
    let attach = attach_file(folder, cluster, idle.balancers(), &cluster_id);
    let yaml = serde_saphyr::to_string(&attach).map_err(|error| UpError::Failed(error.to_string()))?;
    folder.write(&folder.attach_file(), yaml.as_bytes())?;
    write_pids(cluster, folder, &mut BTreeMap::new())?;
    let endpoints = cluster
        .nodes()
        .iter()
        .chain(idle.balancers())
        .map(|node| (node.id.clone(), node.endpoint.url.clone()));
    let up = UpCluster {
        name: folder.name().to_owned(),
        pid: std::process::id(),
        cluster_id,
        endpoints: endpoints.collect(),
        ca_file: ca_file.map(Path::to_owned),
        token_file: folder.token_file(),
        attach_file: folder.attach_file(),
    };
    folder.set_state(&UpState::Ready(up.clone()))?;
    Ok(up)
}

/// Keeps the pid files up to date and starts nodes on request.
async fn tend(cluster: &Arc<dyn Cluster>, folder: &UpFolder, stop: &Stop) -> Result<(), UpError> {
    let mut known = BTreeMap::new();
    while stop.wait(TEND_EVERY).await {
        write_pids(cluster.as_ref(), folder, &mut known)?;
        for node in cluster.nodes() {
            // A stopped node closes its port long before its process ends. The request to start it waits for
            // the end.
            let runs = cluster.ended_by_itself(&node.id).await.is_none() && cluster.pid(&node.id).is_some();
            if runs || std::fs::remove_file(start_request_file(folder, &node.id)).is_err() {
                continue;
            }
            let cluster = cluster.clone();
            let id = node.id.clone();
            // `start` waits until the node responds. The loop must go on for the other nodes meanwhile.
            tokio::spawn(async move {
                if let Err(error) = cluster.start(&id).await {
                    errln!("cannot start {id}: {error}");
                }
            });
        }
    }
    Ok(())
}

/// Removed as soon as the process ends, because another process could get the same id and receive the
/// signals.
fn write_pids(
    cluster: &dyn Cluster,
    folder: &UpFolder,
    known: &mut BTreeMap<String, Option<u32>>,
) -> Result<(), UpError> {
    for node in cluster.nodes() {
        let pid = cluster.pid(&node.id);
        if known.insert(node.id.to_string(), pid) == Some(pid) {
            continue;
        }
        let path = pid_file(folder, &node.id);
        match pid {
            Some(pid) => folder.write(&path, format!("{pid}\n").as_bytes())?,
            None => {
                let _ = std::fs::remove_file(&path);
            }
        }
    }
    Ok(())
}
