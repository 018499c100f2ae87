//! The hosts on which nodes run with the user's own files.

use crate::{ConfigFile, SealToken, Supervisor};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use std::collections::BTreeMap;

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct NodeHosts {
    /// As the scenario lists them. A node without an entry gets a copy of the first one's files.
    pub listed: Vec<NodeHost>,
    /// The index of the host that is initialised. Its node is `n1`, and leads first.
    pub first: usize,
    pub placement: Placement,
}

impl NodeHosts {
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    pub fn are_used(&self) -> bool {
        self.placement == Placement::OnHosts
    }

    /// All nodes share one token.
    pub fn seal_token(&self) -> Option<SealToken> {
        if self.are_used() { self.listed.iter().find_map(|host| host.supervisor.seal_token) } else { None }
    }

    pub fn has_next_config(&self) -> bool {
        self.listed.iter().any(|host| !host.next_config.is_empty())
    }
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct NodeHost {
    /// Its names and addresses, beside those in its files. The first is its host name.
    pub names: Vec<String>,
    pub config: Vec<ConfigFile>,
    /// The node's next start reads these in place of `config`. In an upgrade, only the new version does.
    pub next_config: Vec<ConfigFile>,
    /// Not stored, because it may contain secrets.
    #[serde(default, skip_serializing_if = "crate::is_unstored")]
    pub environment: BTreeMap<String, String>,
    /// Replaces `environment` together with the next files.
    #[serde(default, skip_serializing_if = "crate::is_unstored")]
    pub next_environment: Option<BTreeMap<String, String>>,
    /// The names of the services that lead to it and to its peers.
    pub shared_names: Vec<String>,
    pub supervisor: Supervisor,
    /// Whether its files have guesses, so that their failure says nothing about the real ones.
    pub is_guessed: bool,
}

impl NodeHost {
    /// As an entry of `server.hosts`.
    pub fn to_entry(&self) -> Value {
        let paths =
            |files: &[ConfigFile]| Value::from_iter(files.iter().map(|file| file.path.to_string_lossy()));
        let mut entry = without_defaults(json!({
            "names": self.names,
            "shared_names": self.shared_names,
            "config": paths(&self.config),
            "next_config": paths(&self.next_config),
            "environment": self.environment,
            "supervisor": self.supervisor,
            "guessed": self.is_guessed,
        }));
        if let Some(next) = &self.next_environment {
            entry["next_environment"] = json!(next);
        }
        entry
    }
}

fn without_defaults(value: Value) -> Value {
    let Value::Object(entries) = value else { return value };
    let defaults = [Value::Null, json!(false), json!([]), json!({})];
    let entries = entries.into_iter().map(|(key, value)| (key, without_defaults(value)));
    entries.filter(|(_, value)| !defaults.contains(value)).collect()
}

/// How the user's files are made to run on this machine.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Placement {
    /// Nobody has chosen, so they are rewritten.
    #[default]
    Unset,
    /// They run as they are, on hosts in a sandbox.
    OnHosts,
    /// Their addresses and paths are replaced, for this reason.
    Rewritten(String),
}
