//! Whether the tunnel is open, and everything that was tried through it.

use super::kms_requests::{KmsFailure, Operation};
use jiff::Timestamp;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::time::{Duration, Instant};
use vaultquake_model::rehearsal::{KmsOutcome, KmsRequests};

/// Vault tests its seal just after it has become active.
pub(super) const CLOSES_AFTER: Duration = Duration::from_secs(2);

/// From the sandbox to the relay, one line of JSON each. The response is a [`Report`].
#[derive(Clone, Copy, Serialize, Deserialize)]
pub(super) enum Order {
    Open,
    Close,
    CloseForGood,
    Report,
}

#[derive(Clone, Default, Serialize, Deserialize)]
pub(super) struct Report {
    pub stays_open: bool,
    pub open_ms: f64,
    pub requests: Vec<KmsRequests>,
    /// The failure of an operation that has not succeeded since.
    pub failure: Option<KmsFailure>,
}

#[derive(Default)]
pub(super) struct Ledger {
    opened_at: Option<Instant>,
    closes_at: Option<Instant>,
    open_before: Duration,
    is_closed_for_good: bool,
    requests: Vec<KmsRequests>,
    failures: BTreeMap<Operation, KmsFailure>,
}

impl Ledger {
    pub fn is_open(&self) -> bool {
        self.opened_at.is_some() && self.closes_at.is_none_or(|at| Instant::now() < at)
    }

    /// How long it was open in all.
    fn open_for(&self, now: Instant) -> Duration {
        let until = self.closes_at.map_or(now, |at| at.min(now));
        self.open_before + self.opened_at.map_or(Duration::ZERO, |at| until - at)
    }

    pub fn obey(&mut self, order: Order) -> Report {
        let now = Instant::now();
        let open_for = self.open_for(now);
        match order {
            Order::Open if !self.is_closed_for_good => {
                self.open_before = open_for;
                self.opened_at = Some(now);
                self.closes_at = None;
            }
            Order::Close => {
                self.closes_at.get_or_insert(now + CLOSES_AFTER);
            }
            Order::CloseForGood => {
                (self.open_before, self.opened_at, self.is_closed_for_good) = (open_for, None, true)
            }
            Order::Open | Order::Report => {}
        }
        Report {
            stays_open: self.opened_at.is_some() && self.closes_at.is_none(),
            open_ms: open_for.as_secs_f64() * 1e3,
            requests: self.requests.clone(),
            failure: self.failures.values().next().cloned(),
        }
    }

    pub fn record(&mut self, what: &str, outcome: KmsOutcome) {
        let now = Timestamp::now();
        match self.requests.iter_mut().find(|row| row.what == what && row.outcome == outcome) {
            Some(row) => {
                row.count += 1;
                row.last_at = now;
            }
            None => self.requests.push(KmsRequests {
                what: what.to_owned(),
                outcome,
                count: 1,
                first_at: now,
                last_at: now,
            }),
        }
    }

    /// A request that went to the KMS.
    pub fn record_sent(&mut self, operation: Operation, failure: Option<&KmsFailure>) {
        self.record(
            operation.words(),
            if failure.is_some() { KmsOutcome::Failed } else { KmsOutcome::Passed },
        );
        match failure {
            Some(failure) => self.failures.insert(operation, failure.clone()),
            None => self.failures.remove(&operation),
        };
    }
}
