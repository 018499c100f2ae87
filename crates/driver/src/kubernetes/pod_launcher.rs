//! Runs scenarios in a pod next to the servers, where their clients are, and brings the run folders back.

use super::attach_file::{Files, check_features, describe_cluster};
use super::connect::{KubeFailure, open, runtime, trouble};
use super::heal_after_pod_death::recover;
use super::node_hooks::run_command;
use super::print_role::required_api_actions;
use crate::exit::Exit;
use crate::frontend::{self, errln};
use crate::load_scenarios::{LoadedScenario, load_scenarios};
use crate::options::{KubeOptions, RunOptions};
use crate::shell::verbosity_flag;
use crate::writable_folders::check_out;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};
use tokio::signal::unix::{SignalKind, signal};
use vaultquake_kubernetes::api::KubeApi;
use vaultquake_kubernetes::discover_cluster::Layout;
use vaultquake_kubernetes::hook::{DISPOSABLE, evicted, pods_on};
use vaultquake_kubernetes::rbac_role::{cluster_role, further_runners};
use vaultquake_kubernetes::runner::{HOME, Placement, Runner, own_program, unpack};
use vaultquake_scenario::as_typed;

const NEWS_EVERY: Duration = Duration::from_secs(1);
/// After this time without a response, somebody looks whether the pod still exists.
const SILENT_FOR: Duration = Duration::from_secs(30);
/// A connection to the API may break. Then the run goes on without being watched.
const GIVEN_UP_AFTER: Duration = Duration::from_secs(300);
const ASKED_WITHIN: Duration = Duration::from_secs(10);

pub fn in_pod(args: &RunOptions) -> Result<Exit, KubeFailure> {
    let usage = |why: &str| (Exit::Usage, why.to_owned());
    let options = &args.kube;
    let token = options
        .token_file
        .as_ref()
        .ok_or_else(|| usage("add the token for the cluster with --token-file FILE"))?;
    let planned = load_scenarios(&args.paths, args.tag.as_deref()).map_err(|errors| (Exit::Usage, errors))?;
    if planned.is_empty() {
        return Err((Exit::Inconclusive, "no scenario was found".to_owned()));
    }
    if planned.iter().any(|planned| planned.scenario.deployment().config.is_some()) {
        return Err(usage(
            "a cluster in Kubernetes keeps its configuration: remove `config` from the scenario",
        ));
    }
    let refusal = |planned: &LoadedScenario| vaultquake_run::runner::refusal_if_attached(&planned.scenario);
    if let Some(why) = planned.iter().find_map(refusal) {
        return Err(usage(&why));
    }
    check_out(&args.out).map_err(|why| (Exit::Trouble, why))?;
    let runtime = runtime()?;
    runtime.block_on(async {
        let api = open(&options.place).await?;
        let objects = api.read_all().await.map_err(trouble)?;
        let layout =
            Layout::find(&objects, options.place.statefulset.as_deref()).map_err(|why| (Exit::Usage, why))?;
        if planned.iter().any(|planned| planned.scenario.possible_steps().next().is_some()) {
            allowed(&api, &layout, options).await?;
        }
        check_features(&api, options).await?;
        announce_drains(&api, options).await?;
        let wanted = required_api_actions(&planned, &options.features);
        // The run must outlive the node that it ends.
        let avoid = if options.lose_node.is_some() { layout.nodes_of_leaders() } else { Vec::new() };
        let placement = Placement { image: options.runner_image.as_deref(), avoid: &avoid };
        errln!("a runner pod starts in namespace {}", api.namespace);
        // From here on, a Ctrl-C must not leave the pod behind.
        let mut interrupted = signal(SignalKind::interrupt()).map_err(trouble)?;
        let runner = Runner::start(&api, &layout, &placement, &wanted).await.map_err(trouble)?;
        let began = tokio::select! {
            began = prepare(&runner, &layout, args, &planned, token) => began,
            _ = interrupted.recv() => Err((Exit::Interrupted, "interrupted before the run began".to_owned())),
        };
        let ended = match began {
            Ok(()) => follow(&runner, args).await,
            Err(refusal) => {
                if let Err(error) = runner.remove().await {
                    errln!("vaultquake: the runner pod is left: {error}");
                }
                return Err(refusal);
            }
        };
        match ended {
            Ok(exit) => {
                let packed = runner.fetch().await.map_err(trouble)?;
                unpack(&packed, &args.out).map_err(trouble)?;
                runner.remove().await.map_err(trouble)?;
                Ok(exit)
            }
            Err(why) => {
                errln!("vaultquake: {why}; the cluster is healed from here");
                let _ = runner.remove().await;
                let left = recover(&api, &layout, options).await;
                let left = if left.is_empty() { "nothing is left".to_owned() } else { left.join("; ") };
                Err((Exit::Trouble, format!("the run was lost with its pod; {left}")))
            }
        }
    })
}

