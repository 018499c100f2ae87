//! How the server applies rules: which rule takes precedence, and what a capability does not include.

use crate::cases::kv2::Kv2;
use crate::{CaseContext, Cases, Checked, Source};
use serde_json::json;

const SOURCE: Source = Source::Workflow;

/// A mount `secret` with one secret `a`, with the operator's access and with that of a client with these
/// rules.
async fn secret_under_rules(ctx: &CaseContext, rules: &str) -> Checked<(Kv2, Kv2)> {
    let kv = ctx.kv2_at("secret").await?;
    kv.quiet_put("a", json!({ "color": "red" })).await?;
    let theirs = kv.by(&ctx.under(rules).await?);
    Ok((kv, theirs))
}

pub fn register(cases: &mut Cases) {
    rights_are_apart(cases);
    which_path_wins(cases);
    several_policies(cases);
}

fn rights_are_apart(cases: &mut Cases) {
    let meaning = "with only `update`, a token can overwrite a secret and cannot read it";
    cases.add("policy/rights/update-does-not-imply-read", SOURCE, meaning, |ctx| async move {
        let (kv, theirs) =
            secret_under_rules(&ctx, r#"path "secret/data/*" { capabilities = ["update"] }"#).await?;
        theirs.put("a", json!({ "color": "blue" })).await?.is(200)?.has("/data/version", 2)?;
        theirs.get("a").await?.is(403)?.lacks("/data")?;
        kv.get("a").await?.is(200)?.has("/data/data/color", "blue")?;
        Ok(())
    });
    let meaning = "with only `update`, a token cannot create a secret";
    cases.add("policy/rights/update-does-not-imply-create", SOURCE, meaning, |ctx| async move {
        let (kv, theirs) =
            secret_under_rules(&ctx, r#"path "secret/data/*" { capabilities = ["update"] }"#).await?;
        theirs.put("new", json!({ "color": "blue" })).await?.is(403)?;
        kv.get("new").await?.is(404)?.lacks("/data")?;
        Ok(())
    });
    let meaning = "with only `create`, a token can create a secret and cannot overwrite one";
    cases.add("policy/rights/create-does-not-imply-update", SOURCE, meaning, |ctx| async move {
        let (kv, theirs) =
            secret_under_rules(&ctx, r#"path "secret/data/*" { capabilities = ["create"] }"#).await?;
        theirs.put("new", json!({ "color": "blue" })).await?.is(200)?.has("/data/version", 1)?;
        theirs.put("new", json!({ "color": "green" })).await?.is(403)?;
        theirs.put("a", json!({ "color": "green" })).await?.is(403)?;
        kv.get("a").await?.is(200)?.has("/data/data/color", "red")?;
        Ok(())
    });
    let meaning = "with only `read`, a token cannot create, overwrite, patch or delete a secret";
    cases.add("policy/rights/read-does-not-imply-write", SOURCE, meaning, |ctx| async move {
        let (kv, theirs) =
            secret_under_rules(&ctx, r#"path "secret/data/*" { capabilities = ["read"] }"#).await?;
        theirs.get("a").await?.is(200)?.has("/data/data/color", "red")?;
        theirs.put("new", json!({ "color": "blue" })).await?.is(403)?;
        theirs.put("a", json!({ "color": "blue" })).await?.is(403)?;
        theirs.patch("a", json!({ "color": "blue" })).await?.is(403)?;
        theirs.delete("a").await?.is(403)?;
        kv.get("a").await?.is(200)?.has("/data/data/color", "red")?.has("/data/metadata/version", 1)?;
        Ok(())
    });
    let meaning = "`update` does not allow patching, and `patch` does not allow overwriting";
    cases.add("policy/rights/patch-has-its-own", SOURCE, meaning, |ctx| async move {
        let (kv, updates) =
            secret_under_rules(&ctx, r#"path "secret/data/*" { capabilities = ["update"] }"#).await?;
        updates.patch("a", json!({ "color": "blue" })).await?.is(403)?;
        let rules = r#"path "secret/data/*" { capabilities = ["patch"] }"#;
        let patcher = ctx.token(&[&ctx.placed_policy("patcher", rules).await?]).await?;
        let patches = kv.by(&ctx.as_token(&patcher));
        patches.patch("a", json!({ "size": "big" })).await?.is(200)?.has("/data/version", 2)?;
        patches.put("a", json!({ "color": "blue" })).await?.is(403)?;
        kv.get("a").await?.is(200)?.has("/data/data", json!({ "color": "red", "size": "big" }))?;
        Ok(())
    });
    let meaning = "`read` and `update` do not allow deleting, and `delete` allows nothing else";
    cases.add("policy/rights/delete-has-its-own", SOURCE, meaning, |ctx| async move {
        let rules = r#"path "secret/data/*" { capabilities = ["read", "update"] }"#;
        let (kv, updates) = secret_under_rules(&ctx, rules).await?;
        updates.delete("a").await?.is(403)?;
        kv.get("a").await?.is(200)?.has("/data/data/color", "red")?;
        let rules = r#"path "secret/data/*" { capabilities = ["delete"] }"#;
        let deleter = ctx.token(&[&ctx.placed_policy("deleter", rules).await?]).await?;
        let deletes = kv.by(&ctx.as_token(&deleter));
        deletes.get("a").await?.is(403)?.lacks("/data")?;
        deletes.delete("a").await?.succeeds()?;
        kv.get("a").await?.is(404)?.lacks("/data/data")?;
        Ok(())
    });
    let meaning = "`read` does not allow listing, and `list` does not allow reading";
    cases.add("policy/rights/list-has-its-own", SOURCE, meaning, |ctx| async move {
        let (kv, reads) = secret_under_rules(&ctx, r#"path "secret/*" { capabilities = ["read"] }"#).await?;
        reads.get("a").await?.is(200)?.has("/data/data/color", "red")?;
        reads.list("").await?.is(403)?.lacks("/data")?;
        let rules = r#"path "secret/*" { capabilities = ["list"] }"#;
        let lister = ctx.token(&[&ctx.placed_policy("lister", rules).await?]).await?;
        let lists = kv.by(&ctx.as_token(&lister));
        lists.list("").await?.is(200)?.has("/data/keys", json!(["a"]))?;
        lists.get("a").await?.is(403)?.lacks("/data")?;
        Ok(())
    });
    let meaning = "a token that may read the metadata cannot read the values";
    cases.add("policy/rights/metadata-shows-no-value", SOURCE, meaning, |ctx| async move {
        let rules = r#"path "secret/metadata/*" { capabilities = ["read", "list"] }"#;
        let (_, theirs) = secret_under_rules(&ctx, rules).await?;
        theirs.read_metadata("a").await?.is(200)?.has("/data/current_version", 1)?;
        theirs.list("").await?.is(200)?.has("/data/keys", json!(["a"]))?;
        theirs.get("a").await?.is(403)?.lacks("/data")?;
        Ok(())
    });
    let meaning = "a path that the token's policy does not name is refused, whether it exists or not";
    cases.add("policy/rights/what-is-not-named-is-refused", SOURCE, meaning, |ctx| async move {
        let (_, theirs) = secret_under_rules(&ctx, super::documented_policies::NOTHING).await?;
        for secret in ["a", "nothing"] {
            theirs.get(secret).await?.is(403)?.error_has("permission denied")?.lacks("/data")?;
        }
        theirs.ctx.get(&ctx.name("no-such-mount/x")).await?.is(403)?.lacks("/data")?;
        Ok(())
    });
    let meaning = "listing the accessors of all tokens requires `sudo` as well as `list`";
    cases.add("policy/rights/protected-paths-need-sudo", Source::AlphaPulse, meaning, |ctx| async move {
        let list = r#"path "auth/token/accessors" { capabilities = ["list"] }"#;
        let sudo = r#"path "auth/token/accessors" { capabilities = ["list", "sudo"] }"#;
        let path = "auth/token/accessors";
        let lister = ctx.token(&[&ctx.policy("lister", list).await?]).await?;
        ctx.as_token(&lister).list(path).await?.is(403)?.lacks("/data")?;
        let warden = ctx.token(&[&ctx.policy("warden", sudo).await?]).await?;
        ctx.as_token(&warden).list(path).await?.is(200)?.that("/data/keys", "lists tokens", |keys| {
            keys.as_array().is_some_and(|keys| !keys.is_empty())
        })?;
        Ok(())
    });
}

fn which_path_wins(cases: &mut Cases) {
    let meaning = "an exact path takes precedence over a glob, even if the glob allows more";
    cases.add("policy/paths/exact-beats-glob", SOURCE, meaning, |ctx| async move {
        let rules = r#"
path "secret/data/*" { capabilities = ["read", "update"] }
path "secret/data/a" { capabilities = ["read"] }
"#;
        let (kv, theirs) = secret_under_rules(&ctx, rules).await?;
        kv.quiet_put("b", json!({ "color": "red" })).await?;
        theirs.put("b", json!({ "color": "blue" })).await?.is(200)?.has("/data/version", 2)?;
        theirs.put("a", json!({ "color": "blue" })).await?.is(403)?;
        theirs.get("a").await?.is(200)?.has("/data/data/color", "red")?;
        Ok(())
    });
    let meaning = "the longer of two matching globs takes precedence, whatever their order";
    cases.add("policy/paths/longer-glob-beats-shorter", SOURCE, meaning, |ctx| async move {
        let rules = r#"
path "secret/data/team/*" { capabilities = ["deny"] }
path "secret/data/*" { capabilities = ["read"] }
path "secret/data/team/open/*" { capabilities = ["read"] }
"#;
        let (kv, theirs) = secret_under_rules(&ctx, rules).await?;
        for secret in ["team/closed", "team/open/b"] {
            kv.quiet_put(secret, json!({ "color": "red" })).await?;
        }
        theirs.get("a").await?.is(200)?.has("/data/data/color", "red")?;
        theirs.get("team/closed").await?.is(403)?.lacks("/data")?;
        theirs.get("team/open/b").await?.is(200)?.has("/data/data/color", "red")?;
        Ok(())
    });
    let meaning = "a glob matches everything below its prefix, at any depth, and nothing else";
    cases.add("policy/paths/glob-is-a-prefix", SOURCE, meaning, |ctx| async move {
        let rules = r#"path "secret/data/ci/*" { capabilities = ["read"] }"#;
        let (kv, theirs) = secret_under_rules(&ctx, rules).await?;
        for secret in ["ci", "ci/a", "ci/b/c/d", "cia"] {
            kv.quiet_put(secret, json!({ "color": secret })).await?;
        }
        for secret in ["ci/a", "ci/b/c/d"] {
            theirs.get(secret).await?.is(200)?.has("/data/data/color", secret)?;
        }
        for secret in ["ci", "cia", "a"] {
            theirs.get(secret).await?.is(403)?.lacks("/data")?;
        }
        Ok(())
    });
    let meaning = "a `+` matches exactly one segment of a path";
    cases.add("policy/paths/plus-is-one-segment", SOURCE, meaning, |ctx| async move {
        let rules = r#"path "secret/data/+/smtp" { capabilities = ["read"] }"#;
        let (kv, theirs) = secret_under_rules(&ctx, rules).await?;
        for secret in ["smtp", "one/smtp", "one/two/smtp", "one/smtp2"] {
            kv.quiet_put(secret, json!({ "color": secret })).await?;
        }
        theirs.get("one/smtp").await?.is(200)?.has("/data/data/color", "one/smtp")?;
        for secret in ["smtp", "one/two/smtp", "one/smtp2"] {
            theirs.get(secret).await?.is(403)?.lacks("/data")?;
        }
        Ok(())
    });
}

fn several_policies(cases: &mut Cases) {
    let meaning = "a token with two policies has the rights of both, even on the same path";
    cases.add("policy/several/rights-add-up", SOURCE, meaning, |ctx| async move {
        let (kv, _) = secret_under_rules(&ctx, super::documented_policies::NOTHING).await?;
        let reader = ctx.placed_policy("r", r#"path "secret/data/a" { capabilities = ["read"] }"#).await?;
        let writer = ctx.placed_policy("w", r#"path "secret/data/a" { capabilities = ["update"] }"#).await?;
        let both = kv.by(&ctx.as_token(&ctx.token(&[&reader, &writer]).await?));
        both.put("a", json!({ "color": "blue" })).await?.is(200)?.has("/data/version", 2)?;
        both.get("a").await?.is(200)?.has("/data/data/color", "blue")?;
        let one = kv.by(&ctx.as_token(&ctx.token(&[&reader]).await?));
        one.put("a", json!({ "color": "green" })).await?.is(403)?;
        Ok(())
    });
    let meaning = "`deny` in one policy overrides what another policy allows on the same path";
    cases.add("policy/several/deny-wins-on-the-same-path", SOURCE, meaning, |ctx| async move {
        let (kv, _) = secret_under_rules(&ctx, super::documented_policies::NOTHING).await?;
        let open = ctx.placed_policy("o", r#"path "secret/data/*" { capabilities = ["read"] }"#).await?;
        let shut = ctx.placed_policy("s", r#"path "secret/data/*" { capabilities = ["deny"] }"#).await?;
        let both = kv.by(&ctx.as_token(&ctx.token(&[&open, &shut]).await?));
        both.get("a").await?.is(403)?.lacks("/data")?;
        let one = kv.by(&ctx.as_token(&ctx.token(&[&open]).await?));
        one.get("a").await?.is(200)?.has("/data/data/color", "red")?;
        Ok(())
    });
    let meaning = "`deny` overrides the other capabilities of the same rule";
    cases.add("policy/several/deny-beside-other-rights", SOURCE, meaning, |ctx| async move {
        let rules = r#"path "secret/data/a" { capabilities = ["read", "update", "deny"] }"#;
        let (kv, theirs) = secret_under_rules(&ctx, rules).await?;
        theirs.get("a").await?.is(403)?.lacks("/data")?;
        theirs.put("a", json!({ "color": "blue" })).await?.is(403)?;
        kv.get("a").await?.is(200)?.has("/data/data/color", "red")?;
        Ok(())
    });
}
