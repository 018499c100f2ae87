//! Finds groups that replace their machines: by a health check which a standby or a sealed node fails, or
//! under new names.

use super::balancers::Links;
use super::checks::{self, Backend};
use super::machines::leaves_disk;
use super::settings::Settings;
use super::uncertainties::made_uncertain;
use crate::intake::balancer::HealthRequest;
use crate::intake::deployed::Deployed;
use crate::intake::operation_notes::Replacing;
use crate::intake::terraform::{Resource, SHOW_COMMAND, Value};
use crate::intake::{CheckProtocol, Fact, HealthCheck, Located};
use crate::rules::Uncertain;
use crate::rules::details::{GroupCheck, NodeState, StoreFate};

const PERFORMANCE_STANDBY: u16 = 473;

pub fn add<'s>(group: &'s Resource, links: &Links<'s>, settings: &Settings, deployed: &mut Deployed) {
    let loses_store = settings.has_local_store && group.values.get("stateful_disk").is_none();
    if loses_store && let Some(value) = under_new_names(group) {
        deployed.operations.notes.replacing_group = Some(Located { value, location: group.location.clone() });
    }
    let store = match (loses_store, leaves_disk(&group.values, links.stack)) {
        (false, _) => StoreFate::Kept,
        (_, true) => StoreFate::LeftOnOldDisk,
        _ => StoreFate::Deleted,
    };
    let does_harm = loses_store || settings.is_unsealed_by_people;
    for backend in deciding_checks(group, links) {
        if !backend.checks_one_of(&settings.ports) {
            continue;
        }
        let Some(check) = backend.check() else {
            continue;
        };
        let request = HealthRequest { method: "GET", uri: &check.path };
        let mut basis = backend.route.clone();
        let is_enterprise = deployed.facts.version.value().map(|version| version.contains("+ent"));
        let suits_enterprise = check.path.contains("perf") || !fails(check, Some(vec![PERFORMANCE_STANDBY]));
        let spares_standbys =
            deployed.facts.nodes.value() == Some(&1) || suits_enterprise && is_enterprise == Some(true);
        let state = if !spares_standbys && fails(check, request.of_standby()) {
            if suits_enterprise && is_enterprise.is_none() {
                basis = basis.made_uncertain("the performance standbys of Vault Enterprise may pass");
            }
            NodeState::Standby
        } else if !fails(check, request.of_sealed()) {
            deployed.assumptions.push(format!(
                "The group at {} replaces machines by a health check, so nodes that are sealed or have no \
                 leader must pass that one for as long as it does.",
                group.location
            ));
            if !(does_harm
                && deployed.facts.may_report_lost_leader()
                && fails(check, request.of_leaderless()))
            {
                continue;
            }
            NodeState::WithoutLeader
        } else if does_harm {
            NodeState::Sealed
        } else {
            continue;
        };
        if let Fact::Guessed(_, reason) = &basis {
            let reason = format!(
                "the group in line {} may replace sound nodes by a health check: {reason}; {SHOW_COMMAND}",
                group.location.line
            );
            deployed.leave(&group.location.file, reason);
        }
        let locations = [&group.location].into_iter().chain(basis.location()).cloned().collect();
        let check = GroupCheck { store, is_on_aws: group.kind.starts_with("aws_"), locations };
        let guess = if basis.is_known() { None } else { Some("the group replaces machines by that check") };
        deployed.operations.details.group_checks.push((state, Uncertain::new(check, guess)));
    }
}

/// A group of one machine is a way to keep its name and its disk. Azure's scale sets keep their names in an
/// upgrade.
fn under_new_names(Resource { kind, values, .. }: &Resource) -> Option<Replacing> {
    let is = |path, wanted| values.text_at(path).as_deref() == Some(wanted);
    if is("max_size", "1") || is("min_size", "1") && is("desired_capacity", "1") || is("target_size", "1") {
        None
    } else if kind == "aws_autoscaling_group" {
        Some(if is("instance_refresh.strategy", "Rolling") {
            Replacing::AllMachines
        } else {
            Replacing::FailedMachines
        })
    } else {
        let substitutes = is("update_policy.minimal_action", "REPLACE")
            && !is("update_policy.replacement_method", "RECREATE");
        if is("update_policy.type", "PROACTIVE") && substitutes { Some(Replacing::AllMachines) } else { None }
    }
}

fn fails(check: &HealthCheck, statuses: Option<Vec<u16>>) -> bool {
    let passes = |status| check.statuses.iter().any(|range| range.contains(&status));
    check.protocol != CheckProtocol::Tcp && statuses.is_some_and(|all| !all.into_iter().any(passes))
}

/// A machine is replaced as soon as it fails one of these.
fn deciding_checks<'s>(group: &'s Resource, links: &Links<'s>) -> Vec<Backend> {
    let values = &group.values;
    let stack = links.stack;
    let brakes = [
        "suspended_processes",
        "instance_lifecycle_policy.default_action_on_failure",
        "instance_lifecycle_policy.on_failed_health_check",
    ]
    .map(|path| values.all(path))
    .concat();
    let stops = |brake: &Value| {
        matches!(&*brake.written(), "HealthCheck" | "ReplaceUnhealthy" | "Terminate" | "DO_NOTHING")
    };
    let if_on =
        |path, on| values.get(path).filter(|switch| switch.text().is_none_or(|text| text.contains(on)));
    let (switch, mut found) = if brakes.iter().any(stops) {
        return Vec::new();
    } else if let Some(switch) = if_on("health_check_type", "ELB") {
        (switch, links.backends(&[group]))
    } else if let Some(switch) = if_on("automatic_instance_repair.enabled", "true") {
        (switch, vec![checks::of_scale_set(group, stack)])
    } else if let Some(switch) = values.get("auto_healing_policies") {
        (switch, vec![checks::of_instance_group(group, stack)])
    } else {
        return Vec::new();
    };
    let is_undecided = brakes.iter().chain([&switch]).any(Value::is_unknown) || !stack.skipped.is_empty();
    let uncertainty =
        switch.uncertainty.or(is_undecided.then(|| "no file decides whether the group heeds it".into()));
    for backend in &mut found {
        backend.route = made_uncertain(backend.route.clone(), &uncertainty);
    }
    found
}
