//! One request, as it goes to both sides.

use crate::json::members;
use serde_json::Value;
use std::net::IpAddr;
use vaultquake_client::url_path::percent_encode;
use vaultquake_client::{ClientCertificate, PreparedRequest};

/// The name of whatever is made up: paths, values, users.
pub const MADE_UP: &str = "vaultquake-probe";

pub const FROM_BEFORE: &str = "\0before";

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Operation {
    Read,
    List,
    Update,
    Patch,
    Delete,
    Login,
    /// Asks what the client's token may do at the path. Stands in for writes that would change the copy for
    /// others.
    Capabilities,
    /// Asks whether the server has the path at all.
    Exists,
    /// Reads the role or alias behind a login or credential that cannot be had here.
    ReadRole,
}

impl Operation {
    /// What stands before the path in the upgrade report and in the file of accepted differences.
    pub fn words(self) -> &'static str {
        match self {
            Self::Read => "read",
            Self::List => "list",
            Self::Update | Self::Exists => "write",
            Self::Patch => "patch",
            Self::Delete => "delete",
            Self::Login => "log in at",
            Self::Capabilities => "capabilities on",
            Self::ReadRole => "use",
        }
    }

    pub fn writes(self) -> bool {
        matches!(self, Self::Update | Self::Patch | Self::Delete | Self::Login)
    }
}

/// Why a request is sent, which decides what a difference means.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Purpose {
    /// It tries a rule of a policy, and may make no sense to the engine.
    Rule,
    /// It uses a key or role, or logs in, and should succeed.
    Use,
    /// The same in a way that the key or role may refuse.
    Limit,
    /// It is from an audit log.
    Logged,
    /// Some clients may send it, but nothing shows that those of this cluster do.
    Habit,
}

/// Has no `Debug`, because its body may contain a credential.
#[derive(Clone)]
pub struct Request {
    pub operation: Operation,
    /// Below `/v1/`, with the namespace and not escaped.
    pub path: String,
    /// The query of a read.
    pub body: Value,
    pub purpose: Purpose,
    /// See `Difference::variant`.
    pub variant: String,
    /// Requests a wrapped response, unless it is 0.
    pub wrap_ttl_s: u64,
    /// The address that the request claims to come from.
    pub forwarded_for: Option<IpAddr>,
    /// For the header `X-Vault-Namespace`.
    pub namespace_header: Option<&'static str>,
    /// Sent first. If it returns a token, this request uses it. If it is a read, its data fills the fields of
    /// this body that have [`FROM_BEFORE`].
    pub before: Option<Box<Request>>,
    pub certificate: Option<ClientCertificate>,
}

impl Request {
    pub fn new(operation: Operation, path: impl Into<String>, body: Value) -> Self {
        Self {
            operation,
            path: path.into(),
            body,
            purpose: Purpose::Rule,
            variant: String::new(),
            wrap_ttl_s: 0,
            forwarded_for: None,
            namespace_header: None,
            before: None,
            certificate: None,
        }
    }

    pub fn bare(operation: Operation, path: impl Into<String>) -> Self {
        Self::new(operation, path, Value::Null)
    }

    pub fn update(path: impl Into<String>, body: Value) -> Self {
        Self::new(Operation::Update, path, body)
    }

    pub fn using(operation: Operation, path: impl Into<String>, body: Value) -> Self {
        Self { purpose: Purpose::Use, ..Self::new(operation, path, body) }
    }

    /// The same request with some fields replaced. A null removes its field.
    pub fn varied(&self, variant: impl Into<String>, fields: Value) -> Self {
        let mut body = self.body.as_object().cloned().unwrap_or_default();
        for (name, value) in members(&fields) {
            match value {
                Value::Null => body.remove(name),
                value => body.insert(name.clone(), value.clone()),
            };
        }
        let purpose = if self.purpose == Purpose::Use { Purpose::Limit } else { self.purpose };
        Self { body: body.into(), variant: variant.into(), purpose, ..self.clone() }
    }