/// Names the pods of others that will have to move. Draining also needs rights that the run does not give itself.
async fn announce_drains(api: &KubeApi, options: &KubeOptions) -> Result<(), KubeFailure> {
    for node in &options.drain {
        let pods = pods_on(api, node).await.map_err(trouble)?;
        let of = |pod: &&serde_json::Value| {
            let about = &pod["metadata"];
            format!(
                "{}/{}",
                about["namespace"].as_str().unwrap_or_default(),
                about["name"].as_str().unwrap_or_default()
            )
        };
        let names: Vec<String> = evicted(&pods).iter().map(of).collect();
        errln!("{node} may be drained, and these pods will leave it: {}", names.join(", "));
    }
    let role = format!("/apis/rbac.authorization.k8s.io/v1/clusterroles/{}", cluster_role(&api.namespace));
    if options.drain.is_empty() || api.find(&role).await.map_err(trouble)?.is_some() {
        return Ok(());
    }
    let nodes: String = options.drain.iter().map(|node| format!(" --node {node}")).collect();
    let (context, namespace) = (options.place.context.as_deref().unwrap_or_default(), &api.namespace);
    Err((
        Exit::Usage,
        format!(
            "a drain reaches beyond the namespace. Allow it first:\n  vaultquake kube role SCENARIO --context {context} \
             --namespace {namespace}{nodes} | kubectl --context {context} apply -f -"
        ),
    ))
}

/// Faults need two consents that name the same cluster: one on the command line, one on the namespace.
async fn allowed(api: &KubeApi, layout: &Layout<'_>, options: &KubeOptions) -> Result<(), KubeFailure> {
    if let Some(id) = &options.disposable {
        return vaultquake_kubernetes::hook::permit(api, id)
            .await
            .map_err(|error| (Exit::Usage, error.to_string()));
    }
    let program = layout.product.program();
    let command = format!("{program} status -tls-skip-verify -format=json");
    let mut id = "ID".to_owned();
    for pod in layout.pod_names() {
        let asked =
            api.run_in(&pod, layout.container_name(), &["sh", "-c", &command], None, ASKED_WITHIN).await;
        let said = asked.ok().and_then(|ran| serde_json::from_slice::<serde_json::Value>(&ran.stdout).ok());
        if let Some(known) =
            said.as_ref().and_then(|said| said["cluster_id"].as_str()).filter(|id| !id.is_empty())
        {
            id = known.to_owned();
            break;
        }
    }
    Err((
        Exit::Usage,
        format!(
            "this scenario has faults. If this cluster may be harmed, run\n  \
             kubectl --context {} label namespace {} {DISPOSABLE}={id}\nand add --disposable {id}",
            options.place.context.as_deref().unwrap_or_default(),
            api.namespace
        ),
    ))
}

