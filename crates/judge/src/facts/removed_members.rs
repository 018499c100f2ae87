//! The nodes that autopilot or an operator removed from the cluster.

use super::Facts;
use std::collections::BTreeMap;
use vaultquake_model::{Event, FaultKind, NodeId};

impl Facts<'_> {
    /// The nodes that were no members when the run ended, and since when.
    pub(crate) fn removed_members(&self) -> BTreeMap<&NodeId, f64> {
        let mut removed = BTreeMap::new();
        for (t_ms, event) in self.events() {
            match event {
                Event::Membership { node, is_member: false } => {
                    removed.insert(node, t_ms);
                }
                Event::Membership { node, is_member: true } => {
                    removed.remove(node);
                }
                _ => {}
            }
        }
        removed
    }

    /// The same in words, without the nodes that were down for good by then; `None` if there is no other.
    pub(crate) fn describe_removed_members(&self) -> Option<String> {
        let removed = self.removed_members().into_iter().filter(|(node, t_ms)| !self.is_dead(node, *t_ms));
        let removed: Vec<String> = removed.map(|(node, t_ms)| self.describe_removal(node, t_ms)).collect();
        if removed.is_empty() { None } else { Some(removed.join("; ")) }
    }

    /// Describes a node that could not be healed, because the cluster itself had removed it during the fault.
    pub(crate) fn removal_before_heal(&self) -> Option<String> {
        let (node, t_ms) = self.removed_members().into_iter().find(|(node, t_ms)| {
            self.faults.iter().any(|fault| {
                let is_during = fault.requested_ms < *t_ms && Some(*t_ms) < fault.heal_requested_ms;
                is_during
                    && fault.heal_failed.is_some()
                    && fault.kind != FaultKind::Lose
                    && fault.nodes.contains(node)
            })
        })?;
        if self.run.info.scenario.changes_members() { None } else { Some(self.describe_removal(node, t_ms)) }
    }

    pub(super) fn describe_removal(&self, node: &NodeId, t_ms: f64) -> String {
        let mut faults = self.faults.iter().rev();
        let fault = faults.find(|fault| fault.nodes.contains(node) && fault.requested_ms <= t_ms);
        let after = fault.map_or(String::new(), |fault| {
            format!(", {:.1} s after {} ({}) began", (t_ms - fault.requested_ms) / 1e3, fault.id, fault.kind)
        });
        format!("{node} is no longer a member since {:.1} s into the run{after}", t_ms / 1e3)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use vaultquake_model::testing::{kill_run, node, steady_run};

    #[test]
    fn a_failed_heal_is_the_failure_of_a_cluster_that_had_removed_the_node_before() {
        let blames = |removed_ms| {
            let run = steady_run()
                .requested(12e3, "f1", FaultKind::Stop, "follower", &["n3"])
                .event(removed_ms, Event::Membership { node: node("n3"), is_member: false })
                .event(20e3, Event::HealRequested { fault: "f1".into() })
                .event(25e3, Event::HealFailed { fault: "f1".into(), reason: "sealed".into() });
            Facts::of(&run.build()).removal_before_heal().is_some()
        };
        assert_eq!([blames(15e3), blames(22e3)], [true, false]);
    }

    #[test]
    fn a_removed_member_is_named_with_the_time_unless_it_joined_again() {
        let membership = |is_member| Event::Membership { node: node("n1"), is_member };
        let removed = || kill_run().event(20e3, membership(false));
        let described = Facts::of(&removed().build()).describe_removed_members().unwrap();
        assert_eq!(
            described,
            "n1 is no longer a member since 20.0 s into the run, 8.0 s after f1 (kill) began"
        );
        assert_eq!(
            Facts::of(&removed().event(28e3, membership(true)).build()).describe_removed_members(),
            None
        );
    }
}
