//! Logins, and the rights and the lifetime of the tokens that they return.

use super::mount::ROLE;
use crate::predicates::integer_in;
use crate::{Cases, Source};
use serde_json::json;
use std::time::Duration;

const SOURCE: Source = Source::Workflow;

/// A standby must know a change within this time.
const KNOWN_WITHIN: Duration = Duration::from_secs(5);

/// The error of every refused login. It must not reveal which of the two ids was right.
const REFUSED: &str = "invalid role or secret ID";

pub fn register(cases: &mut Cases) {
    logging_in(cases);
    refused(cases);
    the_token(cases);
}

fn logging_in(cases: &mut Cases) {
    let meaning = "a role id and a secret id return a renewable one-hour token with the role's policy";
    cases.add("approle/login/gives-a-token", SOURCE, meaning, |ctx| async move {
        let approle = ctx.approle(json!({})).await?;
        let logged_in = approle.login(&approle.ids().await?).await?;
        logged_in.is(200)?.has("/auth/lease_duration", 3600)?.has("/auth/renewable", true)?;
        logged_in.has("/auth/policies", json!(["default", approle.policy]))?;
        logged_in.has("/auth/metadata/role_name", ROLE)?;
        let theirs = ctx.as_token(&logged_in.text("/auth/client_token")?);
        theirs.get("auth/token/lookup-self").await?.is(200)?.has("/data/meta/role_name", ROLE)?;
        Ok(())
    });
    let meaning = "every standby accepts logins for a new role within five seconds";
    cases.add("approle/login/at-every-node", Source::AlphaPulse, meaning, |ctx| async move {
        let approle = ctx.approle(json!({})).await?;
        let ids = approle.ids().await?;
        let path = format!("auth/{}/login", approle.path);
        for number in 0..2 {
            let standby = ctx.standby(number)?.anonymous();
            let token = ctx.eventually(KNOWN_WITHIN, || async {
                let logged_in = standby.post(&path, ids.clone()).await?;
                logged_in.is(200)?.has("/auth/lease_duration", 3600)?.text("/auth/client_token")
            });
            let looked = ctx.as_token(&token.await?).get("auth/token/lookup-self").await?;
            looked.is(200)?.has("/data/meta/role_name", ROLE)?;
        }
        Ok(())
    });
    let meaning = "a role is listed and can be read back with its policy, TTL and maximum TTL";
    cases.add("approle/role/kept-as-written", SOURCE, meaning, |ctx| async move {
        let approle = ctx.approle(json!({})).await?;
        let role = ctx.get(&approle.role(ROLE)).await?;
        role.is(200)?.has("/data/token_policies", json!([approle.policy]))?;
        role.has("/data/token_ttl", 3600)?.has("/data/token_max_ttl", 4 * 3600)?;
        role.has("/data/bind_secret_id", true)?;
        let listed = ctx.list(&format!("auth/{}/role", approle.path)).await?;
        listed.is(200)?.has("/data/keys", json!([ROLE]))?;
        Ok(())
    });
    let meaning = "a role id does not change, so it can be part of a configuration";
    cases.add("approle/role/id-stays", SOURCE, meaning, |ctx| async move {
        let approle = ctx.approle(json!({})).await?;
        let first = approle.role_id().await?;
        approle.secret_id().await?;
        let second = ctx.get(&format!("{}/role-id", approle.role(ROLE))).await?;
        second.is(200)?.that("/data/role_id", "is the same", |id| id.as_str() == Some(&first))?;
        Ok(())
    });
    let meaning = "a role whose `token_ttl` exceeds its `token_max_ttl` is refused";
    cases.add("approle/role/hour-above-its-maximum-refused", SOURCE, meaning, |ctx| async move {
        let approle = ctx.approle(json!({})).await?;
        let refused = approle.write_role("other", json!({ "token_ttl": "5h" })).await?;
        refused.is(400)?.error_has("token_max_ttl")?;
        ctx.get(&approle.role("other")).await?.is(404)?.lacks("/data")?;
        Ok(())
    });
}

