//! Removes everything that any Vaultquake run created on an attached cluster, for the case that the run
//! folders are lost.

use super::{CleanError, Cleaned};
use crate::watchdog::active_node;
use std::time::Duration;
use vaultquake_client::Client;
use vaultquake_cluster::backend::Cluster;
use vaultquake_cluster::backend::attach::{AttachCluster, Consent, unready};
use vaultquake_cluster::bootstrap::{CreatedResource, find_ours, remove};
use vaultquake_model::AttachFile;

const LEADER_WITHIN: Duration = Duration::from_secs(10);

/// Removes mounts, auth mounts and policies named `vq-<six hexadecimal digits>-…`. A live run on that cluster
/// would lose them too. Nobody can see from here whether there is one, so the attach file must name the
/// cluster as disposable.
pub async fn clean_cluster(file: &AttachFile) -> Result<Cleaned, CleanError> {
    let failed = |error: &dyn std::fmt::Display| CleanError::Failed(error.to_string());
    let scratch = tempfile::tempdir().map_err(|error| failed(&error))?;
    // This function runs no hooks.
    let cluster = AttachCluster::attach(file, scratch.path(), scratch.path(), None)
        .await
        .map_err(|error| failed(&error))?;
    match cluster.standing() {
        Consent::Disposable => {}
        Consent::NotDisposable(why) | Consent::Mismatch(why) => {
            return Err(CleanError::Refused(why.clone()));
        }
        Consent::Silent => {
            let trouble = unready(cluster.nodes()).await;
            return Err(CleanError::Failed(match trouble.is_empty() {
                true => "no node in the attach file reports its cluster id".to_owned(),
                false => trouble.join("; "),
            }));
        }
    }
    let access = cluster.access().map_err(|error| failed(&error))?;
    let leader = active_node(cluster.nodes(), LEADER_WITHIN).await.map_err(|error| failed(&error))?;
    let operator =
        Client::new(&leader.endpoint).map_err(|error| failed(&error))?.with_token(&access.root_token);
    let found = find_ours(&operator).await.map_err(|error| failed(&error))?;
    let (removed, trouble) = remove(&operator, &found).await;
    let did = removed.iter().map(|made: &CreatedResource| format!("removed {}", made.name())).collect();
    Ok(Cleaned { did, trouble, ..Cleaned::default() })
}
