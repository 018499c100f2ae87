//! The runner pod: the whole program runs where clients are, next to the servers.
//!
//! The pod needs no image of its own. It has the image of the servers, and gets this program copied in, with
//! the libraries that it needs. So it also works where no other image can be pulled.
//!
//! * **If the command that started it dies,** nobody renews the file `alive` any more. The run is stopped
//!   gracefully, which heals the cluster, and the pod deletes itself.
//! * **If the pod dies,** the command heals the cluster from outside.
//! * **Further runner pods** only share the reads. They belong to the first, so Kubernetes removes them with
//!   it.

mod account;
pub mod admission;
mod clean;
pub mod network_policy;
mod pod_manifest;
mod pod_patch;
pub mod pod_state;
mod program_bundle;
mod reach;

pub use clean::{clean, remove_cuts};
pub use pod_manifest::{CONTAINER, HOME, Placement, manifest};
pub use pod_patch::PodPatch;
pub use program_bundle::{ProgramBundle, own_program};

use crate::api::{Handle, KubeApi, KubeError};
use crate::hook::only;
use crate::rbac_role::{ApiAction, RUNNER as POD, Scope};
use account::RunnerAccount;
use k8s_openapi::api::core::v1::{Event, Node, Pod};
use kube::api::{ListParams, LogParams};
use kube::{Resource, ResourceExt};
use pod_state::{PodState, lacking_processor, state_of, way_out};
use program_bundle::compress;
use std::collections::BTreeSet;
use std::time::{Duration, Instant};
use tokio::task::JoinSet;
use vaultquake_inspect::kubecheck::installation::Installation;
use vaultquake_inspect::kubecheck::resources::{Labels, labels, name, node_of};

const RUNS_WITHIN: Duration = Duration::from_secs(180);
/// A cluster autoscaler looks for pods without a node every ten seconds.
const BLOCKED_AT_MOST: Duration = Duration::from_secs(12);
/// A pod that starts sooner needs no word about its progress.
const SILENT_START: Duration = Duration::from_secs(8);
/// The status of a pod lags behind its container.
const STATUS_WITHIN: Duration = Duration::from_secs(3);
const LOG_LINES: i64 = 20;
const ACCOUNT_WITHIN: Duration = Duration::from_secs(15);
const GONE_WITHIN: Duration = Duration::from_secs(60);
const COPIED_WITHIN: Duration = Duration::from_secs(600);
const PACKED_FROM_BYTES: usize = 1 << 20;
const SAYS_WITHIN: Duration = Duration::from_secs(20);
const ALIVE_EVERY: Duration = Duration::from_secs(5);
const LOOK_EVERY: Duration = Duration::from_millis(500);

/// Small images have these commands only as parts of busybox.
const COMMANDS: &str = "for a in gzip head tail; do command -v $a >/dev/null || eval \"$a() { busybox $a \
                        \\\"\\$@\\\"; }\"; done; ";

pub struct Runner {
    api: KubeApi,
    pod: String,
}

fn phase(pod: &Pod) -> &str {
    pod.status.as_ref().and_then(|status| status.phase.as_deref()).unwrap_or_default()
}

/// What is new in the pod.
pub struct PodOutput {
    /// What the run has printed since the last time.
    pub text: Vec<u8>,
    /// What the run cannot do in the pod.
    pub asks: Vec<CommandRequest>,
    /// The exit code of the run once it has ended.
    pub ended: Option<u8>,
}

/// A request for a command outside the pod.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CommandRequest {
    pub id: String,
    /// `lose-host` or `heal-host`.
    pub hook: String,
    /// The node of Kubernetes.
    pub node: String,
}

/// Where hooks leave their requests, below the home of the pod.
pub const REQUESTS_FOLDER: &str = "asks";
/// Where they find the responses: nothing, or what went wrong.
pub const RESPONSES_FOLDER: &str = "answers";

/// The lines that the script in [`Runner::news`] writes.
fn read_news(lines: &str) -> (Vec<CommandRequest>, Option<u8>) {
    let mut asks = Vec::new();
    let mut ended = None;
    for line in lines.lines() {
        match line.split_whitespace().collect::<Vec<_>>()[..] {
            ["ended", code] => ended = code.parse().ok(),
            ["ask", id, hook, node] => {
                asks.push(CommandRequest { id: id.to_owned(), hook: hook.to_owned(), node: node.to_owned() });
            }
            _ => {}
        }
    }
    (asks, ended)
}

/// For the first runner pod itself, which cannot wait for its own end.
pub async fn delete_first_pod(api: &KubeApi) -> Result<(), KubeError> {
    api.namespaced::<Pod>().delete(POD).await
}

impl Runner {
    fn named(api: &KubeApi, pod: &str) -> Self {
        Self { api: api.clone(), pod: pod.to_owned() }
    }

