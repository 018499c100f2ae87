//! The life of one pod: creates it, reports its start, its files and the end of its sidecar, and removes it.

use super::manifest::{APP, HAS_SECRET, INIT, SIDECAR, STARTED, read_files};
use super::progress::{container, has_run, interference, last_end, pending_reason, time_of, without_times};
use super::quota_room::Reservation;
use super::removal::remove_pod;
use crate::api::{KubeApi, KubeError};
use crate::rbac_role::application_pod;
use k8s_openapi::api::core::v1::{ContainerStatus, Pod};
use k8s_openapi::jiff::Timestamp;
use kube::api::{AttachParams, LogParams};
use std::convert::Infallible;
use std::time::{Duration, Instant};
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::sync::{mpsc, oneshot, watch};
use tokio::time::{sleep, timeout};
use vaultquake_model::error::Result;
use vaultquake_model::{PodReport, PodStatus};

/// The times of a start come from the log, so this does not limit their resolution.
const STATUS_EVERY: Duration = Duration::from_secs(1);
const FILES_EVERY: Duration = Duration::from_millis(100);
const FILES_WITHIN: Duration = Duration::from_secs(5);
const LOG_LINES: i64 = 400;

pub struct PodWatch {
    api: KubeApi,
    slot: u8,
    name: String,
    keeps_running: bool,
    reports: mpsc::UnboundedSender<PodReport>,
    requested: Instant,
    seen: watch::Sender<PodObservations>,
}

#[derive(Clone, Copy, Default)]
struct PodObservations {
    /// By the clock of its node.
    started: Option<Timestamp>,
    has_secret: bool,
    has_exited: bool,
}

/// Why a look failed.
enum Failure {
    Lost(String),
    /// The next look may succeed.
    Request(KubeError),
}

impl From<KubeError> for Failure {
    fn from(error: KubeError) -> Self {
        if error.is_code(403) { Self::Lost(lacking_right(&error)) } else { Self::Request(error) }
    }
}

fn lacking_right(error: &KubeError) -> String {
    format!("{error}; `vaultquake kube role SCENARIO` prints the rights that are needed")
}

impl PodWatch {
    pub fn new(
        api: &KubeApi,
        slot: u8,
        keeps_running: bool,
        reports: mpsc::UnboundedSender<PodReport>,
    ) -> Self {
        let api = api.clone();
        let name = application_pod(slot);
        let requested = Instant::now();
        Self { api, slot, name, keeps_running, reports, requested, seen: Default::default() }
    }

    /// If `removed` is only dropped, nobody waits for a last report.
    pub async fn run(self, pod: Pod, reservation: Result<Reservation>, removed: oneshot::Receiver<()>) {
        match reservation {
            Ok(_reservation) => {
                if let Err(error) = self.create_and_watch(&pod, removed).await {
                    self.report(PodStatus::Lost { reason: error.to_string() });
                }
                // What is left is tried again at the end.
                let _ = remove_pod(&self.api, &self.name).await;
            }
            Err(error) => self.report(PodStatus::Lost { reason: error.to_string() }),
        }
        self.report(PodStatus::Gone);
    }

    async fn create_and_watch(&self, pod: &Pod, removed: oneshot::Receiver<()>) -> Result<()> {
        match self.api.namespaced::<Pod>().create(pod).await {
            Err(error) if error.to_string().contains("cannot create resource") => {
                Err(lacking_right(&error).into())
            }
            Err(error) => Err(format!("Kubernetes refused the pod: {error}").into()),
            Ok(_) => tokio::select! {
                Err(error) = self.keep_looking() => Err(error),
                Err(error) = self.keep_reading_files(), if self.keeps_running => Err(error),
                request = removed => if request.is_ok() { self.last_look().await } else { Ok(()) },
            },
        }
    }

    fn report(&self, status: PodStatus) {
        let _ = self.reports.send(PodReport::Pod { slot: self.slot, status });
    }

    async fn keep_looking(&self) -> Result<Infallible> {
        loop {
            sleep(STATUS_EVERY).await;
            match self.look().await {
                Err(Failure::Lost(reason)) => return Err(reason.into()),
                Err(Failure::Request(error)) => self.report(PodStatus::Pending { reason: error.to_string() }),
                Ok(()) => {}
            }
        }
    }

    /// A log that can be read shows that the pod's node is alive. Otherwise its silence would count against
    /// the servers.
    async fn last_look(&self) -> Result<()> {
        let looked = async {
            let PodObservations { has_secret, has_exited, .. } = *self.seen.borrow();
            if has_secret && self.keeps_running && !has_exited {
                self.log(SIDECAR, false, Some(LOG_LINES)).await?;
            }
            if has_secret && !self.keeps_running { Ok(()) } else { self.look().await }
        };
        looked.await.map_err(|failure| match failure {
            Failure::Lost(reason) => reason.into(),
            Failure::Request(error) => error.into(),
        })
    }

