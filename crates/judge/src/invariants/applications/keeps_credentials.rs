//! `app-keeps-credentials`: from each path that gave it a token, a lease or a certificate, an application
//! always has a valid one, unless it no longer needs it.

use super::life::{BEGINNING_MS, Credential, End, ExitKind, Life, OUTLASTED, Process, Requests};
use super::usage::Usage;
use super::{Checked, Findings, Invariant, real_ttl};
use crate::facts::{Facts, seconds};
use std::ops::Range;
use vaultquake_model::{
    Aim, CredentialLane, DependencyKind, HeldKind, InvariantId, ViolationCode as Code, counted,
};

/// A replacement at the very end of a lease may be this late.
const REPLACED_WITHIN_MS: f64 = 2_000.0;
/// Fewer refused renewals may be chance.
const REFUSALS_MIN: usize = 3;

pub fn has_data(facts: &Facts) -> bool {
    let renews = |life: Life| life.credentials.iter().any(|held| !held.renewals.is_empty());
    (super::has_data(facts) || Life::all(facts).any(renews)) && INVARIANT.has_data(facts)
}

pub(super) const INVARIANT: Invariant =
    Invariant { id: InvariantId::AppKeepsCredentials, judge, irrelevance_reason, untested_reason };

pub fn check(facts: &Facts) -> Checked {
    INVARIANT.check(facts)
}

fn irrelevance_reason(life: &Life) -> Option<String> {
    // A client of the scenario hands its token to others.
    life.spec?;
    let usage = Usage::of(life);
    let renews = life.requests.iter().any(|it| it.request.renews.is_some());
    if life.is_job {
        return Some("is a job, and keeps nothing between its runs".into());
    }
    if life.credentials.iter().any(|held| held.issued.kind != HeldKind::Token) {
        return None;
    }
    if usage.is_only_at_start() {
        let first = &life.processes[0].ms;
        let last_end_ms = life.sources(first).values().flatten().map(|held| held.end_ms).fold(0.0, f64::max);
        let ended = if renews && last_end_ms < first.end {
            format!(". It stopped renewing that token, which ended unused at {}", seconds(last_end_ms))
        } else {
            String::new()
        };
        return Some(format!("holds no lease, and needs its token only to start{ended}"));
    }
    let logs_in_instead = usage.interval_ms.is_some() && life.credentials.iter().all(Credential::is_of_login);
    if logs_in_instead && !renews {
        Some("holds no lease, and logs in instead of renewing".into())
    } else {
        None
    }
}

fn untested_reason(life: &Life) -> &'static str {
    let timeline = &life.facts.run.info.scenario.timeline;
    if timeline.iter().any(|step| step.aim.is_some_and(|aim| aim != Aim::Start)) {
        "no renewal met a fault, although one was aimed at it; its TTLs or its interval may be longer than the run"
    } else {
        "no renewal met a fault; add `aim: lease-renewal` to one, and shorten the TTLs"
    }
}

/// A time without a valid credential from one source.
struct Lapse<'l> {
    ms: Range<f64>,
    lost: &'l Credential<'l>,
    is_replaced: bool,
}

impl Lapse<'_> {
    fn is_handover(&self, life: &Life) -> bool {
        self.ms.end - self.ms.start <= REPLACED_WITHIN_MS && !self.is_surprise(life)
    }

    /// An application that tries to renew a lease whose token has ended did not expect that, however soon it
    /// did. Nor did one that sends a VAULT_TOKEN after its end.
    fn is_surprise(&self, life: &Life) -> bool {
        let number = Some(self.lost.issued.number);
        let mut rejected = life.requests_in(&self.ms).filter(|it| it.request.is_rejected());
        if self.lost.is_given() {
            return self.lost.end == End::Expired && rejected.any(|it| it.request.token == number);
        }
        self.lost.ends_with_token && rejected.any(|it| it.request.renews == number)
    }
}

