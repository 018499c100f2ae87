//! How many versions are kept and for how long, and how large a value may be.

use crate::predicates::is_time;
use crate::{Cases, Source};
use serde_json::json;
use std::time::Duration;

const SOURCE: Source = Source::Workflow;

pub fn register(cases: &mut Cases) {
    let meaning = "with `max_versions=5`, the sixth write removes version 1 and keeps the other five";
    cases.add("kv2/max-versions/drops-the-oldest", SOURCE, meaning, |ctx| async move {
        let kv = ctx.kv2().await?;
        kv.set_metadata("openai", json!({ "max_versions": 5 })).await?.succeeds()?;
        kv.quiet_colors("openai", &["c1", "c2", "c3", "c4", "c5", "c6"]).await?;
        kv.get_version("openai", 1).await?.is(404)?.lacks("/data/data")?;
        kv.get_version("openai", 2).await?.is(200)?.has("/data/data/color", "c2")?;
        let metadata = kv.read_metadata("openai").await?;
        metadata.is(200)?.has("/data/oldest_version", 2)?.has("/data/current_version", 6)?;
        metadata.lacks("/data/versions/1")?;
        Ok(())
    });
    let meaning = "a mount's `max_versions` applies to secrets without a setting of their own";
    cases.add("kv2/max-versions/of-the-mount", SOURCE, meaning, |ctx| async move {
        let kv = ctx.kv2().await?;
        ctx.post(&format!("{}/config", kv.path), json!({ "max_versions": 2 })).await?.succeeds()?;
        kv.config().await?.is(200)?.has("/data/max_versions", 2)?;
        kv.quiet_colors("openai", &["red", "green", "blue"]).await?;
        kv.get_version("openai", 1).await?.is(404)?.lacks("/data/data")?;
        kv.get_version("openai", 2).await?.is(200)?.has("/data/data/color", "green")?;
        Ok(())
    });
    let meaning = "by default, ten versions are kept";
    cases.add("kv2/max-versions/ten-by-default", SOURCE, meaning, |ctx| async move {
        let kv = ctx.kv2().await?;
        let colors: Vec<_> = (1..=11).map(|number| format!("c{number}")).collect();
        kv.quiet_colors("openai", &colors.iter().map(String::as_str).collect::<Vec<_>>()).await?;
        kv.get_version("openai", 1).await?.is(404)?.lacks("/data/data")?;
        kv.get_version("openai", 2).await?.is(200)?.has("/data/data/color", "c2")?;
        Ok(())
    });
    let meaning = "with `delete_version_after`, a version can be read until that time and is then deleted";
    cases.add("kv2/delete-version-after/secret", SOURCE, meaning, |ctx| async move {
        let kv = ctx.kv2().await?;
        kv.set_metadata("openai", json!({ "delete_version_after": "3s" })).await?.succeeds()?;
        let written = kv.put("openai", json!({ "color": "red" })).await?;
        written.is(200)?.that("/data/deletion_time", "is a time", is_time)?;
        kv.get("openai").await?.is(200)?.has("/data/data/color", "red")?;
        ctx.eventually(Duration::from_secs(7), || async {
            kv.get("openai").await?.is(404)?.lacks("/data/data").map(drop)
        })
        .await?;
        // The version is soft-deleted, not destroyed.
        kv.read_metadata("openai").await?.is(200)?.has("/data/versions/1/destroyed", false)?;
        Ok(())
    });
    let meaning = "a mount's `delete_version_after` applies to secrets without a setting of their own";
    cases.add("kv2/delete-version-after/mount", SOURCE, meaning, |ctx| async move {
        let kv = ctx.kv2().await?;
        let settings = json!({ "delete_version_after": "1h" });
        ctx.post(&format!("{}/config", kv.path), settings).await?.succeeds()?;
        kv.config().await?.is(200)?.has("/data/delete_version_after", "1h0m0s")?;
        let written = kv.put("openai", json!({ "color": "red" })).await?;
        written.is(200)?.that("/data/deletion_time", "is a time", is_time)?;
        kv.get("openai").await?.is(200)?.has("/data/data/color", "red")?;
        Ok(())
    });
    let meaning = "an invalid duration for `delete_version_after` is refused";
    cases.add("kv2/delete-version-after/no-duration-refused", SOURCE, meaning, |ctx| async move {
        let kv = ctx.kv2().await?;
        kv.quiet_colors("openai", &["red"]).await?;
        kv.set_metadata("openai", json!({ "delete_version_after": "soon" })).await?.is(400)?;
        kv.read_metadata("openai").await?.is(200)?.has("/data/delete_version_after", "0s")?;
        Ok(())
    });
    let meaning =
        "a value above the storage limit of 1 MiB is refused with a clear error, and the old value remains";
    cases.add("kv2/size/too-large-refused", Source::AlphaPulse, meaning, |ctx| async move {
        let kv = ctx.kv2().await?;
        kv.quiet_colors("a", &["red"]).await?;
        let refused = kv.put("a", json!({ "color": "x".repeat(1_200_000) })).await?;
        refused.is_one_of(&[400, 413, 500])?.that("/errors", "names the size as the cause", |errors| {
            ["too large", "exceeds"].iter().any(|phrase| errors.to_string().contains(phrase))
        })?;
        kv.get("a").await?.is(200)?.has("/data/data/color", "red")?.has("/data/metadata/version", 1)?;
        Ok(())
    });
    let meaning = "a value of 512 KiB is stored and read back unchanged";
    cases.add("kv2/size/below-the-limit-stored", Source::AlphaPulse, meaning, |ctx| async move {
        let kv = ctx.kv2().await?;
        kv.put("a", json!({ "color": "x".repeat(1 << 19) })).await?.is(200)?.has("/data/version", 1)?;
        kv.get("a").await?.is(200)?.that("/data/data/color", "is 512 KiB long", |value| {
            value.as_str().is_some_and(|text| text.len() == 1 << 19)
        })?;
        Ok(())
    });
}
