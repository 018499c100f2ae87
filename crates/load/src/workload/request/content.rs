//! What the response to a request must contain, as far as its path shows that.

use super::presets::Preset;
use crate::keyspace::Keyspace;
use crate::login_response::{Grant, Login};
use std::collections::HashMap;
use std::sync::Mutex;
use std::time::{Duration, Instant};
use vaultquake_model::{Bearer, ForeignContent, Method, RequestSpec, Workload, is_forbidden_access};

/// Credentials with a random part never come again, and must not fill the memory.
const REMEMBERED_LOGINS_MAX: usize = 4_096;
/// A TTL is that much too long if its response was slow.
const RESPONSE_TAKES_MAX_S: u64 = 15;

pub enum Content {
    Unknown,
    /// The load's secret with the number of the draw.
    Secret,
    /// The names in a folder of the load's mount.
    List,
    /// The token of the tenant, renewed.
    Renewal(Expiries),
    /// A token of the role that a preset has set up.
    LoginTo(Grant),
    /// A token of a role that only the scenario's author knows.
    Login(FirstLogins),
}

impl Content {
    pub fn of(keys: &Keyspace, spec: &RequestSpec, preset: Option<&Preset>) -> Self {
        let part = if keys.keeps_versions() { "/data" } else { "" };
        if let Some(grant) = preset.and_then(|preset| preset.grant.clone()) {
            Self::LoginTo(grant)
        } else if spec.method.workload(&spec.path) == Workload::RequestLogin {
            Self::Login(FirstLogins::default())
        } else if preset.is_some() && spec.bearer == Bearer::Tenant {
            Self::Renewal(Expiries::default())
        } else if spec.method == Method::Get && spec.path == format!("{}{part}/{{path}}", keys.mount()) {
            Self::Secret
        } else if spec.method == Method::List && spec.path.starts_with(keys.mount()) {
            Self::List
        } else {
            Self::Unknown
        }
    }
}

/// What the first login with each set of credentials got, by a digest of the request.
#[derive(Default)]
pub struct FirstLogins(Mutex<HashMap<String, Grant>>);

impl FirstLogins {
    pub fn mismatch(&self, keys: &Keyspace, request: &str, login: &Login) -> Option<ForeignContent> {
        let digest = keys.digest(request);
        let mut first = self.0.lock().unwrap();
        let found = login.mismatch(first.get(&digest), keys.operator_token());
        if found.is_none() && first.len() < REMEMBERED_LOGINS_MAX {
            first.entry(digest).or_insert_with(|| login.grant.clone());
        }
        found
    }
}

/// When each token expires according to its last right renewal, by a digest of the token.
#[derive(Default)]
pub struct Expiries(Mutex<HashMap<String, Instant>>);

impl Expiries {
    /// A renewal can give less than the role's TTL, because a token has a maximum age. But it never takes
    /// time away.
    pub fn mismatch(&self, token_digest: String, ttl_s: u64, now: Instant) -> Option<ForeignContent> {
        let mut expiries = self.0.lock().unwrap();
        let left_s = expiries.get(&token_digest).map_or(0, |at| at.saturating_duration_since(now).as_secs());
        if ttl_s.saturating_add(RESPONSE_TAKES_MAX_S) < left_s {
            return Some(ForeignContent::ShortenedTtl { ttl_s, left_s });
        }
        if expiries.len() < REMEMBERED_LOGINS_MAX {
            expiries.insert(token_digest, now.checked_add(Duration::from_secs(ttl_s))?);
        }
        None
    }
}

/// Whether a request that may get only the `expected` statuses has got past the policies instead.
pub fn not_denied(expected: &[u16], status: u16) -> Option<ForeignContent> {
    if expected.iter().any(|allowed| *allowed == status || (200..300).contains(allowed)) {
        return None;
    }
    // These tell of the state of a node: it is behind, it has reached a quota, or it is a standby.
    let mut denials = expected.iter().copied().filter(|denial| !matches!(denial, 412 | 429 | 472..=474));
    let expected = denials.find(|denial| is_forbidden_access(Some(*denial), Some(status)))?;
    Some(ForeignContent::NotDenied { status, expected })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_renewal_may_approach_the_maximum_age_but_takes_no_time_away() {
        let expiries = Expiries::default();
        let start = Instant::now();
        let renew = |at_s, ttl_s| expiries.mismatch("token".into(), ttl_s, start + Duration::from_secs(at_s));
        assert_eq!([renew(0, 3_600), renew(600, 3_000), renew(3_000, 595)], [None; 3]);
        assert_eq!(renew(3_100, 5), Some(ForeignContent::ShortenedTtl { ttl_s: 5, left_s: 495 }));
    }

    #[test]
    fn only_a_request_that_has_to_be_denied_must_not_get_past_the_policies() {
        for (expected, status, is_wrong) in [
            (&[403][..], 200, true),
            (&[503, 400], 204, true),
            (&[404], 200, true),
            (&[403], 404, true),
            (&[403, 404], 404, false),
            (&[403], 403, false),
            (&[403], 503, false),
            (&[200, 403], 204, false),
            (&[429], 200, false),
            (&[], 200, false),
        ] {
            assert_eq!(not_denied(expected, status).is_some(), is_wrong, "{expected:?} {status}");
        }
    }
}
