//! A value of Terraform, with where it is written and how far it can be trusted. It has no `Debug`, because
//! it may be a secret.

use super::text::{BYTES_MAX, Text, UNKNOWN, decoded};
use crate::intake::budget::Budget;
use crate::intake::{Fact, Source, SourceLocation};
use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use serde_json::Value as Json;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

/// Values share their parts, so a few lines can describe one that nothing could walk through.
const WEIGHT_MAX: usize = 4 * BYTES_MAX;
const HEIGHT_MAX: usize = 48;

pub type Entries = BTreeMap<String, Value>;
/// Why something may be wrong, as a clause.
pub type Uncertainty = Option<Rc<str>>;

#[derive(Clone, Default)]
pub struct Value {
    pub data: Data,
    pub location: Option<Rc<SourceLocation>>,
    pub uncertainty: Uncertainty,
    /// The addresses of the resources of which it is an attribute.
    pub references: BTreeSet<Rc<str>>,
    weight: usize,
    height: usize,
}

#[derive(Clone, Default)]
pub enum Data {
    #[default]
    Unknown,
    /// Terraform would fail here, unless `try` or `can` catches it.
    Error,
    Null,
    Bool(bool),
    Number(f64),
    Text(Rc<Text>),
    /// A text in base64. It is kept as it was, with its gaps and lines.
    Encoded {
        text: Rc<Text>,
        is_packed: bool,
    },
    List(Rc<[Value]>),
    Set(Rc<[Value]>),
    Map(Rc<Entries>),
    /// Unlike a map, it has further attributes that the provider computes.
    Block(Rc<Entries>),
    /// An instance of a module, whose outputs are evaluated when they are asked for.
    Module(usize),
}

impl From<Data> for Value {
    fn from(data: Data) -> Self {
        let mut value = Self { data, ..Self::default() };
        let length = value.rendered().map_or(0, |text| text.content.len());
        let keys: usize = value.entries().into_iter().flatten().map(|(key, _)| key.len()).sum();
        value.weight = length + keys + value.children().map(|child| child.weight + 16).sum::<usize>();
        value.height = value.children().map(|child| child.height + 1).max().unwrap_or(0);
        let fits = Budget::fits(value.weight, WEIGHT_MAX, "bytes")
            && Budget::fits(value.height, HEIGHT_MAX, "levels");
        if fits { value } else { Self::default() }
    }
}

impl From<bool> for Value {
    fn from(flag: bool) -> Self {
        Data::Bool(flag).into()
    }
}

impl From<f64> for Value {
    fn from(number: f64) -> Self {
        Data::Number(number).into()
    }
}

impl From<usize> for Value {
    fn from(number: usize) -> Self {
        (number as f64).into()
    }
}

impl From<String> for Value {
    fn from(content: String) -> Self {
        Data::Text(Text { content, ..Text::default() }.into()).into()
    }
}

impl From<&str> for Value {
    fn from(text: &str) -> Self {
        text.to_owned().into()
    }
}

impl From<Entries> for Value {
    fn from(entries: Entries) -> Self {
        Data::Map(entries.into()).into()
    }
}

impl From<&Json> for Value {
    fn from(json: &Json) -> Self {
        match json {
            Json::Null => Data::Null.into(),
            Json::Bool(flag) => (*flag).into(),
            Json::Number(number) => number.as_f64().map(Self::from).unwrap_or_default(),
            Json::String(text) => text.as_str().into(),
            Json::Array(items) => items.iter().collect(),
            Json::Object(entries) => Self::map(entries.iter().map(|(key, value)| (key, value.into()))),
        }
    }
}

impl<T: Into<Value>> FromIterator<T> for Value {
    fn from_iter<I: IntoIterator<Item = T>>(items: I) -> Self {
        Data::List(items.into_iter().map(Into::into).collect()).into()
    }
}

impl Value {
    pub fn map<K: Into<String>>(entries: impl IntoIterator<Item = (K, Self)>) -> Self {
        entries.into_iter().map(|(key, value)| (key.into(), value)).collect::<Entries>().into()
    }

    /// An attribute that a provider has yet to compute.
    pub fn attribute_of(references: BTreeSet<Rc<str>>) -> Self {
        Self { references, ..Self::default() }
    }

    /// What is computed from these in a way that cannot be followed.
    pub fn unknown_from(inputs: &[Self]) -> Self {
        let parts = inputs.iter().flat_map(Self::parts);
        let references = parts.flat_map(|part| part.references.iter().cloned()).collect();
        let uncertainty = Some("an expression on the way there cannot be evaluated".into());
        Self { references, uncertainty, ..Self::default() }
    }

