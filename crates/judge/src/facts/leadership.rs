//! When each node certainly led, and therefore which responses came from the leader.

use super::{RoleTrack, Spans};
use crate::history::Terms;
use vaultquake_model::{Operation, Role};

/// For each node, the times in which it certainly led.
///
/// A node leads from the first to the last of consecutive polls that saw it active. Another node may also
/// have been active just before or after the polls that saw it. So its claim is extended to the neighbouring
/// polls that saw another role, and this time counts for nobody. A node that does not respond claims nothing.
/// Meanwhile, a node that still claims to lead is judged as the leader.
pub struct Leadership {
    pub(crate) terms: Terms,
}

impl Leadership {
    pub fn of_roles(roles: &[RoleTrack]) -> Self {
        let led = roles.iter().enumerate().map(|(index, track)| {
            let others = roles.iter().enumerate().filter(|(other, _)| *other != index);
            let claims = others.flat_map(|(_, other)| other.may_be_active());
            let claims: Spans<(f64, f64)> = claims.map(|claim| (claim.0, claim.1, claim)).collect();
            let led = track.seen_as(Role::Active).flat_map(|(start_ms, last_ms)| {
                let rivals = claims.touching(start_ms, last_ms);
                rivals.fold(vec![(start_ms, last_ms)], |led, &(from_ms, to_ms)| {
                    led.into_iter().flat_map(|span| without(span, from_ms, to_ms)).collect()
                })
            });
            (track.node.clone(), led.collect())
        });
        Self { terms: Terms::new(led) }
    }

    /// Whether the node of this request led from before it was sent until after its response.
    pub fn answered(&self, op: &Operation) -> bool {
        Terms::cover(self.terms.led_by(op.node.as_ref()), op.sent_us, op.done_us)
    }
}

/// What remains of a time span without the time from `from_ms` to `to_ms`.
fn without((start_ms, end_ms): (f64, f64), from_ms: f64, to_ms: f64) -> impl Iterator<Item = (f64, f64)> {
    let before = (start_ms, end_ms.min(from_ms));
    let after = (start_ms.max(to_ms), end_ms);
    let whole = end_ms < from_ms || start_ms > to_ms;
    let parts = if whole { [Some((start_ms, end_ms)), None] } else { [Some(before), Some(after)] };
    parts.into_iter().flatten().filter(|(start_ms, end_ms)| start_ms < end_ms)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::facts::Facts;
    use vaultquake_model::testing::*;

    fn read_from(name: &str, sent_ms: f64, done_ms: f64) -> Operation {
        let run = steady_run().build();
        let sent_us = (sent_ms * 1e3) as u64;
        let done_us = (done_ms * 1e3) as u64;
        Operation { node: Some(node(name)), sent_us, done_us, ..run.history[0].clone() }
    }

    #[test]
    fn only_the_time_that_polls_vouch_for_is_led() {
        let run = kill_run().build();
        let facts = Facts::of(&run);
        let leadership = facts.leadership();
        for (node, sent_ms, done_ms, led) in [
            ("n1", 5_000.0, 5_001.0, true),
            ("n2", 5_000.0, 5_001.0, false),
            // The last poll that saw n1 active was at 12.0 s.
            ("n1", 11_999.0, 12_000.0, true),
            ("n1", 11_999.0, 12_001.0, false),
            ("n1", 12_001.0, 22_000.0, false),
            // The first poll that saw n2 active was at 22.8 s.
            ("n2", 22_799.0, 22_801.0, false),
            ("n2", 22_800.0, 22_801.0, true),
            ("n1", 30_000.0, 30_001.0, false),
        ] {
            let op = read_from(node, sent_ms, done_ms);
            assert_eq!(leadership.answered(&op), led, "{node} {sent_ms} {done_ms}");
        }
    }

    #[test]
    fn a_second_claim_takes_its_time_away_from_both() {
        let run = RunBuilder::new()
            .phases(0.0, 1e3, 2e3, 5e3)
            .role("n2", 2_000.0, Role::Active, 1_980.0)
            .role("n2", 3_020.0, Role::Standby, 3_000.0)
            .build();
        let facts = Facts::of(&run);
        let leadership = facts.leadership();
        for (node, sent_ms, led) in [
            ("n1", 1_970.0, true),
            ("n1", 1_979.5, false),
            ("n1", 2_500.0, false),
            ("n2", 2_500.0, false),
            ("n1", 3_010.0, false),
            ("n1", 3_021.0, true),
        ] {
            assert_eq!(
                leadership.answered(&read_from(node, sent_ms, sent_ms + 1.0)),
                led,
                "{node} {sent_ms}"
            );
        }
    }
}
