//! Follows the tokens, leases and certificates in an application's requests. Only their numbers leave memory.

mod activity;
mod exchange;
mod refusal;

pub use refusal::{ClientIdentity, ProvidedLogins};

use activity::Activity;
use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::sync::{Mutex, MutexGuard};
use std::time::Duration;
use tokio::sync::{mpsc, oneshot};
use vaultquake_model::record::Journal;
use vaultquake_model::secret_scan::Mask;
use vaultquake_model::{
    Application, ApplicationEvent, Event, HeldKind, IssuedCredential, RecordedRequest, Refusal, Span,
};

pub const RENEW_SELF: &str = "auth/token/renew-self";

/// Gets a sender for the request that a fault is aimed at. Dropping that lets the request go on.
pub type Trap = mpsc::UnboundedSender<oneshot::Sender<()>>;

/// The request that a fault is aimed at.
#[derive(Clone, Copy, PartialEq)]
pub enum AimedRequest {
    /// One that renews or replaces a credential of this kind.
    Upkeep(HeldKind),
    /// Any request to a secrets engine.
    Secret,
}

/// A source whose tokens or leases the application replaces without using them up or revoking them.
pub struct DroppedCredentials {
    pub newest: IssuedCredential,
    /// The usual time between them.
    pub interval: Duration,
}

pub struct Ledger {
    pub id: String,
    pub journal: Journal,
    logins: ProvidedLogins,
    /// Gets every secret that the application sends or receives.
    mask: Mask,
    state: Mutex<LedgerState>,
}

#[derive(Default)]
struct LedgerState {
    /// By the token or the id of the lease.
    numbers: HashMap<String, u32>,
    /// The lengths of the keys of `numbers`, so that a search need not try every key.
    secret_lengths: BTreeSet<usize>,
    credentials: Vec<Held>,
    /// For each source, the last credential that the running process got.
    newest: BTreeMap<String, u32>,
    /// VAULT_TOKEN with its TTL, until the application sends it.
    unused: Option<(String, u32)>,
    /// Equal requests are written together, so that a storm of them does not fill the journal.
    unwritten: BTreeMap<RecordedRequest, (u32, f64)>,
    /// The first few, for the error of a start.
    rejected: BTreeSet<RecordedRequest>,
    /// The refusals that the running process has received.
    refusals: BTreeSet<Refusal>,
    activity: Activity,
    /// Whether it keeps its tokens, and so logs in only when one ends.
    has_renewed_token: bool,
    is_probed: bool,
    route_serves: Option<bool>,
    trap: Option<(AimedRequest, Trap)>,
}

struct Held {
    issued: IssuedCredential,
    issued_ms: f64,
    expires_ms: f64,
    /// The paths that a token has served. `None` once it was renewed because of its age.
    first_paths: Option<HashSet<String>>,
    /// Whether a renewal has met the maximum TTL.
    is_capped: bool,
    /// Whether a token has got a lease or a certificate.
    has_dependants: bool,
    /// Whether the application's last word on it was a renewal that failed.
    is_uncertain: bool,
    is_revoked: bool,
}

