//! Bugs in the transit and PKI engines.

use crate::request::{Asked, Kind};
use crate::state::{Answer, State, changed, refused, reply};
use serde_json::{Value, json};
use std::sync::Arc;

/// Base64 of a text that was never encrypted.
const OTHER_TEXT: &str = "YW5vdGhlciB0ZXh0";

pub async fn other_plaintext(asked: Asked, ctx: Arc<State>) -> Answer {
    let answer = ctx.forward(&asked).await?;
    let is_hit = asked.kind == Kind::Decrypt && answer.status == 200 && ctx.one_in(5);
    Some(if is_hit { changed(&answer, |body| body["data"]["plaintext"] = json!(OTHER_TEXT)) } else { answer })
}

/// One standby can never decrypt the oldest ciphertext.
pub async fn one_undecryptable(asked: Asked, ctx: Arc<State>) -> Answer {
    let answer = ctx.forward(&asked).await?;
    let is_hit = asked.kind == Kind::DecryptAll && asked.node == ctx.culprit();
    Some(if is_hit {
        changed(&answer, |body| {
            body["data"]["batch_results"][0] = json!({ "error": "cipher: message authentication failed" });
        })
    } else {
        answer
    })
}

/// The returned ciphertext is not the real one.
pub async fn corrupted_ciphertext(asked: Asked, ctx: Arc<State>) -> Answer {
    let answer = ctx.forward(&asked).await?;
    let is_hit = asked.kind == Kind::Encrypt && answer.status == 200 && ctx.one_in(10);
    Some(if is_hit {
        changed(&answer, |body| {
            let text = body["data"]["ciphertext"].as_str().unwrap_or_default();
            let (head, tail) = text.split_at(text.len() / 2);
            let first = if tail.starts_with('A') { 'B' } else { 'A' };
            body["data"]["ciphertext"] = json!(format!("{head}{first}{}", tail.get(1..).unwrap_or_default()));
        })
    } else {
        answer
    })
}

/// The key rotation is acknowledged but not done. The reported version is that of the next key.
pub async fn rotation_forgotten(asked: Asked, ctx: Arc<State>) -> Answer {
    if asked.kind != Kind::Rotate {
        return ctx.forward(&asked).await;
    }
    Some(reply(200, json!({ "data": { "latest_version": 1_000 } })))
}

/// The first certificate is returned again.
pub async fn serial_repeated(asked: Asked, ctx: Arc<State>) -> Answer {
    let response = ctx.forward(&asked).await?;
    if asked.kind != Kind::Issue || response.status != 200 {
        return Some(response);
    }
    match ctx.kept("a certificate") {
        Some(first) if ctx.one_in(4) => Some(first),
        Some(_) => Some(response),
        None => {
            ctx.keep("a certificate", &response);
            Some(response)
        }
    }
}

pub async fn certificate_lives_longer(asked: Asked, ctx: Arc<State>) -> Answer {
    if asked.kind == Kind::Issue && ctx.one_in(4) {
        let mut body = asked.json();
        body["ttl"] = json!("700h");
        return ctx.forward(&asked.with_body(&body)).await;
    }
    ctx.forward(&asked).await
}

pub async fn revocation_forgotten(asked: Asked, ctx: Arc<State>) -> Answer {
    if asked.kind != Kind::RevokeCertificate {
        return ctx.forward(&asked).await;
    }
    Some(reply(200, json!({ "data": { "revocation_time": 1_700_000_000, "state": "revoked" } })))
}

/// A certificate is revoked as soon as it is issued, without a request.
pub async fn revoked_unasked(asked: Asked, ctx: Arc<State>) -> Answer {
    let response = ctx.forward(&asked).await?;
    if asked.kind == Kind::Issue && response.status == 200 && ctx.one_in(4) {
        let issued: Value = serde_json::from_slice(&response.body).unwrap_or_default();
        let (mount, _) = asked.path.split_once("/issue/").unwrap_or_default();
        let revoke = asked
            .with_body(&json!({ "serial_number": issued["data"]["serial_number"] }))
            .at(&format!("{mount}/revoke"))
            .by_operator(&ctx.operator_token());
        ctx.forward(&revoke).await?;
    }
    Some(response)
}

/// The request takes effect but is answered with 500. This is legal: the audit device or the storage may fail
/// afterwards.
pub async fn done_and_500(asked: Asked, ctx: Arc<State>) -> Answer {
    let answer = ctx.forward(&asked).await;
    let kinds = [Kind::Encrypt, Kind::Rotate, Kind::Issue, Kind::RevokeCertificate];
    if kinds.contains(&asked.kind) && ctx.one_in(5) { Some(refused(500, "internal error")) } else { answer }
}
