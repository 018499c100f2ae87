//! The dates of certificates and JWTs with which mounts reach other services, such as `token_reviewer_jwt`.

use super::search::{Search, usage_in_bundle};
use crate::calendar::raw_store;
use crate::calendar::subject::Found;
use crate::calendar::time::unix_time;
use base64::prelude::{BASE64_URL_SAFE_NO_PAD, Engine};
use jiff::Timestamp;
use serde_json::Value;
use vaultquake_model::EndingKind;
use vaultquake_model::rehearsal::EndingCause;
use vaultquake_model::rehearsal::EndingUsage::Configured;

/// Reads the store, because the API hides credentials.
pub async fn find(search: &Search<'_>) {
    for mount in
        search.mounts(&["consul", "database", "jwt", "kubernetes", "ldap", "nomad", "oidc", "openldap"])
    {
        let folder = search.store_folder(mount);
        let below = raw_store::keys_below(search.server, format!("{folder}config/")).await;
        for key in search.or_unread(below, &mount.path).into_iter().chain([format!("{folder}config")]) {
            let path = format!("{}{}", mount.path, &key[folder.len()..]);
            find_in(search, &path, &search.or_unread(raw_store::read(search.server, &key).await, &path));
        }
    }
}

fn find_in(search: &Search, config: &str, settings: &Value) {
    settings.as_array().into_iter().flatten().for_each(|item| find_in(search, config, item));
    for (name, value) in settings.as_object().into_iter().flatten() {
        // The store has another name for it than the API.
        let is_renamed = name == "ca_cert" && settings.get("token_reviewer_jwt").is_some();
        let name = if is_renamed { "kubernetes_ca_cert" } else { name };
        let path = format!("{config}#{name}");
        let add = |end, usage| {
            let found = Found::new(EndingKind::Setting, &path, end, usage);
            search.add_counted(found.computed("the copy cannot reach the service"));
        };
        match value.as_str() {
            Some(text) if text.contains("-----BEGIN CERTIFICATE-----") => {
                let bundle = search.certificates(value, &path);
                bundle.iter().for_each(|it| add(it.end(&[]), usage_in_bundle(it, &bundle, Configured)));
            }
            Some(text) => jwt_expiry(text).into_iter().for_each(|at| add((at, EndingCause::Ttl), Configured)),
            None => find_in(search, config, value),
        }
    }
}

fn jwt_expiry(text: &str) -> Option<Timestamp> {
    let claims = BASE64_URL_SAFE_NO_PAD.decode(text.strip_prefix("ey")?.split('.').nth(1)?).ok()?;
    serde_json::from_slice::<Value>(&claims).ok()?["exp"].as_i64().map(unix_time)
}