    fn pods(&self) -> Handle<Pod> {
        self.api.namespaced()
    }

    /// Creates the account, if there is none, and the pod. If that fails, nothing of it is left.
    pub async fn start(
        api: &KubeApi,
        servers: &Installation<'_>,
        pod: &Pod,
        actions: &BTreeSet<ApiAction>,
    ) -> Result<Self, KubeError> {
        let runner = Self::named(api, POD);
        runner.make_room().await?;
        let pods = servers.pod_names();
        let scope = Scope { namespace: &api.namespace, set: servers.name(), pods: &pods, nodes: &[] };
        let account = RunnerAccount::create(api, &scope, actions).await?;
        let created = runner.create(pod).await;
        let Some(account) = account else { return created.map(|_| runner) };
        let error = match created.map(|pod| pod.owner_ref(&()).unwrap_or_default()) {
            Ok(owner) => match account.give_to(&owner).await {
                Ok(()) => return Ok(runner),
                Err(error) => runner.remove().await.err().unwrap_or(error),
            },
            Err(error) => error,
        };
        account.remove().await;
        Err(error)
    }

    /// Creates another runner pod, which ends with this one.
    pub async fn start_further(&self, mut pod: Pod) -> Result<Self, KubeError> {
        pod.owner_references_mut().extend(self.pods().get(&self.pod).await?.owner_ref(&()));
        let further = Self::named(&self.api, name(&pod));
        further.create(&pod).await.map(|_| further)
    }

    /// Old versions of Kubernetes need a moment until a new account can be used.
    async fn create(&self, pod: &Pod) -> Result<Pod, KubeError> {
        let began = Instant::now();
        loop {
            match self.pods().create(pod).await {
                Err(KubeError::Refused { message, .. })
                    if message.contains("No API token found") && began.elapsed() < ACCOUNT_WITHIN => {}
                Err(KubeError::Refused { message, .. }) => {
                    let advice = if message.contains("cannot create resource") {
                        "`vaultquake kube role` prints the rights that you need"
                    } else {
                        way_out(&message)
                    };
                    return Err(KubeError::failed(
                        "Kubernetes refuses the runner pod",
                        format!("{message}\n  {advice}"),
                    ));
                }
                other => return other,
            }
            tokio::time::sleep(LOOK_EVERY).await;
        }
    }

    /// Removes the pods of an earlier run that has ended.
    async fn make_room(&self) -> Result<(), KubeError> {
        let Some(pod) = self.pods().find(&self.pod).await? else { return self.remove().await };
        let is_leaving = pod.metadata.deletion_timestamp.is_some();
        if matches!(phase(&pod), "Running" | "Pending") {
            let delete = format!("kubectl -n {} delete pod {POD}", self.api.namespace);
            // A pod that is terminating still heals the cluster.
            let (what, reason) = if is_leaving {
                (
                    "another run is ending in this namespace and may still heal the cluster",
                    format!("wait for its end; only if its node is lost, run `{delete} --force`"),
                )
            } else {
                (
                    "another run is active in this namespace",
                    format!("wait for its end, or stop it with `{delete}`"),
                )
            };
            return Err(KubeError::failed(what, reason));
        }
        self.remove().await
    }

    /// Returns once the pod waits for the program. `progress` gets what Kubernetes says meanwhile.
    pub async fn wait_until_it_runs(&self, progress: impl Fn(&str)) -> Result<(), KubeError> {
        let began = Instant::now();
        let mut moved = Instant::now();
        let mut reported = String::new();
        let what = format!("the runner pod {} does not start", self.pod);
        loop {
            let pod = self.pods().get(&self.pod).await?;
            let of_pod = format!("involvedObject.uid={}", pod.uid().unwrap_or_default());
            // The status says enough to those who may not read events.
            let events =
                self.api.namespaced::<Event>().list_with(&ListParams::default().fields(&of_pod)).await;
            let (reason, is_over) = match state_of(&pod, CONTAINER, &events.unwrap_or_default()) {
                PodState::Running => return Ok(()),
                PodState::Failed(reason) => (reason, true),
                PodState::Blocked(reason) => (reason, moved.elapsed() > BLOCKED_AT_MOST),
                PodState::Starting(reason) => {
                    moved = Instant::now();
                    (reason, began.elapsed() > RUNS_WITHIN)
                }
            };
            if is_over {
                return Err(KubeError::failed(&what, self.explain(&pod, &reason).await));
            }
            if began.elapsed() > SILENT_START && reason != reported {
                progress(&format!("{} waits: {reason}", self.pod));
                reported = reason;
            }
            tokio::time::sleep(LOOK_EVERY).await;
        }
    }

