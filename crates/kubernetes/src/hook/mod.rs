//! The hooks for pods: each disturbs or heals one, and hands in what Kubernetes shows as evidence.
//!
//! Nothing is done in a namespace without the label `vaultquake-disposable` with the id of the cluster.

pub(crate) mod chaos_mesh;
mod delete_volume;
mod drain;
mod network_policies;

pub use chaos_mesh::has_chaos_mesh;
pub use drain::{evicted, pods_on, uncordon};

use crate::api::{KubeApi, KubeError};
use crate::discover_cluster::server_of;
use crate::objects::{label, name};
use serde_json::{Value, json};
use std::time::{Duration, Instant};

/// The label of a namespace whose pods may be harmed. Its value is the id of the cluster.
pub const DISPOSABLE: &str = "vaultquake-disposable";
/// The label of everything that is created.
pub const OURS: &str = "vaultquake";

/// A hook is ended after 30 s, with its evidence lost.
const SEEN_WITHIN: Duration = Duration::from_secs(24);
/// One that heals has three minutes. The volume of a pod may have to move to another node first.
const STARTED_WITHIN: Duration = Duration::from_secs(170);
const LOOK_EVERY: Duration = Duration::from_millis(200);
const COMMAND_WITHIN: Duration = Duration::from_secs(10);

/// The arguments of a hook, apart from its name.
#[derive(Default)]
pub struct Order<'o> {
    pub pod: &'o str,
    /// The id of the cluster that may be harmed.
    pub cluster_id: &'o str,
    /// The version for an upgrade.
    pub version: &'o str,
    /// The image for an upgrade, if it is not the same with another tag.
    pub image: Option<&'o str>,
    /// The nodes that may be drained.
    pub nodes: &'o [String],
    /// Whether Chaos Mesh cuts pods off, instead of network policies.
    pub chaos_mesh: bool,
    /// After so many seconds a fault may end by itself.
    pub undo_after_s: Option<u64>,
    /// The pod that the run is in. What a run creates ends with it.
    pub owner: Option<Owner>,
}

#[derive(Clone, Debug)]
pub struct Owner {
    pub pod: String,
    pub uid: String,
}

impl Owner {
    /// An entry of `ownerReferences`. Kubernetes removes what a pod owns, even if everybody else is dead.
    pub(crate) fn reference(&self) -> Value {
        json!({ "apiVersion": "v1", "kind": "Pod", "name": self.pod, "uid": self.uid })
    }
}

/// The metadata of an object that is a fault.
fn of_a_fault(name: &str, owner: Option<&Owner>) -> Value {
    let owners: Vec<Value> = owner.into_iter().map(Owner::reference).collect();
    json!({ "name": name, "labels": { OURS: "fault" }, "ownerReferences": owners })
}

/// Runs a hook by the name that attach files use. Returns the evidence.
pub async fn run(api: &KubeApi, hook: &str, order: &Order<'_>) -> Result<String, KubeError> {
    let heals = matches!(hook, "start" | "resume" | "heal-isolate" | "heal-drain" | "reach");
    if !heals {
        permit(api, order.cluster_id).await?;
    }
    match hook {
        "reach" => reach(api, order.pod).await,
        "kill" => kill(api, order.pod).await,
        "stop" => delete(api, order.pod).await,
        "start" => start(api, order.pod).await,
        "pause" => signal(api, order.pod, "STOP").await,
        "resume" => signal(api, order.pod, "CONT").await,
        "isolate" if order.chaos_mesh => chaos_mesh::cut(api, order).await,
        "isolate" => network_policies::cut(api, order).await,
        "heal-isolate" if order.chaos_mesh => chaos_mesh::heal(api, order.pod).await,
        "heal-isolate" => network_policies::heal(api, order.pod).await,
        "upgrade" => upgrade(api, order).await,
        "evict" => evict(api, order.pod).await,
        "lose-volume" => delete_volume::lose(api, order.pod).await,
        "drain" => drain::drain(api, order).await,
        "heal-drain" => drain::heal(api, order).await,
        _ => Err(KubeError::failed(hook, "there is no such hook for pods")),
    }
}

