//! The testbed on an attached cluster. It is found, checked, used with names of Vaultquake's own, and left as
//! it was, except for the identities that runs on a Vault share.

use super::RunError;
use super::attached_clients::choose_logins;
use super::attached_members::{Members, disturbs_nodes};
use super::attached_services::check_services;
use super::attached_survey::Survey;
use super::hook_preflight::HookPreflight;
use super::run_error::setup_failed;
use crate::client_path::try_pod_setup;
use crate::watchdog::{self, AttachRecord, CleanupReport, Watchdog, active_node, possible_leftovers, undo};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, OnceLock};
use std::time::{Duration, Instant};
use vaultquake_client::Client;
use vaultquake_cluster::backend::attach::{AttachCluster, Consent, unready_of};
use vaultquake_cluster::backend::{Cluster, Credentials, HealthSource, Node};
use vaultquake_cluster::bootstrap::{
    self, BootstrapError, ResourceLog, find_ours, made_file, wait_until_healthy,
};
use vaultquake_cluster::services::Database;
use vaultquake_model::record::RunFolder;
use vaultquake_model::{AttachFile, Scenario, Server, is_active};

const LEADER_WITHIN: Duration = Duration::from_secs(10);
const REDUNDANCY_WITHIN: Duration = Duration::from_secs(20);
/// A node that has just joined votes after 20 s at most. Clusters with members that never vote cost this
/// time.
const VOTES_WITHIN: Duration = Duration::from_secs(25);
const LOOK_EVERY: Duration = Duration::from_millis(500);
/// Enough to heal several nodes, and to remove the secrets of a long load from slow disks.
const TEAR_DOWN_WITHIN: Duration = Duration::from_secs(600);

pub struct Attached {
    pub cluster: Arc<AttachCluster>,
    pub file: AttachFile,
    /// This program, which the ready-made hooks start.
    exe: PathBuf,
    surveyed: OnceLock<Survey>,
    folder: RunFolder,
    pub made: ResourceLog,
    watchdog: Arc<Mutex<Option<Watchdog>>>,
}

impl Attached {
    /// Inspects the cluster, saves what is needed to undo changes, and starts the watchdog. Changes nothing
    /// on the cluster.
    pub async fn prepare(
        file: &AttachFile,
        exe: &Path,
        upgrade_to: Option<String>,
        scenario: &Scenario,
        folder: &RunFolder,
    ) -> Result<Self, RunError> {
        let multiplier =
            scenario.server.performance_multiplier.map(|it| format!("performance_multiplier {it}"));
        let trailing = scenario.server.trailing_logs.map(|count| format!("trailing_logs {count}"));
        let config = scenario.deployment.config.as_ref().map(|_| "a server configuration".to_owned());
        if let Some(setting) = config.or(multiplier).or(trailing) {
            let what = format!(
                "the scenario sets {setting}, but the settings of an attached cluster cannot be changed"
            );
            return Err(RunError::Unsupported { backend: "attach", what });
        }
        // The undo may run later in another working directory, so paths must be absolute.
        let here = std::env::current_dir()
            .map_err(|error| RunError::SetUp(format!("cannot find the working directory: {error}")))?;
        let file = file.clone().absolute_from(&here);
        let cluster = AttachCluster::attach(&file, &folder.private(), &here, None)
            .await
            .map_err(BootstrapError::from)?;
        if let Consent::Mismatch(reason) = cluster.standing() {
            return Err(RunError::SetUp(reason.clone()));
        }
        let errors = unready_of(file.source(), cluster.nodes()).await;
        if !errors.is_empty() {
            return Err(RunError::SetUp(errors.join("; ")));
        }
        let cluster_id = cluster.cluster_id().map(str::to_owned);
        AttachRecord { file: file.clone(), hooks_in: here, cluster_id }.write(folder)?;
        let made = ResourceLog::open(&made_file(&folder.private()))?;
        let watchdog = watchdog::spawn(exe, folder).map_err(setup_failed)?;
        let watchdog = Arc::new(Mutex::new(Some(watchdog)));
        let cluster = cluster.upgrading_to(upgrade_to).watched_by({
            let watchdog = watchdog.clone();
            Box::new(move || match watchdog.lock().unwrap().as_mut() {
                Some(watchdog) => watchdog.check(),
                None => Err("it was released".to_owned()),
            })
        });
        let exe = exe.to_owned();
        Ok(Self {
            cluster: Arc::new(cluster),
            file,
            exe,
            surveyed: OnceLock::new(),
            folder: folder.clone(),
            made,
            watchdog,
        })
    }

