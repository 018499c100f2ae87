//! Makes the run of a rehearsal from its twin: the steps that fit the team's way, and what comes with the new
//! version.

use super::changed_files::{file_set, fingerprint};
use super::file_obstacles::Files;
use super::obstacles::{Obstacle, downgrade, lacking_mlock, obstacles};
use super::platform_copy::{Created, Original, PlatformCopy};
use super::sandbox_launcher::CheckedSnapshot;
use crate::command::options::RehearseOptions;
use crate::plan::expected_procedure;
use crate::platform::helm::Releases;
use crate::platform::trial;
use crate::sandbox::{Installed, Rehearsal, RunPlan};
use crate::{plan, preflight};
use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;
use vaultquake_core::client_programs::{SearchPath, find_programs};
use vaultquake_core::cluster_description::ClusterDescription;
use vaultquake_core::error::{CommandError, usage};
use vaultquake_core::exit::Exit;
use vaultquake_core::file_records::FileRecords;
use vaultquake_core::interrupts::Interrupts;
use vaultquake_core::load_scenarios::{LoadedScenario, load_scenarios};
use vaultquake_core::options::LikeOptions;
use vaultquake_core::progress_output::Console;
use vaultquake_inspect::intake::Deployment;
use vaultquake_inspect::twin::{Sources, Twin, TwinFlags};
use vaultquake_model::error::{Context, Error, Result};
use vaultquake_model::record::RunFolder;
use vaultquake_model::rehearsal::platform::Platform;
use vaultquake_model::rehearsal::{PlannedCluster, PlatformTrial, Procedure, Proof, UpgradeMethod};
use vaultquake_model::{
    AbortWhen, Acceptance, InvariantId, KnownFinding, NodeHost, ObjectiveId, Rate, RatePlan, Rollout,
    Scenario, SealKind, Server, ServerConfig, Span, SuiteBackend, Verdict, VersionCost, ViolationCode,
    Workload, bail, enterprise_edition,
};
use vaultquake_run::runner::Stop;
use vaultquake_scenario::{describe_config, find_named, fit_config_to_copy};

/// Each line of the load then shows an outage of 100 ms, and two cores carry five nodes.
const RATE_MAX: f64 = 10.0;
/// For the longer upgrade of a large cluster, after which every token must be revoked.
const LOGINS_MAX: f64 = 1.0;

pub(super) struct Upgrade<'u> {
    pub options: &'u RehearseOptions,
    pub sources: &'u Sources,
    pub twin: &'u Twin,
    /// Why the load of the twin cannot take the team's route.
    pub untested_route: Option<String>,
    pub snapshot: Option<&'u CheckedSnapshot>,
    pub terminal: &'u Arc<Console>,
}

/// What is known of an upgrade before anything starts.
pub(super) struct Prepared {
    /// With its nodes.
    pub planned: crate::platform::Upgrade,
    pub procedure: Procedure,
    /// What the platform is copied from, or why it cannot be.
    pub original: Result<Original>,
    /// See [`super::file_obstacles::FileReview::predictions`].
    pub predictions: Vec<(Obstacle, bool)>,
    /// Whether something that is not accepted will prevent a GO.
    pub is_barred: bool,
    next: Option<Sources>,
}