/// Copies the program and its files into the pod, and starts it.
async fn prepare(
    runner: &Runner,
    layout: &Layout<'_>,
    args: &RunOptions,
    planned: &[LoadedScenario],
    token: &Path,
) -> Result<(), KubeFailure> {
    let options = &args.kube;
    runner.wait_until_it_runs().await.map_err(trouble)?;
    let began = Instant::now();
    let program = own_program().map_err(trouble)?;
    runner.put_program(&program).await.map_err(trouble)?;
    errln!(
        "this program was copied into it: {} MB in {:.1} s",
        program.bytes() / 1_000_000,
        began.elapsed().as_secs_f64()
    );
    let home = Path::new(HOME);
    let secrets = [
        ("token", Some(token)),
        ("unseal-keys", options.unseal_keys_file.as_deref()),
        ("ca.pem", options.ca_cert.as_deref()),
    ];
    for (name, file) in secrets {
        put_file(runner, name, file).await?;
    }
    let files = Files {
        addresses: home.join("addresses"),
        token: home.join("token"),
        unseal_keys: options.unseal_keys_file.as_ref().map(|_| home.join("unseal-keys")),
        ca_cert: options.ca_cert.as_ref().map(|_| home.join("ca.pem")),
    };
    let own_node = runner.node().await.map_err(trouble)?;
    let cluster = describe_cluster(layout, options, None, &files, &own_node).to_string();
    runner.put("cluster.yaml", cluster.as_bytes(), "600").await.map_err(trouble)?;
    // They get neither the token nor the unseal keys.
    for further in start_further(runner, layout, options, &own_node).await? {
        further.wait_until_it_runs().await.map_err(trouble)?;
        further.put_program(&program).await.map_err(trouble)?;
        put_file(&further, "ca.pem", options.ca_cert.as_deref()).await?;
        further.put("cluster.yaml", cluster.as_bytes(), "600").await.map_err(trouble)?;
        further.go().await.map_err(trouble)?;
        errln!("another runner pod is ready on {}", further.node().await.map_err(trouble)?);
    }
    let mut paths = Vec::new();
    for planned in planned {
        paths.push(bring(runner, &planned.path).await?);
    }
    let arguments = serde_json::to_vec(&arguments(args, &paths)).map_err(trouble)?;
    runner.put("arguments.json", &arguments, "600").await.map_err(trouble)?;
    runner.go().await.map_err(trouble)
}

async fn put_file(runner: &Runner, name: &str, file: Option<&Path>) -> Result<(), KubeFailure> {
    let Some(file) = file else { return Ok(()) };
    let content = std::fs::read(file)
        .map_err(|error| (Exit::Usage, format!("cannot read {}: {error}", file.display())))?;
    runner.put(name, &content, "600").await.map_err(trouble)
}

/// Creates the runner pods after the first, on nodes that the run cannot end.
async fn start_further(
    first: &Runner,
    layout: &Layout<'_>,
    options: &KubeOptions,
    own_node: &str,
) -> Result<Vec<Runner>, KubeFailure> {
    let servers = layout.pod_names();
    let nodes =
        servers.iter().filter_map(|pod| layout.objects.find("Pod", pod)?["spec"]["nodeName"].as_str());
    let may_end = |node: &&str| options.lose_node.is_some() && *node != own_node;
    let avoid: Vec<String> = nodes.filter(may_end).map(str::to_owned).collect();
    let placement = Placement { image: options.runner_image.as_deref(), avoid: &avoid };
    let mut further = Vec::new();
    for name in further_runners(options.features.runners()) {
        further.push(first.start_further(&name, layout, &placement).await.map_err(trouble)?);
    }
    Ok(further)
}

/// The scenario as the program in the pod finds it. It has the built-in ones itself. Others come with the YAML files next
/// to them, such as their blueprints.
async fn bring(runner: &Runner, path: &Path) -> Result<String, KubeFailure> {
    let typed = as_typed(path);
    if typed != path {
        return Ok(typed.to_string_lossy().into_owned());
    }
    let folder = path.parent().filter(|parent| !parent.as_os_str().is_empty()).unwrap_or(Path::new("."));
    let mut files: Vec<PathBuf> =
        std::fs::read_dir(folder).map_err(trouble)?.filter_map(|entry| Some(entry.ok()?.path())).collect();
    files.retain(|file| file.extension().is_some_and(|extension| extension == "yaml" || extension == "yml"));
    for file in files {
        let name = file.file_name().unwrap_or_default().to_string_lossy().into_owned();
        let content = std::fs::read(&file).map_err(trouble)?;
        runner.put(&format!("scenarios/{name}"), &content, "600").await.map_err(trouble)?;
    }
    Ok(format!("{HOME}/scenarios/{}", path.file_name().unwrap_or_default().to_string_lossy()))
}

