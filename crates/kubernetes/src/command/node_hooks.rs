//! The hooks that end a node of Kubernetes and start it again. Their commands are the user's and run on the
//! user's machine, also if the run is in a pod.

use crate::api::{KubeApi, KubeError};
use crate::hook::{node_under, permit};
use crate::runner::{HOME, REQUESTS_FOLDER, RESPONSES_FOLDER};
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::{Duration, Instant};
use tokio::process::Command;
use vaultquake_core::options::KubeHookOptions;
use vaultquake_model::bail;
use vaultquake_model::error::{Error, Result};
use vaultquake_model::secret_scan::Mask;

const POLL_INTERVAL: Duration = Duration::from_millis(200);

/// A little less than the hook itself has. To start a node again may take minutes.
fn done_within(hook: &str) -> Duration {
    Duration::from_secs(if hook == "heal-host" { 170 } else { 25 })
}

/// Runs the user's command of a hook for a node. Returns what went wrong. `at_terminal` says that this
/// program was started there: then a Ctrl-C must not reach the command, which may be starting a node again.
pub async fn run_command(hook: &str, command: &str, node: &str, at_terminal: bool) -> Result<()> {
    let harmless = |c: char| c.is_ascii_alphanumeric() || ".-".contains(c);
    if node.is_empty() || !node.chars().all(harmless) {
        bail!("the name of the node cannot stand in a command");
    }
    let mut running = Command::new("sh");
    running.args(["-c", &command.replace("{node}", node)]).kill_on_drop(true);
    running.stdin(Stdio::null());
    if at_terminal {
        running.process_group(0);
    }
    let within = done_within(hook);
    match tokio::time::timeout(within, running.output()).await {
        Err(_) => bail!("it took longer than {} s", within.as_secs()),
        Ok(Err(error)) => Err(error.to_string().into()),
        Ok(Ok(ended)) if ended.status.success() => Ok(()),
        Ok(Ok(ended)) => {
            let mask = Mask::default();
            mask.add_environment();
            mask.add_command(command);
            bail!("{} {}", ended.status, mask.text(String::from_utf8_lossy(&ended.stderr).trim()))
        }
    }
}

/// `folder` is that of the addresses, where the commands are and where lost nodes are remembered.
pub async fn host_hook(
    api: &KubeApi,
    options: &KubeHookOptions,
    cluster_id: &str,
    folder: &Path,
) -> Result<String, KubeError> {
    let memory = folder.join(format!("host-of-{}", options.pod));
    let node = if options.hook == "lose-host" {
        permit(api, cluster_id).await?;
        let node = node_under(api, &options.pod).await?;
        std::fs::write(&memory, &node)
            .map_err(|error| KubeError::failed("cannot remember the node", error))?;
        node
    } else {
        match std::fs::read_to_string(&memory) {
            Ok(node) => node,
            Err(_) => return Ok("no node was lost".to_owned()),
        }
    };
    let done = match std::env::var_os("VAULTQUAKE_POD") {
        Some(_) => request_hook(&options.hook, &node).await,
        None => match std::fs::read_to_string(folder.join(&options.hook)) {
            Ok(command) => run_command(&options.hook, &command, &node, false).await,
            Err(error) => Err(Error::from(error).context("its command is gone")),
        },
    };
    done.map_err(|reason| KubeError::failed(&format!("`{}` of the node {node}", options.hook), reason))?;
    Ok(format!("`{}` was done to the node {node}", options.hook))
}

/// Has the command outside the pod run it.
async fn request_hook(hook: &str, node: &str) -> Result<()> {
    let home = Path::new(HOME);
    let id = std::process::id().to_string();
    let request: PathBuf = home.join(REQUESTS_FOLDER).join(&id);
    let response: PathBuf = home.join(RESPONSES_FOLDER).join(&id);
    std::fs::create_dir_all(home.join(REQUESTS_FOLDER))?;
    std::fs::write(&request, format!("{hook} {node}"))?;
    let began = Instant::now();
    while began.elapsed() < done_within(hook) + Duration::from_secs(3) {
        if let Ok(error) = std::fs::read_to_string(&response) {
            let _ = std::fs::remove_file(&response);
            return if error.is_empty() { Ok(()) } else { Err(error.into()) };
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
    let _ = std::fs::remove_file(&request);
    Err("nobody outside the pod has answered".into())
}
