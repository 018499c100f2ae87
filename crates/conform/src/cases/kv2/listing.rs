//! Lists of secrets.

use crate::{Cases, Source};
use reqwest::Method;
use serde_json::json;
use vaultquake_client::Body;

pub fn register(cases: &mut Cases) {
    let meaning = "a list contains the secrets and folders of one level; folder names end with a slash";
    cases.add("kv2/list/names-and-folders", Source::VoiceCore, meaning, |ctx| async move {
        let kv = ctx.kv2_at("voicecore").await?;
        for secret in ["config/api-keys", "config/smtp", "config/deep/er", "other"] {
            kv.quiet_put(secret, json!({ "color": "red" })).await?;
        }
        let keys = json!(["api-keys", "deep/", "smtp"]);
        kv.list("config/").await?.is(200)?.has("/data/keys", keys)?;
        kv.list("").await?.is(200)?.has("/data/keys", json!(["config/", "other"]))?;
        Ok(())
    });
    let meaning = "listing a folder without secrets returns 404";
    cases.add("kv2/list/of-nothing", Source::VoiceCore, meaning, |ctx| async move {
        let kv = ctx.kv2_at("voicecore").await?;
        kv.list("config/").await?.is(404)?.lacks("/data/keys")?;
        kv.quiet_put("other/api-keys", json!({ "color": "red" })).await?;
        kv.list("config/").await?.is(404)?.lacks("/data/keys")?;
        Ok(())
    });
    let meaning = "the HTTP method LIST, which the document's client uses, works like GET with `list=true`";
    cases.add("kv2/list/verb-of-its-own", Source::Workflow, meaning, |ctx| async move {
        let kv = ctx.kv2_at("secret").await?;
        kv.quiet_put("openai", json!({ "color": "red" })).await?;
        let verb = Method::from_bytes(b"LIST").map_err(crate::CaseError::broken)?;
        let listed = ctx.ask(verb, &kv.metadata(""), Body::None).await?;
        listed.is(200)?.has("/data/keys", json!(["openai"]))?;
        Ok(())
    });
    let meaning = "a list contains names and no values";
    cases.add("kv2/list/values-are-not-listed", Source::VoiceCore, meaning, |ctx| async move {
        let kv = ctx.kv2_at("voicecore").await?;
        kv.quiet_put("config/api-keys", json!({ "openai_key": "sk-hidden" })).await?;
        kv.list("config/").await?.is(200)?.that("/data", "has keys and no value", |data| {
            data.get("keys").is_some() && !data.to_string().contains("hidden")
        })?;
        Ok(())
    });
    let meaning = "only metadata paths can be listed, not data paths";
    cases.add("kv2/list/not-of-the-data", Source::Workflow, meaning, |ctx| async move {
        let kv = ctx.kv2_at("secret").await?;
        kv.quiet_put("openai", json!({ "color": "red" })).await?;
        ctx.list(&kv.data("")).await?.is_one_of(&[404, 405])?.lacks("/data/keys")?;
        Ok(())
    });
    let meaning = "a soft-deleted secret is still listed; a secret whose metadata was deleted is not";
    cases.add("kv2/list/deleted-still-named", Source::Workflow, meaning, |ctx| async move {
        let kv = ctx.kv2_at("secret").await?;
        for secret in ["openai", "anthropic", "smtp"] {
            kv.quiet_put(secret, json!({ "color": "red" })).await?;
        }
        kv.delete("openai").await?.succeeds()?;
        kv.delete_all("anthropic").await?.succeeds()?;
        let listed = kv.list("").await?;
        listed.is(200)?.lists("/data/keys", "openai")?.lists("/data/keys", "smtp")?;
        listed.does_not_list("/data/keys", "anthropic")?;
        Ok(())
    });
}
