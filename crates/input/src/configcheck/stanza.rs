//! The stanzas that a release reads, each with its place and its section of the option table.

use crate::configcheck::checked::ConfigLocation;
use crate::configcheck::options::Section;
use crate::configcheck::release::Release;
use crate::configcheck::surroundings::Surroundings;
use crate::{Attribute, Block, ConfigFile, Hcl};

pub struct Config<'c> {
    pub release: &'c Release,
    pub surroundings: Surroundings,
    /// Every block that the server reads, with the top level of each file, in the order of the text.
    pub stanzas: Vec<Stanza<'c>>,
}

#[derive(Clone)]
pub struct Stanza<'c> {
    /// Such as `storage`, also if it is written as `backend`. Empty for the top level.
    pub name: &'static str,
    kind: Option<String>,
    pub labels: Vec<&'c str>,
    pub section: Section,
    pub at: ConfigLocation<'c>,
    pub body: &'c Hcl,
    /// The attribute whose key is its last label.
    pub(crate) label: Option<&'c Attribute>,
}

/// An option with its value.
#[derive(Clone, Copy)]
pub struct Setting<'c> {
    pub at: ConfigLocation<'c>,
    pub key: &'c str,
    pub value: &'c Hcl,
    pub(crate) written: &'c Attribute,
}

impl<'c> Config<'c> {
    pub fn new(files: &'c [ConfigFile], release: &'c Release, surroundings: Surroundings) -> Self {
        let mut config = Self { release, surroundings, stanzas: Vec::new() };
        for ConfigFile { path, hcl } in files {
            let at = ConfigLocation { path, line: 1 };
            config.add(Stanza {
                name: "",
                kind: None,
                labels: Vec::new(),
                section: Section::Top,
                at,
                body: hcl,
                label: None,
            });
        }
        config
    }

    fn add(&mut self, parent: Stanza<'c>) {
        self.stanzas.push(parent.clone());
        for entry in parent.body.entries() {
            let (name, section) = match (parent.section, entry.name().as_str()) {
                (Section::Top, "storage") => ("storage", Section::Unlisted),
                (Section::Top, "ha_storage") => ("ha_storage", Section::Unlisted),
                (Section::Top, "seal") => ("seal", Section::Unlisted),
                (Section::Top, "service_registration") => ("service_registration", Section::Unlisted),
                (Section::Top, "listener") => ("listener", Section::Listener),
                (Section::Top, "telemetry") => ("telemetry", Section::Telemetry),
                (Section::Top, "audit") if !self.release.is_vault() => ("audit", Section::Audit),
                (Section::Top, "plugin") if !self.release.is_vault() => ("plugin", Section::Unlisted),
                (Section::Listener, "telemetry") => ("listener.telemetry", Section::ListenerTelemetry),
                (Section::Raft, _) if entry.key == "retry_join" => ("retry_join", Section::RetryJoin),
                _ => continue,
            };
            for block in entry.blocks() {
                let kind = block.kind(name);
                let Block { labels, line, body } = block;
                let label = labels.last().copied();
                let labels: Vec<_> = labels.iter().map(|label| label.key.as_str()).collect();
                let section = match (name, kind.as_deref()) {
                    ("storage" | "ha_storage", Some("raft")) => Section::Raft,
                    ("storage" | "ha_storage", Some("postgresql")) => Section::Postgres,
                    ("storage" | "ha_storage", Some("consul")) if self.release.is_vault() => Section::Consul,
                    _ => section,
                };
                self.add(Stanza {
                    name,
                    kind,
                    labels,
                    section,
                    at: ConfigLocation { line, ..parent.at },
                    body,
                    label,
                });
            }
        }
    }

