//! `run --backend kubernetes`: describes the cluster in an attach file, and runs the scenarios with the
//! backend `attach`. So pods have the same guard, watchdog and verdict as any other cluster that exists.

use super::address_watcher::AddressWatcher;
use super::connect::{open, runtime, setup_failed};
use super::fault_preflight::{TRIED_IMAGE, check_faults};
use super::preflight::{Obstacle, Verification};
use super::preflight_plan::{check_connection_options, plan};
use crate::api::KubeApi;
use crate::hook::{has_chaos_mesh, permit};
use crate::live_resources;
use crate::pod_hosts_file::refresh;
use crate::rbac_role::further_runners;
use serde_json::{Value, json};
use std::io;
use std::path::{Path, PathBuf, absolute};
use vaultquake_core::error::{CommandError, usage};
use vaultquake_core::exit::Exit;
use vaultquake_core::frontend::errln;
use vaultquake_core::load_scenarios::load_scenarios;
use vaultquake_core::options::{Backend, KubeOptions, RunOptions};
use vaultquake_core::run_scenarios;
use vaultquake_core::tools::NoTools;
use vaultquake_core::writable_folders::check_out;
use vaultquake_inspect::kubecheck::installation::Installation;
use vaultquake_inspect::kubecheck::resources::{items, node_of};

/// Refuses at once what the first fault would only find out.
pub async fn check_features(api: &KubeApi, options: &KubeOptions) -> Result<(), CommandError> {
    if options.features.chaos_mesh && !has_chaos_mesh(api).await.map_err(setup_failed)? {
        let reason = "--chaos-mesh: this cluster has no Chaos Mesh; install it, or leave the option out to cut \
                   with network policies";
        return Err(usage(reason));
    }
    Ok(())
}

/// The files that an attach file names, as the program that reads it finds them.
pub struct Files {
    pub addresses: PathBuf,
    pub token: PathBuf,
    pub unseal_keys: Option<PathBuf>,
    pub ca_cert: Option<PathBuf>,
    pub identity: Option<(PathBuf, PathBuf)>,
}

impl Files {
    /// The user's files on this machine. A CA from the servers' pods is written to `ca_file`.
    pub fn here(
        RunOptions { kube: options, copy, .. }: &RunOptions,
        addresses: PathBuf,
        ca_file: &Path,
        verification: &Verification,
    ) -> io::Result<Self> {
        let path = |path: &Option<PathBuf>| path.as_ref().map(absolute).transpose();
        let found =
            verification.ca_pem().map(|pem| std::fs::write(ca_file, pem).map(|()| ca_file.to_owned()));
        Ok(Self {
            addresses,
            token: path(&options.token_file)?.unwrap_or_default(),
            unseal_keys: path(&copy.keys)?,
            ca_cert: found.transpose()?.or(path(&options.ca_cert)?),
            identity: path(&options.client_cert)?.zip(path(&options.client_key)?),
        })
    }

    /// Adds the keys for the credentials to an attach file.
    pub fn add_to(&self, file: &mut Value) {
        let (cert, key) = self.identity.clone().unzip();
        let paths = [
            ("token_file", Some(self.token.clone())),
            ("unseal_keys_file", self.unseal_keys.clone()),
            ("ca_cert", self.ca_cert.clone()),
            ("client_cert", cert),
            ("client_key", key),
        ];
        for (key, path) in paths.into_iter().filter(|(_, path)| path.is_some()) {
            file[key] = json!(path);
        }
    }
}

