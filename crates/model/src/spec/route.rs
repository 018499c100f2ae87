//! How a client chooses the node for a request.

use crate::NodeId;
use serde::{Deserialize, Serialize};
use std::fmt;

/// How a client chooses the node for a request.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum Route {
    /// The node last seen active; the last known leader while none is seen.
    Leader,
    /// Each node in turn, whether it runs or not, like a load balancer without health checks.
    Any,
    /// The nodes that were last seen as standbys, in turn.
    Standby,
    /// The nodes that a Kubernetes service would route to by its readiness probe, in turn.
    Healthy,
    Node(NodeId),
    /// A load balancer, an Agent or a Kubernetes service, by its id in the scenario or the attach file.
    /// Nobody knows which node responds.
    Service(String),
}

/// Before the name of a service, as in `service:active`.
const SERVICE: &str = "service:";

impl Route {
    /// The id of the service that clients use for everything. Scenarios that name no service send requests
    /// through it too.
    pub const BALANCER: &'static str = "balancer";

    pub fn balancer() -> Self {
        Self::Service(Self::BALANCER.to_owned())
    }

    /// The route that a word of a scenario names; `None` if no cluster can have it.
    pub fn named(word: &str) -> Option<Self> {
        let is_node = word.strip_prefix('n').is_some_and(|number| {
            !number.is_empty() && !number.starts_with('0') && number.chars().all(|c| c.is_ascii_digit())
        });
        let is_service = word.strip_prefix(SERVICE).is_some_and(|id| {
            let is_allowed = |c: char| c.is_ascii_alphanumeric() || "-_.".contains(c);
            (1..=64).contains(&id.len()) && !id.starts_with(['.', '-']) && id.chars().all(is_allowed)
        });
        let is_known = is_node || is_service || ["leader", "any", "standby", "healthy"].contains(&word);
        if is_known { Some(Route::from(word)) } else { None }
    }

    /// Whether all requests go to one node at a time.
    pub fn is_one_node(&self) -> bool {
        matches!(self, Route::Leader | Route::Node(_))
    }

    pub fn is_service(&self) -> bool {
        matches!(self, Route::Service(_))
    }
}

impl fmt::Display for Route {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Route::Service(name) = self {
            return f.pad(&format!("{SERVICE}{name}"));
        }
        f.pad(match self {
            Route::Leader => "leader",
            Route::Any => "any",
            Route::Standby => "standby",
            Route::Healthy => "healthy",
            Route::Node(id) => id.as_str(),
            Route::Service(name) => name.as_str(),
        })
    }
}

impl From<&str> for Route {
    fn from(text: &str) -> Self {
        match text {
            "leader" => Route::Leader,
            "any" => Route::Any,
            "standby" => Route::Standby,
            "healthy" => Route::Healthy,
            other => match other.strip_prefix(SERVICE) {
                Some(name) => Route::Service(name.to_owned()),
                None => Route::Node(NodeId::new(other)),
            },
        }
    }
}

impl Serialize for Route {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl<'de> Deserialize<'de> for Route {
    fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Ok(Route::from(String::deserialize(deserializer)?.as_str()))
    }
}
