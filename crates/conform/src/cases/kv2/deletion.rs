//! Soft deletion, undeletion, destruction, and deletion of everything.

use crate::predicates::is_time;
use crate::{Cases, Source};
use serde_json::json;

const SOURCE: Source = Source::Workflow;

pub fn register(cases: &mut Cases) {
    soft(cases);
    for_good(cases);
}

fn soft(cases: &mut Cases) {
    let meaning = "a deleted secret returns 404 with its deletion time, and is not marked as destroyed";
    cases.add("kv2/delete/newest-is-gone-and-dated", SOURCE, meaning, |ctx| async move {
        let kv = ctx.kv2().await?;
        kv.quiet_colors("openai", &["red"]).await?;
        kv.delete("openai").await?.succeeds()?;
        let gone = kv.get("openai").await?;
        gone.is(404)?.lacks("/data/data")?.has("/data/metadata/destroyed", false)?;
        gone.that("/data/metadata/deletion_time", "is a time", is_time)?;
        Ok(())
    });
    let meaning = "deleting the newest version leaves the older ones readable";
    cases.add("kv2/delete/older-versions-stay", SOURCE, meaning, |ctx| async move {
        let kv = ctx.kv2().await?;
        kv.quiet_colors("openai", &["red", "green"]).await?;
        kv.delete("openai").await?.succeeds()?;
        kv.get("openai").await?.is(404)?.has("/data/metadata/version", 2)?;
        kv.get_version("openai", 1).await?.is(200)?.has("/data/data/color", "red")?;
        Ok(())
    });
    let meaning = "deleting a version by its number deletes only that version";
    cases.add("kv2/delete/named-version-only", SOURCE, meaning, |ctx| async move {
        let kv = ctx.kv2().await?;
        kv.quiet_colors("openai", &["red", "green", "blue"]).await?;
        kv.versions("delete", "openai", &[2]).await?.succeeds()?;
        kv.get_version("openai", 2).await?.is(404)?.lacks("/data/data")?;
        kv.get_version("openai", 1).await?.is(200)?.has("/data/data/color", "red")?;
        kv.get("openai").await?.is(200)?.has("/data/data/color", "blue")?;
        Ok(())
    });
    let meaning = "delete, undelete and destroy requests without a version number are refused";
    cases.add("kv2/delete/without-versions-refused", SOURCE, meaning, |ctx| async move {
        let kv = ctx.kv2().await?;
        kv.quiet_colors("openai", &["red"]).await?;
        for verb in ["delete", "undelete", "destroy"] {
            kv.versions(verb, "openai", &[]).await?.is(400)?.error_has("no version number provided")?;
        }
        kv.get("openai").await?.is(200)?.has("/data/data/color", "red")?;
        Ok(())
    });
    let meaning = "a write after a deletion creates the next version, and the deleted version stays deleted";
    cases.add("kv2/delete/next-write-counts-on", SOURCE, meaning, |ctx| async move {
        let kv = ctx.kv2().await?;
        kv.quiet_colors("openai", &["red", "green"]).await?;
        kv.quietly().delete("openai").await?.succeeds()?;
        kv.put("openai", json!({ "color": "blue" })).await?.is(200)?.has("/data/version", 3)?;
        kv.get("openai").await?.is(200)?.has("/data/data/color", "blue")?;
        kv.get_version("openai", 2).await?.is(404)?.lacks("/data/data")?;
        Ok(())
    });
    let meaning = "an undeleted version can be read as before and has no deletion time";
    cases.add("kv2/undelete/brings-it-back", SOURCE, meaning, |ctx| async move {
        let kv = ctx.kv2().await?;
        kv.quiet_colors("openai", &["red", "green", "blue"]).await?;
        kv.versions("delete", "openai", &[3]).await?.succeeds()?;
        kv.get_version("openai", 3).await?.is(404)?;
        kv.versions("undelete", "openai", &[3]).await?.succeeds()?;
        let back = kv.get_version("openai", 3).await?;
        back.is(200)?.has("/data/data/color", "blue")?.lacks("/data/metadata/deletion_time")?;
        Ok(())
    });
    let meaning = "undeleting one of two deleted versions leaves the other deleted";
    cases.add("kv2/undelete/only-the-named-version", SOURCE, meaning, |ctx| async move {
        let kv = ctx.kv2().await?;
        kv.quiet_colors("openai", &["red", "green"]).await?;
        kv.quietly().versions("delete", "openai", &[1, 2]).await?.succeeds()?;
        kv.versions("undelete", "openai", &[1]).await?.succeeds()?;
        kv.get_version("openai", 1).await?.is(200)?.has("/data/data/color", "red")?;
        kv.get_version("openai", 2).await?.is(404)?.lacks("/data/data")?;
        Ok(())
    });
}

