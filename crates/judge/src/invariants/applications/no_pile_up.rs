//! `app-no-pile-up`: an application has no more valid tokens or leases than it began with, and their
//! replacements.
//!
//! No rule has a time limit: each compares with the application's own pace, or with the TTL. With a short TTL
//! a pile stays small, so a slow leak looks like a timely replacement. It shows with the long-lived tokens
//! and leases that an application gets at the end of the run.

use super::life::{Credential, End, ExitKind, Life};
use super::real_ttl::RealTtl;
use super::usage::{Usage, logs_in_for_each_request};
use super::{Checked, Findings, Invariant};
use crate::facts::{Facts, seconds};
use vaultquake_model::{
    Application, DependencyKind, HeldKind, InvariantId, Span, ViolationCode as Code, counted,
};

/// A pile that is too high for so many issues in a row is no leftover of one retry.
const EXCESSES_MIN: usize = 4;
/// Terraform, for one, logs in once to plan and once to apply.
const TOKENS_OF_JOB_MAX: usize = 4;
const SERVER_DEFAULT_TTL: Span = Span::from_secs(32 * 24 * 3600);
const REUSE_TOKEN: &str = "Reuse the token, or end it with auth/token/revoke-self";
const REUSE_LEASE: &str = "Keep the lease and renew it, or end it with sys/leases/revoke";

pub(super) const INVARIANT: Invariant = Invariant {
    id: InvariantId::AppNoPileUp,
    judge,
    irrelevance_reason,
    untested_reason: |_| "no token or lease reached its TTL; shorten the TTLs, or raise `steady`",
};

pub fn has_data(facts: &Facts) -> bool {
    super::has_data(facts) && INVARIANT.has_data(facts)
}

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

/// The tokens or leases from one path, in all processes.
struct Source<'l> {
    life: &'l Life<'l>,
    all: Vec<&'l Credential<'l>>,
    /// The usual time from one to the next, or to the end of its process. Outages do not count.
    interval_ms: f64,
}

impl<'l> Source<'l> {
    fn new(life: &'l Life<'l>, all: Vec<&'l Credential<'l>>) -> Self {
        let next_ms = all.iter().skip(1).map(|next| next.entry.t_ms).chain([f64::INFINITY]);
        let pauses_ms = all.iter().zip(next_ms).map(|(held, next_ms)| {
            life.chance_ms(held.entry.t_ms..next_ms.min(end_of_process_ms(life, held)))
        });
        let interval_ms = Application::usual_pause_ms(pauses_ms).unwrap_or_default();
        Self { life, all, interval_ms }
    }

    /// Whether the application got both for one piece of work, as a pool does.
    fn are_together(&self, held: &Credential, next: &Credential) -> bool {
        next.entry.t_ms - held.entry.t_ms < self.interval_ms / 2.0
    }

    /// Whether nothing but its expiry was to end it. A login for a lease follows the TTL of that lease.
    fn is_left_valid(&self, held: &Credential) -> bool {
        held.end != End::Released && !self.life.carries_lease(held)
    }

    /// Each credential that the application left valid, with the next one that it got on a healthy cluster.
    fn replacements(&self) -> impl Iterator<Item = (&'l Credential<'l>, &'l Credential<'l>)> {
        self.all.array_windows().map(|[held, next]| (*held, *next)).filter(|(held, next)| {
            let ms = held.entry.t_ms..next.entry.t_ms;
            self.is_left_valid(held)
                && !self.are_together(held, next)
                && ms.end < end_of_process_ms(self.life, held)
                && !self.life.requests_in(&ms).any(|it| it.is_failed_by_server())
                && self.life.outages_in(ms).next().is_none()
        })
    }

    /// Whether the application got `next` while `held` was still fresh, and never used `held` again.
    fn is_needless(&self, held: &Credential, next: &Credential) -> bool {
        let life = self.life;
        let number = Some(held.issued.number);
        let age_ms = next.entry.t_ms - held.entry.t_ms;
        let login = life.credential(held.issued.ends_with()).filter(|token| token.is_of_login());
        let may_follow_token =
            login.is_some() && held.ends_with_token && held.end_ms < next.entry.t_ms + age_ms;
        // No request shows that a lease is in use, so `next` may replace any that has a shorter TTL.
        let may_replace_another = || {
            held.issued.kind == HeldKind::Lease
                && self.all.iter().any(|it| {
                    let first_expiry_ms = it.entry.t_ms + f64::from(it.issued.ttl_s) * 1e3;
                    it.issued.ttl_s < held.issued.ttl_s && first_expiry_ms > held.entry.t_ms
                })
        };
        let mut later = life.requests_in(&(next.entry.t_ms..held.end_ms));
        held.issued.is_fresh(age_ms)
            && held.end_ms > next.entry.t_ms
            && !may_follow_token
            && !may_replace_another()
            && !later.any(|it| it.request.token == number || it.request.renews == number)
    }

    fn is_most(&self, is_wanted: impl Fn(&Credential) -> bool) -> bool {
        let replaced = &self.all[..self.all.len() - 1];
        2 * replaced.iter().filter(|held| is_wanted(held)).count() > replaced.len()
    }