    /// Adds the pod's log and the way out.
    async fn explain(&self, pod: &Pod, reason: &str) -> String {
        let last = LogParams { tail_lines: Some(LOG_LINES), ..LogParams::default() };
        let log = self.api.log("the log", &self.pod, CONTAINER, last).await.unwrap_or_default();
        let log: String =
            log.lines().map(|line| format!("\n  log: {}", line.replace(char::is_control, " "))).collect();
        let nodes = match node_of(pod) {
            None => self.api.cluster_wide::<Node>().list("").await.unwrap_or_default(),
            Some(_) => Vec::new(),
        };
        let text = format!("{reason}{log}");
        format!("{text}\n  {}", lacking_processor(pod, &nodes).unwrap_or_else(|| way_out(&text).to_owned()))
    }

    /// Why the pod has ended, with its log. `None` while it runs, and once it is deleted.
    pub async fn cause_of_end(&self) -> Option<String> {
        let began = Instant::now();
        while began.elapsed() < STATUS_WITHIN {
            let pod = self.pods().get(&self.pod).await.ok()?;
            if let PodState::Failed(reason) = state_of(&pod, CONTAINER, &[]) {
                return Some(self.explain(&pod, &reason).await);
            }
            tokio::time::sleep(LOOK_EVERY).await;
        }
        None
    }

    /// The error of a command that prepares the run. If the pod has ended, that is the cause.
    async fn not_usable(&self, error: KubeError) -> KubeError {
        let reason = self.cause_of_end().await.unwrap_or_else(|| {
            if error.is_code(403) {
                format!("{error}\n  `vaultquake kube role` prints the rights that you need")
            } else {
                format!("{error}\n  {}", way_out(&error.to_string()))
            }
        });
        KubeError::failed(&format!("the runner pod {} cannot run this program", self.pod), reason)
    }

    async fn shell(
        &self,
        script: &str,
        input: Option<&[u8]>,
        within: Duration,
    ) -> Result<crate::api::ExecOutput, KubeError> {
        let script = format!("{COMMANDS}{script}");
        let ran = self.api.run_in(&self.pod, CONTAINER, &["sh", "-c", &script], input, within).await?;
        match &ran.failed {
            Some(reason) => Err(KubeError::failed(
                "a command in the runner pod failed",
                format!("{reason} {}", ran.stderr),
            )),
            None => Ok(ran),
        }
    }

    /// Writes a file into the pod. `name` is below its home.
    pub async fn put(&self, name: &str, content: &[u8], mode: &str) -> Result<(), KubeError> {
        // The script has it in single quotes.
        let path = format!("{HOME}/{name}").replace('\'', r"'\''");
        let folder = path.rsplit_once('/').map_or(HOME, |(folder, _)| folder);
        // Large files are a third as large when compressed, and the way to the pod may be long.
        let is_packed = content.len() > PACKED_FROM_BYTES
            && self.shell("echo | gzip | gzip -dc", None, SAYS_WITHIN).await.is_ok();
        let packed = if is_packed { Some(compress(content)) } else { None };
        let (sent, unpack) = match &packed {
            Some(packed) => (packed.as_slice(), "| gzip -dc "),
            None => (content, ""),
        };
        // It reads no more than it is sent, because some servers never close its standard input.
        let script = format!(
            "umask 077; mkdir -p '{folder}' && head -c {} {unpack}> '{path}' && chmod {mode} '{path}'",
            sent.len()
        );
        self.shell(&script, Some(sent), COPIED_WITHIN).await.map(drop)
    }

    /// Copies this program into the pod.
    pub async fn put_program(&self, copied: &ProgramBundle) -> Result<(), KubeError> {
        let copy = async {
            self.shell("echo | head -c 1 && echo | tail -c +1", None, SAYS_WITHIN).await?;
            for (name, content) in &copied.files {
                self.put(name, content, "755").await?;
            }
            self.run("--version").await
        };
        match copy.await {
            Ok(_) => Ok(()),
            Err(error) => Err(self.not_usable(error).await),
        }
    }

    /// Runs this program in the pod, and returns its output.
    pub async fn run(&self, arguments: &str) -> Result<Vec<u8>, KubeError> {
        Ok(self.shell(&format!("{HOME}/vaultquake {arguments}"), None, 3 * SAYS_WITHIN).await?.stdout)
    }

    /// Starts the run. From now on [`Runner::news`] has to be called again and again.
    pub async fn go(&self) -> Result<(), KubeError> {
        self.shell(&format!(": > {HOME}/alive; : > {HOME}/go"), None, SAYS_WITHIN).await.map(drop)
    }

