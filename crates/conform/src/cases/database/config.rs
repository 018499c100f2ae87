//! The connection to the database, and its root credentials.

use super::engine::{CONNECTION, DENIED, Login, NO_LOGIN, READ_ONLY, READ_WRITE, SELECT};
use crate::{Cases, Source};
use serde_json::json;

pub fn register(cases: &mut Cases) {
    let source = Source::Workflow;
    let meaning =
        "a connection can be created, listed and read back with its roles; its password is never returned";
    cases.add("database/config/accepted", source, meaning, |ctx| async move {
        let engine = ctx.database_engine().await?;
        engine.connect(json!({})).await?.succeeds()?;
        let read = ctx.get(&engine.at(&format!("config/{CONNECTION}"))).await?;
        read.is(200)?.has("/data/plugin_name", "postgresql-database-plugin")?;
        read.has("/data/allowed_roles", json!([READ_ONLY, READ_WRITE]))?;
        read.has("/data/connection_details/username", engine.database.server_access().username.as_str())?;
        read.lacks("/data/connection_details/password")?.lacks("/data/password")?;
        ctx.list(&engine.at("config")).await?.is(200)?.lists("/data/keys", CONNECTION)?;
        Ok(())
    });
    let meaning = "a connection with a wrong password is refused and not stored";
    cases.add("database/config/checked-at-once", source, meaning, |ctx| async move {
        let engine = ctx.database_engine().await?;
        let refused = engine.connect(json!({ "password": "wrong" })).await?;
        refused.is(400)?.error_has("error verifying connection")?;
        ctx.get(&engine.at(&format!("config/{CONNECTION}"))).await?.is_one_of(&[400, 404])?;
        Ok(())
    });
    let meaning = "with the documented sslmode=require, a connection to a database without TLS is refused";
    cases.add("database/config/tls-is-not-given-up", source, meaning, |ctx| async move {
        let engine = ctx.database_engine().await?;
        let plain = engine.database.server_access().connection_url.clone();
        let strict = plain.replace("sslmode=disable", "sslmode=require");
        engine.connect(json!({ "connection_url": strict })).await?.is(400)?.error_has("tls")?;
        engine.connect(json!({ "connection_url": plain })).await?.succeeds()?;
        Ok(())
    });
    let meaning = "a connection with an unknown database plugin is refused";
    cases.add("database/config/unknown-plugin-refused", source, meaning, |ctx| async move {
        let engine = ctx.database_engine().await?;
        let refused = engine.connect(json!({ "plugin_name": "no-such-database-plugin" })).await?;
        refused.is_one_of(&[400, 500])?.error_has("plugin")?;
        Ok(())
    });
    let meaning = "after its connection is deleted, a role returns no credentials";
    cases.add("database/config/deleted", source, meaning, |ctx| async move {
        let engine = ctx.workflow_database().await?;
        engine.creds(READ_ONLY).await?.is(200)?;
        ctx.delete(&engine.at(&format!("config/{CONNECTION}"))).await?.succeeds()?;
        engine.creds(READ_ONLY).await?.is_one_of(&[400, 404, 500])?.lacks("/data/password")?;
        // The server needs the connection to drop the credentials that it created.
        engine.quietly().connect(json!({})).await?.succeeds()?;
        Ok(())
    });
    let meaning =
        "after a rotation, the old root password fails and the server still issues working credentials";
    cases.add("database/rotate-root/old-password-is-dead", source, meaning, |ctx| async move {
        let engine = ctx.workflow_database().await?;
        let access = engine.database.server_access().clone();
        let root = |who: &'static str| engine.try_password(who, &access.username, &access.password, SELECT);
        root("root before").await?.has("/login", true)?;
        ctx.post(&engine.at(&format!("rotate-root/{CONNECTION}")), json!({})).await?.succeeds()?;
        root("root afterwards").await?.has("/login", false)?.has("/sqlstate", NO_LOGIN)?;
        let login = Login::parse(engine.creds(READ_ONLY).await?.is(200)?)?;
        engine.run_as("new credentials", &login, SELECT).await?.has("/done", true)?;
        Ok(())
    });
    let meaning = "a token that may only read credentials cannot rotate the root credentials";
    cases.add("database/rotate-root/needs-its-own-right", source, meaning, |ctx| async move {
        let engine = ctx.workflow_database().await?;
        let policy = ctx.read_policy("creds", &engine.at(&format!("creds/{READ_ONLY}"))).await?;
        let reader = engine.through(ctx.as_token(&ctx.token(&[&policy]).await?));
        let rotated = reader.ctx.post(&engine.at(&format!("rotate-root/{CONNECTION}")), json!({})).await?;
        rotated.is(403)?.error_has("permission denied")?;
        let access = engine.database.server_access();
        let root = engine.try_password("root", &access.username, &access.password, SELECT).await?;
        root.has("/login", true)?;
        Ok(())
    });
    let meaning = "the root credentials of an unknown connection cannot be rotated";
    cases.add("database/rotate-root/unknown-connection", source, meaning, |ctx| async move {
        let engine = ctx.database_engine().await?;
        ctx.post(&engine.at("rotate-root/no-such-db"), json!({})).await?.is_one_of(&[400, 404, 500])?;
        Ok(())
    });
    let meaning = "the document's connection and role, used verbatim, return credentials";
    cases.add("database/config/as-voicecore-documents", Source::VoiceCore, meaning, |ctx| async move {
        let engine = ctx.database_engine().await?;
        let access = engine.database.server_access();
        // The document does not set allowed_roles.
        let connection = json!({
            "plugin_name": "postgresql-database-plugin",
            "connection_url": access.connection_url, "username": access.username, "password": access.password,
        });
        ctx.post(&engine.at("config/postgresql"), connection).await?.succeeds()?;
        voicecore_role(&engine).await?;
        engine.creds("voicecore-app").await?.is(200)?.text("/data/username").map(drop)
    });
    let meaning =
        "the document's role grants no privileges: its credentials can log in but cannot read a table";
    cases.add("database/creds/voicecore-role-grants-nothing", Source::VoiceCore, meaning, |ctx| async move {
        let engine = ctx.database_engine().await?;
        let access = engine.database.server_access();
        let connection = json!({
            "plugin_name": "postgresql-database-plugin", "allowed_roles": "voicecore-app",
            "connection_url": access.connection_url, "username": access.username, "password": access.password,
        });
        ctx.quietly().post(&engine.at("config/postgresql"), connection).await?.succeeds()?;
        voicecore_role(&engine).await?;
        let login = Login::parse(engine.creds("voicecore-app").await?.is(200)?)?;
        let tried = engine.run_as("the application", &login, SELECT).await?;
        tried.has("/login", true)?.has("/sqlstate", DENIED)?;
        Ok(())
    });
}

async fn voicecore_role(engine: &super::engine::Engine) -> crate::Checked {
    let role = json!({
        "db_name": "postgresql", "default_ttl": "1h", "max_ttl": "24h",
        "creation_statements": "CREATE ROLE \"{{name}}\" WITH LOGIN PASSWORD '{{password}}' VALID UNTIL '{{expiration}}';",
    });
    engine.ctx.post(&engine.at("roles/voicecore-app"), role).await?.succeeds().map(drop)
}
