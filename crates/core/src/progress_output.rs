//! Progress output while a command runs: lines with the elapsed time, and a progress bar for each run.

use crate::error::CommandError;
use crate::frontend::{self, Frontend, PhaseBar, errln};
use crate::long_run_status::{describe, in_seconds, next_line_at};
use std::path::PathBuf;
use std::sync::mpsc::{self, RecvTimeoutError};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};
use vaultquake_cluster::machine::lock::{self, MachineLock};
use vaultquake_model::Phase;
use vaultquake_run::runner::{Progress, RunStatus};

const SLOW_AFTER: Duration = Duration::from_secs(5);

/// Shared by everything that a command prints while it runs.
pub struct Console {
    began: Instant,
    is_silent: bool,
}

/// The line for the time in which the files of a deployment are read.
pub fn reading(paths: &[PathBuf]) -> String {
    let paths: Vec<_> = paths.iter().map(|path| path.display().to_string()).collect();
    format!("still reading {}", paths.join(", "))
}

impl Console {
    pub fn new() -> Arc<Self> {
        Arc::new(Self { began: Instant::now(), is_silent: false })
    }

    /// For runs that are steps of a command with output of its own.
    pub fn silent() -> Arc<Self> {
        Arc::new(Self { began: Instant::now(), is_silent: true })
    }

    fn frontend(&self) -> Option<&'static dyn Frontend> {
        if self.is_silent { None } else { frontend::installed() }
    }

    /// Prints a permanent line, above any progress bars.
    pub fn line(&self, text: &str) {
        self.block(|| errln!("{:7.2}s  {text}", self.began.elapsed().as_secs_f64()));
    }

    /// Does the work, and prints the line once if it takes long.
    pub fn line_if_slow<T>(&self, text: &str, work: impl FnOnce() -> T) -> T {
        let (working, ended) = mpsc::channel::<()>();
        std::thread::scope(|scope| {
            scope.spawn(move || {
                if ended.recv_timeout(SLOW_AFTER) == Err(RecvTimeoutError::Timeout) {
                    self.line(text);
                }
            });
            let _working = working;
            work()
        })
    }

    /// Prints a block without a progress bar or lines of other runs in between.
    pub fn block(&self, print: impl FnOnce()) {
        if let Some(frontend) = self.frontend() {
            frontend.block(Box::new(print));
        }
    }

    /// Waits until no other command uses this machine, and says for whom. The runs of one command share the
    /// lock.
    pub fn lock_machine(&self) -> Result<MachineLock, CommandError> {
        lock::exclusive(&mut |holder| self.line(&format!("another run is using this machine: {holder}")))
            .map_err(CommandError::setup)
    }

    /// The output of one run, with its own progress bar. If several runs are active, `name` precedes its
    /// lines.
    pub fn part(self: &Arc<Self>, name: Option<String>) -> TaskConsole {
        let prefix = name.as_ref().map(|name| format!("{name}  ")).unwrap_or_default();
        let bar = Mutex::new(self.frontend().and_then(|frontend| frontend.progress_bar(prefix)));
        TaskConsole {
            terminal: self.clone(),
            name,
            bar,
            phase: Mutex::new(Phase::Setup),
            status_shown: Mutex::default(),
            hides_routine: false,
        }
    }
}

/// The output of one run or of another long task. Dropping it removes its progress bar.
pub struct TaskConsole {
    terminal: Arc<Console>,
    name: Option<String>,
    bar: Mutex<Option<Box<dyn PhaseBar>>>,
    phase: Mutex<Phase>,
    /// The time of the last permanent line about a long run.
    status_shown: Mutex<Duration>,
    hides_routine: bool,
}

/// The first election takes up to ten seconds.
const ROUTINE_STEP_MAX: Duration = Duration::from_secs(15);

impl TaskConsole {
    /// Leaves the quick steps of the setup to `-v`, and the phases to the progress bar if there is one.
    pub fn hiding_routine(self, hides: bool) -> Self {
        Self { hides_routine: hides && !tracing::enabled!(tracing::Level::INFO), ..self }
    }

    pub fn line(&self, text: &str) {
        match &self.name {
            Some(name) => self.terminal.line(&format!("{name}: {text}")),
            None => self.terminal.line(text),
        }
    }

    /// Removes the progress bar and prints the last lines.
    pub fn last(&self, print: impl FnOnce()) {
        self.finish();
        self.terminal.block(print);
    }

    pub fn finish(&self) {
        self.bar.lock().unwrap().take();
    }
}

impl vaultquake_cluster::bootstrap::Progress for TaskConsole {
    fn step(&self, step: &str, took: Duration) {
        let phase = *self.phase.lock().unwrap();
        // A step that took no time is a remark.
        if !(self.hides_routine && phase == Phase::Setup && !took.is_zero() && took < ROUTINE_STEP_MAX) {
            self.line(&format!("{}: {step} ({:.1} s)", phase.name(), took.as_secs_f64()));
        }
    }
}

impl Progress for TaskConsole {
    fn phase(&self, phase: Phase, about: Option<Duration>) {
        tracing::info!("beginning the phase {}", phase.name());
        *self.phase.lock().unwrap() = phase;
        if let Some(bar) = self.bar.lock().unwrap().as_ref() {
            bar.begin(phase.name(), about);
            if self.hides_routine {
                return;
            }
        }
        match about {
            Some(about) if about.as_secs() >= 600 => {
                self.line(&format!("phase {}, about {}", phase.name(), in_seconds(about)));
            }
            Some(about) if !about.is_zero() => {
                self.line(&format!("phase {}, about {:.0} s", phase.name(), about.as_secs_f64()));
            }
            _ => self.line(&format!("phase {}", phase.name())),
        }
    }

    fn note(&self, text: &str) {
        self.line(text);
    }

    fn status(&self, status: &RunStatus) {
        let mut shown = self.status_shown.lock().unwrap();
        if status.elapsed >= next_line_at(*shown, status.planned) {
            *shown = status.elapsed;
            self.line(&describe(status));
        }
        if let Some(bar) = self.bar.lock().unwrap().as_ref() {
            bar.show_status(describe(status), status.elapsed, status.planned);
        }
    }
}
