//! The role that each node reported, and how long consecutive polls confirm it.
//!
//! A poll has a short deadline, so that the start of a hang is known exactly. A healthy node on a busy
//! machine misses that deadline too. So a node keeps its role through late polls, if it goes on responding
//! and no fault has taken it down.

use super::polls::{HealthCheck, HealthChecks};
use super::{FaultFact, Spans};
use std::collections::BTreeMap;
use vaultquake_model::record::SavedRun;
use vaultquake_model::{Event, NodeId, Role};

/// After a missed poll, a node that responds to nothing for longer than this is unreachable. No election
/// timeout is shorter.
const SILENT_MAX_MS: f64 = 1_000.0;

#[derive(Clone, Debug, PartialEq)]
pub struct RoleTrack {
    pub node: NodeId,
    pub segments: Vec<RoleSegment>,
    /// When a poll of the node was answered or failed, or a health check confirmed a late one. Sorted.
    polled_ms: Vec<f64>,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub struct RoleSegment {
    /// The first poll that saw the role.
    pub start_ms: f64,
    /// The last poll that saw it. Between the first and the last poll, the role is as certain as polls can
    /// make it.
    pub last_ms: f64,
    pub role: Role,
}

impl RoleTrack {
    /// The last role that was seen at or before `t_ms`.
    pub fn at(&self, t_ms: f64) -> Option<Role> {
        let after = self.segments.partition_point(|segment| segment.start_ms <= t_ms);
        after.checked_sub(1).map(|i| self.segments[i].role)
    }

    /// The first and the last poll of each time in which the node had this role.
    pub(crate) fn seen_as(&self, role: Role) -> impl Iterator<Item = (f64, f64)> {
        let segments = self.segments.iter().filter(move |segment| segment.role == role);
        segments.map(|segment| (segment.start_ms, segment.last_ms))
    }

    /// The segments that begin in `[from_ms, until_ms)`.
    pub(crate) fn begun_within(&self, from_ms: f64, until_ms: f64) -> impl Iterator<Item = &RoleSegment> {
        let later = &self.segments[self.segments.partition_point(|segment| segment.start_ms < from_ms)..];
        later.iter().take_while(move |segment| segment.start_ms < until_ms)
    }

    /// The times in which the node may have been active: from the last poll that saw another role before, to
    /// the first poll that saw another role afterwards.
    pub fn may_be_active(&self) -> impl Iterator<Item = (f64, f64)> {
        let active = self.segments.iter().enumerate().filter(|(_, segment)| segment.role == Role::Active);
        active.map(|(i, segment)| {
            let before = i.checked_sub(1).map(|i| self.segments[i].last_ms);
            let after = self.segments.get(i + 1).map(|next| next.start_ms);
            (before.unwrap_or(segment.start_ms), after.unwrap_or(f64::INFINITY))
        })
    }

