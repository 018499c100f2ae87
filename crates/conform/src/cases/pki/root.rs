//! The root CA itself.

use super::mount::{HOST, HOUR_S, Pki, ROOT_NAME, SERVICE, SLACK_S};
use super::x509;
use crate::predicates::{near, now_s};
use crate::{Cases, Source};
use serde_json::{Value, json};

const CA_URL: &str = "https://vault.example.com:8200/v1/pki/ca";
const CRL_URL: &str = "https://vault.example.com:8200/v1/pki/crl";
const TEN_YEARS_S: f64 = 87_600.0 * HOUR_S;

/// Whether a time is about this far in the future.
fn ends_in(seconds: f64) -> impl FnOnce(&Value) -> bool {
    near(now_s() + seconds, SLACK_S)
}

pub fn register(cases: &mut Cases) {
    let source = Source::Workflow;
    let meaning =
        "a new root CA is self-signed, has the requested name, lasts ten years, and its key is not returned";
    cases.add("pki/root/generated-inside", source, meaning, |ctx| async move {
        let pki = ctx.pki("pki").await?;
        let body = json!({ "common_name": ROOT_NAME, "ttl": "87600h" });
        let made = ctx.post(&pki.at("root/generate/internal"), body).await?;
        made.is(200)?.lacks("/data/private_key")?;
        let seen = ctx.seen("the root by x509-parser", x509::read(&made.text("/data/certificate")?)?);
        seen.has("/common_names", json!([ROOT_NAME]))?.has("/authority", true)?;
        seen.has("/signed_by_itself", true)?;
        seen.that("/not_after_s", "is in ten years", ends_in(TEN_YEARS_S))?;
        Ok(())
    });
    let meaning = "the mount's maximum lease TTL can be raised to ten years, and limits the root's lifetime";
    cases.add("pki/root/tuned-lifetime", source, meaning, |ctx| async move {
        let pki = Pki { ctx: ctx.clone(), path: ctx.mount("pki", "pki", json!({})).await? };
        let short = pki.generate_root(ROOT_NAME).await?.text("/data/certificate")?;
        let seen = ctx.seen("the root before tuning", x509::read(&short)?);
        seen.that("/not_after_s", "is in 32 days, the default", ends_in(768.0 * HOUR_S))?;
        let tune = format!("sys/mounts/{}/tune", pki.path);
        ctx.post(&tune, json!({ "max_lease_ttl": "87600h" })).await?.succeeds()?;
        ctx.get(&tune).await?.is(200)?.has("/data/max_lease_ttl", 315_360_000)?;
        let long = pki.generate_root(ROOT_NAME).await?.text("/data/certificate")?;
        let seen = ctx.seen("the root after tuning", x509::read(&long)?);
        seen.that("/not_after_s", "is in ten years", ends_in(TEN_YEARS_S))?;
        Ok(())
    });
    let meaning = "the CA certificate can be read without a token, at the documented URL";
    cases.add("pki/root/certificate-is-public", source, meaning, |ctx| async move {
        let pki = ctx.pki("pki").await?;
        let root = pki.quietly().generate_root(ROOT_NAME).await?.text("/data/certificate")?;
        let served = ctx.anonymous().get(&pki.at("ca/pem")).await?;
        let served = served.is(200)?.text("")?;
        ctx.seen("the CA certificate", json!({ "same": served.trim() == root.trim() })).has("/same", true)?;
        Ok(())
    });
    let meaning = "without a CA, a certificate request fails with an error that says what is missing";
    cases.add("pki/root/absent", source, meaning, |ctx| async move {
        let pki = ctx.pki("pki").await?;
        pki.quietly().role(SERVICE, json!({ "allow_bare_domains": true })).await?.succeeds()?;
        let refused = pki.issue_to_service().await?;
        refused.is_one_of(&[400, 500])?.error_has("issuer")?.lacks("/data/certificate")?;
        Ok(())
    });
    cases.add("pki/root/needs-a-token", source, "a CA cannot be created without a token", |ctx| async move {
        let pki = ctx.pki("pki").await?;
        let nobody = Pki { ctx: ctx.anonymous(), path: pki.path.clone() };
        nobody.generate_root(ROOT_NAME).await?.is(403)?.lacks("/data/certificate")?;
        ctx.list(&pki.at("issuers")).await?.is(404)?;
        Ok(())
    });
    let meaning =
        "the configured URLs of the CA and the revocation list can be read back and are in every certificate";
    cases.add("pki/urls/stand-in-certificates", source, meaning, |ctx| async move {
        let (pki, _) = ctx.pki_with_service("pki").await?;
        let body = json!({ "issuing_certificates": CA_URL, "crl_distribution_points": CRL_URL });
        ctx.post(&pki.at("config/urls"), body).await?.succeeds()?;
        let read = ctx.get(&pki.at("config/urls")).await?;
        read.is(200)?.has("/data/issuing_certificates", json!([CA_URL]))?;
        read.has("/data/crl_distribution_points", json!([CRL_URL]))?;
        let issued = pki.issue_to_service().await?.text("/data/certificate")?;
        let seen = ctx.seen("the certificate by x509-parser", x509::read(&issued)?);
        seen.lists("/urls", CA_URL)?.lists("/urls", CRL_URL)?;
        Ok(())
    });
    let meaning = "an invalid URL for the CA certificate is refused";
    cases.add("pki/urls/must-be-urls", source, meaning, |ctx| async move {
        let pki = ctx.pki("pki").await?;
        let body = json!({ "issuing_certificates": "not a url" });
        ctx.post(&pki.at("config/urls"), body).await?.is(400)?.error_has("invalid URL")?;
        ctx.get(&pki.at("config/urls")).await?.is(200)?.lacks("/data/issuing_certificates")?;
        Ok(())
    });
    let meaning = "a role is listed, can be read back as it was written, and is gone after its deletion";
    cases.add("pki/role/read-back", source, meaning, |ctx| async move {
        let pki = ctx.pki("pki").await?;
        pki.role(SERVICE, json!({})).await?.succeeds()?;
        let read = ctx.get(&pki.at(&format!("roles/{SERVICE}"))).await?;
        read.is(200)?.has("/data/allowed_domains", json!([HOST]))?.has("/data/allow_subdomains", false)?;
        read.has("/data/ttl", 86_400)?.has("/data/max_ttl", 2_592_000)?;
        ctx.list(&pki.at("roles")).await?.is(200)?.lists("/data/keys", SERVICE)?;
        ctx.delete(&pki.at(&format!("roles/{SERVICE}"))).await?.succeeds()?;
        ctx.get(&pki.at(&format!("roles/{SERVICE}"))).await?.is(404)?;
        Ok(())
    });
}
