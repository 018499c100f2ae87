//! What a restore would lose: the time since the snapshot, and an estimate of the writes in that time.

use super::compare::{comparable, interval_ms};
use super::wording::{about, check, time};
use crate::sandbox::RestoreDrill;
use vaultquake_model::Verdict;
use vaultquake_model::rehearsal::{RestoreCheck, SnapshotTimeSource, WriteRateSource};

/// The clocks of two machines may differ by this much.
const AHEAD_MAX_MS: f64 = 60e3;

pub(super) struct Loss {
    /// `None` if the snapshot is from the future.
    pub age_ms: Option<f64>,
    pub rate: Option<Rate>,
}

pub(super) struct Rate {
    pub per_second: f64,
    pub source: WriteRateSource,
    over_ms: f64,
}

impl Loss {
    pub fn estimate(plan: &RestoreDrill) -> Self {
        let backups = &plan.backups;
        let age_ms = plan.began_at.duration_since(backups.newest.taken_at).as_millis_f64();
        let logged = plan.logged_writes.map(|log| Rate {
            per_second: log.per_second,
            source: WriteRateSource::AuditLog,
            over_ms: log.span_ms,
        });
        let of_index = || {
            let advance = backups.newest.index?.checked_sub(comparable(backups)?.0.index?)?;
            let over_ms = interval_ms(backups).filter(|ms| *ms >= 1e3 && advance > 0)?;
            Some(Rate {
                per_second: advance as f64 * 1e3 / over_ms,
                source: WriteRateSource::RaftIndex,
                over_ms,
            })
        };
        Self {
            age_ms: if age_ms >= -AHEAD_MAX_MS { Some(age_ms.max(0.0)) } else { None },
            rate: logged.or_else(of_index),
        }
    }

    pub fn writes(&self) -> Option<u64> {
        Some((self.age_ms? / 1e3 * self.rate.as_ref()?.per_second).round() as u64)
    }

    /// For the headline.
    pub fn in_short(&self) -> Option<String> {
        let writes = self.writes().map(|writes| format!(", about {},", about(writes))).unwrap_or_default();
        Some(format!("The writes of {}{writes} would be lost.", time(self.age_ms?)))
    }

    pub fn check(&self, plan: &RestoreDrill) -> RestoreCheck {
        let newest = &plan.backups.newest;
        let is_own_time = newest.taken_at_source == SnapshotTimeSource::Content;
        let by = if is_own_time {
            "the time in the snapshot"
        } else {
            "the time of its file, which copying can reset"
        };
        let Some(age_ms) = self.age_ms else {
            let taken = newest.taken_at.strftime("%F %R UTC");
            let text = format!(
                "Its age is unknown: by {by}, it is from {taken}, which is ahead of this machine's clock."
            );
            return check("age", Verdict::Inconclusive, text);
        };
        let (verdict, limit) = match plan.rpo.map(|rpo| rpo.as_ms()) {
            None => (Verdict::Pass, String::new()),
            Some(rpo) if age_ms > rpo => (Verdict::Fail, format!(" That is over the RPO of {}.", time(rpo))),
            Some(rpo) if is_own_time => (Verdict::Pass, format!(" That is within the RPO of {}.", time(rpo))),
            Some(rpo) => {
                (Verdict::Inconclusive, format!(" So it may be older than the RPO of {}.", time(rpo)))
            }
        };
        check(
            "age",
            verdict,
            format!("The snapshot is {} old, by {by}.{limit} {}", time(age_ms), self.method(plan)),
        )
    }

    fn method(&self, plan: &RestoreDrill) -> String {
        let Some((rate, writes)) = self.rate.as_ref().zip(self.writes()) else {
            let log = if plan.has_audit_log { "an audit log of more than a second" } else { "--audit-log" };
            return format!(
                "To estimate the lost writes, give {log}, or a folder with two different snapshots."
            );
        };
        let writes = about(writes);
        let over = time(rate.over_ms);
        let per_second = if rate.per_second < 1.0 {
            format!("{:.3}", rate.per_second)
        } else {
            format!("{:.1}", rate.per_second)
        };
        match rate.source {
            WriteRateSource::AuditLog => format!(
                "About {writes} writes and logins would be lost, at the {per_second} a second in {over} of \
                 the audit log."
            ),
            WriteRateSource::RaftIndex => format!(
                "About {writes} writes to storage would be lost, at the {per_second} a second by which the \
                 Raft index advanced in the {over} between two snapshots. One request can make several."
            ),
        }
    }
}