    pub fn made_uncertain(self, uncertainty: &Uncertainty) -> Self {
        // An uncertainty about the whole replaces one about single words.
        let is_replaced =
            uncertainty.is_some() && (self.uncertainty.is_none() || self.certain_part().is_some());
        if is_replaced { Self { uncertainty: uncertainty.clone(), ..self } } else { self }
    }

    /// The text with a gap for each uncertain word, if nothing else is uncertain about the value.
    pub fn certain_part(&self) -> Option<&str> {
        let text = self.rendered()?;
        Rc::ptr_eq(self.uncertainty.as_ref()?, text.uncertainty.as_ref()?)
            .then_some(text.certain_part.as_deref()?)
    }

    /// The value as far as it is certain, or `None` if all of it is in doubt.
    pub fn without_guesses(&self) -> Option<Self> {
        if self.any_uncertainty().is_none() {
            return Some(self.clone());
        }
        let text = Text {
            content: self.certain_part()?.to_owned(),
            uncertainty: None,
            ..Text::clone(self.rendered()?)
        };
        Some(Self { data: Data::Text(text.into()), uncertainty: None, ..self.clone() })
    }

    /// The value with gaps for its texts and numbers, so that no copy of a file can have them. As in a plan,
    /// a text of several lines stays: it is sensitive for a secret in it, and is needed for the rest.
    pub fn concealed(&self) -> Self {
        let data = match &self.data {
            Data::Text(text) | Data::Encoded { text, .. } if text.content.trim().lines().count() == 1 => {
                Self::from(UNKNOWN).data
            }
            Data::Number(_) => Data::Unknown,
            Data::List(items) => Data::List(items.iter().map(Self::concealed).collect()),
            Data::Set(items) => Data::Set(items.iter().map(Self::concealed).collect()),
            Data::Map(entries) => Self::map(entries.iter().map(|(key, item)| (key, item.concealed()))).data,
            other => other.clone(),
        };
        Self { data, ..self.clone() }
    }

    pub fn placed(self, location: SourceLocation) -> Self {
        Self { location: Some(location.into()), ..self }
    }

    /// Gives it the doubt of what it is taken from, and that one's place if it has none.
    pub fn within(mut self, outer: &Self) -> Self {
        self.location = self.location.or_else(|| outer.location.clone());
        self.made_uncertain(&outer.uncertainty)
    }

    pub fn is_null(&self) -> bool {
        matches!(self.data, Data::Null)
    }

    pub fn is_error(&self) -> bool {
        matches!(self.data, Data::Error)
    }

    /// Whether not even its type is known.
    pub fn is_unknown(&self) -> bool {
        matches!(self.data, Data::Unknown | Data::Error)
            || matches!(&self.data, Data::Text(text) if text.content == UNKNOWN)
    }

    pub fn is_wholly_known(&self) -> bool {
        match self.data {
            Data::Null | Data::List(_) | Data::Set(_) | Data::Map(_) => {
                self.children().all(Self::is_wholly_known)
            }
            _ => self.text().is_some(),
        }
    }

    /// The value as a template writes it, with gaps.
    pub fn written(&self) -> String {
        match &self.data {
            Data::Bool(flag) => flag.to_string(),
            Data::Number(number) => number.to_string(),
            Data::Text(text) => text.content.clone(),
            _ => UNKNOWN.to_owned(),
        }
    }

    pub fn text(&self) -> Option<String> {
        Some(self.written()).filter(|text| !text.contains(UNKNOWN))
    }

    pub fn parsed<T: std::str::FromStr>(&self) -> Option<T> {
        self.text()?.parse().ok()
    }

    pub fn rendered(&self) -> Option<&Rc<Text>> {
        if let Data::Text(text) | Data::Encoded { text, .. } = &self.data { Some(text) } else { None }
    }

    /// A script or a file, without the encoding that it may have.
    pub fn source(&self, fallback: &SourceLocation) -> Option<Source> {
        let text = self.rendered()?;
        let location = self.location.as_deref().unwrap_or(fallback);
        Some(
            decoded(&text.content)
                .map_or_else(|| text.source(location), |plain| Source::implied(location, plain)),
        )
    }

    pub fn items(&self) -> Option<&[Self]> {
        if let Data::List(items) | Data::Set(items) = &self.data { Some(items) } else { None }
    }

    pub fn entries(&self) -> Option<&Entries> {
        if let Data::Map(entries) | Data::Block(entries) = &self.data { Some(entries) } else { None }
    }

    fn children(&self) -> impl Iterator<Item = &Self> {
        self.items().into_iter().flatten().chain(self.entries().into_iter().flat_map(Entries::values))
    }

    /// Itself and everything in it.
    pub fn parts(&self) -> Vec<&Self> {
        std::iter::once(self).chain(self.children().flat_map(Self::parts)).collect()
    }

    /// About the number of its bytes.
    pub fn weight(&self) -> usize {
        self.weight
    }

