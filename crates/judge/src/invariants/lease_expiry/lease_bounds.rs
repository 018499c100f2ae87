//! The limits of each lease, from its requests alone: until when it must exist, and when it must have ended.

use super::line;
use foldhash::HashMap;
use std::ops::RangeInclusive;
use vaultquake_model::{Operation, Outcome, Workload};

/// An acknowledged lease of database credentials.
pub(super) struct Lease<'f> {
    /// The role and the user.
    pub subject: &'f str,
    pub user: &'f str,
    pub given: &'f Operation,
    pub given_ms: f64,
    pub ttl_ms: f64,
    /// The number of renewals.
    pub renewed: usize,
    /// The lease certainly lives until then, unless it is revoked.
    earliest_ms: f64,
    /// The lease has ended by then, even without a revocation.
    latest_ms: f64,
    /// The earliest moment at which a revocation may have ended it.
    may_end_ms: f64,
    /// The moment by which an acknowledged revocation has ended it.
    revoked_ms: Option<f64>,
    /// The requests that concern the lease, in the order in which they were sent.
    touched: Vec<&'f Operation>,
}

/// How a lease ended.
pub(super) enum EndReason {
    RanOut,
    Revoked,
    Unclear,
}

fn ttl_ms(op: &Operation) -> f64 {
    op.ttl_s.unwrap_or_default() as f64 * 1e3
}

impl Lease<'_> {
    /// The role must exist until then in any case.
    pub fn certain_until_ms(&self) -> f64 {
        self.earliest_ms.min(self.may_end_ms)
    }

    /// The same if wrong clocks take `early_ms` from its time to live.
    pub fn certain_with_skew_ms(&self, early_ms: f64) -> f64 {
        (self.earliest_ms - early_ms).min(self.may_end_ms)
    }

    /// From its creation to the last renewal that was sent by `t_ms`.
    pub fn stamped_ms(&self, t_ms: f64) -> RangeInclusive<f64> {
        let renewals =
            self.touched.iter().filter(|op| op.op == Workload::DatabaseRenew && op.sent_ms() <= t_ms);
        self.given.sent_ms()..=renewals.map(|op| op.done_ms()).fold(self.given_ms, f64::max)
    }

    /// Like `certain_with_skew_ms`, but based only on responses that arrived before `op` was sent, and
    /// without `op` itself.
    pub fn certain_until_as_of_ms(&self, op: &Operation, early_ms: f64) -> f64 {
        let before = |other: &&&Operation| other.id != op.id && other.done_ms() <= op.sent_ms();
        let renewals = self.touched.iter().filter(before).filter(|other| renews(other));
        let earliest_ms = renewals
            .map(|other| other.sent_ms() + ttl_ms(other))
            .fold(self.given.sent_ms() + self.ttl_ms, f64::max);
        let ends =
            self.touched.iter().filter(|other| other.id != op.id && other.op != Workload::DatabaseRenew);
        ends.map(|other| other.sent_ms()).fold(earliest_ms - early_ms, f64::min)
    }

    /// The previous end of the lease, if a renewal was under way at that moment and was granted.
    pub fn renewed_at_the_end_of_ms(&self) -> Option<f64> {
        let renewals = || self.touched.iter().filter(|op| renews(op));
        renewals().find_map(|renewal| {
            let before = || renewals().filter(|other| other.done_ms() <= renewal.sent_ms());
            let earliest_ms = before()
                .map(|other| other.sent_ms() + ttl_ms(other))
                .fold(self.given.sent_ms() + self.ttl_ms, f64::max);
            let latest_ms = before()
                .map(|other| other.done_ms() + ttl_ms(other))
                .fold(self.given_ms + self.ttl_ms, f64::max);
            if renewal.sent_ms() <= latest_ms && renewal.done_ms() >= earliest_ms {
                Some(earliest_ms)
            } else {
                None
            }
        })
    }

    /// The moment by which the role should be gone, if wrong clocks add `late_ms` to its time to live.
    pub fn must_end_ms(&self, late_ms: f64) -> f64 {
        (self.latest_ms + late_ms).min(self.revoked_ms.unwrap_or(f64::INFINITY))
    }

    pub fn how_it_ended(&self) -> EndReason {
        match self.revoked_ms {
            Some(revoked_ms) if revoked_ms < self.latest_ms => EndReason::Revoked,
            _ if self.may_end_ms < self.latest_ms => EndReason::Unclear,
            _ => EndReason::RanOut,
        }
    }

    pub fn end_word(&self) -> &'static str {
        if matches!(self.how_it_ended(), EndReason::Revoked) { "revocation" } else { "time" }
    }

    /// The requests that concern the lease, followed by `more`.
    pub fn evidence(&self, more: impl IntoIterator<Item = String>) -> Vec<String> {
        [self.given].iter().chain(&self.touched).map(line).chain(more).collect()
    }
}

