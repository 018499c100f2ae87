//! The part of a run between the setup and the teardown: observers, load, faults, recovery and the read-back.

use super::abort_monitor::watch_for_abort;
use super::before_upgrade::BeforeUpgrade;
use super::collect_evidence::{Collecting, read_configuration, with_hang_limits};
use super::distances::{self, Distances};
use super::housekeeping::{Housekeeping, LongRun};
use super::load_plan::{database_plan, program_plan, service_clients};
use super::pre_upgrade_snapshot::snapshot_first;
use super::recovery::{hold, join_watchers, record_redundancy, wait_under_load};
use super::remote_runners::remote_runners;
use super::request_loads::{self, Presets};
use super::restore::{SNAPSHOT_EQUAL, restore_each, take_snapshot};
use super::run_context::Run;
use super::run_error::setup_failed;
use super::seal_setup::{in_memory_key_store, keep_in, remember_in};
use super::sizing::{faults_for, is_ramp, keyspace_plan, ramp_objective_us, steady_for};
use super::timeline::Timeline;
use super::token_renewal::{check_token_lives, keep_alive};
use super::{BackendChoice, RunError, StopReason, actions, alerts, logged_traffic, membership};
use crate::action::ActionContext;
use crate::client_path::{ClientEnvironment, Recorded, RunningPath};
use crate::fault::{BACK_WITHIN, DamageChecks, FaultContext, KeepKeys};
use crate::observe::{self, Configuration, Observers};
use crate::snapshot::Taken;
use crate::snapshot_copy::Playlist;
use rand::RngExt;
use std::sync::Arc;
use std::time::Duration;
use vaultquake_client::{Client, LoadClient};
use vaultquake_cluster::backend::{ClusterView, Credentials, Node};
use vaultquake_cluster::services::Database;
use vaultquake_cluster::tasks::spawn;
use vaultquake_load::{Keyspace, LoadEngine, LoadPlan, Mounts, RunningLoad};
use vaultquake_model::error::Result;
use vaultquake_model::{Event, FaultKind, Phase, ProbeWhen, Step, Versions};

/// How long a cluster may be without a leader before the load.
const LED_WITHIN: Duration = Duration::from_secs(60);

/// A load that is ready to start.
struct Prepared {
    engine: Arc<LoadEngine>,
    plan: LoadPlan,
    /// The configuration before an upgrade.
    configured: Option<Configuration>,
    path: RunningPath,
    housekeeping: Option<Housekeeping>,
    /// The servers trust their credentials for as long as they live.
    logins: (Presets, Option<Playlist>),
}

