//! What commands need from the program around them: output, progress bars and signals. A process has one set
//! of standard streams, so it has one frontend. Until one is installed, output is discarded.

use std::io;
use std::sync::OnceLock;
use std::time::Duration;

pub trait Frontend: Send + Sync {
    /// Writes results. `text` brings its own line ends.
    fn stdout(&self, text: &str);

    /// Writes a line of diagnostics.
    fn stderr(&self, line: &str);

    /// Calls `print` so that no progress bar and no other block comes between its lines.
    fn block(&self, print: Box<dyn FnOnce() + '_>);

    /// A bar that is shown until it is dropped; `None` if there is no terminal.
    fn progress_bar(&self, prefix: String) -> Option<Box<dyn PhaseBar>>;

    fn wants_colour(&self) -> bool;

    fn output(&self) -> Output;

    /// Calls `handler` with the name of each signal that asks the program to end.
    fn on_signal(&self, handler: Box<dyn Fn(&str) + Send>) -> io::Result<()>;
}

/// What the user has asked of the output.
#[derive(Clone, Copy, Default)]
pub struct Output {
    /// Standard output has only results, each as one line of JSON. Text goes to standard error.
    pub is_json: bool,
    pub shows_all_rows: bool,
}

pub trait PhaseBar: Send {
    fn begin(&self, phase: &'static str, estimate: Option<Duration>);

    /// Shows this text instead of the phase, with the share of the whole run that is done.
    fn show_status(&self, text: String, done: Duration, planned: Duration);
}

static FRONTEND: OnceLock<Box<dyn Frontend>> = OnceLock::new();

/// Only the first call has an effect.
pub fn install(frontend: Box<dyn Frontend>) {
    let _ = FRONTEND.set(frontend);
}

pub fn installed() -> Option<&'static dyn Frontend> {
    FRONTEND.get().map(AsRef::as_ref)
}

pub fn wants_colour() -> bool {
    installed().is_some_and(Frontend::wants_colour)
}

pub fn output() -> Output {
    installed().map(Frontend::output).unwrap_or_default()
}

/// Prints the result of a command if the user has asked for JSON.
pub fn print_json(result: &impl serde::Serialize) {
    if let Some(frontend) = installed().filter(|it| it.output().is_json) {
        frontend.stdout(&(serde_json::to_string(result).expect("results serialise") + "\n"));
    }
}

pub fn print_text(line: &str) {
    match installed() {
        Some(frontend) if frontend.output().is_json => frontend.stderr(line),
        Some(frontend) => frontend.stdout(&format!("{line}\n")),
        None => {}
    }
}

/// Prints the verdict of a run.
pub fn print_run(result: &vaultquake_model::RunResult) {
    let render =
        if output().shows_all_rows { vaultquake_report::terminal } else { vaultquake_report::terminal_brief };
    print_text(&render(result, wants_colour()));
    print_json(result);
}

/// Prints a line of text for people.
#[macro_export]
macro_rules! outln {
    ($($text:tt)*) => {
        $crate::frontend::print_text(&format!($($text)*))
    };
}

/// Prints a line to standard error.
#[macro_export]
macro_rules! errln {
    ($($text:tt)*) => {
        if let Some(frontend) = $crate::frontend::installed() {
            frontend.stderr(&format!($($text)*));
        }
    };
}

pub use {errln, outln};