/// An application that begins with several leases and renews them needs as many. A new one replaces the one
/// that ends first.
fn lapses<'l>(life: &Life, all: &[&'l Credential], process: &Process) -> Vec<Lapse<'l>> {
    let is_of_pool = |held: &&&Credential| {
        held.issued.kind == HeldKind::Lease
            && held.is_renewal_requested
            && held.entry.t_ms < all[0].entry.t_ms + BEGINNING_MS
    };
    let (first, later) = all.split_at(all.iter().take_while(is_of_pool).count().max(1));
    let mut lapses = Vec::new();
    let mut pool = first.to_vec();
    for next in later {
        let lost = pool.iter_mut().min_by(|a, b| a.end_ms.total_cmp(&b.end_ms)).expect("it has one");
        lapses.push(Lapse { ms: lost.end_ms..next.entry.t_ms, lost, is_replaced: true });
        if next.end_ms > lost.end_ms {
            *lost = next;
        }
    }
    lapses.extend(pool.into_iter().map(|lost| Lapse {
        ms: lost.end_ms..process.ms.end,
        lost,
        is_replaced: false,
    }));
    lapses.retain(|it| !it.ms.is_empty() && (it.lost.end != End::Released || it.is_surprise(life)));
    lapses
}

/// The ids of the faults that were aimed at a renewal, and met none of this application.
fn missed_aims<'f>(life: &Life<'f>) -> Vec<&'f str> {
    let has_only_tokens = life.credentials.iter().all(|held| held.issued.kind == HeldKind::Token);
    let has_met = |t_ms: f64| {
        let mut requests = life.outages_in(t_ms..t_ms).flat_map(|outage| life.requests_in(outage));
        requests.any(|it| has_only_tokens || life.maintains_any(it.request))
    };
    let steps = life.facts.faults.iter().zip(&life.facts.run.info.scenario.timeline);
    let aimed = steps
        .filter(|(fault, step)| fault.kind == step.fault && step.aim.is_some_and(|aim| aim != Aim::Start));
    aimed.filter(|(fault, _)| !has_met(fault.requested_ms)).map(|(fault, _)| &*fault.id).collect()
}

/// An application that logs in after each refused renewal works, until a login fails too.
fn judge_refused_renewals(life: &Life, found: &mut Findings) {
    let is_of_valid_token = |sent: &&Requests| {
        let token = life.credential(sent.request.renews).filter(|held| held.issued.kind == HeldKind::Token);
        token.is_some_and(|token| !token.may_have_ended(sent.sent_ms)) && !life.is_in_outage(sent.sent_ms)
    };
    let renewals: Vec<_> = life.requests.iter().filter(is_of_valid_token).collect();
    if renewals.len() < REFUSALS_MIN || renewals.iter().any(|it| it.request.is_served()) {
        return;
    }
    let whole_run = 0.0..life.end_ms();
    let Some((first, refusal)) =
        renewals.iter().find_map(|it| Some((it, life.refusal_of(it.request, &whole_run)?)))
    else {
        return;
    };
    let count = counted(renewals.iter().map(|it| u64::from(it.count)).sum(), "renewal");
    let what = format!("never renewed a token, because the server refused all {count}: {refusal}");
    found.violate(Code::AppRenewalRefused, what, [first.entry]);
}

