//! Batches: several values in one request.

use super::mount::PLAINTEXT;
use crate::{Cases, Source};
use serde_json::json;

const SOURCE: Source = Source::Workflow;

pub fn register(cases: &mut Cases) {
    let meaning = "a batch is encrypted and decrypted in order";
    cases.add("transit/batch/order-is-kept", SOURCE, meaning, |ctx| async move {
        let transit = ctx.transit().await?;
        let plaintexts = ["YQ==", "Yg==", "Yw=="];
        let input: Vec<_> = plaintexts.iter().map(|text| json!({ "plaintext": text })).collect();
        let encrypted = ctx.post(&transit.path_to("encrypt"), json!({ "batch_input": input })).await?;
        encrypted.is(200)?;
        let mut input = Vec::new();
        for number in 0..plaintexts.len() {
            let pointer = format!("/data/batch_results/{number}/ciphertext");
            input.push(json!({ "ciphertext": encrypted.text(&pointer)? }));
        }
        let decrypted = ctx.post(&transit.path_to("decrypt"), json!({ "batch_input": input })).await?;
        decrypted.is(200)?;
        for (number, plaintext) in plaintexts.iter().enumerate() {
            decrypted.has(&format!("/data/batch_results/{number}/plaintext"), *plaintext)?;
        }
        decrypted.lacks("/data/batch_results/3")?;
        Ok(())
    });
    let meaning =
        "an element that is not base64 gets its own error; the others are encrypted in their positions";
    cases.add("transit/batch/bad-element-spoils-no-other", SOURCE, meaning, |ctx| async move {
        let transit = ctx.transit().await?;
        let input = json!([{ "plaintext": "YQ==" }, { "plaintext": "!" }, { "plaintext": "Yg==" }]);
        let encrypted = ctx.post(&transit.path_to("encrypt"), json!({ "batch_input": input })).await?;
        // The status is 400 if any element fails, but the body has all results.
        encrypted.is(400)?.lacks("/data/batch_results/1/ciphertext")?;
        encrypted.that("/data/batch_results/1/error", "is about the base64", |error| {
            error.as_str().is_some_and(|error| error.starts_with("illegal base64"))
        })?;
        for (number, plaintext) in [(0, "YQ=="), (2, "Yg==")] {
            let pointer = format!("/data/batch_results/{number}/ciphertext");
            encrypted.has_ciphertext(&pointer, 1)?;
            let ciphertext = encrypted.text(&pointer)?;
            transit.decrypt(&ciphertext).await?.is(200)?.has("/data/plaintext", plaintext)?;
        }
        Ok(())
    });
    let meaning = "an element without a plaintext gets its own error, and the others are encrypted";
    cases.add("transit/batch/empty-element-spoils-no-other", SOURCE, meaning, |ctx| async move {
        let transit = ctx.transit().await?;
        let input = json!([{ "plaintext": "YQ==" }, {}]);
        let encrypted = ctx.post(&transit.path_to("encrypt"), json!({ "batch_input": input })).await?;
        encrypted.is(400)?.has_ciphertext("/data/batch_results/0/ciphertext", 1)?;
        encrypted.lacks("/data/batch_results/1/ciphertext")?;
        Ok(())
    });
    let meaning = "an element that cannot be decrypted gets its own error, and the others are decrypted";
    cases.add("transit/batch/bad-element-spoils-no-decryption", SOURCE, meaning, |ctx| async move {
        let transit = ctx.transit().await?;
        let ciphertext = transit.quiet_ciphertext().await?;
        let input = json!([{ "ciphertext": "vault:v1:AAAA" }, { "ciphertext": ciphertext }]);
        let decrypted = ctx.post(&transit.path_to("decrypt"), json!({ "batch_input": input })).await?;
        decrypted.is(400)?.has("/data/batch_results/1/plaintext", PLAINTEXT)?;
        decrypted.lacks("/data/batch_results/0/plaintext")?;
        decrypted.that("/data/batch_results/0/error", "is about the ciphertext", |error| {
            error.as_str().is_some_and(|error| error.starts_with("invalid ciphertext"))
        })?;
        Ok(())
    });
    let meaning = "a batch is rewrapped to the newest key version, in order";
    cases.add("transit/batch/rewrapped", SOURCE, meaning, |ctx| async move {
        let transit = ctx.transit().await?;
        let mut input = Vec::new();
        for plaintext in ["YQ==", "Yg=="] {
            let encrypted = transit.quietly().encrypt(plaintext).await?;
            input.push(json!({ "ciphertext": encrypted.text("/data/ciphertext")? }));
        }
        transit.quietly().rotate().await?.succeeds()?;
        let rewrapped = ctx.post(&transit.path_to("rewrap"), json!({ "batch_input": input })).await?;
        rewrapped.is(200)?;
        for (number, plaintext) in ["YQ==", "Yg=="].into_iter().enumerate() {
            let pointer = format!("/data/batch_results/{number}/ciphertext");
            rewrapped.has_ciphertext(&pointer, 2)?;
            let ciphertext = rewrapped.text(&pointer)?;
            transit.decrypt(&ciphertext).await?.is(200)?.has("/data/plaintext", plaintext)?;
        }
        Ok(())
    });
    cases.add("transit/batch/nothing-in-it-refused", SOURCE, "an empty batch is refused", |ctx| async move {
        let transit = ctx.transit().await?;
        for verb in ["encrypt", "decrypt", "rewrap"] {
            let refused = ctx.post(&transit.path_to(verb), json!({ "batch_input": [] })).await?;
            refused.is(400)?.lacks("/data/batch_results")?;
        }
        Ok(())
    });
}
