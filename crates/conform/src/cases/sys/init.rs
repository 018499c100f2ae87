//! Initialisation, which returns the keys and the first token.

use crate::{CaseContext, Cases, Checked, Source, SpareConfig, StandaloneServer, Storage};
use serde_json::{Value, json};
use std::collections::HashSet;

pub fn register(cases: &mut Cases) {
    let source = Source::Workflow;
    let meaning =
        "initialising with five shares and a threshold of three returns five different keys and a root token";
    cases.add("sys/init/five-shares-three-threshold", source, meaning, |ctx| async move {
        let (_spare, ctx) = new(&ctx).await?;
        let body = json!({ "secret_shares": 5, "secret_threshold": 3 });
        let init = ctx.put("sys/init", body).await?;
        init.is(200)?.that("/keys", "has five different strings", five_distinct)?;
        init.that("/keys_base64", "has five different strings", five_distinct)?;
        init.that("/root_token", "is a string", has_letters)?;
        let status = ctx.get("sys/seal-status").await?;
        status.has("/initialized", true)?.has("/n", 5)?.has("/t", 3)?.has("/sealed", true)?;
        Ok(())
    });
    let meaning = "a server reports without a token whether it is initialised";
    cases.add("sys/init/tells-whether-done", source, meaning, |ctx| async move {
        let (_spare, ctx) = new(&ctx).await?;
        ctx.get("sys/init").await?.is(200)?.has("/initialized", false)?;
        let body = json!({ "secret_shares": 1, "secret_threshold": 1 });
        ctx.quietly().put("sys/init", body).await?.is(200)?;
        ctx.get("sys/init").await?.is(200)?.has("/initialized", true)?;
        Ok(())
    });
    let meaning =
        "a second initialisation is refused, and the keys and root token of the first one stay valid";
    cases.add("sys/init/second-refused", source, meaning, |ctx| async move {
        let keyed = ctx.sealed(Storage::Memory, 5, 3).await?;
        let body = json!({ "secret_shares": 5, "secret_threshold": 3 });
        let refused = keyed.lab.put("sys/init", body).await?;
        refused.is(400)?.error_has("already initialized")?.lacks("/root_token")?;
        let root = keyed.open().await?;
        root.get("auth/token/lookup-self").await?.is(200)?.lists("/data/policies", "root")?;
        Ok(())
    });
    let meaning = "a threshold above the number of shares is refused, and the server stays uninitialised";
    cases.add("sys/init/threshold-above-shares-refused", source, meaning, |ctx| async move {
        let (_spare, ctx) = new(&ctx).await?;
        let body = json!({ "secret_shares": 3, "secret_threshold": 5 });
        ctx.put("sys/init", body).await?.is(400)?.error_has("threshold")?;
        ctx.get("sys/init").await?.is(200)?.has("/initialized", false)?;
        Ok(())
    });
    let meaning = "the root token can do the initial setup, such as enabling an engine";
    cases.add("sys/init/root-token-works", source, meaning, |ctx| async move {
        let server = ctx.spare(SpareConfig::new(Storage::Memory)).await?;
        let root = ctx.opened(&server).await?;
        let body = json!({ "type": "kv", "options": { "version": "2" } });
        root.post("sys/mounts/secret", body).await?.is_one_of(&[200, 204])?;
        root.get("sys/mounts").await?.is(200)?.has("/data/secret~1/type", "kv")?;
        Ok(())
    });
    let meaning = "the root token can be revoked after the initial setup, and is then refused";
    cases.add("sys/init/root-token-revocable", Source::VoiceCore, meaning, |ctx| async move {
        let server = ctx.spare(SpareConfig::new(Storage::Memory)).await?;
        let root = ctx.opened(&server).await?;
        root.get("auth/token/lookup-self").await?.is(200)?;
        root.post("auth/token/revoke-self", Value::Null).await?.is(204)?;
        root.get("auth/token/lookup-self").await?.is(403)?.error_has("permission denied")?;
        root.get("sys/mounts").await?.is(403)?;
        Ok(())
    });
}

/// A server that is not initialised. It ends when it is dropped.
async fn new(ctx: &CaseContext) -> Checked<(StandaloneServer, CaseContext)> {
    let server = ctx.spare(SpareConfig::new(Storage::Memory)).await?;
    let on_server = ctx.of(&server);
    Ok((server, on_server))
}

pub(crate) fn five_distinct(keys: &Value) -> bool {
    let texts = keys.as_array().into_iter().flatten().filter_map(Value::as_str);
    texts.filter(|key| !key.is_empty()).collect::<HashSet<_>>().len() == 5
}

fn has_letters(token: &Value) -> bool {
    token.as_str().is_some_and(|token| token.len() > 10 && !token.ends_with("-edited"))
}
