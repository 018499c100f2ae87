//! Successful logins, and their tokens.

use super::mount::{ACCOUNT, NAMESPACE, ROLE};
use crate::predicates::number_in;
use crate::{Cases, Source};
use serde_json::json;
use std::time::Duration;

/// The TTL of two seconds, plus the time that the server needs to notice the expiry.
const EXPIRED_WITHIN: Duration = Duration::from_secs(8);

pub fn register(cases: &mut Cases) {
    let source = Source::Workflow;
    let meaning = "a login with a service account returns a renewable one-hour token with the role's policy";
    cases.add("kubernetes/login/service-account", source, meaning, |ctx| async move {
        let auth = ctx.kubernetes_auth().await?;
        let login = auth.login(ROLE, &auth.service_token()?).await?;
        login.is(200)?.has("/auth/lease_duration", 3600)?.has("/auth/renewable", true)?;
        login.lists_drawn("/auth/policies", &auth.policy)?.lists("/auth/policies", "default")?;
        login.does_not_list("/auth/policies", "root")?;
        let service = ctx.as_token(&login.text("/auth/client_token")?);
        service.get("sys/mounts").await?.is(200)?;
        service.get("sys/auth").await?.is(403)?.error_has("permission denied")?;
        Ok(())
    });
    let meaning =
        "the token's metadata names role, service account and namespace, as in the documented audit entry";
    cases.add("kubernetes/login/metadata", source, meaning, |ctx| async move {
        let auth = ctx.kubernetes_auth().await?;
        let login = auth.login(ROLE, &auth.service_token()?).await?;
        login.is(200)?.has("/auth/metadata/role", ROLE)?;
        login.has("/auth/metadata/service_account_name", ACCOUNT)?;
        login.has("/auth/metadata/service_account_namespace", NAMESPACE)?;
        let about = ctx.as_token(&login.text("/auth/client_token")?).get("auth/token/lookup-self").await?;
        about.is(200)?.has("/data/meta/role", ROLE)?;
        about.has("/data/meta/service_account_name", ACCOUNT)?;
        about.has("/data/meta/service_account_namespace", NAMESPACE)?;
        Ok(())
    });
    let meaning =
        "the token's display name combines mount, namespace and account, as in the documented audit entry";
    cases.add("kubernetes/login/display-name-as-shown", source, meaning, |ctx| async move {
        let auth = ctx.kubernetes_auth().await?;
        let token = auth.login(ROLE, &auth.service_token()?).await?.text("/auth/client_token")?;
        let about = ctx.as_token(&token).get("auth/token/lookup-self").await?;
        let shown = format!("{}-{NAMESPACE}-{ACCOUNT}", auth.path);
        about.is(200)?.has("/data/display_name", shown)?;
        Ok(())
    });
    let meaning = "the token is valid for an hour, and the document's client can look up its remaining TTL";
    cases.add("kubernetes/login/ttl-is-an-hour", source, meaning, |ctx| async move {
        let auth = ctx.kubernetes_auth().await?;
        let token = auth.login(ROLE, &auth.service_token()?).await?.text("/auth/client_token")?;
        let service = ctx.as_token(&token);
        let about = service.get("auth/token/lookup-self").await?;
        about.is(200)?.has("/data/creation_ttl", 3600)?;
        about.that("/data/ttl", "is within the hour", number_in(3500.0..=3600.0))?;
        let renewed = service.post("auth/token/renew-self", json!({})).await?;
        renewed.is(200)?.has("/auth/lease_duration", 3600)?;
        Ok(())
    });
    let meaning = "after its TTL the token is refused (1 h, tested at 2 s), and the account can log in again";
    cases.add("kubernetes/login/expires", source, meaning, |ctx| async move {
        let auth = ctx.kubernetes_auth().await?;
        auth.quietly().role(ROLE, json!({ "ttl": "2s" })).await?.succeeds()?;
        let login = auth.login(ROLE, &auth.service_token()?).await?;
        login.is(200)?.has("/auth/lease_duration", 2)?;
        let service = ctx.as_token(&login.text("/auth/client_token")?);
        service.get("sys/mounts").await?.is(200)?;
        service.wait_for_status("auth/token/lookup-self", 403, EXPIRED_WITHIN).await?;
        auth.login(ROLE, &auth.service_token()?).await?.is(200)?;
        Ok(())
    });
    let meaning =
        "hvac's login request for the role voicecore returns a token that can read the service's secret";
    cases.add("kubernetes/login/voicecore", Source::VoiceCore, meaning, |ctx| async move {
        let auth = ctx.kubernetes_auth().await?;
        let kv = ctx.quietly().kv2().await?;
        kv.put("config/api-keys", json!({ "openai_key": "made-up" })).await?.is(200)?;
        let policy = ctx.read_policy("voicecore", &kv.data("config/*")).await?;
        auth.cluster.add_account("voicecore", "voicecore");
        let role = json!({
            "bound_service_account_names": "voicecore", "bound_service_account_namespaces": "voicecore",
            "policies": policy,
        });
        auth.quietly().role("voicecore", role).await?.succeeds()?;
        let jwt = auth.token("voicecore", "voicecore", 600)?;
        let service = ctx.as_token(&auth.login("voicecore", &jwt).await?.text("/auth/client_token")?);
        let read = service.get(&kv.data("config/api-keys")).await?;
        read.is(200)?.has("/data/data/openai_key", "made-up")?;
        service.get(&kv.data("other")).await?.is(403)?;
        Ok(())
    });
    let meaning = "a service account's token can be used for several logins, and each returns a new token";
    cases.add("kubernetes/login/projected-token-again", source, meaning, |ctx| async move {
        let auth = ctx.kubernetes_auth().await?;
        let jwt = auth.service_token()?;
        let first = auth.login(ROLE, &jwt).await?.text("/auth/client_token")?;
        let second = auth.login(ROLE, &jwt).await?.text("/auth/client_token")?;
        ctx.seen("two tokens", json!({ "different": first != second })).has("/different", true)?;
        ctx.as_token(&first).post("auth/token/revoke-self", json!({})).await?.succeeds()?;
        ctx.as_token(&first).get("auth/token/lookup-self").await?.is(403)?;
        ctx.as_token(&second).get("sys/mounts").await?.is(200)?;
        Ok(())
    });
}
