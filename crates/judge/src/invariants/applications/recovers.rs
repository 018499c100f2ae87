//! `app-recovers`: an application keeps running, and does after an outage what it did before.

pub use super::has_data;

use super::life::{ExitKind, Life, OUTLASTED, RESOLUTION_MS, Requests};
use super::usage::Usage;
use super::{Checked, Findings, Invariant, jobs, real_ttl};
use crate::facts::{Facts, seconds};
use std::collections::BTreeMap;
use std::ops::Range;
use vaultquake_model::{InvariantId, RecordedRequest, ViolationCode as Code, counted};

/// The requests to a mount are regular if they succeeded so often, and over so long a time.
const REGULAR: (usize, f64) = (3, 5_000.0);
const HANG_MS: f64 = 5_000.0;

pub(super) const INVARIANT: Invariant = Invariant {
    id: InvariantId::AppRecovers,
    judge,
    irrelevance_reason: |_| None,
    untested_reason: |_| "no request or health check followed an outage; raise `recovery.hold`",
};

pub fn check(facts: &Facts) -> Checked {
    INVARIANT.check(facts)
}

fn judge(life: &Life, found: &mut Findings) {
    if life.has_lost_given_token() {
        found.undecided = Some(OUTLASTED.into());
        return;
    }
    if let Some(reason) = life.credentials.iter().find_map(|held| real_ttl::slow_renewal(life, held)) {
        found.undecided = Some(reason);
        return;
    }
    let with_valid_token = life.requests.iter().filter(|it| life.ended_token(it).is_none());
    if let Some(missing) = RecordedRequest::missing(with_valid_token.map(|it| it.request)) {
        found.undecided = Some(format!("lacks something, because {missing}"));
        if life.processes[0].ms.end < life.outages.first().map_or(f64::INFINITY, |outage| outage.start) {
            return;
        }
    }
    if life.is_job {
        return jobs::judge_runs(life, found);
    }
    let exits = || life.processes.iter().flat_map(|process| &process.exit);
    for exit in exits().filter(|exit| exit.kind == ExitKind::Final) {
        let t_ms = exit.entry.t_ms;
        let what = format!(
            "ended with {} at {}{}",
            exit.how,
            seconds(t_ms),
            life.fault_phrase("after", t_ms - RESOLUTION_MS)
        );
        let may_be_job =
            exit.how == "exit code 0" && life.health.is_empty() && life.has_ended_before_any_outage();
        let what = if may_be_job { format!("{what}. If it is a job, add --app-kind job") } else { what };
        found.violate(Code::AppExited, what, [exit.entry]);
    }
    if !found.violations.is_empty() {
        return;
    }
    let restarts = exits().next().map(|_| format!("needed {}", counted(exits().count() as u64, "restart")));
    let waits_ms =
        life.requests.iter().filter(|it| it.request.status.is_some()).map(|it| it.entry.t_ms - it.sent_ms);
    let waited = waits_ms.reduce(f64::max).filter(|ms| *ms > HANG_MS);
    let waited = waited
        .map(|ms| format!("waited about {} for a response, so its timeout was not tested", seconds(ms)));
    found.note = restarts.into_iter().chain(waited).reduce(|first, second| format!("{first}, and {second}"));
    for (ms, entry) in life.unhealthy() {
        let restarts = life
            .processes
            .iter()
            .any(|process| (ms.start - RESOLUTION_MS * 2.0..ms.end).contains(&process.ms.start));
        let startup_ms = if restarts { super::starts::startup_ms(life) } else { 0.0 };
        if life.chance_ms(ms.clone()) > life.within_ms() + startup_ms {
            let what = format!(
                "failed its health check for {}{}",
                seconds(ms.end - ms.start),
                life.fault_phrase("after", ms.start)
            );
            found.violate(Code::AppUnhealthy, what, [entry]);
        } else if ms.start < ms.end && ms.end >= life.end_ms() {
            found.undecided = Some("failed its health check when the run ended".into());
        }
    }
    let usage = Usage::of(life);
    if !usage.rereads_after_logins {
        for process in &life.processes {
            judge_regular_requests(life, &process.ms, found);
        }
    }
    let works_after = |t_ms: f64| {
        t_ms < life.end_ms() && !life.health.is_empty()
            || life.requests_in(&(t_ms - RESOLUTION_MS..life.end_ms())).any(|it| it.request.is_served())
    };
    if usage.is_only_at_start()
        || works_after(life.outages_in(0.0..life.end_ms()).last().map_or(0.0, |outage| outage.end))
    {
        found.tested = life.outages.len().max(1) as u64;
    }
}

/// Other invariants judge the requests for tokens and leases.
fn judge_regular_requests(life: &Life, ms: &Range<f64>, found: &mut Findings) {
    let sources = life.sources(ms);
    let mut by_mount = BTreeMap::<_, Vec<&Requests>>::new();
    for sent in life.requests_in(ms).filter(|it| it.request.is_served()) {
        if let Some(mount) = sent.request.mount()
            && !sources.contains_key(&*sent.request.path)
        {
            by_mount.entry(mount).or_default().push(sent);
        }
    }
    for (mount, served) in by_mount {
        let mut usual_ms = RESOLUTION_MS;
        for (index, last) in served.iter().enumerate() {
            let pause = last.sent_ms..served.get(index + 1).map_or(ms.end, |next| next.sent_ms);
            let is_regular = index + 1 >= REGULAR.0 && last.sent_ms - served[0].sent_ms >= REGULAR.1;
            let due_ms = pause.start + 2.0 * usual_ms;
            let outage =
                if is_regular { life.outages_in(pause.start..due_ms.min(pause.end)).next() } else { None };
            let Some(outage) = outage else {
                usual_ms = usual_ms.max(life.chance_ms(pause));
                continue;
            };
            let fault = life.fault_phrase("after", outage.start + RESOLUTION_MS);
            if life.chance_ms(due_ms..pause.end) > life.within_ms() {
                let what = format!(
                    "was not served by {mount}/ for {}{fault}; before, it was at least every {}",
                    seconds(pause.end - pause.start),
                    seconds(usual_ms)
                );
                found.violate(Code::AppNotServed, what, [last.entry]);
            } else if pause.end >= life.end_ms() {
                found.undecided = Some(format!(
                    "had not been served by {mount}/ again{fault} when the run ended; raise `recovery.hold`"
                ));
            }
        }
    }
}
