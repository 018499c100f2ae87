//! One Consul server that keeps its data on disk. It listens only on loopback, and calls nothing outside.

use super::{Done, failed};
use crate::machine::ports::{self, ReservedPort};
use crate::machine::{ChildProcess, poll_until};
use crate::server::{NO_CALLS_OUT, find_in_path};
use reqwest::Method;
use rustix::process::Signal;
use serde_json::json;
use std::ffi::OsStr;
use std::fs::{self, File};
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::Mutex;
use std::time::{Duration, Instant};
use vaultquake_client::{Client, Endpoint, wait_until};
use vaultquake_model::bail;
use vaultquake_model::error::Result;

const VARIABLE: &str = "VAULTQUAKE_CONSUL";
const SERVES_WITHIN: Duration = Duration::from_secs(60);
const ENDED_WITHIN: Duration = Duration::from_secs(20);
const EVERY: Duration = Duration::from_millis(50);

/// The program that `VAULTQUAKE_CONSUL` names, or else the one on PATH. The error contains the way out.
pub fn find_consul() -> Result<PathBuf> {
    let variable = |name| std::env::var_os(name).unwrap_or_default();
    find(Path::new(&variable(VARIABLE)), &variable("PATH"))
}

fn find(named: &Path, search_path: &OsStr) -> Result<PathBuf> {
    if named.as_os_str().is_empty() {
        let missing = || format!("there is no consul on PATH; install it, or set {VARIABLE} to its path");
        return Ok(find_in_path("consul", search_path).ok_or_else(missing)?);
    }
    let found = named.canonicalize().ok().filter(|path| path.is_file());
    found.ok_or_else(|| {
        format!("{VARIABLE} is {}, which is no file; set it to the path of consul", named.display()).into()
    })
}

pub struct Consul {
    process: Mutex<Option<ChildProcess>>,
    program: PathBuf,
    folder: PathBuf,
    /// For HTTP, for calls between servers, and for gossip.
    ports: Vec<ReservedPort>,
}

impl Consul {
    /// Its configuration and log go into `folder`.
    pub async fn start(program: PathBuf, folder: &Path, data: &Path) -> Done<Self> {
        let ports = ports::reserve(3).map_err(failed)?;
        let [http, server, serf] = [0, 1, 2].map(|index| ports[index].port());
        let configuration = json!({
            "server": true,
            "bootstrap": true,
            "node_name": "storage",
            "data_dir": data,
            "bind_addr": "127.0.0.1",
            "client_addr": "127.0.0.1",
            "ports": { "http": http, "server": server, "serf_lan": serf, "serf_wan": -1, "dns": -1, "grpc": -1 },
            "disable_update_check": true,
            "connect": { "enabled": false },
            // What HashiCorp advises for production.
            "performance": { "raft_multiplier": 1 },
            // All nodes have the same address here.
            "limits": { "http_max_conns_per_client": 2000 },
        });
        fs::write(folder.join("consul.json"), configuration.to_string()).map_err(failed)?;
        let consul = Self { process: Mutex::default(), program, folder: folder.to_owned(), ports };
        consul.bring_back().await?;
        Ok(consul)
    }

    pub fn address(&self) -> SocketAddr {
        self.ports[0].addr()
    }

    pub fn pid(&self) -> Option<u32> {
        self.process.lock().unwrap().as_mut()?.running_pid()
    }

    fn ended(&self) -> Option<String> {
        self.process.lock().unwrap().as_mut()?.how_ended()
    }

    /// Starts the server, unless it runs, and waits until it serves.
    pub async fn bring_back(&self) -> Done<String> {
        let began = Instant::now();
        let log = self.folder.join("consul.log");
        let pid = match self.pid() {
            Some(pid) => pid,
            None => self
                .spawn(&log)
                .map_err(|error| failed(format!("cannot start {}: {error}", self.program.display())))?,
        };
        let serving = wait_until("Consul serves", SERVES_WITHIN, EVERY, || async {
            let Some(how) = self.ended() else { return Ok(read(self.address()).await.map(Ok)?) };
            let text = fs::read_to_string(&log).unwrap_or_default();
            let text = text.lines().rfind(|line| !line.trim().is_empty()).unwrap_or("its log is empty");
            Ok(Err(failed(format!("{} did not start: {how}: {text}", self.program.display()))))
        });
        serving.await??;
        Ok(format!("process {pid} answers after {} ms", began.elapsed().as_millis()))
    }

    fn spawn(&self, log: &Path) -> std::io::Result<u32> {
        let log = File::options().create(true).append(true).open(log)?;
        let mut command = Command::new(&self.program);
        command.args(["agent", "-config-file=consul.json"]).current_dir(&self.folder);
        command.env_clear().env("HOME", &self.folder).envs(NO_CALLS_OUT).stdout(log.try_clone()?).stderr(log);
        let process = ChildProcess::spawn(command, Signal::KILL)?;
        Ok(self.process.lock().unwrap().insert(process).pid())
    }

    /// Returns when the signal was sent, and how the process ended.
    pub async fn end(&self, signal: Signal) -> Done<(Instant, String)> {
        self.pid().ok_or_else(|| failed("Consul is down already"))?;
        let signalled_at = Instant::now();
        if let Some(process) = self.process.lock().unwrap().as_ref() {
            process.signal(signal).map_err(failed)?;
        }
        poll_until(ENDED_WITHIN, || self.ended().is_some()).await;
        let ended = self.ended().ok_or_else(|| failed("Consul is still running"))?;
        let ended = format!("{ended} after {} ms", signalled_at.elapsed().as_millis());
        match read(self.address()).await {
            Err(error) => Ok((signalled_at, format!("{ended}; then {error}"))),
            Ok(()) => Err(failed(format!("{ended}, but its port still serves"))),
        }
    }
}

/// Reads a key in the mode that needs Consul's leader.
pub async fn read(address: SocketAddr) -> Result<()> {
    let client = Client::new(&Endpoint::new(&format!("http://{address}"), None)?)?;
    let status = client.call(Method::GET, "kv/probe?consistent", None).await?.status;
    if matches!(status, 200 | 404) { Ok(()) } else { bail!("status {status}") }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_missing_program_is_named_with_the_way_out() {
        let nowhere = OsStr::new("");
        let error = |named: &str| find(Path::new(named), nowhere).unwrap_err().to_string();
        assert!(error("").contains("set VAULTQUAKE_CONSUL"));
        assert!(error("/no/consul").contains("/no/consul, which is no file"));
    }

    #[tokio::test]
    async fn a_program_that_ends_at_once_is_not_waited_for() {
        let folder = tempfile::tempdir().unwrap();
        let started = Consul::start("/bin/false".into(), folder.path(), folder.path()).await;
        assert!(started.err().unwrap().to_string().contains("exit code 1"));
    }
}