    pub fn variables(&self) -> Vec<(&'static str, String)> {
        let AttachFile { namespace, tls_server_name, .. } = &self.file;
        let variables = [("NAMESPACE", namespace), ("TLS_SERVER_NAME", tls_server_name)];
        let mut variables: Vec<_> =
            variables.into_iter().filter_map(|(name, value)| Some((name, value.clone()?))).collect();
        if self.file.tls_skip_verify {
            variables.push(("SKIP_VERIFY", "true".to_owned()));
        }
        let folder = self.file.ca_cert.as_ref().filter(|path| path.is_dir());
        variables.extend(folder.map(|folder| ("CAPATH", folder.display().to_string())));
        variables
    }

    /// Finds out how the health of the cluster can be read, and refuses what cannot be judged or undone on
    /// it. Returns remarks for the report.
    pub async fn survey(&self, scenario: &Scenario, to: Option<&Server>) -> Result<Vec<String>, RunError> {
        // The setup reports a token file that cannot be read.
        let token = self.cluster.access().map(|access| access.root_token).unwrap_or_default();
        let survey = Survey::take(&self.cluster, &token).await?;
        let checked = survey.check(scenario, to, self.file.allow_move);
        checked.map_err(|what| RunError::Unsupported { backend: "attach", what: what.into() })?;
        self.cluster.found_health_source(survey.source);
        Ok(self.surveyed.get_or_init(|| survey).remark().into_iter().collect())
    }

    /// Checks that the cluster is healthy, then sets up the blueprint. All names begin with `prefix`.
    pub async fn bring_up(
        &self,
        scenario: &Scenario,
        prefix: &str,
        steps: &dyn bootstrap::Progress,
    ) -> Result<Credentials, RunError> {
        let began = Instant::now();
        let mut access = self.cluster.access().map_err(BootstrapError::from)?;
        let token_file = &self.file.token_file;
        let open = std::fs::metadata(token_file).map_or(0, |about| about.permissions().mode() & 0o077);
        if open != 0 && self.file.token.is_none() {
            let path = token_file.display();
            steps.step(
                &format!("other users can read the token file; run `chmod 600 {path}`"),
                Duration::ZERO,
            );
        }
        // Nodes may be taken down only if it is certain that they can be brought back.
        if !scenario.timeline.is_empty() {
            self.cluster.check_watched().map_err(BootstrapError::from)?;
        }
        let nodes = self.cluster.nodes();
        let leader = self.leader().await?;
        let operator = Client::new(&leader.endpoint)?.with_token(&access.root_token);
        operator
            .get("auth/token/lookup-self")
            .await
            .map_err(|error| RunError::SetUp(format!("the token is not accepted: {error}")))?;
        steps.step(&format!("attach to {} nodes, {} leads", nodes.len(), leader.id), began.elapsed());

        // Only now is a refused path known to mean a missing right, and not a wrong token.
        if disturbs_nodes(scenario) {
            let survey = self.surveyed.get().expect("the survey precedes the setup");
            survey.check_nothing_is_unknown(scenario).map_err(setup_failed)?;
        }
        self.check_members(scenario, &operator, &access.root_token, steps).await?;
        if let Some(there) = find_ours(&operator).await?.iter().find(|made| made.name().starts_with(prefix)) {
            let reason =
                format!("{} already exists from a run with the same id: start the run again", there.name());
            return Err(RunError::SetUp(reason));
        }
        check_services(&self.cluster, scenario, steps).await?;
        let logins = choose_logins(&self.cluster, &operator, scenario, steps).await?;
        if scenario.deployment.client_path.has_pods() {
            let tried = try_pod_setup(&self.file, &self.exe, &self.folder.private()).await;
            tried.map_err(|error| RunError::SetUp(format!("no fault is started: {error}")))?;
        }
        let trial = HookPreflight {
            cluster: &self.cluster,
            folder: &self.folder,
            operator: &operator,
            token: &access.root_token,
            leader: &leader.id,
        };
        trial.run(scenario, &access, steps).await?;
        self.audit(&operator, prefix, steps).await?;
        bootstrap::apply_with(
            logins,
            &operator,
            &scenario.blueprint,
            prefix,
            Some(&self.made),
            &mut access,
            steps,
        )
        .await?;
        Ok(access)
    }

