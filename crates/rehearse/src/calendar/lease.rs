//! The lease of a token or a secret, and when it ends. This follows the servers' own rules, and the proofs
//! check it.

use super::habits::has_stopped;
use super::time::{DAY, HOUR, MINUTE, after};
use jiff::{SignedDuration, Timestamp};
use std::collections::{HashMap, HashSet};
use std::net::IpAddr;
use std::rc::Rc;
use vaultquake_auditlog::{CredentialUse, Fingerprint, Occurrences};
use vaultquake_model::rehearsal::{EndingCause, TtlLimit};

/// Has no `Debug`, because it contains tokens.
#[derive(Default)]
pub struct Lease {
    pub store_key: String,
    pub namespace: String,
    pub id: String,
    /// The path of its role, or else of the request that made it.
    pub path: String,
    /// `None` for a secret.
    pub token: Option<Rc<Token>>,
    /// The token with which it is revoked.
    pub parent: Option<Rc<Token>>,
    pub issued: Timestamp,
    pub expires: Timestamp,
    pub last_renewal: Option<Timestamp>,
    pub is_periodic: bool,
    /// Its role was deleted, so renewals fail.
    pub has_lost_role: bool,
    pub max_ttl: Option<(SignedDuration, TtlLimit)>,
    pub logged: Option<CredentialUse>,
}

#[derive(Default)]
pub struct Token {
    pub id: String,
    pub parent_id: String,
    pub client: Fingerprint,
    pub client_name: String,
    pub role: String,
    /// Its key in the audit log, if it is there.
    pub logged_as: Option<Fingerprint>,
    /// 0 without a limit.
    pub uses_left: i64,
    pub has_default_policy: bool,
    /// Inside the networks that it is bound to.
    pub address: Option<IpAddr>,
}

/// Whether a client will go on renewing a lease.
#[derive(PartialEq)]
pub enum Renewal {
    Regular,
    /// That may have been a person.
    Once,
    /// Also if it is overdue.
    Absent,
}

impl Lease {
    fn renewals(&self) -> Occurrences {
        self.logged.as_ref().map(|used| used.renewals).unwrap_or_default()
    }

    pub fn renewal(&self, snapshot: Timestamp, log_end: Timestamp) -> Renewal {
        let logged = self.renewals();
        let has_stopped = has_stopped(&logged, log_end);
        if logged.last > snapshot && !has_stopped && !self.has_lost_role {
            return Renewal::Regular;
        }
        if self.has_lost_role {
            return Renewal::Absent;
        }
        let Some(last) = self.last_renewal else { return Renewal::Absent };
        let granted = self.expires.duration_since(last);
        let since = snapshot.duration_since(last);
        // The client libraries renew at once, and then after two thirds of the TTL or a little later.
        let age = last.duration_since(self.issued);
        let fits_a_library = age > granted / 2 || age <= MINUTE && logged.count > 0;
        if since > granted * 4 / 5 || has_stopped && last <= after(logged.last, HOUR) {
            Renewal::Absent
        } else if fits_a_library || logged.span() >= HOUR || since <= DAY {
            Renewal::Regular
        } else {
            Renewal::Once
        }
    }

    /// Without regard to its parent. `None` if it never ends.
    fn end(&self, is_renewed: bool, snapshot: Timestamp) -> Option<(Timestamp, EndingCause)> {
        if !is_renewed {
            return Some((self.expires, EndingCause::Ttl));
        }
        let (max_ttl, limit) = self.max_ttl?;
        let renewed_every_s = self.renewals().mean_pause().map(|pause| pause.as_secs());
        // Past a limit that was lowered, renewals fail and leave it as it is.
        let at = Some(after(self.issued, max_ttl)).filter(|at| *at > snapshot).unwrap_or(self.expires);
        Some((at, EndingCause::MaxTtl { limit, max_ttl_s: max_ttl.as_secs(), renewed_every_s }))
    }
}

