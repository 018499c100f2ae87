//! The parts of a scenario that decide what can be judged, and tests for its loads and steps.

use crate::{
    Action, ActionKind, Blueprint, FaultKind, Kv, Load, RatePlan, Route, Scenario, Shape, Step, Target,
    Workload,
};

/// A part with errors is `None`, and no precondition is checked against it.
pub struct ScenarioFeatures<'a> {
    pub blueprint: Option<&'a Blueprint>,
    pub load: Option<&'a [Load]>,
    pub timeline: Option<&'a [Step]>,
    /// Whether `keys` sets the number of secrets that the loads share.
    pub shares_keys: bool,
    /// Whether `lease_ttl` sets the time to live of database credentials.
    pub scales_leases: bool,
    /// Whether `alerts` lists the alerts that must fire.
    pub watches_alerts: bool,
    pub has_actions: bool,
    /// Whether an action changes the settings.
    pub changes_settings: bool,
    /// Whether `clients` lists clients that run for the whole scenario.
    pub runs_clients: bool,
    pub runs_applications: bool,
}

impl<'a> ScenarioFeatures<'a> {
    pub fn new(scenario: &'a Scenario) -> Self {
        let changes_settings = |action: &Action| matches!(action.deed, ActionKind::Settings(_));
        Self {
            blueprint: Some(&scenario.blueprint),
            load: Some(&scenario.load),
            timeline: Some(&scenario.timeline),
            shares_keys: scenario.keys.is_some(),
            scales_leases: scenario.lease_ttl.is_some(),
            watches_alerts: scenario.alerts.is_some(),
            has_actions: !scenario.actions.is_empty(),
            changes_settings: scenario.actions.iter().any(changes_settings),
            runs_clients: !scenario.deployment.client_path.clients.is_empty(),
            runs_applications: !scenario.deployment.client_path.applications.is_empty(),
        }
    }

    pub(super) fn no_load(&self, fits: impl Fn(&Load) -> bool) -> bool {
        self.load.is_some_and(|loads| !loads.iter().any(fits))
    }

    pub(super) fn no_workload(&self, workload: Workload) -> bool {
        self.no_load(|load| load.workload == workload)
    }

    pub(super) fn no_step(&self, fits: impl Fn(&Step) -> bool) -> bool {
        self.timeline.is_some_and(|steps| !steps.iter().any(fits))
    }

    pub(super) fn nodes(&self) -> Option<usize> {
        self.blueprint.map(|blueprint| usize::from(blueprint.nodes))
    }

    pub(super) fn kv(&self) -> Option<&Kv> {
        self.blueprint.and_then(Blueprint::kv).map(|(_, kv)| kv)
    }
}

pub(super) fn reads_through_followers(load: &Load) -> bool {
    load.workload.reads_a_secret() && load.route != Route::Leader
}

pub(super) fn is_ramp(load: &Load) -> bool {
    matches!(load.rate, RatePlan::Ramp { .. })
}

/// No node can serve without its storage.
pub(super) fn hits_nodes(step: &Step) -> bool {
    !step.fault.is_non_disruptive()
        && !step.corrupts_a_snapshot()
        && (!step.target.is_external_service() || step.target == Target::Storage)
}

pub(super) fn cuts_off(step: &Step) -> bool {
    step.link.as_ref().is_some_and(|link| link.impairment.cut.is_some() && link.between.peers())
}

/// Whether the target can include so many nodes that the others have no majority.
pub(super) fn can_be_majority(target: &Target, nodes: Option<usize>) -> bool {
    match target {
        Target::Majority => true,
        Target::Several(targets) => nodes.is_none_or(|nodes| targets.len() * 2 >= nodes),
        _ => false,
    }
}

pub(super) fn changes_leader(step: &Step, nodes: Option<usize>) -> bool {
    let keeps_quorums = matches!(step.fault, FaultKind::Bridge | FaultKind::Ring | FaultKind::Degrade);
    let hits_it = match &step.target {
        Target::Leader | Target::Each | Target::Minority | Target::Node(_) => true,
        several @ Target::Several(_) => {
            !several.is_of_followers() && (nodes.is_none() || !can_be_majority(several, nodes))
        }
        _ => false,
    };
    hits_nodes(step)
        && hits_it
        && !keeps_quorums
        && !step.fault.is_degradation()
        && !step.fault.is_of_members()
}

/// Whether the fault leaves some nodes without a majority, and the others with one.
pub(super) fn divides(step: &Step) -> bool {
    let cut = if cuts_off(step) { step.link.as_ref() } else { None };
    let target = !matches!(step.target, Target::All);
    cut.is_some_and(|link| {
        target && matches!(link.shape, Shape::Group | Shape::Apart | Shape::Deaf | Shape::Mute)
    })
}

pub(super) fn takes_the_leader_away(step: &Step) -> bool {
    let takes_none_down = step.fault.is_degradation() || step.fault.is_of_members();
    if !hits_nodes(step) || takes_none_down || step.target.is_of_followers() {
        return false;
    }
    let of_links = step.link.as_ref().map(|link| &link.shape);
    match (of_links, &step.target) {
        (_, Target::Storage) => false,
        (Some(Shape::Group), Target::Majority) => false,
        (None | Some(Shape::Group | Shape::Apart | Shape::Deaf | Shape::Mute), _) => true,
        (Some(Shape::Bridge | Shape::Ring | Shape::Grudge(_) | Shape::Every), _) => false,
    }
}
