//! Connects a database engine to its database and creates its roles, as the blueprint's document describes.

use super::engines::seconds;
use super::{BootstrapError, Progress};
use crate::services::Database;
use serde_json::{Value, json};
use std::time::Instant;
use vaultquake_client::Client;
use vaultquake_model::{Blueprint, DatabaseRole, STATIC_ROLE, STATIC_ROTATION, Span};

const CREATE_USER: &str =
    r#"CREATE ROLE "{{name}}" WITH LOGIN PASSWORD '{{password}}' VALID UNTIL '{{expiration}}';"#;

/// Connects the blueprint's database engine, if it has one, to `database`. `lease_ttl` replaces the
/// documented time to live.
pub async fn set_up_database(
    operator: &Client,
    blueprint: &Blueprint,
    prefix: &str,
    database: &Database,
    lease_ttl: Option<Span>,
    progress: &dyn Progress,
) -> Result<(), BootstrapError> {
    let Some((path, engine)) = blueprint.database() else { return Ok(()) };
    let began = Instant::now();
    let mount = format!("{prefix}{path}");
    tracing::info!("connecting the database engine at {mount}/");
    let names: Vec<&str> = engine.roles.iter().map(|role| role.name.as_str()).collect();
    operator.post(&format!("{mount}/config/{}", engine.connection), connection(database, &names)).await?;
    let ttl = lease_ttl.unwrap_or(engine.default_ttl);
    for role in &engine.roles {
        let made = json!({
            "db_name": engine.connection,
            "creation_statements": creation_statements(role),
            "default_ttl": seconds(ttl),
            "max_ttl": seconds(engine.max_ttl),
        });
        operator.post(&format!("{mount}/roles/{}", role.name), made).await?;
    }
    let scaled = if ttl == engine.default_ttl {
        String::new()
    } else {
        format!(" (documented: {})", engine.default_ttl)
    };
    let step = format!("{mount}/ with {} roles, leases of {ttl}{scaled}", names.len());
    progress.step(&step, began.elapsed());
    Ok(())
}

fn connection(database: &Database, names: &[&str]) -> Value {
    let access = database.server_access();
    json!({
        "plugin_name": "postgresql-database-plugin",
        "allowed_roles": names,
        "connection_url": access.connection_url,
        "username": access.username,
        "password": access.password,
        "username_template": username_template(database.mark()),
    })
}

/// Creates a role that the blueprint does not have, in an engine that is mounted.
pub async fn add_database_role(
    operator: &Client,
    database: &Database,
    mount: &str,
    role: &str,
    [ttl, max_ttl]: [Option<Span>; 2],
) -> Result<(), BootstrapError> {
    const CONNECTION: &str = "applications";
    operator.post(&format!("{mount}/config/{CONNECTION}"), connection(database, &["*"])).await?;
    let options = json!({
        "db_name": CONNECTION,
        "creation_statements": CREATE_USER,
        "default_ttl": seconds(ttl.unwrap_or_default()),
        "max_ttl": seconds(max_ttl.unwrap_or_default()),
    });
    operator.post(&format!("{mount}/roles/{role}"), options).await?;
    Ok(())
}

/// Creates a user in the database, and a static role that rotates its password. The engine must be connected.
pub async fn set_up_static_role(
    operator: &Client,
    blueprint: &Blueprint,
    prefix: &str,
    database: &Database,
) -> Result<(), BootstrapError> {
    let Some((path, engine)) = blueprint.database() else { return Ok(()) };
    let created =
        async { database.session().await?.execute(&format!("CREATE ROLE \"{STATIC_ROLE}\" LOGIN")).await };
    created.await.map_err(|error| {
        BootstrapError::Unexpected(format!("cannot create a user in the database: {error}"))
    })?;
    let connection = &engine.connection;
    operator.post(&format!("{prefix}{path}/config/{connection}"), json!({ "allowed_roles": "*" })).await?;
    let role = json!({ "db_name": connection, "username": STATIC_ROLE, "rotation_period": seconds(STATIC_ROTATION) });
    operator.post(&format!("{prefix}{path}/static-roles/{STATIC_ROLE}"), role).await?;
    Ok(())
}

/// The server's own template plus a mark of this run, by which the roles of this run can be recognised in the
/// database.
fn username_template(mark: &str) -> String {
    format!(
        "{{{{ printf \"v-%s-{mark}-%s-%s\" (.DisplayName | truncate 8) (random 20) (unix_time) | truncate \
         63 }}}}"
    )
}

/// The comment lets `lease-expiry` see which role's statements have made a user.
fn creation_statements(role: &DatabaseRole) -> String {
    let comment = format!("COMMENT ON ROLE \"{{{{name}}}}\" IS '{}';", role.name.replace('\'', "''"));
    let granted = role.grants.as_ref().map(|grants| format!(" GRANT {grants} TO \"{{{{name}}}}\";"));
    format!("{CREATE_USER} {comment}{}", granted.unwrap_or_default())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn templates_keep_their_double_braces() {
        let template = username_template("0a1b2c");
        assert!(
            template.starts_with("{{ printf \"v-%s-0a1b2c-%s-%s\"") && template.ends_with("truncate 63 }}")
        );
        let grants = Some("SELECT ON ALL TABLES IN SCHEMA public".to_owned());
        let statements = creation_statements(&DatabaseRole { name: "reader".into(), grants });
        assert!(statements.starts_with("CREATE ROLE \"{{name}}\" WITH LOGIN PASSWORD '{{password}}'"));
        assert!(statements.ends_with("GRANT SELECT ON ALL TABLES IN SCHEMA public TO \"{{name}}\";"));
        assert!(statements.contains("'{{expiration}}'; COMMENT ON ROLE \"{{name}}\" IS 'reader';"));
    }
}
