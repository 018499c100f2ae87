//! What several rows need to know about the secrets. It is found in one pass over them.

use super::stale_reads::{Cuts, Lacking};
use super::stale_sessions::{self, Anomaly, Staleness};
use super::{Facts, KeyOp};
use crate::history::KeyHistory;
use std::collections::BTreeMap;

/// The versions that were acknowledged more than once, by key and version. The writes are sorted by the time at which they were
/// sent.
pub type ReusedVersions = BTreeMap<(u32, u64), Vec<KeyOp>>;

pub(super) fn survey(facts: &Facts) -> (ReusedVersions, Staleness, Lacking) {
    let (cuts, bound) = (Cuts::of(facts), facts.staleness_bound());
    let found = facts.history().by_secret(|found: &mut (ReusedVersions, Staleness, Lacking), secret| {
        let (reused, staleness, lacking) = found;
        find_reused_versions(secret, reused);
        let reads = stale_sessions::find(secret, |anomaly| {
            if let Anomaly::Stale(stale) = &anomaly {
                lacking.add(facts, &cuts, stale);
            }
            staleness.add(secret.key, anomaly, bound);
        });
        staleness.reads += reads;
    });
    let merged = found.into_iter().reduce(|(mut reused, staleness, lacking), other| {
        reused.extend(other.0);
        (reused, staleness.merge(other.1), lacking.merge(other.2))
    });
    merged.unwrap_or_default()
}

fn find_reused_versions(secret: &KeyHistory, reused: &mut ReusedVersions) {
    let mut undecided: Vec<KeyOp> = Vec::new();
    secret.chunks(|chunk| {
        let writes = || chunk.ops.iter().filter(|op| op.is_acknowledged_write() && op.version().is_some());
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
