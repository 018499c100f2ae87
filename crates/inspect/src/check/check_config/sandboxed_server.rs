//! Starts a server with a configuration in a sandbox of its own, which ends with that start and leaves
//! nothing on disk.

use super::server_output::refusal;
use rustix::process::Signal;
use serde::{Deserialize, Serialize};
use serde_json::json;
use std::fs::{self, File};
use std::net::Ipv4Addr;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitStatus};
use std::time::{Duration, Instant};
use vaultquake_client::certificates::RunCa;
use vaultquake_client::{Client, ClientError, Endpoint};
use vaultquake_cluster::backend::licence::{Licence, licence};
use vaultquake_cluster::machine::{ChildProcess, describe};
use vaultquake_cluster::sandbox::{SandboxSpec, sealed_off, set_up_rootfs_with};
use vaultquake_cluster::server::NO_CALLS_OUT;
use vaultquake_core::exit::Exit;
use vaultquake_core::runtime::runtime;
use vaultquake_core::sandboxed_job;
use vaultquake_input::configcheck::host::{CERTIFICATE, CONTROL_ADDRESS, FOLDER, Host, KEY, Outcome, Start};
use vaultquake_model::error::Result;

const COMMAND: &[&str] = &["check-sandbox"];
const START_WITHIN: Duration = Duration::from_secs(60);
const ACTIVE_WITHIN: Duration = Duration::from_secs(30);
/// Some settings crash a server as soon as it is active, and it needs a moment to end.
const CRASH_WITHIN: Duration = Duration::from_millis(500);
const POLL_INTERVAL: Duration = Duration::from_millis(10);
const PEM_BYTES_MAX: u64 = 1 << 20;

pub struct SandboxedServer {
    pub program: PathBuf,
}

/// What the program in the sandbox reads from its standard input.
#[derive(Serialize, Deserialize)]
struct Job {
    program: PathBuf,
    /// An empty folder for the sandbox.
    at: PathBuf,
    start: Start,
}

impl Host for SandboxedServer {
    fn start(&self, start: &Start) -> Outcome {
        tracing::info!("starting the server in a sandbox");
        self.launch(start).unwrap_or_else(|error| Outcome::Undecided(error.into()))
    }

    fn has_folder(&self, path: &Path) -> bool {
        path.is_dir()
    }

    fn has_file(&self, path: &Path) -> bool {
        path.metadata().is_ok_and(|about| about.is_file() && about.len() <= PEM_BYTES_MAX)
            && fs::read(path).is_ok_and(|bytes| !String::from_utf8_lossy(&bytes).contains("ENCRYPTED"))
    }
}

impl SandboxedServer {
    fn launch(&self, start: &Start) -> Result<Outcome> {
        let at = tempfile::tempdir()?;
        let job = Job { program: self.program.clone(), at: at.path().canonicalize()?, start: start.clone() };
        sandboxed_job::run(COMMAND, &job)
    }
}

/// The hidden subcommand.
pub fn sandbox(inside: bool) -> Exit {
    sandboxed_job::serve(COMMAND, inside, run_job)
}

fn run_job(Job { program, at, start }: Job) -> Result<Outcome> {
    let mut command = Command::new(&program);
    let mut readable = vec![program];
    command
        .arg("server")
        .env_clear()
        .envs(NO_CALLS_OUT)
        .envs(start.variables)
        .env("HOME", FOLDER)
        .current_dir(FOLDER);
    match licence() {
        Some(Licence::Text(text)) => {
            command.env(Licence::TEXT, text);
        }
        Some(Licence::File(path)) if path.is_file() => {
            command.env(Licence::FILE, &path);
            readable.push(path);
        }
        _ => {}
    }
    set_up_rootfs_with(&SandboxSpec { at, writable: Vec::new(), readable }, &start.shown)?;
    sealed_off()?;

    let issued = RunCa::create(Path::new(FOLDER))?.issue("issued", Ipv4Addr::LOCALHOST.into())?;
    fs::rename(issued.cert_file, CERTIFICATE)?;
    fs::rename(issued.key_file, KEY)?;
    for (path, text) in &start.files {
        fs::write(path, text)?;
        command.arg(format!("-config={path}"));
    }
    let log = Path::new(FOLDER).join("output");
    let out = File::options().create(true).append(true).open(&log)?;
    command.stdout(out.try_clone()?).stderr(out);
    let server = ChildProcess::spawn(command, Signal::KILL);
    observe(
        server.map_err(|error| format!("its program does not run in the sandbox: {error}"))?,
        &log,
        start.unseals,
    )
}

fn observe(mut server: ChildProcess, log: &Path, unseals: bool) -> Result<Outcome> {
    let output = || String::from_utf8_lossy(&fs::read(log).unwrap_or_default()).into_owned();
    let ended = |status: ExitStatus, has_started| match status.code() {
        Some(_) => Ok(Outcome::Refused { has_started, message: refusal(&output()) }),
        None => Err(format!("it was ended from outside: {}", describe(status)).into()),
    };
    let began = Instant::now();
    while !output().contains("server started!") {
        if let Some(status) = server.ended() {
            return ended(status, false);
        } else if began.elapsed() > START_WITHIN {
            return Err(format!("it did not start within {} s", START_WITHIN.as_secs()).into());
        }
        std::thread::sleep(POLL_INTERVAL);
    }
    if !unseals {
        return Ok(Outcome::Accepted);
    }
    let is_active = match runtime()?.block_on(bring_up()) {
        // A time-out may be the machine's.
        Err(ClientError::Refused { errors, .. })
            if !["deadline", "timeout", "timed out"].iter().any(|it| errors.contains(it)) =>
        {
            return Ok(Outcome::Refused { has_started: true, message: errors });
        }
        is_active => is_active.unwrap_or(false),
    };
    std::thread::sleep(CRASH_WITHIN);
    match server.ended() {
        Some(status) => ended(status, true),
        None if is_active => Ok(Outcome::Accepted),
        None => Err("it started, but was not initialised, unsealed and active in time".into()),
    }
}

/// Initialises and unseals the server, and says whether it has become active.
async fn bring_up() -> Result<bool, ClientError> {
    let endpoint = Endpoint::new(&format!("http://{CONTROL_ADDRESS}"), None).expect("the address is valid");
    let client = Client::new(&endpoint)?;
    let keys = client.post("sys/init", json!({ "secret_shares": 1, "secret_threshold": 1 })).await?;
    client.post("sys/unseal", json!({ "key": keys.body["keys"][0] })).await?;
    let began = Instant::now();
    while began.elapsed() < ACTIVE_WITHIN {
        match client.get("sys/health").await {
            Ok(_) => return Ok(true),
            Err(ClientError::Refused { .. }) => tokio::time::sleep(POLL_INTERVAL).await,
            Err(error) => return Err(error),
        }
    }
    Ok(false)
}
