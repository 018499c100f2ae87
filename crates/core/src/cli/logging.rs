//! `-v` and `-vv`: writes the `tracing` events of our own crates to standard error.

use crate::frontend;
use std::io::{self, Write};
use tracing::Level;
use tracing_subscriber::filter::Targets;
use tracing_subscriber::fmt;
use tracing_subscriber::prelude::*;

pub fn init(verbosity: u8) {
    let level = match verbosity {
        0 => return,
        1 => Level::INFO,
        _ => Level::DEBUG,
    };
    // Other crates may log headers and bodies, which contain secrets.
    let own_crates = Targets::new().with_target("vaultquake", level);
    let lines =
        fmt::layer().with_timer(fmt::time::uptime()).with_target(false).with_writer(|| AboveProgressBars);
    // A program that embeds this library may have a subscriber already.
    let _ = tracing_subscriber::registry().with(lines).with(own_crates).try_init();
}

/// The subscriber writes each event with a single call.
struct AboveProgressBars;

impl Write for AboveProgressBars {
    fn write(&mut self, line: &[u8]) -> io::Result<usize> {
        if let Some(frontend) = frontend::installed() {
            frontend.block(Box::new(|| frontend.stderr(String::from_utf8_lossy(line).trim_end())));
        }
        Ok(line.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
