//! The polls of the nodes, which are nine tenths of a journal. Those of a day would take most of a gigabyte
//! as entries.

use super::stalls::Stalls;
use std::collections::BTreeMap;
use vaultquake_model::{Entry, Event, NodeId, Phase};

/// A gap between two polls of the role is exact if it is longer than this.
pub const POLL_GAP_MIN_MS: f64 = 2_000.0;

#[derive(Clone, Copy)]
pub struct HealthCheck {
    pub t_ms: f64,
    pub latency_ms: f64,
    pub status: u16,
}

impl HealthCheck {
    /// As the journal has it.
    pub fn entry(self, node: &NodeId) -> Entry {
        let Self { t_ms, latency_ms, status } = self;
        Entry { t_ms, event: Event::Health { node: node.clone(), status, latency_ms } }
    }
}

/// The polls of each node, in the order of the journal.
#[derive(Default)]
pub struct HealthChecks(BTreeMap<NodeId, Vec<HealthCheck>>);

impl HealthChecks {
    pub(super) fn from_journal(journal: &[Entry]) -> Self {
        let mut checks = Self::default();
        journal.iter().for_each(|entry| _ = checks.take(entry));
        checks
    }

    /// Whether the entry was one.
    fn take(&mut self, entry: &Entry) -> bool {
        let Event::Health { ref node, status, latency_ms } = entry.event else { return false };
        self.0.entry(node.clone()).or_default().push(HealthCheck { t_ms: entry.t_ms, latency_ms, status });
        true
    }

    pub fn of_node(&self, node: &NodeId) -> &[HealthCheck] {
        self.0.get(node).map_or(&[], Vec::as_slice)
    }

    pub(super) fn last_ms(&self) -> f64 {
        self.0.values().flatten().map(|check| check.t_ms).fold(0.0, f64::max)
    }
}

/// A shorter journal that gives the same result. The health checks are beside it, and the polls of each
/// node's Raft index are one entry, without those that neither border a gap nor have the highest index so
/// far.
#[derive(Default)]
pub(super) struct ShortJournal {
    pub entries: Vec<Entry>,
    pub health: HealthChecks,
    pub stalls: Stalls,
    /// The place of each node's entry.
    indices: BTreeMap<NodeId, usize>,
    /// The nodes are compared at the end, with the index of that very moment.
    is_ending: bool,
    /// All polls are kept until then, because they show whether a node could know of a credential's end.
    watched_until_ms: Option<f64>,
}

impl ShortJournal {
    pub fn push(&mut self, entry: Entry) {
        self.stalls.note(&entry);
        self.is_ending |=
            matches!(entry.event, Event::Phase { phase: Phase::Collect } | Event::NodesCompared { .. });
        if matches!(entry.event, Event::Sighting { .. }) {
            self.watched_until_ms = Some(entry.t_ms + POLL_GAP_MIN_MS);
        }
        if let Event::Indices { node, samples } = &entry.event
            && !self.is_ending
        {
            let index = *self.indices.entry(node.clone()).or_insert(self.entries.len());
            if let Some(Entry { t_ms, event: Event::Indices { samples: kept, .. } }) =
                self.entries.get_mut(index)
            {
                *t_ms = t_ms.max(entry.t_ms);
                if self.watched_until_ms.is_some_and(|until_ms| entry.t_ms <= until_ms) {
                    kept.extend(samples);
                } else {
                    samples.iter().for_each(|sample| add_sample(kept, *sample));
                }
                return;
            }
        }
        if !self.health.take(&entry) {
            self.entries.push(entry);
        }
    }
}

fn add_sample(kept: &mut Vec<(f64, u64, u64)>, sample: (f64, u64, u64)) {
    match &mut kept[..] {
        [.., before, last]
            if (before.0..=sample.0).contains(&last.0)
                && sample.0 - before.0 <= POLL_GAP_MIN_MS
                && last.1 <= sample.1
                && last.2 <= sample.2 =>
        {
            *last = sample;
        }
        _ => kept.push(sample),
    }
}
