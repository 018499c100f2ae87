//! Starts the real program, watches it and sends it signals, as a user or a CI job would. Every wait is
//! limited and reports the last state. Nothing here judges.

use std::fs::{self, File};
use std::os::unix::process::ExitStatusExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::Mutex;
use std::time::{Duration, Instant};
use vaultquake_model::record::{RunFolder, find_run_folders};
use vaultquake_model::secret_scan::Secret;
use vaultquake_model::{Event, RunResult};

/// Other runs may be using the machine, and their queue can be long.
const MACHINE_WITHIN: Duration = Duration::from_secs(30 * 60);
/// The longest run here takes a minute. A busy machine gets five.
pub const RUN_WITHIN: Duration = Duration::from_secs(300);
const EVERY: Duration = Duration::from_millis(20);

/// A short scenario with the server's fastest timing; `timeline` is one line of YAML.
pub fn fast(timeline: &str) -> String {
    format!("{}timeline: [{timeline}]\n", FAST_STEADY)
}

/// The same scenario without a fault.
pub const FAST_STEADY: &str = "\
name: live
summary: Made by a test of the harness.
blueprint: alphapulse
server: { performance_multiplier: 1 }
load:
  - { workload: kv2.read, route: any, rate: 50/s }
  - { workload: kv2.write, route: leader, rate: 20/s }
warm_up: 1s
steady: 3s
recovery: { within: 30s, hold: 2s }
expect: [no-lost-writes]
";

/// The leader is killed and stays down until the run is stopped.
pub fn long_kill() -> String {
    fast("{ at: 0s, kill: leader, heal_after: 60s }")
}

static GROUP_FOLDER: Mutex<Option<PathBuf>> = Mutex::new(None);

/// One folder for all tests of the current group, or for all that share the machine.
pub fn group_folder() -> PathBuf {
    let create = || tempfile::Builder::new().prefix("e2e-").tempdir_in(env!("CARGO_TARGET_TMPDIR"));
    GROUP_FOLDER.lock().unwrap().get_or_insert_with(|| create().expect("a temporary folder").keep()).clone()
}

/// The files are evidence after a failure. After a success they would only use up disk space.
pub fn finish_group(failed: bool) {
    match GROUP_FOLDER.lock().unwrap().take() {
        Some(folder) if failed => eprintln!("what the runs left: {}", folder.display()),
        Some(folder) => {
            let _ = fs::remove_dir_all(folder);
        }
        None => {}
    }
}

/// The folder of one test: its scenarios, its run folders, and the output of the program.
pub fn place(name: &str) -> PathBuf {
    let directory = group_folder().join(name);
    fs::create_dir_all(&directory).unwrap();
    directory
}

pub fn vaultquake() -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_vaultquake"));
    crate::sharing::admit(&mut command).stdin(Stdio::null());
    command
}

/// Repeats `probe` until it returns a value.
pub fn wait_for<T>(what: &str, within: Duration, mut probe: impl FnMut() -> Option<T>) -> T {
    let began = Instant::now();
    loop {
        if let Some(found) = probe() {
            return found;
        }
        assert!(began.elapsed() < within, "{what}: not seen within {:.0} s", within.as_secs_f64());
        std::thread::sleep(EVERY);
    }
}

/// Processes whose command line contains `text`, with their command lines.
pub fn processes_with(text: &str) -> Vec<(u32, String)> {
    let entries = fs::read_dir("/proc").unwrap().flatten();
    let pids = entries.filter_map(|entry| entry.file_name().to_str()?.parse::<u32>().ok());
    let lines = pids.filter_map(|pid| {
        let line = fs::read(format!("/proc/{pid}/cmdline")).ok()?;
        Some((pid, String::from_utf8_lossy(&line).replace('\0', " ")))
    });
    lines.filter(|(pid, line)| *pid != std::process::id() && line.contains(text)).collect()
}

/// Running servers of this run folder.
pub fn servers_of(folder: &RunFolder) -> Vec<(u32, String)> {
    processes_with(&format!("-config={}/", folder.private().display()))
}

pub fn no_server_within(folder: &RunFolder, within: Duration) {
    let began = Instant::now();
    while !servers_of(folder).is_empty() {
        assert!(began.elapsed() < within, "still there after {within:?}: {:?}", servers_of(folder));
        std::thread::sleep(EVERY);
    }
}

pub fn signal(pid: u32, name: &str) {
    let sent = Command::new("kill").args(["-s", name, "--", &pid.to_string()]).status().unwrap();
    assert!(sent.success(), "{name} could not be sent to {pid}");
}

/// Kills the watchdog of a run, as the end of a whole CI job would.
pub fn kill_watchdog(folder: &RunFolder) {
    let watchdogs = processes_with(&format!(" watchdog {}", folder.root().canonicalize().unwrap().display()));
    assert_eq!(watchdogs.len(), 1, "{watchdogs:?}");
    signal(watchdogs[0].0, "KILL");
}

/// A running program. Dropping it kills it.
pub struct Running {
    child: Child,
    place: PathBuf,
}

/// The outcome of a program.
pub struct Ended {
    /// `None` if a signal ended it.
    pub code: Option<i32>,
    pub signal: Option<i32>,
    pub stdout: String,
    pub stderr: String,
}

