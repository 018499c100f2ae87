//! `app-backs-off`: failures do not make an application send many more requests than it does anyway.

use super::life::{Life, Requests};
use super::{Checked, Findings, Invariant};
use crate::facts::Facts;
use vaultquake_model::{InvariantId, ViolationCode as Code};

const WINDOW_S: f64 = 3.0;
const FAILURES_PER_S_MAX: f64 = 10.0;
/// Libraries try a request about three times.
const ATTEMPTS_MAX: f64 = 4.0;

pub(super) const INVARIANT: Invariant = Invariant {
    id: InvariantId::AppBacksOff,
    judge,
    irrelevance_reason: |_| None,
    untested_reason: |_| "none of its requests failed during an outage; add `seal: all` with `aim: start` to the timeline",
};

pub fn has_data(facts: &Facts) -> bool {
    super::has_data(facts) && INVARIANT.has_data(facts)
}

pub fn check(facts: &Facts) -> Checked {
    INVARIANT.check(facts)
}

/// Polling the state of a node loads it too, whatever it responds.
fn is_futile(life: &Life, sent: &Requests) -> bool {
    sent.has_failed() || sent.request.is_about_node() && life.is_in_outage(sent.sent_ms)
}

/// Futile requests a second, in the window that begins at this moment.
fn futile_rate(life: &Life, from_ms: f64) -> f64 {
    let window = from_ms..from_ms + WINDOW_S * 1e3;
    let futile = life.requests_in(&window).filter(|sent| is_futile(life, sent));
    futile.map(|sent| f64::from(sent.count)).sum::<f64>() / WINDOW_S
}

/// Requests a second that did not fail, before the first outage.
fn usual_rate(life: &Life) -> f64 {
    let calm = life.processes[0].ms.start..life.outages.first().map_or(life.end_ms(), |outage| outage.start);
    let served: u32 = life.requests_in(&calm).filter(|sent| !sent.has_failed()).map(|sent| sent.count).sum();
    f64::from(served) / ((calm.end - calm.start) / 1e3).max(1.0)
}

fn judge(life: &Life, found: &mut Findings) {
    let noticed = life.outages.iter().filter(|outage| life.requests_in(outage).any(Requests::has_failed));
    found.tested = noticed.count() as u64;
    let futile = life.requests.iter().filter(|sent| is_futile(life, sent));
    let windows = futile.map(|first| (futile_rate(life, first.sent_ms), first));
    let Some((peak, first)) = windows.max_by(|(one, _), (other, _)| one.total_cmp(other)) else {
        return;
    };
    let usual = usual_rate(life);
    let mut message = format!(
        "sent up to {peak:.1} failing requests a second{}, and {usual:.1} a second before",
        life.fault_phrase("after", first.sent_ms)
    );
    if peak > FAILURES_PER_S_MAX.max(ATTEMPTS_MAX * usual) {
        if first.request.is_redirected() {
            message += ". They were redirected to a leader that was gone";
        }
        found.violate(Code::AppRetryStorm, message, [first.entry]);
    } else {
        found.note = Some(message);
    }
}