    /// The same for a way of asking that only some clients have.
    pub fn habit(&self, variant: impl Into<String>, fields: Value) -> Self {
        Self { purpose: Purpose::Habit, ..self.varied(variant, fields) }
    }

    /// The path and the query as a URL has them.
    pub fn target(&self) -> String {
        let mut query: Vec<String> = Vec::new();
        match self.operation {
            Operation::List => query.push("list=true".to_owned()),
            Operation::Exists => query.push("help=1".to_owned()),
            _ => {}
        }
        if !self.has_body() {
            for (name, value) in members(&self.body).filter(|(name, _)| *name != "list") {
                let values = value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice);
                for value in values {
                    query.push(format!("{}={}", percent_encode(name), percent_encode(&text(value))));
                }
            }
        }
        let separator = if query.is_empty() { "" } else { "?" };
        format!("{}{separator}{}", percent_encode(&self.path), query.join("&"))
    }

    pub fn prepared(&self, token: Option<&str>) -> PreparedRequest {
        let method = match self.operation {
            Operation::Update | Operation::Login => "POST",
            Operation::Patch => "PATCH",
            Operation::Delete => "DELETE",
            _ => "GET",
        };
        let body =
            if self.has_body() && !self.body.is_null() { self.body.to_string() } else { String::new() };
        let headers = [
            ("content-type", (method == "PATCH").then(|| "application/merge-patch+json".to_owned())),
            ("x-vault-wrap-ttl", (self.wrap_ttl_s > 0).then(|| self.wrap_ttl_s.to_string())),
            ("x-vault-namespace", self.namespace_header.map(str::to_owned)),
            ("x-forwarded-for", self.forwarded_for.map(|address| address.to_string())),
        ];
        PreparedRequest {
            method,
            target: self.target(),
            token: token.map(str::to_owned),
            body: body.into(),
            headers: headers
                .into_iter()
                .filter_map(|(name, value)| Some((name, value?.parse().ok()?)))
                .collect(),
            certificate: self.certificate.clone(),
        }
    }

    pub fn has_body(&self) -> bool {
        matches!(self.operation, Operation::Update | Operation::Patch | Operation::Login)
    }
}

/// A string without its quotes, anything else as JSON.
pub fn text(value: &Value) -> String {
    value.as_str().map_or_else(|| value.to_string(), str::to_owned)
}

/// The strings of a setting, which servers return as a list or separated by commas.
pub fn strings(setting: &Value) -> Vec<String> {
    let all: Vec<&str> = match setting {
        Value::String(text) => text.split(',').map(str::trim).collect(),
        Value::Array(values) => values.iter().filter_map(Value::as_str).collect(),
        _ => Vec::new(),
    };
    all.into_iter().filter(|text| !text.is_empty()).map(str::to_owned).collect()
}

/// A setting as requests write it.
pub fn spellings(setting: &Value) -> Vec<String> {
    let mut spellings = strings(setting);
    spellings.push(spellings.join(","));
    if let Some(number) = setting.as_u64() {
        let units = [(1, ""), (1, "s"), (60, "m"), (3600, "h")]
            .into_iter()
            .filter(|(seconds, _)| number % seconds == 0);
        spellings.extend(units.map(|(seconds, unit)| format!("{}{unit}", number / seconds)));
    }
    spellings
}

/// A text that fits a pattern with `*`.
pub fn filled(pattern: &str) -> String {
    pattern.replace('*', MADE_UP)
}

/// A text that fits the first pattern of a setting.
pub fn first_filled(setting: &Value) -> Option<String> {
    strings(setting).first().map(|pattern| filled(pattern))
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn names_stay_whole_in_a_url() {
        let read = Request::new(Operation::Read, "kv/a b/../c?#", json!({ "version": 2, "k": ["a&b", "c"] }));
        assert_eq!(read.target(), "kv/a%20b/../c%3F%23?k=a%26b&k=c&version=2");
        assert_eq!(Request::new(Operation::List, "kv/", json!({ "list": true })).target(), "kv/?list=true");
        assert_eq!(Request::new(Operation::Update, "kv/a", json!({ "k": 1 })).target(), "kv/a");
    }
}
