//! Operations that a key must allow first: deletion, export and backup.

use super::mount::PLAINTEXT;
use crate::{Cases, Source};
use serde_json::json;

const SOURCE: Source = Source::Workflow;

pub fn register(cases: &mut Cases) {
    let meaning = "with `deletion_allowed=false`, a key cannot be deleted and still decrypts";
    cases.add("transit/delete/not-unless-allowed", SOURCE, meaning, |ctx| async move {
        let transit = ctx.transit().await?;
        let ciphertext = transit.quiet_ciphertext().await?;
        let refused = ctx.delete(&transit.path_to("keys")).await?;
        refused.is(400)?.error_has("deletion is not allowed")?;
        transit.decrypt(&ciphertext).await?.is(200)?.has("/data/plaintext", PLAINTEXT)?;
        Ok(())
    });
    let meaning = "with `deletion_allowed=true`, a key can be deleted, and its ciphertexts are lost";
    cases.add("transit/delete/when-allowed", SOURCE, meaning, |ctx| async move {
        let transit = ctx.transit().await?;
        let ciphertext = transit.quiet_ciphertext().await?;
        transit.configure(json!({ "deletion_allowed": true })).await?.succeeds()?;
        ctx.delete(&transit.path_to("keys")).await?.succeeds()?;
        transit.read().await?.is(404)?.lacks("/data")?;
        transit.decrypt(&ciphertext).await?.is(400)?.lacks("/data/plaintext")?;
        Ok(())
    });
    let meaning = "a new key with the name of a deleted one cannot decrypt the old ciphertexts";
    cases.add("transit/delete/new-key-of-that-name-reads-nothing-old", SOURCE, meaning, |ctx| async move {
        let transit = ctx.transit().await?;
        let ciphertext = transit.quiet_ciphertext().await?;
        transit.quietly().configure(json!({ "deletion_allowed": true })).await?.succeeds()?;
        ctx.quietly().delete(&transit.path_to("keys")).await?.succeeds()?;
        transit.create().await?.succeeds()?;
        transit.read().await?.is(200)?.has("/data/latest_version", 1)?;
        transit.decrypt(&ciphertext).await?.is(400)?.lacks("/data/plaintext")?;
        Ok(())
    });
    let meaning = "with `exportable=false`, the key cannot be exported";
    cases.add("transit/export/not-unless-allowed", SOURCE, meaning, |ctx| async move {
        let transit = ctx.transit().await?;
        for kind in ["encryption-key", "hmac-key"] {
            let refused = ctx.get(&transit.path_to(&format!("export/{kind}"))).await?;
            refused.is(400)?.error_has("not exportable")?.lacks("/data/keys")?;
        }
        Ok(())
    });
    let meaning = "with `exportable=true`, every version of the 256-bit key can be exported";
    cases.add("transit/export/when-allowed", SOURCE, meaning, |ctx| async move {
        use base64::Engine;
        let transit = ctx.transit().await?;
        transit.configure(json!({ "exportable": true })).await?.succeeds()?;
        transit.quietly().rotate().await?.succeeds()?;
        let exported = ctx.get(&transit.path_to("export/encryption-key")).await?.is(200)?.clone();
        for version in [1, 2] {
            let key = exported.text(&format!("/data/keys/{version}"))?;
            let bytes = base64::engine::general_purpose::STANDARD.decode(&key).map_or(0, |key| key.len());
            let seen = ctx.seen("exported key", json!({ "bytes": bytes }));
            seen.has("/bytes", 32)?;
        }
        Ok(())
    });
    let meaning = "`exportable` cannot be turned off again, because the key may already have been exported";
    cases.add("transit/export/cannot-be-taken-back", SOURCE, meaning, |ctx| async move {
        let transit = ctx.transit().await?;
        transit.configure(json!({ "exportable": true })).await?.succeeds()?;
        transit.configure(json!({ "exportable": false })).await?.succeeds()?;
        transit.read().await?.is(200)?.has("/data/exportable", true)?;
        Ok(())
    });
    let meaning = "with `allow_plaintext_backup=false`, a key cannot be backed up, even if it is exportable";
    cases.add("transit/backup/not-unless-allowed", SOURCE, meaning, |ctx| async move {
        let transit = ctx.transit().await?;
        transit.configure(json!({ "exportable": true })).await?.succeeds()?;
        ctx.get(&transit.path_to("backup")).await?.is_one_of(&[400, 403, 500])?.lacks("/data/backup")?;
        Ok(())
    });
    let meaning = "if backups are allowed, a deleted key can be restored from one and decrypts as before";
    cases.add("transit/backup/restores-the-key", SOURCE, meaning, |ctx| async move {
        let transit = ctx.transit().await?;
        let ciphertext = transit.quiet_ciphertext().await?;
        let allowed = json!({ "exportable": true, "allow_plaintext_backup": true, "deletion_allowed": true });
        transit.configure(allowed).await?.succeeds()?;
        let backup = ctx.get(&transit.path_to("backup")).await?.is(200)?.text("/data/backup")?;
        ctx.delete(&transit.path_to("keys")).await?.succeeds()?;
        transit.decrypt(&ciphertext).await?.is(400)?.lacks("/data/plaintext")?;
        ctx.post(&transit.path_to("restore"), json!({ "backup": backup })).await?.succeeds()?;
        transit.decrypt(&ciphertext).await?.is(200)?.has("/data/plaintext", PLAINTEXT)?;
        Ok(())
    });
}