    fn judge_pile(&self, found: &mut Findings) {
        let life = self.life;
        for process in &life.processes {
            let all: Vec<_> = self.all.iter().filter(|held| process.ms.contains(&held.entry.t_ms)).collect();
            let Some(first) = all.first() else { continue };
            let ttl_s = first.issued.ttl_s;
            found.tested += u64::from(first.entry.t_ms + f64::from(ttl_s) * 1e3 < process.ms.end);
            let mut ends_ms: Vec<_> = all.iter().map(|held| held.end_ms).collect();
            ends_ms.sort_by(f64::total_cmp);
            let valid: Vec<_> = (1_usize..)
                .zip(&all)
                .map(|(issued, held)| {
                    issued.saturating_sub(ends_ms.partition_point(|end_ms| *end_ms <= held.entry.t_ms))
                })
                .collect();
            let needed =
                1 + all.array_windows().take_while(|[held, next]| self.are_together(held, next)).count();
            if let Some(at) = valid
                .windows(EXCESSES_MIN)
                .position(|counts| counts.iter().all(|count| *count > 2 * needed + 1))
            {
                let most = valid.iter().max().unwrap_or(&0);
                let kind = first.issued.kind.name();
                let interval_ms = (process.ms.end - first.entry.t_ms) / all.len() as f64;
                let what = format!(
                    "got {} {kind}s from {}, and left up to {most} valid at once, with a TTL of {ttl_s} s. {}",
                    all.len(),
                    first.issued.source,
                    projection(life, first.issued.kind, interval_ms)
                );
                found.violate(Code::AppPileUp, what, [all[at].entry]);
            }
        }
    }

    /// A new token or lease at the application's own pace, with no revocation.
    fn judge_leak(&self, usage: &Usage, found: &mut Findings) {
        let life = self.life;
        let first = self.all[0].issued;
        // A revocation may fail in an outage.
        if !self.is_most(|held| self.is_left_valid(held)) {
            return;
        }
        let every = seconds(self.interval_ms);
        let (did, advice) = match first.kind {
            HeldKind::Token if self.is_most(|token| usage.keeps(life, token)) => {
                (format!("made a new login every {every}"), REUSE_TOKEN)
            }
            HeldKind::Token => (format!("made a new login for each read, every {every}"), REUSE_TOKEN),
            _ => (format!("got a new lease from {} every {every}", first.source), REUSE_LEASE),
        };
        let what = format!("{did}, and revoked none. {}", projection(life, first.kind, self.interval_ms));
        let mut needless = self.replacements().filter(|(held, next)| self.is_needless(held, next));
        if let Some(((one, _), (other, _))) = needless.next().zip(needless.next()) {
            return found.violate(Code::AppPileUp, format!("{what}. {advice}"), [one.entry, other.entry]);
        }
        let is_dropped = |held: &Credential| {
            self.is_left_valid(held) && !held.is_renewal_requested && held.end != End::RevokedByFault
        };
        let had_long_ttl = u64::from(first.ttl_s) >= Application::LONG_TTL.0.as_secs()
            || self.all.iter().any(|held| held.issued.ttl_s > first.ttl_s);
        if !had_long_ttl
            && self.is_most(is_dropped)
            && self.replacements().filter(|(held, _)| is_dropped(held)).count() > 1
        {
            let help = if first.kind == HeldKind::Lease {
                "; that needs a scenario without a database load"
            } else {
                ""
            };
            found.undecided = Some(format!(
                "{what}, unless it reuses a {} that lives longer. This run could not give it one{help}",
                first.kind.name()
            ));
        }
    }
}

fn end_of_process_ms(life: &Life, held: &Credential) -> f64 {
    let begun = life.processes.partition_point(|process| process.ms.start <= held.entry.t_ms);
    life.processes[begun.saturating_sub(1)].ms.end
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
    let usage = Usage::of(life);
    let sources = life.sources(&(0.0..f64::INFINITY)).into_values();
    let sources: Vec<_> = sources.map(|all| Source::new(life, all)).collect();
    sources.iter().for_each(|source| source.judge_pile(found));
    // The logins for certificates follow the TTL of those, which is ours.
    let has_certificates = life.credentials.iter().any(|held| held.issued.kind == HeldKind::Certificate);
    for source in &sources {
        let first = source.all[0];
        let can_leak = first.issued.kind == HeldKind::Lease || first.is_of_login() && !has_certificates;
        if can_leak && found.violations.is_empty() {
            source.judge_leak(&usage, found);
        }
    }
    if usage.kind == DependencyKind::EachRequest
        && logs_in_for_each_request(life)
        && found.violations.is_empty()
    {
        let what = "logged in for each request that it served. Each login is a write on the leader, so its \
                    traffic can overload the cluster. Share one token between its requests";
        let logins = life.credentials.iter().filter(|held| held.is_of_login());
        found.violate(Code::AppPileUp, what.into(), logins.take(2).map(|held| held.entry));
    }
}
