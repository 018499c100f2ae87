//! The consciousness document's two intermediate CAs. `pki-internal` is below a root on the same server, and
//! `pki-external` below an outside one.

use super::mount::Pki;
use super::x509;
use crate::{CaseContext, CaseError, Cases, Checked, Source};
use rcgen::{
    BasicConstraints, CertificateParams, CertificateSigningRequestParams, CertifiedIssuer, DnType, IsCa,
    KeyUsagePurpose,
};
use serde_json::json;
use vaultquake_client::certificates::new_key;

const ROLE: &str = "consciousness-services";
const HOST: &str = "engine.consciousness.internal";

/// A mount with a new key, and the signing request for this key.
async fn without_certificate(ctx: &CaseContext, what: &str) -> Checked<(Pki, String)> {
    let pki = ctx.pki(what).await?;
    let body = json!({ "common_name": format!("Consciousness {what}"), "key_type": "ec" });
    let made = ctx.post(&pki.at("intermediate/generate/internal"), body).await?;
    let request = made.is(200)?.lacks("/data/private_key")?.text("/data/csr")?;
    Ok((pki, request))
}

/// An intermediate CA below a root on the same server, with the certificates of the root and of the
/// intermediate.
async fn internal(ctx: &CaseContext) -> Checked<(Pki, String, String)> {
    let root = ctx.pki("pki-root").await?;
    let root_certificate =
        root.quietly().generate_root("Consciousness root").await?.text("/data/certificate")?;
    let (pki, request) = without_certificate(ctx, "pki-internal").await?;
    let body = json!({ "csr": request, "common_name": "Consciousness internal", "ttl": "43800h" });
    let signed = ctx.post(&root.at("root/sign-intermediate"), body).await?;
    let certificate = signed.is(200)?.text("/data/certificate")?;
    store_certificate(ctx, &pki, &certificate).await?;
    Ok((pki, root_certificate, certificate))
}

/// An intermediate CA below a root that the server does not know, with both certificates.
async fn external(ctx: &CaseContext) -> Checked<(Pki, String, String)> {
    let (pki, request) = without_certificate(ctx, "pki-external").await?;
    let mut params = CertificateParams::default();
    params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    params.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::CrlSign];
    params.distinguished_name.push(DnType::CommonName, "A public root");
    let key = new_key().map_err(CaseError::broken)?;
    let root = CertifiedIssuer::self_signed(params, key).map_err(CaseError::broken)?;
    let mut request = CertificateSigningRequestParams::from_pem(&request)
        .map_err(|error| CaseError::differs("a request that other programs can read", error.to_string()))?;
    request.params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
    request.params.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::CrlSign];
    let certificate = request.signed_by(&root).map_err(CaseError::broken)?.pem();
    store_certificate(ctx, &pki, &certificate).await?;
    Ok((pki, root.pem(), certificate))
}

/// Stores the signed certificate in the mount, and creates a role.
async fn store_certificate(ctx: &CaseContext, pki: &Pki, certificate: &str) -> Checked {
    let body = json!({ "certificate": certificate });
    ctx.post(&pki.at("intermediate/set-signed"), body).await?.is(200)?;
    let role = json!({ "allowed_domains": "consciousness.internal", "allow_subdomains": true });
    pki.quietly().role(ROLE, role).await?.succeeds().map(drop)
}