/// Checked again before each fault, because a label can be taken away.
pub async fn permit(api: &KubeApi, cluster_id: &str) -> Result<(), KubeError> {
    let namespace = api.get(&format!("/api/v1/namespaces/{}", api.namespace)).await?;
    let is_named = label(&namespace, DISPOSABLE) == Some(cluster_id) && !cluster_id.is_empty();
    let how = format!("kubectl label namespace {} {DISPOSABLE}={cluster_id}", api.namespace);
    match is_named {
        true => Ok(()),
        false => Err(KubeError::failed(
            &format!("the namespace {} is not marked as disposable, so no pod is harmed", api.namespace),
            format!("if this cluster may be harmed, run `{how}`"),
        )),
    }
}

async fn pod(api: &KubeApi, pod: &str) -> Result<Value, KubeError> {
    api.get(&api.path("", "pods", pod)).await
}

/// The names of the other pods of the same StatefulSet.
async fn peers(api: &KubeApi, pod: &Value) -> Result<Vec<String>, KubeError> {
    let list = api.get(&api.path("", "pods", "")).await?;
    let set = &pod["metadata"]["ownerReferences"][0]["uid"];
    let all = list["items"].as_array().into_iter().flatten();
    let same = all.filter(|other| other["metadata"]["ownerReferences"][0]["uid"] == *set).map(name);
    Ok(same.filter(|other| *other != name(pod)).map(str::to_owned).collect())
}

fn uid(object: &Value) -> &str {
    object["metadata"]["uid"].as_str().unwrap_or_default()
}

fn restarts(pod: &Value, container: &str) -> u64 {
    let mut all = pod["status"]["containerStatuses"].as_array().into_iter().flatten();
    all.find(|status| status["name"] == container)
        .and_then(|status| status["restartCount"].as_u64())
        .unwrap_or(0)
}

fn container_of(pod: &Value) -> Result<&str, KubeError> {
    let found = server_of(&pod["spec"]).and_then(|(container, _)| container["name"].as_str());
    found.ok_or_else(|| KubeError::failed(name(pod), "no container has an image of Vault or OpenBao"))
}

async fn reach(api: &KubeApi, pod_name: &str) -> Result<String, KubeError> {
    let pod = pod(api, pod_name).await?;
    container_of(&pod)?;
    Ok(format!("pod {pod_name} is {}", uid(&pod)))
}

/// Polls until `look` returns a value. `None` on timeout.
async fn watch<T>(look: impl AsyncFnMut() -> Option<T>) -> Option<T> {
    watch_for(SEEN_WITHIN, look).await
}

async fn watch_for<T>(within: Duration, mut look: impl AsyncFnMut() -> Option<T>) -> Option<T> {
    let began = Instant::now();
    while began.elapsed() < within {
        if let Some(seen) = look().await {
            return Some(seen);
        }
        tokio::time::sleep(LOOK_EVERY).await;
    }
    None
}

/// Ends or signals the server in its container. The first process of a container ignores SIGKILL from inside. SIGABRT ends
/// a Go program as abruptly.
fn to_server(signal: &str) -> String {
    let first = match signal {
        "KILL" => "kill -ABRT 1",
        _ => "echo 'the server is the first process of its container, which cannot be paused' >&2; exit 1",
    };
    format!(
        "pid=$(pidof bao || pidof vault) || {{ echo 'no server runs' >&2; exit 1; }}; \
         if [ \"$pid\" = 1 ]; then {first}; else kill -{signal} $pid; fi"
    )
}

async fn signal(api: &KubeApi, pod_name: &str, signal: &str) -> Result<String, KubeError> {
    let pod = pod(api, pod_name).await?;
    let (container, script) = (container_of(&pod)?, to_server(signal));
    let ran = api.run_in(pod_name, container, &["sh", "-c", &script], None, COMMAND_WITHIN).await;
    match ran {
        Ok(ran) if ran.failed.is_some() => {
            let why = if ran.stderr.is_empty() { ran.failed.unwrap_or_default() } else { ran.stderr };
            Err(KubeError::failed(&format!("cannot signal the server of {pod_name}"), why))
        }
        Ok(_) => Ok(format!("SIG{signal} in pod {}", uid(&pod))),
        Err(error) => Err(error),
    }
}

