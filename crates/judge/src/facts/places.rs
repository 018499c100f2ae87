//! Where requests are in the history. These lists grow with the run, so only the library asks for them.

use super::stale_sessions::{self, Anomaly};
use super::{Facts, KeyOp, LoadOps, Part, ReusedVersions};
use crate::history::KeyHistory;
use std::collections::BTreeMap;

impl Facts<'_> {
    pub fn places_of_load(&self, load: &LoadOps) -> Vec<u32> {
        self.of_load(load).iter().map(|op| op.at).collect()
    }

    pub fn places_of_part(&self, part: &Part) -> Vec<u32> {
        self.of_part(part).iter().map(|op| op.at).collect()
    }

    pub fn places_of_writes(&self) -> Vec<u32> {
        self.history().writes().iter().map(|op| op.at).collect()
    }

    pub fn all_reused_versions(&self) -> &ReusedVersions {
        &self.survey().reused_versions
    }

    /// By key: its requests, how many of its reads a standby may have served, and its anomalies.
    pub fn all_by_key(&self) -> BTreeMap<u32, (Vec<KeyOp>, u64, Vec<Anomaly>)> {
        let found = self.history().by_secret(|found: &mut Vec<_>, secret: &KeyHistory| {
            let mut ops = Vec::new();
            let mut anomalies = Vec::new();
            secret.each(|op| ops.push(*op));
            let reads = stale_sessions::find(secret, |anomaly| anomalies.push(anomaly));
            found.push((secret.key, (ops, reads, anomalies)));
        });
        found.into_iter().flatten().collect()
    }
}
