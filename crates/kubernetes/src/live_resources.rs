//! Reads the objects around a running cluster from the API.

use crate::api::{KubeApi, KubeError};
use k8s_openapi::Resource;
use k8s_openapi::api::core::v1::{Pod, Secret};
use k8s_openapi::api::policy::v1::PodDisruptionBudget;
use vaultquake_inspect::kubecheck::resources::Resources;

/// Reads the servers, and what decides where their pods may run. Kinds that may not be read are noted.
pub async fn read(api: &KubeApi) -> Result<Resources, KubeError> {
    let mut all = Resources { is_live: true, unread: vec![Secret::KIND], ..Resources::default() };
    // Without these two nothing can be checked.
    all.stateful_sets = api.namespaced().list("").await?;
    all.pods = api.namespaced().list("").await?;
    all.services = if_allowed(&mut all.unread, api.namespaced().list("").await)?;
    all.config_maps = if_allowed(&mut all.unread, api.namespaced().list("").await)?;
    all.claims = if_allowed(&mut all.unread, api.namespaced().list("").await)?;
    all.budgets = match api.namespaced().list("").await {
        Err(error) if error.is_missing() => if_allowed(&mut all.unread, old_budgets(api).await)?,
        listed => if_allowed(&mut all.unread, listed)?,
    };
    all.quotas = if_allowed(&mut all.unread, api.namespaced().list("").await)?;
    all.limit_ranges = if_allowed(&mut all.unread, api.namespaced().list("").await)?;
    all.namespaces = if_allowed(
        &mut all.unread,
        api.cluster_wide().get(&api.namespace).await.map(|namespace| vec![namespace]),
    )?;
    all.volumes = if_allowed(&mut all.unread, api.cluster_wide().list("").await)?;
    all.nodes = if_allowed(&mut all.unread, api.cluster_wide().list("").await)?;
    Ok(all)
}

/// Like [`read`], with the clients in the namespace and the rights of the servers.
pub async fn read_all(api: &KubeApi) -> Result<Resources, KubeError> {
    let mut all = read(api).await?;
    all.deployments = if_allowed(&mut all.unread, api.namespaced().list("").await)?;
    all.webhooks = if_allowed(&mut all.unread, api.cluster_wide().list("").await)?;
    all.cron_jobs = if_allowed(&mut all.unread, api.namespaced().list("").await)?;
    all.network_policies = if_allowed(&mut all.unread, api.namespaced().list("").await)?;
    all.service_accounts = if_allowed(&mut all.unread, api.namespaced().list("").await)?;
    all.roles = if_allowed(&mut all.unread, api.namespaced().list("").await)?;
    all.role_bindings = if_allowed(&mut all.unread, api.namespaced().list("").await)?;
    all.cluster_roles = if_allowed(&mut all.unread, api.cluster_wide().list("").await)?;
    all.cluster_role_bindings = if_allowed(&mut all.unread, api.cluster_wide().list("").await)?;
    Ok(all)
}

fn if_allowed<K: Resource>(
    unread: &mut Vec<&'static str>,
    listed: Result<Vec<K>, KubeError>,
) -> Result<Vec<K>, KubeError> {
    if let Err(KubeError::Refused { .. }) = listed {
        unread.push(K::KIND);
        return Ok(Vec::new());
    }
    listed
}

/// Kubernetes before 1.21 has no other.
async fn old_budgets(api: &KubeApi) -> Result<Vec<PodDisruptionBudget>, KubeError> {
    let path = format!("/apis/policy/v1beta1/namespaces/{}/poddisruptionbudgets", api.namespace);
    let request =
        hyper::Request::get(&path).body(Vec::new()).map_err(|error| KubeError::failed(&path, error))?;
    let client = api.namespaced::<Pod>().raw().clone().into_client();
    let list = KubeApi::request(&format!("GET {path}"), client.request_text(request)).await?;
    Ok(Resources::parse(&list).map(|parsed| parsed.budgets).unwrap_or_default())
}
