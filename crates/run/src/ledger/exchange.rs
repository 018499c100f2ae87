//! Reads one request and its response for the credentials that they name, issue, renew or revoke.

use super::activity::Pace;
use super::refusal::{ClientIdentity, RefusedRequest};
use super::{AimedRequest, Ledger, LedgerState, RENEW_SELF};
use serde_json::Value;
use std::time::Duration;
use tokio::sync::oneshot;
use vaultquake_model::{ApplicationEvent, HeldKind, IssuedCredential, RecordedRequest};

/// A request that waits longer for its fault could meet the application's timeout instead.
const HELD_FOR_MAX: Duration = Duration::from_secs(2);
/// A token or the id of a lease may follow the next part of these paths.
const BEFORE_CREDENTIALS: [&str; 4] = ["auth/token/", "sys/leases/", "sys/renew", "sys/revoke"];
const REJECTED_MAX: usize = 20;
/// The paths below `sys/` that return secrets.
const SECRET_SOURCES: [&str; 3] = ["sys/wrapping/", "sys/tools/", "sys/policies/password/"];
/// These fields of requests and responses are no secrets. Masking them would only make a log hard to read.
const PUBLIC_FIELDS: [&str; 7] = ["metadata", "keys", "role", "name", "ttl", "ciphertext", "serial_number"];

/// One request. Dropping it records the request, also without a response.
pub struct Exchange<'l> {
    ledger: &'l Ledger,
    request: RecordedRequest,
    /// Only that of a login, or of a request about a credential.
    body: Value,
    identity: ClientIdentity,
    revokes: Option<u32>,
    sent_ms: f64,
}

impl Ledger {
    pub fn begin(&self, method: &str, path: &str, token: &str, body: &[u8]) -> Exchange<'_> {
        let mut state = self.state();
        let (path, in_path) = split_credential(path.trim_start_matches("/v1").trim_start_matches('/'));
        let parts = path.split('/').map(|part| if state.numbers.contains_key(part) { "TOKEN" } else { part });
        let mut request = RecordedRequest {
            method: method.to_owned(),
            path: parts.collect::<Vec<_>>().join("/"),
            is_during_probe: state.is_probed,
            ..RecordedRequest::default()
        };
        if let Some((_, ttl_s)) = state.unused.take_if(|(unused, _)| unused == token && !request.is_login()) {
            self.issue(&mut state, token, credential(HeldKind::Token, IssuedCredential::GIVEN, ttl_s));
        }
        let is_about_credential = BEFORE_CREDENTIALS.iter().any(|start| path.starts_with(start));
        let action = if is_about_credential { path.rsplit('/').next() } else { None };
        let sent: Value = serde_json::from_slice(body).unwrap_or_default();
        self.mask_fields(&request, &sent);
        let body = if is_about_credential || request.is_login() { sent } else { Value::Null };
        let in_path = percent_encoding::percent_decode_str(in_path).decode_utf8_lossy();
        let named = body["lease_id"].as_str().or(body["token"].as_str()).unwrap_or(&in_path);
        let subject = state.numbers.get(if path.ends_with("-self") { token } else { named }).copied();
        let does = |verb| if action.is_some_and(|action| action.starts_with(verb)) { subject } else { None };
        // Some libraries send their old token with a login, where the server ignores it.
        request.token = if request.is_login() { None } else { state.numbers.get(token).copied() };
        request.renews = does("renew");
        let revokes = does("revoke");
        let sent_ms = self.journal.now_ms();
        Exchange { ledger: self, request, body, identity: ClientIdentity::None, revokes, sent_ms }
    }

    /// Notes the values of a request or a response as secrets. The paths that manage tokens, leases and
    /// mounts carry no secret but tokens, which are masked by their form.
    fn mask_fields(&self, request: &RecordedRequest, fields: &Value) {
        let is_management = request.path.starts_with("sys/") || request.path.starts_with("auth/token/");
        if is_management && !SECRET_SOURCES.iter().any(|start| request.path.starts_with(start)) {
            return;
        }
        for (name, value) in fields.as_object().into_iter().flatten() {
            if !PUBLIC_FIELDS.contains(&name.as_str()) {
                self.mask.add_strings_of(value);
            }
        }
    }
}

