//! What could be read before a restart, a failover, a restore, a reload or a move reads the same afterwards.

use super::nodes::Upheaval;
use crate::explore::case::Case;
use crate::explore::invariant::Invariant;
use crate::explore::session::{Exchange, SETTLE, Session};

const INVARIANT: Invariant = Invariant::Survives;

/// `reads` are pairs from before and after.
pub fn check(session: &mut Session, upheaval: &Upheaval, reads: &[(Exchange, Exchange)]) {
    let mut pause = None;
    // One lost object shows in many reads.
    let mut reported = Vec::new();
    for (before, after) in reads {
        session.tally.checked(INVARIANT);
        if session.differences(INVARIANT, before, after).iter().all(|keys| reported.contains(keys)) {
            continue;
        }
        let pause = *pause.get_or_insert_with(|| session.wait(SETTLE));
        let Some(later) = session.read_again(after) else { continue };
        let parts = session.differences(INVARIANT, before, &later);
        let Some(keys) = parts.first() else { continue };
        let subject = format!("{} after {}", before.request.operation, upheaval.name);
        let case = Case::new(INVARIANT, subject).given(&upheaval.steps).given(&[pause]);
        session.suspect_after_pause(case.when(later.differs_from(before, keys)), before.id);
        reported.extend(parts);
    }
}

/// The server no longer serves what was in a namespace that is now sealed or deleted.
pub fn check_out_of_reach(session: &mut Session, upheaval: &Upheaval, reads: &[Exchange]) {
    // A request about a token is served in that token's namespace.
    for read in reads.iter().filter(|read| {
        read.response.is_success() && !read.request.operation.path.starts_with("auth/token/lookup")
    }) {
        let Some(after) = session.send(read.request.clone()) else { continue };
        session.tally.checked(Invariant::Ends);
        if after.response.is_success() {
            let mut case = Case::new(Invariant::Ends, format!("reads work after {}", upheaval.name));
            case.needs_namespace = true;
            session.suspect(case.given(&upheaval.steps).given(&[after.id]));
        }
    }
}