impl Upgrade<'_> {
    /// As a run does, it begins again with rewritten files if hosts lack what the user's files need.
    pub fn rehearse(
        &self,
        mut run: RunPlan,
        mut rehearsal: Rehearsal,
        interrupts: &Interrupts,
        launch: impl Fn(RunPlan, Rehearsal) -> Result<(Exit, RunFolder), CommandError>,
    ) -> Result<Exit, CommandError> {
        let mut prepared = self.prepare(&mut run, &mut rehearsal)?;
        let next = prepared.next.take();
        run.known_findings.extend(accepted_slowdown(&rehearsal.accepted, &run.last_server().server));
        let mut cluster = prepared.planned.cluster.clone();
        let Some(proof) = self.try_platform(prepared, (&run, &mut cluster), &mut rehearsal, interrupts)?
        else {
            return Ok(Exit::Interrupted);
        };
        let was_copied = matches!(proof, Proof::Platform(_));
        rehearsal.proof = Some(proof);
        rehearsal.cluster = Some(cluster.clone());
        let mut twin = self.twin.clone();
        if was_copied {
            twin = twin.with_servers_alone();
            let bytes = self.snapshot.map(|snapshot| snapshot.seen.bytes);
            run.scenario = planned(&run.from, run.last_server(), bytes, &Arc::new(twin.clone()))?.scenario;
            self.add_steps(&mut run, next.as_ref()).map_err(usage)?;
            // The copy has run the new files, and the servers alone have no hosts to take them.
            for host in &mut run.scenario.deployment.hosts.listed {
                host.next_config.clear();
                host.next_environment = None;
            }
            twin.check_start(&run.scenario, SuiteBackend::Process).map_err(usage)?;
        }
        find_programs(&mut run.scenario, Some(&run.from.binary), &SearchPath::of_this_machine())
            .map_err(CommandError::setup)?;
        loop {
            let mut placed = run.clone();
            twin.place(&mut placed.scenario, true, &run.from.server);
            // The run does not know the secrets in a snapshot, so it must not plan to search for them.
            placed.scenario.deployment.from_snapshot = self.snapshot.is_some();
            let of_config = describe_config(&placed.scenario);
            let has_hosts = placed.scenario.deployment.hosts.are_used();
            if !was_copied {
                of_config.iter().for_each(|line| self.terminal.line(line));
                rehearsal.cluster = Some(with_nodes(cluster.clone(), self.sources, &placed.scenario));
            }
            placed.overrides.extend(of_config);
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

    /// Follows the steps on a copy of the platform, if there can be one. What happens there overrules the
    /// predictions of the rules. `None` after a signal.
    fn try_platform(
        &self,
        Prepared { mut planned, procedure, original, predictions, .. }: Prepared,
        (run, cluster): (&RunPlan, &mut PlannedCluster),
        rehearsal: &mut Rehearsal,
        interrupts: &Interrupts,
    ) -> Result<Option<Proof>, CommandError> {
        let stop = Stop::default();
        let Some(_registered) = interrupts.register(&stop) else { return Ok(None) };
        let had_original = original.is_ok();
        // Only the operator knows the way to that socket, so the steps on a copy wait for the health check.
        planned.cluster.admin_socket = None;
        let tried = match original {
            Ok(original) => {
                let _lock = self.terminal.lock_machine()?;
                let snapshot = self.snapshot.map(|snapshot| (snapshot, run.clone()));
                let deployment = self.sources.deployment();
                let copy = PlatformCopy {
                    original,
                    upgrade: planned,
                    deployment,
                    snapshot,
                    procedure: procedure.clone(),
                };
                copy.with(
                    &self.options.out,
                    self.terminal,
                    &stop,
                    |Created { platform, data, has_own_seal }| {
                        let failover = self.twin.spec.promised_failover;
                        PlatformTrial { has_own_seal, ..trial::run(platform, procedure, data, failover) }
                    },
                )?
            }
            Err(reason) => Err(reason),
        };
        if stop.is_asked() {
            return Ok(None);
        }
        let proof = match tried {
            Ok(trial)
                if trial.is_complete
                    || trial.findings.last().is_none_or(|it| !is_accepted(rehearsal, it)) =>
            {
                Proof::Platform(trial)
            }
            Ok(trial) => {
                rehearsal.obstacles.extend(trial.findings);
                Proof::OnTheDay {
                    why: format!("The copy of {} failed, which you have accepted.", trial.platform),
                }
            }
            Err(reason) => {
                let why = not_run(&reason);
                if had_original {
                    self.terminal.line(&why);
                }
                Proof::OnTheDay { why }
            }
        };
        match proof {
            Proof::Platform(_) => cluster.admin_socket = None,
            Proof::OnTheDay { .. } => self.require_route()?,
        }
        for ((name, finding), is_of_seal) in predictions {
            match proof.complete_trial() {
                Some(trial) if trial.has_own_seal || !is_of_seal => {
                    cluster.cautions.push(format!("This did no harm on the copy: {}", finding.what))
                }
                _ => rehearsal.obstacles.push((name, finding)),
            }
        }
        Ok(Some(proof))
    }

    fn require_route(&self) -> Result<(), CommandError> {
        self.untested_route.as_ref().map_or(Ok(()), |reason| {
            Err(usage(format!(
                "--like: the load cannot take your route. {reason} With `route: direct` in vaultquake.yaml it goes \
                 to the nodes"
            )))
        })
    }

    /// Gives the run its steps, and the rehearsal its obstacles, and prints those. It needs no program.
    pub fn prepare(&self, run: &mut RunPlan, rehearsal: &mut Rehearsal) -> Result<Prepared, CommandError> {
        self.check_context()?;
        let next = self.read_next_files().context("--to-files").map_err(usage)?;
        self.add_steps(run, next.as_ref()).map_err(usage)?;
        self.twin.check_start(&run.scenario, SuiteBackend::Process).map_err(usage)?;
        let (cluster, predictions) = self.review(run, next.as_ref(), rehearsal).map_err(usage)?;
        let mut placed = run.scenario.clone();
        self.twin.place(&mut placed, true, &run.from.server);
        let cluster = with_nodes(cluster, self.sources, &placed);
        let is_a_move = run.from.server.product != run.last_server().server.product;
        let procedure =
            expected_procedure(cluster.method, &placed, is_a_move, key_threshold(self.snapshot, &placed));
        let planned =
            crate::platform::Upgrade { cluster, from: run.from.in_words(), to: run.last_server().in_words() };
        let original = if self.options.hide_paths {
            Err("its commands and logs have the names that --hide-paths hides".into())
        } else {
            Original::find(self.sources, next.as_ref(), self.options.disposable_context.as_deref(), &planned)
        };
        if let Err(reason) = &original {
            self.require_route()?;
            self.terminal.line(&not_run(reason));
        }
        let mut is_barred = false;
        let predicted = predictions.iter().map(|(obstacle, _)| (obstacle, original.is_ok()));
        for (obstacle, can_be_overruled) in rehearsal.obstacles.iter().map(|it| (it, false)).chain(predicted)
        {
            if !is_accepted(rehearsal, obstacle) {
                let unless = if can_be_overruled { ", unless it does no harm on the copy" } else { "" };
                self.terminal.line(&format!("this will prevent a GO{unless}: {}", obstacle.1.what));
                is_barred |= !can_be_overruled || obstacle.1.verdict == Verdict::Fail;
            }
        }
        Ok(Prepared { planned, procedure, original, predictions, is_barred, next })
    }

    fn check_context(&self) -> Result<(), CommandError> {
        let Some(context) = &self.options.disposable_context else { return Ok(()) };
        match self.sources.platform() {
            Platform::Kubernetes(set) if set.context.as_ref() == Some(context) => Err(usage(format!(
                "--disposable-context: your files deploy the cluster to `{context}`; name the context of a test cluster"
            ))),
            Platform::Kubernetes(_) => {
                Releases::reach(context).context("--disposable-context").map_err(usage)
            }
            _ => Err(usage(
                "--disposable-context: the files of --like deploy no StatefulSet; remove the option",
            )),
        }
    }

    fn read_next_files(&self) -> Result<Option<Sources>> {
        if self.options.to_files.is_empty() {
            return Ok(None);
        }
        let like = LikeOptions { like: self.options.to_files.clone(), ..self.options.like.clone() };
        let next = Sources::read(TwinFlags { like, ..TwinFlags::default() });
        Ok(Some(next.map_err(|error| error.why.replacen("--like: ", "", 1))?))
    }

    /// Adds what is known before the run to prevent a GO. Returns the cluster without its nodes, and the
    /// predictions of the rules.
    fn review(
        &self,
        run: &RunPlan,
        next: Option<&Sources>,
        rehearsal: &mut Rehearsal,
    ) -> Result<(PlannedCluster, Vec<(Obstacle, bool)>)> {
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
        // The rules judge only the files of --like.
        let config = if self.sources.deployment().is_none() { self.twin.spec.config.as_ref() } else { None };
        rehearsal.obstacles.extend(config.and_then(|config| lacking_mlock(config, from, to)));
        let written = review.version_lines.iter().map(|lines| &lines.written);
        let versions = written.chain([&from.version, &to.version]).filter_map(|it| it.split('+').next());
        let sets = [
            file_set(Some(self.sources), &self.options.config),
            file_set(next, self.options.to_plugins.as_slice()),
        ];
        let env = self.options.like.env.clone();
        let files = fingerprint(Path::new("."), env, versions.map(str::to_owned).collect(), sets)?;
        let balancer = self.twin.spec.balancer.as_ref();
        let cluster = PlannedCluster {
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
        };
        Ok((cluster, review.predictions))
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
        // Long enough to measure what a request costs.
        scenario.recovery.hold = Span::from_secs(8);
        scenario.timeline = plan::timeline(method, scenario, is_a_move);
        if self.options.to_plugins.is_some() && self.sources.flags.copy.plugins.is_none() {
            bail!(
                "--to-plugins needs today's plugins too: add --plugins DIR, with an empty folder if you have none"
            );
        }
        let plugins = self.options.to_plugins.as_deref().map(preflight::plugins).transpose();
        scenario.deployment.next_plugins =
            plugins.explain(|error| error.to_string().replacen("--plugins", "--to-plugins", 1))?;
        let config = next.map(|next| self.add_next_files(scenario, next));
        let config = config.transpose().context("--to-files")?.flatten();
        scenario.deployment.rehearsal = Some(Rollout { config }.into());
        Ok(())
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

fn not_run(reason: &Error) -> String {
    format!("Your platform is not run, because {reason}.")
}

fn is_accepted(rehearsal: &Rehearsal, (name, _): &Obstacle) -> bool {
    rehearsal.accepted.iter().any(|entry| entry.what.names_obstacle(name))
}

/// The run has its own check of the new version's cost, which the same entry must accept.
fn accepted_slowdown(accepted: &[Acceptance], new: &Server) -> Option<KnownFinding> {
    let entry = accepted.iter().find(|entry| entry.what.names_obstacle(VersionCost::SLOWDOWN))?;
    Some(KnownFinding {
        id: "accepted-slowdown".into(),
        server: new.product.clone(),
        versions: vec![new.version.clone()],
        invariant: InvariantId::NoSlowdown.name().into(),
        code: Some(ViolationCode::SlowerVersion.name().into()),
        accepted_for: Some(entry.reason.clone()),
        ..KnownFinding::default()
    })
}

/// How many key shares unseal a node. 0 if it unseals itself.
pub(super) fn key_threshold(snapshot: Option<&CheckedSnapshot>, scenario: &Scenario) -> usize {
    let seal = &scenario.blueprint.seal;
    let of_scenario = if seal.kind == SealKind::Shamir { seal.threshold.into() } else { 0 };
    snapshot.map_or(of_scenario, CheckedSnapshot::key_threshold)
}

/// The twin for an upgrade, and why its load cannot take the team's route.
pub(super) fn twin_to_upgrade(
    options: &RehearseOptions,
    twin: Twin,
) -> Result<(Arc<Twin>, Option<String>), CommandError> {
    if options.from.is_none() && twin.has_guessed_product() {
        return Err(usage(
            "--like: your files do not show whether the cluster runs Vault or OpenBao; name what it runs now, such \
             as --from vault@1.21.4",
        ));
    }
    let mut twin = twin.with_all_voters_alive();
    let untested_route = twin.take_untested_route();
    Ok((Arc::new(twin), untested_route))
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
    let mut nodes = sources.planned_nodes(placed);
    // Without a configuration that names them, only the order of the services tells the nodes apart.
    if let Platform::Compose(project) = sources.platform()
        && project.services.len() == nodes.len()
        && nodes.iter().all(|node| node.service.is_none())
    {
        nodes.iter_mut().zip(project.services).for_each(|(node, service)| node.service = Some(service));
    }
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

#[cfg(test)]
mod tests {
    use super::*;
    use vaultquake_model::Accepted;

    #[test]
    fn only_an_entry_that_names_the_slowdown_accepts_it_and_only_for_the_new_version() {
        let new = Server { product: "vault".into(), version: "2.0.1".into() };
        let accepted_by = |name: &str| {
            let what = Accepted::Difference { name: name.into() };
            accepted_slowdown(&[Acceptance { what, reason: "the nodes have room".into() }], &new)
        };
        let finding = accepted_by("slowdown").unwrap();
        assert_eq!((&*finding.invariant, finding.code.as_deref()), ("no-slowdown", Some("slower-version")));
        assert_eq!(finding.versions, ["2.0.1"]);
        assert_eq!([accepted_by("*"), accepted_by("downgrade")], [None, None]);
    }
}
