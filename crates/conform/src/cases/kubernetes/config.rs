//! The mount's connection to the Kubernetes cluster, and its roles.

use super::mount::{ACCOUNT, NAMESPACE, ROLE};
use crate::{CaseError, Cases, Source};
use serde_json::json;
use vaultquake_cluster::services::Kubernetes;

pub fn register(cases: &mut Cases) {
    let source = Source::Workflow;
    let meaning =
        "the cluster's address and CA certificate can be read back; the reviewer token is never returned";
    cases.add("kubernetes/config/read-back", source, meaning, |ctx| async move {
        let auth = ctx.unconfigured_kubernetes_auth().await?;
        auth.configure(json!({})).await?.succeeds()?;
        let read = ctx.get(&auth.at("config")).await?;
        read.is(200)?.has("/data/kubernetes_host", auth.cluster.url.as_str())?;
        read.that("/data/kubernetes_ca_cert", "is the CA certificate", |pem| {
            pem.as_str().is_some_and(|pem| pem.trim() == auth.cluster.ca_pem.trim())
        })?;
        read.lacks("/data/token_reviewer_jwt")?;
        Ok(())
    });
    let meaning = "without a configured cluster, every login is refused";
    cases.add("kubernetes/config/absent", source, meaning, |ctx| async move {
        let auth = ctx.unconfigured_kubernetes_auth().await?;
        auth.quietly().role(ROLE, json!({})).await?.succeeds()?;
        auth.refuses(&auth.service_token()?, &[400, 403, 500]).await
    });
    let meaning = "logins are refused if the configured CA did not sign the cluster's certificate";
    cases.add("kubernetes/config/authority-is-checked", source, meaning, |ctx| async move {
        // A new mount, because the server could reuse a connection that another CA had verified.
        let auth = ctx.unconfigured_kubernetes_auth().await?;
        auth.quietly().role(ROLE, json!({})).await?.succeeds()?;
        let another = Kubernetes::start(None).await.map_err(CaseError::Broken)?;
        auth.configure(json!({ "kubernetes_ca_cert": another.ca_pem })).await?.succeeds()?;
        auth.refuses(&auth.service_token()?, &[400, 403, 500]).await
    });
    let meaning = "logins are refused if the reviewer token may not review tokens";
    cases.add("kubernetes/config/reviewer-needs-the-right", source, meaning, |ctx| async move {
        let auth = ctx.kubernetes_auth().await?;
        auth.login(ROLE, &auth.service_token()?).await?.is(200)?;
        let weak = auth.service_token()?;
        auth.configure(json!({ "token_reviewer_jwt": weak })).await?.succeeds()?;
        auth.refuses(&auth.service_token()?, &[400, 403, 500]).await
    });
    let meaning = "while the Kubernetes API is unavailable, logins are refused";
    cases.add("kubernetes/config/cluster-away", source, meaning, |ctx| async move {
        let auth = ctx.kubernetes_auth().await?;
        let gone = Kubernetes::start(None).await.map_err(CaseError::Broken)?;
        let config = json!({ "kubernetes_host": gone.url, "kubernetes_ca_cert": gone.ca_pem });
        drop(gone);
        auth.configure(config).await?.succeeds()?;
        auth.refuses(&auth.service_token()?, &[400, 403, 500]).await
    });
    let meaning = "a role is listed and can be read back with its bindings, policies and TTL";
    cases.add("kubernetes/role/read-back", source, meaning, |ctx| async move {
        let auth = ctx.unconfigured_kubernetes_auth().await?;
        auth.role(ROLE, json!({})).await?.succeeds()?;
        let role = ctx.get(&auth.at(&format!("role/{ROLE}"))).await?;
        role.is(200)?.has("/data/bound_service_account_names", json!([ACCOUNT]))?;
        role.has("/data/bound_service_account_namespaces", json!([NAMESPACE]))?;
        role.lists_drawn("/data/token_policies", &auth.policy)?.has("/data/token_ttl", 3600)?;
        ctx.list(&auth.at("role")).await?.is(200)?.lists("/data/keys", ROLE)?;
        Ok(())
    });
    let meaning = "a role without a bound service account or namespace is refused";
    cases.add("kubernetes/role/unbound-refused", source, meaning, |ctx| async move {
        let auth = ctx.unconfigured_kubernetes_auth().await?;
        let nameless = json!({ "bound_service_account_names": "" });
        auth.role(ROLE, nameless).await?.is(400)?.error_has("bound_service_account_names")?;
        let everywhere = json!({ "bound_service_account_namespaces": "" });
        auth.role(ROLE, everywhere).await?.is(400)?.error_has("bound_service_account_namespace")?;
        ctx.get(&auth.at(&format!("role/{ROLE}"))).await?.is(404)?;
        Ok(())
    });
    let meaning = "after its role is deleted, a service account cannot log in";
    cases.add("kubernetes/role/deleted", source, meaning, |ctx| async move {
        let auth = ctx.kubernetes_auth().await?;
        auth.login(ROLE, &auth.service_token()?).await?.is(200)?;
        ctx.delete(&auth.at(&format!("role/{ROLE}"))).await?.succeeds()?;
        let refused = auth.login(ROLE, &auth.service_token()?).await?;
        refused.is_one_of(&[400, 403])?.error_has("invalid role name")?.lacks("/auth/client_token")?;
        Ok(())
    });
}
