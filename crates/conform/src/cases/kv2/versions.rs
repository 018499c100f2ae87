//! Writing, reading and rolling back.

use crate::predicates::is_time;
use crate::{Cases, Source};
use serde_json::json;

const SOURCE: Source = Source::Workflow;

pub fn register(cases: &mut Cases) {
    writing(cases);
    reading(cases);
    going_back(cases);
}

fn writing(cases: &mut Cases) {
    let meaning = "the first write to a path creates version 1, neither deleted nor destroyed";
    cases.add("kv2/put/makes-the-first-version", SOURCE, meaning, |ctx| async move {
        let kv = ctx.kv2().await?;
        let written = kv.put("openai", json!({ "api_key": "sk-1" })).await?;
        written.is(200)?.has("/data/version", 1)?.has("/data/destroyed", false)?;
        written.lacks("/data/deletion_time")?.that("/data/created_time", "is a time", is_time)?;
        Ok(())
    });
    let meaning = "each write creates the next version";
    cases.add("kv2/put/counts-versions-up", SOURCE, meaning, |ctx| async move {
        let kv = ctx.kv2().await?;
        for version in 1..=4 {
            kv.put("openai", json!({ "n": version })).await?.is(200)?.has("/data/version", version)?;
        }
        kv.get("openai").await?.is(200)?.has("/data/data/n", 4)?.has("/data/metadata/version", 4)?;
        Ok(())
    });
    let meaning = "a write replaces the whole secret, so fields that it does not name are removed";
    cases.add("kv2/put/replaces-everything", SOURCE, meaning, |ctx| async move {
        let kv = ctx.kv2().await?;
        kv.quiet_put("openai", json!({ "api_key": "sk-1", "organization": "org-1" })).await?;
        kv.put("openai", json!({ "api_key": "sk-2" })).await?.is(200)?;
        let read = kv.get("openai").await?;
        read.is(200)?.has("/data/data/api_key", "sk-2")?.lacks("/data/data/organization")?;
        Ok(())
    });
    let meaning = "a write changes no other secret, and each secret has its own version numbers";
    cases.add("kv2/put/secrets-are-apart", SOURCE, meaning, |ctx| async move {
        let kv = ctx.kv2().await?;
        kv.quiet_colors("openai", &["red", "green"]).await?;
        kv.put("anthropic", json!({ "color": "blue" })).await?.is(200)?.has("/data/version", 1)?;
        let other = kv.get("openai").await?;
        other.is(200)?.has("/data/data/color", "green")?.has("/data/metadata/version", 2)?;
        Ok(())
    });
    let meaning = "strings with any characters, numbers and nested values are returned as they were written";
    cases.add("kv2/put/keeps-types-and-characters", SOURCE, meaning, |ctx| async move {
        let kv = ctx.kv2().await?;
        let data = json!({ "text": "clé \"ü\"\n€", "port": 5432, "deep": { "list": [1, "b", null, true] } });
        kv.put("a", data.clone()).await?.is(200)?;
        kv.get("a").await?.is(200)?.has("/data/data", data)?;
        Ok(())
    });
    let meaning = "a write without `data` in its body is refused and stores nothing";
    cases.add("kv2/put/without-data-refused", SOURCE, meaning, |ctx| async move {
        let kv = ctx.kv2().await?;
        let refused = ctx.post(&kv.data("a"), json!({ "api_key": "sk-1" })).await?;
        refused.is(400)?.error_has("no data provided")?;
        kv.get("a").await?.is(404)?;
        Ok(())
    });
    let meaning = "a write whose `data` is a string is refused and changes nothing";
    cases.add("kv2/put/data-that-is-no-object-refused", SOURCE, meaning, |ctx| async move {
        let kv = ctx.kv2().await?;
        kv.quiet_put("a", json!({ "color": "red" })).await?;
        ctx.post(&kv.data("a"), json!({ "data": "sk-1" })).await?.is(400)?;
        kv.get("a").await?.is(200)?.has("/data/data/color", "red")?.has("/data/metadata/version", 1)?;
        Ok(())
    });
    let meaning =
        "a write to `secret/openai` instead of `secret/data/openai` stores nothing and returns a warning";
    cases.add("kv2/put/path-of-version-1-refused", SOURCE, meaning, |ctx| async move {
        let kv = ctx.kv2_at("secret").await?;
        let refused = ctx.post(&format!("{}/openai", kv.path), json!({ "api_key": "sk-1" })).await?;
        refused.is(404)?.that("/warnings/0", "says that the engine is versioned", |warning| {
            warning.as_str().is_some_and(|text| text.contains("Invalid path for a versioned K/V"))
        })?;
        kv.get("openai").await?.is(404)?;
        Ok(())
    });
    let meaning = "a write sent to a standby is stored once, and the active node returns it at once";
    cases.add("kv2/put/through-a-standby", Source::AlphaPulse, meaning, |ctx| async move {
        let kv = ctx.kv2().await?;
        kv.quiet_put("a", json!({ "color": "red" })).await?;
        let standby = ctx.standby(0)?;
        // A standby refuses requests to a mount that it does not know yet, so this waits until it does.
        let quiet = kv.by(&standby.quietly());
        let within = std::time::Duration::from_secs(5);
        quiet.ctx.eventually(within, || async { quiet.get("a").await?.is(200).map(drop) }).await?;
        let body = json!({ "data": { "color": "blue" } });
        standby.post(&kv.data("a"), body).await?.is(200)?.has("/data/version", 2)?;
        kv.get("a").await?.is(200)?.has("/data/data/color", "blue")?.has("/data/metadata/version", 2)?;
        Ok(())
    });
}

