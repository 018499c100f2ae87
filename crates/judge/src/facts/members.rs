//! Who belonged to the cluster in a run with nodes that stay down or join, and which faults cost it the
//! quorum.

use super::faults::running_at;
use super::voters::Voters;
use super::{Facts, FaultFact};
use vaultquake_model::{FaultKind, NodeId};

/// A process has ended this long after its signal, also if it stops in good order.
const ENDED_MS: f64 = 500.0;

fn are_dead(dead: &[&NodeId]) -> Option<String> {
    let names: Vec<_> = dead.iter().map(|node| node.as_str()).collect();
    match names[..] {
        [] => None,
        [one] => Some(format!("{one} is dead and still a voter")),
        _ => Some(format!("{} are dead and still voters", names.join(", "))),
    }
}

impl<'a> Facts<'a> {
    pub(crate) fn running_at(&self, t_ms: f64) -> Vec<&'a NodeId> {
        running_at(self.run, &self.faults, t_ms)
    }

    /// How many of these nodes vote.
    pub(crate) fn voters_among<'n>(&self, nodes: impl IntoIterator<Item = &'n NodeId>) -> usize {
        nodes.into_iter().filter(|node| self.run.info.scenario.votes(node)).count()
    }

    /// The number of voters with which the cluster began.
    pub(crate) fn voter_count(&self) -> usize {
        self.nodes().saturating_sub(self.run.info.scenario.non_voters().len())
    }

    /// Whether a majority of the first voters is left without these nodes.
    pub(crate) fn keeps_majority_without(&self, nodes: &[NodeId]) -> bool {
        self.voter_count().saturating_sub(self.voters_among(nodes)) > self.voter_count() / 2
    }

    pub(crate) fn running_at_end(&self) -> Vec<&'a NodeId> {
        self.running_at(f64::INFINITY)
    }

    /// Whether the scenario had taken the node down for good by `t_ms`.
    pub(crate) fn is_dead(&self, node: &NodeId, t_ms: f64) -> bool {
        self.faults.iter().any(|fault| fault.stays_down() && fault.has_down(node, t_ms, t_ms))
    }

    /// Autopilot is polled, so a `join` or `remove-peer` can be newer than its last response.
    fn voters_at(&self, t_ms: f64) -> Option<Vec<&NodeId>> {
        let reported = Voters::at(&self.voters, t_ms)?;
        let mut voters: Vec<_> = reported.all().collect();
        let is_newer =
            |it: &&FaultFact| it.applied_ms().is_some_and(|ms| (reported.t_ms..=t_ms).contains(&ms));
        for change in self.faults.iter().filter(|it| it.kind.is_of_members()).filter(is_newer) {
            voters.retain(|node| !change.nodes.contains(node));
            if change.kind == FaultKind::Join {
                voters.extend(change.nodes.iter());
            }
        }
        Some(voters)
    }

    /// The voters that no fault had down at `t_ms`, and all voters, if the first are no majority.
    pub(crate) fn without_quorum_at(&self, t_ms: f64) -> Option<(usize, usize)> {
        let voters = self.voters_at(t_ms)?;
        let is_up = |node: &&NodeId| !self.faults.iter().any(|fault| fault.has_down(node, t_ms, t_ms));
        let left = voters.iter().copied().filter(is_up).count();
        let all = voters.len();
        if left * 2 <= all { Some((left, all)) } else { None }
    }

    /// In words, if this fault took the quorum although the cluster as it began would have kept it, beside
    /// non-voters that run, or for good. The count of voters is not enough: writes must have been tried, and
    /// none acknowledged, until a heal began.
    pub(crate) fn lost_quorum(&self, fault: &FaultFact) -> Option<String> {
        if fault.down().is_empty() {
            return None;
        }
        let applied_ms = fault.applied_ms()?;
        let (left, all) = self.without_quorum_at(applied_ms)?;
        let voters = self.voters_at(applied_ms)?;
        let dead: Vec<_> = voters.iter().copied().filter(|node| self.is_dead(node, applied_ms)).collect();
        let had_it = (left + self.voters_among(fault.down())) * 2 > all;
        // A cut also takes down the nodes that it leaves without a majority.
        let aims_at = |it: &FaultFact, node: &NodeId| {
            it.nodes.contains(node) && it.has_down(node, applied_ms, applied_ms) && !it.stays_down()
        };
        let away = voters.iter().filter(|node| self.faults.iter().any(|it| aims_at(it, node))).count();
        let are_few_away = away <= self.voter_count().saturating_sub(1) / 2;
        let non_voters = self.run.info.scenario.non_voters().iter();
        let bystanders: Vec<_> = non_voters
            .filter(|node| !self.faults.iter().any(|it| aims_at(it, node)) && !self.is_dead(node, applied_ms))
            .map(NodeId::as_str)
            .collect();
        let heals = self.faults.iter().filter_map(|other| other.heal_requested_ms);
        let until_ms = heals.filter(|t_ms| *t_ms > applied_ms).fold(f64::INFINITY, f64::min);
        // A killed node may still acknowledge what reaches it in the next moment.
        let writes = || self.history().writes().within(applied_ms + ENDED_MS, until_ms);
        let have_stopped =
            || writes().next().is_some() && !writes().any(|op| op.is_ok() && op.done_ms() < until_ms);
        if !had_it || !are_few_away && bystanders.is_empty() || !have_stopped() {
            return None;
        }

        let mut reason = are_dead(&dead).map(|dead| format!(" ({dead})")).unwrap_or_default();
        if !bystanders.is_empty() {
            reason += &format!(", and {} ran without a vote", bystanders.join(", "));
        }
        Some(format!(
            "{} {} cost the quorum: {left} of {all} voters were left{reason}",
            fault.kind, fault.target
        ))
    }

    /// The voters at the end, if the scenario has changed them.
    pub(crate) fn describe_voters(&self) -> Option<String> {
        let voters = Voters::at(&self.voters, self.watched_until_ms())?;
        let dead: Vec<_> = voters.all().filter(|node| self.is_dead(node, self.end_ms)).collect();
        let all = voters.all().count();
        let healthy = voters.healthy.len();
        let counted = format!(
            "autopilot last saw {healthy} of {all} voters healthy, failure tolerance {}",
            voters.failure_tolerance
        );
        let removed = self.removed_members().into_iter().filter(|(node, t_ms)| self.is_dead(node, *t_ms));
        let removed = removed.map(|(node, t_ms)| self.describe_removal(node, t_ms));
        let unwell = self
            .running_at_end()
            .into_iter()
            .filter(|node| self.run.info.scenario.votes(node) && !voters.healthy.contains(node));
        let unwell = unwell.map(|node| format!("{node} should run and is no healthy voter"));
        Some(unwell.chain(are_dead(&dead)).chain(removed).chain([counted]).collect::<Vec<_>>().join("; "))
    }
}
