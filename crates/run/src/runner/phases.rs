//! The phases of a run, in order.

use super::backend_limits::first_lacking;
use super::blame_server::aborted_if_a_server_broke_down;
use super::copy_inspection::{finish_rehearsal, with_kms_of_copy};
use super::origin::Preparation;
use super::replicas::Replicas;
use super::run_context::Run;
use super::run_error::setup_failed;
use super::scenario_limits::check_scenario;
use super::scenario_secrets::note_secrets_of;
use super::slow_steps::noting_quotas;
use super::{
    BackendChoice, Progress, RunError, RunRequest, Stop, StopReason, Testbed, actions, file_scan, fill,
    upgrade_advice,
};
use crate::client_path::pod_command;
use crate::folder_secrets::mask_logs;
use crate::observe::RunFiles;
use crate::site::Account;
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};
use vaultquake_cluster::backend::Cluster;
use vaultquake_cluster::machine::{self, FileLock, random_run_id};
use vaultquake_load::history_writer;
use vaultquake_model::record::{HistoryWriter, Journal, RunFolder};
use vaultquake_model::{
    ActionKind, AttachSource, Event, InvariantId, NodeInfo, ObjectiveId, Phase, PlaintextSearch, Route,
    RunInfo, Scenario,
};

/// How a run ended. Its results are judged from the folder.
pub struct RunEnd {
    pub folder: RunFolder,
    pub stopped: Option<StopReason>,
}

/// Setting up a healthy cluster takes a second or two.
const UNFINISHED_WITHIN: Duration = Duration::from_secs(10);
/// The objective that a saved store would falsify.
const FROM_NOTHING: &str = ObjectiveId::ClusterInit.name();

/// Runs one scenario. An error means that the setup failed. The folder is kept in any case.
pub async fn run(
    request: RunRequest,
    folder: RunFolder,
    started_at: jiff::Timestamp,
    zero: Instant,
    progress: Arc<dyn Progress>,
    stop: Stop,
) -> Result<RunEnd, RunError> {
    // Held until the run is over. Whoever can acquire it knows that the run is dead.
    let lock = FileLock::try_acquire(&folder.lock()).map_err(setup_failed)?;
    let _lock = lock.ok_or_else(|| {
        RunError::SetUp(format!("{} belongs to a run that is alive", folder.root().display()))
    })?;
    let journal = Journal::create(&folder.journal(), zero)?;
    let is_long = request.scenario.stretched_to().is_some();
    let history = history_writer(&if is_long { folder.compressed_history() } else { folder.history() })?;
    let recording = Recording { folder: &folder, started_at, journal: &journal, history: &history };
    let ended = set_up_and_run(&request, recording, progress.clone(), &stop).await;
    if let Err(error) = &ended {
        journal.write(Event::HarnessError { reason: error.to_string() });
    }
    if let Some(reason) = history.finish() {
        journal.write(Event::HarnessError { reason });
    }
    if let Ok((remains, removed)) = &ended
        && let Err(error) =
            file_scan::look(&folder, remains.clone(), removed.clone(), &journal, progress.as_ref(), &stop)
                .await
    {
        journal.write(Event::HarnessError { reason: format!("the server files are unreadable: {error}") });
    }
    note_secrets_of(&request.scenario, folder.mask());
    mask_logs(&folder);
    // Nobody has checked this since the load stopped.
    if let Some(reason) = journal.trouble() {
        stop.ask(StopReason::Trouble(reason.clone()));
        if stop.reason() != Some(StopReason::Trouble(reason.clone())) {
            journal.write(Event::HarnessError { reason });
        }
    }
    match stop.reason() {
        Some(StopReason::Interrupted(signal)) => journal.write(Event::Interrupted { signal }),
        Some(StopReason::Aborted(reason)) => journal.write(Event::Aborted { reason }),
        Some(StopReason::Trouble(reason)) => journal.write(Event::HarnessError { reason }),
        None => {}
    }
    journal.write(Event::Ended);
    ended.map(|_| RunEnd { folder, stopped: stop.reason() })
}

