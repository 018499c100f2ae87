//! Something that a change has touched, as it is on both sides.

use crate::replay::read_access_config::Mount;
use serde_json::Value;

/// Has no `Debug`, because it contains secrets. Each array has the old side first.
pub struct Object {
    pub subject: Subject,
    /// Where the API has it.
    pub path: String,
    pub entries: Vec<String>,
    pub exists: [bool; 2],
    /// As the store has it. What is no JSON is a string in base64, and what cannot be read is null.
    pub stored: [Value; 2],
    /// As the API returns it, if that is safe to request.
    pub returned: [Value; 2],
}

#[derive(Clone)]
pub enum Subject {
    Namespace,
    /// Its path on each side.
    Mount([Option<String>; 2]),
    /// With its namespace.
    Policy(String),
    /// A role of an auth method.
    Role,
    Entity(String),
    Group(String),
    /// Its mount and its name.
    Secret(Mount, String),
    Token,
    Lease,
    /// The path of its role, and whether the role has no other afterwards.
    SecretId(String, bool),
    Quota,
    /// A role or key of a secrets engine, and its name.
    InEngine(Mount, String),
    /// Nothing is known about it, but perhaps its mount.
    Other(Option<Mount>),
    /// What was done, with `%` for its path, and why that concerns no client.
    Harmless(&'static str, &'static str),
}

impl Object {
    pub fn is_added(&self) -> bool {
        self.exists == [false, true]
    }

    pub fn is_removed(&self) -> bool {
        self.exists == [true, false]
    }

    pub fn verb(&self) -> &'static str {
        match self.exists {
            [false, _] => "added",
            [_, false] => "removed",
            _ => "changed",
        }
    }

    /// Whether a request to this path only manages it, as Terraform does with all that it knows.
    pub fn is_managed_at(&self, path: &str) -> bool {
        match self.subject {
            Subject::Role | Subject::Policy(_) | Subject::Entity(_) | Subject::Group(_) => path == self.path,
            Subject::InEngine(..) => path == self.path && !path.contains("/keys/"),
            _ => false,
        }
    }

    /// Whether a request to this path uses it.
    pub fn serves(&self, path: &str) -> bool {
        let below = |mount: &Mount| path.strip_prefix(&mount.path).map(|rest| rest.trim_end_matches('/'));
        match &self.subject {
            Subject::Namespace => path.starts_with(&format!("{}/", self.path.replace("sys/namespaces/", ""))),
            Subject::Mount(paths) => {
                paths.iter().flatten().any(|mount| format!("{path}/").starts_with(mount))
            }
            Subject::Secret(mount, name) if mount.is_versioned => {
                below(mount).and_then(|rest| rest.split_once('/')).is_some_and(|(_, rest)| rest == name)
            }
            Subject::Secret(mount, name) => below(mount) == Some(name),
            Subject::InEngine(mount, name) => {
                below(mount).is_some_and(|rest| rest.split('/').skip(1).any(|part| part == name))
            }
            Subject::Role => {
                let uses = self.path.replace("token/roles/", "token/create/");
                [&self.path, &uses].iter().any(|prefix| format!("{path}/").starts_with(&format!("{prefix}/")))
            }
            Subject::Other(Some(mount)) if mount.plugin == "identity" && path != self.path => {
                match below(mount).and_then(|rest| rest.strip_prefix("oidc/token/")) {
                    Some(role) => ["oidc/config", &format!("oidc/role/{role}")]
                        .iter()
                        .any(|suffix| self.path.ends_with(suffix)),
                    None => false,
                }
            }
            _ => path == self.path,
        }
    }
}
