//! Encrypting and decrypting single values.

use super::mount::{PLAINTEXT, is_ciphertext};
use crate::{Cases, Source};
use serde_json::json;
use std::time::Duration;

const SOURCE: Source = Source::Workflow;

pub fn register(cases: &mut Cases) {
    good(cases);
    refused(cases);
}

fn good(cases: &mut Cases) {
    let meaning = "a ciphertext starts with `vault:v1:`, and the response does not contain the plaintext";
    cases.add("transit/encrypt/prefix-names-the-version", SOURCE, meaning, |ctx| async move {
        let transit = ctx.transit().await?;
        let encrypted = transit.encrypt(PLAINTEXT).await?;
        encrypted.is(200)?.has_ciphertext("/data/ciphertext", 1)?;
        encrypted.lacks("/data/plaintext")?;
        Ok(())
    });
    let meaning = "decryption returns the base64 text that was encrypted";
    cases.add("transit/decrypt/gives-the-plaintext", SOURCE, meaning, |ctx| async move {
        let transit = ctx.transit().await?;
        let ciphertext = transit.encrypt(PLAINTEXT).await?.is(200)?.text("/data/ciphertext")?;
        transit.decrypt(&ciphertext).await?.is(200)?.has("/data/plaintext", PLAINTEXT)?;
        Ok(())
    });
    let meaning = "encrypting a plaintext twice returns two different ciphertexts, and both can be decrypted";
    cases.add("transit/encrypt/never-twice-the-same", SOURCE, meaning, |ctx| async move {
        let transit = ctx.transit().await?;
        let first = transit.encrypt(PLAINTEXT).await?.is(200)?.text("/data/ciphertext")?;
        let second = transit.encrypt(PLAINTEXT).await?;
        second.is(200)?.that("/data/ciphertext", "is a different ciphertext of version 1", |value| {
            value.as_str() != Some(first.as_str()) && is_ciphertext(value, 1)
        })?;
        for ciphertext in [first, second.text("/data/ciphertext")?] {
            transit.decrypt(&ciphertext).await?.is(200)?.has("/data/plaintext", PLAINTEXT)?;
        }
        Ok(())
    });
    let meaning = "an empty plaintext and one of 64 KiB are decrypted unchanged";
    cases.add("transit/encrypt/empty-and-large", SOURCE, meaning, |ctx| async move {
        let transit = ctx.transit().await?;
        let large = "QUFB".repeat(64 * 1024 / 3);
        for plaintext in ["", large.as_str()] {
            let ciphertext = transit.quietly().encrypt(plaintext).await?.text("/data/ciphertext")?;
            transit.decrypt(&ciphertext).await?.is(200)?.has("/data/plaintext", plaintext)?;
        }
        Ok(())
    });
    let meaning = "the first encryption creates the document's key";
    cases.add("transit/encrypt/voicecore-key", Source::VoiceCore, meaning, |ctx| async move {
        let mut transit = ctx.transit_without_key().await?;
        transit.key = "voicecore-key";
        let ciphertext = transit.encrypt(PLAINTEXT).await?.is(200)?.text("/data/ciphertext")?;
        transit.read().await?.is(200)?.has("/data/latest_version", 1)?;
        transit.decrypt(&ciphertext).await?.is(200)?.has("/data/plaintext", PLAINTEXT)?;
        Ok(())
    });
    let meaning = "a derived key requires a context, and decrypts only with the same context";
    cases.add("transit/encrypt/derived-key-needs-its-context", SOURCE, meaning, |ctx| async move {
        let transit = ctx.transit_without_key().await?;
        ctx.post(&transit.path_to("keys"), json!({ "derived": true })).await?.succeeds()?;
        transit.encrypt(PLAINTEXT).await?.is(400)?.error_has("missing 'context'")?;
        let body = json!({ "plaintext": PLAINTEXT, "context": "b25l" });
        let encrypted = ctx.post(&transit.path_to("encrypt"), body).await?;
        let ciphertext = encrypted.is(200)?.text("/data/ciphertext")?;
        let body = |context: &str| json!({ "ciphertext": ciphertext, "context": context });
        let refused = ctx.post(&transit.path_to("decrypt"), body("dHdv")).await?;
        refused.is(400)?.lacks("/data/plaintext")?;
        let decrypted = ctx.post(&transit.path_to("decrypt"), body("b25l")).await?;
        decrypted.is(200)?.has("/data/plaintext", PLAINTEXT)?;
        Ok(())
    });
    let meaning = "every node can decrypt what another node encrypted";
    cases.add("transit/decrypt/on-every-node", Source::AlphaPulse, meaning, |ctx| async move {
        let transit = ctx.transit().await?;
        let ciphertext = transit.quiet_ciphertext().await?;
        for number in 0..2 {
            let standby = ctx.standby(number)?;
            ctx.eventually(Duration::from_secs(5), || async {
                let body = json!({ "ciphertext": ciphertext });
                let decrypted = standby.post(&transit.path_to("decrypt"), body).await?;
                decrypted.is(200)?.has("/data/plaintext", PLAINTEXT).map(drop)
            })
            .await?;
        }
        Ok(())
    });
}

