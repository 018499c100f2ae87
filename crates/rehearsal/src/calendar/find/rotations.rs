//! The dates at which the server replaces a key or a password. That harms only those who keep the old one.

use super::search::Search;
use crate::calendar::habits::Coverage;
use crate::calendar::raw_store;
use crate::calendar::subject::Found;
use crate::calendar::time::{DAY, MINUTE, after, nanoseconds, seconds, timestamp, unix_time};
use crate::replay::read_access_config::Mount;
use crate::replay::request::{Operation, Request};
use jiff::Timestamp;
use serde_json::Value;
use vaultquake_model::EndingCause::Rotation;
use vaultquake_model::EndingKind::{Key, StaticRole};
use vaultquake_model::EndingUsage::{InUse, KeepsVersions, Reissued, ShortLived, Unknown};

pub async fn find(search: &Search<'_>) {
    for mount in search.survey.mounts.values().filter(|mount| !mount.is_auth) {
        match mount.plugin.as_str() {
            "transit" => transit_keys(search, mount).await,
            "identity" => signing_keys(search, mount).await,
            "database" => static_roles(search, mount, "static-roles", "static-creds").await,
            "ldap" | "openldap" => static_roles(search, mount, "static-role", "static-cred").await,
            _ => {}
        }
    }
}

async fn transit_keys(search: &Search<'_>, mount: &Mount) {
    for (name, key) in search.read_all(&format!("{}keys", mount.path)).await {
        search.count(Key);
        let latest = &key["keys"][key["latest_version"].to_string()];
        let created = latest.as_i64().map(unix_time).or(timestamp(&latest["creation_time"]));
        if let Some((created, period)) = created.zip(seconds(&key["auto_rotate_period"])) {
            let path = format!("{}keys/{name}", mount.path);
            search.add(Found::new(Key, &path, (after(created, period), Rotation), KeepsVersions));
        }
    }
}

/// The keys of identity tokens. From its rotation on, a verifier with a copy of the public key refuses new tokens.
async fn signing_keys(search: &Search<'_>, mount: &Mount) {
    let folder = format!("{}oidc/", mount.path);
    let (roles, logged) = (search.read_all(&format!("{folder}role")).await, search.logged_below(&folder));
    let is_fetched = logged.iter().any(|(path, _, used)| {
        *path == "introspect" || path.ends_with(".well-known/keys") && used.succeeded.count > 1
    });
    for name in search.read_all(&format!("{folder}key")).await.keys() {
        search.count(Key);
        if !roles.values().any(|role| role["key"] == *name) {
            continue;
        }
        let (path, key) = (
            format!("{folder}key/{name}"),
            format!("{}oidc_tokens/named_keys/{name}", search.store_folder(mount)),
        );
        let stored = raw_store::read(search.server, &key).await.unwrap_or_default();
        let Some((at, period)) =
            timestamp(&stored["next_rotation"]).zip(nanoseconds(&stored["rotation_period"]))
        else {
            search.unread(&path);
            continue;
        };
        let is_signed = |path: &str| {
            path.strip_prefix("token/")
                .and_then(|role| roles.get(role))
                .is_some_and(|role| role["key"] == *name)
        };
        let signers = logged.iter().filter(|(path, ..)| is_signed(path));
        let clients = Vec::from_iter(signers.filter_map(|(_, client, _)| search.logged_name(*client)));
        let usage = match search.coverage {
            _ if is_fetched => Reissued,
            _ if period <= DAY => ShortLived,
            Coverage::Week(_) if !clients.is_empty() => InUse,
            coverage => coverage.unseen(Timestamp::UNIX_EPOCH).max(Unknown),
        };
        let found = Found::new(Key, &path, (at, Rotation), usage).used_by(clients);
        search.add(found.computed("the verifiers are outside the cluster"));
    }
}

async fn static_roles(search: &Search<'_>, mount: &Mount, roles: &str, credentials: &str) {
    for (name, role) in search.read_all(&format!("{}{roles}", mount.path)).await {
        let path = format!("{}{credentials}/{name}", mount.path);
        let Some(at) = next_rotation(search, &role, &path).await else {
            search.unread(&path);
            continue;
        };
        search.count(StaticRole);
        let is_short = timestamp(&role["last_vault_rotation"])
            .is_some_and(|last| at.duration_since(last) <= DAY + MINUTE);
        let add = |usage, client| {
            let found =
                Found::new(StaticRole, &path, (at, Rotation), if is_short { ShortLived } else { usage });
            search
                .add(found.used_by(search.logged_name(client)).computed("the copy cannot reach the service"));
        };
        let mut readers = search.logged_below(&path);
        readers.retain(|(rest, ..)| rest.is_empty());
        // A client may have read the password before the log begins.
        if readers.is_empty() {
            add(Unknown, None);
        }
        for (_, client, used) in readers {
            add(if used.succeeded.count > 1 { Reissued } else { InUse }, client);
        }
    }
}

async fn next_rotation(search: &Search<'_>, role: &Value, credentials: &str) -> Option<Timestamp> {
    if let Some((last, period)) =
        timestamp(&role["last_vault_rotation"]).zip(seconds(&role["rotation_period"]))
    {
        return Some(after(last, period));
    }
    // The role has a schedule.
    let left_s = search.server.read(credentials).await?["ttl"].as_i64()?;
    let health = search.server.as_root(&Request::bare(Operation::Read, "sys/health")).await?;
    Some(unix_time(health.body["server_time_utc"].as_i64()? + left_s))
}