    /// Tells the pod that this command is alive, and reads what the run has printed after the first `known`
    /// bytes.
    pub async fn news(&self, known: u64) -> Result<PodOutput, KubeError> {
        let script = format!(
            "cd {HOME}; : > alive; for a in {REQUESTS_FOLDER}/*; do [ ! -e \"$a\" ] || echo \"ask ${{a#{REQUESTS_FOLDER}/}} $(cat \
             \"$a\")\" >&2; done; [ ! -e ended ] || echo \"ended $(cat ended)\" >&2; [ ! -e output ] || \
             tail -c +{} output",
            known + 1
        );
        let ran = self.shell(&script, None, SAYS_WITHIN).await?;
        let (asks, ended) = read_news(&ran.stderr);
        Ok(PodOutput { text: ran.stdout, asks, ended })
    }

    /// Responds to a request. `error` is empty if all went well.
    pub async fn answer(&self, ask: &CommandRequest, error: &str) -> Result<(), KubeError> {
        let id = &ask.id;
        self.put(&format!("answer-{id}"), error.as_bytes(), "600").await?;
        // The hook sees the response only once it is complete.
        let script = format!(
            "cd {HOME} && mkdir -p {RESPONSES_FOLDER} && rm -f {REQUESTS_FOLDER}/{id} && mv answer-{id} {RESPONSES_FOLDER}/{id}"
        );
        self.shell(&script, None, SAYS_WITHIN).await.map(drop)
    }

    /// The node of Kubernetes that the pod is on.
    pub async fn node(&self) -> Result<String, KubeError> {
        Ok(node_of(&self.pods().get(&self.pod).await?).unwrap_or_default().to_owned())
    }

    pub async fn labels(&self) -> Result<Labels, KubeError> {
        Ok(labels(&self.pods().get(&self.pod).await?).clone())
    }

    /// In millicores, as admission has left it.
    pub async fn cpu_limit(&self) -> Option<u64> {
        let containers = self.pods().get(&self.pod).await.ok()?.spec?.containers;
        admission::amount(&containers.into_iter().find(|it| it.name == CONTAINER)?.resources?.limits, "cpu")
    }

    /// Asks the run to stop gracefully.
    pub async fn stop(&self) -> Result<(), KubeError> {
        self.shell(&format!(": > {HOME}/stop"), None, SAYS_WITHIN).await.map(drop)
    }

    /// The run folders, packed.
    pub async fn fetch(&self, folder: &str) -> Result<Vec<u8>, KubeError> {
        let script = format!("{HOME}/vaultquake kube-pack {HOME}/{folder}");
        tokio::select! {
            ran = self.shell(&script, None, COPIED_WITHIN) => ran.map(|ran| ran.stdout),
            never = self.stay() => never,
        }
    }

    /// Tells the pod again and again that this command is alive. Never ends.
    async fn stay(&self) -> Result<Vec<u8>, KubeError> {
        loop {
            let _ = self.shell(&format!(": > {HOME}/alive"), None, SAYS_WITHIN).await;
            tokio::time::sleep(ALIVE_EVERY).await;
        }
    }

    /// Whether the pod is gone for good, so that nobody in it heals the cluster.
    pub async fn is_dead(&self) -> Result<bool, KubeError> {
        Ok(self.pods().find(&self.pod).await?.is_none_or(|pod| matches!(phase(&pod), "Failed" | "Succeeded")))
    }

    /// Removes all runner pods. The first is last, because it keeps other runs away.
    pub async fn remove(&self) -> Result<(), KubeError> {
        let further = clean::ours(&self.pods()).await?.into_iter().filter(|pod| *pod != self.pod);
        let removing: JoinSet<_> = further
            .map(|pod| Self::named(&self.api, &pod))
            .map(|runner| async move { runner.remove_pod().await })
            .collect();
        let removed = removing.join_all().await.into_iter().collect();
        self.remove_pod().await.and(removed)
    }

    async fn remove_pod(&self) -> Result<(), KubeError> {
        let began = Instant::now();
        let Some(pod) = self.pods().find(&self.pod).await? else { return Ok(()) };
        // Only this very pod, never that of the next run.
        let after = |seconds| only(&pod).grace_period(seconds);
        self.pods().delete_with(&self.pod, &after(1)).await?;
        while self.pods().find(&self.pod).await?.is_some_and(|now| now.uid() == pod.uid()) {
            if began.elapsed() > GONE_WITHIN {
                // Its node may be lost. Nothing runs there that could do harm.
                return self.pods().delete_with(&self.pod, &after(0)).await;
            }
            tokio::time::sleep(LOOK_EVERY).await;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_news_are_read() {
        let (asks, ended) = read_news("ask 7 lose-host node-1\nsh: a warning\nended 0\n");
        assert_eq!(
            asks,
            [CommandRequest { id: "7".into(), hook: "lose-host".into(), node: "node-1".into() }]
        );
        assert_eq!(ended, Some(0));
        assert_eq!(read_news(""), (Vec::new(), None));
    }
}
