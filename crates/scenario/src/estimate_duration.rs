//! Estimates the duration of a run from its scenario, to plan the time of a suite. The estimate is rather too
//! long than too short, because a run that has started is not cut off.

use crate::validate::timeline;
use std::time::Duration;
use vaultquake_model::{InvariantId, RestoreInto, Scenario, Span, Step, SuiteBackend, Target};

/// Until the cluster has voters, engines and keys. The first election alone takes 5 to 10 s at the server's
/// default timing.
const SET_UP: Duration = Duration::from_secs(20);
/// Until every voter is healthy after the last fault.
const SETTLE: Duration = Duration::from_secs(10);
/// Until another node of Raft has taken over, at the server's default timing.
const FAILOVER: Duration = Duration::from_secs(15);
/// Between two nodes of `each`, in addition to the times in the step.
const TURN: Duration = Duration::from_secs(8);
/// Read-back, audit files, shutdown and judging.
const COLLECT: Duration = Duration::from_secs(10);
/// Reading every path of every node's API.
const WALK: Duration = Duration::from_secs(8);
/// Starting a second cluster and restoring a snapshot into it.
const RESTORE: Duration = Duration::from_secs(25);
/// Making a damaged node lead, and repairing it.
const REPAIR: Duration = Duration::from_secs(25);
/// Starting a database beside the cluster.
const DATABASE: Duration = Duration::from_secs(5);
/// Starting PostgreSQL or Consul, and waiting for a lock in it.
const STORAGE: Duration = Duration::from_secs(20);
/// Creating containers and their network.
const CONTAINERS: Duration = Duration::from_secs(6);
/// Creating one lease of a storm and ending it.
const LEASE: Duration = Duration::from_millis(16);
/// Writing one of the secrets that the scenario asks for, and reading it back.
const SECRET: Duration = Duration::from_millis(5);
/// Creating one secret or lease of `fill`, if no filled store is saved.
const FILLED: Duration = Duration::from_millis(2);

/// Estimated duration of a run on a machine that is otherwise idle.
pub fn estimated_duration(scenario: &Scenario, backend: SuiteBackend) -> Span {
    let nodes = scenario.blueprint.nodes;
    let each = scenario.timeline.iter().filter(|step| step.target == Target::Each).count() as u32;
    let faults = if scenario.timeline.is_empty() {
        Duration::ZERO
    } else {
        let planned = timeline::length(&expected_steps(scenario), nodes).0;
        planned + TURN * each * u32::from(nodes) + SETTLE
    };
    let faults = faults.max(scenario.actions_over().0) + scenario.hold_after_actions().0;
    let drawn = scenario.random.as_ref().map_or(Duration::ZERO, |random| random.lasting.0 + SETTLE);
    let extra = [
        (scenario.expects(InvariantId::NodeAgreement.name()) || scenario.replaces_versions(), WALK),
        (scenario.expects(InvariantId::SnapshotEqual.name()), RESTORE),
        (scenario.recovery.restore_into == RestoreInto::All, SET_UP),
        (scenario.timeline.iter().any(|step| step.corruption.is_some()), REPAIR),
        (scenario.uses_a_database(), DATABASE),
        (!scenario.storage().is_raft(), STORAGE),
        (backend == SuiteBackend::Docker, CONTAINERS),
    ];
    let leases: u32 = scenario.timeline.iter().filter_map(|step| step.count).sum();
    let filled = scenario
        .deployment
        .fill
        .map_or(Duration::ZERO, |fill| SET_UP + FILLED * (fill.secrets + fill.leases));
    let many = filled + LEASE * leases + SECRET * scenario.keys.unwrap_or(0);
    let extra: Duration = extra.into_iter().filter(|(holds, _)| *holds).map(|(_, takes)| takes).sum();
    Span(
        SET_UP
            + scenario.warm_up.0
            + scenario.steady.0
            + faults
            + drawn
            + scenario.recovery.hold.0
            + COLLECT
            + extra
            + many,
    )
}

/// A step that heals on failover seldom lasts until its `heal_after`.
fn expected_steps(scenario: &Scenario) -> Vec<Step> {
    let mut steps = scenario.timeline.clone();
    for step in steps.iter_mut().filter(|step| step.heal_on_failover && scenario.storage().is_raft()) {
        step.heal_after = step.heal_after.min(Some(Span(FAILOVER)));
    }
    steps
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::load_scenario;
    use std::path::Path;

    #[test]
    fn scenarios_with_more_steps_take_longer() {
        let of = |name: &str, backend| {
            let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("shipped").join(name);
            estimated_duration(&load_scenario(&path).unwrap(), backend)
        };
        let kill = of("failover/leader-kill.yaml", SuiteBackend::Process);
        assert!((Span::from_secs(50)..Span::from_secs(90)).contains(&kill), "{kill}");
        assert!(of("failover/leader-kill.yaml", SuiteBackend::Docker) > kill);
        assert!(of("soak/random-nodes.yaml", SuiteBackend::Process) > Span::from_secs(80));
        assert!(of("upgrade/rolling.yaml", SuiteBackend::Process) > kill);
        assert!(of("backup/snapshot-under-load.yaml", SuiteBackend::Process).0 > RESTORE);
    }
}
