//! What a cluster holds: mounts, logins, policies, secrets and so on, as read through its API.
//!
//! An inventory contains no value of a secret. It does contain paths and the text of policies, so it belongs
//! into `private/`; the upgrade report that is made from it can be shared.

use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::collections::BTreeMap;

pub const INVENTORY_VERSION: u32 = 1;

/// The digest of a setting that is null, false, 0 or empty.
pub const NO_VALUE: u32 = 0;

/// Digests are comparable only between inventories that were taken with the same key.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Inventory {
    pub version: u32,
    /// `OpenBao` or `Vault`.
    pub product: String,
    pub server_version: String,
    pub took_ms: f64,
    /// The number of voting nodes, if the cluster says it.
    #[serde(default)]
    pub nodes: Option<u8>,
    /// `None` if the cluster unseals itself.
    #[serde(default)]
    pub key_shares: Option<KeyShares>,
    /// Sorted by namespace, kind and path.
    pub things: Vec<Resource>,
    /// One entry for each mount that contains secrets by path.
    pub secrets: Vec<MountSecrets>,
    pub counts: Vec<Count>,
    /// The settings that the server reports, by path below `/v1/`.
    pub answers: BTreeMap<String, SettingsAnswer>,
    pub not_asked: Vec<NotAsked>,
    #[serde(default)]
    pub unread: NotRead,
}

/// How many unseal keys there are, and how many of them open a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeyShares {
    pub shares: u8,
    pub threshold: u8,
}

/// Something that a cluster contains and that an upgrade can break.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Resource {
    pub kind: ResourceKind,
    /// Empty for the root namespace, otherwise with a slash at its end.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub namespace: String,
    /// Its path or name below the namespace, without slashes at the ends.
    pub path: String,
    /// The type of its plugin, where it has one: `kv`, `postgresql-database-plugin`.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub plugin: String,
    /// The version of the plugin that runs.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub plugin_version: Option<String>,
    /// Settings by name, from a list of settings that are never secret.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub settings: BTreeMap<String, Value>,
    pub state: ThingState,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ResourceKind {
    Namespace,
    Mount,
    Auth,
    Audit,
    /// A plugin that the operators registered. Built-in plugins are not listed.
    Plugin,
    /// A connection of a database engine.
    Connection,
    /// A role of a mount or auth method.
    Role,
    /// A key of a transit engine.
    Key,
    Policy,
    Quota,
}

/// Whether a thing responded when it was queried.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(tag = "state", rename_all = "snake_case")]
pub enum ThingState {
    Works,
    /// The server lists it, but does not contain its plugin.
    WithoutPlugin,
    /// The server lists it, but it does not respond.
    Stuck {
        why: String,
    },
    /// Nothing harmless can be asked of it, or the question failed for a reason of ours.
    Unknown {
        why: String,
    },
}

/// The secrets of one mount, each as a keyed digest of its value.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct MountSecrets {
    /// The namespace and the path of the mount, with a slash at the end.
    pub mount: String,
    /// In the order of their paths below the mount.
    pub digests: Vec<SecretDigest>,
    /// Secrets that were listed but could not be read.
    pub unread: u64,
    /// Only the first secrets were read, because there are more than the limit.
    pub is_cut: bool,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct SecretDigest {
    pub path: String,
    /// `None` if the current version is deleted.
    pub digest: Option<u64>,
}

/// A number of things that are too many to list.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Count {
    /// In plain English: `entities`, `leases of database/`.
    pub what: String,
    /// `None` if it could not be counted.
    pub number: Option<u64>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct SettingsAnswer {
    pub status: u16,
    /// A short keyed digest of each value, by JSON pointer; [`NO_VALUE`] for an empty one.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub fields: BTreeMap<String, u32>,
}

/// Whether a setting or parameter with this name keeps somebody from doing something.
pub fn is_restriction(setting: &str) -> bool {
    const BEGINNINGS: [&str; 9] = [
        "allowed_",
        "bound_",
        "denied_",
        "disallowed_",
        "require",
        "enforce_",
        "permitted_",
        "excluded_",
        "lockout_",
    ];
    const ENDS: [&str; 9] = [
        "_cidrs",
        "_cidr",
        "cidr_list",
        "max_ttl",
        "num_uses",
        "_required",
        "ocsp_enabled",
        "bind_secret_id",
        "no_default_policy",
    ];
    /// Without them less is allowed, not more.
    const PERMITS: [&str; 3] =
        ["allowed_response_headers", "allowed_managed_keys", "allowed_metadata_extensions"];
    let restricts = |name: &str| {
        BEGINNINGS.iter().any(|part| name.starts_with(part)) || ENDS.iter().any(|part| name.ends_with(part))
    };
    setting.split('/').any(|name| restricts(name) && !PERMITS.contains(&name))
}

/// Questions that were left out, because they could change something or are too many.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct NotAsked {
    pub what: String,
    pub count: u64,
    pub why: String,
}

/// Parts of the cluster that were not read to their end. Nothing in them is known to be missing.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct NotRead {
    /// The namespaces whose mounts could not be listed, each with a slash at the end.
    pub namespaces: Vec<String>,
    /// Some requests for settings got no response.
    pub some_settings: bool,
    pub cuts: Vec<CutList>,
}

/// Paths of one form, of which only the first ones were read.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct CutList {
    /// What stands before and after the name in every such path.
    pub before: String,
    pub after: String,
    /// The last name that was read.
    pub last: String,
}

impl NotRead {
    pub fn has_namespace_of(&self, path: &str) -> bool {
        self.namespaces.iter().any(|namespace| path.starts_with(namespace))
    }

    /// Whether nobody requested the setting at this path.
    pub fn has_setting(&self, path: &str) -> bool {
        self.has_namespace_of(path) || self.cuts.iter().any(|cut| cut.is_before(path))
    }
}

impl CutList {
    fn is_before(&self, path: &str) -> bool {
        let name = path.strip_circumfix(&self.before, &self.after);
        name.is_some_and(|name| name > self.last.as_str())
    }
}

impl ResourceKind {
    /// For example `auth method`.
    pub fn words(self) -> &'static str {
        match self {
            ResourceKind::Namespace => "namespace",
            ResourceKind::Mount => "secrets engine",
            ResourceKind::Auth => "auth method",
            ResourceKind::Audit => "audit device",
            ResourceKind::Plugin => "plugin",
            ResourceKind::Connection => "database connection",
            ResourceKind::Role => "role",
            ResourceKind::Key => "key",
            ResourceKind::Policy => "policy",
            ResourceKind::Quota => "quota",
        }
    }
}

impl Resource {
    /// The namespace and the path together.
    pub fn full_path(&self) -> String {
        format!("{}{}", self.namespace, self.path)
    }

    /// Where its settings are read.
    pub fn settings_path(&self) -> String {
        match self.kind {
            ResourceKind::Policy => format!("{}sys/policies/acl/{}", self.namespace, self.path),
            _ => self.full_path(),
        }
    }

    /// The server lists it, but nobody can use it.
    pub fn is_broken(&self) -> bool {
        matches!(self.state, ThingState::WithoutPlugin | ThingState::Stuck { .. })
    }
}

impl Inventory {
    pub fn of_kind(&self, kind: ResourceKind) -> impl Iterator<Item = &Resource> {
        self.things.iter().filter(move |resource| resource.kind == kind)
    }
}
