//! The sizes at which a takeover is measured: that of the cluster, or three that this machine can fill in
//! time.

use std::path::Path;
use std::time::Duration;
use vaultquake_cluster::machine;
use vaultquake_inspect::intake::running::Size;
use vaultquake_model::Fill;

/// Creating one takes about as long as creating this many leases, which are the unit of all weights.
const ENTITY_WEIGHT: f64 = 5.0;
const MOUNT_WEIGHT: f64 = 50.0;
/// A lighter store loads in a fraction of a second.
const WEIGHT_MIN: f64 = 2_000.0;
const WEIGHT_MAX: f64 = 2_000_000.0;
const FILLED_PER_CORE_SECOND: f64 = 250.0;
/// Other storage does not write concurrent requests together.
const RAFT_SPEED_UP: f64 = 4.0;
const LOADED_PER_SECOND_MIN: f64 = 5_000.0;
/// The leases that fit into a MiB of memory or disk, for three nodes and a saved store.
const LEASES_PER_MIB: u64 = 25;

#[derive(Clone, Copy, Debug)]
pub struct Trial {
    pub fill: Fill,
    /// The share of the cluster's size.
    pub share: f64,
    pub kills: u64,
    pub filling_s: u64,
}

impl Trial {
    pub fn loading_s(&self) -> u64 {
        (weight(&self.fill) / LOADED_PER_SECOND_MIN) as u64
    }
}

pub struct Capacity {
    weight: f64,
    per_second: f64,
}

impl Capacity {
    /// Filling may take a quarter of the time limit.
    pub fn of_this_machine(within: Duration, out: &Path, is_raft: bool) -> Self {
        let per_second = FILLED_PER_CORE_SECOND * f64::from(machine::facts().cores.min(4))
            / if is_raft { 1.0 } else { RAFT_SPEED_UP };
        let free_mib = [machine::free_memory_mib(), machine::free_disk_mib(out)].into_iter().flatten().min();
        // A power of two rarely changes, so the saved stores fit again.
        let by_room = free_mib.map_or(WEIGHT_MAX, |mib| (LEASES_PER_MIB << mib.max(1).ilog2()) as f64);
        Self { weight: (per_second * within.as_secs_f64() / 4.0).min(by_room).min(WEIGHT_MAX), per_second }
    }
}

pub fn as_fill(size: &Size) -> Fill {
    let leases = Option::unwrap_or_default(size.leases);
    let entities = Option::unwrap_or_default(size.entities);
    let mounts = Option::unwrap_or_default(size.mounts);
    Fill { leases, entities, mounts, ..Fill::EMPTY }
}

fn weight(fill: &Fill) -> f64 {
    f64::from(fill.leases) + ENTITY_WEIGHT * f64::from(fill.entities) + MOUNT_WEIGHT * f64::from(fill.mounts)
}

/// The largest comes first. Each count has two digits, so that a saved store also fits after some growth.
pub fn trials(size: &Size, capacity: &Capacity) -> Vec<Trial> {
    let whole = as_fill(size);
    let fitting =
        (capacity.weight / weight(&whole)).min(f64::from(Fill::MOUNTS_MAX) / f64::from(whole.mounts));
    let trial = |share: f64, kills| {
        let [leases, entities, mounts] = [whole.leases, whole.entities, whole.mounts]
            .map(|count| crate::words::two_digits(f64::from(count) * share).round() as u32);
        let fill = Fill { leases, entities, mounts, ..whole };
        Trial {
            fill,
            share: weight(&fill) / weight(&whole),
            kills,
            filling_s: (weight(&fill) / capacity.per_second) as u64,
        }
    };
    if weight(&whole) < WEIGHT_MIN {
        Vec::new()
    } else if fitting >= 1.0 {
        vec![trial(1.0, 3)]
    } else {
        vec![trial(fitting / 2.0, 2), trial(fitting / 4.0, 1), trial(fitting / 8.0, 1)]
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_cluster_is_tried_at_its_size_or_at_three_that_fit() {
        let tried = |leases| {
            let all = trials(
                &Size { leases: Some(leases), ..Size::default() },
                &Capacity { weight: 160e3, per_second: 1.0 },
            );
            all.iter().map(|trial| trial.fill.leases).collect::<Vec<_>>()
        };
        assert!(tried(50).is_empty());
        assert_eq!([tried(100_004), tried(103_000)], [[100_000]; 2]);
        assert_eq!([tried(412_000), tried(u32::MAX)], [[80_000, 40_000, 20_000]; 2]);
    }
}
