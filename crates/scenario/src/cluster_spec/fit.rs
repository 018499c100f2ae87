//! Gives a scenario the parts of a described cluster, and the time that this cluster needs.

use super::{ClusterData, ClusterSpec, Voters, kubernetes, route};
use crate::error_collector::ErrorCollector;
use crate::raw::RawScenario;
use std::time::Duration;
use vaultquake_input::client_path::KubernetesService;
use vaultquake_model::error::Result;
use vaultquake_model::{
    Autopilot, Blueprint, Credential, FaultKind, FileDifference, InvariantId, NodeId, Objective, ObjectiveId,
    Placement, Route, RoutedObjective, Scenario, Span, Step, Target, bail,
};

/// Between the end of the dead voters and the scenario's first step.
const AFTER_DEAD_VOTERS: Span = Span::from_secs(5);
/// For a new leader to read its store, and for requests to show that it serves.
const AFTER_A_FAILOVER: Span = Span::from_secs(5);
/// No fault is held just to outlast a longer limit on the failover.
const OUTLASTED_LIMIT_MAX: Span = Span::from_secs(120);

/// Changes the file and its blueprint before anything is checked against them.
pub(crate) fn fit_blueprint(
    checker: &mut ErrorCollector,
    cluster: &ClusterSpec,
    raw: &mut RawScenario,
    blueprint: &mut Blueprint,
) {
    if let Some(path) = &cluster.blueprint {
        match crate::blueprint_file::load_blueprint(path) {
            Ok(named) => replace_blueprint(blueprint, named, raw),
            Err(errors) => checker.absorb(errors),
        }
    }
    if let Some(voters) = cluster.voters {
        raw.nodes = None;
        raw.non_voters.clear();
        blueprint.nodes = voters.all;
    }
    if let Some(devices) = &cluster.audit {
        blueprint.audit.clone_from(devices);
    }
    if cluster.twin.is_none() {
        return;
    }
    let (seal, storage) = match &cluster.config {
        Some(config) => (config.seal_kind(), config.storage()),
        None => (blueprint.seal.kind, Default::default()),
    };
    // Its name is that of a stand-in, so any seal that opens itself will do.
    if let Some(named) = raw.seal.take().filter(|named| (named.value != "shamir") != seal.opens_itself()) {
        let name = cluster.config.as_ref().map_or(seal.name(), |config| config.name_of_seal(seal));
        let of_cluster = if seal.opens_itself() {
            &format!("has the seal `{name}`")
        } else {
            "is unsealed with key shares"
        };
        checker.error(
            &named,
            format!("it is about the seal `{}`, and the cluster {of_cluster}", named.value),
            "",
        );
    }
    if let Some(named) = raw.storage.as_ref().filter(|named| named.value != storage.name()) {
        checker.error(
            named,
            format!("it is about the storage `{}`, and the cluster has {storage}", named.value),
            "",
        );
    }
}

/// An expected objective that the team does not promise keeps the scenario's limit.
fn replace_blueprint(blueprint: &mut Blueprint, named: Blueprint, raw: &RawScenario) {
    for objective in std::mem::replace(blueprint, named).objectives {
        let is_expected = raw.expect.value.named.iter().any(|id| id.value == objective.id);
        if is_expected && blueprint.objectives.iter().all(|known| known.id != objective.id) {
            blueprint.objectives.push(Objective {
                source: Objective::DEFAULT_SOURCE.into(),
                words: None,
                ..objective
            });
        }
    }
}

/// The limits that a user's own scenario writes stay, and those of a built-in one give way to the team's
/// promises.
///
/// # Errors
/// Why the scenario makes no sense on this cluster.
pub(crate) fn fit_scenario(cluster: &ClusterSpec, scenario: &mut Scenario, is_built_in: bool) -> Result<()> {
    let deployment = &mut scenario.deployment;
    if cluster.config.is_some() {
        deployment.hosts.listed.clone_from(&cluster.hosts);
    }
    if cluster.voters.is_some() {
        deployment.membership.non_voters.clone_from(&cluster.non_voters);
    }
    let Some(twin) = &cluster.twin else { return Ok(()) };
    deployment.twin = Some(twin.clone());
    deployment.hosts.first = 0;
    if cluster.is_rewritten {
        deployment.hosts.placement = Placement::Rewritten("vaultquake.yaml says `rewrite: true`".into());
    }
    deployment.asynchronous_commit |= cluster.asynchronous_commit;
    if deployment.membership.autopilot == Autopilot::default() {
        deployment.membership.autopilot.clone_from(&cluster.autopilot);
    }
    if let ClusterData::Filled(fill) = cluster.data {
        deployment.fill.get_or_insert(fill);
    }
    if cluster.blueprint.is_some() {
        scenario.blueprint_file.clone_from(&cluster.blueprint);
    }
    if is_built_in && scenario.replaces_versions() && scenario.blueprint.nodes == 1 {
        let of_several = [ObjectiveId::FailoverMttr.name(), InvariantId::NodeAgreement.name()];
        scenario.expect.retain(|id| !of_several.contains(&&**id));
        // No other node takes over, so the promise limits the restart.
        let outage = ObjectiveId::FailoverRto.name();
        if cluster.promised_failover.is_some() && !scenario.expects(outage) {
            scenario.expect.push(outage.into());
        }
    }
    if is_a_failover(scenario) && scenario.blueprint.nodes == 1 {
        bail!(
            "it is about a failover, and the cluster has one node; if it has more, state `nodes` in vaultquake.yaml"
        );
    }
    if is_a_failover(scenario) && scenario.voter_count() == 1 {
        bail!("it is about a failover, and the cluster has one voter, from which no non-voter can take over");
    }
    if let Some(balancer) = &cluster.balancer {
        if is_built_in && KubernetesService::of_balancer(balancer).is_some() {
            kubernetes::use_service_of_twin(scenario);
        }
        route::send_load_through(balancer, scenario, is_built_in);
    }
    if is_built_in && cluster.config.as_ref().is_some_and(|config| config.seal_kind().opens_itself()) {
        draw_no_seal(scenario);
    }
    promise(cluster, scenario, is_built_in);
    allow_time(cluster, twin.unseal_takes.unwrap_or_default(), scenario, is_built_in);
    if is_built_in {
        lose_the_leaders_site(scenario);
    }
    cluster.voters.map_or(Ok(()), |voters| end_dead_voters(voters, scenario))
}

