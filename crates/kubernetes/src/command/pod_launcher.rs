//! Runs scenarios in a pod next to the servers, where their clients are, and brings the run folders back.

use super::attach_file::check_features;
use super::connect::{interruption, open, runtime, setup_failed};
use super::fault_preflight::check_faults;
use super::heal_after_pod_death::recover;
use super::node_hooks::run_command;
use super::pod_preparation::{Inputs, Preparation, bad_patch};
use super::preflight_plan::plan;
use super::print_role::required_api_actions;
use crate::api::KubeApi;
use crate::hook::DISPOSABLE;
use crate::live_resources;
use crate::rbac_role::{ApiAction, RUNNER};
use crate::runner::{HOME, Placement, Runner, manifest};
use std::collections::BTreeSet;
use std::path::Path;
use std::time::{Duration, Instant};
use tokio::signal::unix::{SignalKind, signal};
use vaultquake_cluster::machine::folder_archive::unpack;
use vaultquake_core::error::{CommandError, usage};
use vaultquake_core::exit::Exit;
use vaultquake_core::frontend::{self, errln};
use vaultquake_core::load_scenarios::{LoadedScenario, load_scenarios, stretch_all};
use vaultquake_core::options::{KubeOptions, RunOptions};
use vaultquake_core::writable_folders::check_out;
use vaultquake_inspect::kubecheck::installation::Installation;
use vaultquake_model::bail;
use vaultquake_model::error::Result;
use vaultquake_model::record::{RunFolder, STATE_POINTER, find_run_folders};
use vaultquake_run::folder_secrets::remove_secrets;

/// Where the runs in the pod have their state folders, below its home.
const STATES: &str = ".local/state/vaultquake/runs";
const NEWS_EVERY: Duration = Duration::from_secs(1);
/// After this time without a response, somebody looks whether the pod still exists.
const SILENT_FOR: Duration = Duration::from_secs(30);
/// A connection to the API may break. Then the run goes on without being watched.
const GIVEN_UP_AFTER: Duration = Duration::from_secs(300);
const SEAL_STATUS_WITHIN: Duration = Duration::from_secs(10);

pub fn in_pod(args: &RunOptions) -> Result<Exit, CommandError> {
    let options = &args.kube;
    let inputs = Inputs::read(args)?;
    let mut planned = load_scenarios(&args.paths, args.tag.as_deref()).map_err(usage)?;
    stretch_all(args, &mut planned)?;
    if planned.is_empty() {
        return Err(CommandError { exit: Exit::Inconclusive, ..usage("no scenario was found") });
    }
    if planned.iter().any(|planned| planned.scenario.deployment.config.is_some()) {
        return Err(usage(
            "a cluster in Kubernetes keeps its configuration: remove `config` from the scenario",
        ));
    }
    let refusal = |planned: &LoadedScenario| vaultquake_run::runner::refusal_if_attached(&planned.scenario);
    if let Some(reason) = planned.iter().find_map(refusal) {
        return Err(usage(reason));
    }
    check_out(&args.out).map_err(setup_failed)?;
    let runtime = runtime()?;
    runtime.block_on(async {
        let api = open(&options.place).await?;
        let resources = live_resources::read(&api).await.map_err(setup_failed)?;
        let layout = Installation::find(&resources, options.place.statefulset.as_deref()).map_err(usage)?;
        if planned.iter().any(|planned| planned.scenario.possible_steps().next().is_some()) {
            allowed(&api, &layout, options).await?;
        }
        check_features(&api, options).await?;
        check_faults(&api, &layout, args, &planned).await?;
        let wanted = required_api_actions(&planned, &options.features);
        // The run must outlive the node that it ends.
        let avoid = if options.lose_node.is_some() { layout.nodes_of_leaders() } else { Vec::new() };
        let pods_of = |action: &ApiAction| match action {
            ApiAction::Share(pods) | ApiAction::RunApplications(pods) => u64::from(*pods),
            _ => 0,
        };
        let image = options.runner_image.as_deref();
        let pods = wanted.iter().map(pods_of).sum();
        let placement = Placement { image, avoid: &avoid, patch: &inputs.patch, pods };
        let pod = manifest(RUNNER, &layout, &placement).map_err(|reason| bad_patch(options, &reason))?;
        let preparation =
            Preparation { api: &api, servers: &layout, args, planned: &planned, inputs: &inputs, placement };
        let preflight = plan(&api, &layout, options, &planned, inputs.ca_cert(), inputs.identity()).await?;
        errln!("a runner pod starts in namespace {}", api.namespace);
        // From here on, a Ctrl-C must not leave the pod behind.
        let mut interrupted = signal(SignalKind::interrupt()).map_err(setup_failed)?;
        let runner = Runner::start(&api, &layout, &pod, &wanted).await.map_err(setup_failed)?;
        let began = tokio::select! {
            began = preparation.start(&runner, &preflight) => began,
            _ = interrupted.recv() => Err(interruption()),
        };
        let verification = match began {
            Ok(verification) => verification,
            Err(refusal) => {
                if let Err(error) = runner.remove().await {
                    errln!("vaultquake: the runner pod is left: {error}");
                }
                return Err(refusal);
            }
        };
        match follow(&runner, args).await {
            Ok(exit) => {
                let runs = fetch_runs(&runner, &args.out).await.map_err(setup_failed)?;
                runs.iter()
                    .filter_map(|run| serde_json::from_slice(&std::fs::read(run.result_json()).ok()?).ok())
                    .for_each(|result: serde_json::Value| frontend::print_json(&result));
                runner.remove().await.map_err(setup_failed)?;
                Ok(exit)
            }
            Err(reason) => {
                errln!("vaultquake: {reason}; the cluster is healed from here");
                let _ = runner.remove().await;
                let left = recover(&api, &layout, args, &verification).await;
                let left = if left.is_empty() { "nothing is left".to_owned() } else { left.join("; ") };
                Err(setup_failed(format!("the run was lost with its pod; {left}")))
            }
        }
    })
}

