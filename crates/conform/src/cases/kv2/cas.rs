//! Check-and-set.

use crate::{Cases, Source};
use serde_json::json;

pub fn register(cases: &mut Cases) {
    let source = Source::AlphaPulse;
    let meaning = "a check-and-set write with the current version creates the next version";
    cases.add("kv2/cas/right-version-wins", source, meaning, |ctx| async move {
        let kv = ctx.kv2().await?;
        kv.put("a", json!({ "color": "red" })).await?.is(200)?.has("/data/version", 1)?;
        kv.put_if("a", 1, json!({ "color": "blue" })).await?.is(200)?.has("/data/version", 2)?;
        kv.get("a").await?.is(200)?.has("/data/data/color", "blue")?;
        Ok(())
    });
    let meaning =
        "a check-and-set write with a version other than the current one is refused and changes nothing";
    cases.add("kv2/cas/wrong-version-refused", source, meaning, |ctx| async move {
        let kv = ctx.kv2().await?;
        kv.quiet_put("a", json!({ "color": "red" })).await?;
        let refused = kv.put_if("a", 7, json!({ "color": "blue" })).await?;
        refused.is(400)?.error_has("check-and-set parameter did not match")?;
        kv.get("a").await?.is(200)?.has("/data/data/color", "red")?.has("/data/metadata/version", 1)?;
        Ok(())
    });
    let meaning = "a check-and-set write with 0 creates a secret, and is refused if the secret exists";
    cases.add("kv2/cas/zero-creates-only-once", source, meaning, |ctx| async move {
        let kv = ctx.kv2().await?;
        kv.put_if("a", 0, json!({ "color": "red" })).await?.is(200)?.has("/data/version", 1)?;
        kv.put_if("a", 0, json!({ "color": "blue" })).await?.is(400)?;
        kv.get("a").await?.is(200)?.has("/data/data/color", "red")?;
        Ok(())
    });
    let meaning = "a write without check-and-set is refused if check-and-set is required";
    cases.add("kv2/cas/required-and-absent", source, meaning, |ctx| async move {
        let kv = ctx.kv2().await?;
        ctx.post(&kv.metadata("a"), json!({ "cas_required": true })).await?.succeeds()?;
        let refused = kv.put("a", json!({ "color": "red" })).await?;
        refused.is(400)?.error_has("check-and-set parameter required")?;
        kv.get("a").await?.is(404)?;
        kv.put_if("a", 0, json!({ "color": "red" })).await?.is(200)?;
        kv.get("a").await?.is(200)?.has("/data/data/color", "red")?;
        Ok(())
    });
}