/// A built-in scenario kills a minority in place of a zone. Where the sites are known, that of the first
/// leader is lost, however many nodes it has.
fn lose_the_leaders_site(scenario: &mut Scenario) {
    let Some(sites) = &scenario.deployment.sites else { return };
    let Some(nodes) = sites.members.values().find(|nodes| nodes.contains(&NodeId::new("n1"))) else { return };
    let site = match &nodes[..] {
        [only] => Target::Node(only.clone()),
        several => Target::Several(several.iter().cloned().map(Target::Node).collect()),
    };
    for step in scenario.timeline.iter_mut().filter(|step| step.target == Target::Minority) {
        step.target = site.clone();
    }
}

/// A follower of Vault with auto-unseal stays sealed only while the KMS refuses to decrypt. That would also
/// keep the nodes of other drawn faults from coming back.
fn draw_no_seal(scenario: &mut Scenario) {
    let Some(random) = &mut scenario.random else { return };
    let Some(index) = random.faults.iter().position(|(kind, _)| *kind == FaultKind::Seal) else { return };
    random.faults.remove(index);
    if let Some(twin) = &mut scenario.deployment.twin {
        let done = "The fault `seal` was not drawn, because your nodes have auto-unseal.";
        twin.differences.push(FileDifference::minor(done, "a node that is sealed by hand"));
    }
}

/// Whether the scenario expects the cluster to serve again while its fault lasts.
fn is_a_failover(scenario: &Scenario) -> bool {
    scenario.expect.iter().any(|id| ObjectiveId::from_id(id) == Some(ObjectiveId::FailoverMttr))
}

fn promise(cluster: &ClusterSpec, scenario: &mut Scenario, is_built_in: bool) {
    if is_built_in {
        let written = |objective: &&mut Objective| scenario.replaced.objectives.contains_key(&objective.id);
        for objective in scenario.blueprint.objectives.iter_mut().filter(written) {
            objective.source = Objective::DEFAULT_SOURCE.into();
        }
    }
    let is_only_fault = |kind| matches!(&scenario.timeline[..], [step] if step.fault == kind);
    let own_rate = cluster.faults_per_month.iter().find(|(kind, _)| is_only_fault(*kind));
    if let Some(failures) = own_rate.map(|(_, rate)| *rate).or(cluster.failures_per_month) {
        scenario.blueprint.assumed_failures_per_month = failures;
    }
    let mut limits = cluster.promises.clone();
    if cluster.promised_failover.is_some() {
        let expected = scenario.expect.iter().filter(|id| is_a_promised_outage(scenario, id, is_built_in));
        let mut outages: Vec<_> = expected.cloned().collect();
        // The first acknowledged write does not show that the other clients of a balancer are served again.
        let of_clients = format!("{}.{}", ObjectiveId::FailoverRto.name(), Route::balancer());
        if !outages.is_empty()
            && scenario.load.iter().any(|load| load.route == Route::balancer())
            && !scenario.expects(&of_clients)
        {
            scenario.expect.push(of_clients.clone());
            outages.push(of_clients);
        }
        limits.extend(outages.iter().filter_map(|id| cluster.failover_promise(id)));
    }
    for promise in limits {
        if is_built_in || !scenario.replaced.objectives.contains_key(&promise.id) {
            scenario.blueprint.objectives.retain(|objective| objective.id != promise.id);
            scenario.replaced.objectives.insert(promise.id.clone(), None);
            scenario.blueprint.objectives.push(promise);
        }
    }
    // The team's listeners set the version of TLS, so another deployment's promise does not apply.
    scenario.note_own_files();
    let tls = scenario.blueprint.objective(ObjectiveId::TlsMin);
    if is_built_in && tls.is_some_and(|limit| scenario.source_of_limit(limit) == Objective::DEFAULT_SOURCE) {
        scenario.expect.retain(|id| id != ObjectiveId::TlsMin.name());
    }
}

