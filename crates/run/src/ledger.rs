//! Follows the tokens and leases in an application's requests. Only their numbers leave memory.

use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::{Mutex, MutexGuard};
use std::time::Duration;
use tokio::sync::{mpsc, oneshot};
use vaultquake_model::record::Journal;
use vaultquake_model::{ApplicationEvent, Event, HeldKind, IssuedCredential, RecordedRequest};

pub const RENEW_SELF: &str = "auth/token/renew-self";
/// A request that waits longer for its fault could meet the application's timeout instead.
const HELD_FOR_MAX: Duration = Duration::from_secs(2);
/// A token or the id of a lease may follow the next part of these paths.
const BEFORE_CREDENTIALS: [&str; 4] = ["auth/token/", "sys/leases/", "sys/renew", "sys/revoke"];

/// Gets a sender for the request that a fault is aimed at. Dropping that lets the request go on.
pub type Trap = mpsc::UnboundedSender<oneshot::Sender<()>>;

pub struct Ledger {
    pub id: String,
    pub journal: Journal,
    state: Mutex<LedgerState>,
}

#[derive(Default)]
struct LedgerState {
    /// By the token or the id of the lease.
    numbers: HashMap<String, u32>,
    credentials: Vec<Held>,
    /// For each source, the last credential that the running process got.
    newest: BTreeMap<String, u32>,
    /// VAULT_TOKEN with its TTL, until the application sends it.
    unused: Option<(String, u32)>,
    /// Equal requests are written together, so that a storm of them does not fill the journal.
    unwritten: BTreeMap<RecordedRequest, (u32, f64)>,
    /// The first few, for the error of a start.
    rejected: BTreeSet<RecordedRequest>,
    is_served: bool,
    route_serves: Option<bool>,
    trap: Option<(HeldKind, Trap)>,
}

struct Held {
    issued: IssuedCredential,
    expires_ms: f64,
    /// Whether the application's last word on it was a renewal that failed.
    is_uncertain: bool,
    is_revoked: bool,
}

impl Ledger {
    pub fn new(id: &str, journal: &Journal) -> Self {
        Self { id: id.to_owned(), journal: journal.clone(), state: Mutex::default() }
    }