impl Exchange<'_> {
    pub fn with_identity(mut self, identity: ClientIdentity) -> Self {
        self.identity = identity;
        self
    }

    pub async fn wait_for_aimed_fault(&self) {
        let trap = {
            let mut state = self.ledger.state();
            let subject = self.request.renews.or(state.newest.get(&self.request.path).copied());
            let kind = subject.map(|number| state.credentials[number as usize].issued.kind);
            state.trap.take_if(|(aimed, _)| match aimed {
                AimedRequest::Upkeep(aimed) => Some(*aimed) == kind,
                AimedRequest::Secret => self.request.mount().is_some(),
            })
        };
        let (hold, released) = oneshot::channel();
        if trap.is_some_and(|(_, trap)| trap.send(hold).is_ok()) {
            let _ = tokio::time::timeout(HELD_FOR_MAX, released).await;
        }
    }

    pub fn end(mut self, status: u16, body: &[u8]) {
        self.request.status = Some(status);
        let body: Value = serde_json::from_slice(body).unwrap_or_default();
        self.ledger.mask_fields(&self.request, &body["data"]);
        self.ledger.mask.add_strings_of(&body["auth"]["client_token"]);
        let mut state = self.ledger.state();
        if self.request.is_served() {
            self.note_credentials(&mut state, &body);
        } else if self.request.is_login() || self.renews_valid_token(&state) {
            self.note_refusal(&mut state, status, &body);
        }
    }

    fn renews_valid_token(&self, state: &LedgerState) -> bool {
        let held = self.request.renews.map(|number| &state.credentials[number as usize]);
        held.is_some_and(|held| held.issued.kind == HeldKind::Token && held.expires_ms > self.sent_ms)
    }

    fn note_refusal(&self, state: &mut LedgerState, status: u16, response: &Value) {
        let refused = RefusedRequest {
            request: &self.request,
            body: &self.body,
            identity: self.identity,
            status,
            response,
        };
        if let Some(refusal) = self.ledger.logins.explain(&refused)
            && state.refusals.len() < REJECTED_MAX
            && state.refusals.insert(refusal.clone())
        {
            self.ledger.record(ApplicationEvent::Refused(refusal));
        }
    }

    fn note_credentials(&self, state: &mut LedgerState, body: &Value) {
        let ledger = self.ledger;
        if let Some(credential) = self.revokes {
            state.credentials[credential as usize].is_revoked = true;
            ledger.record(ApplicationEvent::Revoked { credential, by_fault: false });
        }
        let Some((secret, issued)) = self.credential_in(body) else { return };
        let ttl_s = issued.ttl_s;
        let known = state.numbers.get(secret).copied();
        let credential = known.unwrap_or_else(|| ledger.issue(state, secret, issued));
        // The cache of a Proxy repeats a response without extending its lease.
        if self.request.renews.is_some() || self.request.path == RENEW_SELF {
            let held = &mut state.credentials[credential as usize];
            held.expires_ms = ledger.journal.now_ms() + f64::from(ttl_s) * 1e3;
            // Many clients renew at once, to learn whether they can.
            if !held.issued.is_fresh(self.sent_ms - held.issued_ms) {
                held.first_paths = None;
                state.has_renewed_token |= held.issued.is_of_login();
            }
            held.is_capped = ttl_s < held.issued.ttl_s;
            if held.is_capped {
                state.activity.note_max_ttl();
            }
            ledger.record(ApplicationEvent::Renewed { credential, ttl_s });
        }
    }

    /// With the token, the id of the lease, or the serial number.
    fn credential_in<'b>(&self, body: &'b Value) -> Option<(&'b str, IssuedCredential)> {
        let path = &*self.request.path;
        let ttl_s = |part: &Value| part["lease_duration"].as_u64().unwrap_or_default() as u32;
        if let Some(token) = body["auth"]["client_token"].as_str().filter(|token| !token.is_empty()) {
            let source = if path == RENEW_SELF { IssuedCredential::GIVEN } else { path };
            return Some((token, credential(HeldKind::Token, source, ttl_s(&body["auth"]))));
        }
        let token = self.request.token;
        if let Some(id) = body["lease_id"].as_str()
            && let Some((source, _)) = id.rsplit_once('/')
        {
            let user = if id.contains("/creds/") { body["data"]["username"].as_str() } else { None };
            let database_user = user.map(str::to_owned);
            let lease = credential(HeldKind::Lease, source, ttl_s(body));
            return Some((id, IssuedCredential { token, database_user, ..lease }));
        }
        // A static secret may hold a copy of such a response.
        if self.request.method == "GET" || !body["data"]["certificate"].is_string() {
            return None;
        }
        let serial = body["data"]["serial_number"].as_str()?;
        let left_s = body["data"]["expiration"].as_i64()? - jiff::Timestamp::now().as_second();
        let certificate = credential(HeldKind::Certificate, path, u32::try_from(left_s).unwrap_or_default());
        Some((serial, IssuedCredential { token, ..certificate }))
    }
}

impl Drop for Exchange<'_> {
    fn drop(&mut self) {
        let request = std::mem::take(&mut self.request);
        let mut state = self.ledger.state();
        let pace = pace_of(&state, &request);
        state.activity.note(&request, self.sent_ms, pace);
        if let Some(number) = request.renews {
            state.credentials[number as usize].is_uncertain = !request.is_served();
        }
        if let Some(number) = request.token
            && request.is_served()
            && let Some(paths) = &mut state.credentials[number as usize].first_paths
        {
            paths.insert(request.path.clone());
        }
        if request.is_rejected() && state.rejected.len() < REJECTED_MAX {
            state.rejected.insert(request.clone());
        }
        state.unwritten.entry(request).or_insert((0, self.sent_ms)).0 += 1;
    }
}

fn pace_of(state: &LedgerState, request: &RecordedRequest) -> Pace {
    let token = request.token.map(|number| &state.credentials[number as usize]);
    let follows_login = token
        .and_then(|token| token.first_paths.as_ref())
        .is_some_and(|paths| !paths.contains(&request.path));
    if state.newest.contains_key(&request.path) || follows_login && state.has_renewed_token {
        Pace::Ttl
    } else {
        Pace::Own
    }
}

fn credential(kind: HeldKind, source: &str, ttl_s: u32) -> IssuedCredential {
    IssuedCredential { number: 0, kind, source: source.to_owned(), ttl_s, token: None, database_user: None }
}

/// Returns the endpoint, and the credential that old clients append to it.
fn split_credential(path: &str) -> (&str, &str) {
    let end =
        BEFORE_CREDENTIALS.iter().find_map(|start| Some(start.len() + path.strip_prefix(start)?.find('/')?));
    end.map_or((path, ""), |end| (&path[..end], &path[end + 1..]))
}
