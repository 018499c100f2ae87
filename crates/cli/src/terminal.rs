//! The standard streams, with progress bars if standard error is a terminal.

use super::signals;
use indicatif::{MultiProgress, ProgressBar, ProgressStyle};
use std::io::{self, IsTerminal, Write};
use std::sync::Mutex;
use std::time::Duration;
use vaultquake_driver::frontend::{Frontend, Output, PhaseBar};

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

/// `vaultquake … | head` must neither panic nor end a run, and a closed stream leaves no place to report the
/// error.
fn write(mut stream: impl Write, text: &str) {
    let _ = stream.write_all(text.as_bytes());
}

impl Frontend for Terminal {
    fn stdout(&self, text: &str) {
        write(io::stdout().lock(), text);
    }

    fn stderr(&self, line: &str) {
        write(io::stderr().lock(), &format!("{line}\n"));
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

#[cfg(test)]
mod tests {
    #[test]
    fn a_closed_pipe_causes_no_panic() {
        let (reader, writer) = std::io::pipe().unwrap();
        drop(reader);
        super::write(writer, "nobody reads this");
    }
}