    /// The first time span of more than `longest_ms` in `[from_ms, until_ms]` without data about the node. A
    /// node that was last seen down is known to be down, because only changes and responses are recorded.
    pub fn unwatched(&self, from_ms: f64, until_ms: f64, longest_ms: f64) -> Option<(f64, f64)> {
        let within = self.polled_ms.iter().copied().filter(|t_ms| (from_ms..until_ms).contains(t_ms));
        let mut last_ms = from_ms;
        for t_ms in within.chain([until_ms]) {
            let down = matches!(self.at(last_ms), Some(Role::Unreachable | Role::Sealed));
            if t_ms - last_ms > longest_ms && !down {
                return Some((last_ms, t_ms));
            }
            last_ms = t_ms;
        }
        None
    }
}

pub(super) fn tracks(run: &SavedRun, faults: &[FaultFact], health: &HealthChecks) -> Vec<RoleTrack> {
    let mut tracks = as_polled(run);
    let claims = tracks.iter().flat_map(|track| track.seen_as(Role::Active));
    let elections: Spans<()> = claims.map(|(start_ms, _)| (start_ms, start_ms, ())).collect();
    for track in &mut tracks {
        track.remove_late_polls(faults, health.of_node(&track.node), &elections);
    }
    tracks
}

impl RoleTrack {
    fn remove_late_polls(&mut self, faults: &[FaultFact], checks: &[HealthCheck], elections: &Spans<()>) {
        let serves = |segment: &RoleSegment| matches!(segment.role, Role::Active | Role::Standby);
        let mut polled = std::mem::take(&mut self.segments).into_iter().peekable();
        while let Some(mut segment) = polled.next() {
            let is_missed = segment.role == Role::Unreachable;
            let Some(before) = self.segments.last_mut().filter(|before| is_missed && serves(before)) else {
                self.segments.push(segment);
                continue;
            };
            let next = polled.peek().copied();
            let start_ms = segment.start_ms;
            let end_ms = next.map_or(f64::INFINITY, |next| next.start_ms);
            let fault = faults.iter().find(|fault| fault.has_down(&self.node, start_ms, end_ms));
            // A node that responds again before the fault takes effect has not felt it yet.
            let fault = fault.filter(|fault| {
                fault.requested_ms <= start_ms || fault.applied_ms().is_none_or(|t_ms| t_ms < end_ms)
            });
            let responded_until_ms = match (fault, next) {
                (Some(fault), _) => Some(fault.requested_ms),
                (None, Some(next)) => {
                    // Otherwise the node would seem to have led beside the winner of an election.
                    let has_rival = before.role == Role::Active
                        && next.role == Role::Active
                        && elections.touching(before.last_ms.next_up(), end_ms.next_down()).next().is_some();
                    if serves(&next) && !has_rival { Some(end_ms) } else { None }
                }
                (None, None) => checks.last().map(|last| last.t_ms),
            };
            let responses_ms =
                responded_until_ms.and_then(|until_ms| responses_ms(checks, start_ms, until_ms));
            match (responses_ms, fault) {
                (None, _) => self.segments.push(segment),
                (Some(responses_ms), Some(fault)) => {
                    self.polled_ms.extend(responses_ms);
                    segment.start_ms = fault.requested_ms.next_up();
                    segment.last_ms = segment.last_ms.max(segment.start_ms);
                    self.segments.push(segment);
                }
                (Some(responses_ms), None) => {
                    self.polled_ms.extend(responses_ms);
                    if let Some(same) = polled.next_if(|next| next.role == before.role) {
                        before.last_ms = same.last_ms;
                    }
                }
            }
        }
        self.polled_ms.sort_by(f64::total_cmp);
    }
}

/// When the node responded to health checks in this time. `None` if one failed, or if it was silent for too
/// long.
fn responses_ms(checks: &[HealthCheck], from_ms: f64, until_ms: f64) -> Option<Vec<f64>> {
    let later = &checks[checks.partition_point(|check| check.t_ms < from_ms)..];
    let within = &later[..later.partition_point(|check| check.t_ms <= until_ms)];
    let times_ms: Vec<_> =
        [from_ms].into_iter().chain(within.iter().map(|check| check.t_ms)).chain([until_ms]).collect();
    let has_responded = from_ms < until_ms
        && within.iter().all(|check| check.status != 0)
        && times_ms.array_windows().all(|[earlier_ms, later_ms]| later_ms - earlier_ms <= SILENT_MAX_MS);
    has_responded.then_some(times_ms)
}

fn as_polled(run: &SavedRun) -> Vec<RoleTrack> {
    let mut seen: BTreeMap<&NodeId, Vec<(f64, f64, Role)>> = BTreeMap::new();
    let mut polled: BTreeMap<&NodeId, Vec<f64>> = BTreeMap::new();
    for entry in &run.journal {
        match &entry.event {
            Event::Role { node, role, previous_ms } => {
                seen.entry(node).or_default().push((entry.t_ms, *previous_ms, *role));
                polled.entry(node).or_default().extend([*previous_ms, entry.t_ms]);
            }
            Event::Indices { node, samples } => {
                polled.entry(node).or_default().extend(samples.iter().map(|sample| sample.0));
            }
            _ => {}
        }
    }
    let track = |node: &NodeId| {
        let mut changes = seen.remove(node).unwrap_or_default();
        changes.sort_by(|a, b| a.0.total_cmp(&b.0));
        let mut polled_ms = polled.remove(node).unwrap_or_default();
        polled_ms.sort_by(f64::total_cmp);
        let segments = changes
            .iter()
            .enumerate()
            .map(|(i, &(start_ms, _, role))| {
                let last_ms = match changes.get(i + 1) {
                    Some(&(_, previous_ms, _)) => previous_ms,
                    None => polled_ms.last().copied().unwrap_or(start_ms),
                };
                RoleSegment { start_ms, last_ms: last_ms.max(start_ms), role }
            })
            .collect();
        RoleTrack { node: node.clone(), segments, polled_ms }
    };
    run.info.nodes.iter().map(|node| &node.id).map(track).collect()
}

#[cfg(test)]
mod tests {
    use crate::facts::Facts;
    use vaultquake_model::Role::{Active, Sealed, Standby, Unreachable};
    use vaultquake_model::testing::*;
    use vaultquake_model::{Event, FaultKind, Role};

