//! Runs a balancer on this machine, with a configuration that is rewritten for the addresses of the run.

use super::nginx::Build;
use super::running::Running;
use crate::client_path::process::{Process, command_of};
use crate::client_path::setting::{ClientEnvironment, Trust};
use crate::haproxy::{Checks, RuntimeApi};
use crate::pods::Pods;
use crate::redact::Redactor;
use std::time::{Duration, Instant};
use tokio::task::JoinSet;
use vaultquake_client::{Client, DefaultHeaders, Endpoint};
use vaultquake_cluster::backend::Node;
use vaultquake_cluster::machine::ports;
use vaultquake_input::client_path::{
    BalancerAddresses, FIXED_CHECK_MARK, KubernetesService, balancer_config,
};
use vaultquake_model::error::{Context, Result};
use vaultquake_model::{Balancer, bail};

const CONFIG: &str = "balancer.conf";
/// HAProxy spreads its first checks over one interval.
const CHECKED_WITHIN: Duration = Duration::from_secs(90);
const SERVES_WITHIN: Duration = Duration::from_secs(20);
const POLL_EVERY: Duration = Duration::from_millis(100);

pub(super) async fn start(
    balancer: &Balancer,
    setting: &ClientEnvironment<'_>,
    trust: &Trust,
) -> Result<(Running, Node)> {
    let ports = ports::reserve(2)?;
    let listen = ports[0].addr().to_string();
    let stats = ports[1].addr();
    // A file of the user does not know the nodes that join later. Only an upgrade and a twin add them.
    let file = balancer.kind.file().map(|(file, _)| file);
    let known = file.map_or(usize::MAX, |_| setting.scenario.blueprint.nodes.into());
    let addresses: Vec<_> = setting.nodes.iter().map(|node| node.endpoint.address.to_string()).collect();
    let (nodes, joining) = addresses.split_at(known.min(addresses.len()));
    let is_of_twin = setting.scenario.deployment.twin.as_ref().is_some_and(|twin| twin.has_balancer);
    let tls = setting.nodes[0].endpoint.tls.as_ref();
    let listener = setting.hosted.and_then(|hosted| hosted.nodes[0].config.api_listener());
    let at = BalancerAddresses {
        listen: &listen,
        stats: &stats.to_string(),
        nodes,
        joining: if setting.scenario.replaces_versions() || is_of_twin { joining } else { &[] },
        nodes_have_tls: tls.is_some(),
        nodes_need_certificate: setting.hosted.is_some_and(|hosted| hosted.client_certificate.is_some()),
        nodes_need_forwarded_for: listener
            .is_some_and(|stanza| stanza.body.get("x_forwarded_for_authorized_addrs").is_some()),
        is_lenient: setting.scenario.deployment.config.is_some(),
    };
    let mut config =
        balancer_config(&balancer.kind, &at).map_err(|error| format!("{}; {}", error.reason, error.help))?;
    let of_kubernetes = KubernetesService::of_balancer(&balancer.kind);
    if of_kubernetes.is_some() || setting.scenario.timeline.iter().any(|step| step.controls_balancer()) {
        config.text = config.text.replacen(" level user", " level admin", 1);
    }
    let api = RuntimeApi { host: None, socket: stats, backend: None };
    let folder = setting.folder(&balancer.id, Some(trust), &[(CONFIG, &config.text)])?;
    let is_nginx = balancer.kind.is_nginx();
    let mut command = command_of(&balancer.program)?;
    if is_nginx {
        command.arg("-p").arg(&folder).args(["-c", CONFIG])
    } else {
        command.args(["-db", "-f", CONFIG])
    };
    if config.needs_stream_module
        && let Some(module) = Build::of(&balancer.program).await?.stream_module()?
    {
        command.arg("-g").arg(format!("load_module {module:?};"));
    }
    command.current_dir(&folder);
    let mut process = Process::start(command, &folder, Some(Redactor::new(setting.access)), ports)?;
    if !is_nginx {
        wait(&mut process, CHECKED_WITHIN, || all_checked(&api)).await?;
    }
    let mut tasks = JoinSet::new();
    let pods = match of_kubernetes {
        Some(service) => {
            Some(Pods::start(service, setting.nodes, api.clone(), setting.journal.clone(), &mut tasks).await?)
        }
        None => None,
    };
    let scheme = if config.has_tls { "https" } else { "http" };
    let mut service = trust.service(&balancer.id, &format!("{scheme}://{listen}"))?;
    if at.nodes_need_certificate {
        service.endpoint = Endpoint::new(&service.endpoint.url, tls)?;
    }
    let forwarded = if at.nodes_need_forwarded_for { Some(("x-forwarded-for", "127.0.0.1")) } else { None };
    service.endpoint = service.endpoint.carrying(DefaultHeaders::new(None, forwarded)?.into());
    let client = Client::new(&service.endpoint)?;
    let serves = || async {
        let response = client.get("sys/seal-status").await;
        let help = "no request gets through; does a node pass its health check?";
        response.map(drop).explain(|error| format!("{help} {error}"))
    };
    if let Err(reason) = wait(&mut process, SERVES_WITHIN, serves).await {
        let Some(file) = file.filter(|file| file.text.contains(FIXED_CHECK_MARK)) else { return Err(reason) };
        let cause = all_checked(&api).await?.describe();
        return Err(setting.account.fail(&file.path, "no node passes the balancer's health check", &cause));
    }
    Ok((
        Running {
            process,
            api: if is_nginx { None } else { Some(api) },
            _relays: Vec::new(),
            pods,
            _tasks: tasks,
        },
        service,
    ))
}

async fn wait<F, T>(process: &mut Process, within: Duration, probe: impl Fn() -> F) -> Result<()>
where
    F: Future<Output = Result<T>>,
{
    let began = Instant::now();
    loop {
        let probed = tokio::time::timeout(within, probe()).await;
        let Err(error) = probed.unwrap_or_else(|_| Err("it does not respond".into())) else {
            return Ok(());
        };
        if let Some(ended) = process.exit_description() {
            return Err(ended.into());
        }
        if began.elapsed() >= within {
            return Err(error.explain(|error| process.explain(&error.to_string())));
        }
        tokio::time::sleep(POLL_EVERY).await;
    }
}

async fn all_checked(api: &RuntimeApi) -> Result<Checks> {
    let checks = api.checks().await?;
    if !checks.are_complete() {
        bail!("it has not checked every node; use a shorter `inter`");
    }
    Ok(checks)
}