async fn kill(api: &KubeApi, pod_name: &str) -> Result<String, KubeError> {
    let before = pod(api, pod_name).await?;
    let container = container_of(&before)?;
    let count = restarts(&before, container);
    let began = Instant::now();
    let signalled = signal(api, pod_name, "KILL").await;
    let seen = watch(async || {
        let now = pod(api, pod_name).await.ok()?;
        (restarts(&now, container) > count).then(|| (restarts(&now, container), uid(&now) == uid(&before)))
    });
    // The command may only have ended with its time, because nobody reports the end of its container.
    let left = SEEN_WITHIN.saturating_sub(began.elapsed());
    let seen = tokio::time::timeout(left, seen).await.ok().flatten();
    match (signalled, seen) {
        // The command ends with its container, and then nobody reports its success.
        (_, Some((now, true))) => Ok(format!("the same pod, restarts {count} -> {now}")),
        (_, Some((_, false))) => {
            Err(KubeError::failed(pod_name, "the pod was replaced at the same time by somebody else"))
        }
        (Ok(_), None) => Ok("the container has not been restarted yet".to_owned()),
        (Err(error), None) => Err(error),
    }
}

/// Waits for the pod that replaces the one with this UID.
async fn replaced(api: &KubeApi, pod_name: &str, old: &str) -> String {
    let began = Instant::now();
    let next = watch(async || {
        let now = pod(api, pod_name).await.ok()?;
        (uid(&now) != old).then(|| uid(&now).to_owned())
    });
    match next.await {
        Some(next) => {
            format!("pod {old} was replaced by {next} after {:.1} s", began.elapsed().as_secs_f64())
        }
        None => format!("pod {old} is still ending"),
    }
}

async fn delete(api: &KubeApi, pod_name: &str) -> Result<String, KubeError> {
    let old = pod(api, pod_name).await?;
    // Only this very pod, never its successor.
    let options = json!({ "preconditions": { "uid": uid(&old) } });
    api.delete(&api.path("", "pods", pod_name), &options).await?;
    Ok(replaced(api, pod_name, uid(&old)).await)
}

async fn request_eviction(api: &KubeApi, pod: &Value) -> Result<(), KubeError> {
    let (name, namespace) = (name(pod), pod["metadata"]["namespace"].as_str().unwrap_or_default());
    let eviction = json!({ "metadata": { "name": name, "namespace": namespace } });
    api.create(&format!("/api/v1/namespaces/{namespace}/pods/{name}/eviction"), &eviction).await.map(drop)
}

/// Like a drain: the disruption budget may refuse it.
async fn evict(api: &KubeApi, pod_name: &str) -> Result<String, KubeError> {
    let old = pod(api, pod_name).await?;
    request_eviction(api, &old).await?;
    Ok(format!("the eviction was accepted; {}", replaced(api, pod_name, uid(&old)).await))
}

/// A pod returns by itself. Only after several crashes Kubernetes waits for minutes, and a new pod does not.
async fn start(api: &KubeApi, pod_name: &str) -> Result<String, KubeError> {
    let seen = watch_for(STARTED_WITHIN, async || {
        let pod = pod(api, pod_name).await.ok()?;
        let container = container_of(&pod).ok()?;
        let mut all = pod["status"]["containerStatuses"].as_array()?.iter();
        let state = &all.find(|status| status["name"] == container)?["state"];
        let waits = state["waiting"]["reason"] == "CrashLoopBackOff";
        let is_ending = !pod["metadata"]["deletionTimestamp"].is_null();
        let runs = !state["running"].is_null() && !is_ending;
        (waits || runs).then(|| (waits, uid(&pod).to_owned()))
    });
    match seen.await {
        Some((false, uid)) => Ok(format!("pod {uid} runs")),
        Some((true, _)) => delete(api, pod_name).await,
        None => {
            Err(KubeError::failed(pod_name, "its container does not run; `kubectl describe pod` says why"))
        }
    }
}