impl Run<'_> {
    /// From the first request of the load to the end of the read-back.
    pub async fn run_load(
        &self,
        access: Credentials,
        database: Option<Arc<Database>>,
    ) -> Result<(), RunError> {
        let Self { request, folder, journal, testbed, stop, .. } = *self;
        let scenario = &request.scenario;
        let cluster = &testbed.cluster;
        let canary = format!("vqc{:012x}", rand::rng().random_range(0..1u64 << 48));
        let keep_keys = if testbed.origin.snapshot_copy().is_some() {
            in_memory_key_store()
        } else if testbed.is_attached() {
            remember_in(folder, &canary)
        } else {
            keep_in(folder, &canary)
        };
        keep_keys(&access).map_err(setup_failed)?;

        let (view, observers) = self.start_observers(&access, database.clone())?;
        let Some(prepared) = self.prepare_load(&view, &access, database.clone(), canary).await? else {
            return Ok(());
        };
        let Prepared { engine, plan, configured, mut path, housekeeping, logins: _logins } = prepared;
        let faults = self.fault_context(&view, access.clone(), database, &plan, keep_keys);
        let steps = tokio::select! {
            biased;
            steps = Box::pin(self.prepare_steps(&faults, &path)) => steps.map_err(setup_failed)?,
            () = stop.asked() => return Ok(()),
        };
        super::disk_setup::sync(cluster.as_ref()).await?;
        let distances = Distances::start(scenario, cluster.as_ref()).await.map_err(setup_failed)?;
        if let Some(distances) = &distances {
            distances.place_loads(&engine, plan.loads.len()).map_err(setup_failed)?;
            distances.measure(ProbeWhen::Before, &view.running(), journal).await.map_err(setup_failed)?;
        }
        let (nodes, load_clients) = with_hang_limits(cluster.nodes())?;
        let alerts = alerts::watch(self, &view, &access.root_token).await?;
        let (remote, _commands) = remote_runners(&request.backend, &engine, &plan, folder).await?;
        if let Some(kms) = &testbed.kms {
            kms.issue_announced_token().await.map_err(setup_failed)?;
        }
        let mut load = engine.start_with(&plan, remote);
        let long_run = housekeeping.as_ref().map(|housekeeping| housekeeping.shared.clone());
        long_run.iter().for_each(|long_run| long_run.begin_load());
        let watching =
            watch_for_abort(scenario.clone(), cluster.clone(), engine.clone(), journal.clone(), stop.clone());
        let guard = spawn(watching);
        let tenants = access.tenants.clone();
        let ttl = scenario.blueprint.approle.token_ttl.0;
        let renewal = spawn(keep_alive(cluster.clone(), view.clone(), tenants, ttl, journal.clone()));
        let acting = actions::acting(self, faults.clone(), plan.programs.clone());

        let phases = Box::pin(async {
            self.warm_up_and_steady(&mut load, &engine, &path.recorded).await;
            self.inject_faults(&faults, &engine, &acting, &path, &steps, long_run).await;
            self.recover(&faults, &engine, &acting, &path.recorded).await
        });
        let snapshots = faults.with_probes(phases).await;
        path.finish(scenario.recovery.within.0, stop.asked(), journal).await;
        if let Some(distances) = &distances
            && let Some(Err(error)) =
                stop.race(distances.measure(ProbeWhen::After, &view.running(), journal)).await
        {
            journal.write(Event::HarnessError { reason: format!("the sites did not stay apart: {error}") });
        }

        if let Some(alerts) = alerts {
            alerts.end(journal).await;
        }
        load.stop();
        path.end_recording();
        // No write has to be acknowledged from here on.
        guard.abort();
        self.phase(Phase::Collect, None);
        let collecting = Collecting {
            scenario,
            cluster: cluster.as_ref(),
            nodes: &nodes,
            view: &view,
            load_clients: &load_clients,
            engine: &engine,
            mounts: &plan.mounts,
            operator_token: &faults.access.root_token,
            leases: if scenario.load.iter().any(|load| load.workload.is_of_the_database()) {
                plan.database.as_ref()
            } else {
                None
            },
            needs_person: faults.needs_person(),
            configured,
            journal,
            progress: self.progress.as_ref(),
            stop,
        };
        collecting.collect().await;
        path.close(journal).await;
        renewal.abort();
        engine.close();
        for (kind, secret) in engine.keys.issued_secrets() {
            folder.remember_issued(kind, secret);
        }
        observers.stop().await;
        if let Some(housekeeping) = housekeeping {
            let _ = self.removed.set(housekeeping.finish(journal).await);
        }
        if snapshots.is_empty() {
            return Ok(());
        }
        testbed.end_nodes().await?;
        restore_each(self, snapshots, &engine.keys, &engine.written_keys()).await
    }

    /// Returns the timeline as it will run.
    async fn prepare_steps(&self, faults: &Arc<FaultContext>, path: &RunningPath) -> Result<Vec<Step>> {
        if self.is_rehearsal() {
            let before = BeforeUpgrade::record(faults, path.haproxy()).await?;
            self.testbed.before_upgrade.get_or_init(|| before);
        }
        super::restart_trials::decide(&self.request.scenario, faults, path, self.progress.as_ref()).await
    }

    fn phase(&self, phase: Phase, about: Option<Duration>) {
        self.journal.write(Event::Phase { phase });
        self.progress.phase(phase, about);
    }

    fn start_observers(
        &self,
        access: &Credentials,
        database: Option<Arc<Database>>,
    ) -> Result<(Arc<ClusterView>, Observers), RunError> {
        let Self { request, journal, testbed, .. } = *self;
        let cluster = &testbed.cluster;
        let view = Arc::new(membership::first_view(&request.scenario, cluster.as_ref()));
        view.note_distances(distances::link_map(&request.scenario, cluster.as_ref()));
        if self.is_rehearsal() {
            view.use_long_timeouts();
        }
        if request.scenario.deployment.twin.is_some() {
            view.note_twin();
        }
        if !access.opens_itself() {
            view.set_unseal_takes(request.scenario.unseal_takes().0);
            let view = view.clone();
            let stop = self.stop.clone();
            spawn(async move {
                stop.asked().await;
                view.set_unseal_takes(Duration::ZERO);
            });
        }
        if request.siblings.is_crowded() {
            view.note_crowded();
        }
        let siblings = request.siblings.clone();
        let token = Some(access.root_token.as_str());
        let observers =
            Observers::start(cluster.clone(), siblings, view.clone(), journal.clone(), token, database)
                .and_then(|observers| {
                    observers.with_usage(&request.scenario, cluster, &view, &access.root_token)
                })
                .map_err(|error| RunError::SetUp(format!("TLS of the observers: {error}")))?;
        Ok((view, observers))
    }

    /// Configures autopilot, and writes to the journal what the checkers need to know about the cluster
    /// before the load.
    async fn note_cluster(
        &self,
        view: &ClusterView,
        access: &Credentials,
        load_clients: &[Arc<LoadClient>],
        mounts: &Mounts,
    ) -> Result<(), RunError> {
        let cluster = &self.testbed.cluster;
        let journal = self.journal;
        for node in cluster.founders() {
            observe::probe_tls(node, journal).await;
        }
        let leader = wait_for_leader(view).await?;
        let operator = Client::new(&cluster.nodes()[leader].endpoint)?.with_token(&access.root_token);
        membership::configure_autopilot(&self.request.scenario, &operator).await?;
        observe::note_forwarding(cluster.founders(), leader, &access.root_token, journal).await?;
        if let Some(tenant) = access.tenants.first() {
            let client = Client::new(&cluster.nodes()[leader].endpoint)?;
            observe::look_up_token(&client, &tenant.token, journal).await?;
            check_token_lives(&self.request.scenario, &operator, &client.with_token(&tenant.token)).await?;
        }
        if !mounts.pki.path.is_empty() {
            let noted =
                observe::note_authority(&load_clients[leader].waiting_for_quotas(), &mounts.pki, journal)
                    .await;
            noted.map_err(|error| RunError::SetUp(format!("the certificate authority: {error}")))?;
        }
        Ok(())
    }

    /// Creates what the first requests need. `None` if the run was stopped meanwhile.
    async fn prepare_load(
        &self,
        view: &Arc<ClusterView>,
        access: &Credentials,
        database: Option<Arc<Database>>,
        canary: String,
    ) -> Result<Option<Prepared>, RunError> {
        let Self { request, journal, history, testbed, stop, .. } = *self;
        let scenario = &request.scenario;
        let cluster = &testbed.cluster;
        let load_clients = cluster.nodes().iter().map(|node| LoadClient::new(&node.endpoint).map(Arc::new));
        let load_clients: Vec<_> = load_clients
            .collect::<Result<_, _>>()
            .map_err(|error| RunError::SetUp(format!("TLS of the load: {error}")))?;
        let mounts = Mounts::of(&scenario.blueprint, &testbed.prefix);
        self.note_cluster(view, access, &load_clients, &mounts).await?;
        let keyspace =
            Keyspace::new(keyspace_plan(scenario), mounts.kv.clone(), access.tenants.clone(), canary);
        let keys = keyspace.with_value_size(scenario.secret_size().map_or(0, |size| size.0 as usize));
        let keys = keys.with_role(&scenario.blueprint.approle, &testbed.prefix);
        let keys = Arc::new(keys.with_operator(&access.root_token));
        let engine = LoadEngine::new(view.clone(), keys, journal.clone(), load_clients, history.sender());
        let housekeeping = Housekeeping::start(self, &engine)?;
        let Some(unwritten) = stop.race(engine.seed_keys(LED_WITHIN)).await else { return Ok(None) };
        if unwritten > 0 {
            let cause =
                if view.has_quota() { ": a quota refuses requests (status 429); raise it" } else { "" };
            return Err(RunError::SetUp(format!(
                "{unwritten} keys could not be written before the load{cause}"
            )));
        }

        let starting = self.start_client_path(view, access, &engine.keys, database.as_deref());
        let Some(path) = stop.race(starting).await.transpose()? else { return Ok(None) };
        let mut plan = LoadPlan {
            loads: scenario.load.clone(),
            seed: request.seed,
            warm_up: scenario.warm_up.0,
            ramp_objective_us: ramp_objective_us(scenario),
            mounts,
            database: database.and_then(|database| database_plan(self, database, &access.root_token)),
            programs: program_plan(self, &path)?,
            services: service_clients(cluster.as_ref(), &path)?,
        };
        // On a busy machine there may be a new leader.
        let leader = wait_for_leader(view).await?;
        let seeding = engine.seed_ciphertexts_and_certs(&plan, leader);
        let Some(unmade) = stop.race(seeding).await else { return Ok(None) };
        if unmade > 0 {
            let what = format!("{unmade} ciphertexts or certificates could not be created before the load");
            return Err(RunError::SetUp(what));
        }
        let logins = self.prepare_own_requests(&cluster.nodes()[leader], access, &engine, &mut plan).await?;
        // Read before the load, because what the load creates is not configuration.
        // A rehearsal has inventories, or made-up settings.
        let configured = if scenario.replaces_versions() && !self.is_rehearsal() {
            tokio::select! {
                read = read_configuration(&cluster.nodes()[leader], &access.root_token, journal) => read,
                () = stop.asked() => return Ok(None),
            }
        } else {
            None
        };
        Ok(Some(Prepared { engine, plan, configured, path, housekeeping, logins }))
    }

    async fn start_client_path(
        &self,
        view: &Arc<ClusterView>,
        access: &Credentials,
        keys: &Arc<Keyspace>,
        database: Option<&Database>,
    ) -> Result<RunningPath, RunError> {
        let Self { request, folder, journal, testbed, progress, .. } = *self;
        let private = std::path::absolute(folder.private()).map_err(setup_failed)?;
        let setting = ClientEnvironment {
            scenario: &request.scenario,
            nodes: testbed.cluster.nodes(),
            services: testbed.cluster.services(),
            attached: match &request.backend {
                BackendChoice::Attach { file, exe, .. } => Some((file, exe)),
                _ => None,
            },
            about_to_make: &|made| testbed.about_to_make(made),
            ca_file: testbed.cluster.ca_file(),
            hosted: testbed.origin.hosts().map(AsRef::as_ref),
            docker: testbed.origin.containers(),
            account: &testbed.account,
            view,
            access,
            keys,
            database,
            prefix: &testbed.prefix,
            private: &private,
            mask: folder.mask(),
            journal,
            progress: progress.as_ref(),
        };
        RunningPath::start(&setting).await.map_err(setup_failed)
    }

    /// The requests of audit logs come first, because they replace the credentials of the roles that they
    /// use.
    async fn prepare_own_requests(
        &self,
        leader: &Node,
        access: &Credentials,
        engine: &LoadEngine,
        plan: &mut LoadPlan,
    ) -> Result<(Presets, Option<Playlist>), RunError> {
        let Self { request, folder, testbed, .. } = *self;
        let scenario = &request.scenario;
        let token = &access.root_token;
        let mut playlist = logged_traffic::prepare(self, leader, token).await?;
        if let Some((playlist, source)) = playlist.as_mut().zip(scenario.deployment.traffic.as_ref()) {
            logged_traffic::add_loads(playlist, source.speed, plan, engine, folder)?;
        }
        // Not cut off by a stop: a request that is under way could create something after the cleanup.
        Ok((request_loads::prepare(scenario, testbed, leader, access, engine).await?, playlist))
    }

    fn fault_context(
        &self,
        view: &Arc<ClusterView>,
        access: Credentials,
        database: Option<Arc<Database>>,
        plan: &LoadPlan,
        keep_keys: KeepKeys,
    ) -> Arc<FaultContext> {
        let Self { request, journal, testbed, .. } = *self;
        let scenario = &request.scenario;
        Arc::new(FaultContext {
            cluster: testbed.cluster.clone(),
            view: view.clone(),
            access: Arc::new(access),
            journal: journal.clone(),
            prefix: testbed.prefix.clone(),
            approle_mount: plan.mounts.approle.clone(),
            token_ttl: scenario.blueprint.approle.token_ttl,
            database,
            kms: testbed.kms.clone(),
            collector: testbed.collector.clone(),
            rekeyed: Default::default(),
            keep_keys,
            versions: request
                .upgraded_to
                .clone()
                .map(|to| Versions { from: request.first_server(testbed), to }),
            upgraded: Default::default(),
            back_within: scenario.recovery.within.0.max(BACK_WITHIN),
            background: Default::default(),
        })
    }

    async fn warm_up_and_steady(&self, load: &mut RunningLoad, engine: &LoadEngine, recorded: &Recorded) {
        let scenario = &self.request.scenario;
        let stop = self.stop;
        self.phase(Phase::WarmUp, Some(scenario.warm_up.0));
        stop.wait(scenario.warm_up.0).await;
        if !stop.is_asked() {
            self.phase(Phase::Steady, Some(steady_for(scenario)));
            if scenario.load.iter().any(is_ramp) {
                stop.race(load.ramp_ended()).await;
            } else {
                stop.race(wait_under_load(scenario.steady.0, scenario, engine, recorded)).await;
            }
        }
    }

    async fn inject_faults(
        &self,
        faults: &Arc<FaultContext>,
        engine: &Arc<LoadEngine>,
        acting: &ActionContext,
        path: &RunningPath,
        steps: &[Step],
        long_run: Option<Arc<LongRun>>,
    ) {
        let Self { request, folder, progress, stop, .. } = *self;
        let scenario = &request.scenario;
        if !stop.is_asked() && scenario.replaces_versions() {
            snapshot_first(faults, folder, stop).await;
        }
        let has_timeline = !scenario.timeline.is_empty() || !scenario.actions.is_empty();
        if !stop.is_asked() && has_timeline {
            if long_run.is_none() {
                faults.view.expect_faults();
            }
            let has_no_fixed_end = long_run.is_none()
                && scenario.timeline.iter().any(|step| step.heal_on_failover || step.aim.is_some());
            let expected = if has_no_fixed_end { None } else { faults_for(scenario) };
            self.phase(Phase::Fault, expected);
            let timeline = Arc::new(Timeline {
                faults: faults.clone(),
                engine: engine.clone(),
                stop: stop.clone(),
                progress: progress.clone(),
                pods: path.pods.clone(),
                recorded: path.recorded.clone(),
                haproxy: path.haproxy(),
                kubelet: path.pods_of_nodes().map(|pods| crate::fault::Kubelet::new(pods, scenario)),
                ends_at_failure: scenario.deployment.rehearsal.is_some(),
                damage_checks: DamageChecks::expected_by(scenario),
                other_cluster: self.testbed.origin.other_cluster().cloned(),
                settle_within: scenario.recovery.within.0,
                long_run: long_run.zip(scenario.stretched_to()),
            });
            tokio::join!(
                timeline.run(steps, request.seed),
                actions::run(acting, scenario, stop, progress.as_ref()),
            );
        }
        if let Some(StopReason::Aborted(reason) | StopReason::Trouble(reason)) = stop.reason() {
            progress.note(&format!("stopping early: {reason}"));
        }
    }

    /// Waits until the cluster has recovered. Returns the snapshots that `snapshot-equal` judges.
    async fn recover(
        &self,
        faults: &Arc<FaultContext>,
        engine: &Arc<LoadEngine>,
        acting: &ActionContext,
        recorded: &Recorded,
    ) -> Vec<Taken> {
        let Self { request, folder, stop, .. } = *self;
        let scenario = &request.scenario;
        let view = &faults.view;
        self.phase(Phase::Recovery, Some(scenario.recovery.hold.0));
        // Until the last lease of a storm is gone, followers are sometimes behind.
        if scenario.timeline.iter().any(|step| step.fault == FaultKind::Storm) {
            join_watchers(faults, stop).await;
        }
        let has_recovered = record_redundancy(scenario, faults, stop).await;
        actions::ask(acting, &scenario.own_expectations, false, stop).await;
        let mut snapshots = acting.take_snapshots();
        if snapshots.is_empty() && scenario.expects(SNAPSHOT_EQUAL) && !stop.is_asked() {
            snapshots.extend(take_snapshot(faults, folder).await);
        }
        hold(scenario, faults, engine, recorded, stop).await;
        // Others wait for the place of a run that has missed its limit anyway.
        if has_recovered || !view.is_crowded() {
            record_redundancy(scenario, faults, stop).await;
        }
        join_watchers(faults, stop).await;
        actions::ask(acting, &scenario.own_expectations, true, stop).await;
        snapshots
    }
}

async fn wait_for_leader(view: &ClusterView) -> Result<usize, RunError> {
    let leader =
        vaultquake_client::wait_until("a node is active", LED_WITHIN, Duration::from_millis(10), || {
            std::future::ready(view.leader().ok_or_else(|| "no node claims to be the leader".to_owned()))
        });
    Ok(leader.await?)
}
