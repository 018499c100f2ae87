//! What the preflight has to try, from the objects of the namespace and the files in the servers' pods.

use super::connect::setup_failed;
use super::preflight::{Preflight, TlsCandidates};
use crate::api::KubeApi;
use crate::server_tls::{configured_names, names_of_pod, names_of_service, trust_files};
use serde_json::json;
use std::net::{IpAddr, SocketAddr};
use std::path::{Path, PathBuf};
use vaultquake_client::{EndpointError, TlsMaterial};
use vaultquake_core::error::{CommandError, usage};
use vaultquake_core::load_scenarios::LoadedScenario;
use vaultquake_core::options::KubeOptions;
use vaultquake_inspect::kubecheck::installation::Installation;
use vaultquake_model::Route;
use vaultquake_scenario::attach_file_from_text;

/// Refuses by its flag what the reader of the attach file would refuse by its key.
pub fn check_connection_options(options: &KubeOptions) -> Result<(), CommandError> {
    if options.token_file.is_none() {
        return Err(usage("add the token for the cluster with --token-file FILE"));
    }
    for (key, value, reason) in [
        (
            "disposable",
            &options.disposable,
            "--disposable is not a cluster id; leave it out, and a run with faults prints the id",
        ),
        (
            "tls_server_name",
            &options.tls_server_name,
            "--tls-server-name must be a host name without `*`, or an IP address",
        ),
    ] {
        let Some(value) = value else { continue };
        let file =
            json!({ "nodes": [{ "id": "n", "api_addr": "http://n:1" }], "token_file": "t", key: value });
        attach_file_from_text(Path::new("cluster.yaml"), &file.to_string()).map_err(|_| usage(reason))?;
    }
    // A pipe can be read only once.
    let is_pipe = |path: &PathBuf| path.metadata().is_ok_and(|it| !it.is_file() && !it.is_dir());
    if [&options.ca_cert, &options.client_cert, &options.client_key].into_iter().flatten().any(is_pipe) {
        return Ok(());
    }
    let identity = options.client_cert.as_deref().zip(options.client_key.as_deref());
    let read = match &options.ca_cert {
        Some(ca) => TlsMaterial::from_files(ca, identity),
        None => TlsMaterial::unverified(identity),
    };
    read.map(drop).map_err(|error| match error {
        EndpointError::BadFile { what, why: reason } => {
            usage(format!("--{}: {reason}", what.replace('_', "-")))
        }
        other => usage(other),
    })
}

/// `ca_cert` and `identity` are the user's files, as the program that makes the preflight finds them.
pub async fn plan(
    api: &KubeApi,
    servers: &Installation<'_>,
    options: &KubeOptions,
    planned: &[LoadedScenario],
    ca_cert: Option<PathBuf>,
    identity: Option<(PathBuf, PathBuf)>,
) -> Result<Preflight, CommandError> {
    let mut preflight = Preflight::default();
    for pod in servers.pod_names() {
        let ip = servers.pod(&pod).and_then(|it| it.status.as_ref()?.pod_ip.as_ref()?.parse::<IpAddr>().ok());
        let reason = || {
            let describe = format!("kubectl --namespace {} describe pod {pod}", api.namespace);
            setup_failed(format!("the server {pod} does not run; `{describe}` says why"))
        };
        preflight.servers.insert(pod.clone(), SocketAddr::new(ip.ok_or_else(reason)?, servers.port()));
    }
    if !servers.is_tls() {
        return Ok(preflight);
    }
    let found = match ca_cert {
        Some(_) => Vec::new(),
        None => trust_files(api, servers).await.map_err(|error| {
            let reason =
                format!("the CA cannot be read in the servers' pods ({error}); name it with --ca-cert FILE");
            setup_failed(reason)
        })?,
    };
    let named = servers.named_services();
    let services = [named.active, named.standby, named.all].into_iter().flatten();
    let mut loads = planned.iter().flat_map(|planned| &planned.scenario.load);
    preflight.tls = Some(TlsCandidates {
        ca_cert,
        trust_files: found.into_iter().map(|file| (file.path, file.pem)).collect(),
        identity,
        server_name: options.tls_server_name.clone(),
        pods: servers.pod_names().iter().map(|pod| (pod.clone(), names_of_pod(servers, pod))).collect(),
        services: services.map(|name| (name.clone(), names_of_service(servers, &name))).collect(),
        configured: configured_names(servers),
        load_uses_services: loads.any(|load| matches!(load.route, Route::Service(_)))
            || planned.iter().any(|planned| !planned.scenario.deployment.client_path.clients.is_empty()),
    });
    Ok(preflight)
}