impl Running {
    /// The output goes to files, so that a full pipe cannot block the program.
    pub fn start(directory: &Path, command: &mut Command) -> Self {
        let file = |name| File::create(directory.join(name)).unwrap();
        let child = command.stdout(file("stdout")).stderr(file("stderr")).spawn().unwrap();
        Self { child, place: directory.to_owned() }
    }

    /// Runs `vaultquake run` with this scenario text in `directory`.
    pub fn scenario(directory: &Path, text: &str) -> Self {
        let file = directory.join("scenario.yaml");
        fs::write(&file, text).unwrap();
        Self::start(directory, vaultquake().arg("run").arg(file).arg("--out").arg(directory.join("out")))
    }

    pub fn pid(&self) -> u32 {
        self.child.id()
    }

    pub fn stderr(&self) -> String {
        fs::read_to_string(self.place.join("stderr")).unwrap_or_default()
    }

    /// The run folder. Waits until the machine is free and the run has started.
    pub fn folder(&mut self) -> RunFolder {
        let out = self.place.join("out");
        wait_for("a run folder", MACHINE_WITHIN, || {
            let ended = self.child.try_wait().unwrap();
            let found = find_run_folders(&out).into_iter().next();
            assert!(found.is_some() || ended.is_none(), "ended without a run folder: {}", self.stderr());
            found
        })
    }

    /// Waits until the journal of the run contains a matching event.
    pub fn wait_for_event(&mut self, folder: &RunFolder, what: &str, fits: impl Fn(&Event) -> bool) {
        wait_for(what, RUN_WITHIN, || {
            let seen = events(folder).iter().any(&fits);
            let ended = self.child.try_wait().unwrap();
            assert!(seen || ended.is_none(), "ended before {what}: {}", self.stderr());
            if seen { Some(()) } else { None }
        });
    }

    pub fn wait_for_fault(&mut self, folder: &RunFolder) {
        self.wait_for_event(folder, "fault_applied", |event| matches!(event, Event::FaultApplied { .. }));
    }

    pub fn end(mut self, within: Duration) -> Ended {
        let status = wait_for("the program's end", within, || self.child.try_wait().unwrap());
        let text = |name| String::from_utf8_lossy(&fs::read(self.place.join(name)).unwrap()).into_owned();
        let stdout = text("stdout");
        let stderr = text("stderr");
        Ended { code: status.code(), signal: status.signal(), stdout, stderr }
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        if self.child.try_wait().is_ok_and(|ended| ended.is_none()) {
            let _ = self.child.kill();
            let _ = self.child.wait();
        }
    }
}

impl Ended {
    pub fn all(&self) -> String {
        format!("code {:?}, signal {:?}\n{}\n{}", self.code, self.signal, self.stderr, self.stdout)
    }

    pub fn expect_code(&self, code: i32) {
        assert_eq!(self.code, Some(code), "{}", self.all());
    }

    pub fn expect_stderr(&self, words: &[&str]) {
        for word in words {
            assert!(self.stderr.contains(word), "`{word}` is missing in: {}", self.stderr);
        }
    }
}

/// The run folders that a program made for a test, oldest first.
pub fn find_runs(directory: &Path) -> Vec<RunFolder> {
    find_run_folders(&directory.join("out"))
}

/// All events in the journal so far, without an unfinished last line.
pub fn events(folder: &RunFolder) -> Vec<Event> {
    let text = fs::read_to_string(folder.journal()).unwrap_or_default();
    let whole = text.rfind('\n').map_or("", |end| &text[..end]);
    let entries = whole.lines().map(serde_json::from_str::<vaultquake_model::Entry>);
    entries.map(|entry| entry.expect("whole lines can be read").event).collect()
}

pub fn result(folder: &RunFolder) -> RunResult {
    serde_json::from_slice(&fs::read(folder.result_json()).expect("result.json")).expect("a result")
}

/// Runs `vaultquake recheck` and returns its result.
pub fn recheck(folder: &RunFolder) -> (Ended, RunResult) {
    let directory = place(&format!("recheck-{}", folder.root().file_name().unwrap().display()));
    let ended = Running::start(&directory, vaultquake().arg("recheck").arg(folder.root())).end(RUN_WITHIN);
    let written = fs::read(folder.root().join("recheck.json")).unwrap_or_else(|_| panic!("{}", ended.all()));
    (ended, serde_json::from_slice(&written).expect("a result"))
}

/// A run that is made once, for all tests of this process that examine it.
pub struct Finished {
    pub folder: RunFolder,
    pub ended: Ended,
    /// The tokens and keys of its cluster, which can be read only while it runs.
    pub secrets: Vec<Secret>,
}

pub fn finish(mut running: Running) -> Finished {
    let folder = running.folder();
    let secrets = wait_for("the keys or the program's end", RUN_WITHIN, || match folder.secrets().unwrap() {
        Some(keys) => Some(keys.secrets),
        None => running.child.try_wait().unwrap().map(|_| Vec::new()),
    });
    Finished { ended: running.end(RUN_WITHIN), folder, secrets }
}