    /// The keys and values over which a loop goes.
    pub fn pairs(&self) -> Option<Vec<[Self; 2]>> {
        Some(match &self.data {
            Data::List(items) => {
                items.iter().enumerate().map(|(at, item)| [at.into(), item.clone()]).collect()
            }
            Data::Set(items) => items.iter().map(|item| [item.clone(), item.clone()]).collect(),
            Data::Map(entries) => {
                entries.iter().map(|(key, item)| [key.as_str().into(), item.clone()]).collect()
            }
            _ => return None,
        })
    }

    /// `self[key]`.
    pub fn index(&self, key: &Self) -> Self {
        let found = match (&self.data, key.text()) {
            (Data::Error | Data::Null, _) => None,
            _ if key.is_error() => None,
            (Data::Unknown, _) => Some(self.clone()),
            (Data::Block(entries), Some(name)) => {
                let mut found = entries.get(&name).filter(|set| !set.is_null()).cloned().unwrap_or_default();
                found.references.extend(self.references.iter().cloned());
                Some(found)
            }
            (Data::Map(entries), Some(name)) => entries.get(&name).cloned(),
            (Data::List(items) | Data::Set(items), Some(at)) => {
                at.parse().ok().and_then(|at: usize| items.get(at)).cloned()
            }
            _ => Some(Self::unknown_from(std::slice::from_ref(self))),
        };
        found.unwrap_or_else(|| Data::Error.into()).within(self).made_uncertain(&key.any_uncertainty())
    }

    /// All that is set at a path such as `health_check.path`. Lists on the way and at its end are taken
    /// apart.
    pub fn all(&self, path: &str) -> Vec<Self> {
        let (key, rest) = path.split_once('.').unwrap_or((path, ""));
        let found = match self.items() {
            Some(items) => items.iter().flat_map(|item| item.all(path)).collect(),
            // A state has an empty string for an argument that is not set.
            None if self.is_null() || self.rendered().is_some_and(|text| text.content.is_empty()) => {
                Vec::new()
            }
            None if path.is_empty() || self.is_unknown() => vec![self.clone()],
            None => self.entries().and_then(|map| map.get(key)).map_or(Vec::new(), |inner| inner.all(rest)),
        };
        found.into_iter().map(|value| value.within(self)).collect()
    }

    pub fn get(&self, path: &str) -> Option<Self> {
        self.all(path).into_iter().next()
    }

    pub fn text_at(&self, path: &str) -> Option<String> {
        self.get(path)?.text()
    }

    /// The doubt about an argument, even about one that is null or empty.
    pub fn uncertainty_at(&self, key: &str) -> Uncertainty {
        self.uncertainty.clone().or_else(|| self.entries()?.get(key)?.any_uncertainty())
    }

    /// The doubt about any part that has a value.
    pub fn any_uncertainty(&self) -> Uncertainty {
        let of_child = || self.children().filter(|child| !child.is_unknown()).find_map(Self::any_uncertainty);
        self.uncertainty.clone().or_else(of_child)
    }

    /// A fact that rests on this value.
    pub fn fact<T>(&self, value: T, fallback: &SourceLocation) -> Fact<T> {
        let read = Fact::Read(value, self.location.as_deref().unwrap_or(fallback).clone());
        self.any_uncertainty().iter().fold(read, |fact, uncertainty| fact.made_uncertain(uncertainty))
    }

    pub fn to_json(&self) -> Json {
        match &self.data {
            Data::Null => Json::Null,
            Data::Bool(flag) => (*flag).into(),
            Data::Number(_) => self.parsed().unwrap_or_default(),
            Data::List(items) | Data::Set(items) => items.iter().map(Self::to_json).collect(),
            Data::Map(entries) | Data::Block(entries) => {
                entries.iter().map(|(key, value)| (key.clone(), value.to_json())).collect()
            }
            _ => self.embedded().into(),
        }
    }

    /// The value as a part of a script or of cloud-init, whose reader decodes it again.
    pub fn embedded(&self) -> String {
        match &self.data {
            Data::Encoded { text, is_packed: false } => BASE64_STANDARD.encode(&text.content),
            _ => self.written(),
        }
    }

    pub fn equals(&self, other: &Self) -> Option<bool> {
        if self.is_unknown() || other.is_unknown() {
            return None;
        }
        if self.is_null() || other.is_null() {
            return Some(self.is_null() == other.is_null());
        }
        let is_same = self.to_json() == other.to_json();
        // Whether `1` equals `"1"` depends on conversions that providers and conditions make.
        let differs_in_type = !is_same && self.text().is_some() && self.text() == other.text();
        if self.is_wholly_known() && other.is_wholly_known() && !differs_in_type {
            Some(is_same)
        } else {
            None
        }
    }
}
