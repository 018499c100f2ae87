//! Brings the program and its files into the runner pods, checks that the servers can be reached from there,
//! and starts the run.

use super::attach_file::{Files, describe_cluster};
use super::connect::setup_failed;
use super::preflight::{Obstacle, Preflight, Verification};
use super::preflight_plan::check_connection_options;
use crate::api::KubeApi;
use crate::rbac_role::further_runners;
use crate::runner::{
    HOME, Placement, PodPatch, ProgramBundle, Runner, manifest, network_policy, own_program,
};
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use vaultquake_core::error::{CommandError, usage};
use vaultquake_core::frontend::errln;
use vaultquake_core::load_scenarios::LoadedScenario;
use vaultquake_core::options::{Backend, KubeOptions, RunOptions, command_line};
use vaultquake_core::shell::{shell_quote, verbosity_flag};
use vaultquake_input::{InputError, read_bytes, read_text, read_token, read_unseal_keys};
use vaultquake_inspect::kubecheck::installation::Installation;
use vaultquake_inspect::kubecheck::resources::node_of;
use vaultquake_scenario::as_typed;

const TOKEN: &str = "token";
const UNSEAL_KEYS: &str = "unseal-keys";
const CA: &str = "ca.pem";
const CLIENT_CERT: &str = "client.pem";
const CLIENT_KEY: &str = "client.key";
/// With less than one core, even a single thread is stopped.
const CORE_MILLI: u64 = 1000;

/// The files that the options name. They are read before anything is created, so that an error has the user's
/// path.
pub struct Inputs {
    /// By their names in the pod.
    files: Vec<(&'static str, Vec<u8>)>,
    pub patch: PodPatch,
}

impl Inputs {
    pub fn read(RunOptions { kube: options, copy, .. }: &RunOptions) -> Result<Self, CommandError> {
        type Reader = fn(&Path) -> Result<Vec<u8>, InputError>;
        let named: [(&str, &str, &Option<PathBuf>, Reader); 5] = [
            (TOKEN, "--token-file", &options.token_file, |path| Ok(read_token(path)?.into())),
            (UNSEAL_KEYS, "--keys", &copy.keys, |path| Ok(read_unseal_keys(path)?.join("\n").into())),
            (CA, "--ca-cert", &options.ca_cert, read_bytes),
            (CLIENT_CERT, "--client-cert", &options.client_cert, read_bytes),
            (CLIENT_KEY, "--client-key", &options.client_key, read_bytes),
        ];
        check_connection_options(options)?;
        let mut files = Vec::new();
        for (name, flag, path, read) in named {
            let Some(path) = path else { continue };
            files.push((name, read(path).map_err(|error| usage(format!("{flag}: {error}")))?));
        }
        let text = options.runner_patch.as_deref().map(read_text).transpose();
        let text = text.map_err(|error| usage(format!("--runner-patch: {error}")))?;
        let patch =
            text.as_deref().map(PodPatch::parse).transpose().map_err(|reason| bad_patch(options, &reason))?;
        Ok(Self { files, patch: patch.unwrap_or_default() })
    }

    fn in_pod(&self, name: &str) -> Option<PathBuf> {
        if self.files.iter().any(|(known, _)| *known == name) {
            Some(Path::new(HOME).join(name))
        } else {
            None
        }
    }

    pub fn ca_cert(&self) -> Option<PathBuf> {
        self.in_pod(CA)
    }

    pub fn identity(&self) -> Option<(PathBuf, PathBuf)> {
        self.in_pod(CLIENT_CERT).zip(self.in_pod(CLIENT_KEY))
    }

    async fn put(&self, runner: &Runner, names: &[&str]) -> Result<(), CommandError> {
        for (name, content) in self.files.iter().filter(|(name, _)| names.contains(name)) {
            runner.put(name, content, "600").await.map_err(setup_failed)?;
        }
        Ok(())
    }
}

pub fn bad_patch(options: &KubeOptions, reason: &vaultquake_model::error::Error) -> CommandError {
    let path = options.runner_patch.clone().unwrap_or_default();
    usage(format!("--runner-patch: {}: {reason}", path.display()))
}

pub struct Preparation<'p> {
    pub api: &'p KubeApi,
    pub servers: &'p Installation<'p>,
    pub args: &'p RunOptions,
    pub planned: &'p [LoadedScenario],
    pub inputs: &'p Inputs,
    /// The placement of the first pod.
    pub placement: Placement<'p>,
}