fn judge(life: &Life, found: &mut Findings) {
    let mut longest_ms = 0.0_f64;
    let mut unnoticed_ms = 0.0_f64;
    let mut unused_end_ms = None;
    judge_refused_renewals(life, found);
    for process in &life.processes {
        let mut sources: Vec<_> = life.sources(&process.ms).into_iter().collect();
        sources.sort_by_key(|(_, all)| all[0].issued.kind == HeldKind::Token);
        for (source, all) in sources {
            let is_renewed = all.iter().any(|held| held.is_renewal_requested);
            for lapse in lapses(life, &all, process).iter().filter(|it| !it.is_handover(life)) {
                if is_needed(life, lapse, is_renewed, found) {
                    judge_lapse(life, lapse, found);
                    longest_ms = longest_ms.max(lapse.ms.end - lapse.ms.start);
                } else if lapse.lost.issued.kind == HeldKind::Lease && !life.health.is_empty() {
                    unnoticed_ms = unnoticed_ms.max(lapse.ms.end - lapse.ms.start);
                } else if is_renewed && !lapse.is_replaced && !tries_to_log_in(life, &lapse.ms) {
                    unused_end_ms = Some(lapse.ms.start);
                }
            }
            let upkeep: Vec<_> = life
                .requests_in(&(all[0].entry.t_ms..process.ms.end))
                .filter(|it| life.maintains(it.request, source))
                .collect();
            let failed_last =
                upkeep.last().filter(|it| !it.request.is_served() && it.entry.t_ms < process.ms.end);
            let uncertain = failed_last.and_then(|it| life.credential(it.request.renews));
            if process.exit_of(ExitKind::Restarted).is_none()
                && uncertain.is_some_and(|held| held.end_ms > process.ms.end)
            {
                found.undecided =
                    Some(format!("had not repeated a failed renewal of its {} when it ended", all[0].name()));
            }
            let is_test =
                |sent_ms: f64| life.outages.is_empty() || life.outages.iter().any(|it| it.contains(&sent_ms));
            found.tested += upkeep.iter().filter(|it| is_test(it.sent_ms)).count() as u64;
        }
    }
    let missed = missed_aims(life).join(", ");
    let notes = [
        (longest_ms > 0.0).then(|| {
            format!("was without a valid credential for up to {} after a fault", seconds(longest_ms))
        }),
        (unnoticed_ms > 0.0)
            .then(|| format!("passed its health check without a lease for up to {}", seconds(unnoticed_ms))),
        unused_end_ms.map(|t_ms| format!("let a token end unused at {}", seconds(t_ms))),
        (!missed.is_empty()).then(|| format!("sent no renewal during {missed}")),
    ];
    if found.violations.is_empty() {
        found.note = notes.into_iter().flatten().reduce(|first, second| format!("{first}, and {second}"));
    }
}

fn tries_to_log_in(life: &Life, ms: &Range<f64>) -> bool {
    life.requests_in(ms).any(|it| it.request.is_login())
}

/// An application may fetch a credential only when it has work for it.
fn is_needed(life: &Life, lapse: &Lapse, is_renewed: bool, found: &mut Findings) -> bool {
    let issued = lapse.lost.issued;
    if issued.kind == HeldKind::Token {
        let has_another = life
            .credentials
            .iter()
            .any(|it| it.is_of_login() && it.entry.t_ms < lapse.ms.end && it.end_ms > lapse.ms.start);
        let mut with_token = life.requests_in(&lapse.ms).filter(|it| it.request.token == Some(issued.number));
        let is_used = with_token.any(|it| it.request.renews != Some(issued.number));
        // An Agent, for one, hands its token to programs whose requests are not recorded.
        let is_for_others = || life.spec.is_none() || Usage::of(life).kind == DependencyKind::Token;
        return !lapse.is_replaced && !has_another && (is_used || is_renewed && is_for_others());
    }
    if issued.kind == HeldKind::Certificate {
        return life.spec.is_some();
    }
    if is_renewed || life.spec.is_none() {
        return is_renewed;
    }
    if lapse.is_replaced && life.health.is_empty() && !is_in_time(life, lapse, &[]) {
        found.undecided = Some(format!(
            "replaced its {} only after it had ended; --probe would show whether it missed it",
            lapse.lost.name()
        ));
    }
    !lapse.is_replaced
        || life.unhealthy().iter().any(|(ms, _)| ms.start < lapse.ms.end && lapse.ms.start < ms.end)
}

/// The lost credential, or the token that took it along.
fn culprit<'l>(life: &'l Life, lapse: &Lapse<'l>) -> &'l Credential<'l> {
    match life.credential(lapse.lost.issued.token) {
        Some(token) if lapse.lost.ends_with_token => token,
        _ => lapse.lost,
    }
}

