//! Whether the cluster could lose as many nodes as its size allows, by autopilot or, without one, by the
//! nodes' health.

use super::faults::{FaultFact, running_at};
use super::voters::Voters;
use vaultquake_model::record::SavedRun;
use vaultquake_model::{Entry, Event};

/// Autopilot can report a healthy follower as behind for a moment. If it takes this back within this time, it
/// does not decide how a run ended. By default it looks again after 2 s, and observers learn of it a little
/// later.
const MOMENT_MS: f64 = 2_500.0;
/// The run goes on as soon as it sees every voter healthy. The observer records that up to two of its polls
/// later.
const OBSERVER_LAG_MS: f64 = 400.0;

/// The time of each change, and whether every voter was healthy after it.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Redundancy {
    changes: Vec<(f64, bool)>,
    /// The times at which autopilot responded. Only changes are recorded, but each record of the term shows
    /// that it still responds.
    heard_ms: Vec<f64>,
}

/// The number of voters if none is missing. An attached cluster can have nodes that are unknown or no voters,
/// so the first number that autopilot reported counts.
fn voters(run: &SavedRun) -> usize {
    let first = run.journal.iter().find_map(|entry| match entry.event {
        Event::Redundancy { voters, .. } => Some(usize::from(voters)),
        _ => None,
    });
    match first {
        Some(count) if !run.info.backend_kind().owns_nodes() => count,
        _ => run.info.nodes.len().saturating_sub(run.info.scenario.non_voters().len()),
    }
}

impl Redundancy {
    pub(super) fn from_run(run: &SavedRun) -> Self {
        let nodes = voters(run);
        // Autopilot may promote non-voters of an attached cluster.
        let may_grow = !run.info.backend_kind().owns_nodes();
        let mut changes: Vec<(f64, bool)> = run
            .journal
            .iter()
            .filter_map(|entry| match entry.event {
                Event::Redundancy { voters, healthy, failure_tolerance } => {
                    let full = (usize::from(voters) == nodes || may_grow && usize::from(voters) > nodes)
                        && healthy == voters
                        && usize::from(failure_tolerance) >= nodes.saturating_sub(1) / 2;
                    Some((entry.t_ms, full))
                }
                _ => None,
            })
            .collect();
        changes.sort_by(|a, b| a.0.total_cmp(&b.0));
        let heard = |entry: &&Entry| {
            matches!(entry.event, Event::Redundancy { .. } | Event::Term { .. } | Event::Voters { .. })
        };
        let mut heard_ms: Vec<f64> = run.journal.iter().filter(heard).map(|entry| entry.t_ms).collect();
        heard_ms.sort_by(f64::total_cmp);
        Self { changes, heard_ms }
    }

    /// Whether every voter was healthy, and whether every node that should run was a healthy voter. These
    /// differ only while a voter is down for good.
    pub(super) fn with_and_without_dead(
        run: &SavedRun,
        faults: &[FaultFact],
        reported: &[Voters],
    ) -> (Self, Self) {
        let counted = Self::from_run(run);
        if !run.info.scenario.changes_members() {
            return (counted.clone(), counted);
        }
        let reported_ms = reported.iter().map(|voters| voters.t_ms);
        let mut times_ms: Vec<f64> =
            reported_ms.chain(faults.iter().filter_map(FaultFact::applied_ms)).collect();
        times_ms.sort_by(f64::total_cmp);
        let state = |t_ms: f64| {
            let voters = Voters::at(reported, t_ms)?;
            let mut running = running_at(run, faults, t_ms);
            running.retain(|node| run.info.scenario.votes(node));
            let is_settled = running.iter().all(|node| voters.healthy.contains(node));
            // Autopilot takes a dead node for healthy at first.
            let is_full = is_settled
                && voters.all().count() == running.len()
                && usize::from(voters.failure_tolerance) >= running.len().saturating_sub(1) / 2;
            Some(((t_ms, is_full), (t_ms, is_settled)))
        };
        let (full, settled) = times_ms.into_iter().filter_map(state).unzip();
        (Self { changes: full, ..counted.clone() }, Self { changes: settled, ..counted })
    }

    /// Whether redundancy was full at `t_ms`. `None` before the first response of autopilot.
    pub fn full_at(&self, t_ms: f64) -> Option<bool> {
        self.changes.iter().take_while(|change| change.0 <= t_ms).last().map(|change| change.1)
    }

    /// The times in which a voter was reported as missing or unhealthy.
    pub(crate) fn gaps(&self) -> impl Iterator<Item = (f64, f64)> {
        let ends_ms = self.changes.iter().skip(1).map(|next| next.0).chain([f64::INFINITY]);
        self.changes
            .iter()
            .zip(ends_ms)
            .filter(|(change, _)| !change.1)
            .map(|(change, end_ms)| (change.0, end_ms))
    }

    /// When autopilot first responded in `[from_ms, until_ms)`.
    pub fn first_heard_ms(&self, from_ms: f64, until_ms: f64) -> Option<f64> {
        let first = self.heard_ms.partition_point(|t_ms| *t_ms < from_ms);
        self.heard_ms.get(first).copied().filter(|t_ms| *t_ms < until_ms)
    }

