//! The line that says how a long run is going.

use std::time::Duration;
use vaultquake_model::{Span, thousands};
use vaultquake_run::runner::{ErrorBudget, RunStatus};

/// When the next permanent line is due, if the last one was at `shown`. A log of CI gets about a hundred, the
/// first ones early, and one at least every five minutes, because some systems end a job that is silent for
/// ten.
pub fn next_line_at(shown: Duration, planned: Duration) -> Duration {
    shown + shown.min(planned / 100).clamp(Duration::from_secs(10), Duration::from_secs(300))
}

pub fn describe(status: &RunStatus) -> String {
    let RunStatus { elapsed, planned, requests, failed, faults, budget } = *status;
    let percent = (100 * elapsed.as_millis() / planned.as_millis().max(1)).min(100);
    let mut parts = vec![match planned.checked_sub(elapsed) {
        Some(left) => format!("{percent} %, {} left", in_seconds(left)),
        None => "finishing".to_owned(),
    }];
    parts.extend(budget.map(|ErrorBudget { used, month }| {
        if month.is_zero() {
            format!("{} down, and no error budget", in_seconds(used))
        } else {
            let share = 100.0 * used.as_secs_f64() / month.as_secs_f64();
            format!(
                "{share:.1} % of the month's error budget used ({} of {})",
                in_seconds(used),
                in_seconds(month)
            )
        }
    }));
    parts.push(format!("{} of {} requests failed", thousands(failed), thousands(requests)));
    if faults > 0 {
        parts.push(format!("fault {}", thousands(faults)));
    }
    parts.join(" · ")
}

pub fn in_seconds(time: Duration) -> Span {
    Span::from_secs(time.as_secs_f64().round() as u64)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_line_has_the_progress_the_time_left_and_the_budget() {
        let secs = Duration::from_secs;
        let budget = Some(ErrorBudget { used: secs(26), month: secs(260) });
        let status = RunStatus {
            elapsed: secs(7200),
            planned: secs(28_800),
            requests: 720,
            failed: 3,
            faults: 240,
            budget,
        };
        let expected = "25 %, 6h left · 10.0 % of the month's error budget used (26s of 4m20s) · 3 of 720 \
                        requests failed · fault 240";
        assert_eq!(describe(&status), expected);
        assert_eq!([0, 40, 7200].map(|at| next_line_at(secs(at), status.planned)), [10, 80, 7488].map(secs));
        let over = RunStatus { elapsed: secs(28_801), faults: 0, budget: None, ..status };
        assert_eq!(describe(&over), "finishing · 3 of 720 requests failed");
    }
}
