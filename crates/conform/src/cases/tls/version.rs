//! TLS 1.3 and nothing older.

use super::listener::Listener;
use crate::{CaseContext, CaseError, Cases, Checked, Source};
use serde_json::{Value, json};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use vaultquake_client::{Endpoint, TlsMaterial, TlsVersions};

pub fn register(cases: &mut Cases) {
    let source = Source::AlphaPulse;
    let meaning = "each node accepts clients that use TLS 1.3";
    cases.add("tls/version/13-served", source, meaning, |ctx| async move {
        for node in nodes(&ctx)? {
            let tls = material(&node)?;
            let shaken = node.handshake(&node.node().endpoint, &tls, TlsVersions::Only13).await?;
            shaken.has("/served", true)?.has("/version", "TLSv1_3")?;
        }
        Ok(())
    });
    let meaning = "each node refuses clients that support nothing newer than TLS 1.2";
    cases.add("tls/version/12-refused", source, meaning, |ctx| async move {
        for node in nodes(&ctx)? {
            let tls = material(&node)?;
            let shaken = node.handshake(&node.node().endpoint, &tls, TlsVersions::Only12).await?;
            shaken.has("/served", false)?.that("/why", "names the version", about_version)?;
        }
        Ok(())
    });
    let meaning = "a client that supports TLS 1.2 and 1.3 gets TLS 1.3";
    cases.add("tls/version/newest-is-taken", Source::Workflow, meaning, |ctx| async move {
        let shaken = ctx.handshake(&ctx.node().endpoint, &material(&ctx)?, TlsVersions::All).await?;
        shaken.has("/served", true)?.has("/version", "TLSv1_3")?;
        Ok(())
    });
    let meaning = "a TLS listener refuses plain HTTP requests";
    cases.add("tls/version/plain-http-refused", source, meaning, |ctx| async move {
        material(&ctx)?;
        let line = plain(&ctx.node().endpoint).await.map_err(CaseError::broken)?;
        ctx.seen("plain request", json!({ "answer": line })).has("/answer", "HTTP/1.0 400")?;
        Ok(())
    });
    let meaning = "`tls_min_version = \"tls13\"` makes a listener refuse TLS 1.2";
    cases.add("tls/version/minimum-as-configured", Source::Workflow, meaning, |ctx| async move {
        let strict = Listener::open(&ctx, "tls_min_version = \"tls13\"").await?;
        let shaken = strict.shake(&ctx, TlsVersions::Only12).await?;
        shaken.has("/served", false)?.that("/why", "names the version", about_version)?;
        strict.shake(&ctx, TlsVersions::Only13).await?.has("/served", true)?;
        let lenient = Listener::open(&ctx, "tls_min_version = \"tls12\"").await?;
        lenient.shake(&ctx, TlsVersions::Only12).await?.has("/served", true)?.has("/version", "TLSv1_2")?;
        Ok(())
    });
}

/// Access to all three nodes.
fn nodes(ctx: &CaseContext) -> Checked<Vec<CaseContext>> {
    Ok(vec![ctx.clone(), ctx.standby(0)?, ctx.standby(1)?])
}

fn material(ctx: &CaseContext) -> Checked<TlsMaterial> {
    let tls = ctx.node().endpoint.tls.clone();
    tls.ok_or_else(|| CaseError::NotJudged("a cluster whose API has TLS".into()))
}

/// Whether this is an alert about the TLS version: `received fatal alert: ProtocolVersion`.
fn about_version(reason: &Value) -> bool {
    reason.as_str().is_some_and(|reason| reason.contains("ProtocolVersion") && !reason.ends_with("-edited"))
}

/// The start of the response to a request without TLS.
async fn plain(endpoint: &Endpoint) -> std::io::Result<String> {
    let mut stream = endpoint.connect().await?;
    stream.write_all(b"GET /v1/sys/health HTTP/1.1\r\nHost: vault\r\n\r\n").await?;
    let mut line = vec![0; 12];
    stream.read_exact(&mut line).await?;
    Ok(String::from_utf8_lossy(&line).into_owned())
}
