//! Makes the run of a rehearsal from its twin: the steps that fit the team's way, and what comes with the new
//! version.

use super::obstacles::{downgrade, lacking_commands, lacking_mlock, obstacles};
use std::sync::Arc;
use vaultquake_driver::client_programs::{SearchPath, find_programs};
use vaultquake_driver::cluster_description::ClusterDescription;
use vaultquake_driver::error::{CommandError, usage};
use vaultquake_driver::exit::Exit;
use vaultquake_driver::file_records::FileRecords;
use vaultquake_driver::load_scenarios::{LoadedScenario, load_scenarios};
use vaultquake_driver::options::{LikeOptions, RehearseOptions};
use vaultquake_driver::progress_output::Console;
use vaultquake_model::error::{Context, Result};
use vaultquake_model::record::RunFolder;
use vaultquake_model::{
    AbortWhen, InvariantId, NodeHost, ObjectiveId, PlannedCluster, Rate, RatePlan, Rollout, Scenario,
    ServerConfig, Span, SuiteBackend, UpgradeMethod, Workload, bail,
};
use vaultquake_rehearsal::sandbox::{Installed, Rehearsal, RunPlan};
use vaultquake_rehearsal::{plan, preflight};
use vaultquake_scenario::{describe_config, find_named, fit_config_to_copy};
use vaultquake_twin::{Sources, Twin, TwinFlags};

/// Each line of the load then shows an outage of 100 ms, and two cores carry five nodes.
const RATE_MAX: f64 = 10.0;
/// For the longer upgrade of a large cluster, after which every token must be revoked.
const LOGINS_MAX: f64 = 1.0;

pub(super) struct Upgrade<'u> {
    pub options: &'u RehearseOptions,
    pub sources: &'u Sources,
    pub twin: &'u Twin,
    pub terminal: &'u Console,
}

impl Upgrade<'_> {
    /// As a run does, it begins again with rewritten files if hosts lack what the user's files need.
    pub fn rehearse(
        &self,
        mut run: RunPlan,
        mut rehearsal: Rehearsal,
        launch: impl Fn(RunPlan, Rehearsal) -> Result<(Exit, RunFolder), CommandError>,
    ) -> Result<Exit, CommandError> {
        self.add_steps(&mut run).map_err(usage)?;
        find_programs(&mut run.scenario, Some(&run.from.binary), &SearchPath::of_this_machine())
            .map_err(CommandError::setup)?;
        rehearsal
            .obstacles
            .extend(self.sources.record().into_iter().flat_map(|it| obstacles(it, &run.from.server.version)));
        rehearsal.obstacles.extend(downgrade(&run.from.server, &run.last_server().server));
        rehearsal.obstacles.extend(self.sources.platform_without_commands().map(lacking_commands));
        loop {
            let mut placed = run.clone();
            self.twin.place(&mut placed.scenario, true, &run.from.server);
            let of_config = describe_config(&placed.scenario);
            let has_hosts = placed.scenario.deployment.hosts.are_used();
            of_config.iter().for_each(|line| self.terminal.line(line));
            placed.overrides.extend(of_config);
            rehearsal.cluster = Some(self.cluster(&placed.scenario));
            let rewritten = if has_hosts { None } else { self.twin.spec.config.as_ref() };
            rehearsal.obstacles.extend(
                rewritten
                    .and_then(|config| lacking_mlock(config, &run.from.server, &run.last_server().server)),
            );
            let (exit, folder) = launch(placed, rehearsal.clone())?;
            let fallback = FileRecords::read(&folder).fallback(&run.scenario);
            if !has_hosts || exit != Exit::Trouble {
                return Ok(exit);
            }
            let Some(scenario) = fallback else {
                return Ok(exit);
            };
            let _ = std::fs::remove_dir_all(folder.root());
            run.scenario = scenario;
        }
    }

    fn add_steps(&self, run: &mut RunPlan) -> Result<()> {
        let is_a_move = run.from.server.product != run.last_server().server.product;
        let method = self.sources.upgrade_method();
        let scenario = &mut run.scenario;
        let has_nginx =
            scenario.deployment.client_path.balancers.iter().any(|balancer| balancer.kind.is_nginx());
        if method == UpgradeMethod::Replacement
            && (scenario.blueprint.nodes < 3 || has_nginx || !self.options.to_files.is_empty())
        {
            bail!(
                "new machines are rehearsed only with three nodes or more, and without nginx and --to-files; \
                 write `upgrade_by: in-place` in vaultquake.yaml"
            );
        }
        for load in &mut scenario.load {
            let is_costly = load.workload == Workload::ApproleLogin && scenario.blueprint.nodes > 3;
            let most = if is_costly { LOGINS_MAX } else { RATE_MAX };
            load.rate = RatePlan::Constant(Rate(load.rate.highest().min(most)));
        }
        scenario.recovery.hold = Span::from_secs(5);
        scenario.timeline = plan::timeline(method, scenario, is_a_move);
        if self.options.to_plugins.is_some() && self.sources.flags.copy.plugins.is_none() {
            bail!(
                "--to-plugins needs today's plugins too: add --plugins DIR, with an empty folder if you have none"
            );
        }
        let plugins = self.options.to_plugins.as_deref().map(preflight::plugins).transpose();
        scenario.deployment.next_plugins =
            plugins.explain(|error| error.to_string().replacen("--plugins", "--to-plugins", 1))?;
        let config = self.add_next_files(scenario).context("--to-files")?;
        scenario.deployment.rehearsal = Some(Rollout { config }.into());
        self.twin.check_start(scenario, SuiteBackend::Process)
    }

    /// Returns the options of the first node.
    fn add_next_files(&self, scenario: &mut Scenario) -> Result<Option<ServerConfig>> {
        if self.options.to_files.is_empty() {
            return Ok(None);
        }
        let like = LikeOptions { like: self.options.to_files.clone(), ..self.options.like.clone() };
        let next =
            Sources::read(TwinFlags { like, ..TwinFlags::default() }).and_then(|it| it.describe(None, None));
        let next = next.map_err(|error| error.why.replacen("--like: ", "", 1))?.spec;
        // The twin may have fewer hosts than its files, if the cluster has fewer voters.
        let today = self.sources.describe(None, None).map_err(|error| error.why)?.spec.hosts.len();
        let hosts = &mut scenario.deployment.hosts.listed;
        let today = today.max(hosts.len());
        if hosts.is_empty() || hosts.len() > next.hosts.len() || next.hosts.len() > today {
            bail!(
                "it has the files of {} nodes, and --like those of {today}; name both sets in the same form",
                next.hosts.len()
            );
        }
        for (host, in_order) in hosts.iter_mut().zip(&next.hosts) {
            // Dead voters come last among today's hosts.
            let key = |it: &NodeHost| {
                (it.names.clone(), it.config.first().map(|file| file.path.file_name().map(ToOwned::to_owned)))
            };
            let next_host =
                [in_order].into_iter().chain(&next.hosts).find(|it| key(it) == key(host)).unwrap_or(in_order);
            host.next_config = next_host.config.clone();
            host.next_environment = Some(next_host.environment.clone());
        }
        let mut of_copy = scenario.clone();
        of_copy.deployment.config = next.config;
        fit_config_to_copy(&mut of_copy).map(|()| of_copy.deployment.config)
    }

    fn cluster(&self, placed: &Scenario) -> PlannedCluster {
        let nodes = self.sources.planned_nodes(placed);
        let balancer = self.twin.spec.balancer.as_ref();
        let leader = self.sources.record().and_then(|record| record.nodes.first());
        PlannedCluster {
            name: self.twin.name().map(str::to_owned),
            method: self.sources.upgrade_method(),
            leader: leader
                .and_then(|leader| nodes.iter().position(|node| node.name() == leader.node))
                .unwrap_or(0),
            nodes,
            balancer_switch: balancer.map(|_| self.twin.spec.timing.switch),
            admin_socket: balancer.and_then(|balancer| balancer.admin_socket()).map(str::to_owned),
            has_new_files: !self.options.to_files.is_empty(),
            has_new_plugins: self.options.to_plugins.is_some(),
        }
    }
}