    /// Checks that the attach file names the nodes that the scenario needs, and waits until they are healthy.
    async fn check_members(
        &self,
        scenario: &Scenario,
        operator: &Client,
        token: &str,
        steps: &dyn bootstrap::Progress,
    ) -> Result<(), RunError> {
        let began = Instant::now();
        let source = self.cluster.health_source();
        let named = self.cluster.nodes().len();
        // With a node down, the others must be able to go on without it.
        let patience = if disturbs_nodes(scenario) { VOTES_WITHIN } else { Duration::ZERO };
        let members = loop {
            let members = Members::read(operator, source, named).await?;
            if !members.may_grow || began.elapsed() >= patience {
                break members;
            }
            tokio::time::sleep(LOOK_EVERY).await;
        };
        if disturbs_nodes(scenario) {
            members.check(named, scenario, self.file.source()).map_err(setup_failed)?;
        }
        let (count, what) = match source {
            HealthSource::Autopilot => (members.voters, "voters"),
            HealthSource::Nodes { .. } => (named, "nodes"),
        };
        self.cluster.found_voters(count);
        wait_until_healthy(self.cluster.as_ref(), operator, token, REDUNDANCY_WITHIN).await?;
        steps.step(&format!("{count} healthy {what}"), began.elapsed());
        Ok(())
    }

    /// Creates an audit device for the time of the run, if the attach file names a folder for its file.
    async fn audit(
        &self,
        operator: &Client,
        prefix: &str,
        steps: &dyn bootstrap::Progress,
    ) -> Result<(), RunError> {
        let Some(folder) = &self.file.audit_dir else { return Ok(()) };
        if self.file.disposable.is_none() {
            steps.step(
                "no audit device is created, because the attach file does not set `disposable`",
                Duration::ZERO,
            );
            return Ok(());
        }
        let began = Instant::now();
        let made = bootstrap::enable_temporary_audit(operator, folder, prefix, &self.made).await;
        let file = made.map_err(|error| {
            RunError::SetUp(format!(
                "cannot create an audit device for `audit_dir`: {error}; remove `audit_dir`, and set \
                 `audit_file` of each node to the file of an existing device"
            ))
        })?;
        self.cluster.audits_to(file);
        steps.step(&format!("audit device {prefix}audit"), began.elapsed());
        Ok(())
    }

