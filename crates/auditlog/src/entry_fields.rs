//! The fields of an audit entry that matter, and what they mean. All other fields are skipped without being
//! copied.

use crate::traffic_summary::{Identity, LoggedOutcome, Operation, is_login};
use crate::wrappers::parse_time;
use serde::Deserialize;
use serde_json::value::RawValue;
use std::borrow::Cow;
use std::collections::BTreeMap;

/// A string that is copied only if it has escapes. Serde copies every `Cow` that is directly in an `Option`.
#[derive(Deserialize)]
struct Text<'a>(#[serde(borrow)] Cow<'a, str>);

fn text<'a>(field: &'a Option<Text>) -> &'a str {
    field.as_ref().map_or("", |text| &text.0)
}

#[derive(Deserialize, Clone, Copy, PartialEq)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Kind {
    Request,
    Response,
}

#[derive(Deserialize)]
#[serde(bound(deserialize = "'de: 'a"))]
pub(crate) struct Entry<'a> {
    #[serde(rename = "type")]
    pub kind: Kind,
    /// Collectors may replace it with a number.
    time: Option<&'a RawValue>,
    /// For an entry whose own time a collector has taken.
    #[serde(skip)]
    pub time_of_record: Option<jiff::Timestamp>,
    auth: Option<Auth<'a>>,
    request: RequestEntry<'a>,
    response: Option<ResponseEntry<'a>>,
    error: Option<Text<'a>>,
}

#[derive(Deserialize)]
#[serde(bound(deserialize = "'de: 'a"))]
pub(crate) struct Auth<'a> {
    display_name: Option<Text<'a>>,
    client_token: Option<Text<'a>>,
    accessor: Option<Text<'a>>,
    token_issue_time: Option<&'a RawValue>,
    entity_id: Option<Text<'a>>,
    entity_created: Option<&'a RawValue>,
    token_policies: Option<Vec<Text<'a>>>,
    token_type: Option<Text<'a>>,
    token_ttl: Option<&'a RawValue>,
    metadata: Option<Metadata<'a>>,
    policy_results: Option<PolicyResults>,
}

#[derive(Deserialize)]
#[serde(bound(deserialize = "'de: 'a"))]
struct Metadata<'a> {
    role_name: Option<Text<'a>>,
    role: Option<Text<'a>>,
    cert_name: Option<Text<'a>>,
    username: Option<Text<'a>>,
    common_name: Option<Text<'a>>,
    serial_number: Option<Text<'a>>,
}

#[derive(Deserialize)]
struct PolicyResults {
    #[serde(default)]
    allowed: bool,
}

#[derive(Deserialize)]
#[serde(bound(deserialize = "'de: 'a"))]
struct RequestEntry<'a> {
    id: Option<Text<'a>>,
    operation: Text<'a>,
    namespace: Option<Namespace<'a>>,
    path: Option<Text<'a>>,
    mount_type: Option<Text<'a>>,
    data: Option<&'a RawValue>,
    wrap_ttl: Option<&'a RawValue>,
    request_uri: Option<Text<'a>>,
    remote_address: Option<Text<'a>>,
}

#[derive(Deserialize)]
#[serde(bound(deserialize = "'de: 'a"))]
struct Namespace<'a> {
    path: Option<Text<'a>>,
}

#[derive(Deserialize)]
#[serde(bound(deserialize = "'de: 'a"))]
struct ResponseEntry<'a> {
    auth: Option<Auth<'a>>,
    data: Option<&'a RawValue>,
    secret: Option<Secret<'a>>,
}

#[derive(Deserialize)]
#[serde(bound(deserialize = "'de: 'a"))]
struct Secret<'a> {
    lease_id: Option<Text<'a>>,
}

const REFUSALS: [&str; 3] = ["permission denied", "invalid token", "missing client token"];
/// Not the word "readonly" alone, which is a popular name for roles and appears in their errors.
const FORWARDED: [&str; 2] = ["cannot write to readonly storage", "please forward to the active node"];
const REDACTED: &str = "redacted";
pub(crate) const DEVICE_TEST: &str = "sys/audit/test";

/// Collectors may write a number as `60.0` or as a string.
fn seconds(field: Option<&RawValue>) -> u64 {
    field.and_then(|ttl| ttl.get().trim_matches('"').parse::<f64>().ok()).unwrap_or(0.0) as u64
}

