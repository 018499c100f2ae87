//! PostgreSQL as storage, with high availability: of two servers, one is active.

use crate::{
    CaseContext, CaseError, Cases, Checked, InitialisedServer, Source, SpareConfig, StandaloneServer, Storage,
};
use rustix::process::Signal;
use serde_json::json;
use std::time::Duration;
use vaultquake_cluster::services::tables_of_vault;

const SOON: Duration = Duration::from_secs(30);

pub fn register(cases: &mut Cases) {
    let source = Source::Workflow;
    let meaning =
        "a server with `storage \"postgresql\"` and `ha_enabled = true` unseals and reports its storage type";
    cases.add("storage/postgresql/opens", source, meaning, |ctx| async move {
        let (keyed, root) = active(&ctx, &stanza(&ctx, None).await?).await?;
        let status = keyed.lab.get("sys/seal-status").await?;
        status.has("/storage_type", "postgresql")?.has("/sealed", false)?;
        root.get("sys/leader").await?.is(200)?.has("/ha_enabled", true)?.has("/is_self", true)?;
        Ok(())
    });
    let meaning = "of two servers that share a database, one is active and the other a standby";
    cases.add("storage/postgresql/one-active-one-standby", source, meaning, |ctx| async move {
        let (keyed, root, second) = pair(&ctx).await?;
        keyed.lab.get("sys/health").await?.is(200)?.has("/standby", false)?;
        let standby = ctx.of(&second);
        standby.get("sys/health").await?.has("/standby", true)?.has("/sealed", false)?;
        root.get("sys/leader").await?.has("/is_self", true)?;
        Ok(())
    });
    let meaning = "the standby names the active server's address";
    cases.add("storage/postgresql/standby-knows-the-active-one", source, meaning, |ctx| async move {
        let (keyed, _root, second) = pair(&ctx).await?;
        let leader = ctx.of(&second).get("sys/leader").await?;
        leader.is(200)?.has("/leader_address", keyed.spare.endpoint.url.as_str())?;
        Ok(())
    });
    let meaning = "data written through the active server can be read through the standby";
    cases.add("storage/postgresql/standby-serves", source, meaning, |ctx| async move {
        let stanza = stanza(&ctx, None).await?;
        let (keyed, root) = active(&ctx, &stanza).await?;
        // The mount comes first, because a standby that has just started may miss a new one. It has version
        // 1, because a standby that sees a new version 2 mount too early waits for its upgrade forever.
        let kv = root.mount("plain", "kv", json!({ "options": { "version": "1" } })).await?;
        let second = standby_of(&ctx, &keyed, stanza).await?;
        root.quietly().post(&format!("{kv}/a"), json!({ "color": "red" })).await?.succeeds()?;
        let standby = ctx.of(&second).as_token(&keyed.root_token);
        let read = || async {
            let read = standby.get(&format!("{kv}/a")).await?;
            read.is(200)?.has("/data/color", "red").map(drop)
        };
        standby.eventually(SOON, read).await
    });
    let meaning = "when the active server stops, the standby becomes active and has the written data";
    cases.add("storage/postgresql/standby-takes-over", source, meaning, |ctx| async move {
        let (keyed, root, second) = pair(&ctx).await?;
        let kv = root.kv2().await?;
        kv.quiet_put("a", json!({ "color": "red" })).await?;
        keyed.spare.signal(Signal::TERM)?;
        let standby = ctx.of(&second).as_token(&keyed.root_token);
        let active = || async { standby.get("sys/health").await?.is(200)?.has("/standby", false).map(drop) };
        standby.eventually(SOON, active).await?;
        kv.by(&standby).wait_for("a", "color", "red", SOON).await
    });
    let meaning = "written data is still there after the only server was stopped, restarted and unsealed";
    cases.add("storage/postgresql/survives-a-restart", source, meaning, |ctx| async move {
        let (keyed, root) = active(&ctx, &stanza(&ctx, None).await?).await?;
        let kv = root.kv2().await?;
        kv.quiet_put("a", json!({ "color": "red" })).await?;
        keyed.spare.signal(Signal::TERM)?;
        let gone = || async {
            let refused = ctx.quietly().of(&keyed.spare).get("sys/health").await.is_err();
            ctx.quietly().seen("server", json!({ "gone": refused })).has("/gone", true).map(drop)
        };
        ctx.quietly().eventually(SOON, gone).await?;
        keyed.spare.start().await.map_err(CaseError::Broken)?;
        keyed.open().await?;
        kv.get("a").await?.is(200)?.has("/data/data/color", "red")?;
        Ok(())
    });
    let meaning = "a server with a wrong database password does not start, and reports why";
    cases.add("storage/postgresql/wrong-password-refused", source, meaning, |ctx| async move {
        let config = SpareConfig::new(Storage::Stanza(stanza(&ctx, Some("wrong")).await?));
        let server = ctx.prepare_spare(config)?;
        let started = server.start().await.is_ok();
        let reason = server.said().contains("password authentication failed");
        let seen = ctx.seen("server start", json!({ "starts": started, "names_password": reason }));
        seen.has("/starts", false)?.has("/names_password", true)?;
        Ok(())
    });
    let meaning =
        "the backup script can save a raft snapshot of the documented server, whose storage is PostgreSQL";
    cases.add("storage/postgresql/raft-snapshot", source, meaning, |ctx| async move {
        let (_keyed, root) = active(&ctx, &stanza(&ctx, None).await?).await?;
        root.download("sys/storage/raft/snapshot").await?.0.is(200)?;
        Ok(())
    });
}