pub fn register(cases: &mut Cases) {
    let source = Source::Consciousness;
    let meaning =
        "a client that trusts the root accepts a certificate of pki-internal if it gets the intermediate too";
    cases.add("pki/internal/chain-verifies", source, meaning, |ctx| async move {
        let (pki, root, between) = internal(&ctx).await?;
        let issued = pki.issue(ROLE, json!({ "common_name": HOST })).await?;
        let leaf = issued.is(200)?.text("/data/certificate")?;
        let judged = x509::judged_by_client(&[&leaf, &between], &root, HOST, None)?;
        ctx.seen("a client that gets both certificates", judged).has("/taken", true)?;
        Ok(())
    });
    let meaning =
        "a client that trusts only the root rejects a certificate of pki-internal without the intermediate";
    cases.add("pki/internal/chain-is-needed", source, meaning, |ctx| async move {
        let (pki, root, _) = internal(&ctx.quietly()).await?;
        let pki = Pki { ctx: ctx.clone(), ..pki };
        let issued = pki.issue(ROLE, json!({ "common_name": HOST })).await?;
        let leaf = issued.text("/data/certificate")?;
        let judged = x509::judged_by_client(&[&leaf], &root, HOST, None)?;
        ctx.seen("a client that gets only one certificate", judged).has("/why", "UnknownIssuer")?;
        Ok(())
    });
    let meaning = "an intermediate CA returns each certificate with the whole chain, the issuing CA first";
    cases.add("pki/internal/answer-holds-the-chain", source, meaning, |ctx| async move {
        let (pki, root, between) = internal(&ctx.quietly()).await?;
        let pki = Pki { ctx: ctx.clone(), ..pki };
        let issued = pki.issue(ROLE, json!({ "common_name": HOST })).await?;
        let leaf = issued.text("/data/certificate")?;
        let first = issued.text("/data/ca_chain/0")?;
        ctx.seen("the first certificate of the chain", json!({ "issuing": first.trim() == between.trim() }))
            .has("/issuing", true)?;
        let judged = x509::judged_by_client(&[&leaf, &first], &root, HOST, None)?;
        ctx.seen("a client that gets the chain", judged).has("/taken", true)?;
        Ok(())
    });
    let meaning =
        "pki-external accepts an intermediate certificate from an outside CA and issues certificates with it";
    cases.add("pki/external/chain-verifies", source, meaning, |ctx| async move {
        let (pki, root, between) = external(&ctx).await?;
        let issued = pki.issue(ROLE, json!({ "common_name": HOST })).await?;
        let leaf = issued.is(200)?.text("/data/certificate")?;
        let judged = x509::judged_by_client(&[&leaf, &between], &root, HOST, None)?;
        ctx.seen("a client that trusts the outside root", judged).has("/taken", true)?;
        Ok(())
    });
    let meaning = "a client that trusts only the root of pki-external rejects certificates of pki-internal";
    cases.add("pki/external/apart-from-internal", source, meaning, |ctx| async move {
        let (internal, _, between) = internal(&ctx.quietly()).await?;
        let (_, root, _) = external(&ctx.quietly()).await?;
        let internal = Pki { ctx: ctx.clone(), ..internal };
        let issued = internal.issue(ROLE, json!({ "common_name": HOST })).await?;
        let leaf = issued.text("/data/certificate")?;
        let judged = x509::judged_by_client(&[&leaf, &between], &root, HOST, None)?;
        ctx.seen("a client that trusts the other root", judged).has("/why", "UnknownIssuer")?;
        Ok(())
    });
    let meaning =
        "an intermediate CA issues nothing before it has a signed certificate, and refuses an invalid one";
    cases.add("pki/internal/no-certificate-yet", source, meaning, |ctx| async move {
        let (pki, _) = without_certificate(&ctx.quietly(), "pki-internal").await?;
        let pki = Pki { ctx: ctx.clone(), ..pki };
        let role = json!({ "allowed_domains": "consciousness.internal", "allow_subdomains": true });
        pki.quietly().role(ROLE, role).await?.succeeds()?;
        let refused = pki.issue(ROLE, json!({ "common_name": HOST })).await?;
        refused.is_one_of(&[400, 500])?.error_has("issuer")?.lacks("/data/certificate")?;
        let junk = json!({ "certificate": "-----BEGIN NOTHING-----" });
        ctx.post(&pki.at("intermediate/set-signed"), junk).await?.is(400)?;
        Ok(())
    });
}
