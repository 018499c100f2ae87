//! Starts the load balancers and the clients of a scenario, and records what the clients deliver. Judges nothing.
//!
//! * **Everything is ready before the load.** A balancer has checked every node and passes a request on. A client has
//!   delivered its secret. If not, the setup has failed, which says nothing about the server.
//! * **A client gets one address and one secret id, and is never restarted.** It has to come back by itself.
//! * **Each client has a secret of its own,** which Vaultquake keeps replacing through the leader. These writes are in
//!   the journal and not in the history, so they count in no latency or availability.
//! * **Their files are in `private/clients/ID/`:** configuration, log, secret id, token and rendered secret.

mod balancer;
mod client;
mod process;
mod setting;
mod watch;

pub use setting::Setting;

use process::Process;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::task::JoinSet;
use vaultquake_cluster::backend::Node;
use vaultquake_model::Event;
use vaultquake_model::record::Journal;
use watch::Watch;

/// Dropping it ends the programs.
#[derive(Default)]
pub struct RunningPath {
    /// The balancers and listeners.
    pub services: Vec<Node>,
    /// The CA of the nodes and the balancers; `None` if nothing was started.
    pub ca_file: Option<PathBuf>,
    balancers: Vec<Process>,
    clients: Vec<Arc<Watch>>,
    watching: JoinSet<()>,
}

impl RunningPath {
    pub async fn start(setting: &Setting<'_>) -> Result<Self, String> {
        let (wanted, mut path) = (&setting.scenario.deployment().client_path, Self::default());
        if wanted.is_empty() {
            return Ok(path);
        }
        let trust = setting.trust().map_err(|error| format!("the certificates of the balancers: {error}"))?;
        for wanted in &wanted.balancers {
            let (began, name) = (Instant::now(), format!("{} ({})", wanted.id, wanted.program.command[0]));
            let started = balancer::start(wanted, setting, &trust).await;
            let (process, service) =
                started.map_err(|why| format!("the balancer {name} did not start: {why}"))?;
            path.balancers.push(process);
            path.services.push(service);
            setting.step(&format!("balancer {name}"), began);
        }
        for wanted in &wanted.clients {
            let (began, name) = (Instant::now(), format!("{} ({})", wanted.id, wanted.kind.name()));
            let failed = |why| format!("the client {name} did not start: {why}");
            let (watch, service) =
                client::start(wanted, setting, &trust, &path.services).await.map_err(failed)?;
            let watch = Arc::new(watch);
            path.watching.spawn(watch.clone().run());
            watch.first_delivery().await.map_err(failed)?;
            path.clients.push(watch);
            path.services.extend(service);
            setting.step(&format!("client {name} delivers its secret"), began);
        }
        path.ca_file = Some(trust.ca_file);
        Ok(path)
    }

    /// Gives the clients up to `within` to deliver a value that is written from now on, unless `stopped` comes first.
    pub async fn finish(&mut self, within: Duration, stopped: impl Future<Output = ()>, journal: &Journal) {
        let (awaited_ms, began) = (journal.now_ms(), Instant::now());
        let delivered = async {
            while began.elapsed() < within && self.clients.iter().any(|client| client.is_awaited(awaited_ms))
            {
                tokio::time::sleep(watch::LOOK_EVERY).await;
            }
        };
        tokio::select! {
            () = delivered => {}
            () = stopped => {}
        }
        self.watching.shutdown().await;
        futures_util::future::join_all(self.clients.iter().map(|client| client.last_look(awaited_ms))).await;
        for balancer in &mut self.balancers {
            if let Some(why) = balancer.why_ended() {
                journal.write(Event::HarnessError { reason: format!("a load balancer failed: {why}") });
            }
        }
    }
}
