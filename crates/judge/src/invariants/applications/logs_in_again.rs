//! `app-logs-in-again`: an application stops sending a token that has ended, and gets a new one. A login that
//! the server refuses is none.
//!
//! Only a reaction to a rejection counts as a test. A login that was due anyway shows nothing, unless the
//! application logs in for each piece of work and so never sends an old token.

use super::life::{Credential, End, Exit, ExitKind, Life, Process, Requests};
use super::usage::Usage;
use super::{Checked, Findings, Invariant};
use crate::facts::{Facts, seconds};
use std::collections::BTreeMap;
use vaultquake_model::{FaultKind, InvariantId, ViolationCode as Code, counted};

/// An application that ignores rejections for longer may only be waiting for the end of its TTL.
const REACTS_WITHIN_MS: f64 = 5_000.0;
/// A timer varies by this share of its interval.
const JITTER_SHARE: f64 = 0.25;

pub(super) const INVARIANT: Invariant = Invariant {
    id: InvariantId::AppLogsInAgain,
    judge,
    irrelevance_reason,
    untested_reason: |_| "no rejected token made it log in again; add `revoke-logins: all` to the timeline",
};

pub fn has_data(facts: &Facts) -> bool {
    super::has_data(facts) && INVARIANT.has_data(facts)
}

pub fn check(facts: &Facts) -> Checked {
    INVARIANT.check(facts)
}

fn irrelevance_reason(life: &Life) -> Option<String> {
    // A client of the scenario hands its token to others.
    life.spec?;
    let is_rejected = |sent: &Requests| sent.request.is_rejected() && life.ended_token(sent).is_some();
    let is_refused_login = |sent: &Requests| sent.request.is_login() && sent.request.is_rejected();
    let reason = if life.requests.iter().any(is_refused_login) {
        return None;
    } else if !life.credentials.iter().any(|held| held.is_of_login()) {
        "uses only VAULT_TOKEN, and has no login"
    } else if life.is_job && !life.requests.iter().any(is_rejected) {
        "logs in for each run, and no run outlasted its token"
    } else if Usage::of(life).is_only_at_start() {
        "needs its token only to start"
    } else {
        return None;
    };
    Some(reason.into())
}

/// How a process ended that should have gone on, or succeeded.
fn failed_exit<'p>(process: &'p Process) -> Option<&'p Exit<'p>> {
    process.exit_of(ExitKind::Final).or(process.exit_of(ExitKind::JobFailed))
}

/// Returns whether the server refused a login that the process needed.
fn judge_refused_logins(life: &Life, process: &Process, found: &mut Findings) -> bool {
    let logins: Vec<_> = life.requests_in(&process.ms).filter(|it| it.request.is_login()).collect();
    let mut has_finding = false;
    for attempts in logins.split_inclusive(|it| it.request.is_served()) {
        let refused = attempts.iter().filter_map(|it| Some((it, life.refusal_of(it.request, &process.ms)?)));
        let refused: Vec<_> = refused.collect();
        let Some((first, refusal)) = refused.first() else { continue };
        let success = attempts.last().filter(|it| it.request.is_served());
        let until_ms = success.map_or(process.ms.end, |it| it.sent_ms);
        let is_late = life.chance_ms(first.sent_ms..until_ms) > life.within_ms();
        let last_ms = (until_ms - life.within_ms()).max(first.sent_ms)..until_ms;
        let has_other_way =
            life.requests_in(&last_ms).any(|it| it.request.is_served() && it.request.mount().is_some());
        if has_other_way || success.is_some() && !is_late || process.exit_of(ExitKind::Restarted).is_some() {
            continue;
        }
        has_finding = true;
        let count = counted(refused.iter().map(|(it, _)| u64::from(it.count)).sum(), "login");
        let length = seconds(until_ms - first.sent_ms);
        if is_late {
            let what = format!("could not log in for {length}. The server refused {count}: {refusal}");
            found.violate(Code::AppLockedOut, what, [first.entry]);
        } else if let Some(exit) = failed_exit(process) {
            let what = format!("ended with {} after the server had refused {count}: {refusal}", exit.how);
            found.violate(Code::AppLockedOut, what, [first.entry, exit.entry]);
        } else {
            found.undecided =
                Some(format!("had not logged in {length} after a refusal, when it ended: {refusal}"));
        }
    }
    has_finding
}

