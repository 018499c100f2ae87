//! Shows each step of the setup, and records it in the journal.

use std::time::Duration;
use vaultquake_cluster::bootstrap::Progress;
use vaultquake_model::Event;
use vaultquake_model::record::Journal;

pub(crate) struct JournalledSteps<'a> {
    pub journal: &'a Journal,
    pub progress: &'a dyn Progress,
}

impl Progress for JournalledSteps<'_> {
    fn started_quickly(&self) {
        self.journal.write(Event::StartedQuickly);
    }

    fn step(&self, step: &str, took: Duration) {
        self.journal.write(Event::SetUp { step: step.to_owned(), took_ms: took.as_secs_f64() * 1e3 });
        self.progress.step(step, took);
    }
}