/// The document's configuration, with separate tables for this case in the shared database.
async fn stanza(ctx: &CaseContext, password: Option<&str>) -> Checked<String> {
    let database = ctx.database().await?;
    let access = database.server_access();
    let url = access
        .connection_url
        .replace("{{username}}", &access.username)
        .replace("{{password}}", password.unwrap_or(&access.password));
    let table = ctx.name("kv").replace('-', "_");
    if ctx.is_vault() {
        // With Vault, the operator must create the tables, as its document says. OpenBao creates them itself.
        let session = database.session().await.map_err(CaseError::broken)?;
        let tables = tables_of_vault(&table, &format!("{table}_ha"), &access.username);
        session.execute(&tables).await.map_err(CaseError::broken)?;
    }
    Ok(format!(
        "storage \"postgresql\" {{\n  connection_url = {url:?}\n  ha_enabled = true\n  table = \
         \"{table}\"\n  ha_table = \"{table}_ha\"\n  max_parallel = 4\n}}"
    ))
}

async fn active(ctx: &CaseContext, stanza: &str) -> Checked<(InitialisedServer, CaseContext)> {
    let server = ctx.spare_if_known(SpareConfig::new(Storage::Stanza(stanza.to_owned()))).await?;
    let keyed = ctx.keyed(&server, 1, 1).await?;
    let root = keyed.open().await?;
    Ok((keyed, root))
}

async fn pair(ctx: &CaseContext) -> Checked<(InitialisedServer, CaseContext, StandaloneServer)> {
    let stanza = stanza(ctx, None).await?;
    let (keyed, root) = active(ctx, &stanza).await?;
    let second = standby_of(ctx, &keyed, stanza).await?;
    Ok((keyed, root, second))
}

async fn standby_of(
    ctx: &CaseContext,
    keyed: &InitialisedServer,
    stanza: String,
) -> Checked<StandaloneServer> {
    let second = ctx.spare(SpareConfig::new(Storage::Stanza(stanza))).await?;
    let quiet = ctx.of(&second).quietly();
    quiet.put("sys/unseal", json!({ "key": keyed.keys[0] })).await?.is(200)?;
    quiet.wait_for_status("sys/health", 429, SOON).await?;
    Ok(second)
}
