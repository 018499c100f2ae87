//! `sealed-unhealthy`: a sealed node never passes its health check.
//!
//! Load balancers and readiness probes send clients to every node that returns 200 for
//! `sys/health?standbyok=true`. A node counts as sealed from the first to the last poll that saw it sealed.
//! Checks that were under way at either end prove nothing.

use super::{Checked, line, violation, when};
use crate::facts::{Facts, HealthCheck, RoleTrack, Spans};
use vaultquake_model::{Role, Verdict, ViolationCode as Code};

/// One second of health checks.
const RESPONSES_MIN: u64 = 4;

/// Every restarted node is sealed for a moment. That moment alone is too short for a row.
pub fn has_data(facts: &Facts) -> bool {
    let found = check(facts);
    found.coverage == Verdict::Pass || !found.violations.is_empty()
}

pub fn check(facts: &Facts) -> Checked {
    let mut checked = 0;
    let mut violations = Vec::new();
    for track in &facts.roles {
        for check in responses_while_sealed(facts, track) {
            checked += 1;
            if check.status == 200 {
                let summary = format!("{} passed its health check while it was sealed", track.node);
                violations.push(violation(
                    Code::HealthyWhileSealed,
                    summary,
                    vec![line(&check.entry(&track.node))],
                ));
            }
        }
    }
    let few = format!("sealed nodes responded to only {checked} health checks; {RESPONSES_MIN} are needed");
    Checked::new(checked, [when(checked < RESPONSES_MIN, few)], violations)
}

/// A node's checks are sent one after the other, so each was certainly sent after the one before was
/// recorded.
fn responses_while_sealed(facts: &Facts, track: &RoleTrack) -> Vec<HealthCheck> {
    let sealed: Spans<()> =
        track.seen_as(Role::Sealed).map(|(from_ms, to_ms)| (from_ms, to_ms, ())).collect();
    // A time that begins before the first check and ends after the second.
    let was_sealed = |pair: &[HealthCheck]| sealed.touching(pair[1].t_ms, pair[0].t_ms).next().is_some();
    let pairs = facts.health_checks(&track.node).windows(2);
    pairs.filter(|pair| pair[1].status != 0 && was_sealed(pair)).map(|pair| pair[1]).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariants::testing::verdict;
    use vaultquake_model::Event;
    use vaultquake_model::record::SavedRun;
    use vaultquake_model::testing::*;

    /// n3 is seen sealed from 12 s to 22 s, and is checked four times a second.
    fn run(status_at: fn(f64) -> u16) -> SavedRun {
        let sealed = RunBuilder::new()
            .phases(2e3, 12e3, 23e3, 40e3)
            .role("n3", 12_000.0, Role::Sealed, 11_980.0)
            .role("n3", 22_000.0, Role::Standby, 21_980.0);
        let times = (0..160).map(|count| f64::from(count) * 250.0 + 100.0);
        let health = |t_ms| Event::Health { node: node("n3"), status: status_at(t_ms), latency_ms: 1.0 };
        times.fold(sealed, |run, t_ms| run.event(t_ms, health(t_ms))).build()
    }

    #[test]
    fn passes_when_only_checks_at_the_edges_succeed() {
        let (passed, found) =
            verdict(check, &run(|t_ms| if (12.2e3..22e3).contains(&t_ms) { 503 } else { 200 }));
        assert_eq!((passed, found.checked), (Verdict::Pass, 39));
    }

    #[test]
    fn fails_when_a_sealed_node_is_healthy_once() {
        let (failed, found) =
            verdict(check, &run(|t_ms| if (15e3..15.2e3).contains(&t_ms) { 200 } else { 503 }));
        assert_eq!((failed, found.violations.len()), (Verdict::Fail, 1));
        assert_eq!(found.violations[0].summary, "n3 passed its health check while it was sealed");
    }

    #[test]
    fn inconclusive_when_no_node_was_sealed_or_none_responded() {
        for run in [steady_run().build(), run(|_| 0)] {
            assert_eq!(verdict(check, &run).0, Verdict::Inconclusive);
            assert!(!has_data(&Facts::of(&run)));
        }
    }
}
