//! Two bugs hide behind a short TTL, because the token ends soon anyway. So an application gets long-lived
//! tokens at the two moments at which they would show.

use super::RunningApplication;
use std::time::Duration;
use vaultquake_cluster::machine::poll_until;
use vaultquake_model::{Event, HeldKind};

/// After the first login with a long TTL, two further ones show that the application does not reuse it.
const LOGINS_IN_TRIAL: usize = 3;
/// For an application that logs in only after its token has ended.
const MARGIN: Duration = Duration::from_secs(3);
/// A token with more time left is long-lived already.
const SHORT_TTL_MAX: Duration = Duration::from_secs(120);

impl RunningApplication {
    /// An application that logs in for each read may do so only because its last token has expired.
    pub async fn try_reuse_of_tokens(&self) {
        let Some(interval) = self.ledger.interval_of_wasted_logins() else { return };
        if !self.raise_token_ttl().await {
            return;
        }
        for _ in 0..LOGINS_IN_TRIAL {
            let before = self.ledger.login_count();
            if !poll_until(2 * interval, || self.ledger.login_count() > before).await {
                return;
            }
        }
    }

    /// An application that ignores the rejection of a revoked token would log in again at the end of its TTL.
    /// Only one that polls gets rejections until then.
    pub async fn prepare_for_revocation(&self) {
        let time_left = || self.ledger.time_left(HeldKind::Token).unwrap_or_default();
        let Some(interval) = self.ledger.polling_interval() else { return };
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