impl Preparation<'_> {
    pub async fn start(&self, runner: &Runner, preflight: &Preflight) -> Result<Verification, CommandError> {
        let options = &self.args.kube;
        let home = Path::new(HOME);
        let program = own_program().map_err(setup_failed)?;
        runner.wait_until_it_runs(|line| errln!("{line}")).await.map_err(setup_failed)?;
        let servers: Vec<_> = preflight.servers.values().copied().collect();
        tokio::select! {
            equipped = self.equip(runner, &program) => equipped?,
            Some(cut_off) = runner.is_cut_off_from(&servers) => {
                let failures = preflight.servers.iter().map(|(pod, address)| format!("{pod} at {address}"));
                return Err(self.blocked(runner, &failures.collect::<Vec<_>>(), cut_off.api_server).await);
            }
        }
        let verification = self.look_from(runner, preflight).await?;
        let limit = runner.cpu_limit().await;
        let mut remarks = verification.remarks.clone();
        remarks.extend(limit.filter(|limit| *limit < CORE_MILLI).map(|limit| {
            format!(
                "the runner pod has a CPU limit of {limit}m, which holds the load back whenever it needs \
                 more, and then adds up to 100 ms to a latency"
            )
        }));
        verification.summary().iter().chain(&remarks).for_each(|line| errln!("{line}"));
        let files = Files {
            addresses: home.join("addresses"),
            token: home.join(TOKEN),
            unseal_keys: self.inputs.in_pod(UNSEAL_KEYS),
            ca_cert: preflight.tls.as_ref().map(|_| home.join(CA)),
            identity: self.inputs.identity(),
        };
        let own_node = runner.node().await.map_err(setup_failed)?;
        let cluster =
            describe_cluster(self.servers, options, None, &files, &verification, &own_node).to_string();
        let describe = async |pod: &Runner| {
            if let Some(pem) = verification.ca_pem() {
                pod.put(CA, pem.as_bytes(), "600").await.map_err(setup_failed)?;
            }
            pod.put("cluster.yaml", cluster.as_bytes(), "600").await.map_err(setup_failed)
        };
        describe(runner).await?;
        // They get neither the token nor the unseal keys.
        for further in self.start_further(runner, &own_node).await? {
            further.wait_until_it_runs(|line| errln!("{line}")).await.map_err(setup_failed)?;
            self.equip(&further, &program).await?;
            describe(&further).await?;
            further.go().await.map_err(setup_failed)?;
            errln!("another runner pod is ready on {}", further.node().await.map_err(setup_failed)?);
        }
        self.inputs.put(runner, &[TOKEN, UNSEAL_KEYS]).await?;
        let mut paths = Vec::new();
        for planned in self.planned {
            paths.push(bring(runner, &planned.path).await?);
            bring_client_configs(runner, planned).await?;
        }
        let arguments = serde_json::to_vec(&arguments(self.args, &paths, &remarks)?).map_err(setup_failed)?;
        runner.put("arguments.json", &arguments, "600").await.map_err(setup_failed)?;
        runner.go().await.map_err(setup_failed)?;
        Ok(verification)
    }

    /// Gives a pod the program and the user's certificates.
    async fn equip(&self, pod: &Runner, program: &ProgramBundle) -> Result<(), CommandError> {
        errln!("this program is copied into the pod ({} MB)", program.bytes() / 1_000_000);
        pod.put_program(program).await.map_err(setup_failed)?;
        self.inputs.put(pod, &[CA, CLIENT_CERT, CLIENT_KEY]).await
    }

    async fn look_from(&self, runner: &Runner, preflight: &Preflight) -> Result<Verification, CommandError> {
        let plan = serde_json::to_vec(preflight).map_err(setup_failed)?;
        runner.put("preflight.json", &plan, "600").await.map_err(setup_failed)?;
        let printed = runner.run("kube-preflight").await.map_err(setup_failed)?;
        match serde_json::from_slice(&printed).map_err(setup_failed)? {
            Ok(verification) => Ok(verification),
            Err(Obstacle::Tls(reason)) => Err(setup_failed(reason)),
            // A network policy treats all servers alike.
            Err(Obstacle::Network { failures, reaches_api_server: true, .. })
                if failures.len() < preflight.servers.len() =>
            {
                Err(setup_failed(format!(
                    "the runner pod reaches other servers, but not {}; `kubectl --namespace {} describe \
                     pod` shows their state",
                    failures.join(", "),
                    self.api.namespace
                )))
            }
            Err(Obstacle::Network { failures, api_server, .. }) => {
                Err(self.blocked(runner, &failures, api_server).await)
            }
        }
    }

    /// Names what the pod cannot reach, and the policies that let it through.
    async fn blocked(
        &self,
        runner: &Runner,
        failures: &[String],
        api_server: Option<SocketAddr>,
    ) -> CommandError {
        let context = shell_quote(self.args.kube.place.context.as_deref().unwrap_or_default());
        let advice = match runner.labels().await {
            Ok(labels) => network_policy::advice(self.api, &context, self.servers, &labels, api_server).await,
            Err(error) => error.to_string(),
        };
        setup_failed(format!("the runner pod cannot reach\n  {}\n{advice}", failures.join("\n  ")))
    }

    /// Creates the runner pods after the first, on nodes that the run cannot end.
    async fn start_further(&self, first: &Runner, own_node: &str) -> Result<Vec<Runner>, CommandError> {
        let options = &self.args.kube;
        let may_end = |node: &&str| options.lose_node.is_some() && *node != own_node;
        let nodes = self.servers.pods().into_iter().filter_map(node_of);
        let avoid: Vec<String> = nodes.filter(may_end).map(str::to_owned).collect();
        let placement = Placement { avoid: &avoid, ..self.placement };
        let mut further = Vec::new();
        for name in further_runners(options.features.runners()) {
            let pod =
                manifest(&name, self.servers, &placement).map_err(|error| bad_patch(options, &error))?;
            further.push(first.start_further(pod).await.map_err(setup_failed)?);
        }
        Ok(further)
    }
}