/// Where a run records what happens, and since when.
struct Recording<'r> {
    folder: &'r RunFolder,
    started_at: jiff::Timestamp,
    journal: &'r Journal,
    history: &'r HistoryWriter,
}

/// Returns the files of the nodes, and for a long run the search of those that it has removed.
async fn set_up_and_run(
    request: &RunRequest,
    recording: Recording<'_>,
    progress: Arc<dyn Progress>,
    stop: &Stop,
) -> Result<(RunFiles, Option<PlaintextSearch>), RunError> {
    let Recording { folder, started_at, journal, history } = recording;
    let scenario = &request.scenario;
    journal.write(Event::Phase { phase: Phase::Setup });
    progress.phase(Phase::Setup, None);
    let run_id = random_run_id();
    check_client_path(scenario, &request.backend)?;
    let account = Account::default();
    account.note(scenario.deployment.twin.iter().flat_map(|twin| twin.differences.clone()));
    let preparation = Preparation {
        server: &request.server,
        scenario,
        folder,
        run_id: &run_id,
        account: &account,
        seal: None,
    };
    let prepared = Testbed::prepare_with(&request.backend, preparation).await;
    let mut testbed = prepared.inspect_err(|_| account.write_to(journal))?;
    // A run that measures the start of a cluster must not use a saved store. Nor can one whose seal has a new
    // key each time, or whose store contains the collector's address, which differs in each run.
    if let Some(root) = &request.saved_states
        && !scenario.expects(FROM_NOTHING)
        && !scenario.blueprint.seal.kind.opens_itself()
        && !scenario.blueprint.has_collector()
    {
        testbed = testbed.with_saved_states(root, &request.backend, &request.server, &scenario.blueprint);
    }
    if let Some(filled) = fill::saved_store(request, &testbed) {
        testbed.saved = Some(filled);
    }
    request.siblings.join(&testbed.cluster);
    let nodes = &testbed.cluster.nodes().to_vec();
    let removed = OnceLock::new();
    let run = Run {
        request,
        folder,
        journal,
        history,
        testbed: &testbed,
        progress: &progress,
        stop,
        started_at,
        removed: &removed,
    };
    let result = noting_quotas(progress.as_ref(), nodes, run_on_testbed(&run, run_id)).await;
    if result.is_ok() && !testbed.is_attached() {
        account.note(crate::site::rewritten_differences(scenario, &folder.private()));
    }
    account.write_to(journal);
    let looked = if run.is_rehearsal() { finish_rehearsal(&run).await } else { Ok(()) };
    let remains = file_scan::remains(&testbed, scenario);
    let torn_down = looked.and(noting_quotas(progress.as_ref(), nodes, testbed.tear_down()).await);
    if result.is_ok() && torn_down.is_ok() && !run.is_rehearsal() {
        Replicas::Tested.compare(testbed.cluster.as_ref(), journal, progress.as_ref(), stop).await;
    }
    let log_start = crate::observe::LogStart::new(started_at, scenario);
    let result = aborted_if_a_server_broke_down(result, &remains, log_start, journal).await;
    with_cleanup_error(result, torn_down).map(|()| (remains, removed.into_inner()))
}

/// The error that the run ends with. What was left behind comes last, because somebody must act on it.
fn with_cleanup_error(result: Result<(), RunError>, torn_down: Result<(), RunError>) -> Result<(), RunError> {
    match (result, torn_down) {
        (result, Ok(())) => result,
        (Ok(()) | Err(RunError::Unsupported { .. }), Err(left)) => Err(left),
        (Err(first), Err(left)) => Err(RunError::Left { first: Box::new(first), left: Box::new(left) }),
    }
}

