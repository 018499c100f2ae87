//! A Kubernetes auth mount that belongs to one case, and the requests of the document's service.

use crate::context::merged;
use crate::{CaseContext, CaseError, Checked, Response};
use serde_json::{Value, json};
use std::sync::Arc;
use vaultquake_cluster::services::Kubernetes;

/// The names in the document.
pub const ROLE: &str = "workflow-service";
pub const ACCOUNT: &str = "workflow-service";
pub const NAMESPACE: &str = "production";
pub const HOUR_S: i64 = 3600;

#[derive(Clone)]
pub struct KubernetesAuth {
    pub ctx: CaseContext,
    /// The mount's path below `auth/`.
    pub path: String,
    pub cluster: Arc<Kubernetes>,
    /// The policy that only this role gives.
    pub policy: String,
}

impl CaseContext {
    /// A mount that is connected to the cluster, with the document's role.
    pub async fn kubernetes_auth(&self) -> Checked<KubernetesAuth> {
        let auth = self.unconfigured_kubernetes_auth().await?;
        let quiet = auth.quietly();
        quiet.configure(json!({})).await?.succeeds()?;
        quiet.role(ROLE, json!({})).await?.succeeds()?;
        Ok(auth)
    }

    /// A mount without a cluster and without a role.
    pub async fn unconfigured_kubernetes_auth(&self) -> Checked<KubernetesAuth> {
        let cluster = self.kubernetes().await?;
        cluster.add_account(NAMESPACE, ACCOUNT);
        let path = self.auth("kubernetes", "kubernetes", json!({})).await?;
        let policy = self.read_policy("workflow-service-policy", "sys/mounts").await?;
        Ok(KubernetesAuth { ctx: self.clone(), path, cluster, policy })
    }
}

impl KubernetesAuth {
    /// The same mount, for requests that prepare the case and are not checked.
    pub fn quietly(&self) -> Self {
        Self { ctx: self.ctx.quietly(), ..self.clone() }
    }

    pub fn at(&self, below: &str) -> String {
        format!("auth/{}/{below}", self.path)
    }

    /// Writes the document's configuration. Settings in `more` are added or replace its own.
    pub async fn configure(&self, more: Value) -> Checked<Response> {
        let reviewer = self.cluster.reviewer_token().map_err(CaseError::Broken)?;
        let body = json!({
            "kubernetes_host": self.cluster.url, "kubernetes_ca_cert": self.cluster.ca_pem,
            "token_reviewer_jwt": reviewer,
        });
        self.ctx.post(&self.at("config"), merged(body, more)).await
    }

    /// Writes the document's role with the settings in `more`.
    pub async fn role(&self, name: &str, more: Value) -> Checked<Response> {
        let body = json!({
            "bound_service_account_names": ACCOUNT, "bound_service_account_namespaces": NAMESPACE,
            "policies": self.policy, "ttl": "1h",
        });
        self.ctx.post(&self.at(&format!("role/{name}")), merged(body, more)).await
    }

    /// A token of the document's service account.
    pub fn service_token(&self) -> Checked<String> {
        self.token(NAMESPACE, ACCOUNT, HOUR_S)
    }

    pub fn token(&self, namespace: &str, account: &str, ends_in_s: i64) -> Checked<String> {
        self.cluster.token(namespace, account, ends_in_s).map_err(CaseError::Broken)
    }

    /// Expects that a login for the document's role gets one of these statuses and no token.
    pub(super) async fn refuses(&self, jwt: &str, statuses: &[u16]) -> Checked {
        self.login(ROLE, jwt).await?.is_one_of(statuses)?.lacks("/auth/client_token").map(drop)
    }

    /// The document's login request, without a server token, as a pod sends it.
    pub async fn login(&self, role: &str, jwt: &str) -> Checked<Response> {
        self.ctx.anonymous().post(&self.at("login"), json!({ "role": role, "jwt": jwt })).await
    }
}
