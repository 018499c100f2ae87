//! Creating tokens and looking them up.

use super::fixture::is_about;
use crate::cases::policy::WORKFLOW_SERVICE;
use crate::{Cases, Source};
use serde_json::json;

const SOURCE: Source = Source::Workflow;

pub fn register(cases: &mut Cases) {
    good(cases);
    refused(cases);
}

fn good(cases: &mut Cases) {
    let meaning =
        "`-policy=workflow-service-policy -ttl=1h` returns a renewable one-hour token with that policy";
    cases.add("token/create/policy-and-ttl", SOURCE, meaning, |ctx| async move {
        let policy = ctx.placed_policy("workflow-service-policy", WORKFLOW_SERVICE).await?;
        let made = ctx.create_token(json!({ "policies": [policy], "ttl": "1h" })).await?;
        made.is(200)?.has("/auth/policies", json!(["default", policy]))?;
        made.has("/auth/lease_duration", 3600)?.has("/auth/renewable", true)?;
        made.has("/auth/token_type", "service")?.has("/auth/orphan", false)?;
        let theirs = ctx.as_token(&made.text("/auth/client_token")?);
        theirs.get("auth/token/lookup-self").await?.is(200)?.has("/data/creation_ttl", 3600)?;
        Ok(())
    });
    let meaning = "a token can read what its policy allows, and a token without that policy cannot";
    cases.add("token/create/opens-what-its-policy-opens", SOURCE, meaning, |ctx| async move {
        let kv = ctx.kv2_at("secret").await?;
        kv.quiet_put("openai", json!({ "api_key": "sk-1" })).await?;
        let policy = ctx.placed_policy("workflow-service-policy", WORKFLOW_SERVICE).await?;
        let service = ctx.holder(json!({ "policies": [policy], "ttl": "1h" })).await?;
        kv.by(&service.ctx).get("openai").await?.is(200)?.has("/data/data/api_key", "sk-1")?;
        let other = ctx.holder(json!({ "policies": ["default"], "ttl": "1h" })).await?;
        kv.by(&other.ctx).get("openai").await?.is(403)?.lacks("/data")?;
        Ok(())
    });
    let meaning = "a token lookup returns its policies, TTL, metadata and origin";
    cases.add("token/lookup/says-what-it-is", SOURCE, meaning, |ctx| async move {
        let policy = ctx.minimal_policy().await?;
        let meta = json!({ "tenant_id": "00000000-0000-0000-0000-000000000001" });
        let holder = ctx.holder(json!({ "policies": [policy], "ttl": "1h", "meta": meta })).await?;
        let looked = holder.operator("lookup").await?;
        looked.is(200)?.has("/data/policies", json!(["default", policy]))?.has("/data/meta", meta)?;
        looked.that("/data/ttl", "is about an hour", is_about(3600))?.has("/data/creation_ttl", 3600)?;
        looked.has("/data/path", "auth/token/create")?.has("/data/orphan", false)?;
        Ok(())
    });
    let meaning = "a token can look itself up, as the document's client does to check its expiry";
    cases.add("token/lookup/of-itself", SOURCE, meaning, |ctx| async move {
        let policy = ctx.minimal_policy().await?;
        let holder = ctx.holder(json!({ "policies": [policy], "ttl": "1h" })).await?;
        let looked = holder.look_at_itself().await?;
        looked.is(200)?.that("/data/ttl", "is about an hour", is_about(3600))?;
        looked.has("/data/policies", json!(["default", policy]))?;
        Ok(())
    });
    let meaning = "a lookup by accessor returns the same details without the token";
    cases.add("token/lookup/by-accessor-shows-no-token", SOURCE, meaning, |ctx| async move {
        let holder = ctx.holder(json!({ "policies": [ctx.minimal_policy().await?], "ttl": "1h" })).await?;
        let looked = holder.operator_by_accessor("lookup").await?;
        looked.is(200)?.has("/data/creation_ttl", 3600)?.lacks("/data/id")?;
        Ok(())
    });
    let meaning = "a token created through a standby works on every node within five seconds";
    cases.add("token/create/at-every-node", Source::AlphaPulse, meaning, |ctx| async move {
        let policy = ctx.minimal_policy().await?;
        let made = ctx.standby(0)?.create_token(json!({ "policies": [policy], "ttl": "1h" })).await?;
        let token = made.is(200)?.text("/auth/client_token")?;
        for node in [ctx.clone(), ctx.standby(0)?, ctx.standby(1)?] {
            let theirs = node.as_token(&token);
            ctx.eventually(std::time::Duration::from_secs(5), || async {
                let looked = theirs.get("auth/token/lookup-self").await?;
                looked.is(200)?.has("/data/creation_ttl", 3600).map(drop)
            })
            .await?;
        }
        Ok(())
    });
    let meaning = "a TTL above the server's maximum of 768 hours is capped, with a warning";
    cases.add("token/create/longest-life-is-capped", SOURCE, meaning, |ctx| async move {
        let policy = ctx.minimal_policy().await?;
        let made = ctx.create_token(json!({ "policies": [policy], "ttl": "900h" })).await?;
        made.is(200)?.has("/auth/lease_duration", 768 * 3600)?;
        made.that("/warnings/0", "says that the TTL is capped", |warning| {
            warning.as_str().is_some_and(|text| text.contains("capped accordingly"))
        })?;
        Ok(())
    });
}

