//! Runs the startup and liveness probes of the nodes, and restarts a server that fails them, as the kubelet
//! does.

use super::{FaultContext, FaultError};
use std::net::{Ipv4Addr, SocketAddr, TcpListener};
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};
use tokio::time::{sleep, timeout};
use vaultquake_client::{Client, ClientError, Endpoint};
use vaultquake_cluster::backend::{Node, Signal};
use vaultquake_cluster::hosts::{Relay, Supervised};
use vaultquake_cluster::tasks::join_all;
use vaultquake_model::error::Result;
use vaultquake_model::{Event, NodeId, PodCheck, PodProbe, Role, bail};

const LOOK_EVERY: Duration = Duration::from_millis(100);

/// What the probes of one node have shown.
#[derive(Default)]
struct Probed {
    /// When they restarted the server.
    restarts: Vec<Duration>,
    /// The probe that has failed last, and how.
    failure: Option<String>,
    has_passed: bool,
}

impl FaultContext {
    /// Probes the nodes during `work`. Then it records those that their probes keep from serving.
    pub(crate) async fn with_probes<T>(&self, work: impl Future<Output = T>) -> T {
        let mut all: Vec<_> = self.cluster.nodes().iter().map(|node| (node, Probed::default())).collect();
        let probing = async {
            join_all(all.iter_mut().map(|(node, probed)| self.keep_probing(node, probed))).await;
            std::future::pending().await
        };
        let done = tokio::select! { done = work => done, never = probing => never };
        for (index, (node, probed)) in all.into_iter().enumerate() {
            let Some(failure) = probed.failure else { continue };
            if !probed.has_passed {
                self.stays_down(&node.id, format!("{failure}, and never succeeded"));
            } else if !probed.restarts.is_empty() && self.view.role(index) == Role::Sealed {
                self.stays_down(&node.id, format!("{failure}, so it was restarted, and is sealed"));
            }
        }
        done
    }

    /// Heals a paused or sealed node whose process a probe has ended. `None` if none has.
    pub(super) async fn heal_after_probe(&self, node: &NodeId) -> Option<Result<String, FaultError>> {
        let server =
            self.cluster.supervised(node).filter(|server| server.failed_probe.load(Ordering::Relaxed))?;
        // It is still paused if its grace period is not over.
        let _ = self.cluster.signal(node, Signal::Resume).await;
        drop(server.restarting.lock().await);
        server.failed_probe.store(false, Ordering::Relaxed);
        Some(self.start_and_unseal(node).await.map(|back| format!("its probe had restarted it; {back}")))
    }

    async fn keep_probing(&self, node: &Node, probed: &mut Probed) {
        let Some(server) = self.cluster.supervised(&node.id) else { return };
        let supervisor = &server.supervisor;
        let id = &node.id;
        let began = Instant::now();
        let first = self.cluster.pid(id);
        while supervisor.startup_probe.is_some() || supervisor.liveness_probe.is_some() {
            let pid = self.cluster.pid(id);
            let replaced = async {
                while self.cluster.pid(id) == pid {
                    sleep(LOOK_EVERY).await;
                }
            };
            let probe = tokio::select! {
                () = replaced => continue,
                Some(probe) = until_failure(node, &server, pid != first, probed), if pid.is_some() => probe,
            };
            if server.is_machine_lost.load(Ordering::Relaxed) {
                probed.failure = None;
                continue;
            }
            if self.cluster.pid(id) != pid {
                continue;
            }
            let restarting = server.restarting.lock().await;
            server.failed_probe.store(true, Ordering::Relaxed);
            let reason = probed.failure.clone().unwrap_or_default();
            self.journal.write(Event::RestartedByProbe { node: id.clone(), why: reason });
            if timeout(probe.grace.0, self.cluster.signal(id, Signal::Stop)).await.is_err() {
                // It may have ended at this moment.
                let _ = self.cluster.signal(id, Signal::Kill).await;
            }
            // The kubelet backs off from the second restart on.
            if !probed.restarts.is_empty()
                && self.wait_for_restart(id, &probed.restarts, began).await.is_err()
            {
                return;
            }
            probed.restarts.push(began.elapsed());
            let has_started = self.start_process(id).await.is_ok();
            drop(restarting);
            if !has_started || supervisor.unseals {
                // The journal gets the reason if the node does not come back.
                let _ = self.start_and_unseal(id).await;
            }
        }
    }
}

/// The probe that ends this process. The first process of a run stands for one that has been up for long.
async fn until_failure<'h>(
    node: &Node,
    server: &'h Supervised,
    is_new: bool,
    probed: &mut Probed,
) -> Option<&'h PodProbe> {
    let supervisor = &server.supervisor;
    let started = Instant::now();
    for (is_startup, probe) in [(true, &supervisor.startup_probe), (false, &supervisor.liveness_probe)] {
        let Some(probe) = probe else { continue };
        if is_new {
            sleep(probe.initial_delay.0.saturating_sub(started.elapsed())).await;
        }
        let mut failures = 0;
        loop {
            let period = sleep(probe.period.0);
            let checked = timeout(probe.timeout.0, check(node, server, probe)).await;
            if let Err(error) = checked.unwrap_or_else(|_| Err("no response in time".into())) {
                let name = if is_startup { "startup" } else { "liveness" };
                probed.failure = Some(format!("its {name} probe failed ({error})"));
                failures += 1;
                if failures >= probe.failures {
                    return Some(probe);
                }
            } else {
                probed.has_passed |= !is_startup || supervisor.liveness_probe.is_none();
                failures = 0;
                if is_startup {
                    break;
                }
            }
            period.await;
        }
    }
    None
}

async fn check(node: &Node, server: &Supervised, probe: &PodProbe) -> Result<()> {
    let host = server.host.clone();
    let at = SocketAddr::new(server.host.address, probe.port);
    let scheme = match probe.check {
        PodCheck::Http => "http",
        PodCheck::Https => "https",
        PodCheck::Tcp => return Ok(host.connect(at).await.map(drop)?),
        PodCheck::Status => {
            let status = Client::new(&node.endpoint)?.get("sys/seal-status").await?;
            return if status.body["sealed"] == false { Ok(()) } else { Err("sealed".into()) };
        }
    };
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?;
    let endpoint =
        Endpoint::new(&format!("{scheme}://{}", listener.local_addr()?), node.endpoint.tls.as_ref())?;
    let _relay = Relay::via(listener, host, at, false)?;
    // The client's paths begin below `/v1`.
    let path = format!("../{}", probe.path.trim_start_matches('/'));
    match Client::new(&endpoint)?.without_quota_wait().get(&path).await {
        Ok(_) | Err(ClientError::Refused { status: ..400, .. }) => Ok(()),
        Err(ClientError::Refused { status, .. }) => bail!("status {status}"),
        Err(_) => bail!("no response to {scheme} on port {}", probe.port),
    }
}
