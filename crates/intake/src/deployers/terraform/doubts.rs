//! Turns the facts that rest on a doubtful value into guesses.

use crate::deployed::Deployed;
use crate::lists::push_new;
use crate::terraform::{Doubt, SHOW_COMMAND};
use crate::{Fact, Place, UnreadFile};

const UNDECIDED: &str = "your files do not decide what becomes of that text";

pub fn doubted<T>(fact: Fact<T>, doubt: &Doubt) -> Fact<T> {
    doubt.iter().fold(fact, |fact, reason| fact.doubted(reason))
}

pub fn doubt<T>(fact: &mut Fact<T>, reason: &str) {
    *fact = std::mem::take(fact).doubted(reason);
}

pub fn doubt_all(deployed: &mut Deployed, reason: &str) {
    let facts = &mut deployed.facts;
    doubt(&mut facts.nodes, reason);
    doubt(&mut facts.zones, reason);
    doubt(&mut facts.route, reason);
    doubt(&mut facts.version, reason);
    doubt(&mut facts.storage, reason);
    doubt(&mut facts.seal, reason);
    doubt(&mut facts.unseal, reason);
    doubt(&mut facts.audit, reason);
    for text in deployed.configurations.iter_mut().flatten() {
        text.is_uncertain = true;
    }
    let notes = &mut deployed.operations.notes;
    doubt(&mut notes.unsealer, reason);
    for destination in &mut notes.destinations {
        destination.doubt.get_or_insert(UNDECIDED);
    }
    if deployed.operations.audit_devices.is_some() {
        notes.audit_doubt.get_or_insert(UNDECIDED);
    }
    doubt_backup(deployed, reason);
}

pub fn doubt_backup(deployed: &mut Deployed, reason: &str) {
    doubt(&mut deployed.facts.backup, reason);
    for job in &mut deployed.operations.notes.backups {
        job.doubt.get_or_insert(UNDECIDED);
    }
}

/// `what` is a noun phrase.
pub fn leave_unread(deployed: &mut Deployed, place: &Place, what: &str) {
    let why = format!("{what} in line {} cannot be evaluated from your files; {SHOW_COMMAND}", place.line);
    push_new(&mut deployed.unread, UnreadFile { path: place.file.clone(), why });
}
