//! When each token, lease, secret id and client certificate was issued, used and renewed. Memory grows with
//! the credentials, not with the requests.

use crate::entry_fields::{Auth, Entry};
use crate::traffic_summary::{Identity, LoggedOutcome, Operation};
use foldhash::{HashMap, HashSet};
use jiff::{SignedDuration, Timestamp};
use serde_json::Value;
use serde_json::value::RawValue;
use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hash, Hasher};

/// Beyond so many credentials and paths, the rest of a log is left out.
pub const CREDENTIALS_MAX: usize = 2_000_000;
const DAY_S: i64 = 86_400;

/// Stands for a value that is only compared.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Fingerprint(u64);

impl Fingerprint {
    pub fn new(value: impl Hash) -> Self {
        let mut hasher = DefaultHasher::new();
        value.hash(&mut hasher);
        Self(hasher.finish())
    }

    /// What the tokens of one client have in common.
    pub fn client(display_name: &str, identity: &Identity) -> Self {
        Self::new((display_name, identity))
    }

    /// A role of the auth method at this path.
    pub fn role(mount: &str, role: &str) -> Self {
        Self::new((mount, role.to_lowercase()))
    }
}

/// How often something happened, and when.
#[derive(Clone, Copy, Debug, Default)]
pub struct Occurrences {
    pub count: u32,
    pub first: Timestamp,
    pub last: Timestamp,
    /// Too long if the files were not in the order of time.
    pub longest_pause: SignedDuration,
}

impl Occurrences {
    pub fn add(&mut self, time: Timestamp) {
        if self.count == 0 {
            self.first = time;
            self.last = time;
        }
        let pause = time.duration_since(self.last).max(self.first.duration_since(time));
        self.longest_pause = self.longest_pause.max(pause);
        self.first = self.first.min(time);
        self.last = self.last.max(time);
        self.count = self.count.saturating_add(1);
    }

    pub fn span(&self) -> SignedDuration {
        self.last.duration_since(self.first)
    }

    pub fn mean_pause(&self) -> Option<SignedDuration> {
        if self.count > 1 { Some(self.span().div_f64(f64::from(self.count - 1))) } else { None }
    }
}

#[derive(Clone, Debug, Default)]
pub struct CredentialUse {
    /// Credentials with the same holder can replace each other.
    pub holder: Fingerprint,
    pub issued: Option<Timestamp>,
    pub is_issue_logged: bool,
    pub is_revoked: bool,
    /// With renewals. For a secret id, also the requests of the tokens that it gave.
    pub uses: Occurrences,
    /// For a secret id, its logins.
    pub renewals: Occurrences,
    /// The secret id that gave this token.
    pub secret_id: Option<Fingerprint>,
}

impl CredentialUse {
    fn issue(&mut self, time: Timestamp) {
        self.issued = Some(time);
        self.is_issue_logged = true;
    }

    fn renew(&mut self, time: Timestamp) {
        self.uses.add(time);
        self.renewals.add(time);
    }
}

/// A certificate that a client logged in with.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct LoginCertificate {
    pub role: Fingerprint,
    pub common_name: String,
    /// In decimal.
    pub serial_number: String,
}

/// The requests of one client to one path.
#[derive(Clone, Debug, Default)]
pub struct PathUse {
    pub succeeded: Occurrences,
    /// The longest life of a certificate whose request had a `ttl`.
    pub requested_ttl_s: Option<i64>,
    pub has_default_ttl: bool,
}

#[derive(Debug, Default)]
pub struct CredentialHistory {
    pub requests: Occurrences,
    /// The days that have a request, since 1970.
    pub days: HashSet<i64>,
    pub clients: HashMap<Fingerprint, Identity>,
    /// By the accessor as the log has it. The holder is the client.
    pub tokens: HashMap<Fingerprint, CredentialUse>,
    /// The TTLs of batch tokens, which no store has.
    pub batch_ttls_s: HashMap<Fingerprint, u64>,
    /// By their id. The holder is the pair of the client and the path.
    pub leases: HashMap<Fingerprint, CredentialUse>,
    /// When leases were fetched, by the pair of the token and the path.
    pub fetches: HashMap<Fingerprint, Occurrences>,
    /// The holder is the role.
    pub secret_ids: HashMap<Fingerprint, CredentialUse>,
    /// Only for secret ids that were created during the log.
    pub secret_ids_by_accessor: HashMap<Fingerprint, Fingerprint>,
    pub certificates: BTreeMap<LoginCertificate, Occurrences>,
    /// By the path with its namespace, and the client. Only for certificates, CRLs, identity tokens and
    /// static roles, and for secrets, which are too many to be kept for each client.
    pub paths: BTreeMap<(String, Option<Fingerprint>), PathUse>,
    /// Requests without a time, or beyond [`CREDENTIALS_MAX`].
    pub left_out: u64,
}

