//! New key versions, and what happens to old ciphertexts.

use super::mount::{PLAINTEXT, documented_settings};
use crate::{Cases, Source};
use serde_json::json;

const SOURCE: Source = Source::Workflow;

pub fn register(cases: &mut Cases) {
    rotating(cases);
    minimum_versions(cases);
    by_itself(cases);
}

fn rotating(cases: &mut Cases) {
    let meaning = "after a rotation, new data is encrypted with the new key version";
    cases.add("transit/rotate/new-data-new-version", SOURCE, meaning, |ctx| async move {
        let transit = ctx.transit().await?;
        transit.rotate().await?.succeeds()?;
        transit.read().await?.is(200)?.has("/data/latest_version", 2)?;
        transit.encrypt(PLAINTEXT).await?.is(200)?.has_ciphertext("/data/ciphertext", 2)?;
        Ok(())
    });
    let meaning = "ciphertexts of every key version can be decrypted after several rotations";
    cases.add("transit/rotate/old-data-still-decrypts", SOURCE, meaning, |ctx| async move {
        let transit = ctx.transit().await?;
        let mut ciphertexts = vec![transit.quiet_ciphertext().await?];
        for _ in 0..3 {
            transit.rotate().await?.succeeds()?;
            ciphertexts.push(transit.quiet_ciphertext().await?);
        }
        for ciphertext in &ciphertexts {
            transit.decrypt(ciphertext).await?.is(200)?.has("/data/plaintext", PLAINTEXT)?;
        }
        transit.read().await?.is(200)?.has("/data/latest_version", 4)?;
        Ok(())
    });
    let meaning = "rewrapping returns a ciphertext of the newest key version without revealing the plaintext";
    cases.add("transit/rewrap/to-the-newest-version", SOURCE, meaning, |ctx| async move {
        let transit = ctx.transit().await?;
        let old = transit.quiet_ciphertext().await?;
        transit.quietly().rotate().await?.succeeds()?;
        let rewrapped = transit.rewrap(&old).await?;
        rewrapped.is(200)?.lacks("/data/plaintext")?;
        rewrapped.has_ciphertext("/data/ciphertext", 2)?;
        let new = rewrapped.text("/data/ciphertext")?;
        for ciphertext in [old, new] {
            transit.decrypt(&ciphertext).await?.is(200)?.has("/data/plaintext", PLAINTEXT)?;
        }
        Ok(())
    });
    let meaning = "an invalid ciphertext cannot be rewrapped";
    cases.add("transit/rewrap/no-ciphertext-refused", SOURCE, meaning, |ctx| async move {
        let transit = ctx.transit().await?;
        for ciphertext in ["sensitive data", "vault:v1:AAAA", "vault:v9:AAAA"] {
            let refused = transit.rewrap(ciphertext).await?;
            refused.is(400)?.error_has("invalid ciphertext")?.lacks("/data/ciphertext")?;
        }
        Ok(())
    });
}

fn minimum_versions(cases: &mut Cases) {
    let meaning =
        "a ciphertext below `min_decryption_version` cannot be decrypted or rewrapped, and a newer one can";
    cases.add("transit/min-decryption/old-refused", SOURCE, meaning, |ctx| async move {
        let transit = ctx.transit().await?;
        let old = transit.quiet_ciphertext().await?;
        transit.quietly().rotate().await?.succeeds()?;
        let new = transit.quiet_ciphertext().await?;
        transit.configure(json!({ "min_decryption_version": 2 })).await?.succeeds()?;
        let too_old = "disallowed by policy (too old)";
        transit.decrypt(&old).await?.is(400)?.error_has(too_old)?.lacks("/data/plaintext")?;
        transit.rewrap(&old).await?.is(400)?.error_has(too_old)?.lacks("/data/ciphertext")?;
        transit.decrypt(&new).await?.is(200)?.has("/data/plaintext", PLAINTEXT)?;
        Ok(())
    });
    let meaning = "lowering `min_decryption_version` makes old ciphertexts readable again";
    cases.add("transit/min-decryption/can-be-taken-back", SOURCE, meaning, |ctx| async move {
        let transit = ctx.transit().await?;
        let old = transit.quiet_ciphertext().await?;
        transit.quietly().rotate().await?.succeeds()?;
        transit.configure(json!({ "min_decryption_version": 2 })).await?.succeeds()?;
        transit.decrypt(&old).await?.is(400)?;
        transit.configure(json!({ "min_decryption_version": 1 })).await?.succeeds()?;
        transit.decrypt(&old).await?.is(200)?.has("/data/plaintext", PLAINTEXT)?;
        Ok(())
    });
    let meaning =
        "encrypting with a version below `min_encryption_version` is refused; an allowed older version works";
    cases.add("transit/min-encryption/older-refused", SOURCE, meaning, |ctx| async move {
        let transit = ctx.transit().await?;
        for _ in 0..2 {
            transit.quietly().rotate().await?.succeeds()?;
        }
        transit.configure(json!({ "min_encryption_version": 2 })).await?.succeeds()?;
        let refused = transit.encrypt_with(PLAINTEXT, 1).await?;
        refused.is(400)?.error_has("less than the minimum")?.lacks("/data/ciphertext")?;
        let allowed = transit.encrypt_with(PLAINTEXT, 2).await?;
        allowed.is(200)?.has_ciphertext("/data/ciphertext", 2)?;
        Ok(())
    });
    let meaning = "encrypting with a version that does not exist yet is refused";
    cases.add("transit/min-encryption/version-to-come-refused", SOURCE, meaning, |ctx| async move {
        let transit = ctx.transit().await?;
        let refused = transit.encrypt_with(PLAINTEXT, 2).await?;
        refused.is(400)?.error_has("higher than the latest")?.lacks("/data/ciphertext")?;
        Ok(())
    });
}

fn by_itself(cases: &mut Cases) {
    let meaning = "a key with the document's settings rotates automatically, as the document's table says";
    cases.add("transit/rotate/automatic-as-documented", SOURCE, meaning, |ctx| async move {
        let transit = ctx.transit().await?;
        transit.quietly().configure(documented_settings()).await?.succeeds()?;
        let ninety_days_in_seconds = 90 * 24 * 3600;
        transit.read().await?.is(200)?.has("/data/auto_rotate_period", ninety_days_in_seconds)?;
        Ok(())
    });
    let meaning = "`auto_rotate_period` can be set to 90 days, and less than an hour is refused";
    cases.add("transit/rotate/every-90-days-when-asked", SOURCE, meaning, |ctx| async move {
        let transit = ctx.transit().await?;
        transit.configure(json!({ "auto_rotate_period": "2160h" })).await?.succeeds()?;
        transit.configure(json!({ "auto_rotate_period": "1m" })).await?.is(400)?.error_has("an hour")?;
        transit.read().await?.is(200)?.has("/data/auto_rotate_period", 90 * 24 * 3600)?;
        Ok(())
    });
}
