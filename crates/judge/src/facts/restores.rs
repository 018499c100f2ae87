//! When a restore began to take back what the cluster had acknowledged.

use super::Facts;
use vaultquake_model::{ActionKind, Breakage, Event};

impl Facts<'_> {
    /// When the first restore began, as a fault or as an action. Infinite if none did.
    pub(crate) fn first_restore_ms(&self) -> f64 {
        let faults = self.faults.iter().filter(|fault| fault.kind.breaks().contains(&Breakage::LaterChanges));
        let actions = (1..).zip(&self.run.info.scenario.actions);
        let restores: Vec<String> = actions
            .filter(|(_, action)| matches!(action.deed, ActionKind::Restore { .. }))
            .map(|(number, _)| format!("a{number}"))
            .collect();
        let actions_ms = self.events().filter_map(|(t_ms, event)| match event {
            Event::ActionRequested { action, .. } if restores.contains(action) => Some(t_ms),
            _ => None,
        });
        faults.map(|fault| fault.requested_ms).chain(actions_ms).fold(f64::INFINITY, f64::min)
    }
}
