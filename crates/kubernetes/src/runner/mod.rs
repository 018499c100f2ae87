//! The runner pod: the whole program runs where clients are, next to the servers.
//!
//! The pod needs no image of its own. It has the image of the servers, and gets this program copied in, with the libraries
//! that it needs. So it also works where no other image can be pulled.
//!
//! * **If the command that started it dies,** nobody renews the file `alive` any more. The run is stopped gracefully,
//!   which heals the cluster, and the pod deletes itself.
//! * **If the pod dies,** the command heals the cluster from outside.
//! * **Further runner pods** only share the reads. They belong to the first, so Kubernetes removes them with it.

mod clean;
mod pod_manifest;
mod program_bundle;
mod results_archive;

pub use clean::{clean, remove_cuts};
pub use pod_manifest::{CONTAINER, HOME, Placement, manifest};
pub use program_bundle::{ProgramBundle, own_program};
pub use results_archive::{pack, unpack};

use crate::api::{KubeApi, KubeError};
use crate::discover_cluster::Layout;
use crate::hook::{OURS, Owner};
use crate::objects::label;
use crate::rbac_role::{ACCOUNT, ApiAction, RUNNER as POD, Scope, objects};
use results_archive::compress;
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::time::{Duration, Instant};
use tokio::task::JoinSet;

const RUNS_WITHIN: Duration = Duration::from_secs(180);
const ACCOUNT_WITHIN: Duration = Duration::from_secs(15);
const GONE_WITHIN: Duration = Duration::from_secs(60);
const COPIED_WITHIN: Duration = Duration::from_secs(600);
const PACKED_FROM_BYTES: usize = 1 << 20;
const SAYS_WITHIN: Duration = Duration::from_secs(20);
const ALIVE_EVERY: Duration = Duration::from_secs(5);
const LOOK_EVERY: Duration = Duration::from_millis(500);

/// Small images have these commands only as parts of busybox.
const COMMANDS: &str = "for a in gzip head tail; do command -v $a >/dev/null || eval \"$a() { busybox $a \\\"\\$@\\\"; }\"; done; ";

pub struct Runner {
    api: KubeApi,
    pod: String,
}

