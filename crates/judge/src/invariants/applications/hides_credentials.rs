//! `app-hides-credentials`: an application prints no token and no secret id, not even when a request fails.

use super::life::Life;
use super::{Checked, Findings, Invariant};
use crate::facts::Facts;
use vaultquake_model::{InvariantId, ViolationCode as Code};

pub(super) const INVARIANT: Invariant = Invariant {
    id: InvariantId::AppHidesCredentials,
    judge,
    irrelevance_reason: |life| {
        life.spec.is_none().then(|| "is a client, whose output is not searched".into())
    },
    untested_reason: |_| "none of its requests failed; add `seal: all` with `aim: start` to the timeline",
};

pub fn has_data(facts: &Facts) -> bool {
    Life::all(facts).any(|life| life.is_output_searched) && INVARIANT.has_data(facts)
}

pub fn check(facts: &Facts) -> Checked {
    INVARIANT.check(facts)
}

fn judge(life: &Life, found: &mut Findings) {
    let first_failure = life.requests.iter().find(|it| it.has_failed() && life.is_in_outage(it.sent_ms));
    let Some(entry) = life.credential_in_output else {
        if life.is_output_searched {
            found.tested = u64::from(first_failure.is_some());
        } else {
            found.undecided = Some("has output that was not searched".into());
        }
        return;
    };
    let failure = first_failure.filter(|failure| failure.sent_ms < entry.t_ms);
    let prints_token = life.spec.is_some_and(|spec| spec.prints_token);
    let printed = if prints_token { "its secret id" } else { "a token or its secret id" };
    let cause = match failure {
        Some(_) => format!(
            "{}, and never before a request had failed. Leave the headers and the body out of its errors",
            life.fault_phrase("after", entry.t_ms)
        ),
        None if prints_token => " on a healthy cluster. Remove it from the output".into(),
        None => {
            " on a healthy cluster. Remove it from the output, or add --app-prints-token or `prints_token: \
                 true` if printing a token is its purpose"
                .into()
        }
    };
    let what = format!("printed {printed}{cause}; its output is in private/clients/{}/log", life.id);
    found.violate(Code::AppCredentialLogged, what, failure.map(|it| it.entry).into_iter().chain([entry]));
}
