//! Handles Ctrl-C, SIGTERM and SIGHUP. The first signal asks every run to heal, collect and report; the
//! second one ends the program at once. If no run is active, the first signal ends it too. The servers die
//! with the harness in any case.

use crate::error::CommandError;
use crate::exit::Exit;
use crate::frontend::{self, errln};
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use vaultquake_run::runner::{Stop, StopReason};

/// Listens until the program ends, also while the command waits for the machine and while reports are
/// written.
pub struct Interrupts {
    state: Mutex<SignalState>,
}

#[derive(Default)]
struct SignalState {
    /// The stop flags of the active runs, or of the cluster that is up.
    stops: BTreeMap<u64, Stop>,
    /// Counts all registrations, to tell them apart.
    registrations: u64,
    caught: bool,
}

/// While this exists, a signal stops the registered run or cluster in an orderly way.
pub struct Registration<'s> {
    interrupts: &'s Interrupts,
    number: u64,
}

impl Drop for Registration<'_> {
    fn drop(&mut self) {
        self.interrupts.state.lock().unwrap().stops.remove(&self.number);
    }
}

impl Interrupts {
    pub fn listen() -> Result<Arc<Self>, CommandError> {
        let interrupts = Arc::new(Self { state: Mutex::default() });
        if let Some(frontend) = frontend::installed() {
            let interrupts = interrupts.clone();
            frontend
                .on_signal(Box::new(move |name| interrupts.handle(name)))
                .map_err(|error| CommandError::setup(format!("cannot listen for signals: {error}")))?;
        }
        Ok(interrupts)
    }

    fn handle(&self, name: &str) {
        let mut state = self.state.lock().unwrap();
        let what = match state.stops.len() {
            0 => "no run is active; stopping",
            _ if state.caught => "stopping immediately; `vaultquake clean` removes what is left",
            _ => {
                errln!("vaultquake: {name}: stopping and cleaning up; repeat the signal to stop immediately");
                state.stops.values().for_each(|stop| stop.ask(StopReason::Interrupted(name.to_owned())));
                state.caught = true;
                return;
            }
        };
        errln!("vaultquake: {name}: {what}");
        std::process::exit(i32::from(Exit::Interrupted.code()));
    }

    /// Registers `stop`, so that a signal triggers it until the return value is dropped. `None` after a
    /// signal, because nothing new may start then.
    pub fn register(&self, stop: &Stop) -> Option<Registration<'_>> {
        let mut state = self.state.lock().unwrap();
        if state.caught {
            return None;
        }
        state.registrations += 1;
        let number = state.registrations;
        state.stops.insert(number, stop.clone());
        Some(Registration { interrupts: self, number })
    }

    /// Whether a signal arrived, even if the run had already been stopped for another reason.
    pub fn caught(&self) -> bool {
        self.state.lock().unwrap().caught
    }
}
