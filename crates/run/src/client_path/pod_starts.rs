//! The pods of one client: its own, and those that start during faults. Each of these is removed when it has
//! its secret.

use super::pod::Pod;
use super::pod_hook::PodHook;
use crate::log_errors::last_errors;
use crate::redact::Redactor;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::{Duration, Instant};
use tokio::sync::{Semaphore, watch};
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};
use vaultquake_cluster::tasks::spawn;
use vaultquake_model::error::Result;
use vaultquake_model::record::{Journal, put_whole};
use vaultquake_model::{PODS_PER_CLIENT, PodStatus, PodStep, bail};

const START_EVERY: Duration = Duration::from_secs(5);
const STARTING_MAX: u8 = PODS_PER_CLIENT - 1;
/// A pod that is not scheduled gives its place to the next one.
const RUNS_WITHIN: Duration = Duration::from_secs(45);
/// The first pod may have to pull the image.
const FIRST_RUNS_WITHIN: Duration = Duration::from_secs(120);
/// On a healthy cluster, an Agent has then tried three times.
const FAILS_FOR: Duration = Duration::from_secs(8);

pub(super) struct ClientPods {
    client: String,
    config: String,
    /// For the logs.
    folder: PathBuf,
    hook: Arc<PodHook>,
    redactor: Redactor,
    journal: Journal,
    pub first_pod: Arc<Pod>,
    started: AtomicU32,
    slots: Arc<Semaphore>,
    is_ending: watch::Sender<bool>,
}

/// Starts pods of all clients that are pods.
#[derive(Clone, Default)]
pub struct PodStarter(pub(super) Vec<Arc<ClientPods>>);

impl PodStarter {
    /// Pods are started until the result is dropped. Those that exist then go on waiting for their secret.
    pub fn during(&self, fault: &str) -> JoinSet<()> {
        self.0.iter().map(|pods| pods.clone().keep_starting(fault.to_owned())).collect()
    }
}

impl ClientPods {
    /// Requests the client's own pod.
    pub fn start(
        client: &str,
        config: String,
        folder: PathBuf,
        hook: Arc<PodHook>,
        redactor: Redactor,
        journal: Journal,
    ) -> Self {
        let first_pod = Arc::new(Pod::requested(client, 0, None, &journal));
        hook.create(&first_pod, &config);
        let slots = Arc::new(Semaphore::new(STARTING_MAX.into()));
        Self {
            client: client.to_owned(),
            config,
            folder,
            hook,
            redactor,
            journal,
            first_pod,
            started: Default::default(),
            slots,
            is_ending: Default::default(),
        }
    }

    /// Waits for the init container of the client's own pod. The error says why no application would start.
    pub async fn first_secret(&self, within: Duration) -> Result<()> {
        self.until_it_runs(&self.first_pod, FIRST_RUNS_WITHIN).await;
        let began = Instant::now();
        while timeout(Duration::from_secs(1), self.first_pod.until(|state| state.has_secret)).await.is_err() {
            if began.elapsed() >= within
                || (began.elapsed() >= FAILS_FOR && !self.errors(&self.first_pod).is_empty())
            {
                bail!("{}", self.explain("its init container got no secret from a healthy cluster").await);
            }
        }
        self.first_pod.state().lost.clone().map_or(Ok(()), |reason| Err(reason.into()))
    }

    /// Removes the client's own pod, and adds the Agent's errors and the place of its log.
    pub async fn explain(&self, what: &str) -> String {
        self.remove(&self.first_pod).await;
        let errors = self.errors(&self.first_pod);
        let quoted = if errors.is_empty() { String::new() } else { format!(" ({errors})") };
        format!("{what}{quoted}; its output is in private/clients/{}/log{}", self.client, advice(&errors))
    }

    /// Whether a pod that started during a fault still exists.
    pub fn are_starting(&self) -> bool {
        self.slots.available_permits() < STARTING_MAX.into()
    }

    /// Gives up the pods that still wait.
    pub async fn end_starts(&self) {
        self.is_ending.send_replace(true);
        let _ = self.slots.acquire_many(STARTING_MAX.into()).await;
    }

    /// The last errors in the Agent's log, without secrets.
    pub fn errors(&self, pod: &Pod) -> String {
        self.redactor.clean(&last_errors(&pod.state().log))
    }

    pub async fn remove(&self, pod: &Arc<Pod>) {
        self.hook.remove(pod).await;
        let name = if pod.number == 0 { "log".to_owned() } else { format!("log-{}", pod.number) };
        // The journal has its errors all the same.
        let _ = put_whole(&self.folder.join(name), pod.state().log.as_bytes(), 0o600);
    }

    async fn keep_starting(self: Arc<Self>, fault: String) {
        while let Ok(slot) = self.slots.clone().acquire_owned().await {
            let number = self.started.fetch_add(1, Ordering::Relaxed) + 1;
            let pods = self.clone();
            let pod = Pod::requested(&self.client, number, Some(&fault), &self.journal);
            spawn(async move {
                pods.follow(Arc::new(pod)).await;
                drop(slot);
            });
            sleep(START_EVERY).await;
        }
    }

    async fn follow(&self, pod: Arc<Pod>) {
        self.hook.create(&pod, &self.config);
        let mut is_ending = self.is_ending.subscribe();
        let has_secret = async {
            self.until_it_runs(&pod, RUNS_WITHIN).await;
            pod.until(|state| state.has_secret).await;
        };
        tokio::select! {
            () = has_secret => {}
            _ = is_ending.wait_for(|is_ending| *is_ending) => lose_if_pending(&pod),
        }
        let given_up_ms = self.journal.now_ms();
        self.remove(&pod).await;
        let state = pod.state().clone();
        if !state.has_secret && state.lost.is_none() {
            pod.record(given_up_ms, PodStep::WithoutSecret { errors: self.errors(&pod) });
        }
    }

    async fn until_it_runs(&self, pod: &Pod, within: Duration) {
        let _ = timeout(within, pod.until(|state| state.started.is_some())).await;
        lose_if_pending(pod);
    }
}

fn lose_if_pending(pod: &Pod) {
    let state = pod.state().clone();
    if state.started.is_none() {
        let reason = if state.pending.is_empty() { "it gave no reason" } else { &state.pending };
        pod.update(PodStatus::Lost { reason: format!("Kubernetes did not start the pod: {reason}") });
    }
}

/// The servers give the same response for every reason for which they cannot review a token.
fn advice(errors: &str) -> &'static str {
    if errors.contains("permission denied") {
        "\n  the servers must reach the API of Kubernetes, and their service account needs the ClusterRole \
         system:auth-delegator to review the pod's token; the charts bind it with \
         `server.authDelegator.enabled: true`"
    } else if errors.is_empty() || errors.contains("dial tcp") {
        "\n  if the namespace has network policies, they must let pods with the label vaultquake=application \
         reach the servers"
    } else {
        ""
    }
}