impl CredentialHistory {
    pub(crate) fn add(&mut self, entry: &Entry) {
        let kept = self.tokens.len() + self.leases.len() + self.secret_ids.len();
        let has_room = kept + self.certificates.len() + self.paths.len() < CREDENTIALS_MAX;
        if !has_room {
            self.left_out += 1;
            return;
        }
        let Some(time) = entry.time() else {
            self.left_out += 1;
            return;
        };
        self.requests.add(time);
        self.days.insert(time.as_second().div_euclid(DAY_S));
        let path = entry.path();
        let outcome = entry.outcome();
        let sender = entry.sent_token().map(|token| {
            let key = Fingerprint::new(token.name());
            let used = self.token(token);
            used.uses.add(time);
            used.is_revoked |= path == "auth/token/revoke-self" && outcome == LoggedOutcome::Succeeded;
            let client = used.holder;
            let secret_id = used.secret_id;
            if let Some(secret_id) = secret_id.and_then(|key| self.secret_ids.get_mut(&key)) {
                secret_id.uses.add(time);
            }
            (key, client)
        });
        if outcome != LoggedOutcome::Denied && is_followed(entry, &path) {
            let client = if entry.engine() != "kv" { sender.map(|(_, client)| client) } else { None };
            self.add_path(entry, &path, client, time);
        }
        if outcome != LoggedOutcome::Succeeded {
            return;
        }
        self.add_returned_token(entry, &path, time);
        if let Some((id, (token, client))) = entry.lease_id().zip(sender) {
            let lease = self.leases.entry(Fingerprint::new(id)).or_default();
            let source = id.rsplit_once('/').map_or(id, |(source, _)| source);
            lease.holder = Fingerprint::new((client, source));
            if path.starts_with("sys/") {
                lease.renew(time);
            } else {
                lease.issue(time);
                self.fetches.entry(Fingerprint::new((token, source))).or_default().add(time);
            }
        }
        if path.ends_with("secret-id") || path == "sys/wrapping/unwrap" {
            let data = parsed(entry.response_data());
            if let Some((id, accessor)) = data["secret_id"].as_str().zip(data["secret_id_accessor"].as_str())
            {
                self.secret_ids_by_accessor.insert(Fingerprint::new(accessor), Fingerprint::new(id));
                let created = self.secret_ids.entry(Fingerprint::new(id)).or_default();
                created.issue(time);
                if let [_, role, "role", mount] = path.rsplitn(4, '/').collect::<Vec<_>>()[..] {
                    created.holder = Fingerprint::role(&format!("{}{mount}/", entry.namespace()), role);
                }
            }
        }
    }

    fn token(&mut self, token: &Auth) -> &mut CredentialUse {
        let key = Fingerprint::new(token.name());
        self.tokens.entry(key).or_insert_with(|| {
            let identity = token.identity();
            let holder = Fingerprint::client(token.display_name(), &identity);
            if identity.is_batch {
                self.batch_ttls_s.insert(key, token.ttl_s());
            }
            self.clients.insert(holder, identity);
            CredentialUse { holder, issued: token.issued(), ..CredentialUse::default() }
        })
    }

    fn add_returned_token(&mut self, entry: &Entry, path: &str, time: Timestamp) {
        let Some(token) = entry.returned_token() else { return };
        if path == "auth/token/renew-self" {
            return self.token(token).renewals.add(time);
        } else if path.starts_with("auth/token/renew") {
            return self.token(token).renew(time);
        }
        let mount = entry.namespace() + path.strip_suffix("login").unwrap_or(path);
        let role = Fingerprint::role(&mount, &token.identity().role);
        let secret_id = parsed(entry.data())["secret_id"].as_str().map(Fingerprint::new);
        if let Some(secret_id) = secret_id {
            let used = self.secret_ids.entry(secret_id).or_default();
            used.holder = role;
            // Without its creation in the log, it is at least as old as the log.
            used.issued.get_or_insert(self.requests.first);
            used.renew(time);
        }
        if let Some([common_name, serial_number]) = token.certificate() {
            self.certificates
                .entry(LoginCertificate { role, common_name, serial_number })
                .or_default()
                .add(time);
        }
        let issued = self.token(token);
        issued.issue(time);
        issued.secret_id = issued.secret_id.or(secret_id);
    }

    fn add_path(&mut self, entry: &Entry, path: &str, client: Option<Fingerprint>, time: Timestamp) {
        let used = self.paths.entry((entry.namespace() + path, client)).or_default();
        if entry.outcome() == LoggedOutcome::Failed {
            return;
        }
        used.succeeded.add(time);
        // The log hashes the `ttl`, but not the number that says when the certificate expires.
        match parsed(entry.response_data())["expiration"].as_i64() {
            Some(end_s) if !parsed(entry.data())["ttl"].is_null() => {
                used.requested_ttl_s = used.requested_ttl_s.max(Some(end_s.saturating_sub(time.as_second())));
            }
            _ => used.has_default_ttl = true,
        }
    }
}

fn is_followed(entry: &Entry, path: &str) -> bool {
    let has = |names: &[&str]| path.split('/').any(|part| names.contains(&part));
    match (entry.engine(), entry.operation()) {
        ("pki", Operation::Read) => has(&["crl"]),
        ("pki", _) => has(&["issue", "sign", "sign-verbatim"]),
        ("kv", operation) => operation == Operation::Read && has(&["data"]),
        ("identity", _) => has(&["token"]),
        (_, operation) => operation == Operation::Read && path.contains("/static-cred"),
    }
}

fn parsed(data: Option<&RawValue>) -> Value {
    data.and_then(|data| serde_json::from_str(data.get()).ok()).unwrap_or_default()
}