/// The content of the attach file. JSON is YAML too. Without a context, hooks use the account of their pod.
/// `own_node` is the node of Kubernetes that the run is on.
pub fn describe_cluster(
    layout: &Installation,
    options: &KubeOptions,
    context: Option<&str>,
    files: &Files,
    verification: &Verification,
    own_node: &str,
) -> Value {
    let scheme = if layout.is_tls() { "https" } else { "http" };
    let port = layout.port();
    let is_beside = |pod: &str| layout.pod(pod).and_then(node_of) == Some(own_node);
    let node = |pod: &String| {
        let mut node = json!({ "id": pod, "api_addr": format!("{scheme}://{}:{port}", layout.host_of(pod)) });
        if let Some(name) = verification.pod_names.get(pod) {
            node["tls_server_name"] = name.as_str().into();
        }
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
        if !verification.can_verify_services() {
            return None;
        }
        let service = layout.service(&name?)?.spec.as_ref()?;
        // Its address never changes, and only pods can resolve its name.
        let address = service.cluster_ip.as_deref().filter(|address| !["", "None"].contains(address))?;
        let address = if address.contains(':') { format!("[{address}]") } else { address.to_owned() };
        let port = items(&service.ports).first()?.port;
        Some(json!({ "id": id, "api_addr": format!("{scheme}://{address}:{port}") }))
    });
    let hooks = without_unset(json!({
        "use": "kubernetes",
        "namespace": layout.namespace(),
        "context": context,
        "drain": (!options.drain.is_empty()).then(|| options.drain.join(",")),
        "image": options.to_image,
        "delete_emptydir_data": options.delete_emptydir_data.then_some(true),
        "delete_volumes": options.delete_volumes.then_some(true),
        "chaos_mesh": options.features.chaos_mesh.then_some(true),
    }));
    let relay = |pod: &String| format!("exec \"$VQ_PROGRAM\" kube-relay {pod}");
    let runners: Vec<String> = further_runners(options.features.runners()).iter().map(relay).collect();
    let mut file = json!({
        "nodes": nodes, "services": services.collect::<Vec<_>>(), "hooks": hooks, "runners": runners,
        "addresses": files.addresses,
        // Whoever names an image has chosen the product.
        "allow_move": options.to_image.is_some(),
    });
    files.add_to(&mut file);
    file["tls_server_name"] = json!(verification.shared_name);
    file["disposable"] = json!(options.disposable);
    without_unset(file)
}

fn without_unset(mut object: Value) -> Value {
    if let Value::Object(fields) = &mut object {
        fields.retain(|_, value| !value.is_null());
    }
    object
}

/// Runs the scenarios on this machine. Its load has to reach the pods directly.
pub fn run_here(args: &RunOptions) -> Result<Exit, CommandError> {
    let options = &args.kube;
    check_connection_options(options)?;
    let planned = load_scenarios(&args.paths, args.tag.as_deref()).map_err(usage)?;
    check_out(&args.out).map_err(setup_failed)?;
    let folder = absolute(args.out.join("kubernetes")).map_err(setup_failed)?;
    std::fs::create_dir_all(&folder).map_err(setup_failed)?;
    let runtime = runtime()?;
    let (api, cluster, addresses, remarks) = runtime.block_on(async {
        let api = open(&options.place).await?;
        let resources = live_resources::read(&api).await.map_err(setup_failed)?;
        let layout = Installation::find(&resources, options.place.statefulset.as_deref()).map_err(usage)?;
        // Hooks check the namespace's label themselves, but faults such as `step-down` run no hook.
        if let Some(id) = &options.disposable
            && planned.iter().any(|planned| planned.scenario.possible_steps().next().is_some())
        {
            permit(&api, id).await.map_err(usage)?;
        }
        check_features(&api, options).await?;
        let image = check_faults(&api, &layout, args, &planned).await?;
        std::fs::write(folder.join(TRIED_IMAGE), image.unwrap_or_default()).map_err(setup_failed)?;
        let name = format!("{}-{}", layout.namespace(), layout.name());
        let identity = options.client_cert.clone().zip(options.client_key.clone());
        let preflight = plan(&api, &layout, options, &planned, options.ca_cert.clone(), identity).await?;
        let verification = preflight.run(None).await.map_err(|obstacle| match obstacle {
            Obstacle::Tls(reason) => setup_failed(reason),
            Obstacle::Network { failures, .. } => setup_failed(format!(
                "this machine cannot reach {}; remove --load-from here to send the load from a pod",
                failures.join(", ")
            )),
        })?;
        verification.summary().iter().chain(&verification.remarks).for_each(|line| errln!("{line}"));
        let addresses = folder.join(format!("{name}.addresses"));
        let ca_file = folder.join(format!("{name}.ca.pem"));
        let files = Files::here(args, addresses, &ca_file, &verification).map_err(setup_failed)?;
        refresh(&api, &files.addresses).await.map_err(setup_failed)?;
        let text =
            describe_cluster(&layout, options, options.place.context.as_deref(), &files, &verification, "");
        let path = folder.join(format!("{name}.yaml"));
        std::fs::write(&path, format!("{text:#}\n")).map_err(setup_failed)?;
        for (hook, command) in options.host_commands() {
            std::fs::write(folder.join(hook), command).map_err(setup_failed)?;
        }
        Ok::<_, CommandError>((api, Some(path), files.addresses, verification.remarks))
    })?;
    let _watcher = AddressWatcher::start(api, &addresses).map_err(setup_failed)?;
    let kube = KubeOptions { remarks, ..options.clone() };
    Ok(run_scenarios::run(&RunOptions { backend: Backend::Attach, cluster, kube, ..args.clone() }, &NoTools))
}