/// The ordinary rehearsal, without what cannot be judged on a copy. `bytes` are those of the snapshot.
pub(super) fn planned(
    from: &Installed,
    to: &Installed,
    bytes: Option<u64>,
    twin: &Arc<Twin>,
) -> Result<LoadedScenario, CommandError> {
    let name =
        if from.server.product == to.server.product { "upgrade/rolling" } else { "migration/nodes-in-turn" };
    let paths = find_named(&[name.into()]).map_err(CommandError::setup)?;
    let mut planned = load_scenarios(&paths, None).map_err(CommandError::setup)?.remove(0);
    let used = planned
        .use_twin(twin.clone())
        .and_then(|()| bytes.map_or(Ok(()), |_| fit_config_to_copy(&mut planned.scenario)));
    let used = used.and_then(|()| twin.check_start(&planned.scenario, SuiteBackend::Process));
    used.map_err(|error| usage(format!("{}: {error}", if twin.is_whole() { "--like" } else { "--config" })))?;
    let scenario = &mut planned.scenario;
    if bytes.is_some() {
        // The copy brings its own audit devices.
        scenario.blueprint.audit.clear();
    }
    // The inventories compare what the copy holds, and `node-agreement` would query every node for every path
    // of it.
    scenario.expect.retain(|id| id != InvariantId::NodeAgreement.name());
    if twin.spec.promised_failover.is_none() {
        // The promise behind it is that of another cluster.
        scenario.expect.retain(|id| id != ObjectiveId::FailoverMttr.name());
    }
    let patience = patience(bytes.unwrap_or(0)).max(scenario.recovery.within);
    scenario.recovery.within = patience;
    scenario.abort_when = Some(AbortWhen { outage: Span(patience.0 + patience.0 / 2) });
    Ok(planned)
}

/// How long the cluster may take to recover from a step. A node reads its whole store when it starts, and
/// with many leases or certificates it serves only minutes later. Nobody waits for a copy, so a busy machine
/// gets time, too.
fn patience(bytes: u64) -> Span {
    let mib = bytes >> 20;
    Span::from_secs((3 * 60 + mib).min(30 * 60))
}