    async fn look(&self) -> Result<(), Failure> {
        let pod = self.api.namespaced::<Pod>().find(&self.name).await?;
        let pod = pod.ok_or_else(|| Failure::Lost("somebody evicted or deleted the pod".to_owned()))?;
        if let Some(reason) = interference(&pod) {
            return Err(Failure::Lost(reason));
        }
        let PodObservations { has_secret, has_exited, .. } = *self.seen.borrow();
        if !has_secret {
            match container(&pod, INIT).filter(|init| has_run(init)) {
                Some(init) => self.look_at_init(init).await?,
                None => pending_reason(&pod, INIT)
                    .into_iter()
                    .for_each(|reason| self.report(PodStatus::Pending { reason })),
            }
        }
        let sidecar = if self.keeps_running && !has_exited { container(&pod, SIDECAR) } else { None };
        if let Some((sidecar, end)) = sidecar.and_then(|sidecar| Some((sidecar, last_end(sidecar)?))) {
            let runs_again = sidecar.state.as_ref().is_some_and(|state| state.running.is_some());
            // The exit counts without its log too.
            let _ = self.log(SIDECAR, runs_again, Some(LOG_LINES)).await;
            self.report(PodStatus::Exited { how: format!("exit code {}", end.exit_code) });
            self.seen.send_modify(|seen| seen.has_exited = true);
        }
        Ok(())
    }

    async fn look_at_init(&self, init: &ContainerStatus) -> Result<(), KubeError> {
        let known = self.seen.borrow().started;
        let log = self.log(INIT, false, known.map(|_| LOG_LINES)).await?;
        // After a restart, the log is that of a later container.
        let earlier = init
            .last_state
            .as_ref()
            .and_then(|state| Some(state.terminated.as_ref()?.started_at.as_ref()?.0));
        let first = match earlier {
            Some(earlier) if init.restart_count > 0 => Some(earlier),
            _ => time_of(&log, STARTED),
        };
        let Some(started) = known.or(first) else { return Ok(()) };
        let ms_until = |time: Timestamp| time.duration_since(started).as_secs_f64().max(0.0) * 1e3;
        if known.is_none() {
            // The clock of its node may differ from this one.
            let ago_ms = ms_until(Timestamp::now()).min(self.requested.elapsed().as_secs_f64() * 1e3);
            self.report(PodStatus::Started { ago_ms });
        }
        let served = time_of(&log, HAS_SECRET);
        if let Some(served) = served {
            self.report(PodStatus::HasSecret {
                waited_ms: ms_until(served),
                restarts: init.restart_count.unsigned_abs(),
            });
        }
        self.seen.send_modify(|seen| (seen.started, seen.has_secret) = (Some(started), served.is_some()));
        Ok(())
    }

    /// Reports the log, and returns it with timestamps.
    async fn log(
        &self,
        container: &str,
        previous: bool,
        tail_lines: Option<i64>,
    ) -> Result<String, KubeError> {
        let params = LogParams { previous, tail_lines, timestamps: true, ..LogParams::default() };
        let what = format!("the log of the pod {}", self.name);
        let log = self.api.log(&what, &self.name, container, params).await?;
        self.report(PodStatus::Log { text: without_times(&log) });
        Ok(log)
    }

    async fn keep_reading_files(&self) -> Result<Infallible> {
        let _ = self.seen.subscribe().wait_for(|seen| seen.has_secret).await;
        loop {
            if let Err(Failure::Lost(reason)) = self.read_files().await {
                return Err(reason.into());
            }
            sleep(STATUS_EVERY).await;
        }
    }

    /// Each look is a request, so a slow connection cannot pass off an old state as the present one. Ends
    /// with the connection.
    async fn read_files(&self) -> Result<(), Failure> {
        let params = AttachParams::default().container(APP).stdin(true).stderr(false);
        let pods = self.api.namespaced::<Pod>();
        let shell = pods.raw().exec(&self.name, ["sh".to_owned(), "-c".to_owned(), read_files()], &params);
        let mut shell = KubeApi::request(&format!("a command in {}", self.name), shell).await?;
        let (mut input, output) = shell.stdin().zip(shell.stdout()).expect("both were requested");
        let mut lines = BufReader::new(output).lines();
        while input.write_all(b"\n").await.is_ok() {
            let Ok(Ok(Some(line))) = timeout(FILES_WITHIN, lines.next_line()).await else { break };
            let (token, secret) = line.split_once(' ').unwrap_or_default();
            self.report(PodStatus::Files { secret: secret.to_owned(), token: token.to_owned() });
            sleep(FILES_EVERY).await;
        }
        shell.abort();
        Ok(())
    }
}