fn for_good(cases: &mut Cases) {
    let meaning = "a destroyed version returns 404 and is marked as destroyed; other versions remain";
    cases.add("kv2/destroy/data-is-gone", SOURCE, meaning, |ctx| async move {
        let kv = ctx.kv2().await?;
        kv.quiet_colors("openai", &["red", "green", "blue"]).await?;
        kv.versions("destroy", "openai", &[3]).await?.succeeds()?;
        let gone = kv.get("openai").await?;
        gone.is(404)?.lacks("/data/data")?.has("/data/metadata/destroyed", true)?;
        kv.get_version("openai", 2).await?.is(200)?.has("/data/data/color", "green")?;
        Ok(())
    });
    let meaning = "a destroyed version cannot be undeleted";
    cases.add("kv2/destroy/cannot-be-undone", SOURCE, meaning, |ctx| async move {
        let kv = ctx.kv2().await?;
        kv.quiet_colors("openai", &["red", "green"]).await?;
        kv.versions("destroy", "openai", &[1]).await?.succeeds()?;
        kv.versions("undelete", "openai", &[1]).await?.succeeds()?;
        let gone = kv.get_version("openai", 1).await?;
        gone.is(404)?.lacks("/data/data")?.has("/data/metadata/destroyed", true)?;
        Ok(())
    });
    let meaning = "the metadata shows for each version whether it is destroyed and when it was deleted";
    cases.add("kv2/destroy/seen-in-the-metadata", SOURCE, meaning, |ctx| async move {
        let kv = ctx.kv2().await?;
        kv.quiet_colors("openai", &["red", "green", "blue"]).await?;
        kv.quietly().versions("destroy", "openai", &[1]).await?.succeeds()?;
        kv.quietly().versions("delete", "openai", &[2]).await?.succeeds()?;
        let metadata = kv.read_metadata("openai").await?;
        metadata.is(200)?.has("/data/versions/1/destroyed", true)?;
        metadata.has("/data/versions/2/destroyed", false)?.has("/data/versions/3/destroyed", false)?;
        metadata.that("/data/versions/2/deletion_time", "is a time", is_time)?;
        metadata.lacks("/data/versions/3/deletion_time")?.has("/data/current_version", 3)?;
        Ok(())
    });
    let meaning = "after the metadata is deleted, no version can be read or undeleted";
    cases.add("kv2/delete-all/nothing-is-left", SOURCE, meaning, |ctx| async move {
        let kv = ctx.kv2().await?;
        kv.quiet_colors("openai", &["red", "green"]).await?;
        kv.delete_all("openai").await?.succeeds()?;
        kv.read_metadata("openai").await?.is(404)?.lacks("/data")?;
        kv.quietly().versions("undelete", "openai", &[1, 2]).await?;
        for version in [1, 2] {
            kv.get_version("openai", version).await?.is(404)?.lacks("/data")?;
        }
        Ok(())
    });
    let meaning = "after the metadata is deleted, a check-and-set write with 0 creates version 1 again";
    cases.add("kv2/delete-all/begins-anew", SOURCE, meaning, |ctx| async move {
        let kv = ctx.kv2().await?;
        kv.quiet_colors("openai", &["red", "green"]).await?;
        kv.delete_all("openai").await?.succeeds()?;
        kv.put_if("openai", 0, json!({ "color": "blue" })).await?.is(200)?.has("/data/version", 1)?;
        kv.get_version("openai", 2).await?.is(404)?;
        Ok(())
    });
}
