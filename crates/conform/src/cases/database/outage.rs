//! Outages of the database. Each case stops a PostgreSQL of its own.

use super::engine::{CONNECTION, Engine, INSERT, Login, READ_ONLY, READ_WRITE, SELECT};
use crate::predicates::now_s;
use crate::{CaseContext, CaseError, Cases, Checked, Source};
use serde_json::json;
use std::sync::Arc;
use std::time::Duration;
use vaultquake_cluster::services::Database;

/// The server first retries a failed revocation after 10 s.
const RETRIED_WITHIN: Duration = Duration::from_secs(40);
/// Time for the server to notice that the database is back.
const WORKS_WITHIN: Duration = Duration::from_secs(10);

/// A database engine and its PostgreSQL, which no other case uses.
async fn engine(ctx: &CaseContext) -> Checked<(Engine, Arc<Database>)> {
    let postgres = ctx.own_database().await?;
    let database = Arc::new(postgres.scratch().await.map_err(CaseError::broken)?);
    let path = ctx.mount("database", "database", json!({})).await?;
    let engine = Engine { ctx: ctx.clone(), path, database };
    let quiet = engine.quietly();
    quiet.connect(json!({})).await?.succeeds()?;
    quiet.role(READ_ONLY, "SELECT", json!({})).await?.succeeds()?;
    quiet.role(READ_WRITE, "SELECT, INSERT, UPDATE, DELETE", json!({})).await?.succeeds()?;
    Ok((engine, postgres))
}

pub fn register(cases: &mut Cases) {
    let source = Source::Workflow;
    let meaning =
        "credential requests fail without a lease while the database is down, and need no new setup later";
    cases.add("database/away/no-credentials", source, meaning, |ctx| async move {
        let (engine, postgres) = engine(&ctx).await?;
        postgres.kill().await.map_err(CaseError::broken)?;
        let refused = engine.creds(READ_ONLY).await?;
        refused.is_one_of(&[400, 500])?.error_has("connect")?.lacks("/data/password")?;
        engine.leases(READ_ONLY).await?.is(404)?;
        postgres.bring_back().await.map_err(CaseError::broken)?;
        ctx.eventually(WORKS_WITHIN, || async {
            let login = Login::parse(engine.creds(READ_ONLY).await?.is(200)?)?;
            engine.run_as("once it is back", &login, SELECT).await?.has("/done", true)?;
            Ok(())
        })
        .await
    });
    let meaning = "while the database is down, configuring a connection to it fails with a clear error";
    cases.add("database/away/connection-refused", source, meaning, |ctx| async move {
        let (engine, postgres) = engine(&ctx).await?;
        postgres.stop().await.map_err(CaseError::broken)?;
        let refused = engine.connect(json!({})).await?;
        refused.is(400)?.error_has("error verifying connection")?;
        let rotated = ctx.post(&engine.at(&format!("rotate-root/{CONNECTION}")), json!({})).await?;
        rotated.is_one_of(&[400, 500])?;
        postgres.bring_back().await.map_err(CaseError::broken)?;
        let access = engine.database.server_access();
        let root =
            engine.try_password("root with the old password", &access.username, &access.password, SELECT);
        root.await?.has("/login", true)?;
        Ok(())
    });
    let meaning =
        "while the database is down, renewing a lease fails; once it is back, the lease can be renewed";
    cases.add("database/away/renewal-fails-and-the-lease-stays", source, meaning, |ctx| async move {
        let (engine, postgres) = engine(&ctx).await?;
        let login = engine.quiet_login(READ_WRITE).await?;
        postgres.kill().await.map_err(CaseError::broken)?;
        engine.renew(&login, 7200).await?.is_one_of(&[400, 500])?.lacks("/lease_duration")?;
        postgres.bring_back().await.map_err(CaseError::broken)?;
        ctx.eventually(WORKS_WITHIN, || async {
            engine.renew(&login, 7200).await?.is(200)?.has("/lease_duration", 7200).map(drop)
        })
        .await?;
        engine.run_as("after the renewal", &login, INSERT).await?.has("/done", true)?;
        Ok(())
    });
    let meaning = "the documented revocation fails while the database is down, and succeeds once it is back";
    cases.add("database/away/failed-revocation-is-told", source, meaning, |ctx| async move {
        let (engine, postgres) = engine(&ctx).await?;
        let login = engine.quiet_login(READ_WRITE).await?;
        postgres.kill().await.map_err(CaseError::broken)?;
        engine.revoke(&login).await?.is_one_of(&[400, 500])?.error_has("failed to revoke")?;
        postgres.bring_back().await.map_err(CaseError::broken)?;
        ctx.eventually(WORKS_WITHIN, || async { engine.revoke(&login).await?.succeeds().map(drop) }).await?;
        engine.is_gone(&login, WORKS_WITHIN).await
    });
    let meaning = "credentials revoked asynchronously while the database is down are dropped once it is back";
    cases.add("database/away/revocation-is-retried", source, meaning, |ctx| async move {
        let (engine, postgres) = engine(&ctx).await?;
        let login = engine.quiet_login(READ_WRITE).await?;
        postgres.kill().await.map_err(CaseError::broken)?;
        let body = json!({ "lease_id": login.lease_id, "sync": false });
        ctx.post("sys/leases/revoke", body).await?.succeeds()?;
        // When a later request for the database has failed, the first attempt to revoke has failed too.
        engine.quietly().creds(READ_ONLY).await?.is_one_of(&[400, 500])?;
        postgres.bring_back().await.map_err(CaseError::broken)?;
        engine.is_gone(&login, RETRIED_WITHIN).await
    });
    let meaning =
        "credentials that expire while the database is down are dropped once it is back (1 h, tested at 1 s)";
    cases.add("database/away/expiry-is-caught-up", source, meaning, |ctx| async move {
        let (engine, postgres) = engine(&ctx).await?;
        let more = json!({ "default_ttl": "1s", "max_ttl": "24h" });
        engine.quietly().role(READ_WRITE, "SELECT", more).await?.succeeds()?;
        let login = engine.quiet_login(READ_WRITE).await?;
        postgres.kill().await.map_err(CaseError::broken)?;
        let over = now_s() + 1.2;
        ctx.quietly()
            .eventually(RETRIED_WITHIN, || async {
                let late = json!({ "late": now_s() > over });
                ctx.quietly().seen("the clock", late).has("/late", true).map(drop)
            })
            .await?;
        postgres.bring_back().await.map_err(CaseError::broken)?;
        engine.is_gone(&login, RETRIED_WITHIN).await
    });
}