    /// The leader, if the attach file names it.
    async fn leader(&self) -> Result<&Node, RunError> {
        let nodes = self.cluster.nodes();
        let mut leaders = Vec::new();
        let mut elsewhere = None;
        for node in nodes {
            let status = Client::new(&node.endpoint)?.get("sys/leader").await?.body;
            if is_active(&status) {
                leaders.push(node.id.as_str());
            }
            let address = status["leader_address"].as_str().filter(|address| !address.is_empty());
            elsewhere = elsewhere.or(address.map(str::to_owned));
        }
        if leaders.len() > 1 {
            return Err(RunError::SetUp(format!("{} all claim to be the leader", leaders.join(" and "))));
        }
        active_node(nodes, LEADER_WITHIN).await.map_err(|error| match elsewhere {
            Some(address) => RunError::SetUp(format!(
                "no {} is the leader, which is at {address}{}",
                self.file.source().pick("node in the attach file", "pod of the StatefulSet"),
                self.file.source().pick(": add it to the file", "")
            )),
            None => error.into(),
        })
    }

    /// The database in the attach file.
    pub async fn database(&self) -> Result<Database, RunError> {
        let none = || RunError::SetUp("this scenario needs `postgres` in the attach file".to_owned());
        let postgres = self.file.postgres.as_ref().ok_or_else(none)?;
        Database::attach(postgres).await.map_err(setup_failed)
    }

    /// Heals what is left, removes everything that the run created, and releases the watchdog. If something
    /// could not be undone, the error says what, and how to try again.
    pub async fn tear_down(&self) -> Result<(), RunError> {
        self.tear_down_within(TEAR_DOWN_WITHIN).await
    }

    async fn tear_down_within(&self, within: Duration) -> Result<(), RunError> {
        let undone = tokio::time::timeout(within, undo(&self.folder, &mut |_| {})).await;
        let watchdog = self.watchdog.lock().unwrap().take();
        let run = self.folder.root().display();
        let Ok(CleanupReport { trouble: errors, .. }) = undone else {
            // Without a release the watchdog goes on as after the death of the harness.
            drop(watchdog);
            return Err(RunError::SetUp(format!(
                "the attached cluster was not restored within {} s; this may be left: {}\n  \
                 a background process goes on and writes to {}; if it gives up, run `vaultquake clean {run}`",
                within.as_secs(),
                possible_leftovers(&self.folder).join(", "),
                self.folder.private().join("watchdog.log").display()
            )));
        };
        if let Some(watchdog) = watchdog {
            watchdog.release();
        }
        if errors.is_empty() {
            return Ok(());
        }
        Err(RunError::SetUp(format!(
            "the attached cluster was not fully restored: {}; `vaultquake clean {run}` tries again",
            errors.join("; ")
        )))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use vaultquake_cluster::backend::Signal;
    use vaultquake_cluster::backend::attach::testing::{CLUSTER_ID, FakeCluster};
    use vaultquake_model::HookName;

    #[tokio::test]
    async fn a_cleanup_that_takes_too_long_ends_and_names_what_is_left() {
        let mut fake = FakeCluster::start();
        fake.file.nodes[0].hooks.insert(HookName::Start, "sleep 9".to_owned());
        let folder = RunFolder::create(fake.folder.path(), jiff::Timestamp::UNIX_EPOCH, "slow", 1).unwrap();
        let private = folder.private();
        let hooks_in = fake.folder.path().to_owned();
        let cluster = AttachCluster::attach(&fake.file, &private, &hooks_in, None).await.unwrap();
        let cluster = cluster.watched_by(Box::new(|| Ok(())));
        let record = AttachRecord { file: fake.file.clone(), hooks_in, cluster_id: Some(CLUSTER_ID.into()) };
        record.write(&folder).unwrap();
        cluster.signal(&fake.n1(), Signal::Kill).await.unwrap();
        let attached = Attached {
            exe: PathBuf::new(),
            surveyed: OnceLock::new(),
            cluster: Arc::new(cluster),
            file: fake.file.clone(),
            folder,
            made: ResourceLog::open(&made_file(&private)).unwrap(),
            watchdog: Arc::default(),
        };
        let reason = attached.tear_down_within(Duration::from_secs(1)).await.unwrap_err().to_string();
        for part in ["within 1 s", "may be left: kill of n1", "run `vaultquake clean "] {
            assert!(reason.contains(part), "{reason}");
        }
    }
}
