//! What an API description does not say: which values are ordinary, what must exist first, and where a manual
//! allows what a law forbids. The YAML files beside this one have the data and explain it.

use crate::explore::invariant::Invariant;
use crate::explore::request::{Method, Operation, Request};
use serde::Deserialize;
use serde_json::{Map, Value};
use std::sync::LazyLock;
use vaultquake_model::fits_glob;

pub static VOCABULARY: LazyLock<Vocabulary> = LazyLock::new(|| {
    let text = concat!(
        include_str!("vocabulary.yaml"),
        include_str!("effects.yaml"),
        include_str!("exceptions.yaml")
    );
    serde_saphyr::from_str(text).expect("a test reads the vocabulary")
});

pub fn area_names() -> Vec<&'static str> {
    VOCABULARY.areas.iter().map(|area| area.name.as_str()).collect()
}

/// Globs, separated by white space.
#[derive(Default, Deserialize)]
#[serde(from = "String")]
pub struct Patterns(Vec<String>);

impl From<String> for Patterns {
    fn from(text: String) -> Self {
        Self(text.split_whitespace().map(str::to_owned).collect())
    }
}

impl Patterns {
    pub fn text(&self) -> String {
        self.0.join(" ")
    }

    /// Each glob is `PATH` or `METHOD:PATH`.
    pub fn fit(&self, operation: &Operation) -> bool {
        self.0.iter().any(|pattern| fits_operation(pattern, operation))
    }

    /// Each glob is `FIELD` or `FIELD@OPERATION`.
    pub fn fit_field(&self, operation: &Operation, field: &str) -> bool {
        self.0.iter().any(|pattern| fits_field(pattern, operation, field))
    }
}

fn fits_operation(pattern: &str, operation: &Operation) -> bool {
    let (method, path) = pattern.split_once(':').unwrap_or((operation.method.name(), pattern));
    method == operation.method.name() && fits_glob(path, &operation.path)
}

pub fn fits_field(pattern: &str, operation: &Operation, field: &str) -> bool {
    let (name, path_pattern) = pattern.split_once('@').unwrap_or((pattern, "*"));
    fits_glob(name, field) && fits_operation(path_pattern, operation)
}

pub type Example = (Operation, Map<String, Value>);

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Vocabulary {
    pub left_out: Vec<LeftOut>,
    pub needs_own_token: Patterns,
    pub needs_certificate: Patterns,
    pub expensive: Patterns,
    pub piles_up: Patterns,
    pub caseless: Patterns,
    pub certified: Patterns,
    background: Patterns,
    reading_posts: Patterns,
    producing_gets: Patterns,
    pub values: Vec<(Patterns, Vec<Value>)>,
    pub areas: Vec<Area>,
    pub effects: Vec<Effect>,
    pub exceptions: Vec<Exception>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct LeftOut {
    pub reason: String,
    pub operations: Patterns,
}

/// Operations that work on the same objects. A sequence stays within one area.
#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Area {
    pub name: String,
    pub mounts: Vec<Mount>,
    pub operations: Patterns,
    /// Whether its operations exist only in the root namespace.
    pub root_only: bool,
    pub examples: Vec<Example>,
    pub needs: Patterns,
    pub values: Vec<(Patterns, Vec<Value>)>,
}

/// The path of an engine or an auth method, which ends in its type.
#[derive(Deserialize)]
pub struct Mount(pub String);

impl Mount {
    pub fn request(&self, method: Method) -> Request {
        let (table, kind) = match self.0.strip_prefix("auth/") {
            Some(kind) => ("sys/auth/{path}", kind),
            None => ("sys/mounts/{path}", self.0.as_str()),
        };
        let request = Request::new(method, table).with("path", kind);
        if method.has_body() { request.with("type", kind) } else { request }
    }
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Effect {
    pub after: Patterns,
    /// Tells rules apart that have the same requests and fields.
    pub about: Option<String>,
    #[serde(default)]
    pub with: Map<String, Value>,
    #[serde(default)]
    pub unless: Patterns,
    #[serde(default)]
    pub then: Vec<Example>,
    #[serde(default)]
    pub inherits: bool,
    pub expect: Expectation,
}

#[derive(Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Expectation {
    Refusal,
    Success,
    Equal(String, Value),
    AtMost(String, Value),
    Contains(String, Value),
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Exception {
    #[serde(rename = "laws")]
    pub invariants: Vec<Invariant>,
    pub fields: Patterns,
    pub manual: String,
    pub reason: String,
}

impl Vocabulary {
    /// Whether the operation can be repeated at any time without changing anything.
    pub fn is_view(&self, operation: &Operation) -> bool {
        if operation.method.reads() {
            !self.producing_gets.fit(operation)
        } else {
            self.reading_posts.fit(operation)
        }
    }

    pub fn works_in_background(&self, request: &Request) -> bool {
        let upgrades_kv = request.arguments.get("type") == Some(&"kv-v2".into());
        !request.operation.method.reads() && (upgrades_kv || self.background.fit(&request.operation))
    }

    pub fn excepts(&self, invariant: Invariant, operation: &Operation, field: &str) -> bool {
        let mut exceptions =
            self.exceptions.iter().filter(|exception| exception.invariants.contains(&invariant));
        exceptions.any(|exception| exception.fields.fit_field(operation, field))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_exception_covers_only_its_law_and_field() {
        let config = Operation::new(Method::Post, "transit/keys/{name}/config");
        assert!(VOCABULARY.excepts(Invariant::ReadsBack, &config, "exportable"));
        assert!(!VOCABULARY.excepts(Invariant::ReadsBack, &config, "deletion_allowed"));
        assert!(!VOCABULARY.excepts(Invariant::Survives, &config, "exportable"));
    }
}