    pub fn all(&self, name: &'static str) -> impl Iterator<Item = &Stanza<'c>> {
        self.stanzas.iter().filter(move |stanza| stanza.name == name)
    }

    /// The stanza that counts, of those that a later file replaces.
    pub fn last(&self, name: &'static str) -> Option<&Stanza<'c>> {
        self.all(name).last()
    }

    /// The stanza that elects the leader, if it is Raft.
    pub fn raft(&self) -> Option<&Stanza<'c>> {
        self.last("ha_storage").or(self.last("storage")).filter(|stanza| stanza.section == Section::Raft)
    }

    /// The settings of a stanza that are no stanzas themselves.
    pub(crate) fn values(&self, stanza: &Stanza<'c>) -> Vec<Setting<'c>> {
        let is_stanza = |block: &Hcl| self.stanzas.iter().any(|it| std::ptr::eq(it.body, block));
        stanza.settings().filter(|setting| !nested(setting.value).into_iter().any(is_stanza)).collect()
    }

    /// An option of the top level.
    pub fn get(&self, key: &str) -> Option<Setting<'c>> {
        self.all("").filter_map(|top| top.get(key)).last()
    }
}

/// A value with all lists, blocks and scalars in it.
pub(crate) fn nested(value: &Hcl) -> Vec<&Hcl> {
    let inner: Vec<_> = match value {
        Hcl::Scalar(_) => Vec::new(),
        Hcl::List(values) => values.iter().flat_map(nested).collect(),
        Hcl::Block(entries) => entries.iter().flat_map(|entry| nested(&entry.value)).collect(),
    };
    [vec![value], inner].concat()
}

impl<'c> Stanza<'c> {
    pub fn settings(&self) -> impl Iterator<Item = Setting<'c>> + use<'c> {
        let path = self.at.path;
        let setting = move |written: &'c Attribute| Setting {
            at: ConfigLocation { path, line: written.line },
            key: &written.key,
            value: &written.value,
            written,
        };
        self.body.entries().into_iter().map(setting)
    }

    pub fn get(&self, key: &str) -> Option<Setting<'c>> {
        self.settings().filter(|setting| self.section.is_same(key, setting.key)).last()
    }

    /// Its type in lower case, such as `tcp`.
    pub fn kind(&self) -> Option<String> {
        self.kind.clone()
    }

    pub fn is(&self, kind: &str) -> bool {
        self.kind().is_some_and(|candidate| candidate == kind)
    }

    /// `None` if it has a value that does not say.
    pub fn is_on(&self, key: &str) -> Option<bool> {
        self.get(key).map_or(Some(false), Setting::flag)
    }
}

impl Setting<'_> {
    /// Whether it is a template, or a list or a block with one.
    pub(crate) fn has_template(self) -> bool {
        nested(self.value).into_iter().any(Hcl::is_template)
    }

    /// A value that is there, and no template, list or block.
    pub fn text(self) -> Option<String> {
        if self.value.is_template() {
            return None;
        }
        self.value.text()
    }

    pub fn flag(self) -> Option<bool> {
        self.value.flag()
    }

    pub fn number(self) -> Option<i64> {
        self.text()?.parse().ok()
    }
}

/// The candidate that `name` is probably a misspelling of.
pub fn nearest(name: &str, candidates: impl IntoIterator<Item = &'static str>) -> Option<&'static str> {
    // Comparing takes quadratic time.
    let name: String = name.to_lowercase().replace('-', "_").chars().take(64).collect();
    let words = |name: &str| name.split('_').map(str::to_owned).collect::<std::collections::BTreeSet<_>>();
    let distance = |candidate: &str| match words(&name) == words(candidate) {
        true => 0,
        false if name.replace("address", "addr") == candidate.replace("address", "addr") => 1,
        false => strsim::osa_distance(&name, candidate),
    };
    let ranked = candidates.into_iter().map(|candidate| (distance(candidate), candidate));
    ranked.filter(|(distance, _)| *distance <= (name.len() / 4).clamp(1, 3)).min().map(|(_, it)| it)
}

/// Whether one slip of the keyboard turns one name into the other.
pub fn is_near_miss(one: &str, other: &str) -> bool {
    one.chars().count().abs_diff(other.chars().count()) <= 1
        && one.len() < 256
        && strsim::osa_distance(one, other) == 1
}