fn refused(cases: &mut Cases) {
    let meaning = "an unknown role id is refused with the same error as a wrong secret id";
    cases.add("approle/login/wrong-role-id-refused", SOURCE, meaning, |ctx| async move {
        let approle = ctx.approle(json!({})).await?;
        let ids = json!({ "role_id": "no-such-role", "secret_id": approle.secret_id().await? });
        approle.login(&ids).await?.is(400)?.error_has(REFUSED)?.lacks("/auth")?;
        Ok(())
    });
    let meaning = "an unknown secret id is refused with the same error as a wrong role id";
    cases.add("approle/login/wrong-secret-id-refused", SOURCE, meaning, |ctx| async move {
        let approle = ctx.approle(json!({})).await?;
        let ids = json!({ "role_id": approle.role_id().await?, "secret_id": "no-such-secret" });
        approle.login(&ids).await?.is(400)?.error_has(REFUSED)?.lacks("/auth")?;
        Ok(())
    });
    let meaning = "a login with only the role id, which is not secret, is refused";
    cases.add("approle/login/without-secret-id-refused", SOURCE, meaning, |ctx| async move {
        let approle = ctx.approle(json!({})).await?;
        let ids = json!({ "role_id": approle.role_id().await? });
        approle.login(&ids).await?.is(400)?.error_has("missing secret_id")?.lacks("/auth")?;
        Ok(())
    });
    let meaning = "a login without a role id is refused as a client error";
    cases.add("approle/login/without-role-id-refused", SOURCE, meaning, |ctx| async move {
        let approle = ctx.approle(json!({})).await?;
        let ids = json!({ "secret_id": approle.secret_id().await? });
        approle.login(&ids).await?.is(400)?.error_has("missing role_id")?.lacks("/auth")?;
        Ok(())
    });
    let meaning = "a secret id of one role cannot log in to another role";
    cases.add("approle/login/other-roles-secret-refused", SOURCE, meaning, |ctx| async move {
        let approle = ctx.approle(json!({})).await?;
        approle.write_role("other", json!({})).await?.succeeds()?;
        let path = format!("{}/role-id", approle.role("other"));
        let other = ctx.quietly().get(&path).await?.text("/data/role_id")?;
        let secret = approle.secret_id().await?;
        let crossed = json!({ "role_id": other, "secret_id": secret });
        approle.login(&crossed).await?.is(400)?.error_has(REFUSED)?.lacks("/auth")?;
        let right = json!({ "role_id": approle.role_id().await?, "secret_id": secret });
        approle.login(&right).await?.is(200)?.has("/auth/lease_duration", 3600)?;
        Ok(())
    });
    let meaning = "after a role is deleted, its ids cannot log in";
    cases.add("approle/login/deleted-role-refused", SOURCE, meaning, |ctx| async move {
        let approle = ctx.approle(json!({})).await?;
        let ids = approle.ids().await?;
        approle.login(&ids).await?.is(200)?.has("/auth/lease_duration", 3600)?;
        ctx.delete(&approle.role(ROLE)).await?.succeeds()?;
        approle.login(&ids).await?.is(400)?.error_has(REFUSED)?.lacks("/auth")?;
        Ok(())
    });
}

fn the_token(cases: &mut Cases) {
    let meaning = "a token can be renewed up to the role's maximum of four hours";
    cases.add("approle/token/capped-at-four-hours", SOURCE, meaning, |ctx| async move {
        let approle = ctx.approle(json!({})).await?;
        let theirs = approle.logged_in().await?;
        let renew = |increment: &str| json!({ "increment": increment });
        let renewed = theirs.post("auth/token/renew-self", renew("2h")).await?;
        renewed.is(200)?.has("/auth/lease_duration", 2 * 3600)?;
        let capped = theirs.post("auth/token/renew-self", renew("10h")).await?;
        let four_hours = integer_in(4 * 3600 - 60..=4 * 3600);
        capped.is(200)?.that("/auth/lease_duration", "is at most four hours", four_hours)?;
        Ok(())
    });
    let meaning = "the pipeline's token can read `secret/ci/openai` and cannot write it";
    cases.add("approle/token/reads-for-the-ci", SOURCE, meaning, |ctx| async move {
        let approle = ctx.approle(json!({})).await?;
        let kv = ctx.kv2_at("secret").await?;
        kv.quiet_put("ci/openai", json!({ "api_key": "sk-ci" })).await?;
        let theirs = kv.by(&approle.logged_in().await?);
        theirs.get("ci/openai").await?.is(200)?.has("/data/data/api_key", "sk-ci")?;
        theirs.put("ci/openai", json!({ "api_key": "other" })).await?.is(403)?;
        Ok(())
    });
    let meaning = "a token has only the role's policy and the `default` policy";
    cases.add("approle/token/unbound-policies-are-absent", SOURCE, meaning, |ctx| async move {
        let approle = ctx.approle(json!({})).await?;
        let kv = ctx.kv2_at("secret").await?;
        kv.quiet_put("openai", json!({ "api_key": "sk-1" })).await?;
        let theirs = approle.logged_in().await?;
        let looked = theirs.get("auth/token/lookup-self").await?;
        looked.is(200)?.has("/data/policies", json!(["default", approle.policy]))?;
        kv.by(&theirs).get("openai").await?.is(403)?.lacks("/data")?;
        theirs.get(&approle.role(ROLE)).await?.is(403)?.lacks("/data")?;
        theirs.post("auth/token/create", json!({})).await?.is(403)?.lacks("/auth")?;
        Ok(())
    });
    let meaning = "with `token_no_default_policy`, a token has only the role's policy";
    cases.add("approle/token/without-the-default-policy", SOURCE, meaning, |ctx| async move {
        let approle = ctx.approle(json!({ "token_no_default_policy": true })).await?;
        let logged_in = approle.login(&approle.ids().await?).await?;
        logged_in.is(200)?.has("/auth/policies", json!([approle.policy]))?;
        let kv = ctx.kv2_at("secret").await?;
        kv.quiet_put("ci/openai", json!({ "api_key": "sk-ci" })).await?;
        let theirs = ctx.as_token(&logged_in.text("/auth/client_token")?);
        kv.by(&theirs).get("ci/openai").await?.is(200)?.has("/data/data/api_key", "sk-ci")?;
        theirs.get("auth/token/lookup-self").await?.is(403)?.lacks("/data")?;
        Ok(())
    });
    let meaning = "disabling the auth method revokes its tokens";
    cases.add("approle/token/dies-with-its-mount", SOURCE, meaning, |ctx| async move {
        let approle = ctx.approle(json!({})).await?;
        let theirs = approle.logged_in().await?;
        theirs.get("auth/token/lookup-self").await?.is(200)?.has("/data/meta/role_name", ROLE)?;
        ctx.delete(&format!("sys/auth/{}", approle.path)).await?.succeeds()?;
        theirs.get("auth/token/lookup-self").await?.is(403)?.lacks("/data")?;
        Ok(())
    });
}