/// The team promises nothing about an outage that a scenario shows on purpose, or about the balancers and
/// Agents of a built-in one.
fn is_a_promised_outage(scenario: &Scenario, id: &str, is_built_in: bool) -> bool {
    let is_demanded = scenario.blueprint.objectives.iter().any(|it| it.id == id && !it.target.holds(0.0));
    let is_of_a_service = RoutedObjective::from_id(id).is_some_and(|it| it.route.is_service());
    matches!(ObjectiveId::from_id(id), Some(ObjectiveId::FailoverMttr | ObjectiveId::FailoverRto))
        && !is_demanded
        && !(is_built_in && is_of_a_service)
}

/// A built-in scenario is timed for its own cluster, which may elect and route faster.
fn allow_time(cluster: &ClusterSpec, unseal_takes: Span, scenario: &mut Scenario, is_built_in: bool) {
    let timing = cluster.timing;
    let longer = unseal_takes.0 + timing.switch.0;
    scenario.recovery.within.0 += longer;
    if let Some(abort) = &mut scenario.abort_when {
        abort.outage = Span(abort.outage.max(cluster.promised_failover.unwrap_or_default()).0 + longer);
    }
    if !is_built_in {
        return;
    }
    let_tokens_outlast(timing.election, &mut scenario.timeline);
    if !is_a_failover(scenario) {
        // Such an outage lasts until the heal, and the balancer notices its end later than the nodes do.
        if scenario.limits_an_outage() {
            scenario.recovery.hold.0 += timing.switch.0;
        }
        return;
    }
    if scenario.storage().is_raft() {
        // Nodes that have just started wait longer for an election than those of a cluster in production.
        scenario.steady = scenario.steady.max(timing.election);
    }
    if !scenario.actions.is_empty() {
        return;
    }
    let Some(step) = scenario.timeline.last_mut() else { return };
    let needs_a_successor = matches!(step.target, Target::Leader | Target::Minority)
        && step.times == 1
        && step.fault.heals_itself_after().is_none();
    // A balancer can keep its connections to a leader that is cut off until the heal. Only a later heal shows
    // the miss.
    let outlasted = failover_limit(&scenario.blueprint).filter(|limit| {
        step.fault.is_of_links() && cluster.balancer.is_some() && *limit <= OUTLASTED_LIMIT_MAX.0
    });
    if needs_a_successor && let Some(hold) = &mut step.heal_after {
        let needed = outlasted.unwrap_or_default().max(timing.election.0 + timing.switch.0);
        hold.0 = hold.0.max(needed + AFTER_A_FAILOVER.0);
    }
}

/// A token is renewed after a third of its TTL, and the rest must cover an election.
fn let_tokens_outlast(election: Span, timeline: &mut [Step]) {
    // Raft does not use the wall clock, so a jump of it causes no election.
    let causes_an_election = |step: &Step| step.target == Target::Leader && step.fault != FaultKind::Clock;
    if !timeline.iter().any(causes_an_election) {
        return;
    }
    let needed = Span::from_secs((3 * election.0.as_secs()).div_ceil(2));
    for step in timeline {
        if let Target::Credential(Credential::RenewedToken | Credential::PeriodicToken) = step.target {
            step.ttl = step.ttl.map(|ttl| ttl.max(needed));
        }
    }
}

fn failover_limit(blueprint: &Blueprint) -> Option<Duration> {
    Duration::try_from_secs_f64(blueprint.objective(ObjectiveId::FailoverMttr)?.target.as_ms()? / 1e3).ok()
}

/// The last nodes join like the others, and are killed for good before the first step.
fn end_dead_voters(Voters { all, dead }: Voters, scenario: &mut Scenario) -> Result<()> {
    if dead == 0 || scenario.possible_steps().next().is_none() {
        return Ok(());
    }
    if scenario.random.is_some() || scenario.changes_members() || scenario.has_fault(FaultKind::Lose) {
        bail!(
            "its faults are planned for a cluster whose voters are all alive, and this one has {dead} dead"
        );
    }
    let ids: Vec<_> = (all - dead + 1..=all).map(|number| NodeId(format!("n{number}"))).collect();
    if let Some(id) =
        scenario.timeline.iter().flat_map(|step| step.target.node_ids()).find(|id| ids.contains(id))
    {
        bail!("it disturbs {id}, which is a dead voter");
    }
    let times = scenario.timeline.iter_mut().map(|step| &mut step.at);
    times
        .chain(scenario.actions.iter_mut().map(|action| &mut action.at))
        .for_each(|at| at.0 += AFTER_DEAD_VOTERS.0);
    let kill = |id| Step::plain(Span::default(), FaultKind::Kill, Target::Node(id), None);
    scenario.timeline.splice(..0, ids.into_iter().map(kill));
    Ok(())
}
