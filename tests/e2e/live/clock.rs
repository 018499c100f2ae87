//! Nodes with a wrong clock.

use crate::harness::{Running, fast, finish, place, result};

pub const TESTS: &[(&str, fn())] = if cfg!(target_arch = "x86_64") {
    &[("clock::a_restarted_follower_that_is_ahead_leads", a_restarted_follower_that_is_ahead_leads)]
} else {
    &[]
};
pub const WEEKLY: &[&str] =
    if cfg!(target_arch = "x86_64") { &["clock::a_restarted_follower_that_is_ahead_leads"] } else { &[] };

/// The token ends early only if the offset outlives the restart.
fn a_restarted_follower_that_is_ahead_leads() {
    let timeline = "{ at: 0s, expire: token, ttl: 20s }, { at: 1s, clock: n2, by: 20s, heal_after: 18s }, \
                    { at: 2s, kill: n2, heal_after: 1s }, { at: 12s, step-down: leader, to: n2 }";
    let scenario = fast(timeline).replace("expect: [", "expect: [token-expiry, ");
    let finished = finish(Running::scenario(&place("clock"), &scenario));
    finished.ended.expect_code(0);
    let result = result(&finished.folder);
    let clock = &result.faults[1];
    assert!(clock.evidence.contains("s ahead") && clock.heal_evidence.contains("is right"), "{clock:?}");
    let expiry = result.invariants.iter().find(|row| row.id == "token-expiry").unwrap();
    assert!(expiry.note.contains("early on n1, n2, n3 (within the clock offset)"), "{}", expiry.note);
}
