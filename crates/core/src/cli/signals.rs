//! Listens for Ctrl-C, SIGTERM and SIGHUP, in a thread of its own.

use std::io;
use tokio::signal::unix::{SignalKind, signal};

pub fn listen(handler: Box<dyn Fn(&str) + Send>) -> io::Result<()> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_io().build()?;
    // Registered before this function returns, so that no later signal can end the program without a message.
    let entered = runtime.enter();
    let mut interrupt = signal(SignalKind::interrupt())?;
    let mut terminate = signal(SignalKind::terminate())?;
    let mut hang_up = signal(SignalKind::hangup())?;
    drop(entered);
    let forward = async move {
        loop {
            let name = tokio::select! {
                _ = interrupt.recv() => "SIGINT",
                _ = terminate.recv() => "SIGTERM",
                _ = hang_up.recv() => "SIGHUP",
            };
            handler(name);
        }
    };
    std::thread::Builder::new().name("signals".into()).spawn(move || runtime.block_on(forward)).map(drop)
}
