//! Two bugs hide behind a short TTL, because the token or lease expires soon anyway. So an application gets
//! long-lived ones at the two moments at which those bugs would show.

use super::RunningApplication;
use crate::ledger::DroppedCredentials;
use std::time::Duration;
use tokio::time::sleep;
use vaultquake_cluster::machine::poll_until;
use vaultquake_cluster::tasks::join_all;
use vaultquake_model::{Application, Event, HeldKind};

/// After the first credential with a long TTL, two further ones show that the application does not reuse it.
const ISSUES_IN_TRIAL: usize = 3;
/// For an application that logs in only after its token has ended.
const MARGIN: Duration = Duration::from_secs(3);
/// A token with more time left is long-lived already.
const SHORT_TTL_MAX: Duration = Duration::from_secs(120);

impl RunningApplication {
    /// An application that keeps getting new tokens or leases may do so only because they expire so soon.
    pub async fn try_reuse_of_credentials(&self) {
        let mut sources = self.ledger.dropped_credentials();
        sources.retain(|it| u64::from(it.newest.ttl_s) < Application::LONG_TTL.0.as_secs());
        // A lease lives no longer than its token.
        if !sources.is_empty() && self.raise_token_ttl().await {
            join_all(sources.iter().map(|dropped| self.try_reuse(dropped))).await;
        }
    }

    async fn try_reuse(&self, DroppedCredentials { newest, interval }: &DroppedCredentials) {
        if newest.kind == HeldKind::Lease {
            if !self.access.raise_lease_ttl(&self.operator, &newest.source).await {
                return;
            }
            // An application with several leases has a reason to replace each of the short-lived ones.
            sleep(Duration::from_secs(newest.ttl_s.into())).await;
        }
        for _ in 0..ISSUES_IN_TRIAL {
            let before = self.ledger.issue_count(&newest.source);
            let is_issued = || self.ledger.issue_count(&newest.source) > before;
            if !poll_until(2 * *interval + MARGIN, is_issued).await {
                return;
            }
            // Those that follow at once belong to the same piece of work.
            sleep(*interval / 2).await;
        }
    }

    /// An application that ignores the rejection of a revoked token would log in again at the end of its TTL.
    /// So it needs a token that it will still send after the revocation.
    pub async fn prepare_for_revocation(&self) {
        let time_left = || self.ledger.time_left(HeldKind::Token).unwrap_or_default();
        let until_next_certificate = self
            .ledger
            .time_left(HeldKind::Certificate)
            .filter(|left| *left < SHORT_TTL_MAX && !self.ledger.has_renewed_token());
        let Some(interval) = self.ledger.polling_interval().or(until_next_certificate) else {
            poll_until(time_left().min(SHORT_TTL_MAX), || !self.ledger.is_near_max_ttl()).await;
            return;
        };
        if !self.ledger.keeps_last_login() || time_left() > SHORT_TTL_MAX || !self.raise_token_ttl().await {
            return;
        }
        poll_until(time_left() + interval + MARGIN, || time_left() > SHORT_TTL_MAX).await;
        if let Err(error) = self.access.restore_token_ttl(&self.operator).await {
            let reason = format!("the token TTL of {} could not be restored: {error}", self.spec.id);
            self.ledger.journal.write(Event::HarnessError { reason });
        }
    }

    /// Returns whether it was raised. If not, the judge has only the short TTL, and says so.
    async fn raise_token_ttl(&self) -> bool {
        !self.is_job() && !self.has_ended() && self.access.raise_token_ttl(&self.operator).await.is_ok()
    }
}
