//! Shows how far a long step is.

use std::cell::Cell;
use std::time::{Duration, Instant};
use vaultquake_cluster::bootstrap::Progress;

const SHOWN_EVERY: Duration = Duration::from_secs(10);

/// Shows the step once more when it is dropped.
pub struct Counter<'p> {
    step: String,
    total: usize,
    done: Cell<usize>,
    began: Instant,
    shown: Cell<Instant>,
    progress: &'p dyn Progress,
}

impl<'p> Counter<'p> {
    pub fn new(step: impl Into<String>, total: usize, progress: &'p dyn Progress) -> Self {
        let began = Instant::now();
        Self { step: step.into(), total, done: Cell::new(0), began, shown: Cell::new(began), progress }
    }

    pub fn add(&self, more: usize) {
        self.set(self.done.get() + more);
    }

    pub fn set(&self, done: usize) {
        self.done.set(done);
        if self.shown.get().elapsed() >= SHOWN_EVERY {
            self.shown.set(Instant::now());
            self.progress.step(&format!("{}: {done} of {}", self.step, self.total), self.began.elapsed());
        }
    }
}

impl Drop for Counter<'_> {
    fn drop(&mut self) {
        if self.total > 0 {
            self.progress.step(&format!("{}: {}", self.step, self.total), self.began.elapsed());
        }
    }
}