/// When a fault that explains the lapse became known to the application.
fn disturbed_from_ms(life: &Life, lapse: &Lapse) -> Option<f64> {
    let lost = lapse.lost;
    if lost.end == End::RevokedByFault {
        let told = life.requests_in(&lapse.ms).find(|it| it.request.renews == Some(lost.issued.number));
        return Some(told.map_or(lost.expires_ms, |it| it.sent_ms.min(lost.expires_ms)));
    }
    let outages =
        life.outages_in(culprit(life, lapse).last_entry().t_ms..lapse.ms.start + REPLACED_WITHIN_MS);
    outages.last().map(|outage| outage.start)
}

/// When renewals and replacements got a server error or no response. The probe of the route misses a server
/// that fails only those, as it does behind a slow database.
fn failed_upkeep_ms(life: &Life, lapse: &Lapse) -> Vec<f64> {
    let requests = life.requests_in(&(culprit(life, lapse).last_entry().t_ms..lapse.ms.end));
    let failed = requests.filter(|it| it.is_failed_by_server() && life.maintains_any(it.request));
    failed.map(|it| it.sent_ms).collect()
}

/// The longest time in which the application could have ended the lapse, if each of `failed_ms` starts that
/// time again. `None` if nothing excuses a lapse of any length.
fn chance_ms(life: &Life, lapse: &Lapse, failed_ms: &[f64]) -> Option<f64> {
    // No time helps with a token that cannot be replaced.
    if lapse.lost.is_given() {
        return None;
    }
    let from_ms = disturbed_from_ms(life, lapse)
        .or(failed_ms.first().copied().filter(|ms| *ms < lapse.ms.start))
        .or(lapse.lost.is_of_login().then_some(lapse.ms.start))?;
    let starts = [from_ms].into_iter().chain(failed_ms.iter().copied().filter(|ms| *ms > from_ms));
    let ends = starts.clone().skip(1).chain([lapse.ms.end]);
    starts.zip(ends).map(|(start, end)| life.chance_ms(start..end)).reduce(f64::max)
}

/// Whether a fault explains the lapse, and the application's time to recover covers it.
fn is_in_time(life: &Life, lapse: &Lapse, failed_ms: &[f64]) -> bool {
    chance_ms(life, lapse, failed_ms).is_some_and(|ms| ms <= life.within_ms())
}

