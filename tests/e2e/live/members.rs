//! A run in which one node stays dead and another joins.

use crate::harness::{Running, fast, finish, place, result};
use vaultquake_model::Verdict;

pub fn a_dead_voter_costs_the_quorum() {
    let timeline =
        "{ at: 0s, kill: n3 }, { at: 1s, join: n4 }, { at: 2s, kill: follower, heal_after: 4s, when: whole }";
    let finished = finish(Running::scenario(&place("dead-voter"), &fast(timeline)));
    // No write is lost, and the dead node is no failure to recover.
    finished.ended.expect_code(0);
    let result = result(&finished.folder);
    let mttr = result.objectives.iter().find(|row| row.id == "failover.mttr").unwrap();
    assert_eq!(mttr.verdict, Verdict::Fail);
    assert!(mttr.note.contains("2 of 4 voters were left (n3 is dead and still a voter)"), "{}", mttr.note);
}
