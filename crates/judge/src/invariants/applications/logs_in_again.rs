//! `app-logs-in-again`: an application stops sending a token that has ended, and gets a new one.

pub use super::has_data;

use super::life::{End, Life, Requests};
use super::{Checked, Findings, judge};
use crate::facts::{Facts, seconds};
use std::collections::BTreeMap;
use vaultquake_model::{FaultKind, ViolationCode as Code, counted};

/// An application that ignores rejections for longer may only be waiting for the end of its TTL.
const REACTS_WITHIN_MS: f64 = 5_000.0;

pub fn check(facts: &Facts) -> Checked {
    judge(facts, "it never needed a second login; one that uses only VAULT_TOKEN cannot be judged", invariant)
}

fn invariant(life: &Life, found: &mut Findings) {
    let ends = || life.credentials.iter().filter(|held| held.is_of_login()).map(|held| held.end);
    let has_revocation = life.facts.faults.iter().any(|fault| fault.kind == FaultKind::RevokeLogins);
    if has_revocation
        && ends().next().is_some()
        && ends().all(|end| matches!(end, End::Expired | End::MaxTtl))
    {
        found.undecided = Some("had no token left that `revoke-logins` could revoke".into());
    }
    for process in &life.processes {
        let logins = life.credentials.iter().filter(|held| held.is_of_login()).map(|held| held.entry.t_ms);
        let logins_ms: Vec<_> = logins.filter(|t_ms| process.ms.contains(t_ms)).collect();
        found.tested += logins_ms.len().saturating_sub(1) as u64;
        let mut by_token = BTreeMap::<_, Vec<&Requests>>::new();
        for sent in life.requests_in(&process.ms).filter(|it| it.request.is_rejected()) {
            if life.ended_token(sent).is_some_and(|token| token.is_of_login()) {
                by_token.entry(sent.request.token).or_default().push(sent);
            }
        }
        for (token, rejected) in
            by_token.iter().filter_map(|(number, rejected)| Some((life.credential(*number)?, rejected)))
        {
            let first = rejected[0];
            let last = rejected[rejected.len() - 1];
            let login_ms = logins_ms.iter().copied().find(|t_ms| *t_ms > token.entry.t_ms);
            let until_ms = login_ms.unwrap_or(process.ms.end).max(last.sent_ms);
            let length = seconds(until_ms - first.sent_ms);
            let count = rejected.iter().map(|it| u64::from(it.count)).sum();
            let how = match token.end {
                End::Expired => "had expired",
                End::MaxTtl => "had reached the maximum TTL",
                End::RevokedByFault | End::Released => "was revoked",
            };
            if life.chance_ms(first.sent_ms..until_ms) > life.within_ms() {
                let did = if login_ms.is_some_and(|t_ms| t_ms < until_ms) {
                    "kept sending its old token"
                } else {
                    "did not log in again"
                };
                let what = format!(
                    "{did} for {length}, although the token {how} and the server rejected {}",
                    counted(count, "request")
                );
                found.violate(Code::AppLockedOut, what, [token.entry, first.entry]);
            } else if process.exit.as_ref().is_some_and(|exit| exit.is_restarted) {
                found.tested += 1;
            } else if login_ms.is_none() {
                found.undecided =
                    Some(format!("ended {length} after its token was rejected, without a new login"));
            } else if token.end == End::RevokedByFault
                && life.chance_ms(first.sent_ms..until_ms) > REACTS_WITHIN_MS
            {
                found.undecided = Some(format!(
                    "replaced its revoked token only {length} after the first rejection. If it waits for the end of the TTL, a longer `token_ttl` makes it fail"
                ));
            }
        }
    }
}