/// The same image with another version. A suffix of the old tag, such as `-ubi`, stays. A tag has `-ent` where
/// the version has `+ent`.
fn with_version(image: &str, version: &str) -> String {
    let image = image.split('@').next().unwrap_or_default();
    let (repository, tag) = match image.rsplit_once(':') {
        Some((repository, tag)) if !tag.contains('/') => (repository, tag),
        _ => (image, ""),
    };
    let is_replaced = |part: &str| version.contains('+') && part.starts_with("ent");
    let suffixes = tag.split('-').skip(1).filter(|part| !is_replaced(part));
    suffixes.fold(format!("{repository}:{}", version.replace('+', "-")), |image, suffix| image + "-" + suffix)
}

async fn upgrade(api: &KubeApi, order: &Order<'_>) -> Result<String, KubeError> {
    let old = pod(api, order.pod).await?;
    let set_name = old["metadata"]["ownerReferences"][0]["name"].as_str().unwrap_or_default();
    let path = api.path("apps", "statefulsets", set_name);
    let set = api.get(&path).await?;
    if set["spec"]["updateStrategy"]["type"] != "OnDelete" {
        let why = "its update strategy is not OnDelete, so Kubernetes would replace all pods by itself";
        return Err(KubeError::failed(&format!("the StatefulSet {set_name} is not changed"), why));
    }
    let (container, _) = server_of(&set["spec"]["template"]["spec"])
        .ok_or_else(|| KubeError::failed(set_name, "no container has an image of Vault or OpenBao"))?;
    let image = match order.image {
        Some(image) => image.to_owned(),
        None => with_version(container["image"].as_str().unwrap_or_default(), order.version),
    };
    if container["image"] != image.as_str() {
        let change = json!({ "name": container["name"], "image": image });
        let change = json!({ "spec": { "template": { "spec": { "containers": [change] } } } });
        api.merge_strategically(&path, &change).await?;
    }
    let revision = watch(async || {
        let set = api.get(&path).await.ok()?;
        let is_seen = set["status"]["observedGeneration"].as_u64() >= set["metadata"]["generation"].as_u64();
        is_seen.then(|| set["status"]["updateRevision"].as_str().map(str::to_owned)).flatten()
    });
    let revision =
        revision.await.ok_or_else(|| KubeError::failed(set_name, "it does not get a new revision"))?;
    let replaced = delete(api, order.pod).await?;
    let now = pod(api, order.pod).await?;
    match label(&now, "controller-revision-hash") {
        Some(hash) if hash == revision => Ok(format!("{replaced}; image {image}, revision {revision}")),
        _ if uid(&now) == uid(&old) => Ok(replaced),
        hash => {
            let hash = hash.unwrap_or("none");
            Err(KubeError::failed(order.pod, format!("the new pod is of revision {hash}, not {revision}")))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_version_changes_and_nothing_else_of_the_image() {
        for (image, new) in [
            ("quay.io/openbao/openbao:2.7.1", "quay.io/openbao/openbao:2.7.2"),
            ("localhost:5000/vault", "localhost:5000/vault:2.7.2"),
            ("hashicorp/vault:1.21.0-ubi", "hashicorp/vault:2.7.2-ubi"),
            ("vault:1.21.0@sha256:00", "vault:2.7.2"),
        ] {
            assert_eq!(with_version(image, "2.7.2"), new);
        }
        for (tag, new) in [("1.20.4-ent", "1.21.1-ent"), ("1.20.4-ent-ubi", "1.21.1-ent-ubi")] {
            let image = |tag| format!("hashicorp/vault-enterprise:{tag}");
            assert_eq!(with_version(&image(tag), "1.21.1+ent"), image(new));
        }
    }
}