    /// A poll of the leader n1 times out at 10 s.
    fn missed() -> RunBuilder {
        RunBuilder::new().phases(0.0, 12e3, 27e3, 40e3).role("n1", 10_000.0, Unreachable, 9_700.0)
    }

    fn back(run: RunBuilder, t_ms: f64, role: Role) -> RunBuilder {
        run.role("n1", t_ms, role, t_ms - 300.0)
    }

    fn checked(run: RunBuilder, times_ms: impl IntoIterator<Item = u32>, status: u16) -> RunBuilder {
        let check = || Event::Health { node: node("n1"), status, latency_ms: 300.0 };
        times_ms.into_iter().fold(run, |run, t_ms| run.event(f64::from(t_ms), check()))
    }

    fn hit(run: RunBuilder, kind: FaultKind, requested_ms: f64, applied_ms: f64) -> RunBuilder {
        run.requested(requested_ms, "f1", kind, "leader", &["n1"]).applied(applied_ms, "f1")
    }

    /// The changes of n1 after its first role.
    fn changes(run: RunBuilder) -> Vec<(f64, Role)> {
        let run = run.build();
        let facts = Facts::of(&run);
        facts.roles[0].segments[1..].iter().map(|it| (it.start_ms.round(), it.role)).collect()
    }

    #[test]
    fn a_node_that_goes_on_responding_keeps_its_role() {
        let busy = || checked(missed(), (10_400..15_000).step_by(500), 200);
        assert_eq!(changes(back(missed(), 10_100.0, Active)), []);
        assert_eq!(changes(back(busy(), 15_000.0, Active)), []);
        assert_eq!(changes(back(busy(), 15_000.0, Standby)), [(15_000.0, Standby)]);
        assert_eq!(changes(busy()), []);

        let run = back(busy(), 15_000.0, Active).build();
        assert_eq!(Facts::of(&run).roles[0].segments[0].last_ms, 40e3);
    }

    #[test]
    fn a_node_that_hangs_or_is_down_is_unreachable_from_its_first_missed_poll() {
        let paused = hit(missed(), FaultKind::Pause, 9_720.0, 9_721.0).healed(10_200.0, "f1");
        for (case, run) in [
            ("it hangs", back(checked(missed(), [12_000], 200), 12_010.0, Active)),
            ("it refuses connections", back(checked(missed(), [10_050], 0), 10_400.0, Standby)),
            ("it has restarted", back(missed(), 10_400.0, Sealed)),
            ("it is paused for a moment", back(paused, 10_100.0, Active)),
            ("it never responds again", checked(missed(), [9_900], 200)),
            ("it hangs long before its fault", hit(missed(), FaultKind::Kill, 12_000.0, 12_001.0)),
            ("another node has led", back(missed().role("n2", 10_200.0, Active, 10_100.0), 10_400.0, Active)),
        ] {
            assert_eq!(changes(run).first(), Some(&(10_000.0, Unreachable)), "{case}");
        }
    }

    #[test]
    fn a_late_poll_just_before_a_fault_leaves_the_leader_known() {
        let upgraded = back(hit(missed(), FaultKind::Upgrade, 10_005.0, 10_300.0), 10_050.0, Active);
        let upgraded = upgraded.role("n1", 10_310.0, Unreachable, 10_290.0);
        let killed = hit(missed(), FaultKind::Kill, 10_005.0, 10_006.0);
        for (run, down_ms) in [(upgraded, 10_310.0), (killed, 10_005.0)] {
            let run = run.build();
            let facts = Facts::of(&run);
            assert_eq!(facts.failovers.len(), 1);
            assert_eq!(
                facts.roles[0].seen_as(Unreachable).map(|ms| ms.0.round()).collect::<Vec<_>>(),
                [down_ms]
            );
        }
    }
}
