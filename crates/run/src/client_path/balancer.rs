//! Starts HAProxy or nginx in front of the nodes, and waits until it routes as it would after a long time.

use super::process::{Process, command_of};
use super::setting::{Setting, Trust};
use crate::action::Redactor;
use std::net::SocketAddr;
use std::path::Path;
use std::time::{Duration, Instant};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use vaultquake_client::Client;
use vaultquake_cluster::backend::Node;
use vaultquake_cluster::machine::{ports, run_program};
use vaultquake_model::error::{Context, Result};
use vaultquake_model::input::client_path::{BalancerAddresses, balancer_config};
use vaultquake_model::{Balancer, BalancerKind, Program, bail};

const CONFIG: &str = "balancer.conf";
/// HAProxy spreads its first checks over one interval.
const CHECKED_WITHIN: Duration = Duration::from_secs(90);
const SERVES_WITHIN: Duration = Duration::from_secs(20);
const ASK_EVERY: Duration = Duration::from_millis(100);
const BUILD_OPTIONS_BYTES: usize = 16 * 1024;

pub(super) async fn start(
    balancer: &Balancer,
    setting: &Setting<'_>,
    trust: &Trust,
) -> Result<(Process, Node)> {
    tracing::info!("starting the balancer {}", balancer.id);
    let ports = ports::reserve(2)?;
    let (listen, stats) = (ports[0].addr().to_string(), ports[1].addr());
    // A file of the user does not know the nodes that join later.
    let known = match balancer.kind {
        BalancerKind::HaproxyConfig { .. } | BalancerKind::NginxConfig { .. } => {
            usize::from(setting.scenario.blueprint.nodes)
        }
        _ => usize::MAX,
    };
    let nodes: Vec<_> =
        setting.nodes.iter().take(known).map(|node| node.endpoint.address.to_string()).collect();
    let nodes_have_tls = setting.ca_file.is_some();
    let at = BalancerAddresses { listen: &listen, stats: &stats.to_string(), nodes: &nodes, nodes_have_tls };
    let config =
        balancer_config(&balancer.kind, &at).map_err(|error| format!("{}; {}", error.why, error.help))?;
    let folder = setting.folder(&balancer.id, Some(trust), &[(CONFIG, &config.text)])?;
    let is_nginx = matches!(balancer.kind, BalancerKind::Nginx { .. } | BalancerKind::NginxConfig { .. });
    let mut command = command_of(&balancer.program)?;
    match is_nginx {
        true => command.arg("-p").arg(&folder).args(["-c", CONFIG]),
        false => command.args(["-db", "-f", CONFIG]),
    };
    if config.needs_stream_module
        && let Some(module) = stream_module(&balancer.program).await?
    {
        command.arg("-g").arg(format!("load_module {module:?};"));
    }
    command.current_dir(&folder);
    let mut process = Process::start(command, &folder, Some(Redactor::new(setting.access)), ports)?;
    if !is_nginx {
        wait(&mut process, CHECKED_WITHIN, || all_checked(stats)).await?;
    }
    let scheme = if config.has_tls { "https" } else { "http" };
    let service = trust.service(&balancer.id, &format!("{scheme}://{listen}"))?;
    let client = Client::new(&service.endpoint)?;
    let serves = || async {
        let response = client.get("sys/seal-status").await;
        let help = "no request gets through; does a node pass its health check?";
        response.map(drop).explain(|error| format!("{help} {error}"))
    };
    wait(&mut process, SERVES_WITHIN, serves).await?;
    Ok((process, service))
}

/// The file that nginx must load for the block `stream`; `None` if the module is built in.
async fn stream_module(nginx: &Program) -> Result<Option<String>> {
    let mut command = command_of(nginx)?;
    command.arg("-V");
    let ended = run_program(command, Vec::new(), SERVES_WITHIN, BUILD_OPTIONS_BYTES).await?;
    let options = String::from_utf8_lossy(&ended.output);
    if options.split_whitespace().any(|option| option == "--with-stream") {
        return Ok(None);
    }
    let value = |name: &str| options.split_whitespace().find_map(|option| option.strip_prefix(name));
    let default = || format!("{}/modules", value("--prefix=").unwrap_or("/usr/local/nginx"));
    let module = value("--modules-path=").map_or_else(default, str::to_owned) + "/ngx_stream_module.so";
    if !Path::new(&module).exists() {
        bail!("nginx has no module for `stream`; install it (Debian: apt install libnginx-mod-stream)");
    }
    Ok(Some(module))
}

async fn wait<F>(process: &mut Process, within: Duration, probe: impl Fn() -> F) -> Result<()>
where
    F: Future<Output = Result<()>>,
{
    let began = Instant::now();
    loop {
        let probed = tokio::time::timeout(within, probe()).await;
        let Err(why) = probed.unwrap_or_else(|_| Err("it does not respond".into())) else {
            return Ok(());
        };
        if let Some(ended) = process.why_ended() {
            return Err(ended.into());
        }
        if began.elapsed() >= within {
            return Err(why.explain(|why| process.explain(&why.to_string())));
        }
        tokio::time::sleep(ASK_EVERY).await;
    }
}

/// Until its first check, HAProxy sends requests to every node, and clients would keep those connections.
async fn all_checked(stats: SocketAddr) -> Result<()> {
    let ask = async {
        let (mut stream, mut table) = (TcpStream::connect(stats).await?, String::new());
        stream.write_all(b"show stat\n").await?;
        stream.read_to_string(&mut table).await.map(|_| table)
    };
    let table = ask.await.context("it does not report its health checks")?;
    let is_unchecked =
        table.is_empty() || table.split(',').any(|field| field.trim_start_matches("* ") == "INI");
    if is_unchecked { Err("it has not checked every node; use a shorter `inter`".into()) } else { Ok(()) }
}
