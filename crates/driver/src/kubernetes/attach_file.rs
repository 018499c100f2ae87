//! `run --backend kubernetes`: describes the cluster in an attach file, and runs the scenarios with the backend `attach`. So
//! pods have the same guard, watchdog and verdict as any other cluster that exists.

use super::address_watcher::AddressWatcher;
use super::connect::{KubeFailure, open, runtime, trouble};
use crate::exit::Exit;
use crate::options::{Backend, KubeOptions, RunOptions};
use crate::run_scenarios;
use crate::writable_folders::check_out;
use serde_json::{Value, json};
use std::path::{PathBuf, absolute};
use vaultquake_kubernetes::api::KubeApi;
use vaultquake_kubernetes::discover_cluster::Layout;
use vaultquake_kubernetes::hook::has_chaos_mesh;
use vaultquake_kubernetes::pod_hosts_file::refresh;
use vaultquake_kubernetes::rbac_role::further_runners;

/// Refuses at once what the first fault would only find out.
pub async fn check_features(api: &KubeApi, options: &KubeOptions) -> Result<(), KubeFailure> {
    if options.features.chaos_mesh && !has_chaos_mesh(api).await.map_err(trouble)? {
        let why = "--chaos-mesh: this cluster has no Chaos Mesh; install it, or leave the option out to cut with \
                   network policies";
        return Err((Exit::Usage, why.to_owned()));
    }
    Ok(())
}

/// The files that an attach file names, as the program that reads it finds them.
pub struct Files {
    pub addresses: PathBuf,
    pub token: PathBuf,
    pub unseal_keys: Option<PathBuf>,
    pub ca_cert: Option<PathBuf>,
}

/// The content of the attach file. JSON is YAML too. Without a context, hooks use the account of their pod. `own_node` is the
/// node of Kubernetes that the run is on.
pub fn describe_cluster(
    layout: &Layout,
    options: &KubeOptions,
    context: Option<&str>,
    files: &Files,
    own_node: &str,
) -> Value {
    let (scheme, port) = (if layout.is_tls() { "https" } else { "http" }, layout.port());
    let is_beside = |pod: &str| {
        let pod = layout.objects.find("Pod", pod);
        pod.is_some_and(|pod| pod["spec"]["nodeName"] == own_node)
    };
    let node = |pod: &String| {
        let mut node = json!({ "id": pod, "api_addr": format!("{scheme}://{}:{port}", layout.host_of(pod)) });
        // The run must outlive the node that it ends.
        if options.lose_node.is_some() && !is_beside(pod) {
            let context = context.map(|context| format!("--context {context} ")).unwrap_or_default();
            let command = |hook: &str| {
                format!(
                    "\"$VQ_PROGRAM\" kube-hook {hook} {context}--namespace {} --pod {pod}",
                    layout.namespace()
                )
            };
            node["hooks"] = json!({ "lose-host": command("lose-host"), "heal-host": command("heal-host") });
        }
        node
    };
    let nodes: Vec<Value> = layout.pod_names().iter().map(node).collect();
    let named = layout.named_services();
    let services = [("active", named.active), ("standby", named.standby), ("all", named.all)];
    let services = services.into_iter().filter_map(|(id, name)| {
        let service = layout.objects.find("Service", &name?)?;
        // Its address never changes, and only pods can resolve its name.
        let address = service["spec"]["clusterIP"].as_str().filter(|address| !address.is_empty())?;
        let address = if address.contains(':') { format!("[{address}]") } else { address.to_owned() };
        let port = &service["spec"]["ports"][0]["port"];
        Some(json!({ "id": id, "api_addr": format!("{scheme}://{address}:{port}") }))
    });
    let mut hooks = json!({ "use": "kubernetes", "namespace": layout.namespace() });
    if let Some(context) = context {
        hooks["context"] = context.into();
    }
    if !options.drain.is_empty() {
        hooks["drain"] = options.drain.join(",").into();
    }
    if let Some(image) = &options.to_image {
        hooks["image"] = image.as_str().into();
    }
    if options.delete_volumes {
        hooks["delete_volumes"] = true.into();
    }
    if options.features.chaos_mesh {
        hooks["chaos_mesh"] = true.into();
    }
    let relay = |pod: &String| format!("exec \"$VQ_PROGRAM\" kube-relay {pod}");
    let runners: Vec<String> = further_runners(options.features.runners()).iter().map(relay).collect();
    let mut file = json!({
        "nodes": nodes, "services": services.collect::<Vec<_>>(), "hooks": hooks, "runners": runners,
        "addresses": files.addresses, "token_file": files.token,
        // Whoever names an image has chosen the product.
        "allow_move": options.to_image.is_some(),
    });
    let optional = [
        ("unseal_keys_file", files.unseal_keys.as_ref().map(|path| json!(path))),
        ("ca_cert", files.ca_cert.as_ref().map(|path| json!(path))),
        ("tls_server_name", options.tls_server_name.as_ref().map(|name| json!(name))),
        ("disposable", options.disposable.as_ref().map(|id| json!(id))),
    ];
    for (key, value) in optional {
        if let Some(value) = value {
            file[key] = value;
        }
    }
    file
}

/// Runs the scenarios on this machine. Its load has to reach the pods directly.
pub fn run_here(args: &RunOptions) -> Result<Exit, KubeFailure> {
    let options = &args.kube;
    let token = options
        .token_file
        .as_ref()
        .ok_or_else(|| (Exit::Usage, "add the token for the cluster with --token-file FILE".to_owned()))?;
    check_out(&args.out).map_err(|why| (Exit::Trouble, why))?;
    let folder = absolute(args.out.join("kubernetes")).map_err(trouble)?;
    std::fs::create_dir_all(&folder).map_err(trouble)?;
    let runtime = runtime()?;
    let (api, file) = runtime.block_on(async {
        let api = open(&options.place).await?;
        let objects = api.read_all().await.map_err(trouble)?;
        let layout =
            Layout::find(&objects, options.place.statefulset.as_deref()).map_err(|why| (Exit::Usage, why))?;
        check_features(&api, options).await?;
        let name = format!("{}-{}", layout.namespace(), layout.name());
        let files = Files {
            addresses: folder.join(format!("{name}.addresses")),
            token: absolute(token).map_err(trouble)?,
            unseal_keys: options.unseal_keys_file.as_ref().map(absolute).transpose().map_err(trouble)?,
            ca_cert: options.ca_cert.as_ref().map(absolute).transpose().map_err(trouble)?,
        };
        refresh(&api, &files.addresses).await.map_err(trouble)?;
        let text = describe_cluster(&layout, options, options.place.context.as_deref(), &files, "");
        let path = folder.join(format!("{name}.yaml"));
        std::fs::write(&path, format!("{text:#}\n")).map_err(trouble)?;
        for (hook, command) in options.host_commands() {
            std::fs::write(folder.join(hook), command).map_err(trouble)?;
        }
        Ok::<_, KubeFailure>((api, (path, files.addresses)))
    })?;
    let (cluster, addresses) = file;
    let _watcher = AddressWatcher::start(api, &addresses).map_err(trouble)?;
    Ok(run_scenarios::run(&RunOptions { backend: Backend::Attach, cluster: Some(cluster), ..args.clone() }))
}
