//! The program in a runner container.

use super::messages::{Job, Update, receive, send};
use crate::engine::{RunnerContext, connect_to_command, made_file};
use std::fs;
use std::io::BufReader;
use std::os::unix::net::UnixStream;
use std::sync::{Arc, Mutex};
use std::time::Duration;
use vaultquake_cluster::machine::folder_archive::pack;
use vaultquake_core::exit::Exit;
use vaultquake_core::frontend::errln;
use vaultquake_core::run_end::End;
use vaultquake_core::runtime::{PendingRun, runtime};
use vaultquake_model::Phase;
use vaultquake_model::error::Result;
use vaultquake_model::record::RunFolder;
use vaultquake_run::runner::{Progress, RunStatus, Stop};

pub fn serve() -> Exit {
    let Err(error) = run_job();
    errln!("{error}");
    Exit::Trouble
}

/// The process ends when the command outside has the folder, or is gone.
fn run_job() -> Result<std::convert::Infallible> {
    RunnerContext::current().ok_or("this command is started by Vaultquake, not by people")?;
    // Dropping it would wait for standard input.
    let runtime = std::mem::ManuallyDrop::new(runtime()?);
    let control = runtime.block_on(connect_to_command())?;
    let mut input = BufReader::new(control.try_clone()?);
    let job: Job = receive(&mut input).ok_or("it got no job")?;
    let stop = Stop::default();
    let updates = Arc::new(Updates(Mutex::new(control)));
    let listeners_stop = stop.clone();
    let listener = std::thread::spawn(move || {
        while let Some(reason) = receive(&mut input) {
            listeners_stop.ask(reason);
        }
        std::process::exit(0)
    });
    let folder = RunFolder::make(RunnerContext::VOLUME)?;
    let ended = PendingRun::new(job.into_request(), &folder, updates.clone(), &stop).run_here();
    // The command outside has its own.
    for file in [folder.lock(), made_file(&folder.private())] {
        let _ = fs::remove_file(file);
    }
    updates.send(Update::End(End::of(ended, &stop)));
    pack(folder.root(), &*updates.0.lock().unwrap())?;
    listener.join().map_err(|_| "it cannot listen to the command".into())
}

struct Updates(Mutex<UnixStream>);

impl Updates {
    /// The listener notices a lost connection.
    fn send(&self, update: Update) {
        let _ = send(&*self.0.lock().unwrap(), &update);
    }
}

impl vaultquake_cluster::bootstrap::Progress for Updates {
    fn step(&self, step: &str, took: Duration) {
        self.send(Update::Step(step.to_owned(), took));
    }
}

impl Progress for Updates {
    fn phase(&self, phase: Phase, about: Option<Duration>) {
        self.send(Update::Phase(phase, about));
    }

    fn note(&self, text: &str) {
        self.send(Update::Note(text.to_owned()));
    }

    fn status(&self, status: &RunStatus) {
        self.send(Update::Status(*status));
    }
}