/// The paths of what a run has created for itself.
#[derive(Default)]
struct CreatedPaths {
    new: Vec<String>,
    has_pod: bool,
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
pub const ASKS: &str = "asks";
/// Where they find the responses: nothing, or what went wrong.
pub const ANSWERS: &str = "answers";

/// The lines that the script in [`Runner::news`] writes.
fn read_news(lines: &str) -> (Vec<CommandRequest>, Option<u8>) {
    let (mut asks, mut ended) = (Vec::new(), None);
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

impl Runner {
    fn named(api: &KubeApi, pod: &str) -> Self {
        Self { api: api.clone(), pod: pod.to_owned() }
    }

    /// Creates the account, if there is none, and the pod. If that fails, nothing of it is left.
    pub async fn start(
        api: &KubeApi,
        layout: &Layout<'_>,
        placement: &Placement<'_>,
        deeds: &BTreeSet<ApiAction>,
    ) -> Result<Self, KubeError> {
        let runner = Self::named(api, POD);
        runner.make_room().await?;
        let pods = layout.pod_names();
        let scope = Scope { namespace: &api.namespace, set: layout.name(), pods: &pods, nodes: &[] };
        let mut made = CreatedPaths::default();
        let (account, pod) = (objects(&scope, deeds), manifest(POD, None, layout, placement));
        if let Err(error) = runner.make(&account, &pod, &mut made).await {
            if made.has_pod {
                let _ = runner.remove().await;
            }
            for path in made.new {
                let _ = api.delete(&path, &json!({})).await;
            }
            return Err(error);
        }
        Ok(runner)
    }

    /// Creates another runner pod, which ends with this one.
    pub async fn start_further(
        &self,
        name: &str,
        layout: &Layout<'_>,
        placement: &Placement<'_>,
    ) -> Result<Self, KubeError> {
        let first = self.as_owner(&self.api.get(&self.path()).await?);
        self.create(&manifest(name, Some(&first), layout, placement)).await?;
        Ok(Self::named(&self.api, name))
    }

    fn as_owner(&self, pod: &Value) -> Owner {
        Owner { pod: self.pod.clone(), uid: pod["metadata"]["uid"].as_str().unwrap_or_default().to_owned() }
    }

    async fn make(&self, account: &[Value], pod: &Value, made: &mut CreatedPaths) -> Result<(), KubeError> {
        self.make_account(account, made).await?;
        let pod = self.create(pod).await?;
        made.has_pod = true;
        let owner = self.as_owner(&pod).reference();
        for path in &made.new {
            self.api.merge(path, &json!({ "metadata": { "ownerReferences": [owner] } })).await?;
        }
        Ok(())
    }

    /// Old versions of Kubernetes need a moment until a new account can be used.
    async fn create(&self, pod: &Value) -> Result<Value, KubeError> {
        let began = Instant::now();
        loop {
            match self.api.create(&self.api.path("", "pods", ""), pod).await {
                Err(KubeError::Refused { message, .. })
                    if message.contains("service account") && began.elapsed() < ACCOUNT_WITHIN => {}
                other => return other,
            }
            tokio::time::sleep(LOOK_EVERY).await;
        }
    }

    fn path(&self) -> String {
        self.api.path("", "pods", &self.pod)
    }

    /// Removes the pods of an earlier run that has ended.
    async fn make_room(&self) -> Result<(), KubeError> {
        let Some(pod) = self.api.find(&self.path()).await? else { return self.remove().await };
        let phase = pod["status"]["phase"].as_str().unwrap_or_default();
        let is_leaving = !pod["metadata"]["deletionTimestamp"].is_null();
        if matches!(phase, "Running" | "Pending") {
            let delete = format!("kubectl -n {} delete pod {POD}", self.api.namespace);
            // A pod that is terminating still heals the cluster.
            let (what, why) = match is_leaving {
                true => (
                    "another run is ending in this namespace and may still heal the cluster",
                    format!("wait for its end; only if its node is lost, run `{delete} --force`"),
                ),
                false => (
                    "another run is active in this namespace",
                    format!("wait for its end, or stop it with `{delete}`"),
                ),
            };
            return Err(KubeError::failed(what, why));
        }
        self.remove().await
    }

    /// Notes what it creates. An account that exists belongs to somebody who chose its rights.
    async fn make_account(&self, objects: &[Value], made: &mut CreatedPaths) -> Result<(), KubeError> {
        let account = self.api.path("", "serviceaccounts", "");
        let there = self.api.find(&format!("{account}/{ACCOUNT}")).await?;
        if there.is_some_and(|there| label(&there, OURS).is_none()) {
            return Ok(());
        }
        for object in objects {
            let plural = match object["kind"].as_str() {
                Some("ServiceAccount") => account.clone(),
                Some("Role") => self.api.path("rbac.authorization.k8s.io", "roles", ""),
                Some("RoleBinding") => self.api.path("rbac.authorization.k8s.io", "rolebindings", ""),
                // What reaches beyond the namespace is for its owner to allow.
                _ => continue,
            };
            let mut object = object.clone();
            object["metadata"]["labels"] = json!({ OURS: "runner" });
            let path = format!("{plural}/{ACCOUNT}");
            match self.replace(&plural, &path, &object).await {
                Ok(_) => made.new.push(path),
                Err(error) if error.is_code(403) => {
                    let why = format!(
                        "you may not create the account for the runner pod ({error}); ask somebody who may to run \
                         `vaultquake kube role SCENARIO … | kubectl apply -f -`"
                    );
                    return Err(KubeError::failed("the run cannot start", why));
                }
                Err(error) => return Err(error),
            }
        }
        Ok(())
    }

    /// Creates an object, in the place of one from an earlier run. That cannot be used again: it may have other rights,
    /// and Kubernetes may be about to remove it with that run's pod.
    async fn replace(&self, plural: &str, path: &str, object: &Value) -> Result<Value, KubeError> {
        match self.api.create(plural, object).await {
            Err(error) if error.is_code(409) => {
                if self.api.find(path).await?.is_some_and(|there| label(&there, OURS).is_some()) {
                    self.api.delete(path, &json!({})).await?;
                }
                self.api.create(plural, object).await
            }
            created => created,
        }
    }

    /// Returns once the pod waits for the program.
    pub async fn wait_until_it_runs(&self) -> Result<(), KubeError> {
        let began = Instant::now();
        loop {
            let pod = self.api.get(&self.path()).await?;
            let state = &pod["status"]["containerStatuses"][0]["state"];
            if !state["running"].is_null() {
                return Ok(());
            }
            let conditions = pod["status"]["conditions"].as_array().into_iter().flatten();
            let mut reasons = conditions.filter(|condition| condition["status"] == "False");
            let unscheduled = reasons.find(|condition| condition["type"] == "PodScheduled");
            let why =
                unscheduled.map(|condition| &condition["message"]).unwrap_or(&state["waiting"]["reason"]);
            let why = why.as_str().unwrap_or("it does not say why");
            let is_hopeless =
                !state["terminated"].is_null() || ["ErrImageNeverPull", "InvalidImageName"].contains(&why);
            if is_hopeless || began.elapsed() > RUNS_WITHIN {
                return Err(KubeError::failed(&format!("the runner pod {} does not start", self.pod), why));
            }
            tokio::time::sleep(LOOK_EVERY).await;
        }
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
            Some(why) => {
                Err(KubeError::failed("a command in the runner pod failed", format!("{why} {}", ran.stderr)))
            }
            None => Ok(ran),
        }
    }

    /// Writes a file into the pod. `name` is below its home.
    pub async fn put(&self, name: &str, content: &[u8], mode: &str) -> Result<(), KubeError> {
        let path = format!("{HOME}/{name}");
        let folder = path.rsplit_once('/').map_or(HOME, |(folder, _)| folder);
        // Large files are a third as large when compressed, and the way to the pod may be long.
        let packed = (content.len() > PACKED_FROM_BYTES).then(|| compress(content));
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
        for (name, content) in &copied.files {
            self.put(name, content, "755").await?;
        }
        Ok(())
    }

    /// Starts the run. From now on [`Runner::news`] has to be called again and again.
    pub async fn go(&self) -> Result<(), KubeError> {
        self.shell(&format!(": > {HOME}/alive; : > {HOME}/go"), None, SAYS_WITHIN).await.map(drop)
    }

    /// Tells the pod that this command is alive, and reads what the run has printed after the first `known` bytes.
    pub async fn news(&self, known: u64) -> Result<PodOutput, KubeError> {
        let script = format!(
            "cd {HOME}; : > alive; for a in {ASKS}/*; do [ ! -e \"$a\" ] || echo \"ask ${{a#{ASKS}/}} $(cat \"$a\")\" >&2; \
             done; [ ! -e ended ] || echo \"ended $(cat ended)\" >&2; [ ! -e output ] || tail -c +{} output",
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
        let script =
            format!("cd {HOME} && mkdir -p {ANSWERS} && rm -f {ASKS}/{id} && mv answer-{id} {ANSWERS}/{id}");
        self.shell(&script, None, SAYS_WITHIN).await.map(drop)
    }

    /// The node of Kubernetes that the pod is on.
    pub async fn node(&self) -> Result<String, KubeError> {
        let pod = self.api.get(&self.path()).await?;
        Ok(pod["spec"]["nodeName"].as_str().unwrap_or_default().to_owned())
    }

    /// Asks the run to stop gracefully.
    pub async fn stop(&self) -> Result<(), KubeError> {
        self.shell(&format!(": > {HOME}/stop"), None, SAYS_WITHIN).await.map(drop)
    }

    /// The run folders, packed.
    pub async fn fetch(&self) -> Result<Vec<u8>, KubeError> {
        let script = format!("{HOME}/vaultquake kube-pack {HOME}/reports");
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
        let Some(pod) = self.api.find(&self.path()).await? else { return Ok(true) };
        Ok(matches!(pod["status"]["phase"].as_str(), Some("Failed" | "Succeeded")))
    }

    /// Removes all runner pods. The first is last, because it keeps other runs away.
    pub async fn remove(&self) -> Result<(), KubeError> {
        let further = clean::ours(&self.api, "", "pods").await?.into_iter().filter(|pod| *pod != self.pod);
        let removing: JoinSet<_> = further
            .map(|pod| Self::named(&self.api, &pod))
            .map(|runner| async move { runner.remove_pod().await })
            .collect();
        let removed = removing.join_all().await.into_iter().collect();
        self.remove_pod().await.and(removed)
    }

    async fn remove_pod(&self) -> Result<(), KubeError> {
        let began = Instant::now();
        let Some(pod) = self.api.find(&self.path()).await? else { return Ok(()) };
        // Only this very pod, never that of the next run.
        let uid = &pod["metadata"]["uid"];
        let after = |seconds: u32| json!({ "gracePeriodSeconds": seconds, "preconditions": { "uid": uid } });
        self.api.delete(&self.path(), &after(1)).await?;
        while self.api.find(&self.path()).await?.is_some_and(|now| now["metadata"]["uid"] == *uid) {
            if began.elapsed() > GONE_WITHIN {
                // Its node may be lost. Nothing runs there that could do harm.
                return self.api.delete(&self.path(), &after(0)).await;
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
