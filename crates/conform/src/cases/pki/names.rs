//! The names for which a role issues certificates.

use super::mount::{HOST, SERVICE};
use super::x509;
use crate::{Cases, Source};
use serde_json::json;

pub fn register(cases: &mut Cases) {
    let source = Source::Workflow;
    let meaning = "the document's role, used verbatim, issues the certificate that the document requests";
    cases.add("pki/issue/as-documented", source, meaning, |ctx| async move {
        let pki = ctx.pki("pki").await?;
        pki.quietly().generate_root("CA").await?.succeeds()?;
        pki.role(SERVICE, json!({})).await?.succeeds()?;
        pki.issue_to_service().await?.is(200)?.text("/data/certificate").map(drop)
    });
    let refused = [
        ("pki/names/other-domain-refused", "a certificate for another domain is refused", "evil.example"),
        (
            "pki/names/subdomain-refused",
            "a subdomain of the allowed name is refused unless subdomains are allowed",
            "a.workflow-service.production.svc.cluster.local",
        ),
        (
            "pki/names/parent-domain-refused",
            "the parent domain of the allowed name is refused",
            "production.svc.cluster.local",
        ),
        (
            "pki/names/wildcard-refused",
            "a wildcard for the allowed name is refused unless subdomains are allowed",
            "*.workflow-service.production.svc.cluster.local",
        ),
        (
            "pki/names/sibling-refused",
            "a domain that only starts with the allowed name is refused",
            "workflow-service.production.svc.cluster.local.evil.example",
        ),
    ];
    for (id, meaning, name) in refused {
        cases.add(id, source, meaning, move |ctx| async move {
            let (pki, _) = ctx.pki_with_service("pki").await?;
            let refused = pki.issue(SERVICE, json!({ "common_name": name })).await?;
            refused.is(400)?.error_has("not allowed by this role")?.lacks("/data/certificate")?;
            refused.lacks("/data/private_key")?;
            Ok(())
        });
    }
    let meaning = "an allowed common name with an alternative name in another domain is refused";
    cases.add("pki/names/alternative-name-refused", source, meaning, |ctx| async move {
        let (pki, _) = ctx.pki_with_service("pki").await?;
        let refused = pki.issue(SERVICE, json!({ "common_name": HOST, "alt_names": "evil.example" })).await?;
        refused.is(400)?.error_has("not allowed by this role")?.lacks("/data/certificate")?;
        Ok(())
    });
    let meaning = "a certificate contains the requested common name and no other name";
    cases.add("pki/names/exactly-those-asked-for", source, meaning, |ctx| async move {
        let (pki, _) = ctx.pki_with_service("pki").await?;
        let issued = pki.issue_to_service().await?.text("/data/certificate")?;
        let seen = ctx.seen("the certificate by x509-parser", x509::read(&issued)?);
        seen.has("/common_names", json!([HOST]))?.has("/alternative_names", json!([HOST]))?;
        seen.has("/authority", false)?;
        Ok(())
    });
    let meaning = "an unknown role issues no certificate";
    cases.add("pki/issue/unknown-role-refused", source, meaning, |ctx| async move {
        let (pki, _) = ctx.pki_with_service("pki").await?;
        let refused = pki.issue("no-such-role", json!({ "common_name": HOST })).await?;
        refused.is(400)?.error_has("unknown role")?.lacks("/data/certificate")?;
        Ok(())
    });
    let meaning = "a token that may only issue certificates cannot change the role or read the CA's keys";
    cases.add("pki/policy/issue-and-nothing-else", Source::Consciousness, meaning, |ctx| async move {
        let (pki, _) = ctx.pki_with_service("pki-internal").await?;
        let issue = pki.at(&format!("issue/{SERVICE}"));
        let rules = format!("path \"{issue}\" {{\n  capabilities = [\"create\", \"update\"]\n}}\n");
        let policy = ctx.policy("services", &rules).await?;
        let service = ctx.as_token(&ctx.token(&[&policy]).await?);
        let issued = service.post(&issue, json!({ "common_name": HOST })).await?;
        issued.is(200)?.that("/data/certificate", "is a certificate", |text| {
            text.as_str().is_some_and(|text| text.starts_with("-----BEGIN CERTIFICATE-----\n"))
        })?;
        let role = pki.at(&format!("roles/{SERVICE}"));
        service.post(&role, json!({ "allow_any_name": true })).await?.is(403)?;
        service.list(&pki.at("keys")).await?.is(403)?;
        service.delete(&pki.at("root")).await?.is(403)?;
        ctx.get(&role).await?.is(200)?.has("/data/allow_any_name", false)?;
        Ok(())
    });
}
