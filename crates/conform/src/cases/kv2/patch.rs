//! Patches, which merge data into the newest version.

use crate::{Cases, Source};
use serde_json::json;

const SOURCE: Source = Source::Workflow;

pub fn register(cases: &mut Cases) {
    let meaning = "a patch creates a new version in which only the named fields change";
    cases.add("kv2/patch/changes-only-what-it-names", SOURCE, meaning, |ctx| async move {
        let kv = ctx.kv2().await?;
        kv.quiet_put("openai", json!({ "api_key": "sk-1", "organization": "org-1" })).await?;
        kv.patch("openai", json!({ "api_key": "sk-2" })).await?.is(200)?.has("/data/version", 2)?;
        let data = json!({ "api_key": "sk-2", "organization": "org-1" });
        kv.get("openai").await?.is(200)?.has("/data/data", data)?;
        kv.get_version("openai", 1).await?.is(200)?.has("/data/data/api_key", "sk-1")?;
        Ok(())
    });
    let meaning = "a patch that sets a field to null removes only that field";
    cases.add("kv2/patch/null-removes-a-field", SOURCE, meaning, |ctx| async move {
        let kv = ctx.kv2().await?;
        kv.quiet_put("openai", json!({ "api_key": "sk-1", "organization": "org-1" })).await?;
        kv.patch("openai", json!({ "organization": null })).await?.is(200)?;
        let read = kv.get("openai").await?;
        read.is(200)?.has("/data/data/api_key", "sk-1")?.lacks("/data/data/organization")?;
        Ok(())
    });
    let meaning = "patching an unknown secret returns 404 and creates nothing";
    cases.add("kv2/patch/nothing-there-refused", SOURCE, meaning, |ctx| async move {
        let kv = ctx.kv2().await?;
        kv.patch("openai", json!({ "api_key": "sk-1" })).await?.is(404)?;
        kv.get("openai").await?.is(404)?;
        kv.read_metadata("openai").await?.is(404)?;
        Ok(())
    });
    let meaning = "patching a secret whose newest version is deleted returns 404 and creates no version";
    cases.add("kv2/patch/deleted-version-refused", SOURCE, meaning, |ctx| async move {
        let kv = ctx.kv2().await?;
        kv.quiet_put("openai", json!({ "api_key": "sk-1" })).await?;
        kv.quietly().delete("openai").await?.succeeds()?;
        kv.patch("openai", json!({ "api_key": "sk-2" })).await?.is(404)?;
        kv.read_metadata("openai").await?.is(200)?.has("/data/current_version", 1)?;
        Ok(())
    });
    let meaning = "a check-and-set patch succeeds with the current version and is refused with any other";
    cases.add("kv2/patch/check-and-set", SOURCE, meaning, |ctx| async move {
        let kv = ctx.kv2().await?;
        kv.quiet_put("openai", json!({ "api_key": "sk-1" })).await?;
        let body =
            |cas: u32| json!({ "data": { "api_key": format!("sk-by-{cas}") }, "options": { "cas": cas } });
        let refused = ctx.patch(&kv.data("openai"), body(5)).await?;
        refused.is(400)?.error_has("check-and-set parameter did not match")?;
        kv.get("openai").await?.is(200)?.has("/data/data/api_key", "sk-1")?;
        ctx.patch(&kv.data("openai"), body(1)).await?.is(200)?.has("/data/version", 2)?;
        kv.get("openai").await?.is(200)?.has("/data/data/api_key", "sk-by-1")?;
        Ok(())
    });
}
