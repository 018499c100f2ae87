//! Sealing, and unsealing with key shares.

use crate::{Cases, Source, SpareConfig, Storage};
use serde_json::{Value, json};
use std::time::Duration;

const SOON: Duration = Duration::from_secs(10);

/// Has the length of a real key share, but is not one.
pub(super) const FOREIGN_SHARE: &str = "abababababababababababababababababababababababababababababababab01";

pub fn register(cases: &mut Cases) {
    let source = Source::Workflow;
    let meaning = "with two of its five keys, a server stays sealed and reports its progress";
    cases.add("sys/unseal/two-of-five-stay-sealed", source, meaning, |ctx| async move {
        let keyed = ctx.sealed(Storage::Memory, 5, 3).await?;
        keyed.give(0).await?.is(200)?.has("/sealed", true)?.has("/progress", 1)?;
        keyed.give(1).await?.is(200)?.has("/sealed", true)?.has("/progress", 2)?;
        keyed.lab.get("sys/health").await?.is(503)?;
        Ok(())
    });
    let meaning = "any three of the five keys unseal a server";
    cases.add("sys/unseal/third-key-opens", source, meaning, |ctx| async move {
        let keyed = ctx.sealed(Storage::Memory, 5, 3).await?;
        keyed.lab.send_keys(&[keyed.keys[4].clone(), keyed.keys[1].clone()]).await?;
        keyed.give(2).await?.is(200)?.has("/sealed", false)?.has("/progress", 0)?;
        keyed.lab.wait_for_status("sys/health", 200, SOON).await
    });
    let meaning = "the same key given three times counts once";
    cases.add("sys/unseal/same-key-counts-once", source, meaning, |ctx| async move {
        let keyed = ctx.sealed(Storage::Memory, 5, 3).await?;
        keyed.lab.send_keys(&[keyed.keys[0].clone(), keyed.keys[0].clone()]).await?;
        keyed.give(0).await?.is(200)?.has("/sealed", true)?.has("/progress", 1)?;
        Ok(())
    });
    let meaning = "a malformed key is refused, and the keys given before still count";
    cases.add("sys/unseal/malformed-key-refused", source, meaning, |ctx| async move {
        let keyed = ctx.sealed(Storage::Memory, 5, 3).await?;
        keyed.lab.send_keys(&keyed.keys[..1]).await?;
        keyed.lab.put("sys/unseal", json!({ "key": "abcd" })).await?.is(400)?.error_has("key")?;
        keyed.lab.get("sys/seal-status").await?.has("/sealed", true)?.has("/progress", 1)?;
        Ok(())
    });
    let meaning = "a third key of another cluster is refused, and the server then needs three valid keys";
    cases.add("sys/unseal/foreign-key-refused", source, meaning, |ctx| async move {
        let keyed = ctx.sealed(Storage::Memory, 5, 3).await?;
        keyed.lab.send_keys(&keyed.keys[..2]).await?;
        let refused = keyed.lab.put("sys/unseal", json!({ "key": FOREIGN_SHARE })).await?;
        refused.is(400)?.error_has("key")?;
        let status = keyed.lab.get("sys/seal-status").await?;
        status.has("/sealed", true)?.has("/progress", 0)?;
        let root = keyed.open().await?;
        root.get("auth/token/lookup-self").await?.is(200)?.lists("/data/policies", "root")?;
        Ok(())
    });
    let meaning = "the unseal progress can be reset to zero";
    cases.add("sys/unseal/progress-can-be-reset", source, meaning, |ctx| async move {
        let keyed = ctx.sealed(Storage::Memory, 5, 3).await?;
        keyed.give(0).await?.is(200)?.has("/progress", 1)?;
        let reset = keyed.lab.put("sys/unseal", json!({ "reset": true })).await?;
        reset.is(200)?.has("/progress", 0)?.has("/sealed", true)?;
        Ok(())
    });
    let meaning = "a sealed server returns no secret, whatever the request and the token";
    cases.add("sys/unseal/sealed-serves-nothing", source, meaning, |ctx| async move {
        let keyed = ctx.sealed(Storage::Memory, 5, 3).await?;
        let root = keyed.root();
        root.get("secret/data/openai").await?.is(503)?.error_has("sealed")?.lacks("/data")?;
        root.post("secret/data/openai", json!({ "data": { "a": 1 } })).await?.is(503)?;
        root.list("secret/metadata").await?.is(503)?;
        root.get("auth/token/lookup-self").await?.is(503)?;
        Ok(())
    });
    let meaning =
        "a server that is sealed again serves nothing until three keys unseal it, and then has its data";
    cases.add("sys/unseal/sealed-again", source, meaning, |ctx| async move {
        let keyed = ctx.sealed(Storage::Memory, 5, 3).await?;
        let root = keyed.open().await?;
        let kv = root.kv2().await?;
        kv.quiet_put("a", json!({ "color": "red" })).await?;
        root.put("sys/seal", Value::Null).await?.is(204)?;
        keyed.lab.get("sys/seal-status").await?.has("/sealed", true)?;
        kv.get("a").await?.is(503)?.lacks("/data")?;
        let root = keyed.open().await?;
        let read = root.get(&kv.data("a")).await?;
        read.is(200)?.has("/data/data/color", "red")?;
        Ok(())
    });
    let meaning = "a token without permission cannot seal the server";
    cases.add("sys/unseal/sealing-needs-a-right", source, meaning, |ctx| async move {
        let (_, root) = ctx.common("plain", SpareConfig::new(Storage::Memory)).await?;
        let token = root.powerless_token().await?;
        root.as_token(&token).put("sys/seal", Value::Null).await?.is(403)?.error_has("permission denied")?;
        root.anonymous().get("sys/seal-status").await?.has("/sealed", false)?;
        Ok(())
    });
}
