//! Leases of credentials: how long they last, and how they end.

use super::engine::{Login, READ_ONLY, READ_WRITE, SELECT, SOON};
use crate::predicates::{now_s, number_in};
use crate::{Cases, Source};
use serde_json::json;

pub fn register(cases: &mut Cases) {
    let source = Source::Workflow;
    let meaning =
        "renewing a lease for two hours also extends VALID UNTIL in the database, and the login still works";
    cases.add("database/lease/renew-extends", source, meaning, |ctx| async move {
        let engine = ctx.workflow_database().await?;
        let login = engine.quiet_login(READ_WRITE).await?;
        let renewed = engine.renew(&login, 7200).await?;
        renewed.is(200)?.has("/lease_duration", 7200)?.has("/renewable", true)?;
        renewed.has("/lease_id", login.lease_id.as_str())?;
        let until = now_s() + 7200.0;
        let role = engine.in_database(&login).await?;
        role.that("/valid_until_s", "is in two hours", number_in(until - 60.0..=until + 60.0))?;
        engine.run_as("after the renewal", &login, SELECT).await?.has("/done", true)?;
        Ok(())
    });
    let meaning = "a renewal cannot exceed the role's maximum TTL, in the response or in the database";
    cases.add("database/lease/renew-is-capped", source, meaning, |ctx| async move {
        let engine = ctx.workflow_database().await?;
        let more = json!({ "default_ttl": "1h", "max_ttl": "2h" });
        engine.quietly().role(READ_WRITE, "SELECT", more).await?.succeeds()?;
        let login = engine.quiet_login(READ_WRITE).await?;
        let renewed = engine.renew(&login, 86_400).await?;
        renewed.is(200)?.that("/lease_duration", "is at most two hours", number_in(7140.0..=7200.0))?;
        let until = now_s() + 7200.0;
        let role = engine.in_database(&login).await?;
        role.that("/valid_until_s", "is in two hours", number_in(until - 60.0..=until + 10.0))?;
        Ok(())
    });
    let meaning = "a lease can be looked up with its remaining TTL, and is listed under its role";
    cases.add("database/lease/lookup", source, meaning, |ctx| async move {
        let engine = ctx.workflow_database().await?;
        let login = engine.quiet_login(READ_ONLY).await?;
        let found = ctx.post("sys/leases/lookup", json!({ "lease_id": login.lease_id })).await?;
        found.is(200)?.has("/data/id", login.lease_id.as_str())?.has("/data/renewable", true)?;
        found.that("/data/ttl", "is at most an hour", number_in(3500.0..=3600.0))?;
        let id = login.lease_id.rsplit('/').next().unwrap_or_default();
        engine.leases(READ_ONLY).await?.is(200)?.lists_drawn("/data/keys", id)?;
        Ok(())
    });
    let meaning =
        "revoking a lease deletes its credentials from the database and keeps others of the same role";
    cases.add("database/lease/revoke-drops-the-role", source, meaning, |ctx| async move {
        let engine = ctx.workflow_database().await?;
        let login = Login::with_lease(engine.creds(READ_WRITE).await?.is(200)?)?;
        let other = engine.quiet_login(READ_WRITE).await?;
        engine.run_as("before", &login, SELECT).await?.has("/done", true)?;
        engine.revoke(&login).await?.succeeds()?;
        engine.is_gone(&login, SOON).await?;
        engine.run_as("other credentials", &other, SELECT).await?.has("/done", true)?;
        Ok(())
    });
    let meaning = "a revoked lease can be neither renewed nor looked up";
    cases.add("database/lease/revoked-is-not-renewed", source, meaning, |ctx| async move {
        let engine = ctx.workflow_database().await?;
        let login = engine.quiet_login(READ_WRITE).await?;
        let body = json!({ "lease_id": login.lease_id, "sync": true });
        ctx.post("sys/leases/revoke", body).await?.succeeds()?;
        engine.renew(&login, 3600).await?.is(400)?.error_has("lease not found")?;
        ctx.post("sys/leases/lookup", json!({ "lease_id": login.lease_id })).await?.is(400)?;
        Ok(())
    });
    let meaning = "revoking a prefix drops all credentials of that role at once, and none of another role";
    cases.add("database/lease/revoke-prefix", source, meaning, |ctx| async move {
        let engine = ctx.workflow_database().await?;
        let first = engine.quiet_login(READ_WRITE).await?;
        let second = engine.quiet_login(READ_WRITE).await?;
        let other = engine.quiet_login(READ_ONLY).await?;
        let prefix = engine.at(&format!("creds/{READ_WRITE}"));
        ctx.put(&format!("sys/leases/revoke-prefix/{prefix}"), json!({})).await?.succeeds()?;
        engine.is_gone(&first, SOON).await?;
        engine.is_gone(&second, SOON).await?;
        engine.run_as("the other role's", &other, SELECT).await?.has("/done", true)?;
        Ok(())
    });
    let meaning =
        "credentials that are not renewed are dropped from the database after their TTL (1 h, tested at 3 s)";
    cases.add("database/lease/expires", source, meaning, |ctx| async move {
        let engine = ctx.workflow_database().await?;
        let more = json!({ "default_ttl": "3s", "max_ttl": "24h" });
        engine.quietly().role(READ_WRITE, "SELECT", more).await?.succeeds()?;
        let creds = engine.creds(READ_WRITE).await?;
        creds.is(200)?.has("/lease_duration", 3)?;
        let login = Login::parse(&creds)?;
        engine.run_as("before its expiry", &login, SELECT).await?.has("/done", true)?;
        engine.is_gone(&login, SOON).await?;
        // The server removes the lease after the role.
        ctx.eventually(SOON, || async { engine.leases(READ_WRITE).await?.is(404).map(drop) }).await
    });
    let meaning = "credentials are dropped when the token that requested them is revoked";
    cases.add("database/lease/ends-with-its-token", source, meaning, |ctx| async move {
        let engine = ctx.workflow_database().await?;
        let policy = ctx.read_policy("creds", &engine.at("creds/*")).await?;
        let token = ctx.token(&[&policy]).await?;
        let app = engine.through(ctx.as_token(&token));
        let login = Login::parse(app.creds(READ_ONLY).await?.is(200)?)?;
        engine.run_as("before", &login, SELECT).await?.has("/done", true)?;
        ctx.post("auth/token/revoke", json!({ "token": token })).await?.succeeds()?;
        engine.is_gone(&login, SOON).await?;
        Ok(())
    });
}
