//! Replacing a certificate on a running server with SIGHUP.

use super::listener::Listener;
use crate::predicates::other_than;
use crate::{CaseContext, CaseError, Cases, Checked, Source};
use reqwest::Method;
use rustix::process::Signal;
use serde_json::json;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use vaultquake_client::TlsVersions::All;

const SOON: Duration = Duration::from_secs(10);
/// How long requests continue after the new certificate is in use.
const AFTERWARDS: Duration = Duration::from_millis(300);

pub fn register(cases: &mut Cases) {
    let source = Source::Consciousness;
    let meaning =
        "after its certificate file is replaced, SIGHUP makes a server use the new one without a restart";
    cases.add("tls/rotation/new-certificate-served", source, meaning, |ctx| async move {
        let listener = Listener::open(&ctx, "").await?;
        let before = served(&listener, &ctx.quietly()).await?;
        let pid = listener.spare.pid();
        listener.replace_certificate()?;
        listener.spare.signal(Signal::HUP)?;
        another(&listener, &ctx, &before).await?;
        let seen =
            ctx.seen("process", json!({ "is_the_same": pid.is_some() && pid == listener.spare.pid() }));
        seen.has("/is_the_same", true)?;
        Ok(())
    });
    let meaning = "a replaced certificate file has no effect before SIGHUP";
    cases.add("tls/rotation/not-without-signal", source, meaning, |ctx| async move {
        let listener = Listener::open(&ctx, "").await?;
        let before = served(&listener, &ctx.quietly()).await?;
        listener.replace_certificate()?;
        listener.shake(&ctx, All).await?.has("/served", true)?.has("/certificate", before)?;
        Ok(())
    });
    let meaning = "no request fails during a certificate rotation, on existing or new connections";
    cases.add("tls/rotation/no-request-dropped", source, meaning, |ctx| async move {
        let listener = Arc::new(Listener::open(&ctx, "").await?);
        let over = Arc::new(AtomicBool::new(false));
        let clients =
            [true, false].map(|keeps| tokio::spawn(request_until(listener.clone(), keeps, over.clone())));
        let quiet = ctx.quietly();
        let rotated = async {
            for _ in 0..3 {
                let before = served(&listener, &quiet).await?;
                listener.replace_certificate()?;
                listener.spare.signal(Signal::HUP)?;
                another(&listener, &quiet, &before).await?;
            }
            tokio::time::sleep(AFTERWARDS).await;
            Checked::Ok(())
        };
        let rotated = rotated.await;
        over.store(true, Ordering::Relaxed);
        let mut answered = 0;
        let mut failed = 0;
        for client in clients {
            let (responses, failures) = client.await.map_err(CaseError::broken)??;
            answered += responses;
            failed += failures;
        }
        rotated?;
        let seen = ctx.seen("requests", json!({ "enough_answered": answered >= 20, "failed": failed }));
        seen.has("/failed", 0)?.has("/enough_answered", true)?;
        Ok(())
    });
    let meaning = "if the new certificate file cannot be read, the server keeps the old certificate";
    cases.add("tls/rotation/broken-file-keeps-the-old", source, meaning, |ctx| async move {
        let listener = Listener::open(&ctx, "").await?;
        let before = served(&listener, &ctx.quietly()).await?;
        std::fs::write(&listener.certificate.cert_file, "no certificate").map_err(CaseError::broken)?;
        listener.spare.signal(Signal::HUP)?;
        // The server logs an error when it has tried to read the file.
        let quiet = ctx.quietly();
        let looked = || async {
            let logged = listener.spare.said().contains("encountered during reload");
            quiet.seen("log", json!({ "reload": logged })).has("/reload", true).map(drop)
        };
        quiet.eventually(SOON, looked).await?;
        listener.shake(&ctx, All).await?.has("/served", true)?.has("/certificate", before)?;
        Ok(())
    });
}

async fn served(listener: &Listener, ctx: &CaseContext) -> Checked<String> {
    listener.shake(ctx, All).await?.has("/served", true)?.text("/certificate")
}

async fn another(listener: &Listener, ctx: &CaseContext, before: &str) -> Checked {
    let shown = || async {
        let shaken = listener.shake(ctx, All).await?;
        shaken.has("/served", true)?.that("/certificate", "is different", other_than(before))?;
        Ok(())
    };
    ctx.eventually(SOON, shown).await
}

/// Sends requests until `over`. Returns how many succeeded and how many failed.
async fn request_until(listener: Arc<Listener>, keeps: bool, over: Arc<AtomicBool>) -> Checked<(u32, u32)> {
    let mut client = listener.client()?;
    let mut answered = 0;
    let mut failed = 0;
    while !over.load(Ordering::Relaxed) {
        if !keeps {
            client = listener.client()?;
        }
        match client.call(Method::GET, "sys/health", None).await {
            Ok(response) if response.status == 200 => answered += 1,
            _ => failed += 1,
        }
    }
    Ok((answered, failed))
}
