//! What several rows need to know about the secrets. It is found in one pass over them.

use super::stale_reads::{Cuts, Lacking};
use super::stale_sessions::{self, Anomaly, Staleness};
use super::{Facts, KeyOp};
use crate::history::KeyHistory;
use std::collections::BTreeMap;

/// The versions that were acknowledged more than once, by key and version. The writes are sorted by the time
/// at which they were sent.
pub type ReusedVersions = BTreeMap<(u32, u64), Vec<KeyOp>>;

#[derive(Default)]
pub struct Survey {
    pub reused_versions: ReusedVersions,
    pub staleness: Staleness,
    pub(super) lacking: Lacking,
}

impl Survey {
    fn merge(mut self, other: Self) -> Self {
        self.reused_versions.extend(other.reused_versions);
        Self {
            staleness: self.staleness.merge(other.staleness),
            lacking: self.lacking.merge(other.lacking),
            ..self
        }
    }
}

impl Facts<'_> {
    pub(crate) fn survey(&self) -> &Survey {
        if self.survey.get().is_none() {
            self.survey_with(|(): &mut (), _, _| {});
        }
        self.survey.get().expect("it was just made")
    }

    /// Like [`crate::history::History::by_secret`], and makes the survey on the way unless it exists. `add`
    /// also gets the reused versions, which are complete for its secret.
    pub(crate) fn survey_with<T: Default + Send>(
        &self,
        add: impl Fn(&mut T, &KeyHistory, &ReusedVersions) + Sync,
    ) -> Vec<T> {
        if let Some(survey) = self.survey.get() {
            return self
                .history()
                .by_secret(|accumulated, secret| add(accumulated, secret, &survey.reused_versions));
        }
        let cuts = Cuts::from_facts(self);
        let limits = self.staleness_limits();
        let found = self.history().by_secret(|(survey, accumulated): &mut (Survey, T), secret| {
            let Survey { reused_versions, staleness, lacking } = survey;
            find_reused_versions(secret, reused_versions);
            let reads = stale_sessions::find(secret, |anomaly| {
                if let Anomaly::Stale(stale) = &anomaly
                    && !stale.read.is_remote()
                {
                    lacking.add(self, &cuts, stale);
                }
                staleness.add(self, secret.key, anomaly, limits);
            });
            staleness.reads += reads;
            add(accumulated, secret, reused_versions);
        });
        let (surveys, accumulated): (Vec<_>, Vec<_>) = found.into_iter().unzip();
        // Nobody waits for another thread's survey: a thread that works in parallel may take up a task that
        // needs it.
        let _ = self.survey.set(surveys.into_iter().reduce(Survey::merge).unwrap_or_default());
        accumulated
    }
}

fn find_reused_versions(secret: &KeyHistory, reused: &mut ReusedVersions) {
    let mut undecided: Vec<KeyOp> = Vec::new();
    secret.chunks(|chunk| {
        let writes = || chunk.writes.iter().copied().filter(|op| op.is_ok() && op.version().is_some());
        let is_undecided =
            |op: &&KeyOp| !chunk.is_last && op.version() >= Some(chunk.future.acknowledged_version);
        let earlier = std::mem::take(&mut undecided);
        let mut versions: Vec<_> = earlier.iter().chain(writes()).filter_map(KeyOp::version).collect();
        versions.sort();
        let twice: Vec<u64> =
            versions.windows(2).filter(|pair| pair[0] == pair[1]).map(|pair| pair[0]).collect();
        if !twice.is_empty() {
            for op in earlier.iter().chain(writes()).filter(|op| !is_undecided(op)) {
                if let Some(version) = op.version().filter(|version| twice.binary_search(version).is_ok()) {
                    reused.entry((secret.key, version)).or_default().push(*op);
                }
            }
        }
        undecided.extend(earlier.iter().chain(writes()).filter(is_undecided));
    });
    for (_, writes) in reused.range_mut((secret.key, 0)..=(secret.key, u64::MAX)) {
        writes.sort_by_key(|op| (op.sent_us, op.id));
    }
}