/// A lease with its future.
pub struct Life {
    pub lease: Lease,
    pub is_renewed: bool,
    pub own_end: Option<Timestamp>,
    /// Its own, or that of a token above it.
    pub end: Option<(Timestamp, EndingCause)>,
    pub parent: Option<Rc<Life>>,
}

impl Life {
    /// Parents come before their children.
    pub fn of_all(leases: Vec<Lease>, snapshot: Timestamp, log_end: Timestamp) -> Vec<Rc<Self>> {
        let tokens: HashSet<_> =
            leases.iter().filter_map(|lease| Some(lease.token.as_ref()?.id.clone())).collect();
        let mut open = Vec::new();
        let mut children = HashMap::<String, Vec<Lease>>::new();
        for lease in leases {
            match lease.parent.as_ref().filter(|parent| tokens.contains(&parent.id)) {
                Some(parent) => children.entry(parent.id.clone()).or_default().push(lease),
                None => open.push((lease, None::<Rc<Self>>)),
            }
        }
        let mut lives = Vec::new();
        while let Some((lease, parent)) = open.pop() {
            let is_renewed = lease.renewal(snapshot, log_end) == Renewal::Regular;
            let lease_end = lease.end(is_renewed, snapshot);
            let own_end = lease_end.as_ref().map(|(at, _)| *at);
            let inherited = parent.as_ref().and_then(|parent| parent.end_of_children());
            let end = lease_end.into_iter().chain(inherited).min_by_key(|(at, _)| *at);
            let life = Rc::new(Self { lease, is_renewed, own_end, end, parent });
            let below = life.lease.token.as_ref().and_then(|token| children.remove(&token.id));
            open.extend(below.into_iter().flatten().map(|child| (child, Some(life.clone()))));
            lives.push(life);
        }
        lives
    }

    fn end_of_children(&self) -> Option<(Timestamp, EndingCause)> {
        Some(match self.end.clone()? {
            inherited @ (_, EndingCause::Parent { .. }) => inherited,
            (at, _) => (at, EndingCause::Parent { client: self.lease.token.as_ref()?.client_name.clone() }),
        })
    }

    /// Itself, and the tokens above it.
    pub fn lineage(&self) -> impl Iterator<Item = &Self> {
        std::iter::successors(Some(self), |life| life.parent.as_deref())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn day(number: i32) -> Timestamp {
        Timestamp::UNIX_EPOCH + DAY * number
    }

    /// A token from day 1 with a period of ten days.
    fn periodic(id: &str, parent: &str, renewed_on: i32) -> Lease {
        let token =
            |id: &str| Some(Rc::new(Token { id: id.into(), client_name: id.into(), ..Token::default() }));
        let issued = day(1);
        let last_renewal = Some(day(renewed_on));
        let expires = day(renewed_on + 10);
        Lease { token: token(id), parent: token(parent), issued, last_renewal, expires, ..Lease::default() }
    }

    fn last_end(leases: Vec<Lease>) -> Option<(Timestamp, EndingCause)> {
        Life::of_all(leases, day(20), day(20)).pop().unwrap().end.clone()
    }

    #[test]
    fn a_periodic_token_ends_when_its_renewals_have_stopped() {
        assert_eq!(last_end(vec![periodic("a", "root", 19)]), None);
        assert_eq!(last_end(vec![periodic("a", "root", 11)]), Some((day(21), EndingCause::Ttl)));
    }

    #[test]
    fn one_early_renewal_is_no_habit() {
        assert!(periodic("a", "root", 2).renewal(day(6), day(6)) == Renewal::Once);
    }

    #[test]
    fn a_renewed_token_ends_with_the_max_ttl_of_its_grandparent() {
        let top = Lease { max_ttl: Some((DAY * 50, TtlLimit::Explicit)), ..periodic("a", "root", 19) };
        let end = last_end(vec![periodic("c", "b", 19), top, periodic("b", "a", 19)]);
        assert_eq!(end, Some((day(51), EndingCause::Parent { client: "a".into() })));
    }
}
