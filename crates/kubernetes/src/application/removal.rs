//! Removes the pods of applications, their service account and their Secret. Only what has our label is
//! touched.

use super::manifest::KIND;
use crate::api::{KubeApi, KubeError};
use crate::hook::{OURS, only};
use crate::rbac_role::APPLICATION;
use k8s_openapi::api::core::v1::{Pod, Secret, ServiceAccount};
use kube::api::DeleteParams;
use std::time::{Duration, Instant};
use vaultquake_inspect::kubecheck::resources::{Object, label, name};

const GONE_WITHIN: Duration = Duration::from_secs(15);
const LOOK_EVERY: Duration = Duration::from_millis(500);

/// Returns what it removed.
pub async fn remove_all(api: &KubeApi) -> Result<Vec<String>, KubeError> {
    let mut removed = Vec::new();
    for pod in api.namespaced::<Pod>().list(&format!("{OURS}={KIND}")).await? {
        remove_pod(api, name(&pod)).await?;
        removed.push(format!("pod {}", name(&pod)));
    }
    let secrets = api.namespaced::<Secret>();
    let accounts = api.namespaced::<ServiceAccount>();
    if is_ours(secrets.find(APPLICATION).await)? {
        secrets.delete(APPLICATION).await?;
        removed.push(format!("Secret {APPLICATION}"));
    }
    if is_ours(accounts.find(APPLICATION).await)? {
        accounts.delete(APPLICATION).await?;
        removed.push(format!("service account {APPLICATION}"));
    }
    Ok(removed)
}

/// Whoever may not read it has not created it.
fn is_ours(found: Result<Option<impl Object>, KubeError>) -> Result<bool, KubeError> {
    match found {
        Err(error) if error.is_code(403) => Ok(false),
        found => Ok(found?.is_some_and(|it| label(&it, OURS) == Some(KIND))),
    }
}

/// Waits until its name is free.
pub async fn remove_pod(api: &KubeApi, name: &str) -> Result<(), KubeError> {
    let pods = api.namespaced::<Pod>();
    let began = Instant::now();
    while let Some(pod) = pods.find(name).await?.filter(|pod| label(pod, OURS) == Some(KIND)) {
        // Its node may be lost.
        let is_late = began.elapsed() > GONE_WITHIN;
        if is_late || pod.metadata.deletion_timestamp.is_none() {
            let params =
                DeleteParams { grace_period_seconds: if is_late { Some(0) } else { None }, ..only(&pod) };
            pods.delete_with(name, &params).await?;
        }
        if is_late {
            break;
        }
        tokio::time::sleep(LOOK_EVERY).await;
    }
    Ok(())
}