/// Whether the application replaces its tokens at this age also when nothing goes wrong, whatever their TTL.
fn is_due_anyway(life: &Life, token: &Credential, age_ms: f64) -> bool {
    let mut ages_ms = Vec::new();
    for process in &life.processes {
        let all = life.sources(&process.ms).remove(&*token.issued.source).unwrap_or_default();
        let next_ms = all.iter().skip(1).map(|next| Some(next.entry.t_ms)).chain([None]);
        for (held, next_ms) in all.iter().zip(next_ms) {
            let ms = held.entry.t_ms..next_ms.unwrap_or(process.ms.end);
            let has_reason = life.carries_lease(held)
                || matches!(held.end, End::MaxTtl | End::RevokedByFault)
                || life.requests_in(&ms).any(Requests::has_failed);
            if !has_reason {
                ages_ms.push((ms.end - ms.start, next_ms.is_some()));
            }
        }
    }
    let is_outlived = ages_ms.iter().any(|(ms, _)| *ms > (1.0 + 2.0 * JITTER_SHARE) * age_ms);
    !is_outlived
        && ages_ms.iter().any(|(ms, is_replaced)| *is_replaced && (ms - age_ms).abs() <= JITTER_SHARE * ms)
}

fn judge(life: &Life, found: &mut Findings) {
    let usage = Usage::of(life);
    let interval_ms = usage.interval_ms.unwrap_or_default();
    let ends = || life.credentials.iter().filter(|held| held.is_of_login()).map(|held| held.end);
    let has_revocation = life.facts.faults.iter().any(|fault| fault.kind == FaultKind::RevokeLogins);
    let keeps_tokens = life.credentials.iter().any(|held| held.is_of_login() && usage.keeps(life, held));
    if has_revocation && keeps_tokens && ends().all(|end| matches!(end, End::Expired | End::MaxTtl)) {
        found.undecided = Some("had no token left that `revoke-logins` could revoke".into());
    }
    for process in &life.processes {
        let logins = life.credentials.iter().filter(|held| held.is_of_login()).map(|held| held.entry.t_ms);
        let logins_ms: Vec<_> = logins.filter(|t_ms| process.ms.contains(t_ms)).collect();
        if !keeps_tokens {
            found.tested += logins_ms.len().saturating_sub(1) as u64;
        }
        if judge_refused_logins(life, process, found) {
            continue;
        }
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
            let has_lost_work = rejected.iter().any(|it| it.request.mount().is_some());
            let hidden_failure = if has_lost_work { process.exit_of(ExitKind::JobSucceeded) } else { None };
            // A poller may log in at its next poll, if it does not send the token again.
            let next_poll_ms =
                if last.sent_ms - first.sent_ms < interval_ms / 2.0 { interval_ms } else { 0.0 };
            let ignored_ms = life.chance_ms(first.sent_ms..until_ms) - next_poll_ms;
            if ignored_ms > life.within_ms() {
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
            } else if let Some(exit) = failed_exit(process).or(hidden_failure)
                && login_ms.is_none()
                && !(life.is_job && token.end == End::RevokedByFault)
            {
                let what = format!(
                    "ended with {} instead of logging in again, when the server rejected its token, which {how}",
                    exit.how
                );
                found.violate(Code::AppLockedOut, what, [token.entry, first.entry, exit.entry]);
            } else if login_ms.is_none() && process.exit.is_none() {
                found.undecided =
                    Some(format!("ended {length} after its token was rejected, without a new login"));
            } else {
                let doubt = if life.is_job {
                    None
                } else if ignored_ms > REACTS_WITHIN_MS {
                    Some(format!(
                        "replaced its revoked token only {length} after the first rejection. If it waits for \
                         the end of the TTL, a longer `token_ttl` makes it fail"
                    ))
                } else if keeps_tokens
                    && until_ms - first.sent_ms > interval_ms / 2.0
                    && is_due_anyway(life, token, until_ms - token.entry.t_ms)
                {
                    Some(format!(
                        "replaced its revoked token {length} after the first rejection, when its next login \
                         was due anyway. Log in again after status 403"
                    ))
                } else {
                    None
                };
                match doubt {
                    None => found.tested += u64::from(login_ms.is_none_or(|t_ms| t_ms >= first.sent_ms)),
                    Some(_) if token.end == End::RevokedByFault => found.undecided = doubt,
                    Some(_) => {}
                }
            }
        }
    }
}
