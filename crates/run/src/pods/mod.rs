//! What Kubernetes does between the pods of a twin and its clients. An HAProxy without health checks carries
//! the requests, and is told the endpoints of the service.
//!
//! * **A label is what a server last said of its role.** A server that is dead or hangs keeps it.
//! * **Readiness comes from the kubelet,** which is lost with its machine.
//! * **A change of the endpoints concerns only new connections,** unless an ingress balances each request.

mod pod;

pub(crate) use pod::{KUBELET_NOTICES, Pod};

use crate::haproxy::RuntimeApi;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::{Duration, Instant};
use tokio::sync::mpsc;
use tokio::task::JoinSet;
use tokio::time::{sleep, sleep_until};
use vaultquake_client::{Failure, LoadClient, request};
use vaultquake_cluster::backend::Node;
use vaultquake_cluster::tasks::join_all;
use vaultquake_cluster::tasks::spawn_in;
use vaultquake_input::client_path::{KubernetesService, ReadinessProbe};
use vaultquake_model::error::{Context, Result};
use vaultquake_model::record::Journal;
use vaultquake_model::{Event, NodeId};

const LOOK_EVERY: Duration = Duration::from_millis(100);
const RESPONDS_WITHIN: Duration = Duration::from_secs(2);
/// kube-proxy writes its rules at most once in its `minSyncPeriod`. A pod is in several services of a chart,
/// so the change of another one has usually just begun that period.
const PROXY_SYNCS_AFTER: Duration = Duration::from_secs(1);

pub struct Pods {
    pub service: KubernetesService,
    members: Vec<Member>,
    haproxy: RuntimeApi,
}

struct Member {
    id: NodeId,
    /// In HAProxy, as `backend/server`.
    server: String,
    client: LoadClient,
    pod: Mutex<Pod>,
}

impl Pods {
    /// Returns once HAProxy has the first endpoints. `tasks` keep them up to date.
    pub(crate) async fn start(
        service: KubernetesService,
        nodes: &[Node],
        haproxy: RuntimeApi,
        journal: Journal,
        tasks: &mut JoinSet<()>,
    ) -> Result<Arc<Self>> {
        let mut members = Vec::new();
        for node in nodes {
            let Some(server) = haproxy.server_at(|address| address == node.endpoint.address).await? else {
                continue;
            };
            let client = LoadClient::taking_ended(&node.endpoint).context("the client of a pod's probe")?;
            let status = client.get("sys/health", None, RESPONDS_WITHIN).await.map(|it| it.status);
            let is_ready = match &service.readiness {
                Some(probe) => passes(&client, probe).await,
                None => true,
            };
            let pod = Pod::first_seen(status.ok(), is_ready).into();
            members.push(Member { id: node.id.clone(), server: server.name, client, pod });
        }

        let pods = Arc::new(Self { service, members, haproxy });
        let first = pods.endpoints();
        pods.route_to(&first).await?;
        let running = pods.clone();
        spawn_in(tasks, async move {
            let labels = join_all(running.members.iter().map(Member::follow_label));
            let probes = join_all(running.members.iter().map(|member| member.probe(&running.service)));
            tokio::join!(labels, probes, running.follow_endpoints(first, &journal));
        });
        Ok(pods)
    }

    /// `None` for a node that the service does not know.
    pub(crate) fn pod(&self, node: &NodeId) -> Option<MutexGuard<'_, Pod>> {
        self.members.iter().find(|member| member.id == *node).map(Member::pod)
    }

    fn endpoints(&self) -> Vec<bool> {
        let pods: Vec<_> = self.members.iter().map(|member| member.pod().clone()).collect();
        pod::endpoints(&self.service, &pods, Instant::now())
    }

    async fn follow_endpoints(&self, mut known: Vec<bool>, journal: &Journal) {
        let (changes, mut pending) = mpsc::unbounded_channel();
        let watch = async {
            loop {
                sleep(LOOK_EVERY).await;
                let endpoints = self.endpoints();
                if endpoints != known {
                    known.clone_from(&endpoints);
                    let _ = changes.send((Instant::now() + PROXY_SYNCS_AFTER, endpoints));
                }
            }
        };
        let apply = async {
            while let Some((due, endpoints)) = pending.recv().await {
                sleep_until(due.into()).await;
                if let Err(error) = self.route_to(&endpoints).await {
                    let reason = format!("the stand-in for the service missed its endpoints: {error}");
                    journal.write(Event::HarnessError { reason });
                }
            }
        };
        tokio::join!(watch, apply);
    }

    async fn route_to(&self, endpoints: &[bool]) -> Result<()> {
        let command = |(member, is_endpoint): (&Member, &bool)| {
            format!("set server {} state {}", member.server, if *is_endpoint { "ready" } else { "drain" })
        };
        let commands: Vec<_> = self.members.iter().zip(endpoints).map(command).collect();
        self.haproxy.execute(&commands.join("; ")).await
    }
}

impl Member {
    fn pod(&self) -> MutexGuard<'_, Pod> {
        self.pod.lock().unwrap()
    }

    async fn follow_label(&self) {
        loop {
            sleep(2 * LOOK_EVERY).await;
            match self.client.get("sys/health", None, RESPONDS_WITHIN).await {
                Ok(response) => self.pod().responded(response.status, Instant::now()),
                Err(Failure::ConnectRefused) => self.pod().refused(Instant::now()),
                Err(_) => {}
            }
        }
    }

    async fn probe(&self, service: &KubernetesService) {
        let Some(probe) = &service.readiness else { return };
        loop {
            let period = sleep(probe.period.0.max(LOOK_EVERY));
            let has_passed = passes(&self.client, probe).await;
            self.pod().probed(probe, has_passed, Instant::now());
            period.await;
        }
    }
}

async fn passes(client: &LoadClient, probe: &ReadinessProbe) -> bool {
    let Some(path) = &probe.path else {
        return tokio::net::TcpStream::connect(client.address()).await.is_ok();
    };
    let Ok(uri) = path.parse() else { return false };
    let mut get = request("GET", "", None, Default::default());
    *get.uri_mut() = uri;
    client.send(get, probe.timeout.0).await.is_ok_and(|response| (200..400).contains(&response.status))
}
