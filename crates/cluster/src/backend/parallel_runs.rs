//! The clusters of runs that go on at the same time in one process, so that each run can recognise the
//! others' servers.

use super::Cluster;
use std::sync::{Arc, Mutex, Weak};

/// Shared by all runs of one command.
#[derive(Clone)]
pub struct ParallelRuns {
    at_once: u16,
    is_crowded: bool,
    clusters: Arc<Mutex<Vec<Weak<dyn Cluster>>>>,
}

impl ParallelRuns {
    /// For a command that has at most `at_once` runs at any time.
    pub fn at_once(at_once: u16) -> Self {
        Self { at_once, is_crowded: false, clusters: Arc::default() }
    }

    /// For many small runs on each core, which measure only outages. Their observers poll less often.
    pub fn crowded(at_once: u16) -> Self {
        Self { is_crowded: true, ..Self::at_once(at_once) }
    }

    /// For a run that is alone.
    pub fn none() -> Self {
        Self::at_once(1)
    }

    /// The largest number of runs at any time, including this one; 1 means that the run is alone.
    pub fn at_most(&self) -> u16 {
        self.at_once
    }

    pub fn is_crowded(&self) -> bool {
        self.is_crowded
    }

    /// Makes a cluster known to the other runs, for as long as it exists.
    pub fn join(&self, cluster: &Arc<dyn Cluster>) {
        let mut clusters = self.clusters.lock().unwrap();
        clusters.retain(|other| other.strong_count() > 0);
        clusters.push(Arc::downgrade(cluster));
    }

    /// The process ids of the servers of all other clusters.
    pub fn pids_beside(&self, this_cluster: &Arc<dyn Cluster>) -> Vec<u32> {
        // Collected outside the lock: if a cluster is dropped here, it ends its processes.
        let clusters: Vec<_> = self.clusters.lock().unwrap().iter().filter_map(Weak::upgrade).collect();
        let others = clusters.iter().filter(|other| !Arc::ptr_eq(other, this_cluster));
        others.flat_map(|other| other.pids()).collect()
    }
}