impl Ledger {
    pub fn new(id: &str, journal: &Journal, logins: ProvidedLogins, mask: &Mask) -> Self {
        mask.add(&logins.secret_id);
        Self {
            id: id.to_owned(),
            journal: journal.clone(),
            logins,
            mask: mask.clone(),
            state: Mutex::default(),
        }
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
        state.activity.note_start();
        state.newest.clear();
        state.refusals.clear();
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

    /// Says whether its health check is waiting for it.
    pub fn note_probe(&self, is_probed: bool) {
        self.state().is_probed = is_probed;
    }

    pub fn note_failed_connection(&self) {
        drop(self.begin("", "", "", &[]));
    }

    pub fn note_revocation(&self, credential: u32) {
        self.state().credentials[credential as usize].is_uncertain = true;
        self.record(ApplicationEvent::Revoked { credential, by_fault: true });
    }

    pub fn give_token(&self, token: &str, ttl: Duration) {
        self.mask.add(token);
        self.state().unused = Some((token.to_owned(), ttl.as_secs() as u32));
    }

    pub fn unused_token(&self) -> Option<String> {
        self.state().unused.clone().map(|(token, _)| token)
    }

    /// Since its last start.
    pub fn is_served(&self) -> bool {
        self.state().activity.is_served()
    }

    pub fn has_sent_requests(&self) -> bool {
        self.state().activity.has_sent_requests()
    }

    /// Whether, since its last start, it has been served by every mount of its first start.
    pub fn has_caught_up(&self) -> bool {
        self.state().activity.has_caught_up()
    }

    /// Whether its last request failed, or a credential has reached its maximum TTL.
    pub fn has_met_failure(&self) -> bool {
        self.state().activity.has_met_failure()
    }

    /// Whether it holds no lease or certificate, and has sent no request for so long since its start.
    pub fn is_idle_for(&self, time: Span) -> bool {
        let state = self.state();
        state.credentials.iter().all(|held| held.issued.kind == HeldKind::Token)
            && state.activity.is_silent_for(time, self.journal.now_ms())
    }

    /// The longest time between two of its requests for secrets. `None` if it does not repeat them.
    pub fn polling_interval(&self) -> Option<Duration> {
        self.state().activity.polling_interval()
    }

    /// Whether the text contains one of its tokens.
    pub fn has_token_in(&self, text: &str) -> bool {
        let state = self.state();
        let is_token = |number: u32| state.credentials[number as usize].issued.kind == HeldKind::Token;
        let mut parts = state.secret_lengths.iter().flat_map(|length| {
            (0..=text.len().saturating_sub(*length)).filter_map(move |start| text.get(start..start + length))
        });
        parts.any(|part| state.numbers.get(part).is_some_and(|number| is_token(*number)))
            || state.unused.as_ref().is_some_and(|(token, _)| text.contains(token))
    }

    pub fn has_secret_id_in(&self, text: &str) -> bool {
        !self.logins.secret_id.is_empty() && text.contains(&self.logins.secret_id)
    }

    pub fn login_count(&self) -> usize {
        self.state().credentials.iter().filter(|held| held.issued.is_of_login()).count()
    }

    pub fn issue_count(&self, source: &str) -> usize {
        self.state().credentials.iter().filter(|held| held.issued.source == source).count()
    }

    pub fn dropped_credentials(&self) -> Vec<DroppedCredentials> {
        let state = self.state();
        let mut sources = BTreeMap::<_, Vec<&Held>>::new();
        for held in &state.credentials {
            if held.issued.is_of_login() || held.issued.kind == HeldKind::Lease {
                sources.entry(&held.issued.source).or_default().push(held);
            }
        }
        let is_dropped = |held: &Held| {
            let token = held.issued.ends_with().map(|number| &state.credentials[number as usize]);
            let is_revoked = held.is_revoked || token.is_some_and(|token| token.is_revoked);
            !(is_revoked || held.is_capped || held.is_uncertain || held.has_dependants)
        };
        let of_source = |all: Vec<&Held>| {
            let (newest, replaced) = all.split_last()?;
            let dropped = replaced.iter().filter(|held| is_dropped(held)).count();
            if dropped < 2 || 2 * dropped <= replaced.len() {
                return None;
            }
            let pauses_ms = all.array_windows().map(|[held, next]| next.issued_ms - held.issued_ms);
            let interval = Duration::from_secs_f64(Application::usual_pause_ms(pauses_ms)? / 1e3);
            Some(DroppedCredentials { newest: newest.issued.clone(), interval })
        };
        sources.into_values().filter_map(of_source).collect()
    }

    /// Whether it is about to replace a token or a lease anyway, because that has met its maximum TTL.
    pub fn is_near_max_ttl(&self) -> bool {
        let state = self.state();
        let now_ms = self.journal.now_ms();
        let mut newest = state.newest.values().map(|number| &state.credentials[*number as usize]);
        newest.any(|held| held.is_capped && !held.is_revoked && held.expires_ms > now_ms)
    }

    pub fn has_renewed_token(&self) -> bool {
        self.state().has_renewed_token
    }

    pub fn route_serves(&self) -> bool {
        self.state().route_serves == Some(true)
    }

    /// What the server has refused, and how to provide it.
    pub fn missing(&self) -> Option<String> {
        let state = self.state();
        let refusal = state.refusals.first().map(Refusal::to_string);
        refusal.or_else(|| RecordedRequest::missing(state.rejected.iter()))
    }

    /// Whether it has a valid credential from each source, as far as its requests show.
    pub fn is_settled(&self) -> bool {
        let state = self.state();
        let now_ms = self.journal.now_ms();
        let held = |number: u32| &state.credentials[number as usize];
        let is_fine = |it: &Held| it.is_revoked || !it.is_uncertain && it.expires_ms > now_ms;
        let mut newest = state.newest.values().map(|number| held(*number));
        state.activity.is_served()
            && newest.all(|it| is_fine(it) && it.issued.ends_with().map(held).is_none_or(is_fine))
    }

    /// The time until the last credential of this kind expires. `None` if none is valid.
    pub fn time_left(&self, kind: HeldKind) -> Option<Duration> {
        let state = self.state();
        let now_ms = self.journal.now_ms();
        let of_kind = state.credentials.iter().filter(|held| held.issued.kind == kind);
        of_kind.filter_map(|held| Duration::try_from_secs_f64((held.expires_ms - now_ms) / 1e3).ok()).max()
    }

    /// The time until all credentials have ended whose last renewal has failed.
    pub fn time_in_doubt(&self) -> Duration {
        let state = self.state();
        let newest = state.newest.values().map(|number| &state.credentials[*number as usize]);
        let ends_ms = newest.filter(|held| held.is_uncertain && !held.is_revoked).map(|held| held.expires_ms);
        let left_ms = ends_ms.fold(0.0, f64::max) - self.journal.now_ms();
        Duration::try_from_secs_f64(left_ms / 1e3).unwrap_or_default()
    }

    /// Whether it has logged in, and has not logged out since. The token may have expired.
    pub fn keeps_last_login(&self) -> bool {
        let state = self.state();
        let last_login = state.credentials.iter().rfind(|held| held.issued.is_of_login());
        last_login.is_some_and(|held| !held.is_revoked)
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

    pub fn set_trap(&self, request: AimedRequest, trap: Trap) {
        self.state().trap = Some((request, trap));
    }

    pub fn flush(&self) {
        let unwritten = std::mem::take(&mut self.state().unwritten);
        for (request, (count, sent_ms)) in unwritten {
            self.record(ApplicationEvent::Requests { request, count, sent_ms });
        }
    }

    fn issue(&self, state: &mut LedgerState, secret: &str, mut issued: IssuedCredential) -> u32 {
        let number = state.credentials.len() as u32;
        issued.number = number;
        state.numbers.insert(secret.to_owned(), number);
        state.secret_lengths.insert(secret.len());
        if issued.kind == HeldKind::Token {
            state.newest.remove(IssuedCredential::GIVEN);
        }
        state.newest.insert(issued.source.clone(), number);
        self.record(ApplicationEvent::Issued(issued.clone()));
        if let Some(token) = issued.token {
            state.credentials[token as usize].has_dependants = true;
        }
        let issued_ms = self.journal.now_ms();
        let expires_ms = issued_ms + f64::from(issued.ttl_s) * 1e3;
        state.credentials.push(Held {
            issued,
            issued_ms,
            expires_ms,
            first_paths: Some(HashSet::new()),
            is_capped: false,
            has_dependants: false,
            is_uncertain: false,
            is_revoked: false,
        });
        number
    }
}
