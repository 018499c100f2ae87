//! The hooks for pods: each disturbs or heals one, and hands in what Kubernetes shows as evidence.
//!
//! Nothing is done in a namespace without the label `vaultquake-disposable` with the id of the cluster.

pub(crate) mod chaos_mesh;
mod delete_volume;
mod drain;
mod network_policies;
mod upgrade;

pub use chaos_mesh::has_chaos_mesh;
pub use drain::{DrainConsent, listed, plan_drain, uncordon};
pub use upgrade::{image_of_upgrade, servers_in, set_of};

use crate::api::{KubeApi, KubeError};
use k8s_openapi::api::core::v1::{Container, ContainerStatus, Namespace, Pod};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{ObjectMeta, OwnerReference};
use kube::api::{DeleteParams, EvictParams, Preconditions};
use std::time::{Duration, Instant};
use vaultquake_inspect::kubecheck::installation::server_of;
use vaultquake_inspect::kubecheck::resources::{Object, items, label, name, node_of};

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
    /// Whether a drain may evict pods of others that have emptyDir volumes.
    pub deletes_emptydir_data: bool,
    /// Whether Chaos Mesh cuts pods off, instead of network policies.
    pub chaos_mesh: bool,
    /// After so many seconds a fault may end by itself.
    pub undo_after_s: Option<u64>,
    /// How much of the hook's time is gone already.
    pub spent: Duration,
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
    pub(crate) fn reference(&self) -> OwnerReference {
        OwnerReference {
            api_version: "v1".to_owned(),
            kind: "Pod".to_owned(),
            name: self.pod.clone(),
            uid: self.uid.clone(),
            ..OwnerReference::default()
        }
    }
}

/// The metadata of an object that is a fault.
pub(crate) fn of_a_fault(name: &str, owner: Option<&Owner>) -> ObjectMeta {
    ObjectMeta {
        name: Some(name.to_owned()),
        labels: Some([(OURS.to_owned(), "fault".to_owned())].into()),
        owner_references: owner.map(|owner| vec![owner.reference()]),
        ..ObjectMeta::default()
    }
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
        "upgrade" => upgrade::upgrade(api, order).await,
        "evict" => evict(api, order.pod).await,
        "lose-volume" => delete_volume::lose(api, order.pod).await,
        "drain" => drain::drain(api, order).await,
        "heal-drain" => drain::heal(api, order).await,
        _ => Err(KubeError::failed(hook, "there is no such hook for pods")),
    }
}

/// Checked again before each fault, because a label can be taken away.
pub async fn permit(api: &KubeApi, cluster_id: &str) -> Result<(), KubeError> {
    let namespace = api.cluster_wide::<Namespace>().get(&api.namespace).await?;
    let is_named = label(&namespace, DISPOSABLE) == Some(cluster_id) && !cluster_id.is_empty();
    let how = format!("kubectl label namespace {} {DISPOSABLE}={cluster_id}", api.namespace);
    if is_named {
        Ok(())
    } else {
        Err(KubeError::failed(
            &format!("the namespace {} is not marked as disposable, so no pod is harmed", api.namespace),
            format!("if this cluster may be harmed, run `{how}`"),
        ))
    }
}

async fn pod(api: &KubeApi, pod: &str) -> Result<Pod, KubeError> {
    api.namespaced().get(pod).await
}

/// The node that a pod is on.
pub async fn node_under(api: &KubeApi, pod_name: &str) -> Result<String, KubeError> {
    let pod = pod(api, pod_name).await?;
    node_of(&pod).map(str::to_owned).ok_or_else(|| KubeError::failed(pod_name, "it is on no node"))
}

/// The owner that replaces a pod.
fn controller(pod: &Pod) -> Option<&OwnerReference> {
    items(&pod.metadata.owner_references).iter().find(|owner| owner.controller == Some(true))
}

/// The names of the other pods of the same StatefulSet.
async fn peers(api: &KubeApi, pod: &Pod) -> Result<Vec<String>, KubeError> {
    let all = api.namespaced::<Pod>().list("").await?;
    let same = all.iter().filter(|other| controller(other).is_some_and(|set| Some(set) == controller(pod)));
    Ok(same.map(name).filter(|other| *other != name(pod)).map(str::to_owned).collect())
}