/// Brings the run folders out of the pod, with their state folders. Returns the new ones.
async fn fetch_runs(runner: &Runner, out: &Path) -> Result<Vec<RunFolder>> {
    let earlier = find_run_folders(out);
    unpack(&runner.fetch("reports").await?[..], out)?;
    let mut runs = find_run_folders(out);
    runs.retain(|run| !earlier.contains(run));
    // The snapshot from before an upgrade is there, and a rollback needs it.
    if runs.iter().any(|run| run.private().join(STATE_POINTER).exists()) {
        unpack(&runner.fetch(STATES).await?[..], &RunFolder::states_root())?;
    }
    // A run that was killed in the pod has not done this itself.
    for run in &runs {
        remove_secrets(run)?;
    }
    Ok(runs)
}

/// Faults need two consents that name the same cluster: one on the command line, one on the namespace.
async fn allowed(
    api: &KubeApi,
    layout: &Installation<'_>,
    options: &KubeOptions,
) -> Result<(), CommandError> {
    if let Some(id) = &options.disposable {
        return crate::hook::permit(api, id).await.map_err(usage);
    }
    let program = layout.product.binary();
    let command = format!("{program} status -tls-skip-verify -format=json");
    let mut id = "ID".to_owned();
    for pod in layout.pod_names() {
        let outcome = api
            .run_in(&pod, layout.container_name(), &["sh", "-c", &command], None, SEAL_STATUS_WITHIN)
            .await;
        let status =
            outcome.ok().and_then(|ran| serde_json::from_slice::<serde_json::Value>(&ran.stdout).ok());
        if let Some(known) =
            status.as_ref().and_then(|status| status["cluster_id"].as_str()).filter(|id| !id.is_empty())
        {
            id = known.to_owned();
            break;
        }
    }
    Err(usage(format!(
        "this scenario has faults. If this cluster may be harmed, run\n  \
         kubectl --context {} label namespace {} {DISPOSABLE}={id}\nand add --disposable {id}",
        options.place.context.as_deref().unwrap_or_default(),
        api.namespace
    )))
}

/// Starts the nodes again that the run has ended, because nobody in the pod will ask for it.
async fn restore(lost_nodes: &BTreeSet<String>, options: &KubeOptions) {
    let Some((hook, command)) = options.host_commands().find(|(hook, _)| *hook == "heal-host") else {
        return;
    };
    for node in lost_nodes {
        if let Err(error) = run_command(hook, command, node, true).await {
            errln!("vaultquake: the node {node} could not be started again: {error}");
        }
    }
}

/// Prints what the run says until it ends. The error means that the pod is gone.
async fn follow(runner: &Runner, args: &RunOptions) -> Result<Exit> {
    let mut known = 0;
    let mut heard = Instant::now();
    let mut is_stopped = false;
    let here = args.out.to_string_lossy();
    let mut lost_nodes: BTreeSet<String> = BTreeSet::new();
    loop {
        match runner.news(known).await {
            Ok(news) => {
                heard = Instant::now();
                known += news.text.len() as u64;
                let text = String::from_utf8_lossy(&news.text)
                    .replace(&format!("{HOME}/reports"), &here)
                    .replace(&format!("{HOME}/{STATES}"), &RunFolder::states_root().to_string_lossy());
                match frontend::installed() {
                    _ if text.is_empty() => {}
                    Some(frontend) if frontend.output().is_json => frontend.stderr(text.trim_end()),
                    Some(frontend) => frontend.stdout(&text),
                    None => {}
                }
                for ask in &news.asks {
                    let command = args.kube.host_commands().find(|(hook, _)| *hook == ask.hook);
                    if ask.hook == "lose-host" {
                        lost_nodes.insert(ask.node.clone());
                    }
                    let done = match command {
                        Some((_, command)) => run_command(&ask.hook, command, &ask.node, true).await,
                        None => Err("there is no command for it".into()),
                    };
                    if ask.hook == "heal-host" && done.is_ok() {
                        lost_nodes.remove(&ask.node);
                    }
                    let _ = runner.answer(ask, &done.err().map(String::from).unwrap_or_default()).await;
                }
                if let Some(code) = news.ended {
                    return Ok(Exit::of_code(code.into()).unwrap_or(Exit::Trouble));
                }
            }
            Err(error) if heard.elapsed() > SILENT_FOR => {
                let is_dead = runner.is_dead().await.unwrap_or(false);
                if is_dead || heard.elapsed() > GIVEN_UP_AFTER {
                    restore(&lost_nodes, &args.kube).await;
                    let reason = runner.cause_of_end().await.unwrap_or_else(|| error.to_string());
                    bail!("the runner pod does not answer any more: {reason}");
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
