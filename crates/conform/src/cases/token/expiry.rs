//! How tokens end: by revocation, expiry or their last use.

use crate::{Cases, Source};
use serde_json::json;
use std::time::Duration;

const SOURCE: Source = Source::Workflow;

/// A standby must know a change within this time.
const KNOWN_WITHIN: Duration = Duration::from_secs(5);

pub fn register(cases: &mut Cases) {
    revoked(cases);
    families(cases);
    by_itself(cases);
}

fn revoked(cases: &mut Cases) {
    let meaning = "a revoked token is refused at once, and can be neither looked up nor renewed";
    cases.add("token/revoke/dead-at-once", SOURCE, meaning, |ctx| async move {
        let holder = ctx.holder(json!({ "policies": [ctx.minimal_policy().await?], "ttl": "1h" })).await?;
        holder.lives().await?;
        holder.operator("revoke").await?.succeeds()?;
        holder.is_dead().await?;
        holder.operator("lookup").await?.is_one_of(&[403, 404])?.lacks("/data")?;
        holder.operator("renew").await?.is_one_of(&[400, 403])?.lacks("/auth")?;
        Ok(())
    });
    let meaning = "a revoked token can no longer read secrets";
    cases.add("token/revoke/opens-no-secret", SOURCE, meaning, |ctx| async move {
        let kv = ctx.kv2_at("secret").await?;
        kv.quiet_put("openai", json!({ "api_key": "sk-1" })).await?;
        let rules = r#"path "secret/data/*" { capabilities = ["read"] }"#;
        let policy = ctx.placed_policy("reader", rules).await?;
        let holder = ctx.holder(json!({ "policies": [policy], "ttl": "1h" })).await?;
        kv.by(&holder.ctx).get("openai").await?.is(200)?.has("/data/data/api_key", "sk-1")?;
        holder.operator("revoke").await?.succeeds()?;
        kv.by(&holder.ctx).get("openai").await?.is(403)?.lacks("/data")?;
        Ok(())
    });
    let meaning = "a revoked token is refused on every standby within five seconds";
    cases.add("token/revoke/at-every-node", Source::AlphaPulse, meaning, |ctx| async move {
        let holder = ctx.holder(json!({ "policies": [ctx.minimal_policy().await?], "ttl": "1h" })).await?;
        let standbys = [ctx.standby(0)?, ctx.standby(1)?].map(|standby| standby.as_token(&holder.token));
        for standby in &standbys {
            ctx.eventually(KNOWN_WITHIN, || async {
                let looked = standby.get("auth/token/lookup-self").await?;
                looked.is(200)?.has("/data/creation_ttl", 3600).map(drop)
            })
            .await?;
        }
        holder.operator("revoke").await?.succeeds()?;
        for standby in &standbys {
            ctx.eventually(KNOWN_WITHIN, || async {
                standby.get("auth/token/lookup-self").await?.is(403)?.lacks("/data").map(drop)
            })
            .await?;
        }
        Ok(())
    });
    let meaning = "a token can be revoked by its accessor, which gives no access itself";
    cases.add("token/revoke/by-accessor", SOURCE, meaning, |ctx| async move {
        let holder = ctx.holder(json!({ "policies": [ctx.minimal_policy().await?], "ttl": "1h" })).await?;
        let by_accessor = ctx.as_token(&holder.accessor);
        by_accessor.get("auth/token/lookup-self").await?.is(403)?.lacks("/data")?;
        holder.lives().await?;
        holder.operator_by_accessor("revoke").await?.succeeds()?;
        holder.is_dead().await?;
        holder.operator_by_accessor("lookup").await?.is_one_of(&[400, 403, 404])?.lacks("/data")?;
        Ok(())
    });
    let meaning = "the `default` policy lets a token revoke itself, and this revokes no other token";
    cases.add("token/revoke/by-itself", SOURCE, meaning, |ctx| async move {
        let settings = json!({ "policies": [ctx.minimal_policy().await?], "ttl": "1h" });
        let one = ctx.holder(settings.clone()).await?;
        let other = ctx.holder(settings).await?;
        one.ctx.post("auth/token/revoke-self", json!({})).await?.succeeds()?;
        one.is_dead().await?;
        other.lives().await
    });
}

