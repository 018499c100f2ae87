//! Credentials, tested with real logins.

use super::engine::{DENIED, INSERT, Login, NO_LOGIN, READ_ONLY, READ_WRITE, SELECT};
use crate::predicates::{near, now_s};
use crate::{Cases, Source};
use serde_json::json;

pub fn register(cases: &mut Cases) {
    let source = Source::Workflow;
    let meaning = "credentials can log in, and have a renewable lease of one hour";
    cases.add("database/creds/log-in", source, meaning, |ctx| async move {
        let engine = ctx.workflow_database().await?;
        let creds = engine.creds(READ_WRITE).await?;
        creds.is(200)?.has("/lease_duration", 3600)?.has("/renewable", true)?;
        let begin = engine.at(&format!("creds/{READ_WRITE}/"));
        creds.that("/lease_id", "is below the role's path", |id| {
            id.as_str().is_some_and(|id| id.len() > begin.len() && id.starts_with(&begin))
        })?;
        let login = Login::parse(&creds)?;
        engine.run_as("the holder", &login, SELECT).await?.has("/done", true)?;
        let wrong = engine.try_password("a wrong password", &login.username, "wrong", SELECT).await?;
        wrong.has("/login", false)?.has("/sqlstate", NO_LOGIN)?;
        Ok(())
    });
    let meaning =
        "credentials of the read-only role can read, but not insert, update, delete or create a table";
    cases.add("database/creds/read-only-cannot-write", source, meaning, |ctx| async move {
        let engine = ctx.workflow_database().await?;
        let login = Login::parse(engine.creds(READ_ONLY).await?.is(200)?)?;
        engine.run_as("read-only", &login, SELECT).await?.has("/done", true)?;
        for sql in
            [INSERT, "UPDATE orders SET item = 'x'", "DELETE FROM orders", "CREATE TABLE mine (id int)"]
        {
            engine.run_as("read-only", &login, sql).await?.has("/login", true)?.has("/sqlstate", DENIED)?;
        }
        Ok(())
    });
    let meaning =
        "credentials of the read-write role can read, insert, update and delete, but not drop the table";
    cases.add("database/creds/read-write-can-write", source, meaning, |ctx| async move {
        let engine = ctx.workflow_database().await?;
        let login = Login::parse(engine.creds(READ_WRITE).await?.is(200)?)?;
        for sql in [SELECT, INSERT, "UPDATE orders SET item = 'x'", "DELETE FROM orders"] {
            engine.run_as("read-write", &login, sql).await?.has("/done", true)?;
        }
        engine.run_as("read-write", &login, "DROP TABLE orders").await?.has("/sqlstate", DENIED)?;
        Ok(())
    });
    let meaning = "each request returns a separate user and password, and both users work at the same time";
    cases.add("database/creds/each-has-its-own", source, meaning, |ctx| async move {
        let engine = ctx.workflow_database().await?;
        let first = Login::parse(engine.creds(READ_ONLY).await?.is(200)?)?;
        let second = Login::parse(engine.creds(READ_ONLY).await?.is(200)?)?;
        let different = json!({
            "users": first.username != second.username, "passwords": first.password != second.password,
        });
        let different = ctx.seen("differences between two responses", different);
        different.has("/users", true)?.has("/passwords", true)?;
        engine.run_as("the first", &first, SELECT).await?.has("/done", true)?;
        engine.run_as("the second", &second, SELECT).await?.has("/done", true)?;
        let crossed = engine.try_password(
            "the first user with the second password",
            &first.username,
            &second.password,
            SELECT,
        );
        crossed.await?.has("/login", false)?;
        Ok(())
    });
    let meaning =
        "the database expires the credentials together with their lease: VALID UNTIL is one hour ahead";
    cases.add("database/creds/valid-until", source, meaning, |ctx| async move {
        let engine = ctx.workflow_database().await?;
        let login = engine.quiet_login(READ_ONLY).await?;
        let expected = now_s() + 3600.0;
        let role = engine.in_database(&login).await?;
        role.has("/role", "there")?.that("/valid_until_s", "is in an hour", near(expected, 60.0))?;
        Ok(())
    });
    let meaning =
        "a user name contains the kind of token and the full role name, as in the document's example";
    cases.add("database/creds/username-as-shown", source, meaning, |ctx| async move {
        let engine = ctx.workflow_database().await?;
        let policy = ctx.read_policy("creds", &engine.at("creds/*")).await?;
        let app = engine.through(ctx.as_token(&ctx.token(&[&policy]).await?));
        let creds = app.creds(READ_WRITE).await?;
        creds.is(200)?.that("/data/username", "begins with v-token-workflow-readwrite-", |name| {
            name.as_str().is_some_and(|name| name.starts_with("v-token-workflow-readwrite-"))
        })?;
        Ok(())
    });
    let meaning = "a password begins with A1a-, as in the document's example";
    cases.add("database/creds/password-as-shown", source, meaning, |ctx| async move {
        let engine = ctx.workflow_database().await?;
        let login = engine.quiet_login(READ_WRITE).await?;
        let seen = json!({ "begins_with_A1a": login.password.starts_with("A1a-") });
        ctx.seen("the form of the password", seen).has("/begins_with_A1a", true)?;
        Ok(())
    });
    let meaning =
        "a password has 20 characters, including uppercase and lowercase letters, digits and a dash";
    cases.add("database/creds/password-is-strong", source, meaning, |ctx| async move {
        let engine = ctx.workflow_database().await?;
        let password = engine.quiet_login(READ_WRITE).await?.password;
        let any = |kind: fn(char) -> bool| password.chars().any(kind);
        let form = json!({
            "length": password.chars().count(), "capital": any(|c| c.is_ascii_uppercase()),
            "small": any(|c| c.is_ascii_lowercase()), "digit": any(|c| c.is_ascii_digit()),
            "dash": any(|c| c == '-'),
        });
        let form = ctx.seen("the form of the password", form);
        form.has("/length", 20)?.has("/capital", true)?.has("/small", true)?;
        form.has("/digit", true)?.has("/dash", true)?;
        Ok(())
    });
    let meaning =
        "a token for one role's credentials cannot read another role's credentials or change a role";
    cases.add("database/policy/one-role-only", source, meaning, |ctx| async move {
        let engine = ctx.workflow_database().await?;
        let policy = ctx.read_policy("ci", &engine.at(&format!("creds/{READ_ONLY}"))).await?;
        let ci = engine.through(ctx.as_token(&ctx.token(&[&policy]).await?));
        let login = Login::parse(ci.creds(READ_ONLY).await?.is(200)?)?;
        engine.run_as("the pipeline", &login, INSERT).await?.has("/sqlstate", DENIED)?;
        ci.creds(READ_WRITE).await?.is(403)?.error_has("permission denied")?.lacks("/data/password")?;
        ci.role(READ_ONLY, "ALL", json!({})).await?.is(403)?;
        Ok(())
    });
}