pub(crate) fn uid(object: &impl Object) -> &str {
    object.metadata().uid.as_deref().unwrap_or_default()
}

/// Deletes only this very pod, never its successor.
pub(crate) fn only(pod: &Pod) -> DeleteParams {
    DeleteParams::default()
        .preconditions(Preconditions { uid: pod.metadata.uid.clone(), resource_version: None })
}

fn container_of(pod: &Pod) -> Result<&Container, KubeError> {
    let found = pod.spec.as_ref().and_then(server_of).map(|(container, _)| container);
    found.ok_or_else(|| KubeError::failed(name(pod), "no container has an image of Vault or OpenBao"))
}

/// The status of the container with the server.
fn status_of(pod: &Pod) -> Option<&ContainerStatus> {
    let container = container_of(pod).ok()?;
    items(&pod.status.as_ref()?.container_statuses).iter().find(|status| status.name == container.name)
}

fn restarts(pod: &Pod) -> i32 {
    status_of(pod).map_or(0, |status| status.restart_count)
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

/// Ends or signals the server in its container. The first process of a container ignores SIGKILL from inside.
/// SIGABRT ends a Go program as abruptly.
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
    let container = &container_of(&pod)?.name;
    let script = to_server(signal);
    let ran = api.run_in(pod_name, container, &["sh", "-c", &script], None, COMMAND_WITHIN).await?;
    let Some(failure) = ran.failed else { return Ok(format!("SIG{signal} in pod {}", uid(&pod))) };
    let reason = if ran.stderr.is_empty() { failure } else { ran.stderr };
    Err(KubeError::failed(&format!("cannot signal the server of {pod_name}"), reason))
}

async fn kill(api: &KubeApi, pod_name: &str) -> Result<String, KubeError> {
    let before = pod(api, pod_name).await?;
    let count = restarts(&before);
    let began = Instant::now();
    let signalled = signal(api, pod_name, "KILL").await;
    let seen = watch(async || {
        let now = pod(api, pod_name).await.ok()?;
        if restarts(&now) > count { Some((restarts(&now), uid(&now) == uid(&before))) } else { None }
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
async fn replaced(api: &KubeApi, pod_name: &str, old: &str, within: Duration) -> String {
    let began = Instant::now();
    let next = watch_for(within, async || {
        let now = pod(api, pod_name).await.ok()?;
        if uid(&now) != old { Some(uid(&now).to_owned()) } else { None }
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
    api.namespaced::<Pod>().delete_with(pod_name, &only(&old)).await?;
    Ok(replaced(api, pod_name, uid(&old), SEEN_WITHIN).await)
}

async fn request_eviction(api: &KubeApi, pod: &Pod) -> Result<(), KubeError> {
    let namespace = pod.metadata.namespace.as_deref().unwrap_or_default();
    let pods = api.in_namespace::<Pod>(namespace);
    let what = format!("evict pods/{} in namespace {namespace}", name(pod));
    KubeApi::request(&what, pods.raw().evict(name(pod), &EvictParams::default())).await.map(drop)
}

/// Like a drain: the disruption budget may refuse it.
async fn evict(api: &KubeApi, pod_name: &str) -> Result<String, KubeError> {
    let old = pod(api, pod_name).await?;
    request_eviction(api, &old).await?;
    Ok(format!("the eviction was accepted; {}", replaced(api, pod_name, uid(&old), SEEN_WITHIN).await))
}

/// A pod returns by itself. Only after several crashes Kubernetes waits for minutes, and a new pod does not.
async fn start(api: &KubeApi, pod_name: &str) -> Result<String, KubeError> {
    let seen = watch_for(STARTED_WITHIN, async || {
        let pod = pod(api, pod_name).await.ok()?;
        let state = status_of(&pod)?.state.as_ref()?;
        let waits = state.waiting.as_ref().is_some_and(|it| it.reason.as_deref() == Some("CrashLoopBackOff"));
        let runs = state.running.is_some() && pod.metadata.deletion_timestamp.is_none();
        if waits || runs { Some((waits, uid(&pod).to_owned())) } else { None }
    });
    match seen.await {
        Some((false, uid)) => Ok(format!("pod {uid} runs")),
        Some((true, _)) => delete(api, pod_name).await,
        None => {
            Err(KubeError::failed(pod_name, "its container does not run; `kubectl describe pod` says why"))
        }
    }
}
