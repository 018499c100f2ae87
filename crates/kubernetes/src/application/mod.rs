//! Pods of applications that get their secret from an Agent. A run orders them through the hook
//! `run-applications`, and this module creates, watches and removes them. It knows nothing of faults or
//! verdicts.
//!
//! * **They belong to the runner pod,** if there is one, so Kubernetes removes them with it.
//! * **Their names are numbered,** so a role can limit commands, logs and deletions to them.
//! * **Their service account has no rights.** Its token is only for the login.

mod manifest;
mod pod_watch;
mod progress;
mod quota_room;
mod removal;

pub use removal::remove_all;

use crate::api::{KubeApi, KubeError};
use crate::rbac_role::APPLICATION;
use k8s_openapi::api::core::v1::{Pod, Secret, Service, ServiceAccount};
use pod_watch::PodWatch;
use quota_room::QuotaRoom;
use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr};
use tokio::io::{AsyncBufReadExt, AsyncRead, AsyncWrite, AsyncWriteExt, BufReader};
use tokio::sync::{mpsc, oneshot};
use tokio::task::JoinSet;
use vaultquake_inspect::kubecheck::installation::Installation;
use vaultquake_inspect::kubecheck::resources::{Resources, items};
use vaultquake_model::{PodCommand, PodReport};

/// Carries out the commands in `input` until it ends, and then removes everything. `server` is one of the
/// servers' pods, and `runner` the pod that this program is in.
pub async fn serve(
    api: &KubeApi,
    server: &str,
    runner: Option<&str>,
    input: impl AsyncRead + Unpin,
    mut output: impl AsyncWrite + Unpin,
) -> Result<(), KubeError> {
    let (reports, mut queued) = mpsc::unbounded_channel();
    let writing = async {
        while let Some(report) = queued.recv().await {
            let line = serde_json::to_string(&report).expect("model types serialise") + "\n";
            // If the run is dead, the pods still have to go.
            let _ = output.write_all(line.as_bytes()).await.and(output.flush().await);
        }
    };
    let (served, ()) = tokio::join!(carry_out(api, server, runner, input, reports), writing);
    let removed = remove_all(api).await;
    served.and(removed.map(drop))
}

async fn carry_out(
    api: &KubeApi,
    server: &str,
    runner: Option<&str>,
    input: impl AsyncRead + Unpin,
    reports: mpsc::UnboundedSender<PodReport>,
) -> Result<(), KubeError> {
    let mut lines = BufReader::new(input).lines();
    let mut prepared = None;
    let mut watches = JoinSet::new();
    let mut removals = BTreeMap::new();
    while let Ok(Some(line)) = lines.next_line().await {
        match (serde_json::from_str(&line), &prepared) {
            (Ok(PodCommand::Prepare { files }), None) => {
                prepared = Some(prepare(api, server, runner, files).await?);
                let namespace = api.namespace.clone();
                let account = APPLICATION.to_owned();
                let _ = reports.send(PodReport::Prepared {
                    namespace,
                    account,
                    api_url: api_url(api, runner).await,
                });
            }
            (Ok(PodCommand::Start { slot, config, keeps_running }), Some(Prepared { template, room })) => {
                let (remove, removed) = oneshot::channel();
                removals.insert(slot, remove);
                let watch = PodWatch::new(api, slot, keeps_running, reports.clone());
                let pod = manifest::numbered(template, slot, &config);
                watches.spawn(watch.run(pod, room.reserve(), removed));
            }
            (Ok(PodCommand::Remove { slot }), _) => {
                if let Some(remove) = removals.remove(&slot) {
                    let _ = remove.send(());
                }
            }
            _ => return Err(KubeError::failed("unknown input", "only a run starts this command")),
        }
    }
    drop(removals);
    watches.join_all().await;
    Ok(())
}

struct Prepared {
    /// The pod that all are made from.
    template: Pod,
    room: QuotaRoom,
}

/// Creates the service account and the Secret for TLS.
async fn prepare(
    api: &KubeApi,
    server: &str,
    runner: Option<&str>,
    files: Vec<(String, String)>,
) -> Result<Prepared, KubeError> {
    // The pods of an earlier run would count against the quotas that are read next.
    remove_all(api).await?;
    let pods = api.namespaced::<Pod>();
    let owners = pods.get(server).await?.metadata.owner_references;
    let set =
        items(&owners).first().ok_or_else(|| KubeError::failed(server, "it belongs to no StatefulSet"))?;
    let namespace = Resources {
        stateful_sets: vec![api.namespaced().get(&set.name).await?],
        pods: pods.list("").await?,
        quotas: api.namespaced().list("").await.map_err(room_is_unknown)?,
        limit_ranges: api.namespaced().list("").await.map_err(room_is_unknown)?,
        ..Resources::default()
    };
    let servers = Installation::find(&namespace, Some(&set.name))
        .map_err(|reason| KubeError::failed(server, reason))?;
    let runner = runner.and_then(|name| servers.pod(name));

    let metadata = manifest::metadata(APPLICATION, runner);
    match api.namespaced().create(&ServiceAccount { metadata: metadata.clone(), ..Default::default() }).await
    {
        // It is the user's.
        Err(error) if error.is_code(409) => {}
        created => {
            created?;
        }
    }
    let has_tls = !files.is_empty();
    if has_tls {
        let string_data = Some(files.into_iter().collect());
        api.namespaced().create(&Secret { metadata, string_data, ..Secret::default() }).await?;
    }
    let template = manifest::template(&servers, runner, has_tls);
    let room = QuotaRoom::measure(template.spec.as_ref().expect("the template has one"), &namespace);
    Ok(Prepared { template, room })
}

/// The quotas and the limit ranges together decide how many pods fit beside the servers.
fn room_is_unknown(error: KubeError) -> KubeError {
    let way_out = if error.is_code(403) {
        "allow `list` on `resourcequotas` and `limitranges`, as the roles of `vaultquake kube role SCENARIO` do"
    } else {
        "start the run again"
    };
    KubeError::failed(
        "application pods could use up the quota that a restarting server needs",
        format!("{error}; {way_out}"),
    )
}

/// Where pods reach the API. An address needs no name server.
async fn api_url(api: &KubeApi, runner: Option<&str>) -> String {
    let ip = match runner {
        Some(_) => std::env::var("KUBERNETES_SERVICE_HOST").ok(),
        None => api
            .in_namespace::<Service>("default")
            .get("kubernetes")
            .await
            .ok()
            .and_then(|it| it.spec?.cluster_ip),
    };
    let port =
        runner.and_then(|_| std::env::var("KUBERNETES_SERVICE_PORT").ok()?.parse().ok()).unwrap_or(443);
    match ip.map(|ip| ip.parse::<IpAddr>().map_err(|_| ip)) {
        Some(Ok(ip)) => format!("https://{}", SocketAddr::new(ip, port)),
        Some(Err(host)) => format!("https://{host}:{port}"),
        None => "https://kubernetes.default.svc".to_owned(),
    }
}
