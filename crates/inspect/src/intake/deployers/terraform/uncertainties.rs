//! Turns the facts that rest on a doubtful value into guesses.

use crate::intake::deployed::Deployed;
use crate::intake::lists::push_new;
use crate::intake::terraform::{SHOW_COMMAND, Uncertainty};
use crate::intake::{Fact, SourceLocation, UnreadFile};

const UNDECIDED: &str = "your files do not decide what becomes of that text";

pub fn made_uncertain<T>(fact: Fact<T>, uncertainty: &Uncertainty) -> Fact<T> {
    uncertainty.iter().fold(fact, |fact, reason| fact.made_uncertain(reason))
}

pub fn mark_uncertain<T>(fact: &mut Fact<T>, reason: &str) {
    *fact = std::mem::take(fact).made_uncertain(reason);
}

pub fn mark_all_uncertain(deployed: &mut Deployed, reason: &str) {
    let facts = &mut deployed.facts;
    mark_uncertain(&mut facts.nodes, reason);
    mark_uncertain(&mut facts.zones, reason);
    mark_uncertain(&mut facts.route, reason);
    mark_uncertain(&mut facts.version, reason);
    mark_uncertain(&mut facts.storage, reason);
    mark_uncertain(&mut facts.seal, reason);
    mark_uncertain(&mut facts.unseal, reason);
    mark_uncertain(&mut facts.audit, reason);
    for text in deployed.configurations.iter_mut().flatten() {
        text.is_uncertain = true;
    }
    let notes = &mut deployed.operations.notes;
    mark_uncertain(&mut notes.unsealer, reason);
    for destination in &mut notes.destinations {
        destination.uncertainty.get_or_insert(UNDECIDED);
    }
    if deployed.operations.audit_devices.is_some() {
        notes.audit_uncertainty.get_or_insert(UNDECIDED);
    }
    mark_backup_uncertain(deployed, reason);
}

pub fn mark_backup_uncertain(deployed: &mut Deployed, reason: &str) {
    mark_uncertain(&mut deployed.facts.backup, reason);
    for job in &mut deployed.operations.notes.backups {
        job.uncertainty.get_or_insert(UNDECIDED);
    }
}

/// `what` is a noun phrase.
pub fn leave_unread(deployed: &mut Deployed, location: &SourceLocation, what: &str) {
    let reason =
        format!("{what} in line {} cannot be evaluated from your files; {SHOW_COMMAND}", location.line);
    push_new(&mut deployed.unread, UnreadFile { path: location.file.clone(), reason });
}
