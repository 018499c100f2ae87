//! Restarts the container engine during a run, and fills its disk. Each test has its own engine in its own
//! network namespace, so that no other engine is affected.

use super::strain;
use crate::harness::{FAST_STEADY, Running, place, signal, vaultquake, wait_for};
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::Duration;
use vaultquake_cluster::machine::{MountedDisk, unmount_left};
use vaultquake_cluster::server::ServerBinary;
use vaultquake_model::{Event, Phase};
use vaultquake_test_support::Unmet;

const UP_WITHIN: Duration = Duration::from_secs(30);
/// The engine gives its containers 15 s to end.
const DOWN_WITHIN: Duration = Duration::from_secs(60);
/// Includes the waiting times of an aborted run, which retries removals for a while.
const ENDS_WITHIN: Duration = Duration::from_secs(120);

pub fn engine_program() -> Result<(), Unmet> {
    strain::root()?;
    let has = |program: &str| {
        Command::new(program)
            .arg("--version")
            .stdout(Stdio::null())
            .status()
            .is_ok_and(|status| status.success())
    };
    match ["dockerd", "unshare", "nsenter"].iter().find(|program| !has(program)) {
        None => Ok(()),
        Some(program) => Err(Unmet::Missing(format!("an engine of its own needs {program}"))),
    }
}

struct OwnEngine {
    folder: PathBuf,
    process: Child,
}

impl OwnEngine {
    fn start(folder: &Path, keeper: &Keeper) -> Self {
        let config = folder.join("daemon.json");
        fs::write(&config, "{}").unwrap();
        let mut command = keeper.enter();
        command
            .args(["sh", "-c", "ip link set lo up && exec \"$@\"", "sh", "dockerd", "--config-file"])
            .arg(config);
        for (option, name) in [("--data-root", "data"), ("--exec-root", "exec"), ("--pidfile", "pid")] {
            command.arg(option).arg(folder.join(name));
        }
        let log = File::options().create(true).append(true).open(folder.join("log")).unwrap();
        command.arg("--host").arg(host(folder)).stdin(Stdio::null());
        let process = command.stdout(log.try_clone().unwrap()).stderr(log).spawn().unwrap();
        let engine = Self { folder: folder.to_owned(), process };
        wait_for("the engine answers", UP_WITHIN, || engine.answers().then_some(()));
        engine
    }

    fn answers(&self) -> bool {
        let mut asked = Command::new("docker");
        asked.args(["--host", &host(&self.folder), "version"]).stdout(Stdio::null()).stderr(Stdio::null());
        asked.status().unwrap().success()
    }

    fn stop(&mut self) {
        signal(self.process.id(), "TERM");
        let ended = || self.process.try_wait().unwrap();
        wait_for("the engine ends", DOWN_WITHIN, ended);
    }

    fn has_nothing_after_clean(&self, keeper: &Keeper, directory: &Path) {
        let mut clean = self.vaultquake(keeper);
        let cleaned = Running::start(directory, clean.arg("clean").arg(directory));
        cleaned.end(Duration::from_secs(60)).expect_code(0);
        let listed = |what: &[&str]| {
            let mut list = Command::new("docker");
            let listed = list.args(["--host", &host(&self.folder)]).args(what).output().unwrap();
            String::from_utf8(listed.stdout).unwrap()
        };
        assert_eq!(listed(&["ps", "--all", "--quiet"]), "");
        assert!(!listed(&["network", "ls"]).contains("vq-"));
    }

    /// This program, started in the network namespace of the engine.
    fn vaultquake(&self, keeper: &Keeper) -> Command {
        let mut command = keeper.enter();
        command.arg(vaultquake().get_program());
        command.env("DOCKER_HOST", host(&self.folder)).stdin(Stdio::null());
        command
    }
}

impl Drop for OwnEngine {
    fn drop(&mut self) {
        if self.process.try_wait().is_ok_and(|ended| ended.is_none()) {
            self.stop();
        }
    }
}

fn host(folder: &Path) -> String {
    format!("unix://{}", folder.join("sock").display())
}

/// Keeps a network namespace open, even while the engine is down.
struct Keeper(Child);

impl Keeper {
    fn start() -> Self {
        let keeper = Self(Command::new("unshare").args(["--net", "sleep", "600"]).spawn().unwrap());
        let is_apart = || (namespace(keeper.0.id()) != namespace(std::process::id())).then_some(());
        wait_for("a network namespace", UP_WITHIN, is_apart);
        keeper
    }

    fn enter(&self) -> Command {
        let mut command = Command::new("nsenter");
        command.arg(format!("--net=/proc/{}/ns/net", self.0.id()));
        command
    }
}

fn namespace(pid: u32) -> PathBuf {
    fs::read_link(format!("/proc/{pid}/ns/net")).unwrap()
}

impl Drop for Keeper {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

pub fn restarted_in_the_middle(_: &ServerBinary) {
    let directory = place("restarted");
    // Paths of sockets must be short.
    let folder = tempfile::Builder::new().prefix("vq-engine-").tempdir().unwrap();
    let keeper = Keeper::start();
    let mut engine = OwnEngine::start(folder.path(), &keeper);
    let file = directory.join("scenario.yaml");
    fs::write(&file, FAST_STEADY.replace("steady: 3s", "steady: 120s")).unwrap();
    let mut command = engine.vaultquake(&keeper);
    command.arg("run").arg(file).args(["--backend", "docker", "--out"]).arg(directory.join("out"));
    let mut run = Running::start(&directory, &mut command);
    let run_folder = run.folder();
    run.wait_for_event(&run_folder, "the steady phase", |event| {
        matches!(event, Event::Phase { phase: Phase::Steady })
    });
    engine.stop();
    let engine = OwnEngine::start(folder.path(), &keeper);
    let ended = run.end(ENDS_WITHIN);
    ended.expect_code(3);
    ended.expect_stderr(&["the container engine closed the connection"]);
    engine.has_nothing_after_clean(&keeper, &directory);
}

/// The image does not fit on the disk.
pub fn with_a_full_disk(_: &ServerBinary) {
    let directory = place("full-engine");
    let folder = tempfile::Builder::new().prefix("vq-engine-").tempdir().unwrap();
    let data = folder.path().join("data");
    fs::create_dir(&data).unwrap();
    let disk = MountedDisk::mount(&data).unwrap();
    let keeper = Keeper::start();
    let engine = OwnEngine::start(folder.path(), &keeper);
    let file = directory.join("scenario.yaml");
    fs::write(&file, FAST_STEADY).unwrap();
    let mut command = engine.vaultquake(&keeper);
    command.arg("run").arg(file).args(["--backend", "docker", "--out"]).arg(directory.join("out"));
    let ended = Running::start(&directory, &mut command).end(ENDS_WITHIN);
    ended.expect_code(3);
    ended.expect_stderr(&["no space left on device"]);
    engine.has_nothing_after_clean(&keeper, &directory);
    drop(engine);
    // What the engine wrote there does not matter.
    unmount_left(folder.path()).unwrap();
    drop(disk);
}
