//! The steps of a sequence. They name earlier responses instead of containing their values, so they work on
//! any fresh cluster and hold none of its secrets.

use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::collections::BTreeMap;
use std::fmt::{self, Display};
use std::time::Duration;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Method {
    Get,
    List,
    Scan,
    Post,
    Patch,
    Delete,
}

impl Method {
    const ALL: [Self; 6] = [Self::Get, Self::List, Self::Scan, Self::Post, Self::Patch, Self::Delete];

    pub fn name(self) -> &'static str {
        match self {
            Self::Get => "GET",
            Self::List => "LIST",
            Self::Scan => "SCAN",
            Self::Post => "POST",
            Self::Patch => "PATCH",
            Self::Delete => "DELETE",
        }
    }

    pub fn has_body(self) -> bool {
        matches!(self, Self::Post | Self::Patch)
    }

    pub fn reads(self) -> bool {
        matches!(self, Self::Get | Self::List | Self::Scan)
    }
}

/// A method, and a path with parameters: `POST pki/issue/{role}`.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Deserialize)]
#[serde(try_from = "String")]
pub struct Operation {
    pub method: Method,
    pub path: String,
}

impl Operation {
    pub fn new(method: Method, path: impl Into<String>) -> Self {
        Self { method, path: path.into() }
    }

    pub fn parameters(&self) -> impl Iterator<Item = &str> {
        self.path.split('/').filter_map(parameter)
    }

    pub fn has_parameter(&self, name: &str) -> bool {
        self.parameters().any(|parameter| parameter == name)
    }

    /// How many segments begin both paths.
    pub fn closeness(&self, other: &Self) -> usize {
        self.path.split('/').zip(other.path.split('/')).take_while(|(a, b)| a == b).count()
    }

    /// Whether this path is that of `other`, or below it.
    pub fn is_within(&self, other: &Self) -> bool {
        self.closeness(other) == other.path.split('/').count()
    }
}

pub fn parameter(segment: &str) -> Option<&str> {
    segment.strip_circumfix('{', '}')
}

impl TryFrom<String> for Operation {
    type Error = &'static str;

    fn try_from(text: String) -> Result<Self, Self::Error> {
        let (name, path) = text.split_once(' ').ok_or("expected a method and a path")?;
        let method = Method::ALL.into_iter().find(|method| method.name() == name).ok_or("unknown method")?;
        Ok(Self::new(method, path))
    }
}

