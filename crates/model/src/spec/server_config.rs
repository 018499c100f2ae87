//! The user's server configuration as nodes get it. It is stored in `run.json`, so it holds only options that
//! are known to be harmless, and of all others only the names.

use crate::{SealKind, Storage};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::fmt;
use std::path::PathBuf;

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct ServerConfig {
    /// The files and folders that it was read from, as absolute paths.
    pub paths: Vec<PathBuf>,
    /// With exactly one `storage` and one `listener`.
    pub options: Vec<ConfigOption>,
    pub changes: Vec<ConfigChange>,
    /// The type of its seal, for which a stand-in runs; `None` for a Shamir seal.
    pub seal: Option<String>,
    /// Whether it declares a plugin that can provide a seal.
    pub has_seal_plugin: bool,
    /// Its storage in words, if the nodes run on another one.
    pub untested_storage: Option<String>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ConfigOption {
    pub name: String,
    pub value: ConfigValue,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ConfigValue {
    /// A string, a number, a boolean, or a list of them.
    Plain(Value),
    Block {
        labels: Vec<String>,
        options: Vec<ConfigOption>,
    },
    /// An address or a path, of which each node gets its own.
    OfNode,
}

/// One difference between the user's configuration and that of the nodes.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ConfigChange {
    pub kind: ConfigChangeKind,
    /// With the stanzas around it, such as `listener.address`.
    pub option: String,
    pub why: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ConfigChangeKind {
    Replaced,
    Added,
    LeftOut,
    /// A setting of the scenario gave way to the configuration.
    Overruled,
}

impl fmt::Display for ConfigChangeKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Replaced => "replaced",
            Self::Added => "added",
            Self::LeftOut => "left out and not tested",
            Self::Overruled => "not taken from the scenario",
        })
    }
}

impl ConfigOption {
    pub fn plain(name: &str, value: impl Into<Value>) -> Self {
        Self { name: name.to_owned(), value: ConfigValue::Plain(value.into()) }
    }

    pub fn block(name: &str, labels: Vec<String>, options: Vec<ConfigOption>) -> Self {
        Self { name: name.to_owned(), value: ConfigValue::Block { labels, options } }
    }

    pub fn is(&self, name: &str) -> bool {
        self.name.eq_ignore_ascii_case(name)
    }

    /// The options of a block; empty for any other value.
    pub fn options(&self) -> &[ConfigOption] {
        match &self.value {
            ConfigValue::Block { options, .. } => options,
            ConfigValue::Plain(_) | ConfigValue::OfNode => &[],
        }
    }
}

impl ServerConfig {
    /// The stand-in for its seal. A transit seal works with every version and needs no other program.
    pub fn seal_kind(&self) -> SealKind {
        match self.seal.as_deref() {
            None => SealKind::Shamir,
            Some("static") => SealKind::Static,
            Some(_) => SealKind::Transit,
        }
    }

    /// The type of its seal if `running` stands in for it, and otherwise that of `running`.
    pub fn name_of_seal(&self, running: SealKind) -> &str {
        match &self.seal {
            Some(name) if running == self.seal_kind() => name,
            _ => running.name(),
        }
    }

    /// The storage on which nodes run.
    pub fn storage(&self) -> Storage {
        let named = self.options.iter().find_map(|option| match &option.value {
            ConfigValue::Block { labels, .. } if option.is("storage") => Storage::from_name(labels.first()?),
            _ => None,
        });
        named.unwrap_or_default()
    }

    /// The options of the stanza with this name.
    pub fn stanza(&self, name: &str) -> &[ConfigOption] {
        self.options.iter().find(|option| option.is(name)).map(ConfigOption::options).unwrap_or_default()
    }

    /// Hosts ignore the call that locks memory, but other nodes would fail at it.
    pub fn disable_mlock(&mut self) {
        let wanted = ConfigOption::plain("disable_mlock", true);
        if !self.options.contains(&wanted) {
            self.note(ConfigChangeKind::Replaced, &wanted.name, "many nodes share this machine's memory");
            self.options.retain(|option| !option.is(&wanted.name));
            self.options.push(wanted);
        }
    }

    pub fn note(&mut self, kind: ConfigChangeKind, option: impl Into<String>, reason: impl Into<String>) {
        let change = ConfigChange { kind, option: option.into(), why: reason.into() };
        if !self.changes.contains(&change) {
            self.changes.push(change);
        }
    }

    /// The changes, with one entry for all options that have the same reason.
    pub fn changes_by_reason(&self) -> Vec<ConfigChange> {
        let mut grouped: Vec<ConfigChange> = Vec::new();
        for change in &self.changes {
            match grouped.iter_mut().find(|group| (group.kind, &group.why) == (change.kind, &change.why)) {
                Some(group) => group.option += &format!(", {}", change.option),
                None => grouped.push(change.clone()),
            }
        }
        grouped.sort_by_key(|change| change.kind);
        grouped
    }
}
