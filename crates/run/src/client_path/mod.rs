//! Starts the load balancers, clients and applications of a scenario, and records what they do. Judges
//! nothing.
//!
//! * **Everything is ready before the load.** A balancer has checked every node and passes a request on. A
//!   client has delivered its secret. If not, the setup has failed, which says nothing about the server.
//! * **A client gets one address and one secret id.** A restart, if the scenario has one, delivers no new
//!   one.
//! * **Each client has a secret of its own,** which Vaultquake keeps replacing through the leader. These
//!   writes are in the journal and not in the history, so they count in no latency or availability.
//! * **On Kubernetes a client is a pod,** and further pods start during each fault. Whatever Kubernetes does
//!   to a pod is recorded as such, never as the client's or the server's failure.
//! * **Their files are in `private/clients/ID/`:** configuration, log, secret id, token and rendered secret.

mod application;
mod balancer;
mod client;
mod hosted_client;
mod pod;
mod pod_client;
mod pod_hook;
mod pod_starts;
mod process;
mod recorded;
mod recorder;
mod role;
mod setting;
mod watch;

pub use balancer::NginxBuild;
pub(crate) use balancer::name_balanced_hosts;
pub(crate) use pod_client::try_pod_setup;
pub use pod_client::{place_clients_in_pods, pod_command};
pub use pod_starts::PodStarter;
pub use recorded::Recorded;
pub use setting::ClientEnvironment;

use application::RunningApplication;
use pod_client::PodSetup;
use pod_hook::PodHook;
use recorder::{Recorder, RecorderOptions};
use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::task::JoinSet;
use vaultquake_cluster::backend::Node;
use vaultquake_cluster::tasks::join_all;
use vaultquake_cluster::tasks::spawn_in;
use vaultquake_input::client_path::users_file;
use vaultquake_model::error::{Context, Error, Result};
use vaultquake_model::record::Journal;
use vaultquake_model::{Event, RunningClient};
use watch::Watch;

/// Dropping it ends the programs.
#[derive(Default)]
pub struct RunningPath {
    /// The balancers and listeners.
    pub services: Vec<Node>,
    /// The CA of the nodes and the balancers; `None` if nothing was started.
    pub ca_file: Option<PathBuf>,
    pub pods: PodStarter,
    pub recorded: Recorded,
    recorders: Vec<Recorder>,
    pod_hook: Option<Arc<PodHook>>,
    balancers: Vec<balancer::Running>,
    clients: Vec<Arc<Watch>>,
    watching: JoinSet<()>,
    hosted_clients: Vec<hosted_client::HostedClient>,
}

impl RunningPath {
    pub async fn start(setting: &ClientEnvironment<'_>) -> Result<Self> {
        let wanted = &setting.scenario.deployment.client_path;
        let mut path = Self::default();
        if wanted.is_empty() {
            return Ok(path);
        }
        if wanted.has_pods() {
            if let Err(reason) = path.start_pods(setting).await {
                path.close(setting.journal).await;
                return Err(reason);
            }
            return Ok(path);
        }
        let trust = setting.trust().context("the certificates of the balancers")?;
        for wanted in &wanted.balancers {
            let began = Instant::now();
            let name = format!("{} ({})", wanted.id, wanted.program.command[0]);
            let started = balancer::start(wanted, setting, &trust).await;
            let (process, service) =
                started.explain(|reason| format!("the balancer {name} did not start: {reason}"))?;
            path.balancers.push(process);
            path.services.push(service);
            setting.step(&format!("balancer {name}"), began);
        }
        hosted_client::limit_leases(setting).await?;
        for wanted in &wanted.clients {
            let began = Instant::now();
            let name = format!("{} ({})", wanted.id, wanted.kind.name());
            let failed = |reason: &Error| format!("the client {name} did not start: {reason}");
            path.start_client(wanted, setting, &trust).await.explain(failed)?;
            setting.step(&format!("client {name} delivers its secret"), began);
        }
        path.recorded.clients.extend(path.recorders.iter().map(|recorder| recorder.ledger.clone()));
        path.recorded.load_paths.extend(
            (0..setting.access.tenants.len() as u32).map(|key| setting.keys.path_beside("data", key, "vq-")),
        );
        for wanted in &wanted.applications {
            let began = Instant::now();
            let failed = |reason: &Error| format!("the application {} did not start: {reason}", wanted.id);
            let (application, recorder) =
                RunningApplication::prepare(wanted, setting, &trust, &path.services).await.explain(failed)?;
            application.start(false);
            application.wait_until_it_works().await.explain(failed)?;
            path.recorded.applications.push(application);
            path.recorders.push(recorder);
            setting.step(&format!("application {} is served", wanted.id), began);
        }
        path.ca_file = Some(trust.ca_file);
        Ok(path)
    }

