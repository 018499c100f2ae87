//! The nodes that autopilot or an operator removed from the cluster.

use super::Facts;
use std::collections::BTreeMap;
use vaultquake_model::{Event, NodeId};

impl Facts<'_> {
    /// The nodes that were no members when the run ended, and since when.
    pub(crate) fn removed_members(&self) -> BTreeMap<&NodeId, f64> {
        let mut removed = BTreeMap::new();
        for (t_ms, event) in self.events() {
            match event {
                Event::Membership { node, is_member: false } => drop(removed.insert(node, t_ms)),
                Event::Membership { node, is_member: true } => drop(removed.remove(node)),
                _ => {}
            }
        }
        removed
    }

    /// The same in words, without the nodes that were down for good by then; `None` if there is no other.
    pub(crate) fn describe_removed_members(&self) -> Option<String> {
        let removed = self.removed_members().into_iter().filter(|(node, t_ms)| !self.is_dead(node, *t_ms));
        let removed: Vec<String> = removed.map(|(node, t_ms)| self.describe_removal(node, t_ms)).collect();
        (!removed.is_empty()).then(|| removed.join("; "))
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
    use vaultquake_model::testing::{kill_run, node};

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
