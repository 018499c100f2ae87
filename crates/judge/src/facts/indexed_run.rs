//! A run folder of any length, as far as it has to be in memory.

use super::logged_errors::{CATALOGUE_CONFLICT, NOT_SERVING};
use super::polls::{HealthChecks, ShortJournal};
use super::stalls::Stalls;
use super::{Facts, Leadership, faults, roles};
use crate::history::{Context, History, Sizes};
use std::sync::Arc;
use vaultquake_model::record::{RunSource, SavedRun};
use vaultquake_model::{Event, LEADERSHIP_MESSAGES};

/// What the facts are made of, besides the description, the journal and the logs.
pub(super) struct Index {
    pub history: History,
    pub health: HealthChecks,
    pub stalls: Stalls,
}

fn with_context<T>(
    run: &SavedRun,
    health: &HealthChecks,
    sizes: Sizes,
    read: impl FnOnce(&Context) -> T,
) -> T {
    let leadership = Leadership::of_roles(&roles::tracks(run, &faults::faults(run), health));
    let is_audited = run.journal.iter().any(|entry| matches!(entry.event, Event::AuditRead(_)));
    read(&Context { info: &run.info, terms: &leadership.terms, is_audited, sizes })
}

impl Index {
    pub fn from_run(run: &SavedRun, sizes: Sizes) -> Arc<Self> {
        let health = HealthChecks::from_journal(&run.journal);
        let history =
            with_context(run, &health, sizes, |context| History::from_operations(&run.history, context));
        Arc::new(Self { history, health, stalls: Stalls::from_journal(&run.journal) })
    }
}

pub struct IndexedRun {
    /// Without the history and the health checks, and of the logs only the lines about leadership and its
    /// failures.
    pub run: SavedRun,
    index: Arc<Index>,
}

impl IndexedRun {
    /// `progress` gets the share of the history that has been read.
    pub fn read(source: RunSource, sizes: Sizes, progress: &(dyn Fn(f64) + Sync)) -> Self {
        let mut journal = ShortJournal::default();
        let (damage, logs) = rayon::join(
            || source.journal(|entry| journal.push(entry)),
            || source.log_lines(&[&LEADERSHIP_MESSAGES[..], &NOT_SERVING, &[CATALOGUE_CONFLICT]].concat()),
        );
        let scratch = source.scratch(sizes.memory_bytes);
        let file = source.history;
        let mut run =
            SavedRun { info: source.info, journal: journal.entries, history: Vec::new(), damage, logs };
        let (history, damage) = with_context(&run, &journal.health, sizes, |context| {
            History::read(file, scratch, context, progress)
        });
        run.damage.extend(damage);
        Self { run, index: Arc::new(Index { history, health: journal.health, stalls: journal.stalls }) }
    }

    pub(crate) fn facts(&self) -> Facts<'_> {
        Facts::new(&self.run, self.index.clone())
    }
}
