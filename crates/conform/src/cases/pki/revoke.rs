//! Revocation, and the revocation list.

use super::mount::{HOST, SLACK_S};
use super::x509;
use crate::predicates::{near, now_s};
use crate::{Cases, Source};
use serde_json::json;

pub fn register(cases: &mut Cases) {
    let source = Source::Workflow;
    let meaning = "the CA's signed revocation list contains a revoked certificate and not a valid one";
    cases.add("pki/revoke/stands-on-the-list", source, meaning, |ctx| async move {
        let (pki, root) = ctx.pki_with_service("pki").await?;
        let good = pki.quietly().issue_to_service().await?;
        let bad = pki.issue_to_service().await?;
        let good = good.text("/data/serial_number")?;
        let bad = bad.text("/data/serial_number")?;
        let before = x509::read_revocation_list(&pki.revocation_list().await?, &root, &[&good, &bad])?;
        ctx.seen("the revocation list before", before).has("/names", json!([false, false]))?;
        let revoked = pki.revoke(&bad).await?;
        revoked.is(200)?.that("/data/revocation_time", "is now", near(now_s(), SLACK_S))?;
        let after = x509::read_revocation_list(&pki.revocation_list().await?, &root, &[&good, &bad])?;
        let after = ctx.seen("the revocation list after", after);
        after.has("/signed_by_authority", true)?.has("/names", json!([false, true]))?;
        Ok(())
    });
    let meaning =
        "a client with the revocation list accepts a certificate before its revocation and not afterwards";
    cases.add("pki/revoke/clients-refuse-it", source, meaning, |ctx| async move {
        let (pki, root) = ctx.pki_with_service("pki").await?;
        let issued = pki.issue_to_service().await?;
        let certificate = issued.text("/data/certificate")?;
        let serial = issued.text("/data/serial_number")?;
        let list = pki.revocation_list().await?;
        let judged = x509::judged_by_client(&[&certificate], &root, HOST, Some(&list))?;
        ctx.seen("a client before the revocation", judged).has("/taken", true)?;
        pki.revoke(&serial).await?.is(200)?;
        let list = pki.revocation_list().await?;
        let judged = x509::judged_by_client(&[&certificate], &root, HOST, Some(&list))?;
        ctx.seen("a client after the revocation", judged).has("/taken", false)?.has("/why", "CertRevoked")?;
        Ok(())
    });
    let meaning = "a stored certificate shows its revocation time, which is 0 if it was not revoked";
    cases.add("pki/revoke/is-remembered", source, meaning, |ctx| async move {
        let (pki, _) = ctx.pki_with_service("pki").await?;
        let serial = pki.quietly().issue_to_service().await?.text("/data/serial_number")?;
        let stored = pki.at(&format!("cert/{serial}"));
        ctx.get(&stored).await?.is(200)?.has("/data/revocation_time", 0)?;
        pki.quietly().revoke(&serial).await?.is(200)?;
        let revoked = ctx.get(&stored).await?;
        revoked.is(200)?.that("/data/revocation_time", "is now", near(now_s(), SLACK_S))?;
        ctx.list(&pki.at("certs/revoked")).await?.is(200)?.lists_drawn("/data/keys", &serial)?;
        Ok(())
    });
    let meaning = "an unknown serial number cannot be revoked";
    cases.add("pki/revoke/unknown-serial-refused", source, meaning, |ctx| async move {
        let (pki, _) = ctx.pki_with_service("pki").await?;
        pki.revoke("39:dd:2e").await?.is(400)?.error_has("not found")?;
        Ok(())
    });
}