    fn state(&self) -> MutexGuard<'_, LedgerState> {
        self.state.lock().unwrap()
    }

    pub fn record(&self, seen: ApplicationEvent) {
        self.record_at(self.journal.now_ms(), seen);
    }

    fn record_at(&self, t_ms: f64, seen: ApplicationEvent) {
        self.journal.write_at(t_ms, Event::Application { application: self.id.clone(), seen: seen.into() });
    }

    pub fn note_start(&self, during_fault: bool) {
        let mut state = self.state();
        state.is_served = Default::default();
        state.newest = Default::default();
        self.record(ApplicationEvent::Started { during_fault });
    }

    pub fn note_route(&self, serves: bool, sent_ms: f64) {
        if self.state().route_serves.replace(serves) != Some(serves) {
            self.record_at(
                if serves { self.journal.now_ms() } else { sent_ms },
                ApplicationEvent::Route { serves },
            );
        }
    }

    pub fn note_failed_connection(&self) {
        drop(self.begin("", "", "", &[]));
    }

    pub fn note_revocation(&self, credential: u32) {
        self.state().credentials[credential as usize].is_uncertain = true;
        self.record(ApplicationEvent::Revoked { credential, by_fault: true });
    }

    pub fn give_token(&self, token: &str, ttl: Duration) {
        self.state().unused = Some((token.to_owned(), ttl.as_secs() as u32));
    }

    pub fn unused_token(&self) -> Option<String> {
        self.state().unused.clone().map(|(token, _)| token)
    }

    /// Since its last start.
    pub fn is_served(&self) -> bool {
        self.state().is_served
    }

    pub fn route_serves(&self) -> bool {
        self.state().route_serves == Some(true)
    }

    pub fn missing(&self) -> Option<String> {
        RecordedRequest::missing(self.state().rejected.iter())
    }

    /// Whether it has a valid credential from each source, as far as its requests show.
    pub fn is_settled(&self) -> bool {
        let state = self.state();
        let now_ms = self.journal.now_ms();
        let held = |number: u32| &state.credentials[number as usize];
        let is_fine = |it: &Held| it.is_revoked || !it.is_uncertain && it.expires_ms > now_ms;
        let mut newest = state.newest.values().map(|number| held(*number));
        state.is_served && newest.all(|it| is_fine(it) && it.issued.token.map(held).is_none_or(is_fine))
    }

    /// The time until the last credential of this kind expires. `None` if none is valid.
    pub fn time_left(&self, kind: HeldKind) -> Option<Duration> {
        let state = self.state();
        let now_ms = self.journal.now_ms();
        let of_kind = state.credentials.iter().filter(|held| held.issued.kind == kind);
        of_kind.filter_map(|held| Duration::try_from_secs_f64((held.expires_ms - now_ms) / 1e3).ok()).max()
    }

    /// The valid tokens for which it has logged in.
    pub fn logins(&self) -> Vec<(u32, String)> {
        let state = self.state();
        let now_ms = self.journal.now_ms();
        let is_login =
            |held: &Held| held.issued.is_of_login() && !held.is_revoked && held.expires_ms > now_ms;
        let logins =
            state.numbers.iter().filter(|(_, number)| is_login(&state.credentials[**number as usize]));
        logins.map(|(token, number)| (*number, token.clone())).collect()
    }

    pub fn set_trap(&self, kind: HeldKind, trap: Trap) {
        self.state().trap = Some((kind, trap));
    }

    pub fn flush(&self) {
        let unwritten = std::mem::take(&mut self.state().unwritten);
        for (request, (count, sent_ms)) in unwritten {
            self.record(ApplicationEvent::Requests { request, count, sent_ms });
        }
    }

    pub fn begin(&self, method: &str, path: &str, token: &str, body: &[u8]) -> Exchange<'_> {
        let mut state = self.state();
        if let Some((_, ttl_s)) =
            state.unused.take_if(|(unused, _)| unused == token && !path.contains("/login"))
        {
            self.issue(&mut state, token, token_from(IssuedCredential::GIVEN, ttl_s));
        }
        let (path, in_path) = split_credential(path.trim_start_matches("/v1").trim_start_matches('/'));
        let has_action = BEFORE_CREDENTIALS.iter().any(|start| path.starts_with(start));
        let action = if has_action { path.rsplit('/').next() } else { None };
        let body: Value = action.and_then(|_| serde_json::from_slice(body).ok()).unwrap_or_default();
        let in_path = percent_encoding::percent_decode_str(in_path).decode_utf8_lossy();
        let named = body["lease_id"].as_str().or(body["token"].as_str()).unwrap_or(&in_path);
        let subject = state.numbers.get(if path.ends_with("-self") { token } else { named }).copied();
        let does = |verb| if action.is_some_and(|action| action.starts_with(verb)) { subject } else { None };
        let request = RecordedRequest {
            method: method.to_owned(),
            path: path
                .split('/')
                .map(|part| if state.numbers.contains_key(part) { "TOKEN" } else { part })
                .collect::<Vec<_>>()
                .join("/"),
            status: None,
            token: state.numbers.get(token).copied(),
            renews: does("renew"),
        };
        Exchange { ledger: self, request, revokes: does("revoke"), sent_ms: self.journal.now_ms() }
    }

    fn issue(&self, state: &mut LedgerState, secret: &str, mut issued: IssuedCredential) -> u32 {
        let number = state.credentials.len() as u32;
        issued.number = number;
        state.numbers.insert(secret.to_owned(), number);
        if issued.kind == HeldKind::Token {
            state.newest.remove(IssuedCredential::GIVEN);
        }
        state.newest.insert(issued.source.clone(), number);
        self.record(ApplicationEvent::Issued(issued.clone()));
        let expires_ms = self.journal.now_ms() + f64::from(issued.ttl_s) * 1e3;
        state.credentials.push(Held { issued, expires_ms, is_uncertain: false, is_revoked: false });
        number
    }
}