fn refused(cases: &mut Cases) {
    let meaning = "a token with an invalid TTL is refused";
    cases.add("token/create/ttl-that-is-no-duration-refused", SOURCE, meaning, |ctx| async move {
        let policy = ctx.minimal_policy().await?;
        let refused = ctx.create_token(json!({ "policies": [policy], "ttl": "soon" })).await?;
        refused.is(400)?.error_has("invalid duration")?.lacks("/auth")?;
        Ok(())
    });
    let meaning = "a token cannot create tokens with policies that it does not have, nor with `root`";
    cases.add("token/create/not-above-ones-own-policies", SOURCE, meaning, |ctx| async move {
        let rules = r#"path "auth/token/create" { capabilities = ["create", "update"] }"#;
        let maker = ctx.policy("maker", rules).await?;
        let other = ctx.minimal_policy().await?;
        let holder = ctx.holder(json!({ "policies": [maker], "ttl": "1h" })).await?;
        for policy in [other.as_str(), "root"] {
            let refused = holder.ctx.create_token(json!({ "policies": [policy] })).await?;
            refused.is_one_of(&[400, 403])?.error_has("subset of parent")?.lacks("/auth")?;
        }
        let child = holder.ctx.create_token(json!({ "policies": [maker], "ttl": "1h" })).await?;
        child.is(200)?.has("/auth/policies", json!(["default", maker]))?;
        Ok(())
    });
    let meaning = "creating an orphan or periodic token, or one with a chosen id, requires `sudo`";
    cases.add("token/create/privileged-kinds-need-sudo", SOURCE, meaning, |ctx| async move {
        let rules = r#"path "auth/token/create" { capabilities = ["create", "update"] }"#;
        let maker = ctx.policy("maker", rules).await?;
        let holder = ctx.holder(json!({ "policies": [maker], "ttl": "1h" })).await?;
        let kinds = [json!({ "no_parent": true }), json!({ "period": "24h" }), json!({ "id": "chosen" })];
        for kind in kinds {
            let refused = holder.ctx.create_token(kind).await?;
            refused.is_one_of(&[400, 403])?.error_has("sudo privileges")?.lacks("/auth")?;
        }
        Ok(())
    });
    let meaning = "a token without permission cannot create tokens, or look up, renew or revoke others";
    cases.add("token/create/needs-a-right", SOURCE, meaning, |ctx| async move {
        let policy = ctx.minimal_policy().await?;
        let holder = ctx.holder(json!({ "policies": [policy], "ttl": "1h" })).await?;
        let other = ctx.holder(json!({ "policies": [policy], "ttl": "1h" })).await?;
        holder.ctx.create_token(json!({ "policies": [policy] })).await?.is(403)?.lacks("/auth")?;
        let body = json!({ "token": other.token });
        for verb in ["lookup", "revoke", "renew"] {
            let path = format!("auth/token/{verb}");
            holder.ctx.post(&path, body.clone()).await?.is(403)?.lacks("/data")?;
        }
        other.lives().await
    });
    let meaning = "an unknown token and a missing token are refused with the same error";
    cases.add("token/unknown/refused", SOURCE, meaning, |ctx| async move {
        for nobody in [ctx.as_token("s.neverMadeByAnybody000000"), ctx.anonymous()] {
            let refused = nobody.get("auth/token/lookup-self").await?;
            refused.is(403)?.error_has("permission denied")?.lacks("/data")?;
        }
        Ok(())
    });
}