fn refused(cases: &mut Cases) {
    let meaning = "a plaintext that is not base64 is refused";
    cases.add("transit/encrypt/no-base64-refused", SOURCE, meaning, |ctx| async move {
        let transit = ctx.transit().await?;
        let refused = transit.encrypt("sensitive data").await?;
        refused.is(400)?.error_has("illegal base64")?.lacks("/data/ciphertext")?;
        Ok(())
    });
    let meaning = "an encryption without a plaintext and a decryption without a ciphertext are refused";
    cases.add("transit/encrypt/nothing-to-encrypt-refused", SOURCE, meaning, |ctx| async move {
        let transit = ctx.transit().await?;
        let refused = ctx.post(&transit.path_to("encrypt"), json!({})).await?;
        refused.is(400)?.error_has("missing plaintext")?.lacks("/data/ciphertext")?;
        let refused = ctx.post(&transit.path_to("decrypt"), json!({})).await?;
        refused.is(400)?.error_has("missing ciphertext")?.lacks("/data/plaintext")?;
        Ok(())
    });
    let meaning = "a ciphertext with one changed character is refused";
    cases.add("transit/decrypt/altered-ciphertext-refused", SOURCE, meaning, |ctx| async move {
        let transit = ctx.transit().await?;
        let ciphertext = transit.quiet_ciphertext().await?;
        let (before, after) = ciphertext.split_at(ciphertext.len() / 2);
        let swapped = if after.starts_with('A') { 'B' } else { 'A' };
        let altered = format!("{before}{swapped}{}", &after[1..]);
        let refused = transit.decrypt(&altered).await?;
        refused.is(400)?.error_has("message authentication failed")?.lacks("/data/plaintext")?;
        transit.decrypt(&ciphertext).await?.is(200)?.has("/data/plaintext", PLAINTEXT)?;
        Ok(())
    });
    let meaning = "a ciphertext without the prefix, with an unknown version or with too few bytes is refused";
    cases.add("transit/decrypt/no-ciphertext-refused", SOURCE, meaning, |ctx| async move {
        let transit = ctx.transit().await?;
        for ciphertext in ["c2Vuc2l0aXZl", "vault:v7:c2Vuc2l0aXZl", "vault:v1:AAAA"] {
            let refused = transit.decrypt(ciphertext).await?;
            refused.is(400)?.error_has("invalid ciphertext")?.lacks("/data/plaintext")?;
        }
        Ok(())
    });
    let meaning = "a ciphertext cannot be decrypted with another key";
    cases.add("transit/decrypt/other-key-refused", SOURCE, meaning, |ctx| async move {
        let transit = ctx.transit().await?;
        let ciphertext = transit.quiet_ciphertext().await?;
        let mut other = transit.quietly();
        other.key = "other";
        other.create().await?.succeeds()?;
        other.ctx = ctx.clone();
        other.decrypt(&ciphertext).await?.is(400)?.lacks("/data/plaintext")?;
        transit.decrypt(&ciphertext).await?.is(200)?.has("/data/plaintext", PLAINTEXT)?;
        Ok(())
    });
}
