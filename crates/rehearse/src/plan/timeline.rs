//! The order of an upgrade, as the guides of both vendors allow it: the standbys first, and the leader last
//! by a clean stop.
//!
//! The first node is taken back once, which shows that an operator can still give up there.

use vaultquake_model::FaultKind::{Downgrade, Join, RemovePeer, Stop, Upgrade};
use vaultquake_model::UpgradeSide::{From, To};
use vaultquake_model::rehearsal::UpgradeMethod;
use vaultquake_model::{BalancerHandling, FaultKind, NodeId, Scenario, Span, Step, Target, When};

/// Long enough for each node to get requests of every kind.
const REST: Span = Span::from_secs(4);

/// `is_a_move` to another product, which a node's store does not survive in both directions.
pub fn timeline(method: UpgradeMethod, scenario: &Scenario, is_a_move: bool) -> Vec<Step> {
    let nodes = scenario.blueprint.nodes;
    let step = |fault: FaultKind, target| Step {
        when: When::Whole,
        rest: Some(REST),
        ..Step::plain(Span::default(), fault, target, fault.heals_itself_after())
    };
    if method == UpgradeMethod::Replacement {
        let turn = |turn: u8| {
            let new = Target::Node(NodeId(format!("n{}", nodes + 1 + turn)));
            let leaving = if turn == nodes { Target::Leader } else { Target::Follower };
            [
                Step { version: Some(To), rest: None, ..step(Join, new) },
                Step { version: Some(if turn == 0 { To } else { From }), ..step(Stop, leaving) },
                Step { rest: None, ..step(RemovePeer, Target::Dead) },
            ]
        };
        return (0..=nodes).flat_map(turn).collect();
    }
    let has_choice = waits_for_haproxy(method, scenario);
    let balancer = Some(if has_choice { BalancerHandling::Cheapest } else { BalancerHandling::Ignore });
    let mut steps = Vec::new();
    if scenario.voter_count() >= 3 && !is_a_move {
        steps.extend([step(Upgrade, Target::Follower), step(Downgrade, Target::Each)]);
    }
    steps.push(step(Upgrade, Target::Each));
    steps.into_iter().map(|step| Step { balancer, ..step }).collect()
}

/// Whether a node can stay down until the balancer has dropped it. Kubernetes starts the next pod at once,
/// and nginx has no health check to wait for.
pub(super) fn waits_for_haproxy(method: UpgradeMethod, scenario: &Scenario) -> bool {
    let has_haproxy =
        scenario.deployment.client_path.balancers.iter().any(|balancer| !balancer.kind.is_nginx());
    has_haproxy && scenario.voter_count() >= 3 && method == UpgradeMethod::InPlace
}
