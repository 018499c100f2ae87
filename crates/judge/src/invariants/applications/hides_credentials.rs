//! `app-hides-credentials`: the error of a failed request does not put a token into the application's log.

use super::life::{Life, Requests};
use super::{Checked, Findings, Invariant};
use crate::facts::Facts;
use vaultquake_model::ViolationCode as Code;

pub(super) const INVARIANT: Invariant = Invariant {
    judge,
    irrelevance_reason: |life| {
        life.spec.is_none().then(|| "is a client, whose output is not searched".into())
    },
    untested_reason: |_| "none of its requests failed; add `seal: all` with `aim: start` to the timeline",
};

pub fn has_data(facts: &Facts) -> bool {
    Life::all(facts).any(|life| life.is_output_searched)
}

pub fn check(facts: &Facts) -> Checked {
    INVARIANT.check(facts)
}

fn judge(life: &Life, found: &mut Findings) {
    let first_failure = life.requests.iter().find(|it| it.has_failed() && life.is_in_outage(it.sent_ms));
    let is_before =
        |failure: &&Requests| life.credential_in_output.is_some_and(|it| failure.sent_ms < it.t_ms);
    match (life.credential_in_output, first_failure.filter(is_before)) {
        (Some(entry), Some(failure)) => {
            let what = format!(
                "printed a token or its secret id{}, and never before a request had failed. Leave the \
                 headers and the body out of its errors; its output is in private/clients/{}/log",
                life.fault_phrase("after", entry.t_ms),
                life.id
            );
            found.violate(Code::AppCredentialLogged, what, [failure.entry, entry]);
        }
        // Printing a token may be the program's purpose, as with `vault login`.
        (Some(_), None) => {
            found.tested = 1;
            found.note = Some("prints a token or its secret id on a healthy cluster too".into());
        }
        (None, _) if !life.is_output_searched => {
            found.undecided = Some("has output that was not searched".into())
        }
        (None, _) => found.tested = u64::from(first_failure.is_some()),
    }
}
