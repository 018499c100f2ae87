//! Takes digests of a cluster's namespaces, mounts, policies, roles and groups: on the restored copy, and
//! again on the running cluster before its upgrade. It sends only GET, and reads no secret.

use crate::json::texts;
use reqwest::Method;
use serde_json::{Value, json};
use std::time::Duration;
use vaultquake_client::Client;
use vaultquake_cluster::crawl::escaped;
use vaultquake_cluster::machine::Sha256;
use vaultquake_model::error::Result;
use vaultquake_model::rehearsal::{Digests, SettingFingerprints};
use vaultquake_model::{ResourceKind, bail};

const ENGINES: &str = "sys/mounts";
const AUTH_METHODS: &str = "sys/auth";
const POLICIES: &str = "sys/policies/acl";
const NAMESPACES: &str = "sys/namespaces";
const GROUPS: &str = "identity/group/name";
/// Where auth methods keep whatever gives policies to those who log in.
pub(crate) const ROLE_FOLDERS: [&str; 7] =
    ["role", "roles", "users", "groups", "certs", "map/teams", "map/users"];
/// The manual gives these names to the policies of Vaultquake's tokens, which are written after the snapshot.
const OWN_POLICIES: [&str; 2] = ["vaultquake", "vaultquake-ready"];
/// A running cluster gets at most 50 requests a second.
const PAUSE: Duration = Duration::from_millis(20);

/// Finds the lists of the copy, and reads them.
pub async fn take(client: &Client) -> SettingFingerprints {
    let reader = Reader { client, pause: Duration::ZERO };
    let mut found = SettingFingerprints::new();
    let mut namespaces = vec![String::new()];
    while let Some(namespace) = namespaces.pop() {
        let mut lists = [ENGINES, AUTH_METHODS, POLICIES, NAMESPACES, GROUPS].map(str::to_owned).to_vec();
        for table in [ENGINES, AUTH_METHODS] {
            // The loop below notes a table that cannot be read.
            let mounts = reader.get(&format!("{namespace}{table}"), "").await.ok().flatten();
            for (path, mount) in mounts.iter().filter_map(Value::as_object).flatten() {
                lists.extend(role_lists(table, path, mount));
            }
        }
        for list in lists {
            let path = format!("{namespace}{list}");
            let Some(digests) = reader.digests(&path).await.transpose().map(Result::ok) else { continue };
            if list == NAMESPACES {
                namespaces.extend(digests.iter().flatten().map(|(name, _)| format!("{namespace}{name}/")));
            }
            found.insert(path, digests);
        }
    }
    found
}

/// Reads one list of a running cluster. The list of a mount that is gone is empty.
pub async fn take_again(client: &Client, list: &str) -> Result<Digests> {
    Ok(Reader { client, pause: PAUSE }.digests(list).await?.unwrap_or_default())
}

/// The rules of a policy that allows [`take_again`] for these lists, and nothing else.
pub fn policy_rules(settings: &SettingFingerprints) -> String {
    let rule = |list: &String| {
        let (path, capabilities) = match Kind::of(list) {
            Kind::Engine | Kind::AuthMethod => (list.clone(), json!(["read"])),
            // The name of a policy may have slashes. Below a role are its ids.
            Kind::Policy => (format!("{list}/*"), json!(["read", "list"])),
            Kind::Namespace | Kind::Group | Kind::Role => (format!("{list}/+"), json!(["read", "list"])),
        };
        format!("path {} {{ capabilities = {capabilities} }}\n", json!(path))
    };
    settings.keys().map(rule).collect()
}

/// What a list holds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    Engine,
    AuthMethod,
    Policy,
    Namespace,
    Group,
    Role,
}

impl Kind {
    pub fn of(list: &str) -> Self {
        Self::with_namespace(list).0
    }

    /// A role is named by its whole path, so its list stands in the place of the namespace.
    fn with_namespace(list: &str) -> (Self, String) {
        let known = [
            (Self::Engine, ENGINES),
            (Self::AuthMethod, AUTH_METHODS),
            (Self::Policy, POLICIES),
            (Self::Namespace, NAMESPACES),
            (Self::Group, GROUPS),
        ];
        let found = known.into_iter().find_map(|(kind, path)| Some((kind, list.strip_suffix(path)?.into())));
        found.unwrap_or_else(|| (Self::Role, format!("{list}/")))
    }

    /// The fields that count; all of them for a role. The others change without anybody's doing, as the
    /// members of a group do at a login.
    fn fields(self) -> Option<&'static [&'static str]> {
        match self {
            Self::Engine | Self::AuthMethod => Some(&["type", "uuid", "config", "options", "plugin_version"]),
            Self::Policy => Some(&["policy"]),
            Self::Namespace => Some(&["id"]),
            Self::Group => Some(&["policies", "member_group_ids"]),
            Self::Role => None,
        }
    }

    fn digest(self, entry: &Value) -> String {
        let counted =
            self.fields().map(|names| names.iter().map(|name| (*name, entry[name].clone())).collect());
        Sha256::of(canonical(counted.as_ref().unwrap_or(entry)))[..8].to_owned()
    }
}

