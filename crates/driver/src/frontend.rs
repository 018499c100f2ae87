//! What the driver needs from the program around it: output, progress bars and signals. A process has one set of standard
//! streams, so it has one frontend. Until one is installed, output is discarded.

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

    /// Calls `handler` with the name of each signal that asks the program to end.
    fn on_signal(&self, handler: Box<dyn Fn(&str) + Send>) -> io::Result<()>;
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

/// Prints a line to standard output.
#[macro_export]
macro_rules! outln {
    ($($text:tt)*) => {
        if let Some(frontend) = $crate::frontend::installed() {
            frontend.stdout(&(format!($($text)*) + "\n"));
        }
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
