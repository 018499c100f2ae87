//! The checkers of the fault `corrupt`. Each judges every damaged file by itself, and passes only if it has
//! decided all.

pub mod contained;
pub mod not_served;
pub mod noticed;
pub mod repaired;
#[cfg(test)]
mod tests;

use super::{Checked, line, sentences, violation};
use crate::facts::{Facts, FaultFact};
use vaultquake_model::{
    Corruption, Damage, DamageEvent, DamageProbe, DamageRecord, Entry, Event, NodeId, StoreFile, Symptom,
    Verdict, ViolationCode as Code,
};

pub(super) fn records<'f>(facts: &'f Facts) -> impl Iterator<Item = (&'f Entry, &'f DamageRecord)> {
    facts.run.journal.iter().filter_map(|entry| match &entry.event {
        Event::Damage(record) => Some((entry, &**record)),
        _ => None,
    })
}

/// The fault whose damage is in the node's store. It counts from the request, because a crash at the next
/// start has the time of the last line that the server logged before.
pub(super) fn damaged_by(facts: &Facts, node: &NodeId, t_ms: f64) -> Option<String> {
    let found = damaged_files(facts).into_iter().find(|file| {
        let is_wiped = file
            .records
            .iter()
            .any(|(entry, it)| it.event == DamageEvent::Wiped && it.node == *node && entry.t_ms < t_ms);
        // A flipped bit is inside a ciphertext, so it explains only an exit that names it.
        let is_fatal = file.has_exited() || file.corruption.is_some_and(|it| it.damage == Damage::Truncate);
        is_fatal && file.is_store() && file.node == node && file.fault.requested_ms <= t_ms && !is_wiped
    });
    found.map(|file| format!("{} ({})", file.fault.id, file.damage()))
}

/// One injection, with all that was seen afterwards.
struct DamagedFile<'f> {
    fault: &'f FaultFact,
    node: &'f NodeId,
    /// `None` if its whole disk returns errors.
    corruption: Option<Corruption>,
    /// The first is the injection.
    records: Vec<(&'f Entry, &'f DamageRecord)>,
}

fn damaged_files<'f>(facts: &'f Facts) -> Vec<DamagedFile<'f>> {
    with_failed_disks(facts).into_iter().filter(|file| file.corruption.is_some()).collect()
}

fn with_failed_disks<'f>(facts: &'f Facts) -> Vec<DamagedFile<'f>> {
    let mut files: Vec<DamagedFile> = Vec::new();
    for (entry, record) in records(facts) {
        let corruption = match record.event {
            DamageEvent::Injected { corruption, .. } => Some(corruption),
            _ => None,
        };
        if (corruption.is_some() || record.event == DamageEvent::DiskFailed)
            && let Some(fault) = facts.faults.iter().find(|fault| fault.id == record.fault)
        {
            files.push(DamagedFile { fault, node: &record.node, corruption, records: Vec::new() });
        }
        // Corruption can spread to other nodes, and one fault can hit several disks.
        let is_about = |file: &DamagedFile| file.corruption.is_some() || *file.node == record.node;
        if let Some(file) = files.iter_mut().rfind(|file| file.fault.id == record.fault && is_about(file)) {
            file.records.push((entry, record));
        }
    }
    files
}

impl DamagedFile<'_> {
    fn is_store(&self) -> bool {
        self.corruption.is_none_or(|it| it.file != StoreFile::Snapshot)
    }

    fn damage(&self) -> String {
        self.corruption.map_or("the failing disk".to_owned(), |it| it.to_string())
    }

    fn events(&self) -> impl Iterator<Item = &DamageEvent> {
        self.records.iter().map(|(_, record)| &record.event)
    }

    fn symptoms(&self) -> Option<(&Entry, &[Symptom])> {
        self.records.iter().find_map(|(entry, record)| match &record.event {
            DamageEvent::Monitored { symptoms } => Some((*entry, &symptoms[..])),
            _ => None,
        })
    }

    fn has_exited(&self) -> bool {
        self.symptoms()
            .is_some_and(|(_, symptoms)| symptoms.iter().any(|it| matches!(it, Symptom::Exited(_))))
    }

    /// The outcome of a probe that has no result.
    fn skipped(&self, wanted: DamageProbe, what: &str) -> DamageOutcome<'static> {
        let reason = self.events().find_map(|event| match event {
            DamageEvent::Skipped { probe, reason } if *probe == wanted => Some(reason.as_str()),
            _ => None,
        });
        DamageOutcome::Undecided(format!("{what}: {}", reason.unwrap_or("the fault did not get that far")))
    }
}

enum DamageOutcome<'f> {
    Held(String),
    Undecided(String),
    Violated(Code, String, &'f Entry),
}

fn check_each(
    files: Vec<DamagedFile>,
    judge: impl for<'f> Fn(&'f DamagedFile) -> Vec<DamageOutcome<'f>>,
) -> Checked {
    /// A long run has hundreds of faults.
    const NOTES_MAX: usize = 8;
    let mut notes = Vec::new();
    let mut uncertainties = Vec::new();
    let mut violations = Vec::new();
    for file in files {
        let about = |text| format!("{} of {} ({}): {text}", file.damage(), file.node, file.fault.id);
        for outcome in judge(&file) {
            match outcome {
                DamageOutcome::Held(text) => notes.push(about(text)),
                DamageOutcome::Undecided(text) => uncertainties.push(about(text)),
                DamageOutcome::Violated(code, text, entry) => {
                    violations.push(violation(code, about(text), vec![line(file.records[0].0), line(entry)]))
                }
            }
        }
    }
    let checked = (notes.len() + violations.len()) as u64;
    if checked == 0 && uncertainties.is_empty() {
        uncertainties.push("no file was damaged".to_owned());
    }
    let coverage = if uncertainties.is_empty() { Verdict::Pass } else { Verdict::Inconclusive };
    let more = super::not_listed("notes", (uncertainties.len() + notes.len()).saturating_sub(NOTES_MAX));
    Checked {
        checked,
        coverage,
        note: sentences(uncertainties.into_iter().chain(notes).take(NOTES_MAX).chain(more)),
        violations,
    }
}