/// The scenario as the program in the pod finds it. It has the built-in ones itself. Others come with the
/// YAML files next to them, such as their blueprints.
async fn bring(runner: &Runner, path: &Path) -> Result<String, CommandError> {
    let typed = as_typed(path);
    if typed != path {
        return Ok(typed.to_string_lossy().into_owned());
    }
    let folder = path.parent().filter(|parent| !parent.as_os_str().is_empty()).unwrap_or(Path::new("."));
    let mut files: Vec<PathBuf> = std::fs::read_dir(folder)
        .map_err(setup_failed)?
        .filter_map(|entry| Some(entry.ok()?.path()))
        .collect();
    files.retain(|file| file.extension().is_some_and(|extension| extension == "yaml" || extension == "yml"));
    for file in files {
        let name = file.file_name().unwrap_or_default().to_string_lossy().into_owned();
        let content = std::fs::read(&file).map_err(setup_failed)?;
        runner.put(&format!("scenarios/{name}"), &content, "600").await.map_err(setup_failed)?;
    }
    Ok(format!("{HOME}/scenarios/{}", path.file_name().unwrap_or_default().to_string_lossy()))
}

/// The scenario names them relative to its folder.
async fn bring_client_configs(runner: &Runner, planned: &LoadedScenario) -> Result<(), CommandError> {
    for config in planned.scenario.deployment.client_path.clients.iter().flat_map(|client| &client.config) {
        let folder =
            std::path::absolute(&planned.path).and_then(|path| path.with_file_name("").canonicalize());
        let Ok(name) = config.path.strip_prefix(folder.map_err(setup_failed)?) else {
            let reason = "the runner pod gets only files from the scenario's folder; copy it there";
            return Err(usage(format!("{}: {reason}", config.path.display())));
        };
        let name = format!("scenarios/{}", name.display());
        runner.put(&name, config.text.as_bytes(), "600").await.map_err(setup_failed)?;
    }
    Ok(())
}

/// The command line in the pod. The options for Kubernetes only serve to name the run in its report.
fn arguments(args: &RunOptions, paths: &[String], remarks: &[String]) -> Result<Vec<String>, CommandError> {
    let mut inside = RunOptions {
        paths: paths.iter().map(PathBuf::from).collect(),
        backend: Backend::Attach,
        cluster: Some(Path::new(HOME).join("cluster.yaml")),
        out: Path::new(HOME).join("reports"),
        kube: KubeOptions { remarks: remarks.to_vec(), ..args.kube.clone() },
        ..args.clone()
    };
    // The pod gets its command as text, and opens none of these.
    let KubeOptions { token_file, ca_cert, client_cert, client_key, runner_patch, .. } = &mut inside.kube;
    for path in [token_file, &mut inside.copy.keys, ca_cert, client_cert, client_key, runner_patch]
        .into_iter()
        .flatten()
    {
        *path = path.display().to_string().into();
    }
    let mut words = command_line::arguments("run", &inside).map_err(setup_failed)?;
    words.extend(verbosity_flag().map(str::to_owned));
    if vaultquake_core::frontend::output().shows_all_rows {
        words.push("--all-rows".to_owned());
    }
    Ok(words)
}
