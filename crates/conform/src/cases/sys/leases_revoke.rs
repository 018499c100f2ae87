//! Revocation of leases: one by one, by prefix, and with their token.

use crate::{CaseError, Cases, Checked, Source};
use serde_json::{Value, json};
use std::time::Duration;
use vaultquake_cluster::services::{Database, Login};

use super::leases_mount::Leases;

const SOON: Duration = Duration::from_secs(15);
const TRIES: u32 = 10;
const TRY_EVERY: Duration = Duration::from_millis(200);

pub fn register(cases: &mut Cases) {
    let source = Source::Workflow;
    cases.add("sys/leases/revoke", source, "a revoked lease no longer exists", |ctx| async move {
        let leases = ctx.leases("1h", "24h").await?;
        let lease = leases.lease("app").await?;
        leases.revoke(&lease).await?.succeeds()?;
        let gone = || async { leases.lookup(&lease).await?.is(400)?.error_has("invalid lease").map(drop) };
        ctx.eventually(SOON, gone).await
    });
    let meaning = "a revoked lease cannot be renewed";
    cases.add("sys/leases/revoked-not-renewable", source, meaning, |ctx| async move {
        let leases = ctx.leases("1h", "24h").await?;
        let lease = leases.lease("app").await?;
        revoked(&leases, &lease).await?;
        leases.renew(&lease, 3600).await?.is(400)?.lacks("/lease_id")?;
        Ok(())
    });
    let meaning = "the database refuses the credentials of a revoked lease";
    cases.add("sys/leases/revoked-credentials-are-dead", source, meaning, |ctx| async move {
        let leases = ctx.leases("1h", "24h").await?;
        let credentials = ctx.quietly().get(&format!("{}/creds/app", leases.mount)).await?;
        let lease = credentials.text("/lease_id")?;
        let username = credentials.text("/data/username")?;
        let password = credentials.text("/data/password")?;
        let database = ctx.database().await?;
        let before = works(&database, &username, &password).await?;
        ctx.seen("login before", json!({ "works": before })).has("/works", true)?;
        revoked(&leases, &lease).await?;
        let after = works(&database, &username, &password).await?;
        ctx.seen("login after", json!({ "works": after })).has("/works", false)?;
        Ok(())
    });
    let meaning = "revoking one lease does not affect the others";
    cases.add("sys/leases/revoke-leaves-others", source, meaning, |ctx| async move {
        let leases = ctx.leases("1h", "24h").await?;
        let one = leases.lease("app").await?;
        let two = leases.lease("app").await?;
        revoked(&leases, &one).await?;
        leases.lookup(&two).await?.is(200)?.has("/data/id", two.as_str())?;
        Ok(())
    });
    let meaning = "revoking a lease a second time does not cause a server error";
    cases.add("sys/leases/revoke-twice-harmless", source, meaning, |ctx| async move {
        let leases = ctx.leases("1h", "24h").await?;
        let lease = leases.lease("app").await?;
        revoked(&leases, &lease).await?;
        leases.revoke(&lease).await?.is_one_of(&[200, 204, 400, 404])?;
        leases.lookup(&lease).await?.is(400)?;
        Ok(())
    });
    let meaning = "revoking a prefix revokes every lease below it and no other";
    cases.add("sys/leases/revoke-prefix", source, meaning, |ctx| async move {
        let leases = ctx.leases("1h", "24h").await?;
        leases.role("other", "1h", "24h").await?;
        let one = leases.lease("app").await?;
        let two = leases.lease("app").await?;
        let beside = leases.lease("other").await?;
        let path = format!("sys/leases/revoke-prefix/{}/creds/app", leases.mount);
        ctx.put(&path, Value::Null).await?.succeeds()?;
        let gone = || async {
            leases.lookup(&one).await?.is(400)?;
            leases.lookup(&two).await?.is(400).map(drop)
        };
        ctx.eventually(SOON, gone).await?;
        leases.lookup(&beside).await?.is(200)?.has("/data/id", beside.as_str())?;
        Ok(())
    });
    let meaning = "`update` alone does not allow revoking a prefix";
    cases.add("sys/leases/revoke-prefix-needs-a-right", source, meaning, |ctx| async move {
        let leases = ctx.leases("1h", "24h").await?;
        let lease = leases.lease("app").await?;
        let rules = "path \"sys/leases/revoke-prefix/*\" { capabilities = [\"update\"] }";
        let policy = ctx.policy("revoke", rules).await?;
        let app = ctx.as_token(&ctx.token(&[&policy]).await?);
        let path = format!("sys/leases/revoke-prefix/{}/creds/app", leases.mount);
        app.put(&path, Value::Null).await?.is(403)?.error_has("permission denied")?;
        leases.lookup(&lease).await?.is(200)?.has("/data/id", lease.as_str())?;
        Ok(())
    });
    let meaning = "a lease ends when the token that requested it is revoked";
    cases.add("sys/leases/end-with-their-token", source, meaning, |ctx| async move {
        let leases = ctx.leases("1h", "24h").await?;
        let rules = format!("path \"{}/creds/app\" {{ capabilities = [\"read\"] }}", leases.mount);
        let policy = ctx.policy("app", &rules).await?;
        let token = ctx.token(&[&policy]).await?;
        let app = Leases { ctx: ctx.as_token(&token), mount: leases.mount.clone() };
        let lease = app.lease("app").await?;
        leases.lookup(&lease).await?.is(200)?;
        ctx.quietly().post("auth/token/revoke", json!({ "token": token })).await?.succeeds()?;
        let gone = || async { leases.lookup(&lease).await?.is(400).map(drop) };
        ctx.eventually(SOON, gone).await
    });
    let meaning = "a lease ends when its secrets engine is unmounted";
    cases.add("sys/leases/end-with-their-mount", source, meaning, |ctx| async move {
        let leases = ctx.leases("1h", "24h").await?;
        let lease = leases.lease("app").await?;
        ctx.quietly().delete(&format!("sys/mounts/{}", leases.mount)).await?.succeeds()?;
        let gone = || async { leases.lookup(&lease).await?.is(400).map(drop) };
        ctx.eventually(SOON, gone).await
    });
}

/// Revokes a lease, as a preparation, and waits until it is gone.
async fn revoked(leases: &Leases, lease: &str) -> Checked {
    let quiet = leases.ctx.quietly();
    let body = json!({ "lease_id": lease });
    quiet.put("sys/leases/revoke", body.clone()).await?.succeeds()?;
    let gone = || async { quiet.put("sys/leases/lookup", body.clone()).await?.is(400).map(drop) };
    quiet.eventually(SOON, gone).await
}

/// Whether these credentials work. An error that is neither a login nor a refusal proves nothing, so the
/// login is tried again.
async fn works(database: &Database, username: &str, password: &str) -> Checked<bool> {
    let mut unclear = String::new();
    for _ in 0..TRIES {
        match database.log_in(username, password).await {
            Login::Worked => return Ok(true),
            Login::Refused(_) => return Ok(false),
            Login::Unclear(reason) => unclear = reason,
        }
        tokio::time::sleep(TRY_EVERY).await;
    }
    Err(CaseError::broken(unclear))
}
