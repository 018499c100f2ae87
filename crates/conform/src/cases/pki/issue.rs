//! Certificates for a service: their CA, their keys and their lifetime.

use super::mount::{HOST, HOUR_S, SERVICE, SLACK_S};
use super::x509;
use crate::predicates::near;
use crate::{CaseContext, Cases, Checked, Response, Source};
use serde_json::json;

/// Expects that the certificate is valid for this many hours, according to a library that is not the
/// server's.
fn expect_lifetime(ctx: &CaseContext, issued: &Response, hours: f64) -> Checked {
    let read = x509::read(&issued.text("/data/certificate")?)?;
    let from = read["not_before_s"].as_f64();
    let to = read["not_after_s"].as_f64();
    let life = to.zip(from).map(|(to, from)| to - from);
    let seen = ctx.seen("the certificate's lifetime", json!({ "life_s": life, "not_after_s": to }));
    let expectation = format!("is {hours} hours");
    seen.that("/life_s", &expectation, near(hours * HOUR_S, SLACK_S))?;
    issued.that("/data/expiration", "is the end of the certificate", |at| at.as_f64() == to)?;
    Ok(())
}

pub fn register(cases: &mut Cases) {
    let source = Source::Workflow;
    let meaning =
        "a client that trusts the CA accepts the certificate for the service's name and for no other name";
    cases.add("pki/issue/chain-verifies", source, meaning, |ctx| async move {
        let (pki, root) = ctx.pki_with_service("pki").await?;
        let issued = pki.issue_to_service().await?;
        let certificate = issued.is(200)?.text("/data/certificate")?;
        let taken = x509::judged_by_client(&[&certificate], &root, HOST, None)?;
        ctx.seen("a client that trusts the issuer", taken).has("/taken", true)?;
        let other = x509::judged_by_client(&[&certificate], &root, "other.example", None)?;
        ctx.seen("a client that expects another name", other).has("/why", "CertNotValidForName")?;
        Ok(())
    });
    let meaning = "a client that trusts another CA of the same name rejects the certificate";
    cases.add("pki/issue/other-authority-does-not-vouch", source, meaning, |ctx| async move {
        let (pki, _) = ctx.pki_with_service("pki").await?;
        let (_, other) = ctx.pki_with_service("other").await?;
        let certificate = pki.issue_to_service().await?.text("/data/certificate")?;
        let judged = x509::judged_by_client(&[&certificate], &other, HOST, None)?;
        ctx.seen("a client that trusts another issuer", judged).has("/taken", false)?;
        Ok(())
    });
    let meaning = "the response contains the CA's certificate as issuing_ca";
    cases.add("pki/issue/names-its-authority", source, meaning, |ctx| async move {
        let (pki, root) = ctx.pki_with_service("pki").await?;
        let issued = pki.issue_to_service().await?;
        let named = issued.text("/data/issuing_ca")?;
        ctx.seen("issuing_ca", json!({ "same": named.trim() == root.trim() })).has("/same", true)?;
        Ok(())
    });
    let meaning = "the response contains an RSA key, as documented, that matches the certificate";
    cases.add("pki/issue/rsa-key-matches", source, meaning, |ctx| async move {
        let (pki, _) = ctx.pki_with_service("pki").await?;
        let role = json!({ "allow_bare_domains": true, "key_type": "rsa" });
        pki.quietly().role(SERVICE, role).await?.succeeds()?;
        let issued = pki.issue_to_service().await?;
        issued.is(200)?.has("/data/private_key_type", "rsa")?;
        issued.that("/data/private_key", "begins like an RSA key", |key| {
            key.as_str().is_some_and(|key| key.starts_with("-----BEGIN RSA PRIVATE KEY-----\n"))
        })?;
        let pair =
            x509::belong_together(&issued.text("/data/certificate")?, &issued.text("/data/private_key")?)?;
        ctx.seen("certificate and key", pair).has("/match", true)?;
        Ok(())
    });
    let meaning = "a certificate can be fetched later by its serial number, but its private key cannot";
    cases.add("pki/issue/key-is-not-kept", source, meaning, |ctx| async move {
        let (pki, _) = ctx.pki_with_service("pki").await?;
        let issued = pki.quietly().issue_to_service().await?;
        let certificate = issued.text("/data/certificate")?;
        let serial = issued.text("/data/serial_number")?;
        let kept = ctx.get(&pki.at(&format!("cert/{serial}"))).await?;
        let fetched = kept.is(200)?.lacks("/data/private_key")?.text("/data/certificate")?;
        ctx.seen("the fetched certificate", json!({ "same": fetched.trim() == certificate.trim() }))
            .has("/same", true)?;
        ctx.list(&pki.at("certs")).await?.is(200)?.lists_drawn("/data/keys", &serial)?;
        ctx.get(&pki.at("cert/11-22-33")).await?.is(404)?;
        Ok(())
    });
    let meaning = "each certificate has a unique serial number, which the response names";
    cases.add("pki/issue/serials-are-unique", source, meaning, |ctx| async move {
        let (pki, _) = ctx.pki_with_service("pki").await?;
        let mut serials = Vec::new();
        for _ in 0..3 {
            let issued = pki.issue_to_service().await?;
            let serial = issued.text("/data/serial_number")?;
            let seen = ctx.seen("the certificate", x509::read(&issued.text("/data/certificate")?)?);
            seen.has("/serial", serial.clone())?;
            serials.push(serial);
        }
        serials.sort();
        serials.dedup();
        ctx.seen("three certificates", json!({ "different": serials.len() })).has("/different", 3)?;
        Ok(())
    });
    let meaning = "a certificate requested without a TTL gets the role's default of 24 h";
    cases.add("pki/ttl/default-of-the-role", source, meaning, |ctx| async move {
        let (pki, _) = ctx.pki_with_service("pki").await?;
        let issued = pki.issue(SERVICE, json!({ "common_name": HOST })).await?;
        expect_lifetime(&ctx, issued.is(200)?, 24.0)
    });
    let meaning = "a certificate can be requested with a TTL above the role's default, up to its maximum";
    cases.add("pki/ttl/longer-within-the-maximum", source, meaning, |ctx| async move {
        let (pki, _) = ctx.pki_with_service("pki").await?;
        let issued = pki.issue(SERVICE, json!({ "common_name": HOST, "ttl": "48h" })).await?;
        expect_lifetime(&ctx, issued.is(200)?, 48.0)
    });
    let meaning = "a requested TTL above the role's maximum is reduced to the maximum of 720 h";
    cases.add("pki/ttl/capped-at-the-maximum", source, meaning, |ctx| async move {
        let (pki, _) = ctx.pki_with_service("pki").await?;
        let issued = pki.issue(SERVICE, json!({ "common_name": HOST, "ttl": "9000h" })).await?;
        expect_lifetime(&ctx, issued.is(200)?, 720.0)
    });
    let meaning = "a certificate that would outlive its CA is refused";
    cases.add("pki/ttl/not-beyond-the-authority", source, meaning, |ctx| async move {
        let pki = ctx.pki("pki").await?;
        let body = json!({ "common_name": "short", "ttl": "1h", "key_type": "ec" });
        ctx.quietly().post(&pki.at("root/generate/internal"), body).await?.succeeds()?;
        pki.quietly().role(SERVICE, json!({ "allow_bare_domains": true })).await?.succeeds()?;
        let refused = pki.issue_to_service().await?;
        refused.is(400)?.error_has("beyond the expiration of the CA")?.lacks("/data/certificate")?;
        Ok(())
    });
}