async fn run_on_testbed(run: &Run<'_>, run_id: String) -> Result<(), RunError> {
    let Run { request, folder, journal, testbed, progress, stop, started_at, .. } = *run;
    let scenario = &request.scenario;
    check_abilities(scenario, testbed.cluster.as_ref())?;
    fill::check(run)?;
    check_scenario(scenario)?;
    let mut remarks = testbed.origin.survey(scenario, request.upgraded_to.as_ref()).await?;
    remarks.extend(upgrade_advice::remarks(scenario, &request.first_server(testbed), testbed.is_attached()));
    remarks.iter().for_each(|remark| progress.note(remark));
    super::request_loads::check(scenario, testbed)?;
    actions::prepare(scenario, testbed)?;
    let mut info = describe(request, run_id, started_at, testbed);
    info.overrides.extend(remarks);
    folder.write_whole("run.json", &serde_json::to_vec_pretty(&info).expect("model types serialise"))?;
    let checks = InvariantId::planned_for(scenario, info.backend_kind()).map(|id| id.name().to_owned());
    journal.write(Event::ChecksPlanned { checks: checks.collect() });
    scenario.blueprint_file.as_deref().map_or(Ok(()), |file| folder.keep_blueprint(file))?;

    fill::save_store(run).await?;
    if stop.is_asked() {
        return Ok(());
    }
    let bring_up = async {
        let up = testbed.bring_up(scenario, request.postgres.as_ref(), journal, progress.as_ref()).await?;
        fill::complete(run, &up.0).await.map(|()| up)
    };
    tokio::pin!(bring_up);
    let Some(brought_up) = stop.race(&mut bring_up).await else {
        // A request that is cut off could still create something after the cleanup.
        if testbed.is_attached() {
            let _ = tokio::time::timeout(UNFINISHED_WITHIN, bring_up).await;
        }
        return Ok(());
    };
    let (access, database) = brought_up?;
    upgrade_advice::disable_migration(run, &info.server, &access.root_token).await?;
    with_kms_of_copy(testbed, stop, run.run_load(access, database)).await
}

fn check_abilities(scenario: &Scenario, cluster: &dyn Cluster) -> Result<(), RunError> {
    let aims = scenario
        .timeline
        .iter()
        .flat_map(|step| step.target.node_ids().into_iter().map(move |id| (format!("`{}`", step.fault), id)));
    let routes = scenario.load.iter().filter_map(|load| match &load.route {
        Route::Node(id) => Some((format!("the load `{}`", load.workload), id)),
        _ => None,
    });
    if let Some((what, id)) = aims.chain(routes).find(|(_, id)| cluster.node(id).is_none()) {
        let ids: Vec<_> = cluster.nodes().iter().map(|node| node.id.as_str()).collect();
        let ids = ids.join(", ");
        return Err(RunError::SetUp(format!("{what} needs node {id}, but this cluster has {ids}")));
    }
    let path = &scenario.deployment.client_path;
    let through = scenario.load.iter().find_map(|load| match &load.route {
        route if path.provides(route) => None,
        Route::Service(name) if cluster.services().iter().all(|service| service.id.as_str() != name) => {
            Some(name)
        }
        _ => None,
    });
    if let Some(name) = through {
        let routes: Vec<_> =
            cluster.services().iter().map(|service| format!("`service:{}`", service.id)).collect();
        let help = if routes.is_empty() {
            format!(
                "start one with `balancers: [{{ id: {name}, program: haproxy }}]`, or use `services` in an \
                 attach file, or Kubernetes"
            )
        } else {
            format!("it has {}", routes.join(", "))
        };
        let what = format!(
            "the load goes through the service `{name}`, and this cluster has none of this name; {help}"
        );
        return Err(RunError::Unsupported { backend: cluster.backend(), what });
    }
    let lacking = first_lacking(scenario, |ability| cluster.lacks(ability));
    lacking.map_or(Ok(()), |what| Err(RunError::Unsupported { backend: cluster.backend(), what }))
}