impl Auth<'_> {
    /// The accessor. A batch token has only its hash.
    pub fn name(&self) -> &str {
        match (text(&self.accessor), text(&self.client_token)) {
            ("", token) if token.starts_with("hmac-") => token,
            (accessor, _) => accessor,
        }
    }

    pub fn display_name(&self) -> &str {
        text(&self.display_name)
    }

    pub fn issued(&self) -> Option<jiff::Timestamp> {
        self.token_issue_time?.get().trim_matches('"').parse().ok()
    }

    pub fn ttl_s(&self) -> u64 {
        seconds(self.token_ttl)
    }

    pub fn identity(&self) -> Identity {
        let mut token_policies: Vec<_> =
            self.token_policies.iter().flatten().map(|policy| policy.0.as_ref().to_owned()).collect();
        token_policies.sort_unstable();
        let roles =
            self.metadata.iter().flat_map(|of| [&of.role_name, &of.role, &of.cert_name, &of.username]);
        let role = roles.map(text).find(|role| !role.is_empty()).unwrap_or_default().to_owned();
        let entity_id = text(&self.entity_id).to_owned();
        Identity { entity_id, token_policies, role, is_batch: text(&self.token_type) == "batch" }
    }

    /// The common name and the serial number of the certificate that logged in.
    pub fn certificate(&self) -> Option<[String; 2]> {
        let metadata = self.metadata.as_ref().filter(|metadata| metadata.cert_name.is_some())?;
        Some([&metadata.common_name, &metadata.serial_number].map(|field| text(field).to_owned()))
    }
}

