//! A standby responds as the leader does, once it has applied the leader's log and has had time to act on it.

use crate::explore::case::Case;
use crate::explore::invariant::Invariant;
use crate::explore::request::{Operation, Role, StepId};
use crate::explore::session::{Exchange, SETTLE, Session, WRAP};
use crate::explore::vocabulary::VOCABULARY;

const INVARIANT: Invariant = Invariant::NodesAgree;
const REDIRECT: u16 = 307;

/// Steps after which a standby can be wrong about everything. That is then one finding.
pub struct Upheaval {
    pub name: &'static str,
    pub steps: Vec<StepId>,
}

/// The operations that share state with this one: those of its mount, or of its part of `sys` or `identity`.
fn family(operation: &Operation) -> String {
    let path = &operation.path;
    let begins = |prefixes: &[&str]| prefixes.iter().any(|prefix| path.starts_with(prefix));
    let depth = 1
        + usize::from(begins(&["auth/", "sys/", "identity/"]))
        + usize::from(begins(&["sys/config/", "identity/oidc/"]));
    path.split('/').take(depth).collect::<Vec<_>>().join("/")
}

fn refusal_case(operation: &Operation, refused_by: Role) -> Case {
    let verb = if refused_by == Role::Leader { "accepts" } else { "refuses" };
    Case::new(INVARIANT, format!("a standby {verb} {operation}"))
}

/// Once a standby has gone its own way, further differences in that family would only be consequences.
pub fn trusts_standby(session: &Session, operation: &Operation) -> bool {
    session.player.cluster.has_standby()
        && !session.diverged.contains(&family(operation))
        && session.is_new(&refusal_case(operation, Role::Standby))
}

/// Sends the leader's reads to the standby, and returns those on which it does not disagree.
pub fn compare(
    session: &mut Session,
    mut reads: Vec<Exchange>,
    upheaval: Option<&Upheaval>,
) -> Vec<Exchange> {
    if session.player.cluster.has_standby() {
        let mut pause = None;
        reads.retain(|read| {
            trusts_standby(session, &read.request.operation)
                && agrees(session, read, upheaval, &mut pause) == Some(true)
        });
    }
    reads
}

fn agrees(
    session: &mut Session,
    read: &Exchange,
    upheaval: Option<&Upheaval>,
    pause: &mut Option<StepId>,
) -> Option<bool> {
    let at_standby = read.request.to(Role::Standby);
    let standby = session.send(at_standby.clone())?;
    session.tally.checked(INVARIANT);
    if standby.response.status() == REDIRECT || session.differences(INVARIANT, read, &standby).is_empty() {
        return Some(true);
    }
    let pause = *pause.get_or_insert_with(|| session.wait(2 * SETTLE));
    let leader = session.read_again(read)?;
    let standby = session.send(at_standby)?;
    let Some(keys) = session.differences(INVARIANT, &leader, &standby).into_iter().next() else {
        return Some(true);
    };
    let family = family(&read.request.operation);
    let case = match upheaval {
        Some(Upheaval { name, steps }) => Case::new(INVARIANT, format!("after {name}")).given(steps),
        None => Case::new(INVARIANT, &family),
    };
    session.diverged.insert(family);
    session.suspect(case.given(&[pause]).when(standby.differs_from(&leader, &keys)));
    Some(false)
}

/// What one node refuses, the other refuses too. Returns the other's response if it does not.
pub fn check_refusal(session: &mut Session, refused: &Exchange) -> Option<Exchange> {
    let request = &refused.request;
    if !trusts_standby(session, &request.operation)
        || VOCABULARY.excepts(INVARIANT, &request.operation, "status")
    {
        return None;
    }
    // The first refusal may itself have changed what a second attempt finds.
    let again = session.send(request.clone())?;
    if !again.response.is_refusal() {
        return Some(again);
    }
    let other = if request.node == Role::Leader { Role::Standby } else { Role::Leader };
    session.tally.checked(INVARIANT);
    let accepted = session.send(request.to(other)).filter(|other| other.response.is_success())?;
    let is_wrapped_by_choice = request.wrap_seconds.is_some() && request.operation.path != WRAP;
    let case = if is_wrapped_by_choice && request.node == Role::Standby && again.response.is_internal_error()
    {
        Case::new(INVARIANT, "a standby cannot wrap a response")
    } else {
        session.diverged.insert(family(&request.operation));
        refusal_case(&request.operation, request.node)
    };
    session.suspect_after_pause(case.given(&[refused.id, again.id, accepted.id]), again.id);
    Some(accepted)
}
