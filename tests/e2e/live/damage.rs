//! Damaged stores, and the comparison of replicas.

use crate::harness::{Running, fast, finish, place, result, vaultquake};
use vaultquake_model::Verdict;

pub const TESTS: &[(&str, fn())] = &[
    (
        "damage::a_cut_store_is_repaired_and_a_flipped_bit_is_found",
        a_cut_store_is_repaired_and_a_flipped_bit_is_found,
    ),
    ("damage::a_flipped_bit_spreads_from_the_leader", a_flipped_bit_spreads_from_the_leader),
    (
        "damage::a_snapshot_that_replaces_the_damage_is_no_pass",
        a_snapshot_that_replaces_the_damage_is_no_pass,
    ),
];
pub const WEEKLY: &[&str] = &["damage::a_flipped_bit_spreads_from_the_leader"];

fn a_cut_store_is_repaired_and_a_flipped_bit_is_found() {
    let timeline = "{ at: 0s, corrupt: n2, damage: truncate, heal_after: 1s }, \
                    { at: 2s, corrupt: n3, repair: never, heal_after: 1s, when: whole }";
    let result = result(&finish(Running::scenario(&place("damaged"), &fast(timeline))).folder);
    let row = |id| result.invariants.iter().find(|row| row.id == id).unwrap();
    for id in ["server-sound", "no-lost-writes", "damage-repaired"] {
        assert_eq!(row(id).verdict, Verdict::Pass, "{:?}", row(id));
    }
    let [found] = &row("replicas-equal").violations[..] else { panic!("{:?}", row("replicas-equal")) };
    assert!(found.summary.ends_with("differs on n3: it has the bit that f2 flipped"), "{found:?}");
}

/// The run fails unless all of its known findings occur.
fn a_flipped_bit_spreads_from_the_leader() {
    let directory = place("spread");
    finish(Running::start(
        &directory,
        vaultquake().args(["run", "flipped-bit", "--out"]).arg(directory.join("out")),
    ))
    .ended
    .expect_code(0);
}

/// The slow KMS keeps the node down for longer than the leader keeps its log.
fn a_snapshot_that_replaces_the_damage_is_no_pass() {
    let timeline =
        "{ at: 0s, degrade: kms, delay: 1s, heal_after: 15s }, { at: 2s, corrupt: follower, heal_after: 1s }";
    let scenario = fast(timeline)
        .replace("multiplier: 1 }", "multiplier: 2, trailing_logs: 1 }\nseal: transit")
        .replace("no-lost-writes", "damage-not-served");
    let result = result(&finish(Running::scenario(&place("replaced"), &scenario)).folder);
    assert_eq!(result.verdict, Verdict::Inconclusive);
    assert!(result.reasons.concat().contains("a snapshot replaced the damaged file"), "{:?}", result.reasons);
}
