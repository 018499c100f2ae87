//! `app-backs-off`: failures do not make an application send many more requests than it does anyway.

pub use super::has_data;

use super::life::{Life, Requests};
use super::{Checked, Findings, Invariant};
use crate::facts::Facts;
use vaultquake_model::ViolationCode as Code;

const WINDOW_S: f64 = 3.0;
const FAILURES_PER_S_MAX: f64 = 10.0;
/// Libraries try a request about three times.
const ATTEMPTS_MAX: f64 = 4.0;

pub(super) const INVARIANT: Invariant = Invariant {
    judge,
    why_irrelevant: |_| None,
    why_untested: |_| "none of its requests failed during an outage; add `seal: all` with `aim: start` to the timeline",
};

pub fn check(facts: &Facts) -> Checked {
    INVARIANT.check(facts)
}

/// Polling the state of a node loads it too, whatever it responds.
fn is_futile(life: &Life, sent: &Requests) -> bool {
    sent.has_failed() || sent.request.is_about_node() && life.is_in_outage(sent.sent_ms)
}

fn judge(life: &Life, found: &mut Findings) {
    let rate_from = |from_ms: f64| {
        let failed = life.requests_in(&(from_ms..from_ms + WINDOW_S * 1e3)).filter(|it| is_futile(life, it));
        failed.map(|it| f64::from(it.count)).sum::<f64>() / WINDOW_S
    };
    let failed = life.requests.iter().filter(|it| is_futile(life, it));
    found.tested =
        life.outages.iter().filter(|outage| life.requests_in(outage).any(Requests::has_failed)).count()
            as u64;
    let Some((peak, first)) = failed.map(|it| (rate_from(it.sent_ms), it)).max_by(|a, b| a.0.total_cmp(&b.0))
    else {
        return;
    };
    let calm = life.processes[0].ms.start..life.outages.first().map_or(life.end_ms(), |outage| outage.start);
    let served: u32 = life.requests_in(&calm).filter(|it| !it.has_failed()).map(|it| it.count).sum();
    let usual = f64::from(served) / ((calm.end - calm.start) / 1e3).max(1.0);
    let what = format!(
        "sent up to {peak:.1} failing requests a second{}, and {usual:.1} a second before",
        life.fault_phrase("after", first.sent_ms)
    );
    if peak > FAILURES_PER_S_MAX.max(ATTEMPTS_MAX * usual) {
        let is_redirected = first.request.is_redirected();
        let what = if is_redirected {
            format!("{what}. They were redirected to a leader that was gone")
        } else {
            what
        };
        found.violate(Code::AppRetryStorm, what, [first.entry])
    } else {
        found.note = Some(what)
    }
}
