//! Writing policies, and when they take effect.

use crate::{Cases, Source, SpareConfig, Storage};
use serde_json::json;
use std::time::Duration;

const SOURCE: Source = Source::Workflow;

const READS: &str = r#"path "secret/data/*" { capabilities = ["read"] }"#;

pub fn register(cases: &mut Cases) {
    let meaning = "a policy is listed by its name and read back unchanged, including its comments";
    cases.add("policy/api/read-back-word-for-word", SOURCE, meaning, |ctx| async move {
        let name = ctx.policy("documented", super::documented_policies::WORKFLOW_SERVICE).await?;
        ctx.list("sys/policies/acl").await?.is(200)?.lists_drawn("/data/keys", &name)?;
        let read = ctx.get(&format!("sys/policies/acl/{name}")).await?;
        read.is(200)?.has("/data/policy", super::documented_policies::WORKFLOW_SERVICE)?;
        Ok(())
    });
    let meaning = "an unknown policy returns 404 and is not listed";
    cases.add("policy/api/none-of-that-name", SOURCE, meaning, |ctx| async move {
        let name = ctx.name("none");
        ctx.get(&format!("sys/policies/acl/{name}")).await?.is(404)?.lacks("/data")?;
        let listed = ctx.list("sys/policies/acl").await?;
        // `root` and `default` always exist, so an empty list would prove nothing.
        listed.is(200)?.that("/data/keys", "lists other policies but not this one", |keys| {
            let keys = keys.as_array().map(Vec::as_slice).unwrap_or_default();
            !keys.is_empty() && !keys.iter().any(|key| key == name.as_str())
        })?;
        Ok(())
    });
    let meaning = "a changed policy applies at once to existing tokens";
    cases.add("policy/api/change-holds-at-once", SOURCE, meaning, |ctx| async move {
        let kv = ctx.kv2_at("secret").await?;
        kv.quiet_put("a", json!({ "color": "red" })).await?;
        let name = ctx.placed_policy("changing", READS).await?;
        let theirs = kv.by(&ctx.as_token(&ctx.token(&[&name]).await?));
        theirs.get("a").await?.is(200)?.has("/data/data/color", "red")?;
        let rules = format!("path \"{}/data/*\" {{ capabilities = [\"update\"] }}", kv.path);
        ctx.put(&format!("sys/policies/acl/{name}"), json!({ "policy": rules })).await?.succeeds()?;
        theirs.get("a").await?.is(403)?.lacks("/data")?;
        theirs.put("a", json!({ "color": "blue" })).await?.is(200)?.has("/data/version", 2)?;
        Ok(())
    });
    let meaning = "a token whose policy is deleted stays valid but has no rights";
    cases.add("policy/api/deleted-opens-nothing", SOURCE, meaning, |ctx| async move {
        let kv = ctx.kv2_at("secret").await?;
        kv.quiet_put("a", json!({ "color": "red" })).await?;
        let name = ctx.placed_policy("deleted", READS).await?;
        let token = ctx.token(&[&name]).await?;
        let theirs = kv.by(&ctx.as_token(&token));
        theirs.get("a").await?.is(200)?.has("/data/data/color", "red")?;
        ctx.delete(&format!("sys/policies/acl/{name}")).await?.succeeds()?;
        theirs.get("a").await?.is(403)?.lacks("/data")?;
        let looked = ctx.post("auth/token/lookup", json!({ "token": token })).await?;
        looked.is(200)?.lists_drawn("/data/policies", &name)?;
        Ok(())
    });
    let meaning = "a changed policy applies on every standby within five seconds";
    cases.add("policy/api/standbys-follow", Source::AlphaPulse, meaning, |ctx| async move {
        let kv = ctx.kv2_at("secret").await?;
        kv.quiet_put("a", json!({ "color": "red" })).await?;
        let name = ctx.placed_policy("changing", READS).await?;
        let token = ctx.token(&[&name]).await?;
        let within = Duration::from_secs(5);
        let mut standbys = Vec::new();
        for number in 0..2 {
            let theirs = kv.by(&ctx.standby(number)?.as_token(&token));
            theirs.wait_for("a", "color", "red", within).await?;
            standbys.push(theirs);
        }
        let rules = format!("path \"{}/data/*\" {{ capabilities = [\"deny\"] }}", kv.path);
        ctx.put(&format!("sys/policies/acl/{name}"), json!({ "policy": rules })).await?.succeeds()?;
        for theirs in &standbys {
            ctx.eventually(within, || async { theirs.get("a").await?.is(403)?.lacks("/data").map(drop) })
                .await?;
        }
        Ok(())
    });
    let meaning =
        "a policy with invalid syntax or an unknown capability is refused, and the old policy remains";
    cases.add("policy/api/broken-text-refused", SOURCE, meaning, |ctx| async move {
        let name = ctx.policy("kept", READS).await?;
        let path = format!("sys/policies/acl/{name}");
        let broken =
            [r#"path "x" { capabilities = ["read"#, r#"path "x" { capabilities = ["fly"] }"#, "path {"];
        for text in broken {
            ctx.put(&path, json!({ "policy": text })).await?.is(400)?.error_has("failed to parse policy")?;
        }
        ctx.put(&path, json!({ "policy": "" })).await?.is(400)?;
        ctx.get(&path).await?.is(200)?.has("/data/policy", READS)?;
        Ok(())
    });
    let meaning =
        "the `root` policy cannot be written or deleted, and the `default` policy cannot be deleted";
    cases.add("policy/api/root-and-default-are-guarded", SOURCE, meaning, |ctx| async move {
        // This uses a standalone server, because a server that allows it would be useless for other cases.
        let server = ctx.spare(SpareConfig::new(Storage::Memory)).await?;
        let operator = ctx.opened(&server).await?;
        let body = json!({ "policy": READS });
        operator.put("sys/policies/acl/root", body).await?.is(400)?.error_has("root")?;
        for name in ["root", "default"] {
            let path = format!("sys/policies/acl/{name}");
            operator.delete(&path).await?.is(400)?.error_has("cannot delete")?;
        }
        operator.list("sys/policies/acl").await?.is(200)?.lists("/data/keys", "default")?;
        Ok(())
    });
}
