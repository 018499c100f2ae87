//! The service account of the runner pods, with its role. They belong to the first pod, so Kubernetes removes
//! them with it.

use crate::api::{ApiErrorKind, Handle, KubeApi, KubeError};
use crate::hook::OURS;
use crate::rbac_role::{ACCOUNT, ApiAction, Scope, pod_rights};
use k8s_openapi::api::core::v1::ServiceAccount;
use k8s_openapi::api::rbac::v1::{Role, RoleBinding};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::OwnerReference;
use kube::ResourceExt;
use serde_json::json;
use std::collections::BTreeSet;
use vaultquake_inspect::kubecheck::resources::label;

/// An account that this run has created.
pub(super) struct RunnerAccount {
    accounts: Handle<ServiceAccount>,
    roles: Handle<Role>,
    bindings: Handle<RoleBinding>,
}

impl RunnerAccount {
    /// `None` if there is one already, which belongs to somebody who chose its rights. After an error nothing
    /// is left. What reaches beyond the namespace is for its owner to allow.
    pub async fn create(
        api: &KubeApi,
        scope: &Scope<'_>,
        actions: &BTreeSet<ApiAction>,
    ) -> Result<Option<Self>, KubeError> {
        let made = Self { accounts: api.namespaced(), roles: api.namespaced(), bindings: api.namespaced() };
        if made.accounts.find(ACCOUNT).await?.is_some_and(|there| label(&there, OURS).is_none()) {
            return Ok(None);
        }
        let wanted = pod_rights(scope, actions);
        let created = async {
            replace(&made.accounts, wanted.account).await?;
            replace(&made.roles, wanted.role).await?;
            replace(&made.bindings, wanted.binding).await
        };
        let Err(error) = created.await else { return Ok(Some(made)) };
        made.remove().await;
        if !error.is_code(403) || error.to_string().contains("exceeded quota") {
            return Err(error);
        }
        let reason = format!(
            "you may not create the account for the runner pod ({error}); ask somebody who may to run \
             `vaultquake kube role SCENARIO … | kubectl apply -f -`"
        );
        Err(KubeError::failed("the run cannot start", reason))
    }

    pub async fn give_to(&self, owner: &OwnerReference) -> Result<(), KubeError> {
        let change = json!({ "metadata": { "ownerReferences": [owner] } });
        self.accounts.merge(ACCOUNT, &change).await?;
        self.roles.merge(ACCOUNT, &change).await?;
        self.bindings.merge(ACCOUNT, &change).await.map(drop)
    }

    /// Removes as much as it can.
    pub async fn remove(&self) {
        let _ = remove_own(&self.bindings).await;
        let _ = remove_own(&self.roles).await;
        let _ = remove_own(&self.accounts).await;
    }
}

async fn remove_own<K: ApiErrorKind>(objects: &Handle<K>) -> Result<(), KubeError> {
    if objects.find(ACCOUNT).await?.is_some_and(|there| there.labels().contains_key(OURS)) {
        objects.delete(ACCOUNT).await
    } else {
        Ok(())
    }
}

/// Creates an object, in the place of one from an earlier run. That cannot be used again: it may have other
/// rights, and Kubernetes may be about to remove it with that run's pod.
async fn replace<K: ApiErrorKind>(objects: &Handle<K>, mut object: K) -> Result<(), KubeError> {
    object.labels_mut().insert(OURS.to_owned(), "runner".to_owned());
    match objects.create(&object).await {
        Err(error) if error.is_code(409) => {
            remove_own(objects).await?;
            objects.create(&object).await.map(drop)
        }
        created => created.map(drop),
    }
}