fn families(cases: &mut Cases) {
    /// Rules that allow creating every kind of token.
    const MAKER: &str = r#"
path "auth/token/create" { capabilities = ["create", "update", "sudo"] }
path "auth/token/create-orphan" { capabilities = ["create", "update", "sudo"] }
"#;
    let meaning = "revoking a token also revokes its children and their children";
    cases.add("token/revoke/children-too", SOURCE, meaning, |ctx| async move {
        let maker = ctx.policy("maker", MAKER).await?;
        let settings = json!({ "policies": [maker], "ttl": "1h" });
        let parent = ctx.holder(settings.clone()).await?;
        let child = parent.ctx.holder(settings.clone()).await?;
        let grandchild = child.ctx.holder(settings).await?;
        grandchild.lives().await?;
        parent.operator("revoke").await?.succeeds()?;
        for holder in [&parent, &child, &grandchild] {
            ctx.eventually(KNOWN_WITHIN, || holder.is_dead()).await?;
        }
        Ok(())
    });
    let meaning = "revoking a child token does not revoke its parent or its siblings";
    cases.add("token/revoke/not-the-parent", SOURCE, meaning, |ctx| async move {
        let maker = ctx.policy("maker", MAKER).await?;
        let settings = json!({ "policies": [maker], "ttl": "1h" });
        let parent = ctx.holder(settings.clone()).await?;
        let child = parent.ctx.holder(settings.clone()).await?;
        let sibling = parent.ctx.holder(settings).await?;
        child.operator("revoke").await?.is(403)?;
        ctx.post("auth/token/revoke", json!({ "token": child.token })).await?.succeeds()?;
        child.is_dead().await?;
        parent.lives().await?;
        sibling.lives().await
    });
    let meaning = "an orphan token is not revoked with the token that created it, however it was created";
    cases.add("token/orphan/outlives-its-maker", SOURCE, meaning, |ctx| async move {
        let maker = ctx.policy("maker", MAKER).await?;
        let settings = json!({ "policies": [maker], "ttl": "1h" });
        let parent = ctx.holder(settings.clone()).await?;
        let child = parent.ctx.holder(settings.clone()).await?;
        let orphan = json!({ "policies": [maker], "ttl": "1h", "no_parent": true });
        let by_setting = parent.ctx.create_token(orphan).await?;
        let by_path = parent.ctx.post("auth/token/create-orphan", settings).await?;
        let mut orphans = Vec::new();
        for made in [by_setting, by_path] {
            let token = made.is(200)?.has("/auth/orphan", true)?.text("/auth/client_token")?;
            orphans.push(ctx.as_token(&token));
        }
        parent.operator("revoke").await?.succeeds()?;
        ctx.eventually(KNOWN_WITHIN, || child.is_dead()).await?;
        for orphan in orphans {
            orphan.get("auth/token/lookup-self").await?.is(200)?.has("/data/orphan", true)?;
        }
        Ok(())
    });
    let meaning = "`revoke-orphan` revokes only the token itself, and its children become orphans";
    cases.add("token/revoke-orphan/children-live-on", SOURCE, meaning, |ctx| async move {
        let maker = ctx.policy("maker", MAKER).await?;
        let settings = json!({ "policies": [maker], "ttl": "1h" });
        let parent = ctx.holder(settings.clone()).await?;
        let child = parent.ctx.holder(settings).await?;
        parent.operator("revoke-orphan").await?.succeeds()?;
        parent.is_dead().await?;
        child.look_at_itself().await?.is(200)?.has("/data/orphan", true)?;
        Ok(())
    });
}

fn by_itself(cases: &mut Cases) {
    let meaning = "a token with a TTL of 3 s is refused with 403 afterwards, and can no longer be renewed";
    cases.add("token/expiry/dead-after-its-ttl", SOURCE, meaning, |ctx| async move {
        let holder = ctx.holder(json!({ "policies": [ctx.minimal_policy().await?], "ttl": "3s" })).await?;
        holder.lives().await?;
        ctx.eventually(Duration::from_secs(7), || holder.is_dead()).await?;
        ctx.eventually(Duration::from_secs(5), || async {
            holder.operator("renew").await?.is_one_of(&[400, 403])?.lacks("/auth").map(drop)
        })
        .await
    });
    let meaning = "every standby refuses a token within five seconds of its expiry";
    cases.add("token/expiry/at-every-node", Source::AlphaPulse, meaning, |ctx| async move {
        let policy = ctx.minimal_policy().await?;
        let holder = ctx.holder(json!({ "policies": [policy], "ttl": "2s" })).await?;
        for number in 0..2 {
            let standby = ctx.standby(number)?.as_token(&holder.token);
            ctx.eventually(Duration::from_secs(7), || async {
                standby.get("auth/token/lookup-self").await?.is(403)?.lacks("/data").map(drop)
            })
            .await?;
        }
        Ok(())
    });
    let meaning = "a token with two uses is refused the third time";
    cases.add("token/uses/used-up", SOURCE, meaning, |ctx| async move {
        let settings = json!({ "policies": [ctx.minimal_policy().await?], "ttl": "1h", "num_uses": 2 });
        let holder = ctx.holder(settings).await?;
        for _ in 0..2 {
            holder.lives().await?;
        }
        holder.is_dead().await
    });
    let meaning = "a batch token has the rights of its policy, and can be neither renewed nor revoked";
    cases.add("token/batch/neither-renewed-nor-revoked", SOURCE, meaning, |ctx| async move {
        let settings = json!({ "policies": [ctx.minimal_policy().await?], "ttl": "1h", "type": "batch" });
        let made = ctx.create_token(settings).await?;
        made.is(200)?.has("/auth/token_type", "batch")?.has("/auth/renewable", false)?;
        let token = made.text("/auth/client_token")?;
        for verb in ["renew", "revoke"] {
            let refused = ctx.post(&format!("auth/token/{verb}"), json!({ "token": token })).await?;
            refused.is(400)?.error_has("batch tokens cannot be")?;
        }
        let looked = ctx.as_token(&token).get("auth/token/lookup-self").await?;
        looked.is(200)?.has("/data/type", "batch")?;
        Ok(())
    });
}
