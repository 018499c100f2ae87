//! `app-no-pile-up`: an application has no more valid tokens or leases than it began with, and their
//! replacements.
//!
//! With a short TTL a pile stays small, so the limit is low, and the pace is projected to the real TTL. A
//! slow leak shows only with the long-lived tokens that an application gets at the end of the run.

pub use super::has_data;

use super::life::{BEGINNING_MS, Credential, End, ExitKind, Life};
use super::real_ttl::RealTtl;
use super::{Checked, Findings, Invariant};
use crate::facts::{Facts, seconds};
use vaultquake_model::{HeldKind, IssuedCredential, Span, ViolationCode as Code, counted};

/// A pile that is too high for so many issues in a row is no leftover of one retry.
const EXCESSES_MIN: usize = 4;
/// A login this early in the life of the last token was not needed.
const NEEDLESS_WITHIN_SHARE: f64 = 0.1;
/// Terraform, for one, logs in once to plan and once to apply.
const TOKENS_OF_JOB_MAX: usize = 4;
const SERVER_DEFAULT_TTL: Span = Span::from_secs(32 * 24 * 3600);

pub(super) const INVARIANT: Invariant = Invariant {
    judge,
    irrelevance_reason,
    untested_reason: |_| "no token or lease reached its TTL; shorten the TTLs, or raise `steady`",
};

pub fn check(facts: &Facts) -> Checked {
    INVARIANT.check(facts)
}

fn irrelevance_reason(life: &Life) -> Option<String> {
    life.spec?;
    let has_only_given = !life.credentials.is_empty() && life.credentials.iter().all(Credential::is_given);
    if has_only_given { Some("uses only VAULT_TOKEN, and gets no other credential".into()) } else { None }
}

/// How many are valid at once at the real TTL, if one is issued at this interval.
fn projection(life: &Life, kind: HeldKind, interval_ms: f64) -> String {
    let real = RealTtl::of(life, kind);
    let count_at = |ttl: Span| counted((ttl.as_ms() / interval_ms).round() as u64, kind.name());
    let by_default = if real.is_stated || kind != HeldKind::Token {
        String::new()
    } else {
        format!(", and {} at the server's default of 32 days", count_at(SERVER_DEFAULT_TTL))
    };
    format!("That makes {} at {real}{by_default}", count_at(real.ttl))
}

/// A new login for each piece of work, with no revocation.
fn judge_wasted_logins(life: &Life, found: &mut Findings) {
    // Such logins follow the TTL of the certificates, which is ours.
    if life.credentials.iter().any(|held| held.issued.kind == HeldKind::Certificate) {
        return;
    }
    let mut wasted = Vec::new();
    for process in &life.processes {
        for all in life.sources(&process.ms).into_values().filter(|all| all[0].is_of_login()) {
            let pairs = all.windows(2).map(|pair| (pair[0], pair[1].entry.t_ms - pair[0].entry.t_ms));
            wasted.extend(pairs.filter(|(token, age_ms)| {
                *age_ms > IssuedCredential::FIRST_USE_MS
                    && token.end != End::Released
                    && life.is_used_once(token)
            }));
        }
    }
    let is_needless = |(token, age_ms): &&(&Credential, f64)| {
        *age_ms < NEEDLESS_WITHIN_SHARE * (token.end_ms - token.entry.t_ms)
    };
    let needless: Vec<_> = wasted.iter().filter(is_needless).collect();
    let first_ttl_s = wasted.first().map_or(0, |(token, _)| token.issued.ttl_s);
    let has_reused_long_token = life
        .credentials
        .iter()
        .any(|held| held.is_of_login() && held.issued.ttl_s > first_ttl_s && !life.is_used_once(held));
    // A revocation may fail in an outage.
    let logins = life.credentials.iter().filter(|held| held.is_of_login()).count();
    if wasted.len() < 2 || 2 * wasted.len() < logins || needless.len() < 2 && has_reused_long_token {
        return;
    }
    let mut ages_ms: Vec<_> = wasted.iter().map(|(_, age_ms)| *age_ms).collect();
    ages_ms.sort_by(f64::total_cmp);
    let interval_ms = ages_ms[ages_ms.len() / 2];
    let what = format!(
        "made a new login for each read, every {}, and revoked none. {}",
        seconds(interval_ms),
        projection(life, HeldKind::Token, interval_ms)
    );
    match needless[..] {
        [(first, _), (second, _), ..] => {
            let what = format!("{what}. Reuse the token, or end it with auth/token/revoke-self");
            found.violate(Code::AppPileUp, what, [first.entry, second.entry]);
        }
        _ => found.note = Some(format!("{what}, unless it reuses a token that lives longer")),
    }
}

/// How often a job runs is unknown, so a few tokens are only noted.
fn judge_job(life: &Life, found: &mut Findings) {
    let mut most = 0;
    for run in life.processes.iter().filter(|run| run.exit_of(ExitKind::JobSucceeded).is_some()) {
        found.tested += 1;
        let sources = life.sources(&run.ms);
        let left = sources.values().flatten().filter(|held| held.is_of_login() && held.end_ms > run.ms.end);
        most = most.max(left.count());
        if most > TOKENS_OF_JOB_MAX {
            let what =
                format!("left the tokens of {most} logins valid after one run. Log in once, or revoke them");
            return found.violate(Code::AppPileUp, what, [run.started]);
        }
    }
    if most > 0 {
        let real = RealTtl::of(life, HeldKind::Token);
        found.note = Some(format!("leaves {} of each run valid, for {real}", counted(most as u64, "token")));
    }
}

fn judge(life: &Life, found: &mut Findings) {
    if life.is_job {
        return judge_job(life, found);
    }
    for process in &life.processes {
        for (source, all) in life.sources(&process.ms) {
            let first = all[0];
            let ttl_s = all[0].issued.ttl_s;
            found.tested += u64::from(first.entry.t_ms + f64::from(ttl_s) * 1e3 < process.ms.end);
            let mut ends_ms: Vec<_> = all.iter().map(|held| held.end_ms).collect();
            ends_ms.sort_by(f64::total_cmp);
            let valid: Vec<_> = (1_usize..)
                .zip(&all)
                .map(|(issued, held)| {
                    issued.saturating_sub(ends_ms.partition_point(|end_ms| *end_ms <= held.entry.t_ms))
                })
                .collect();
            let needed = all.partition_point(|held| held.entry.t_ms < first.entry.t_ms + BEGINNING_MS);
            if let Some(at) = valid
                .windows(EXCESSES_MIN)
                .position(|counts| counts.iter().all(|count| *count > 2 * needed + 1))
            {
                let most = valid.iter().max().unwrap_or(&0);
                let kind = first.issued.kind.name();
                let interval_ms = (process.ms.end - first.entry.t_ms) / all.len() as f64;
                let what = format!(
                    "got {} {kind}s from {source}, and left up to {most} valid at once, with a TTL of {ttl_s} s. {}",
                    all.len(),
                    projection(life, first.issued.kind, interval_ms)
                );
                found.violate(Code::AppPileUp, what, [all[at].entry]);
            }
        }
    }
    if found.violations.is_empty() {
        judge_wasted_logins(life, found);
    }
}