    /// Cuts the recorded clients off, so that their leases end.
    pub fn end_recording(&mut self) {
        self.recorded.stop();
        self.recorders.clear();
    }

    /// The runtime API of the first balancer.
    pub(crate) fn haproxy(&self) -> Option<crate::haproxy::RuntimeApi> {
        self.balancers.first()?.api.clone()
    }

    /// Present if a balancer stands in for a service of Kubernetes.
    pub(crate) fn pods_of_nodes(&self) -> Option<Arc<crate::pods::Pods>> {
        self.balancers.iter().find_map(|balancer| balancer.pods.clone())
    }

    async fn start_client(
        &mut self,
        client: &RunningClient,
        setting: &ClientEnvironment<'_>,
        trust: &setting::Trust,
    ) -> Result<()> {
        let route = client::upstream(&client.route, setting, &self.services)?;
        if !hosted_client::is_hosted(client, setting) {
            let mut url = route.endpoint.url.clone();
            if setting.scenario.records(client) {
                let recorder =
                    Recorder::start(&client.id, route, setting, trust, RecorderOptions::default()).await?;
                recorder.ledger.note_start(false);
                url.clone_from(&recorder.url);
                self.recorders.push(recorder);
            }
            let (watch, service) = client::start(client, setting, trust, &url).await?;
            self.services.extend(service);
            return self.watch(watch).await;
        }
        let mut balancers = setting.scenario.deployment.client_path.balancers.iter();
        let has_balancer = balancers
            .any(|balancer| balancer.id == route.id.as_str() && users_file(&balancer.kind).is_some());
        let start = hosted_client::Start { client, setting, trust, route, has_balancer };
        let (mut hosted, watch, service) = start.run(&mut self.watching).await?;
        self.recorders.extend(hosted.recorder.take());
        self.hosted_clients.push(hosted);
        self.clients.push(watch);
        self.services.extend(service);
        Ok(())
    }

    async fn start_pods(&mut self, setting: &ClientEnvironment<'_>) -> Result<()> {
        let setup = PodSetup::start(setting).await.context("no pod of a client can start")?;
        self.pod_hook = Some(setup.hook.clone());
        setup.enable_auth(setting).await?;
        for wanted in &setting.scenario.deployment.client_path.clients {
            let began = Instant::now();
            let failed =
                |reason: &Error| format!("the pod of the client {} did not start: {reason}", wanted.id);
            let (watch, pods) = setup.start_client(wanted, setting).await.explain(failed)?;
            self.watch(watch).await.explain(failed)?;
            self.pods.0.push(pods);
            setting.step(
                &format!("the pod of client {} delivers its secret through {}", wanted.id, wanted.route),
                began,
            );
        }
        Ok(())
    }

    /// Returns once the client has delivered its secret.
    async fn watch(&mut self, watch: Watch) -> Result<()> {
        let watch = Arc::new(watch);
        spawn_in(&mut self.watching, watch.clone().run());
        watch.first_delivery().await?;
        self.clients.push(watch);
        Ok(())
    }

    /// Ends the programs, and waits until no pod is left.
    pub async fn close(mut self, journal: &Journal) {
        self.watching.shutdown().await;
        let Some(hook) = &self.pod_hook else { return };
        if let Err(error) = hook.close().await {
            let reason =
                format!("pods of clients may be left: {error}; `vaultquake kube clean` removes them");
            journal.write(Event::HarnessError { reason });
        }
    }

    /// Gives the clients up to `within` to deliver a value that is written from now on, and new pods to get
    /// their secret, unless `stopped` comes first.
    pub async fn finish(&mut self, within: Duration, stopped: impl Future<Output = ()>, journal: &Journal) {
        let awaited_ms = journal.now_ms();
        let began = Instant::now();
        let is_awaited = || {
            self.clients.iter().any(|client| client.is_awaited(awaited_ms))
                || self.pods.0.iter().any(|pods| pods.are_starting())
        };
        let delivered = async {
            while began.elapsed() < within && is_awaited() {
                tokio::time::sleep(watch::LOOK_EVERY).await;
            }
        };
        tokio::select! {
            _ = futures_util::future::join(delivered, self.recorded.finish()) => {}
            () = stopped => {}
        }
        self.watching.shutdown().await;
        tokio::join!(
            join_all(self.clients.iter().map(|client| client.last_look(awaited_ms))),
            join_all(self.pods.0.iter().map(|pods| pods.end_starts())),
        );
        for balancer in &mut self.balancers {
            if let Some(reason) = balancer.process.exit_description() {
                journal.write(Event::HarnessError { reason: format!("a load balancer failed: {reason}") });
            }
        }
    }
}
