//! Makes the run of a rehearsal from its twin: the steps that fit the team's way, and what comes with the new
//! version.

use super::changed_files::{file_set, fingerprint};
use super::file_obstacles::Files;
use super::obstacles::{downgrade, lacking_mlock, obstacles};
use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;
use vaultquake_driver::client_programs::{SearchPath, find_programs};
use vaultquake_driver::cluster_description::ClusterDescription;
use vaultquake_driver::error::{CommandError, usage};
use vaultquake_driver::exit::Exit;
use vaultquake_driver::file_records::FileRecords;
use vaultquake_driver::load_scenarios::{LoadedScenario, load_scenarios};
use vaultquake_driver::options::{LikeOptions, RehearseOptions};
use vaultquake_driver::progress_output::Console;
use vaultquake_intake::Deployment;
use vaultquake_model::error::{Context, Result};
use vaultquake_model::record::RunFolder;
use vaultquake_model::{
    AbortWhen, InvariantId, NodeHost, ObjectiveId, Rate, RatePlan, Rollout, Scenario, ServerConfig, Span,
    SuiteBackend, Workload, bail, enterprise_edition,
};
use vaultquake_rehearsal::sandbox::{Installed, Rehearsal, RunPlan};
use vaultquake_rehearsal::{plan, preflight};
use vaultquake_rehearsal_model::{PlannedCluster, UpgradeMethod};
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
        let cluster = self.prepare(&mut run, &mut rehearsal)?;
        find_programs(&mut run.scenario, Some(&run.from.binary), &SearchPath::of_this_machine())
            .map_err(CommandError::setup)?;
        loop {
            let mut placed = run.clone();
            self.twin.place(&mut placed.scenario, true, &run.from.server);
            let of_config = describe_config(&placed.scenario);
            let has_hosts = placed.scenario.deployment.hosts.are_used();
            of_config.iter().for_each(|line| self.terminal.line(line));
            placed.overrides.extend(of_config);
            rehearsal.cluster = Some(with_nodes(cluster.clone(), self.sources, &placed.scenario));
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

    /// Gives the run its steps, and the rehearsal its obstacles. It needs no program.
    pub fn prepare(
        &self,
        run: &mut RunPlan,
        rehearsal: &mut Rehearsal,
    ) -> Result<PlannedCluster, CommandError> {
        let next = self.read_next_files().context("--to-files").map_err(usage)?;
        self.add_steps(run, next.as_ref()).map_err(usage)?;
        self.review(run, next.as_ref(), rehearsal).map_err(usage)
    }

    fn read_next_files(&self) -> Result<Option<Sources>> {
        if self.options.to_files.is_empty() {
            return Ok(None);
        }
        let like = LikeOptions { like: self.options.to_files.clone(), ..self.options.like.clone() };
        let next = Sources::read(TwinFlags { like, ..TwinFlags::default() });
        Ok(Some(next.map_err(|error| error.why.replacen("--like: ", "", 1))?))
    }

    /// Adds what is known before the run to bar GO, and says so at once. Returns the cluster without its
    /// nodes.
    fn review(
        &self,
        run: &RunPlan,
        next: Option<&Sources>,
        rehearsal: &mut Rehearsal,
    ) -> Result<PlannedCluster> {
        let from = &run.from.server;
        let to = &run.last_server().server;
        let files = Files { today: self.sources, next, from, to, hides_names: self.options.hide_paths };
        let review = files.review()?;
        let of_record = self
            .sources
            .record()
            .map(|record| obstacles(record, &[&from.version], run.scenario.non_voters().len()))
            .unwrap_or_default();
        let findings_of_record = of_record.iter().map(|(_, finding)| finding.what.clone()).collect();
        rehearsal.obstacles.extend(review.obstacles.into_iter().chain(of_record).chain(downgrade(from, to)));
        for (name, finding) in &rehearsal.obstacles {
            if !rehearsal.accepted.iter().any(|entry| entry.what.names_obstacle(name)) {
                self.terminal.line(&format!("this will prevent a GO: {}", finding.what));
            }
        }
        let written = review.version_lines.iter().map(|lines| &lines.written);
        let versions = written.chain([&from.version, &to.version]).filter_map(|it| it.split('+').next());
        let sets = [
            file_set(Some(self.sources), &self.options.config),
            file_set(next, self.options.to_plugins.as_slice()),
        ];
        let env = self.options.like.env.clone();
        let files = fingerprint(Path::new("."), env, versions.map(str::to_owned).collect(), sets)?;
        let balancer = self.twin.spec.balancer.as_ref();
        Ok(PlannedCluster {
            name: self.twin.name().map(str::to_owned),
            balancer_switch: balancer.map(|_| self.twin.spec.timing.switch),
            admin_socket: balancer.and_then(|balancer| balancer.admin_socket()).map(str::to_owned),
            has_new_files: next.is_some(),
            has_new_plugins: self.options.to_plugins.is_some(),
            version_lines: review.version_lines,
            is_enterprise: enterprise_edition(&from.version).is_some()
                || self.sources.deployment().is_some_and(Deployment::is_enterprise),
            cautions: review.cautions,
            findings_of_record,
            files: Some(files),
            ..planned_cluster(self.sources)
        })
    }

    fn add_steps(&self, run: &mut RunPlan, next: Option<&Sources>) -> Result<()> {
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
        if method == UpgradeMethod::Replacement && !scenario.non_voters().is_empty() {
            bail!(
                "new machines are rehearsed only if all nodes vote; write `upgrade_by: in-place` in vaultquake.yaml"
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
        let config =
            next.map(|next| self.add_next_files(scenario, next)).transpose().context("--to-files")?.flatten();
        scenario.deployment.rehearsal = Some(Rollout { config }.into());
        self.twin.check_start(scenario, SuiteBackend::Process)
    }

    /// Returns the options of the first node.
    fn add_next_files(&self, scenario: &mut Scenario, next: &Sources) -> Result<Option<ServerConfig>> {
        let next = next.describe(None, None).map_err(|error| error.why.replacen("--like: ", "", 1))?.spec;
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
}

pub(super) fn already_runs(server: &Installed) -> CommandError {
    let version = &server.server.version;
    usage(format!("--to: the cluster is taken to run {version} already; name its version with --from"))
}

/// What the sources say for an upgrade and a restore alike, apart from the nodes.
pub(super) fn planned_cluster(sources: &Sources) -> PlannedCluster {
    let keys = sources.flags.copy.more_keys.namespace_keys.iter();
    let namespaces =
        keys.filter_map(|argument| Some(argument.split_once('=')?.0.trim_matches('/').to_owned()));
    PlannedCluster {
        method: sources.upgrade_method(),
        platform: Some(sources.platform()),
        sealed_namespaces: namespaces.collect::<BTreeSet<_>>().into_iter().collect(),
        ..PlannedCluster::default()
    }
}

pub(super) fn with_nodes(cluster: PlannedCluster, sources: &Sources, placed: &Scenario) -> PlannedCluster {
    let nodes = sources.planned_nodes(placed);
    let leader = sources.record().and_then(|record| record.nodes.first());
    let leader = leader.and_then(|leader| nodes.iter().position(|node| node.name() == leader.node));
    PlannedCluster { leader: leader.unwrap_or(0), nodes, ..cluster }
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