fn judge_lapse(life: &Life, lapse: &Lapse, found: &mut Findings) {
    let lost = lapse.lost;
    let culprit = culprit(life, lapse);
    let is_token = lost.issued.kind == HeldKind::Token;
    if life.is_outlasted_by_outage(culprit) {
        found.undecided = Some(OUTLASTED.into());
        return;
    }
    if let Some(reason) = real_ttl::slow_renewal(life, culprit) {
        found.undecided = Some(reason);
        return;
    }
    if is_in_time(life, lapse, &[]) {
        if !lapse.is_replaced && life.spec.is_none_or(|spec| !spec.restart) {
            found.undecided =
                Some(format!("ended without its {}, before its time to recover was over", lost.name()));
        }
        return;
    }
    if is_in_time(life, lapse, &failed_upkeep_ms(life, lapse)) {
        found.undecided = Some(format!(
            "lost its {} while its requests got a server error or no response, although the cluster \
             served others; check its timeout and the server's log",
            lost.name()
        ));
        return;
    }
    let since_renewal = life.requests_in(&(culprit.last_entry().t_ms..lapse.ms.start));
    let is_certificate = lost.issued.kind == HeldKind::Certificate;
    let is_upkeep = |sent: &Requests| {
        life.maintains(sent.request, &culprit.issued.source) || is_certificate && sent.request.is_login()
    };
    let failed: Vec<_> = since_renewal.filter(|it| is_upkeep(it) && it.has_failed()).collect();
    let name = culprit.name();
    let cause = match (lost.end, failed.first()) {
        (End::RevokedByFault, _) if is_token => "did not replace its revoked token".into(),
        (End::RevokedByFault, _) => {
            format!("did not replace its {} after its token was revoked", lost.name())
        }
        (End::Released, _) => {
            format!("revoked the token of its {}, and went on using the lease", lost.name())
        }
        (End::MaxTtl, _) if lost.ends_with_token => {
            format!("lost its {} when its token reached the maximum TTL", lost.name())
        }
        (End::MaxTtl, _) => format!("did not replace its {name} at the maximum TTL"),
        (_, Some(first)) => {
            let count = counted(failed.iter().map(|it| u64::from(it.count)).sum(), "failed request");
            format!("stopped renewing its {name} after {count}{}", life.fault_phrase("during", first.sent_ms))
        }
        _ if lost.ends_with_token => {
            format!("lost its {} when the token that had requested it expired", lost.name())
        }
        _ if is_certificate => format!("did not replace its {name} in time"),
        _ if culprit.renewals.is_empty() => format!("neither renewed nor revoked its {name}"),
        _ => {
            let fault = disturbed_from_ms(life, lapse).map(|_| life.fault_phrase("during", lapse.ms.start));
            format!("stopped renewing its {name}{}", fault.unwrap_or_default())
        }
    };
    let harm = match lost.issued.database_user {
        Some(_) => "Its database user expired".into(),
        None if is_certificate => "The certificate expired".into(),
        None => format!("The {} ended", lost.issued.kind.name()),
    };
    let length = seconds(lapse.ms.end - lapse.ms.start);
    let sequel = if lapse.is_replaced {
        format!("was replaced {length} later")
    } else {
        format!("had not been replaced {length} later")
    };
    let in_vain = life.requests_in(&lapse.ms).filter(|it| it.request.renews == Some(lost.issued.number));
    let in_vain: u64 = in_vain.filter(|it| it.request.is_rejected()).map(|it| u64::from(it.count)).sum();
    let sequel = if in_vain >= REFUSALS_MIN as u64 && !is_token {
        format!(
            "{sequel}. It tried {in_vain} times to renew the ended lease, instead of requesting a new one"
        )
    } else {
        sequel
    };
    let evidence = [culprit.last_entry()].into_iter().chain(failed.first().map(|it| it.entry));
    let code = match lost.issued.kind {
        HeldKind::Token => Code::AppTokenLost,
        HeldKind::Lease => Code::AppLeaseLost,
        HeldKind::Certificate => Code::AppCertificateLost,
    };
    found.violate(code, format!("{cause}. {harm} at {}, and {sequel}", seconds(lapse.ms.start)), evidence);
}

pub fn lanes(facts: &Facts) -> Vec<CredentialLane> {
    let mut lanes = Vec::new();
    for life in Life::all(facts) {
        for (source, all) in life.sources(&(0.0..life.end_ms())) {
            let lapses_ms =
                life.processes.iter().flat_map(|process| match life.sources(&process.ms).get(source) {
                    Some(credential) => {
                        lapses(&life, credential, process).into_iter().map(|lapse| lapse.ms).collect()
                    }
                    None => Vec::from([process.ms.clone()]),
                });
            let failed =
                life.requests.iter().filter(|it| it.has_failed() && life.maintains(it.request, source));
            lanes.push(CredentialLane {
                application: life.id.to_owned(),
                kind: all[0].issued.kind,
                source: source.to_owned(),
                held_ms: all.iter().map(|held| (held.entry.t_ms, held.end_ms)).collect(),
                lapses_ms: lapses_ms.map(|ms| (ms.start, ms.end)).collect(),
                renewed_ms: all.iter().flat_map(|held| &held.renewals).map(|entry| entry.t_ms).collect(),
                failed_ms: failed.map(|it| it.sent_ms).collect(),
            });
        }
    }
    lanes
}
