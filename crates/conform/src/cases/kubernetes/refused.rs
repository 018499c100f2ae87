//! Logins that must be refused.

use super::mount::{ACCOUNT, HOUR_S, KubernetesAuth, NAMESPACE, ROLE};
use crate::{CaseError, Cases, Checked, Source};
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use serde_json::{Value, json};
use vaultquake_cluster::services::Kubernetes;

/// Expects a refusal with one of these statuses and no token.
async fn is_refused(auth: &KubernetesAuth, jwt: &str, statuses: &[u16], phrase: &str) -> Checked {
    let refused = auth.login(ROLE, jwt).await?;
    refused.is_one_of(statuses)?.error_has(phrase)?.lacks("/auth/client_token")?.lacks("/auth")?;
    Ok(())
}

/// The token with changed claims and its old signature.
fn with_claims(jwt: &str, change: impl FnOnce(&mut Value)) -> Option<String> {
    let mut parts = jwt.split('.');
    let header = parts.next()?;
    let claims = parts.next()?;
    let signature = parts.next()?;
    let mut claims: Value = serde_json::from_slice(&URL_SAFE_NO_PAD.decode(claims).ok()?).ok()?;
    change(&mut claims);
    Some(format!("{header}.{}.{signature}", URL_SAFE_NO_PAD.encode(claims.to_string())))
}

pub fn register(cases: &mut Cases) {
    let source = Source::Workflow;
    let meaning = "another service account in the same namespace cannot log in";
    cases.add("kubernetes/refused/wrong-service-account", source, meaning, |ctx| async move {
        let auth = ctx.kubernetes_auth().await?;
        auth.cluster.add_account(NAMESPACE, "another");
        is_refused(&auth, &auth.token(NAMESPACE, "another", HOUR_S)?, &[403], "not authorized").await
    });
    let meaning = "a service account with the same name in another namespace cannot log in";
    cases.add("kubernetes/refused/wrong-namespace", source, meaning, |ctx| async move {
        let auth = ctx.kubernetes_auth().await?;
        auth.cluster.add_account("staging", ACCOUNT);
        is_refused(&auth, &auth.token("staging", ACCOUNT, HOUR_S)?, &[403], "not authorized").await
    });
    let meaning = "an expired token of the right service account is refused, and a fresh one is accepted";
    cases.add("kubernetes/refused/expired", source, meaning, |ctx| async move {
        let auth = ctx.kubernetes_auth().await?;
        let expired = auth.token(NAMESPACE, ACCOUNT, -HOUR_S)?;
        auth.refuses(&expired, &[400, 403]).await?;
        auth.login(ROLE, &auth.service_token()?).await?.is(200)?;
        Ok(())
    });
    let meaning = "a token for the right service account that was signed with another key is refused";
    cases.add("kubernetes/refused/forged", source, meaning, |ctx| async move {
        let auth = ctx.kubernetes_auth().await?;
        let forger = Kubernetes::start(None).await.map_err(CaseError::Broken)?;
        let forged = forger.token(NAMESPACE, ACCOUNT, HOUR_S).map_err(CaseError::Broken)?;
        auth.refuses(&forged, &[400, 403]).await?;
        auth.login(ROLE, &auth.service_token()?).await?.is(200)?;
        Ok(())
    });
    let meaning = "a token whose claims were changed to name the right service account is refused";
    cases.add("kubernetes/refused/changed-claims", source, meaning, |ctx| async move {
        let auth = ctx.kubernetes_auth().await?;
        auth.cluster.add_account(NAMESPACE, "another");
        let jwt = auth.token(NAMESPACE, "another", HOUR_S)?;
        let changed = with_claims(&jwt, |claims| {
            claims["sub"] = json!(format!("system:serviceaccount:{NAMESPACE}:{ACCOUNT}"));
            claims["kubernetes.io"]["serviceaccount"]["name"] = json!(ACCOUNT);
        });
        let changed = changed.ok_or_else(|| CaseError::broken("the test's own token has no claims"))?;
        auth.refuses(&changed, &[400, 403]).await
    });
    let meaning = "an unsigned token (`alg: none`) is refused";
    cases.add("kubernetes/refused/unsigned", source, meaning, |ctx| async move {
        let auth = ctx.kubernetes_auth().await?;
        let jwt = auth.service_token()?;
        let claims = jwt.split('.').nth(1).unwrap_or_default();
        let header = URL_SAFE_NO_PAD.encode(json!({ "alg": "none", "typ": "JWT" }).to_string());
        auth.refuses(&format!("{header}.{claims}."), &[400, 403, 500]).await
    });
    let meaning = "a malformed or missing service account token is refused";
    cases.add("kubernetes/refused/no-token-at-all", source, meaning, |ctx| async move {
        let auth = ctx.kubernetes_auth().await?;
        auth.refuses("garbage", &[400, 403, 500]).await?;
        is_refused(&auth, "", &[400], "missing jwt").await
    });
    let meaning = "a valid token with an unknown role or without a role is refused";
    cases.add("kubernetes/refused/unknown-role", source, meaning, |ctx| async move {
        let auth = ctx.kubernetes_auth().await?;
        let jwt = auth.service_token()?;
        let unknown = auth.login("no-such-role", &jwt).await?;
        unknown.is_one_of(&[400, 403])?.error_has("invalid role name")?.lacks("/auth/client_token")?;
        let none = auth.login("", &jwt).await?;
        none.is(400)?.error_has("missing role")?.lacks("/auth/client_token")?;
        Ok(())
    });
    let meaning = "an unexpired token of a deleted service account is refused";
    cases.add("kubernetes/refused/deleted-account", source, meaning, |ctx| async move {
        let auth = ctx.kubernetes_auth().await?;
        // The account belongs to this case, because the cluster is shared.
        let account = ctx.name("gone");
        auth.cluster.add_account(NAMESPACE, &account);
        let role = json!({ "bound_service_account_names": account });
        auth.quietly().role(ROLE, role).await?.succeeds()?;
        let jwt = auth.token(NAMESPACE, &account, HOUR_S)?;
        auth.login(ROLE, &jwt).await?.is(200)?;
        auth.cluster.delete_account(NAMESPACE, &account);
        auth.refuses(&jwt, &[400, 403]).await
    });
    let meaning = "a service account's token is not accepted in place of a token of the server";
    cases.add("kubernetes/refused/as-a-server-token", source, meaning, |ctx| async move {
        let auth = ctx.kubernetes_auth().await?;
        let service = ctx.as_token(&auth.service_token()?);
        service.get("auth/token/lookup-self").await?.is(403)?.lacks("/data")?;
        Ok(())
    });
}