impl Display for Operation {
    fn fmt(&self, f: &mut fmt::Formatter) -> fmt::Result {
        write!(f, "{} {}", self.method.name(), self.path)
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub struct StepId(pub usize);

impl StepId {
    pub fn at(self, keys: &[impl AsRef<str>]) -> Reference {
        Reference { step: self, keys: keys.iter().map(|key| key.as_ref().to_owned()).collect() }
    }
}

/// A part of the response to a step.
#[derive(Clone, Debug, PartialEq)]
pub struct Reference {
    pub step: StepId,
    pub keys: Vec<String>,
}

/// JSON in which any part can come from a response.
#[derive(Clone, Debug, PartialEq)]
pub enum Argument {
    Literal(Value),
    From(Reference),
    /// One text, made of these parts.
    Joined(Vec<Argument>),
    List(Vec<Argument>),
    Map(BTreeMap<String, Argument>),
}

impl Argument {
    pub fn references(&self) -> Vec<&Reference> {
        match self {
            Self::Literal(_) => Vec::new(),
            Self::From(reference) => vec![reference],
            Self::Joined(items) | Self::List(items) => items.iter().flat_map(Self::references).collect(),
            Self::Map(entries) => entries.values().flat_map(Self::references).collect(),
        }
    }

    /// `None` if a reference has no value.
    pub fn resolve(&self, value_of: &dyn Fn(&Reference) -> Option<Value>) -> Option<Value> {
        match self {
            Self::Literal(value) => Some(value.clone()),
            Self::From(reference) => value_of(reference),
            Self::Joined(parts) => {
                let parts = parts.iter().map(|part| Some(plain(&part.resolve(value_of)?)));
                parts.collect::<Option<String>>().map(Value::from)
            }
            Self::List(items) => items.iter().map(|item| item.resolve(value_of)).collect(),
            Self::Map(entries) => {
                entries.iter().map(|(key, item)| Some((key, item.resolve(value_of)?))).collect()
            }
        }
    }
}

impl From<Reference> for Argument {
    fn from(reference: Reference) -> Self {
        Self::From(reference)
    }
}

impl From<Value> for Argument {
    fn from(value: Value) -> Self {
        Self::Literal(value)
    }
}

impl From<&str> for Argument {
    fn from(text: &str) -> Self {
        Self::Literal(text.into())
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    Leader,
    Standby,
}

#[derive(Clone, Debug, PartialEq)]
pub struct Request {
    pub operation: Operation,
    /// The parameters of the path, and the fields of the body or the query.
    pub arguments: BTreeMap<String, Argument>,
    pub node: Role,
    /// In place of the root token.
    pub token: Option<Reference>,
    /// The data of a response that has a certificate and its private key. The client shows them, over TLS.
    pub certificate: Option<Reference>,
    pub namespace: Option<&'static str>,
    pub wrap_seconds: Option<u32>,
    /// Whether the body is sent as an HTML form, instead of JSON.
    pub is_form: bool,
}

impl Request {
    pub fn new(method: Method, path: &str) -> Self {
        Self::of(Operation::new(method, path))
    }

    pub fn of(operation: Operation) -> Self {
        Self {
            operation,
            arguments: BTreeMap::new(),
            node: Role::Leader,
            token: None,
            certificate: None,
            namespace: None,
            wrap_seconds: None,
            is_form: false,
        }
    }

    pub fn with(mut self, name: &str, value: impl Into<Argument>) -> Self {
        self.arguments.insert(name.to_owned(), value.into());
        self
    }

    /// Like [`Self::with`], for the YAML files. There `@token` and `@certificate` say who sends the request.
    pub fn with_entry(mut self, name: &str, value: Argument) -> Self {
        match (name, value) {
            ("@token", Argument::From(token)) => self.token = Some(token),
            ("@certificate", Argument::From(key)) => self.certificate = Some(key.step.at(&["data"])),
            (name, value) => return self.with(name, value),
        }
        self
    }

    pub fn to(&self, node: Role) -> Self {
        Self { node, ..self.clone() }
    }

    /// Another operation on the same object. `None` if its path has a parameter that this request lacks.
    pub fn redirected(&self, operation: &Operation) -> Option<Self> {
        let arguments =
            operation.parameters().map(|name| Some((name.into(), self.arguments.get(name)?.clone())));
        Some(Self { arguments: arguments.collect::<Option<_>>()?, ..Self::of(operation.clone()) })
    }

    /// The arguments that are not part of the path.
    pub fn fields(&self) -> impl Iterator<Item = (&String, &Argument)> {
        self.arguments.iter().filter(|(name, _)| !self.operation.has_parameter(name))
    }

    pub fn references(&self) -> impl Iterator<Item = &Reference> {
        self.arguments.values().flat_map(Argument::references).chain(&self.token).chain(&self.certificate)
    }

    /// The path with its query, and the body. That of a form is a string.
    pub fn resolve(
        &self,
        value_of: &dyn Fn(&Reference) -> Option<Value>,
        escape: fn(&str) -> String,
    ) -> Option<(String, Option<Value>)> {
        let text = |argument: &Argument| Some(escape(&plain(&argument.resolve(value_of)?)));
        let segments = self.operation.path.split('/').map(|segment| match parameter(segment) {
            Some(name) => text(self.arguments.get(name)?),
            None => Some(segment.to_owned()),
        });
        let path = segments.collect::<Option<Vec<_>>>()?.join("/");
        if self.operation.method.has_body() && !self.is_form {
            let body = self.fields().map(|(name, argument)| Some((name, argument.resolve(value_of)?)));
            return Some((path, Some(body.collect::<Option<_>>()?)));
        }
        let query = self.fields().map(|(name, argument)| Some(format!("{name}={}", text(argument)?)));
        let query = query.collect::<Option<Vec<_>>>()?.join("&");
        if self.is_form {
            return Some((path, Some(query.into())));
        }
        Some((if query.is_empty() { path } else { format!("{path}?{query}") }, None))
    }
}

/// A string without its quotes, or the JSON of any other value.
pub fn plain(value: &Value) -> String {
    value.as_str().map_or_else(|| value.to_string(), str::to_owned)
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Event {
    Restart,
    Failover,
    Snapshot,
    Restore,
    StandbyStops,
    /// It has missed more than the leader's log holds, so it gets a snapshot.
    StandbyReturns,
}

impl Event {
    pub fn description(self) -> &'static str {
        match self {
            Self::Restart => "restart all nodes",
            Self::Failover => "let the leader step down",
            Self::Snapshot => "take a snapshot",
            Self::Restore => "restore the snapshot",
            Self::StandbyStops => "stop the standby",
            Self::StandbyReturns => "write more than the log holds, and start the standby",
        }
    }
}

#[derive(Clone, Debug, PartialEq)]
pub enum Action {
    Send(Request),
    Event(Event),
    Wait(Duration),
}

#[derive(Clone, Debug, PartialEq)]
pub struct Step {
    pub id: StepId,
    pub action: Action,
}

impl Step {
    pub fn request(&self) -> Option<&Request> {
        match &self.action {
            Action::Send(request) => Some(request),
            _ => None,
        }
    }
}