fn renews(op: &Operation) -> bool {
    op.op == Workload::DatabaseRenew && op.is_ok()
}

/// `operations` are all requests to the database engine, in the order of the history.
pub(super) fn leases<'f>(operations: &[&'f Operation]) -> Vec<Lease<'f>> {
    let mut by_subject: HashMap<&str, Vec<&Operation>> = HashMap::default();
    for &op in
        operations.iter().filter(|op| op.outcome != Outcome::Failed && op.op != Workload::DatabaseCreds)
    {
        by_subject.entry(op.subject.as_deref().unwrap_or_default()).or_default().push(op);
    }
    let given = operations.iter().filter(|op| op.op == Workload::DatabaseCreds && op.is_ok());
    given.filter_map(|op| lease(op, &by_subject)).collect()
}

fn lease<'f>(given: &'f Operation, by_subject: &HashMap<&str, Vec<&'f Operation>>) -> Option<Lease<'f>> {
    let subject = given.subject.as_deref()?;
    let (role, user) = subject.split_once('/')?;
    let ttl = ttl_ms(given);
    let mut lease = Lease {
        subject,
        user,
        given,
        given_ms: given.done_ms(),
        ttl_ms: ttl,
        renewed: 0,
        earliest_ms: given.sent_ms() + ttl,
        latest_ms: given.done_ms() + ttl,
        may_end_ms: f64::INFINITY,
        revoked_ms: None,
        touched: Vec::new(),
    };
    let about = [subject, &subject[..=role.len()]].into_iter().filter_map(|about| by_subject.get(about));
    let mut touching: Vec<&Operation> = about.flatten().copied().collect();
    touching.sort_by_key(|op| (op.sent_us, op.id));
    touching.dedup_by_key(|op| std::ptr::from_ref(*op));
    for op in touching {
        let about = op.subject.as_deref().unwrap_or_default();
        let concerns = match op.op {
            // Credentials requested before the revocation by prefix was answered may be covered by it. A
            // revocation without a response may still be running.
            Workload::DatabaseRevokePrefix => {
                about.strip_suffix('/') == Some(role)
                    && (op.outcome == Outcome::Unknown || given.sent_ms() <= op.done_ms())
            }
            _ => about == subject,
        };
        if !concerns {
            continue;
        }
        lease.touched.push(op);
        match (op.op, op.outcome) {
            (Workload::DatabaseRenew, Outcome::Ok) => {
                lease.renewed += 1;
                lease.earliest_ms = lease.earliest_ms.max(op.sent_ms() + ttl_ms(op));
                lease.latest_ms = lease.latest_ms.max(op.done_ms() + ttl_ms(op));
            }
            // A renewal takes effect while the lease lives, or never.
            (Workload::DatabaseRenew, _) => lease.latest_ms += ttl,
            (_, outcome) => {
                lease.may_end_ms = lease.may_end_ms.min(op.sent_ms());
                // The credentials were issued before the revocation was sent, so it covers them.
                if outcome == Outcome::Ok && lease.given_ms <= op.sent_ms() {
                    let revoked_ms = lease.revoked_ms.unwrap_or(f64::INFINITY);
                    lease.revoked_ms = Some(revoked_ms.min(op.done_ms()));
                }
            }
        }
    }
    Some(lease)
}
