//! The dates at which the server replaces a transit key or a password. That harms only those who keep the old
//! one.

use super::search::Search;
use crate::calendar::habits::has_stopped;
use crate::calendar::subject::Found;
use crate::calendar::time::{DAY, HOUR, MINUTE, after, seconds, timestamp, unix_time};
use crate::replay::read_access_config::Mount;
use crate::replay::request::{Operation, Request};
use jiff::Timestamp;
use serde_json::Value;
use vaultquake_model::EndingKind::{Key, StaticRole};
use vaultquake_model::rehearsal::EndingCause::Rotation;
use vaultquake_model::rehearsal::EndingUsage::{InUse, KeepsVersions, Reissued, ShortLived, Unknown};

pub async fn find(search: &Search<'_>) {
    for mount in search.survey.mounts.values().filter(|mount| !mount.is_auth) {
        match mount.plugin.as_str() {
            "transit" => transit_keys(search, mount).await,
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
            // Two pools that start together do not read again.
            let reads = &used.succeeded;
            let log = &search.history.requests;
            let reads_again = reads.span() > HOUR.min(log.span() / 4) && !has_stopped(reads, log.last);
            add(if reads_again { Reissued } else { InUse }, client);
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
