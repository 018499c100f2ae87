//! A new namespace has what a new cluster has, and what happens in it leaves the root namespace alone.

use crate::explore::case::Case;
use crate::explore::invariant::Invariant;
use crate::explore::session::{Exchange, SETTLE, Session};

const INVARIANT: Invariant = Invariant::Namespaces;

fn case(subject: String) -> Case {
    Case { needs_namespace: true, ..Case::new(INVARIANT, subject) }
}

/// `root` are reads of a root namespace that has only got the same mounts.
pub fn check_alike(session: &mut Session, root: &[Exchange]) {
    let set_up: Vec<_> = session
        .steps
        .iter()
        .filter(|step| step.request().is_some_and(|request| request.operation.method.has_body()))
        .map(|step| step.id)
        .collect();
    for (root, inside) in session.repeat(root) {
        session.tally.checked(INVARIANT);
        // An error says that the operation is not meant for namespaces.
        let is_missing = root.response.is_success()
            && inside.response.status() == 404
            && inside.response.error().is_empty();
        if is_missing && !session.differences(INVARIANT, &root, &inside).is_empty() {
            let case = case(format!("{} finds nothing", root.request.operation));
            session.suspect_after_pause(case.given(&set_up).given(&[root.id, inside.id]), inside.id);
        }
    }
}

/// `root` are reads from before the requests in the namespace.
pub fn check_apart(session: &mut Session, root: &[Exchange]) {
    for (before, after) in session.in_root(|session| session.repeat(root)) {
        session.tally.checked(INVARIANT);
        if session.differences(INVARIANT, &before, &after).is_empty() {
            continue;
        }
        session.wait(SETTLE);
        if let Some(later) = session.in_root(|session| session.read_again(&after))
            && let Some(keys) = session.differences(INVARIANT, &before, &later).first()
        {
            let operation = &before.request.operation;
            let case = case(format!("{operation} changes in the root"));
            session.suspect(case.when(later.differs_from(&before, keys)));
        }
    }
}