    /// The moment from which redundancy was full without interruption until `until_ms`. Autopilot must have
    /// reported so at or after `from_ms`. Earlier responses are no evidence, and an autopilot that no longer
    /// responds gives none. The last such time span counts, because autopilot can still report full
    /// redundancy shortly after a node is lost.
    pub fn full_from(&self, from_ms: f64, until_ms: f64) -> Option<f64> {
        let until_ms = self.before_a_moment(until_ms);
        let before = &self.changes[..self.changes.partition_point(|change| change.0 < until_ms)];
        let start_ms = before.iter().rev().take_while(|change| change.1).last().map(|change| change.0);
        self.first_heard_ms(start_ms?.max(from_ms), until_ms)
    }

    /// When every voter became healthy for the first time in `[from_ms, until_ms)`.
    pub fn first_full_ms(&self, from_ms: f64, until_ms: f64) -> Option<f64> {
        let within = |change: &&(f64, bool)| change.1 && change.0 >= from_ms && change.0 < until_ms;
        self.changes.iter().find(within).map(|change| change.0)
    }

    /// `until_ms`, or the start of a momentary loss of redundancy that `until_ms` falls into, or the end of
    /// one that was just over.
    fn before_a_moment(&self, until_ms: f64) -> f64 {
        let (before, after) =
            self.changes.split_at(self.changes.partition_point(|change| change.0 < until_ms));
        let lost = before.iter().rposition(|change| change.1).and_then(|full| before.get(full + 1));
        let regained = after.iter().find(|change| change.1);
        match (lost, regained) {
            (Some(lost), Some(regained)) if regained.0 - lost.0 < MOMENT_MS => lost.0,
            (Some(_), Some(regained)) if regained.0 - until_ms < OBSERVER_LAG_MS => regained.0.next_up(),
            _ => until_ms,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use vaultquake_model::testing::steady_run;

    #[test]
    fn a_momentary_loss_does_not_decide_how_the_run_ended() {
        let changes =
            |regained_ms| vec![(1e3, true), (5e3, false), (9e3, true), (20e3, false), (regained_ms, true)];
        let heard_ms = vec![1e3, 5e3, 9e3, 20e3];
        let full_from = |regained_ms, until_ms| {
            let redundancy = Redundancy { changes: changes(regained_ms), heard_ms: heard_ms.clone() };
            redundancy.full_from(8e3, until_ms)
        };
        assert_eq!(full_from(20.2e3, 20.1e3), Some(9e3), "autopilot took it back 200 ms later");
        assert_eq!(full_from(23e3, 20.1e3), None, "it lasted for 3 s");
        assert_eq!(full_from(20.2e3, 19e3), Some(9e3));
        let lost = Redundancy { changes: vec![(1e3, true), (20e3, false)], heard_ms };
        assert_eq!(lost.full_from(8e3, 20.1e3), None, "autopilot never took it back");
    }

    #[test]
    fn a_promoted_non_voter_adds_to_the_redundancy_of_an_attached_cluster() {
        let reported = |healthy| Event::Redundancy { voters: 4, healthy, failure_tolerance: 1 };
        let mut run = steady_run().event(5e3, reported(3)).event(7e3, reported(4)).build();
        run.info.backend = "attach".into();
        let redundancy = Redundancy::from_run(&run);
        assert_eq!((redundancy.full_at(6e3), redundancy.full_at(8e3)), (Some(false), Some(true)));
    }

    #[test]
    fn an_attached_cluster_has_as_many_voters_as_it_began_with() {
        let reported =
            |voters| Event::Redundancy { voters, healthy: voters, failure_tolerance: (voters - 1) / 2 };
        let mut run = steady_run().event(1.0, reported(5)).event(2e3, reported(3)).build();
        // The values of a cluster of three do not count.
        let reported = |entry: &Entry| (1.0..=2e3).contains(&entry.t_ms);
        run.journal.retain(|entry| !matches!(entry.event, Event::Redundancy { .. }) || reported(entry));
        run.info.backend = "attach".into();
        let redundancy = Redundancy::from_run(&run);
        assert_eq!((redundancy.full_at(1e3), redundancy.full_at(3e3)), (Some(true), Some(false)));
        run.info.backend = "process".into();
        let redundancy = Redundancy::from_run(&run);
        assert_eq!((redundancy.full_at(1e3), redundancy.full_at(3e3)), (Some(false), Some(true)));
    }

    #[test]
    fn a_recovery_counts_if_the_observer_records_it_just_after_the_end() {
        let changes = vec![(32_400.0, true), (34_600.0, false), (37_420.0, true)];
        let redundancy = Redundancy { heard_ms: changes.iter().map(|change| change.0).collect(), changes };
        assert_eq!(
            [37_380.0, 36_500.0].map(|end_ms| redundancy.full_from(32e3, end_ms)),
            [Some(37_420.0), None]
        );
    }
}
