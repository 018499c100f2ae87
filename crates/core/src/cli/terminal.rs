//! The standard streams, with progress bars if standard error is a terminal.

use super::signals;
use crate::exit::Exit;
use crate::frontend::{Frontend, Output, PhaseBar, errln};
use indicatif::{MultiProgress, ProgressBar, ProgressStyle};
use std::io::{self, IsTerminal, Write};
use std::sync::{Mutex, OnceLock};
use std::time::Duration;

pub struct Terminal {
    bars: Option<MultiProgress>,
    /// Without progress bars, this lock keeps the lines of a block together.
    block: Mutex<()>,
    output: Output,
}

impl Terminal {
    pub fn detect(output: Output) -> Self {
        Self { bars: io::stderr().is_terminal().then(MultiProgress::new), block: Mutex::new(()), output }
    }
}

/// The first error in writing to standard output.
static LOST_OUTPUT: OnceLock<io::Error> = OnceLock::new();

/// Notes the result of a write to standard output. A command goes on after an error, because a run must still
/// clean up. A closed pipe is no error: in `vaultquake … | head`, the reader has all that it wants.
pub fn note_written(result: io::Result<()>) {
    if let Err(error) = result
        && error.kind() != io::ErrorKind::BrokenPipe
    {
        let _ = LOST_OUTPUT.set(error);
    }
}

/// The exit code of a command that has ended with `exit`. Whoever reads an incomplete output must not take it
/// for a result.
pub fn exit_unless_output_was_lost(exit: Exit) -> Exit {
    note_written(io::stdout().flush());
    let Some(error) = LOST_OUTPUT.get() else { return exit };
    errln!(
        "vaultquake: cannot write to standard output: {error}; the output is incomplete, so do not use it"
    );
    Exit::worst([exit, Exit::Trouble])
}

impl Frontend for Terminal {
    fn stdout(&self, text: &str) {
        note_written(io::stdout().write_all(text.as_bytes()));
    }

    fn stderr(&self, line: &str) {
        // There is no other place to which this error could be reported.
        let _ = io::stderr().write_all(format!("{line}\n").as_bytes());
    }

    fn block(&self, print: Box<dyn FnOnce() + '_>) {
        match &self.bars {
            Some(bars) => bars.suspend(print),
            None => {
                let _whole = self.block.lock().unwrap();
                print();
            }
        }
    }

    fn progress_bar(&self, prefix: String) -> Option<Box<dyn PhaseBar>> {
        let bars = self.bars.clone()?;
        let bar = bars.add(ProgressBar::new_spinner());
        bar.set_prefix(prefix);
        bar.enable_steady_tick(Duration::from_millis(200));
        Some(Box::new(Bar { bar, bars }))
    }

    fn wants_colour(&self) -> bool {
        io::stdout().is_terminal()
            && std::env::var_os("NO_COLOR").is_none_or(|value| value.is_empty())
            && std::env::var("TERM").map_or(true, |term| term != "dumb")
    }

    fn output(&self) -> Output {
        self.output
    }

    fn on_signal(&self, handler: Box<dyn Fn(&str) + Send>) -> io::Result<()> {
        signals::listen(handler)
    }
}

struct Bar {
    bar: ProgressBar,
    bars: MultiProgress,
}

impl PhaseBar for Bar {
    fn begin(&self, phase: &'static str, estimate: Option<Duration>) {
        self.bar.reset();
        let template = match estimate {
            Some(estimate) => format!(
                "{{prefix}}{{msg:10}} {{wide_bar}} {{elapsed}} of about {:.0} s",
                estimate.as_secs_f64()
            ),
            None => "{prefix}{msg:10} {spinner} {elapsed}".to_owned(),
        };
        if let Ok(style) = ProgressStyle::with_template(&template) {
            self.bar.set_style(style);
        }
        self.bar.set_length(estimate.unwrap_or_default().as_millis() as u64);
        self.bar.set_message(phase);
    }

    fn show_status(&self, text: String, done: Duration, planned: Duration) {
        if let Ok(style) = ProgressStyle::with_template("{prefix}{bar:12} {wide_msg}") {
            self.bar.set_style(style);
        }
        self.bar.set_length(planned.as_secs());
        self.bar.set_position(done.as_secs());
        self.bar.set_message(text);
    }
}

impl Drop for Bar {
    fn drop(&mut self) {
        self.bar.finish_and_clear();
        self.bars.remove(&self.bar);
    }
}
