//! Client certificates, for listeners that require them.

use super::listener::Listener;
use crate::{CaseError, Cases, Source};
use serde_json::Value;
use std::net::{IpAddr, Ipv4Addr};
use vaultquake_client::TlsVersions::All;
use vaultquake_client::certificates::RunCa;

const HERE: IpAddr = IpAddr::V4(Ipv4Addr::LOCALHOST);
const DEMANDED: &str = "tls_require_and_verify_client_cert = true\n  tls_client_ca_file = \"{ca}\"";

pub fn register(cases: &mut Cases) {
    let source = Source::AlphaPulse;
    let meaning = "where mTLS is configured, a client with a certificate of the CA is served";
    cases.add("tls/mtls/with-certificate-served", source, meaning, |ctx| async move {
        let listener = Listener::open(&ctx, DEMANDED).await?;
        let client = listener.ca.issue("client", HERE).map_err(CaseError::broken)?;
        listener
            .shake_as(&ctx, Some(&client), All)
            .await?
            .has("/served", true)?
            .has("/version", "TLSv1_3")?;
        Ok(())
    });
    let meaning = "where mTLS is configured, a client without a certificate is refused";
    cases.add("tls/mtls/without-certificate-refused", source, meaning, |ctx| async move {
        let listener = Listener::open(&ctx, DEMANDED).await?;
        let shaken = listener.shake(&ctx, All).await?;
        shaken.has("/served", false)?.that("/why", "asks for a certificate", alert)?;
        Ok(())
    });
    let meaning = "where mTLS is configured, a client with a certificate of another CA is refused";
    cases.add("tls/mtls/foreign-certificate-refused", source, meaning, |ctx| async move {
        let listener = Listener::open(&ctx, DEMANDED).await?;
        let foreign = RunCa::create(&ctx.folder()?.join("foreign")).map_err(CaseError::broken)?;
        let client = foreign.issue("client", HERE).map_err(CaseError::broken)?;
        let shaken = listener.shake_as(&ctx, Some(&client), All).await?;
        shaken.has("/served", false)?.that("/why", "is about the certificate", alert)?;
        Ok(())
    });
    let meaning = "where mTLS is not configured, a client needs no certificate";
    cases.add("tls/mtls/not-demanded-by-default", source, meaning, |ctx| async move {
        let listener = Listener::open(&ctx, "").await?;
        listener.shake(&ctx, All).await?.has("/served", true)?;
        Ok(())
    });
}

/// Whether this is an alert about the certificate, such as `received fatal alert: CertificateRequired`.
fn alert(reason: &Value) -> bool {
    reason.as_str().is_some_and(|reason| {
        reason.contains("fatal alert")
            && !reason.ends_with("-edited")
            && ["Certificate", "UnknownCA"].iter().any(|word| reason.contains(word))
    })
}