fn reading(cases: &mut Cases) {
    let meaning = "a read without a version number returns the newest version, in `.data.data`";
    cases.add("kv2/get/newest-by-default", SOURCE, meaning, |ctx| async move {
        let kv = ctx.kv2().await?;
        kv.quiet_colors("openai", &["red", "green", "blue"]).await?;
        let read = kv.get("openai").await?;
        read.is(200)?.has("/data/data", json!({ "color": "blue" }))?.has("/data/metadata/version", 3)?;
        Ok(())
    });
    let meaning = "a read with a version number returns that version, even if newer ones exist";
    cases.add("kv2/get/version-asked-for", SOURCE, meaning, |ctx| async move {
        let kv = ctx.kv2().await?;
        kv.quiet_colors("openai", &["red", "green", "blue"]).await?;
        for (version, color) in [(1, "red"), (2, "green")] {
            let read = kv.get_version("openai", version).await?;
            read.is(200)?.has("/data/data/color", color)?.has("/data/metadata/version", version)?;
        }
        Ok(())
    });
    let meaning = "reading a version that was never written returns 404";
    cases.add("kv2/get/version-that-never-was", SOURCE, meaning, |ctx| async move {
        let kv = ctx.kv2().await?;
        kv.quiet_put("openai", json!({ "color": "red" })).await?;
        kv.get_version("openai", 1).await?.is(200)?.has("/data/data/color", "red")?;
        kv.get_version("openai", 2).await?.is(404)?.lacks("/data/data")?;
        Ok(())
    });
    let meaning = "a read with a version that is not a number is refused";
    cases.add("kv2/get/version-that-is-no-number", SOURCE, meaning, |ctx| async move {
        let kv = ctx.kv2().await?;
        kv.quiet_put("openai", json!({ "color": "red" })).await?;
        let refused = ctx.get(&format!("{}?version=newest", kv.data("openai"))).await?;
        refused.is(400)?.error_has("version")?.lacks("/data/data")?;
        Ok(())
    });
    let meaning = "reading an unknown secret returns 404 without data";
    cases.add("kv2/get/secret-that-never-was", SOURCE, meaning, |ctx| async move {
        let kv = ctx.kv2().await?;
        kv.quiet_put("openai", json!({ "color": "red" })).await?;
        kv.get("open").await?.is(404)?.lacks("/data")?;
        Ok(())
    });
    let meaning = "an acknowledged write can be read from every standby within five seconds";
    cases.add("kv2/get/standbys-have-it-soon", Source::AlphaPulse, meaning, |ctx| async move {
        let kv = ctx.kv2().await?;
        kv.quiet_colors("a", &["red", "blue"]).await?;
        let within = std::time::Duration::from_secs(5);
        for number in 0..2 {
            let standby = ctx.standby(number)?;
            ctx.eventually(within, || async {
                let read = standby.get(&kv.data("a")).await?;
                read.is(200)?.has("/data/data/color", "blue")?.has("/data/metadata/version", 2).map(drop)
            })
            .await?;
        }
        Ok(())
    });
    let meaning = "a read without a token is refused, whether the secret exists or not";
    cases.add("kv2/get/without-token-refused", SOURCE, meaning, |ctx| async move {
        let kv = ctx.kv2().await?;
        kv.quiet_put("openai", json!({ "color": "red" })).await?;
        for secret in ["openai", "nothing"] {
            ctx.anonymous().get(&kv.data(secret)).await?.is(403)?.lacks("/data")?;
        }
        Ok(())
    });
}

fn going_back(cases: &mut Cases) {
    let meaning = "a rollback writes the old data as a new version and keeps the versions in between";
    cases.add("kv2/rollback/makes-a-new-version", SOURCE, meaning, |ctx| async move {
        let kv = ctx.kv2().await?;
        kv.quiet_colors("openai", &["red", "green", "blue"]).await?;
        let old = kv.get_version("openai", 2).await?.is(200)?.value("/data/data")?;
        kv.put_if("openai", 3, old).await?.is(200)?.has("/data/version", 4)?;
        let newest = kv.get("openai").await?;
        newest.is(200)?.has("/data/data/color", "green")?.has("/data/metadata/version", 4)?;
        kv.get_version("openai", 3).await?.is(200)?.has("/data/data/color", "blue")?;
        Ok(())
    });
    let meaning = "a rollback is refused if the secret was written in the meantime";
    cases.add("kv2/rollback/refused-after-a-write-between", SOURCE, meaning, |ctx| async move {
        let kv = ctx.kv2().await?;
        kv.quiet_colors("openai", &["red", "green"]).await?;
        let old = kv.quietly().get_version("openai", 1).await?.value("/data/data")?;
        kv.quiet_put("openai", json!({ "color": "blue" })).await?;
        let refused = kv.put_if("openai", 2, old).await?;
        refused.is(400)?.error_has("check-and-set parameter did not match")?;
        kv.get("openai").await?.is(200)?.has("/data/data/color", "blue")?;
        Ok(())
    });
    let meaning = "a destroyed version has no data to roll back to";
    cases.add("kv2/rollback/not-to-a-destroyed-version", SOURCE, meaning, |ctx| async move {
        let kv = ctx.kv2().await?;
        kv.quiet_colors("openai", &["red", "green"]).await?;
        kv.quietly().versions("destroy", "openai", &[1]).await?.succeeds()?;
        let gone = kv.get_version("openai", 1).await?;
        gone.is(404)?.lacks("/data/data")?.has("/data/metadata/destroyed", true)?;
        Ok(())
    });
}
