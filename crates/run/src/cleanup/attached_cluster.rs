//! Removes everything that any Vaultquake run created on an attached cluster, for the case that the run
//! folders are lost.

use super::{CleanError, Cleaned};
use crate::watchdog::active_node;
use std::time::Duration;
use vaultquake_client::Client;
use vaultquake_cluster::backend::Cluster;
use vaultquake_cluster::backend::attach::{AttachCluster, Consent, unready_of};
use vaultquake_cluster::bootstrap::{CreatedResource, find_ours, remove, remove_identities};
use vaultquake_model::AttachFile;

const LEADER_WITHIN: Duration = Duration::from_secs(10);

/// Removes mounts, auth mounts and policies named `vq-<six hexadecimal digits>-…`, and the identities that
/// runs share. A live run on that cluster would lose them too. Nobody can see from here whether there is one,
/// so the attach file must name the cluster as disposable. Without that, only identities that no run uses are
/// removed.
pub async fn clean_cluster(file: &AttachFile) -> Result<Cleaned, CleanError> {
    let cluster = attach(file).await?;
    let (mut cleaned, refusal) = match cluster.standing() {
        Consent::NotDisposable(reason) => (Cleaned::default(), Some(CleanError::Refused(reason.clone()))),
        _ => (remove_runs(&cluster).await?, None),
    };
    let identities = async {
        let operator = operator(&cluster).await?;
        let removed = remove_identities(&operator).await.map_err(failed)?;
        Ok::<_, CleanError>((removed, find_ours(&operator).await.map_err(failed)?))
    };
    match (identities.await, refusal) {
        (Ok((removed, left)), refusal) if refusal.is_none() || !removed.is_empty() => {
            cleaned.did.extend(removed.iter().map(|name| format!("removed the entity {name}")));
            let refusal = if left.is_empty() { None } else { refusal };
            cleaned
                .trouble
                .extend(refusal.map(|reason| format!("mounts or policies of runs are left: {reason}")));
        }
        (_, Some(refusal)) => return Err(refusal),
        (found, None) => cleaned.trouble.extend(found.err().map(|error| error.to_string())),
    }
    Ok(cleaned)
}

/// The same after a run that died. The shared identities stay, or the next run would count as new clients.
pub async fn clean_runs_on_cluster(file: &AttachFile) -> Result<Cleaned, CleanError> {
    remove_runs(&attach(file).await?).await
}

fn failed(error: impl std::fmt::Display) -> CleanError {
    CleanError::Failed(error.to_string())
}

async fn attach(file: &AttachFile) -> Result<AttachCluster, CleanError> {
    let scratch = tempfile::tempdir().map_err(failed)?;
    // No hook runs here, so nothing is written to the folder later.
    AttachCluster::attach(file, scratch.path(), scratch.path(), None).await.map_err(failed)
}

async fn operator(cluster: &AttachCluster) -> Result<Client, CleanError> {
    let access = cluster.access().map_err(failed)?;
    let leader = active_node(cluster.nodes(), LEADER_WITHIN).await.map_err(failed)?;
    Ok(Client::new(&leader.endpoint).map_err(failed)?.with_token(&access.root_token))
}

async fn remove_runs(cluster: &AttachCluster) -> Result<Cleaned, CleanError> {
    match cluster.standing() {
        Consent::Disposable => {}
        Consent::NotDisposable(reason) | Consent::Mismatch(reason) => {
            return Err(CleanError::Refused(reason.clone()));
        }
        Consent::Silent => {
            let reasons = unready_of(cluster.source(), cluster.nodes()).await;
            return Err(CleanError::Failed(if reasons.is_empty() {
                "no node reports its cluster id".to_owned()
            } else {
                reasons.join("; ")
            }));
        }
    }
    let operator = operator(cluster).await?;
    let found = find_ours(&operator).await.map_err(failed)?;
    let (removed, trouble) = remove(&operator, &found).await;
    let did = removed.iter().map(|made: &CreatedResource| format!("removed {}", made.name())).collect();
    Ok(Cleaned { did, trouble, ..Cleaned::default() })
}
