//! The first process of the runner pod. It starts the run, and ends the pod once nobody needs it any more.

use super::address_watcher::AddressWatcher;
use super::connect::{runtime, setup_failed};
use super::preflight::Preflight;
use crate::api::KubeApi;
use crate::pod_hosts_file::refresh;
use crate::rbac_role::RUNNER;
use crate::runner::{self, CONTAINER, HOME};
use rustix::io::Errno;
use rustix::process::{Pid, Signal, WaitOptions, kill_process, wait};
use serde_json::json;
use std::convert::Infallible;
use std::fs::{self, File};
use std::net::SocketAddr;
use std::path::Path;
use std::process::{Command, Stdio};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};
use tokio::runtime::Runtime;
use tokio::signal::unix::{SignalKind, signal};
use vaultquake_cluster::machine::{folder_archive, own_program};
use vaultquake_core::error::CommandError;
use vaultquake_core::exit::Exit;
use vaultquake_core::frontend::{errln, outln};
use vaultquake_core::remote_runner::on_standard_streams;
use vaultquake_model::error::Error;

/// The command outside says that it is alive every second. A connection may break for a while.
const ALONE_AFTER: Duration = Duration::from_secs(60);
/// The watchdog of a killed run heals the cluster within this time.
const HEALED_WITHIN: Duration = Duration::from_secs(600);
const POLL_INTERVAL: Duration = Duration::from_millis(200);

pub fn pack(folder: &Path) -> Exit {
    match folder_archive::pack(folder, std::io::stdout().lock()) {
        Ok(()) => Exit::Pass,
        Err(error) => setup_failed(error).report(),
    }
}

/// Makes the preflight that `preflight.json` describes, and prints its result as JSON.
pub fn preflight() -> Exit {
    let variable = |name: &str| std::env::var(format!("KUBERNETES_SERVICE_{name}")).ok();
    let api_server =
        || Some(SocketAddr::new(variable("HOST")?.parse().ok()?, variable("PORT")?.parse().ok()?));
    let found = runtime().and_then(|runtime| {
        let text = fs::read(Path::new(HOME).join("preflight.json")).map_err(setup_failed)?;
        let preflight: Preflight = serde_json::from_slice(&text).map_err(setup_failed)?;
        Ok(runtime.block_on(preflight.run(api_server())))
    });
    match found {
        Ok(found) => {
            outln!("{}", json!(found));
            Exit::Pass
        }
        Err(CommandError { exit, why: reason, .. }) => {
            errln!("{reason}");
            exit
        }
    }
}

/// Connects the run in the first pod with a remote runner in another.
pub fn relay(pod: &str) -> Exit {
    // The first process of that pod writes the addresses.
    let script = format!(
        "cd {HOME}; until [ -e addresses ]; do sleep 1; done; exec ./vaultquake remote-runner --cluster \
         cluster.yaml"
    );
    on_standard_streams(async |input, output| {
        let api = open().await.map_err(|error| error.why)?;
        let talked = api.talk_with(pod, CONTAINER, &["sh", "-c", &script], input, output).await;
        talked.map_err(|error| {
            if error.is_code(403) {
                Error::from(error).explain(|error| {
                    format!("{error}; `vaultquake kube role --runners N` prints the right that is missing")
                })
            } else {
                error.into()
            }
        })
    })
}

/// A further runner pod only keeps its addresses up to date, until Kubernetes removes it.
fn stand_by(home: &Path) -> Result<Infallible, CommandError> {
    let runtime = runtime()?;
    let _watcher = follow_addresses(&runtime, home)?;
    runtime.block_on(std::future::pending())
}

fn follow_addresses(runtime: &Runtime, home: &Path) -> Result<AddressWatcher, CommandError> {
    let addresses = home.join("addresses");
    let api = runtime.block_on(open())?;
    runtime.block_on(refresh(&api, &addresses)).map_err(setup_failed)?;
    AddressWatcher::start(api, &addresses).map_err(setup_failed)
}

pub fn runner() -> Exit {
    let home = Path::new(HOME);
    if std::env::var("VAULTQUAKE_POD").is_ok_and(|pod| pod != RUNNER) {
        let Err(error) = stand_by(home);
        return error.report();
    }
    let exit = supervise(home).unwrap_or_else(|CommandError { exit, why: reason, .. }| {
        let _ = fs::write(home.join("output"), format!("vaultquake: {reason}\n"));
        exit
    });
    let _ = fs::write(home.join("ended"), exit.code().to_string());
    // The command outside fetches the run folders and deletes the pod.
    while !is_alone(home) {
        std::thread::sleep(POLL_INTERVAL);
    }
    let deletion = async { runner::delete_first_pod(&open().await?).await.map_err(setup_failed) };
    if let Err(error) = runtime().and_then(|runtime| runtime.block_on(deletion)) {
        error.report();
    }
    exit
}

async fn open() -> Result<KubeApi, CommandError> {
    KubeApi::open(None, &std::env::var("VAULTQUAKE_NAMESPACE").unwrap_or_default())
        .await
        .map_err(setup_failed)
}

fn is_alone(home: &Path) -> bool {
    let renewed = fs::metadata(home.join("alive")).and_then(|about| about.modified());
    renewed.is_ok_and(|at| at.elapsed().is_ok_and(|age| age > ALONE_AFTER))
}

/// Runs the scenarios to their end, and waits until nothing is left to heal.
fn supervise(home: &Path) -> Result<Exit, CommandError> {
    let text = fs::read(home.join("arguments.json")).map_err(setup_failed)?;
    let arguments: Vec<String> = serde_json::from_slice(&text).map_err(setup_failed)?;
    let runtime = runtime()?;
    let _watcher = follow_addresses(&runtime, home)?;
    let is_terminated = Arc::new(AtomicBool::new(false));
    let flag = is_terminated.clone();
    let _guard = runtime.enter();
    let mut terminated = signal(SignalKind::terminate()).map_err(setup_failed)?;
    runtime.spawn(async move {
        terminated.recv().await;
        flag.store(true, Ordering::Relaxed);
    });
    let output = File::create(home.join("output")).map_err(setup_failed)?;
    let mut run = Command::new(own_program().map_err(setup_failed)?)
        .args(arguments)
        .current_dir(home)
        .stdin(Stdio::null())
        .stdout(output.try_clone().map_err(setup_failed)?)
        .stderr(output)
        .spawn()
        .map_err(setup_failed)?;
    let mut is_stopped = false;
    let status = loop {
        if let Some(status) = run.try_wait().map_err(setup_failed)? {
            break status;
        }
        let should_stop =
            is_terminated.load(Ordering::Relaxed) || home.join("stop").exists() || is_alone(home);
        if should_stop && !is_stopped {
            is_stopped = true;
            let pid = i32::try_from(run.id()).ok().and_then(Pid::from_raw);
            if let Some(pid) = pid {
                let _ = kill_process(pid, Signal::INT);
            }
        }
        std::thread::sleep(POLL_INTERVAL);
    };
    // A killed run leaves its watchdog, which then belongs to this process.
    let began = Instant::now();
    while began.elapsed() < HEALED_WITHIN && !matches!(wait(WaitOptions::NOHANG), Err(Errno::CHILD)) {
        std::thread::sleep(POLL_INTERVAL);
    }
    Ok(status.code().and_then(Exit::of_code).unwrap_or(Exit::Trouble))
}