impl Entry<'_> {
    /// Not so for the test that a device writes when it is enabled, nor for the attempt of a standby that
    /// then forwards the request to the active node, which logs it again. The token store of a standby says
    /// only "invalid request", so its attempts remain, as failures.
    pub fn counts(&self) -> bool {
        !(self.is_device_test() || FORWARDED.iter().any(|phrase| text(&self.error).contains(phrase)))
    }

    pub fn is_device_test(&self) -> bool {
        self.kind == Kind::Request && text(&self.request.path) == DEVICE_TEST && self.identity().is_none()
    }

    /// The TTL in seconds of the token that a login or `auth/token/create` made, and whether it is a batch
    /// token.
    pub fn issued_token(&self) -> Option<(u64, bool)> {
        let in_response = self.response.as_ref().and_then(|response| response.auth.as_ref());
        let auth = if text(&self.request.path).starts_with("auth/token/create") {
            in_response?
        } else if self.kind == Kind::Response && self.is_login() {
            in_response.into_iter().chain(&self.auth).find(|auth| auth.token_ttl.is_some())?
        } else {
            return None;
        };
        let ttl_s = seconds(auth.token_ttl);
        if ttl_s > 0 { Some((ttl_s, text(&auth.token_type) == "batch")) } else { None }
    }

    /// Whether the server made a new entity for this request.
    pub fn created_entity(&self) -> bool {
        let in_response = self.response.as_ref().and_then(|response| response.auth.as_ref());
        let mut flags = self.auth.iter().chain(in_response).filter_map(|auth| auth.entity_created);
        flags.any(|flag| flag.get().trim_matches('"') == "true")
    }

    pub fn time(&self) -> Option<jiff::Timestamp> {
        self.time.and_then(|time| parse_time(time.get())).or(self.time_of_record)
    }

    pub fn lacks_time(&self) -> bool {
        self.time.is_none()
    }

    pub fn request_id(&self) -> &str {
        text(&self.request.id)
    }

    /// The name of the token that was sent or that a login made, and when it was issued.
    pub fn token(&self) -> Option<(&str, Option<jiff::Timestamp>)> {
        if self.is_login() {
            self.returned_token().map(|token| (token.name(), self.time()))
        } else {
            self.sent_token().map(|token| (token.name(), token.issued()))
        }
    }

    pub fn sent_token(&self) -> Option<&Auth<'_>> {
        self.auth.as_ref().filter(|auth| !auth.name().is_empty() && !self.is_login())
    }

    /// The token that was made or renewed.
    pub fn returned_token(&self) -> Option<&Auth<'_>> {
        self.response.as_ref()?.auth.as_ref().filter(|auth| !auth.name().is_empty())
    }

    /// The id of the lease that was made or renewed.
    pub fn lease_id(&self) -> Option<&str> {
        Some(text(&self.response.as_ref()?.secret.as_ref()?.lease_id)).filter(|id| !id.is_empty())
    }

    pub fn response_data(&self) -> Option<&RawValue> {
        self.response.as_ref()?.data
    }

    pub fn address(&self) -> &str {
        text(&self.request.remote_address)
    }

    pub fn identity(&self) -> Option<Identity> {
        // The token that comes with a login says nothing about who logs in.
        if self.kind != Kind::Response && self.is_login() {
            return None;
        }
        let auth = self.auth.as_ref()?;
        let identity = auth.identity();
        let has_rights = !identity.token_policies.is_empty() || !identity.entity_id.is_empty();
        if has_rights || !text(&auth.client_token).is_empty() { Some(identity) } else { None }
    }

    pub fn operation(&self) -> Operation {
        match self.request.operation.0.as_ref() {
            "read" => Operation::Read,
            "list" => Operation::List,
            "create" => Operation::Create,
            "update" => Operation::Update,
            "patch" => Operation::Patch,
            "delete" => Operation::Delete,
            _ => Operation::Other,
        }
    }

    pub fn namespace(&self) -> String {
        let path = self.request.namespace.as_ref().map_or("", |namespace| text(&namespace.path));
        match path.trim_matches('/') {
            "" => String::new(),
            path => format!("{path}/"),
        }
    }

    /// Paths are never hashed, and old clients put tokens and accessors into them.
    pub fn path(&self) -> String {
        let path = text(&self.request.path);
        if let Some((action, secret)) = path.strip_prefix("auth/token/").and_then(|rest| rest.split_once('/'))
            && !secret.is_empty()
            && ["lookup", "renew", "revoke"].iter().any(|verb| action.starts_with(verb))
        {
            return format!("auth/token/{action}/{REDACTED}");
        }
        if !path.contains('.') {
            return path.to_owned();
        }
        path.split('/').map(|part| if is_token(part) { REDACTED } else { part }).collect::<Vec<_>>().join("/")
    }

    pub fn engine(&self) -> &str {
        text(&self.request.mount_type).trim_start_matches("ns_")
    }

    pub fn data(&self) -> Option<&RawValue> {
        self.request.data
    }

    /// Vault hashes the parameters of a read in the data, and also logs them in clear in the URI.
    pub fn query(&self) -> &str {
        let is_read = matches!(self.operation(), Operation::Read | Operation::List);
        match text(&self.request.request_uri).split_once('?') {
            Some((_, query)) if is_read => query,
            _ => "",
        }
    }

    pub fn wrap_ttl(&self) -> u64 {
        seconds(self.request.wrap_ttl)
    }

    pub fn outcome(&self) -> LoggedOutcome {
        let error = text(&self.error);
        // Engines and logins say "permission denied" too, so the words count only where the ACL gave no
        // result.
        let is_denied = match self.auth.as_ref().and_then(|auth| auth.policy_results.as_ref()) {
            Some(results) => !results.allowed,
            None => REFUSALS.iter().any(|phrase| error.contains(phrase)) && !self.is_login(),
        };
        if is_denied {
            LoggedOutcome::Denied
        } else if !error.is_empty() || self.response.as_ref().and_then(|of| of.data).is_some_and(is_error) {
            LoggedOutcome::Failed
        } else if self.kind == Kind::Request {
            LoggedOutcome::Unknown
        } else {
            LoggedOutcome::Succeeded
        }
    }

    fn is_login(&self) -> bool {
        is_login(text(&self.request.path))
    }
}

fn is_token(part: &str) -> bool {
    let Some((prefix, rest)) = part.split_once('.') else { return false };
    // A dot and the id of a namespace may follow.
    let random = rest.split('.').next().unwrap_or_default();
    match prefix {
        "hvs" | "hvb" | "hvr" => random.len() >= 24,
        "s" | "r" => random.len() == 24 && random.bytes().all(|byte| byte.is_ascii_alphanumeric()),
        "b" => random.len() >= 64,
        _ => false,
    }
}

/// The rule of the servers: `error` beside other keys is a secret's own field. An engine may also set the
/// status itself. Its 404 is no error here, like the 404 of any read that finds nothing.
fn is_error(data: &RawValue) -> bool {
    let json = data.get();
    if json.len() > 64 << 10 || !(json.contains("\"error\"") || json.contains("\"http_status_code\"")) {
        return false;
    }
    let fields: BTreeMap<String, &RawValue> = serde_json::from_str(json).unwrap_or_default();
    let status = fields.get("http_status_code").and_then(|status| status.get().parse::<u16>().ok());
    let has_error = fields.get("error").is_some_and(|error| error.get() != "null");
    has_error && fields.keys().all(|key| key == "error" || key == "data")
        || status.is_some_and(|status| status >= 400 && status != 404)
}
