//! Revocations that PostgreSQL refused because another one changed the same row of its catalogue.

use crate::facts::Facts;
use crate::facts::logged_errors::CATALOGUE_CONFLICT;

/// The server tries again after 10 to 30 s.
const RETRY_MAX_MS: f64 = 30_000.0;
/// With a margin for the time between two looks at the database.
pub(super) const RETRY_MIN_MS: f64 = 9_000.0;

/// The lines of the servers' logs with their times, the earliest first.
pub(super) struct Conflicts<'f>(Vec<(f64, &'f str)>);

impl<'f> Conflicts<'f> {
    pub fn logged_in(facts: &'f Facts) -> Self {
        let mut all = Vec::new();
        for (node, log) in &facts.run.logs {
            let lines = log.lines().filter(|line| line.contains(CATALOGUE_CONFLICT));
            all.extend(lines.filter_map(|line| Some((*facts.logged_at_ms(node, line)?.first()?, line))));
        }
        all.sort_by(|a, b| a.0.total_cmp(&b.0));
        Self(all)
    }

    /// Takes a conflict of the lease's role between its end and `until_ms`, and returns when the retry is
    /// due. The history has no ids of leases, so each conflict is used only once.
    pub fn take_retry_ms(&mut self, subject: &str, end_ms: f64, until_ms: f64) -> Option<f64> {
        let path = format!("/creds/{}/", subject.split_once('/')?.0);
        let index = self
            .0
            .iter()
            .position(|(t_ms, line)| (end_ms..until_ms).contains(t_ms) && line.contains(&path))?;
        Some(self.0.remove(index).0 + RETRY_MAX_MS)
    }
}
