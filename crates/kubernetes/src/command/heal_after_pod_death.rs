//! Heals a cluster from outside after its runner pod has died. Kubernetes starts pods by itself. What is left
//! are cuts, cordoned nodes, paused and sealed servers, and what the run created in the cluster.

use super::attach_file::Files;
use super::preflight::Verification;
use crate::api::KubeApi;
use crate::hook::{Order, run};
use crate::runner::remove_cuts;
use serde_json::{Value, json};
use std::path::{Path, PathBuf};
use std::time::Duration;
use tokio::net::TcpListener;
use vaultquake_client::{Client, wait_until};
use vaultquake_cluster::backend::attach::AttachCluster;
use vaultquake_cluster::bootstrap::unseal;
use vaultquake_core::options::RunOptions;
use vaultquake_inspect::kubecheck::installation::Installation;
use vaultquake_model::error::Result;
use vaultquake_run::cleanup::clean_runs_on_cluster;
use vaultquake_scenario::attach_file_from_text;

const RESPONDS_WITHIN: Duration = Duration::from_secs(120);
const UNSEALED_WITHIN: Duration = Duration::from_secs(60);
const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// Returns what could not be done, one sentence each.
pub async fn recover(
    api: &KubeApi,
    layout: &Installation<'_>,
    args: &RunOptions,
    verification: &Verification,
) -> Vec<String> {
    let options = &args.kube;
    let mut errors = Vec::new();
    errors.extend(remove_cuts(api).await.err().map(|error| error.to_string()));
    if options.disposable.is_some() {
        for pod in layout.pod_names() {
            // A server that was not paused ignores it, and one that does not respond is reported below.
            let _ = run(api, "resume", &Order { pod: &pod, ..Order::default() }).await;
        }
    }
    if !options.drain.is_empty() {
        for pod in layout.pod_names() {
            let order = Order { pod: &pod, nodes: &options.drain, ..Order::default() };
            errors.extend(run(api, "heal-drain", &order).await.err().map(|error| error.to_string()));
        }
    }
    if let Err(reason) = open_and_clean(api, layout, args, verification, &mut errors).await {
        errors.push(reason.into());
    }
    errors
}

async fn open_and_clean(
    api: &KubeApi,
    layout: &Installation<'_>,
    args: &RunOptions,
    verification: &Verification,
    errors: &mut Vec<String>,
) -> Result<()> {
    let options = &args.kube;
    let scheme = if layout.is_tls() { "https" } else { "http" };
    let mut nodes = Vec::new();
    for pod in layout.pod_names() {
        let port = forward(api, &pod, layout.port()).await?;
        let name = verification.pod_names.get(&pod).cloned().unwrap_or_else(|| layout.host_of(&pod));
        nodes.push(
            json!({ "id": pod, "api_addr": format!("{scheme}://127.0.0.1:{port}"), "tls_server_name": name }),
        );
    }
    let scratch = tempfile::tempdir()?;
    let files = Files::here(args, PathBuf::new(), &scratch.path().join("ca.pem"), verification);
    let mut file = json!({ "nodes": nodes });
    files?.add_to(&mut file);
    if let Some(id) = &options.disposable {
        file["disposable"] = Value::from(id.as_str());
    }
    let mut file = attach_file_from_text(Path::new("cluster.yaml"), &file.to_string())?;
    file.from_flags = true;
    for node in vaultquake_cluster::backend::attach::nodes_of(&file)? {
        let client = Client::new(&node.endpoint)?;
        let what = format!("{} answers", node.id);
        let status = wait_until(&what, RESPONDS_WITHIN, POLL_INTERVAL, || async {
            client.get("sys/seal-status").await.map_err(|error| error.to_string())
        });
        let status = match status.await {
            Ok(status) => status,
            Err(error) => {
                errors.push(error.to_string());
                continue;
            }
        };
        if status.body["sealed"] != true {
            continue;
        }
        let cluster = AttachCluster::attach(&file, scratch.path(), scratch.path(), None).await;
        let keys = cluster.and_then(|cluster| cluster.unseal_keys())?;
        if let Err(error) = unseal(&client, &keys, UNSEALED_WITHIN).await {
            errors.push(format!("{} is still sealed: {error}", node.id));
        }
    }
    if options.disposable.is_none() {
        errors.push("mounts and policies whose names begin with vq- may be left".to_owned());
        return Ok(());
    }
    let cleaned = clean_runs_on_cluster(&file).await?;
    errors.extend(cleaned.trouble);
    Ok(())
}

/// A port of this machine that leads to a pod through the API server, for as long as this program runs.
async fn forward(api: &KubeApi, pod: &str, port: u16) -> std::io::Result<u16> {
    let listener = TcpListener::bind(("127.0.0.1", 0)).await?;
    let local_port = listener.local_addr()?.port();
    let api = api.clone();
    let pod = pod.to_owned();
    tokio::spawn(async move {
        while let Ok((mut client, _)) = listener.accept().await {
            let api = api.clone();
            let pod = pod.clone();
            tokio::spawn(async move {
                if let Ok(mut server) = api.connect(&pod, port).await {
                    let _ = tokio::io::copy_bidirectional(&mut client, &mut server).await;
                }
            });
        }
    });
    Ok(local_port)
}
