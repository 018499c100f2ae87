//! The workflow document's sidecar, which renews the certificate of a service.

use super::x509;
use crate::{Cases, Source};

pub fn register(cases: &mut Cases) {
    let source = Source::Workflow;
    let meaning =
        "the sidecar's certificate and key, from two separate requests, are a pair that a TLS server can use";
    cases.add("pki/renewal/documented-sidecar", source, meaning, |ctx| async move {
        let (pki, _) = ctx.pki_with_service("pki").await?;
        let certificate = pki.issue_to_service().await?.text("/data/certificate")?;
        let key = pki.issue_to_service().await?.text("/data/private_key")?;
        ctx.seen("tls.crt and tls.key", x509::belong_together(&certificate, &key)?).has("/match", true)?;
        Ok(())
    });
    let meaning =
        "the certificate and key of one request are a pair that a TLS server can use, also after a renewal";
    cases.add("pki/renewal/one-request", source, meaning, |ctx| async move {
        let (pki, root) = ctx.pki_with_service("pki").await?;
        for renewal in ["tls.crt and tls.key", "the same after a renewal"] {
            let issued = pki.issue_to_service().await?;
            let certificate = issued.text("/data/certificate")?;
            let pair = x509::belong_together(&certificate, &issued.text("/data/private_key")?)?;
            ctx.seen(renewal, pair).has("/match", true)?;
            let judged = x509::judged_by_client(&[&certificate], &root, super::mount::HOST, None)?;
            ctx.seen("a client of the service", judged).has("/taken", true)?;
        }
        Ok(())
    });
}
