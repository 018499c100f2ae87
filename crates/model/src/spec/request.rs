//! What a line of the load says beyond [`Load`](crate::Load): the request of the workload `request`, and the
//! size of values.

use crate::names::names;
use crate::{ByteCount, Span, Workload};
use serde::{Deserialize, Serialize};
use serde_json::Value;

/// What a line of the load can say beyond its workload, route and rate.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct LoadOptions {
    /// Tells the line apart from others of the same workload and route.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    /// The site from which it is sent, if that is not the site of the other clients.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub from: Option<String>,
    /// The size of `{value}`, or for a KV workload that of the load's secrets.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub size: Option<ByteCount>,
    /// The TTL of the tokens that the logins of a built-in workload get.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub token_ttl: Option<Span>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub request: Option<RequestSpec>,
}

impl LoadOptions {
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }
}

/// A request whose path and body may contain a [`Placeholder`].
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct RequestSpec {
    pub method: Method,
    pub path: String,
    /// A mapping, or null. A method without a body sends it as the query.
    pub body: Value,
    pub bearer: Bearer,
    /// The statuses that count as success; empty for any 2xx.
    pub statuses: Vec<u16>,
    /// A field that a successful response has, such as `data.ciphertext`.
    pub returns: Option<String>,
    /// What the operator writes once, before the load.
    pub setup: Vec<SetupWrite>,
    /// The requests that follow a login, with its token.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub then: Vec<RequestSpec>,
    /// The body or the data of the setup was removed, because it may hold a password.
    pub is_redacted: bool,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct SetupWrite {
    pub write: String,
    pub data: Value,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "UPPERCASE")]
pub enum Method {
    #[default]
    Get,
    List,
    Post,
    Put,
    Patch,
    Delete,
}

impl Method {
    names!(Get = "GET", List = "LIST", Post = "POST", Put = "PUT", Patch = "PATCH", Delete = "DELETE");

    pub fn reads(self) -> bool {
        matches!(self, Self::Get | Self::List)
    }

    pub fn has_body(self) -> bool {
        matches!(self, Self::Post | Self::Put | Self::Patch)
    }

    /// The workload that a request with this method to this path belongs to.
    pub fn workload(self, path: &str) -> Workload {
        let below = path.strip_prefix("auth/").unwrap_or_default().split('/').skip(1);
        let mut parts = below.take_while(|part| !matches!(*part, "role" | "roles" | "users"));
        match self {
            Self::Get | Self::List => Workload::RequestRead,
            Self::Post | Self::Put if parts.any(|part| part == "login") => Workload::RequestLogin,
            _ => Workload::RequestWrite,
        }
    }
}

/// Whose token a request carries.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Bearer {
    /// The tenant that `{tenant}` and `{path}` stand for.
    #[default]
    Tenant,
    Operator,
    Anonymous,
}

impl Bearer {
    names!(Tenant = "tenant", Operator = "operator", Anonymous = "anonymous");
}

/// What changes from one request to the next. `{mount}` and `{prefix}` do not, and are replaced before.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Placeholder {
    /// The tenant of the drawn key.
    Tenant,
    /// The load's own secret with the drawn key, below the mount.
    Path,
    /// A number below the scenario's `keys`, drawn with the seed.
    Key,
    /// Counts the requests of the line.
    Counter,
    Random,
    /// A value that was never used before.
    Value,
    /// Such a value in base64.
    Base64,
    RoleId,
    SecretId,
}

impl Placeholder {
    pub const ALL: [(&str, Placeholder); 9] = [
        ("{tenant}", Self::Tenant),
        ("{path}", Self::Path),
        ("{key}", Self::Key),
        ("{n}", Self::Counter),
        ("{random}", Self::Random),
        ("{value}", Self::Value),
        ("{base64}", Self::Base64),
        ("{role_id}", Self::RoleId),
        ("{secret_id}", Self::SecretId),
    ];

    /// Audit logs show paths, queries and the names of fields in clear, so a secret may stand in none of
    /// them.
    pub fn is_secret(self) -> bool {
        matches!(self, Self::Value | Self::Base64 | Self::RoleId | Self::SecretId)
    }
}

impl RequestSpec {
    /// This request and those that follow it, but for the revocation of the chain's own token, which disturbs
    /// nobody.
    pub fn with_effects(&self) -> impl Iterator<Item = &Self> {
        [self].into_iter().chain(self.then.iter().filter(|next| next.path != "auth/token/revoke-self"))
    }

    /// Removes what may hold a password, for files that are shared.
    pub fn redact(&mut self) {
        let data = self.setup.iter_mut().map(|setup| &mut setup.data);
        for value in data.chain([&mut self.body]).chain(self.then.iter_mut().map(|next| &mut next.body)) {
            self.is_redacted |= value.take().as_object().is_some_and(|fields| !fields.is_empty());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn the_method_and_the_path_decide_the_workload() {
        for (method, path, workload) in [
            (Method::List, "secret/metadata/a", Workload::RequestRead),
            (Method::Post, "secret/data/login", Workload::RequestWrite),
            (Method::Post, "auth/team/ldap/login/alice", Workload::RequestLogin),
            (Method::Post, "auth/userpass/users/login", Workload::RequestWrite),
            (Method::Post, "auth/login/config", Workload::RequestWrite),
        ] {
            assert_eq!(method.workload(path), workload, "{path}");
        }
    }

    #[test]
    fn a_redacted_request_has_no_password() {
        let password = json!({ "password": "hunter2" });
        let setup = vec![SetupWrite { write: "auth/userpass/users/a".into(), data: password.clone() }];
        let mut request = RequestSpec { body: password, setup, ..RequestSpec::default() };
        request.redact();
        assert!(request.is_redacted && !json!(request).to_string().contains("hunter2"));
        let mut bare = RequestSpec::default();
        bare.redact();
        assert_eq!(bare, RequestSpec::default());
    }
}
