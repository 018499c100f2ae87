//! Keys and their settings.

use super::mount::{PLAINTEXT, documented_settings};
use crate::{Cases, Source};
use serde_json::json;

const SOURCE: Source = Source::Workflow;

pub fn register(cases: &mut Cases) {
    let meaning = "a new key has version 1, uses AES-256-GCM, and cannot be deleted, exported or backed up";
    cases.add("transit/keys/created-and-read", SOURCE, meaning, |ctx| async move {
        let transit = ctx.transit_without_key().await?;
        transit.create().await?.succeeds()?;
        let key = transit.read().await?;
        key.is(200)?.has("/data/name", "workflow-data")?.has("/data/type", "aes256-gcm96")?;
        key.has("/data/latest_version", 1)?.has("/data/min_decryption_version", 1)?;
        key.has("/data/supports_encryption", true)?.has("/data/supports_decryption", true)?;
        key.has("/data/deletion_allowed", false)?.has("/data/exportable", false)?;
        key.has("/data/allow_plaintext_backup", false)?;
        Ok(())
    });
    let meaning = "reading a symmetric key returns the creation time of each version and no key material";
    cases.add("transit/keys/read-shows-no-key", SOURCE, meaning, |ctx| async move {
        let transit = ctx.transit().await?;
        transit.read().await?.is(200)?.that(
            "/data/keys",
            "has one creation time and nothing else",
            |keys| {
                keys.as_object().is_some_and(|keys| {
                    keys.len() == 1 && keys.get("1").and_then(serde_json::Value::as_u64) > Some(1_500_000_000)
                })
            },
        )?;
        Ok(())
    });
    let meaning = "the document's five key settings are accepted and can be read back";
    cases.add("transit/keys/config-as-documented", SOURCE, meaning, |ctx| async move {
        let transit = ctx.transit().await?;
        transit.configure(documented_settings()).await?.succeeds()?;
        let key = transit.read().await?;
        key.is(200)?.has("/data/min_decryption_version", 1)?.has("/data/min_encryption_version", 0)?;
        key.has("/data/deletion_allowed", false)?.has("/data/exportable", false)?;
        key.has("/data/allow_plaintext_backup", false)?;
        Ok(())
    });
    let meaning = "key settings other than the defaults are stored and can be read back";
    cases.add("transit/keys/config-takes-hold", SOURCE, meaning, |ctx| async move {
        let transit = ctx.transit().await?;
        transit.quietly().rotate().await?.succeeds()?;
        let settings = json!({
            "min_decryption_version": 2,
            "min_encryption_version": 2,
            "deletion_allowed": true,
            "exportable": true,
            "allow_plaintext_backup": true,
        });
        transit.configure(settings).await?.succeeds()?;
        let key = transit.read().await?;
        key.is(200)?.has("/data/min_decryption_version", 2)?.has("/data/min_encryption_version", 2)?;
        key.has("/data/deletion_allowed", true)?.has("/data/exportable", true)?;
        key.has("/data/allow_plaintext_backup", true)?;
        Ok(())
    });
    let meaning = "a minimum version above the newest version is refused and changes nothing";
    cases.add("transit/keys/config-beyond-the-newest-refused", SOURCE, meaning, |ctx| async move {
        let transit = ctx.transit().await?;
        for setting in ["min_decryption_version", "min_encryption_version"] {
            let refused = transit.configure(json!({ setting: 2 })).await?;
            refused.is(400)?.error_has("latest key version is 1")?;
        }
        let key = transit.read().await?;
        key.is(200)?.has("/data/min_decryption_version", 1)?.has("/data/min_encryption_version", 0)?;
        Ok(())
    });
    let meaning = "a minimum encryption version below the minimum decryption version is refused";
    cases.add("transit/keys/encrypting-below-decrypting-refused", SOURCE, meaning, |ctx| async move {
        let transit = ctx.transit().await?;
        transit.quietly().rotate().await?.succeeds()?;
        let settings = json!({ "min_decryption_version": 2, "min_encryption_version": 1 });
        transit.configure(settings).await?.is(400)?.error_has("min encryption version")?;
        transit.read().await?.is(200)?.has("/data/min_decryption_version", 1)?;
        Ok(())
    });
    let meaning = "the list contains every key of the mount, and returns 404 if there is none";
    cases.add("transit/keys/listed", SOURCE, meaning, |ctx| async move {
        let transit = ctx.transit_without_key().await?;
        let list = format!("{}/keys", transit.path);
        ctx.list(&list).await?.is(404)?.lacks("/data/keys")?;
        for key in ["voicecore-key", "workflow-data"] {
            ctx.quietly().post(&format!("{list}/{key}"), json!({})).await?.succeeds()?;
        }
        let names = json!(["voicecore-key", "workflow-data"]);
        ctx.list(&list).await?.is(200)?.has("/data/keys", names)?;
        Ok(())
    });
    let meaning = "reading, rotating or decrypting with an unknown key is refused and does not create it";
    cases.add("transit/keys/none-there", SOURCE, meaning, |ctx| async move {
        let transit = ctx.transit_without_key().await?;
        transit.read().await?.is(404)?.lacks("/data")?;
        transit.rotate().await?.is_one_of(&[400, 404])?;
        transit.decrypt("vault:v1:AAAA").await?.is(400)?.error_has("encryption key not found")?;
        transit.read().await?.is(404)?.lacks("/data")?;
        Ok(())
    });
    let meaning = "an unknown key type is refused";
    cases.add("transit/keys/unknown-type-refused", SOURCE, meaning, |ctx| async move {
        let transit = ctx.transit_without_key().await?;
        let refused = ctx.post(&transit.path_to("keys"), json!({ "type": "rot13" })).await?;
        refused.is(400)?.error_has("unknown key type")?;
        transit.read().await?.is(404)?.lacks("/data")?;
        Ok(())
    });
    let meaning = "creating a key that exists changes neither its versions nor what it can decrypt";
    cases.add("transit/keys/creating-twice-keeps-the-key", SOURCE, meaning, |ctx| async move {
        let transit = ctx.transit().await?;
        let ciphertext = transit.quiet_ciphertext().await?;
        transit.quietly().rotate().await?.succeeds()?;
        transit.create().await?.succeeds()?;
        transit.read().await?.is(200)?.has("/data/latest_version", 2)?;
        transit.decrypt(&ciphertext).await?.is(200)?.has("/data/plaintext", PLAINTEXT)?;
        Ok(())
    });
}
