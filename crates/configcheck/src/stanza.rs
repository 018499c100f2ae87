//! The blocks of a configuration as a server sees them, whether they are written in HCL or in JSON.

use crate::finding::Place;
use crate::options::Section;
use crate::release::Release;
use crate::surroundings::Surroundings;
use serde_json::Value;
use std::path::Path;
use vaultquake_model::input::{Attribute, ConfigFile, Form, Hcl};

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
    pub labels: Vec<&'c str>,
    pub section: Section,
    pub at: Place<'c>,
    pub body: &'c Hcl,
    /// The attribute whose key is its last label.
    pub(crate) label: Option<&'c Attribute>,
}

/// An option with its value.
#[derive(Clone, Copy)]
pub struct Setting<'c> {
    pub at: Place<'c>,
    pub key: &'c str,
    pub value: &'c Hcl,
    pub(crate) written: &'c Attribute,
}

impl<'c> Config<'c> {
    pub fn of(files: &'c [ConfigFile], release: &'c Release, surroundings: Surroundings) -> Self {
        let mut config = Self { release, surroundings, stanzas: Vec::new() };
        for ConfigFile { path, hcl } in files {
            let at = Place { path, line: 1 };
            config.add(Stanza {
                name: "",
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
            let (name, section) = match (parent.section, entry.key.to_lowercase().as_str()) {
                (Section::Top, "storage" | "backend") => ("storage", Section::Unlisted),
                (Section::Top, "ha_storage" | "ha_backend") => ("ha_storage", Section::Unlisted),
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
            for (labels, at, body) in blocks(parent.at.path, entry) {
                let label = labels.last().copied();
                let labels: Vec<_> = labels.iter().map(|label| label.key.as_str()).collect();
                let section = match (name, labels.first().map(|label| label.to_lowercase()).as_deref()) {
                    ("storage" | "ha_storage", Some("raft")) => Section::Raft,
                    ("storage" | "ha_storage", Some("postgresql")) => Section::Postgres,
                    ("storage" | "ha_storage", Some("consul")) if self.release.is_vault() => Section::Consul,
                    _ => section,
                };
                self.add(Stanza { name, labels, section, at, body, label });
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

/// The blocks under a key, each with its labels. In JSON, the keys of an object that holds only objects are labels.
fn blocks<'c>(path: &'c Path, entry: &'c Attribute) -> Vec<(Vec<&'c Attribute>, Place<'c>, &'c Hcl)> {
    let bodies = match &entry.value {
        Hcl::List(bodies) => bodies.iter().collect(),
        body => vec![body],
    };
    let mut found = Vec::new();
    for body in bodies {
        let Hcl::Block(inner) = body else { continue };
        let holds_objects = !inner.is_empty() && inner.iter().all(|it| matches!(it.value, Hcl::Block(_)));
        // The options of an audit device are its only content, and no label.
        let has_options = inner.iter().any(|it| it.key == "options");
        if entry.form == Form::Labelled || entry.form == Form::Json && holds_objects && !has_options {
            for label in inner {
                let labelled = |(labels, at, body)| ([vec![label], labels].concat(), at, body);
                found.extend(blocks(path, label).into_iter().map(labelled));
            }
        } else {
            found.push((Vec::new(), Place { path, line: entry.line }, body));
        }
    }
    found
}

impl<'c> Stanza<'c> {
    pub fn settings(&self) -> impl Iterator<Item = Setting<'c>> + use<'c> {
        let path = self.at.path;
        let setting = move |written: &'c Attribute| Setting {
            at: Place { path, line: written.line },
            key: &written.key,
            value: &written.value,
            written,
        };
        self.body.entries().into_iter().map(setting)
    }

    pub fn get(&self, key: &str) -> Option<Setting<'c>> {
        self.settings().filter(|setting| self.section.is_same(key, setting.key)).last()
    }

    /// Its type in lower case, such as `tcp`. A listener and an audit device may also give it as an option.
    pub fn kind(&self) -> Option<String> {
        let option = self.get("type").filter(|_| matches!(self.section, Section::Listener | Section::Audit));
        option
            .and_then(Setting::text)
            .or(self.labels.first().map(|&label| label.to_owned()))
            .map(|it| it.to_lowercase())
    }

    pub fn is(&self, kind: &str) -> bool {
        self.kind().is_some_and(|own| own == kind)
    }

    /// `None` if it has a value that does not say.
    pub fn is_on(&self, key: &str) -> Option<bool> {
        self.get(key).map_or(Some(false), Setting::flag)
    }
}

impl Setting<'_> {
    /// Whether a tool has yet to put the value in, or the server looks it up.
    pub fn is_template(self) -> bool {
        // Such as `API_ADDR`, which the Helm charts replace.
        let is_marker =
            |text: &str| text.contains('_') && text.chars().all(|c| c.is_ascii_uppercase() || c == '_');
        let is_one = |text: &str| {
            text.contains("${") || text.contains("{{") || text.starts_with('$') || is_marker(text)
        };
        matches!(self.value, Hcl::Scalar(Value::String(text)) if is_one(text))
    }

    /// Whether it is a template, or a list or a block with one.
    pub(crate) fn has_template(self) -> bool {
        nested(self.value).into_iter().any(|value| Setting { value, ..self }.is_template())
    }

    /// A value that is there, and no template, list or block.
    pub fn text(self) -> Option<String> {
        match self.value {
            Hcl::Scalar(Value::String(text)) => {
                (!text.is_empty() && !self.is_template()).then(|| text.clone())
            }
            Hcl::Scalar(Value::Null) | Hcl::List(_) | Hcl::Block(_) => None,
            Hcl::Scalar(other) => Some(other.to_string()),
        }
    }

    pub fn flag(self) -> Option<bool> {
        match (self.value, self.text()?.as_str()) {
            (_, "0" | "f" | "F" | "false" | "False" | "FALSE") => Some(false),
            (Hcl::Scalar(Value::Number(_)), _) | (_, "1" | "t" | "T" | "true" | "True" | "TRUE") => {
                Some(true)
            }
            _ => None,
        }
    }

    pub fn number(self) -> Option<i64> {
        self.text()?.parse().ok()
    }

    /// Servers take seconds, whole days as in `30d`, or the durations of Go, which have no days.
    pub fn seconds(self) -> Option<f64> {
        const UNITS: [(&str, f64); 7] =
            [("ns", 1e-9), ("us", 1e-6), ("µs", 1e-6), ("ms", 1e-3), ("s", 1.0), ("m", 60.0), ("h", 3600.0)];
        if let Hcl::Scalar(Value::Number(number)) = self.value {
            return number.as_f64();
        }
        let text = self.text()?;
        let (whole, scale) = text.strip_suffix('d').map_or((text.as_str(), 1.0), |days| (days, 86_400.0));
        if let Ok(whole) = whole.parse::<i64>() {
            return Some(whole as f64 * scale);
        }
        let (mut rest, mut total) = (text.trim_start_matches(['+', '-']), 0.0);
        while !rest.is_empty() {
            let (number, after) = rest.split_at(rest.find(|c: char| !c.is_ascii_digit() && c != '.')?);
            let (unit, scale) = UNITS.into_iter().find(|(unit, _)| after.starts_with(unit))?;
            total += number.parse::<f64>().ok()? * scale;
            rest = &after[unit.len()..];
        }
        Some(total)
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
