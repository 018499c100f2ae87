//! Criteria: the objectives and invariants that a run is judged by. Each has a typed id and one descriptor.

mod descriptor;
mod features;
mod invariants;
mod objectives;
mod routed_objective;
mod scenario_requirements;
mod storage_conflicts;

pub use descriptor::{Applies, Criterion};
pub use features::ScenarioFeatures;
pub use invariants::InvariantId;
pub use objectives::ObjectiveId;
pub use routed_objective::RoutedObjective;
pub use scenario_requirements::Precondition;
pub use storage_conflicts::{StorageConflict, only_with_raft};

use crate::{
    ActionKind, AlertRule, BackendKind, Blueprint, Bound, Breakage, FaultKind, KvEffect, Load, Objective,
    Phase, Scenario, ServiceLevel, Unit, Workload,
};

/// Objectives that need the whole machine for the run. Percentiles that people name themselves need it too.
const LATENCY_OBJECTIVES: [&str; 7] = [
    ObjectiveId::ReadP50.name(),
    ObjectiveId::ReadP99.name(),
    ObjectiveId::WriteP99.name(),
    ObjectiveId::HealthLatency.name(),
    ObjectiveId::ThroughputNode.name(),
    ObjectiveId::ThroughputCluster.name(),
    ObjectiveId::ThroughputKnee.name(),
];

/// Whether an objective needs the whole machine for the run.
pub fn needs_the_whole_machine(id: &str) -> bool {
    LATENCY_OBJECTIVES.contains(&id) || ServiceLevel::of(id).is_some_and(|level| level.is_latency())
}

impl Blueprint {
    /// Its promise for an objective.
    pub fn objective(&self, id: ObjectiveId) -> Option<&Objective> {
        self.objectives.iter().find(|objective| objective.id == id.name())
    }

    /// The 99th percentile that the blueprint promises for this kind of operation, in µs.
    pub fn promised_p99_us(&self, workload: Workload) -> Option<Bound> {
        let id = match workload.counts_as().kv_effect()? {
            KvEffect::Read => ObjectiveId::ReadP99,
            KvEffect::Write => ObjectiveId::WriteP99,
            // There is no promise for other operations.
            KvEffect::Delete | KvEffect::Undelete | KvEffect::Destroy => return None,
        };
        let objective = self.objective(id)?;
        let us_per_unit = match objective.target.unit {
            Unit::Ms => 1e3,
            Unit::S => 1e6,
            _ => return None,
        };
        Some(Bound { value: objective.target.value * us_per_unit, ..objective.target })
    }
}

impl Scenario {
    /// Whether the verdict depends on metrics that another run on this machine would disturb.
    pub fn asks_for_exclusive_use(&self) -> bool {
        self.expect.iter().any(|id| needs_the_whole_machine(id))
    }

    /// How long the fault phase goes on after the last action. The server may still work when it has
    /// responded, so a scenario that judges this phase without any fault watches it for as long as the steady
    /// one.
    pub fn hold_after_actions(&self) -> crate::Span {
        let mut levels = self.expect.iter().filter_map(|id| ServiceLevel::of(id));
        let has_only_actions = self.timeline.is_empty() && self.random.is_none() && !self.actions.is_empty();
        let judges_actions = has_only_actions && levels.any(|level| level.phase == Some(Phase::Fault));
        if judges_actions { self.steady } else { crate::Span::default() }
    }

    /// Whether the length of an outage decides the verdict.
    pub fn limits_an_outage(&self) -> bool {
        use ObjectiveId::{FailoverMttr, FailoverRto, UpgradeRolling};
        let mut expected = self.expect.iter().filter_map(|id| ObjectiveId::from_id(id));
        expected.any(|id| [FailoverMttr, FailoverRto, UpgradeRolling].contains(&id))
    }

    /// The kind of its only fault, if the scenario measures what that fault costs the clients.
    pub fn measured_event(&self) -> Option<crate::FaultKind> {
        match &self.timeline[..] {
            [step] if self.limits_an_outage() => Some(step.fault),
            _ => None,
        }
    }

    /// Whether parallel runs would disturb a metric or an alert on which the verdict depends.
    pub fn must_run_alone(&self) -> bool {
        let mut expressions = self.blueprint.alerts.iter().flat_map(AlertRule::forms);
        self.asks_for_exclusive_use()
            || self.expects(ObjectiveId::Alerts.name())
                && expressions.any(|(_, expr)| AlertRule::reads_latency(expr))
    }
}