fn check_client_path(scenario: &Scenario, backend: &BackendChoice) -> Result<(), RunError> {
    let path = &scenario.deployment.client_path;
    let has_flags =
        matches!(backend, BackendChoice::Attach { file, .. } if file.source() == AttachSource::Flags);
    let backend = match backend {
        _ if path.is_empty() => return Ok(()),
        BackendChoice::Attach { file, .. } if path.has_pods() && pod_command(file).is_some() => return Ok(()),
        BackendChoice::Docker { .. } if path.has_pods() => "docker",
        BackendChoice::Attach { .. } => "attach",
        _ if path.has_pods() => "process",
        _ => return Ok(()),
    };
    let what = if path.has_pods() {
        "a client that uses a service of Kubernetes is a pod, which needs `--backend kubernetes`"
    } else if !path.applications.is_empty() {
        "applications need `--backend process` or `docker`; `--like` gives them a twin of your cluster"
    } else if has_flags {
        "`balancers`, and `clients` that are no pods, need `--backend process`"
    } else {
        "`balancers` and `clients` need `--backend process`; a balancer that already runs belongs in \
         `services` of an attach file"
    };
    Err(RunError::Unsupported { backend, what: what.to_owned() })
}

fn describe(request: &RunRequest, run_id: String, started_at: jiff::Timestamp, testbed: &Testbed) -> RunInfo {
    let cluster = testbed.cluster.as_ref();
    let nodes = cluster.nodes().iter();
    let mut scenario = request.scenario.clone();
    // The data may contain passwords, and the file can be shared.
    for action in &mut scenario.actions {
        if let ActionKind::Write { data, .. } = &mut action.deed {
            *data = serde_json::json!({});
        }
    }
    scenario.deployment.client_path.applications.iter_mut().for_each(|it| it.program.command.truncate(1));
    let lines = scenario.load.iter_mut();
    lines.filter_map(|line| line.options.request.as_mut()).for_each(vaultquake_model::RequestSpec::redact);
    RunInfo {
        version: 1,
        run_id,
        scenario,
        seed: request.seed,
        backend: cluster.backend().to_owned(),
        server: request.first_server(testbed),
        upgraded_to: request.upgraded_to.clone(),
        nodes: nodes
            .map(|node| NodeInfo { id: node.id.clone(), api_addr: node.endpoint.url.clone() })
            .collect(),
        started_at,
        machine: machine::facts(),
        command: request.command.clone(),
        vaultquake: env!("CARGO_PKG_VERSION").to_owned(),
        known_findings: request.known_findings.clone(),
        overrides: request.overrides.clone(),
        side_by_side: request.siblings.at_most(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fault::testing::context;
    use vaultquake_client::testing::Scripted;
    use vaultquake_model::testing::RunBuilder;

    fn refused(result: Result<(), RunError>) -> String {
        match result {
            Err(error @ RunError::SetUp(_)) => error.to_string(),
            other => panic!("{other:?}"),
        }
    }

    #[tokio::test]
    async fn a_load_for_an_unknown_node_is_rejected_with_the_known_ones() {
        let server = Scripted::start(|_, _| None).await;
        let (faults, _folder) = context(&[&server, &server], None);
        let scenario = |route| RunBuilder::new().load("kv2.read", route, 1.0).build().info.scenario;
        assert!(check_abilities(&scenario("n2"), faults.cluster.as_ref()).is_ok());
        let reason = refused(check_abilities(&scenario("vault-3"), faults.cluster.as_ref()));
        assert!(reason.contains("vault-3") && reason.contains("n1, n2"), "{reason}");
    }

    #[test]
    fn the_error_always_names_what_was_left_behind() {
        let failed = |reason: &str| Err(RunError::SetUp(reason.to_owned()));
        let unsupported = Err(RunError::Unsupported { backend: "attach", what: "kill".into() });
        for before in [Ok(()), unsupported] {
            assert_eq!(refused(with_cleanup_error(before, failed("left behind"))), "left behind");
        }
        let both = with_cleanup_error(failed("first"), failed("left behind")).unwrap_err().to_string();
        assert_eq!(both, "first\n  left behind");
        assert_eq!(refused(with_cleanup_error(failed("first"), Ok(()))), "first");
        assert!(with_cleanup_error(Ok(()), Ok(())).is_ok());
    }
}
