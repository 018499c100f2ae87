//! What a night is held to, before anything runs: its promises, its benchmark, and what the team has
//! accepted.

use super::plan::{Plan, SuiteEntry};
use crate::accept_file::AcceptFile;
use crate::load_scenarios::LoadedScenario;
use crate::twin_of_run::TwinOfRun;
use vaultquake_judge::night::NightEvidence;
use vaultquake_model::{AcceptedCheck, ErrorBudget, FaultKind, Objective, ObjectiveId, ServiceLevel};
use vaultquake_scenario::{ClusterSpec, shipped_name};

/// The promises are those of the first scenario, and all that the user has written. Other built-in scenarios
/// have the blueprints of other deployments.
pub fn terms(
    plan: &Plan,
    cluster: &TwinOfRun,
    mut accepted: Vec<AcceptedCheck>,
    is_built_in: bool,
) -> NightEvidence {
    let TwinOfRun { options, twin, .. } = cluster;
    let is_own = |planned: &&LoadedScenario| shipped_name(&planned.path).is_none();
    // Only the entries of tonight are on the twin already.
    let mut others: Vec<_> = plan
        .first
        .iter()
        .chain(plan.spare.iter().map(|entry| &entry.planned).filter(is_own))
        .cloned()
        .collect();
    others.retain_mut(|planned| planned.use_twin(twin.clone()).is_ok());
    let tonight =
        plan.tonight.iter().map(|entry| &entry.planned).filter(|planned| twin.is_whole() || is_own(planned));
    let scenarios: Vec<_> = others.iter().chain(tonight).map(|planned| &planned.scenario).collect();
    // It has its row even if no scenario of tonight has a failover.
    let mut promises: Vec<_> =
        twin.spec().failover_promise(ObjectiveId::FailoverMttr.name()).into_iter().collect();
    for scenario in &scenarios {
        for objective in &scenario.blueprint.objectives {
            if scenario.source_of_limit(objective) != Objective::DEFAULT_SOURCE
                && !promises.contains(objective)
            {
                promises.push(objective.clone());
            }
        }
    }
    if is_built_in && options.rules.is_empty() && !twin.is_whole() {
        accepted
            .extend(AcceptFile::parse(include_str!("known-failures.yaml")).expect("a test reads it").checks);
    }
    let are_promises_own =
        twin.is_whole() || scenarios.first().is_some_and(|scenario| scenario.blueprint_file.is_some());
    let promised = if are_promises_own { &promises[..] } else { &[] };
    let unpromised_latencies = if is_built_in { unpromised_latencies(plan, promised) } else { Vec::new() };
    accepted.retain(|entry| entry.product.is_none_or(|product| product == options.server.product()));
    NightEvidence {
        fail_on: plan.policy.fail_on,
        promises,
        are_promises_own,
        failures_per_month: scenarios
            .first()
            .map_or(1.0, |scenario| scenario.blueprint.assumed_failures_per_month),
        faults_per_month: faults_per_month(plan, twin.spec()),
        benchmark: plan.suite.groups.first().map(|group| group.name.clone()).unwrap_or_default(),
        accepted,
        unpromised_latencies,
        ..NightEvidence::default()
    }
}

/// Partitions count if the user has given their rate, or if a scenario of tonight measures one. One in the
/// benchmark is charged as a failure.
fn faults_per_month(plan: &Plan, cluster: &ClusterSpec) -> Vec<(FaultKind, f64)> {
    let is_a_partition =
        |entry: &&SuiteEntry| entry.planned.scenario.measured_event() == Some(FaultKind::Isolate);
    let first_partition = plan.tonight.iter().find(is_a_partition);
    let benchmark = plan.suite.groups.first().map(|group| &group.name);
    let rate = match first_partition {
        Some(entry) if Some(&entry.item.group) == benchmark => None,
        Some(_) => cluster.partitions_per_month.or(Some(ErrorBudget::PARTITIONS_PER_MONTH)),
        None => cluster.partitions_per_month,
    };
    cluster.faults_per_month.iter().copied().chain(rate.map(|rate| (FaultKind::Isolate, rate))).collect()
}

fn unpromised_latencies(plan: &Plan, promised: &[Objective]) -> Vec<Objective> {
    let scenarios = plan.tonight.iter().chain(&plan.spare).map(|entry| &entry.planned.scenario);
    scenarios
        .flat_map(|scenario| scenario.blueprint.objectives.iter().filter(|limit| scenario.expects(&limit.id)))
        .filter(|limit| ServiceLevel::of(&limit.id).is_some_and(|level| level.is_latency()))
        .filter(|limit| promised.iter().all(|promise| promise.id != limit.id))
        .cloned()
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::options::RunOptions;
    use crate::suite::plan::{Night, expand_suite};

    #[test]
    fn the_built_in_night_has_one_blueprints_promises_and_one_products_known_failures() {
        let path = vaultquake_scenario::shipped_suites().remove(0);
        let plan = expand_suite(&path, Night { number: 1, first_seed: 1 }).unwrap();
        for (server, has_known_failures) in [("openbao@2.7.2", false), ("vault=/bin/vault", true)] {
            let mut cluster = TwinOfRun {
                options: RunOptions::default(),
                twin: crate::cluster_description::of_blueprints(),
                snapshot: None,
            };
            cluster.options.server.server = server.into();
            let night = terms(&plan, &cluster, Vec::new(), true);
            assert_eq!(night.promises, plan.tonight[0].planned.scenario.blueprint.objectives);
            assert_eq!(!night.accepted.is_empty(), has_known_failures);
            assert_eq!(night.accepted.iter().any(|entry| entry.check == "alerts"), has_known_failures);
            assert!(night.unpromised_latencies.iter().any(|limit| limit.id == "read.p99"));
            let own_suite = terms(&plan, &cluster, Vec::new(), false);
            assert!(own_suite.accepted.is_empty() && own_suite.unpromised_latencies.is_empty());
        }
    }

    #[test]
    fn partitions_are_charged_if_the_night_has_one_or_the_user_gives_their_rate() {
        let mut plan = crate::suite::plan::tests::shipped(0);
        let stated = ClusterSpec { partitions_per_month: Some(3.0), ..ClusterSpec::default() };
        assert_eq!(faults_per_month(&plan, &ClusterSpec::default()), [(FaultKind::Isolate, 0.25)]);
        assert_eq!(faults_per_month(&plan, &stated), [(FaultKind::Isolate, 3.0)]);
        plan.tonight.truncate(1);
        assert_eq!(faults_per_month(&plan, &ClusterSpec::default()), []);
        assert_eq!(faults_per_month(&plan, &stated), [(FaultKind::Isolate, 3.0)]);
    }

    #[test]
    fn a_latency_that_the_team_promises_is_not_accepted() {
        let plan = crate::suite::plan::tests::shipped(0);
        let promise = plan.tonight[0].planned.scenario.blueprint.objective(ObjectiveId::ReadP99).cloned();
        let limits = unpromised_latencies(&plan, promise.as_slice());
        assert_eq!(limits.iter().map(|limit| &limit.id).collect::<Vec<_>>(), ["write.p99"]);
    }
}