impl Criterion {
    /// All objectives, then all invariants.
    pub fn all() -> impl Iterator<Item = &'static Criterion> {
        ObjectiveId::ALL
            .map(ObjectiveId::criterion)
            .into_iter()
            .chain(InvariantId::ALL.map(InvariantId::criterion))
    }

    pub fn find(id: &str) -> Option<&'static Criterion> {
        let objective = ObjectiveId::from_id(id).map(ObjectiveId::criterion);
        objective.or_else(|| InvariantId::from_name(id).map(InvariantId::criterion))
    }
}

/// Whether the scenario restores a snapshot, so that the criterion says nothing about its run.
pub fn is_invalidated_by_restore(scenario: &Scenario, id: &str) -> bool {
    let takes_changes_back =
        |kind: &FaultKind| kind.breaks().contains(&Breakage::LaterChanges) && scenario.has_fault(*kind);
    let restores = FaultKind::CATALOGUE.iter().any(takes_changes_back)
        || scenario.actions.iter().any(|action| matches!(action.deed, ActionKind::Restore { .. }));
    restores && Criterion::find(id).is_some_and(|criterion| criterion.invalidated_by_restore)
}

/// Whether a run of the scenario should produce data for a criterion or service level. If not, missing data
/// is no gap in its evidence.
pub fn is_exercised(scenario: &Scenario, backend: BackendKind, id: &str) -> bool {
    if RoutedObjective::from_id(id)
        .is_some_and(|routed| !scenario.load.iter().any(|load| routed.includes(load)))
    {
        return false;
    }
    if !scenario.storage().is_raft() && only_with_raft(id).is_some() {
        return false;
    }
    match ServiceLevel::of(id) {
        Some(level) => has_requests_for(scenario, &level),
        None => Criterion::find(id).is_none_or(|criterion| criterion.is_exercised(scenario, backend)),
    }
}

/// Whether a load sends such requests in the phase that counts. A ramp has no steady rate, so it shows no
/// latency.
fn has_requests_for(scenario: &Scenario, level: &ServiceLevel) -> bool {
    let counts = |load: &Load| {
        level.includes(load.workload, &load.route) && !(features::is_ramp(load) && level.is_latency())
    };
    let needs_faults = matches!(level.phase, Some(Phase::Fault | Phase::Recovery));
    let is_undisturbed = scenario.timeline.is_empty() && scenario.actions.is_empty();
    scenario.load.iter().any(counts) && !(needs_faults && is_undisturbed)
}

#[cfg(test)]
mod tests {
    use crate::testing::*;
    use crate::*;

    #[test]
    fn every_descriptor_is_complete_and_has_an_id_of_its_own() {
        for Criterion { id, title, meaning, units, .. } in Criterion::all() {
            assert!(!id.is_empty() && !title.is_empty() && !meaning.is_empty(), "{id}");
            assert_eq!(Criterion::all().filter(|other| other.id == *id).count(), 1, "{id}");
            assert_eq!(units.is_empty(), InvariantId::from_name(id).is_some(), "{id}");
        }
    }

    #[test]
    fn a_scenario_shows_what_its_load_and_faults_can_show() {
        let steady = steady_run().build().info.scenario;
        let kill = kill_run().build().info.scenario;
        for (id, in_steady, in_kill) in [
            ("read.p99", true, true),
            ("throughput.node", false, false),
            ("auth.success", false, false),
            ("failover.rto", false, true),
            ("failover.mttr", false, true),
            ("failover.rpo", true, true),
            ("tls.min", true, true),
            ("audit.coverage", true, true),
            ("audit.retention", false, false),
            ("quorum", false, false),
        ] {
            let shown = [&steady, &kill].map(|scenario| is_exercised(scenario, BackendKind::Process, id));
            assert_eq!(shown, [in_steady, in_kill], "{id}");
        }
        assert!(
            is_exercised(&kill, BackendKind::Process, "cluster.init")
                && !is_exercised(&kill, BackendKind::Attach, "cluster.init")
        );
        let mut isolated = isolated_run().build().info.scenario;
        assert!(
            is_exercised(&isolated, BackendKind::Process, "failover.mttr")
                && is_exercised(&isolated, BackendKind::Process, "quorum")
        );
        isolated.timeline[0].link.as_mut().unwrap().shape = Shape::Every;
        assert!(!is_exercised(&isolated, BackendKind::Process, "failover.mttr"));
        let mut follower = kill;
        follower.timeline[0].target = Target::Follower;
        assert!(!is_exercised(&follower, BackendKind::Process, "failover.mttr"));
    }
}
