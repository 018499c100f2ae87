//! The procedure of an upgrade before any run has measured it. `--plan` prints its steps, and a copy of the
//! team's platform follows them.

use super::timeline::waits_for_haproxy;
use vaultquake_model::rehearsal::{NodeTurn, Procedure, TurnKind, UpgradeMethod};
use vaultquake_model::{BalancerHandling, Rollback, RollbackMethod, Scenario};

/// The leader gets the careful restart, because nothing has shown yet that the plain one is shorter.
pub fn expected_procedure(
    method: UpgradeMethod,
    scenario: &Scenario,
    is_a_move: bool,
    key_threshold: usize,
) -> Procedure {
    let turn = |kind, led| {
        let waits = led && waits_for_haproxy(method, scenario);
        let handling = if waits { BalancerHandling::Wait } else { BalancerHandling::Ignore };
        NodeTurn { kind, led, handling, has_substitute: false, took_ms: 0.0 }
    };
    let nodes = scenario.blueprint.nodes;
    let of_node = |number: u8| match method {
        UpgradeMethod::Replacement => {
            vec![turn(TurnKind::Join, false), turn(TurnKind::Retire, number == nodes)]
        }
        UpgradeMethod::InPlace | UpgradeMethod::Pods => vec![turn(TurnKind::Restart, number == nodes)],
    };
    let undo = match method {
        UpgradeMethod::Replacement => Some(turn(TurnKind::Retire, false)),
        _ if scenario.voter_count() >= 3 && !is_a_move => Some(turn(TurnKind::Restart, false)),
        _ => None,
    };
    let by = RollbackMethod::Snapshot;
    let steps = by.steps().iter().map(|step| (*step, 0.0)).collect();
    Procedure {
        key_threshold,
        turns: (1..=nodes).flat_map(of_node).collect(),
        undo,
        rollbacks: vec![Rollback { by, steps, error: None, leftovers: Vec::new() }],
        ..Procedure::default()
    }
}