/// An entry of a list as messages and `--accept` name it, such as `policy team/deploy`.
pub fn name_of(list: &str, entry: &str) -> String {
    let (kind, namespace) = Kind::with_namespace(list);
    let noun = match kind {
        Kind::Engine => ResourceKind::Mount.words(),
        Kind::AuthMethod => ResourceKind::Auth.words(),
        Kind::Policy => "policy",
        Kind::Namespace => "namespace",
        Kind::Group => "group",
        Kind::Role => "role",
    };
    format!("{noun} {namespace}{entry}")
}

/// In a key-value engine, a folder `roles` would hold secrets.
fn role_lists(table: &str, path: &str, mount: &Value) -> Vec<String> {
    let plugin = mount["type"].as_str().unwrap_or_default().trim_start_matches("ns_");
    if table == AUTH_METHODS {
        ROLE_FOLDERS.map(|folder| format!("auth/{path}{folder}")).into()
    } else if plugin.contains("kv")
        || ["generic", "plugin", "cubbyhole", "system", "identity"].contains(&plugin)
    {
        Vec::new()
    } else {
        vec![format!("{path}role"), format!("{path}roles")]
    }
}

/// The same text for values that mean the same. Servers list some sets in any order, and write an unset
/// field as null, as an empty value, or not at all.
fn canonical(value: &Value) -> String {
    let mut parts: Vec<String> = match value {
        Value::Array(items) => items.iter().map(canonical).collect(),
        Value::Object(fields) => {
            let texts = fields.iter().map(|(name, value)| (name, canonical(value)));
            texts
                .filter(|(_, text)| !text.is_empty())
                .map(|(name, text)| format!("{name:?}:{text}"))
                .collect()
        }
        _ if value.is_null() || *value == false || *value == 0 || *value == "" => return String::new(),
        _ => return value.to_string(),
    };
    parts.sort();
    if parts.is_empty() { String::new() } else { format!("({})", parts.join(",")) }
}

struct Reader<'c> {
    client: &'c Client,
    pause: Duration,
}

impl Reader<'_> {
    /// The data at a path: null if nothing is stored there, and `None` if the server has no such path.
    async fn get(&self, path: &str, query: &str) -> Result<Option<Value>> {
        if !self.pause.is_zero() {
            tokio::time::sleep(self.pause).await;
        }
        let target = escaped(path).ok_or("a name cannot be part of a URL")? + query;
        let mut response = self.client.call(Method::GET, &target, None).await?;
        let has_errors = texts(&response.body["errors"]).next().is_some();
        match response.status {
            200 | 204 => Ok(Some(response.body["data"].take())),
            404 if !has_errors => Ok(Some(Value::Null)),
            404 | 405 => Ok(None),
            403 => bail!("the token was refused"),
            status => bail!("the response had the status {status}"),
        }
    }

    /// `None` if the server has no such list.
    async fn digests(&self, list: &str) -> Result<Option<Digests>> {
        let kind = Kind::of(list);
        let is_table = matches!(kind, Kind::Engine | Kind::AuthMethod);
        let Some(data) = self.get(list, if is_table { "" } else { "?list=true" }).await? else {
            return Ok(None);
        };
        let mut digests = Digests::new();
        if is_table {
            let mounts = data.as_object().into_iter().flatten();
            digests
                .extend(mounts.map(|(path, mount)| (path.trim_end_matches('/').into(), kind.digest(mount))));
        }
        for name in texts(&data["keys"]).map(|name| name.trim_end_matches('/')) {
            if kind == Kind::Policy && OWN_POLICIES.contains(&name) {
                continue;
            }
            if let Some(entry) = self.get(&format!("{list}/{name}"), "").await? {
                digests.insert(name.to_owned(), kind.digest(&entry));
            }
        }
        Ok(Some(digests))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_digest_changes_with_the_meaning_and_not_with_the_form() {
        let role = Kind::Role.digest(&json!({ "policies": ["a", "b"], "ttl": 60 }));
        assert_eq!(role, Kind::Role.digest(&json!({ "ttl": 60, "policies": ["b", "a"], "cidrs": [] })));
        assert_ne!(role, Kind::Role.digest(&json!({ "policies": ["a"], "ttl": 60 })));
        assert_ne!(role, Kind::Role.digest(&json!({ "policies": ["a", "b"], "ttl": 0 })));
        let group = |members, policy| {
            Kind::Group.digest(&json!({ "member_entity_ids": members, "policies": [policy] }))
        };
        assert_eq!(group(json!([]), "a"), group(json!(["ann"]), "a"));
        assert_ne!(group(json!([]), "a"), group(json!([]), "b"));
    }

    #[test]
    fn no_rule_reaches_into_a_key_value_engine() {
        let lists = |plugin: &str| role_lists(ENGINES, "team/", &json!({ "type": plugin }));
        assert!(["kv", "generic", "ns_cubbyhole"].into_iter().all(|plugin| lists(plugin).is_empty()));
        assert_eq!(lists("pki"), ["team/role", "team/roles"]);
    }
}