/// One request. Dropping it records the request, also without a response.
pub struct Exchange<'l> {
    ledger: &'l Ledger,
    request: RecordedRequest,
    revokes: Option<u32>,
    sent_ms: f64,
}

impl Exchange<'_> {
    pub async fn wait_for_aimed_fault(&self) {
        let trap = {
            let mut state = self.ledger.state();
            let subject = self.request.renews.or(state.newest.get(&self.request.path).copied());
            let kind = subject.map(|number| state.credentials[number as usize].issued.kind);
            state.trap.take_if(|(aimed, _)| Some(*aimed) == kind)
        };
        let (hold, released) = oneshot::channel();
        if trap.is_some_and(|(_, trap)| trap.send(hold).is_ok()) {
            let _ = tokio::time::timeout(HELD_FOR_MAX, released).await;
        }
    }

    pub fn end(mut self, status: u16, body: &[u8]) {
        self.request.status = Some(status);
        if !self.request.is_served() {
            return;
        }
        let body: Value = serde_json::from_slice(body).unwrap_or_default();
        let ledger = self.ledger;
        let mut state = self.ledger.state();
        state.is_served = true;
        if let Some(credential) = self.revokes {
            state.credentials[credential as usize].is_revoked = true;
            ledger.record(ApplicationEvent::Revoked { credential, by_fault: false });
        }
        let Some((secret, issued)) = self.credential_in(&body) else { return };
        let ttl_s = issued.ttl_s;
        let known = state.numbers.get(secret).copied();
        let credential = known.unwrap_or_else(|| ledger.issue(&mut state, secret, issued));
        // The cache of a Proxy repeats a response without extending its lease.
        if self.request.renews.is_some() || self.request.path == RENEW_SELF {
            state.credentials[credential as usize].expires_ms =
                ledger.journal.now_ms() + f64::from(ttl_s) * 1e3;
            ledger.record(ApplicationEvent::Renewed { credential, ttl_s });
        }
    }

    /// With the token, or the id of the lease.
    fn credential_in<'b>(&self, body: &'b Value) -> Option<(&'b str, IssuedCredential)> {
        let ttl_s = |part: &Value| part["lease_duration"].as_u64().unwrap_or_default() as u32;
        if let Some(token) = body["auth"]["client_token"].as_str().filter(|token| !token.is_empty()) {
            let source =
                if self.request.path == RENEW_SELF { IssuedCredential::GIVEN } else { &self.request.path };
            return Some((token, token_from(source, ttl_s(&body["auth"]))));
        }
        let id = body["lease_id"].as_str()?;
        let lease = IssuedCredential {
            kind: HeldKind::Lease,
            token: self.request.token,
            database_user: if id.contains("/creds/") {
                body["data"]["username"].as_str().map(str::to_owned)
            } else {
                None
            },
            ..token_from(id.rsplit_once('/')?.0, ttl_s(body))
        };
        Some((id, lease))
    }
}

impl Drop for Exchange<'_> {
    fn drop(&mut self) {
        const REJECTED_MAX: usize = 20;
        let request = std::mem::take(&mut self.request);
        let mut state = self.ledger.state();
        if let Some(number) = request.renews {
            state.credentials[number as usize].is_uncertain = !request.is_served();
        }
        if request.is_rejected() && state.rejected.len() < REJECTED_MAX {
            state.rejected.insert(request.clone());
        }
        state.unwritten.entry(request).or_insert((0, self.sent_ms)).0 += 1;
    }
}

fn token_from(source: &str, ttl_s: u32) -> IssuedCredential {
    IssuedCredential {
        number: 0,
        kind: HeldKind::Token,
        source: source.to_owned(),
        ttl_s,
        token: None,
        database_user: None,
    }
}

/// Returns the endpoint, and the credential that old clients append to it.
fn split_credential(path: &str) -> (&str, &str) {
    let end =
        BEFORE_CREDENTIALS.iter().find_map(|start| Some(start.len() + path.strip_prefix(start)?.find('/')?));
    end.map_or((path, ""), |end| (&path[..end], &path[end + 1..]))
}