/// The command line in the pod. The options for Kubernetes only serve to name the run in its report.
fn arguments(args: &RunOptions, paths: &[String]) -> Vec<String> {
    let mut words = vec!["run".to_owned()];
    words.extend(paths.iter().cloned());
    let mut add = |name: &str, value: Option<String>| {
        words.extend(value.into_iter().flat_map(|value| [format!("--{name}"), value]))
    };
    add("backend", Some("attach".to_owned()));
    add("cluster", Some(format!("{HOME}/cluster.yaml")));
    add("out", Some(format!("{HOME}/reports")));
    add("server", Some(args.server.server.clone()));
    add("from", args.from.clone());
    add("to", args.to.clone());
    add("seed", args.seed.map(|seed| seed.to_string()));
    add("repeat", Some(args.repeat.to_string()));
    words.extend(args.kube.words());
    words.extend(verbosity_flag().map(str::to_owned));
    if args.deny_skips {
        words.push("--deny-skips".to_owned());
    }
    words
}

/// Starts the nodes again that the run has ended, because nobody in the pod will ask for it.
async fn restore(lost_nodes: &BTreeSet<String>, options: &KubeOptions) {
    let Some((hook, command)) = options.host_commands().find(|(hook, _)| *hook == "heal-host") else {
        return;
    };
    for node in lost_nodes {
        if let Err(why) = run_command(hook, command, node, true).await {
            errln!("vaultquake: the node {node} could not be started again: {why}");
        }
    }
}

/// Prints what the run says until it ends. The error means that the pod is gone.
async fn follow(runner: &Runner, args: &RunOptions) -> Result<Exit, String> {
    let (mut known, mut heard, mut is_stopped) = (0, Instant::now(), false);
    let here = args.out.to_string_lossy();
    let mut lost_nodes: BTreeSet<String> = BTreeSet::new();
    loop {
        match runner.news(known).await {
            Ok(news) => {
                heard = Instant::now();
                known += news.text.len() as u64;
                let text = String::from_utf8_lossy(&news.text).replace(&format!("{HOME}/reports"), &here);
                frontend::installed().inspect(|frontend| frontend.stdout(&text));
                for ask in &news.asks {
                    let command = args.kube.host_commands().find(|(hook, _)| *hook == ask.hook);
                    if ask.hook == "lose-host" {
                        lost_nodes.insert(ask.node.clone());
                    }
                    let done = match command {
                        Some((_, command)) => run_command(&ask.hook, command, &ask.node, true).await,
                        None => Err("there is no command for it".to_owned()),
                    };
                    if ask.hook == "heal-host" && done.is_ok() {
                        lost_nodes.remove(&ask.node);
                    }
                    let _ = runner.answer(ask, &done.err().unwrap_or_default()).await;
                }
                if let Some(code) = news.ended {
                    return Ok(Exit::of_code(code.into()).unwrap_or(Exit::Trouble));
                }
            }
            Err(error) if heard.elapsed() > SILENT_FOR => {
                let is_dead = runner.is_dead().await.unwrap_or(false);
                if is_dead || heard.elapsed() > GIVEN_UP_AFTER {
                    restore(&lost_nodes, &args.kube).await;
                    return Err(format!("the runner pod does not answer any more: {error}"));
                }
            }
            Err(_) => {}
        }
        tokio::select! {
            () = tokio::time::sleep(NEWS_EVERY) => {}
            _ = tokio::signal::ctrl_c(), if !is_stopped => {
                is_stopped = true;
                errln!("the run in the pod stops and heals the cluster");
                let _ = runner.stop().await;
            }
        }
    }
}
