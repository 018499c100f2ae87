//! Each check of a storage migration fails for its own reason, and never for the machine's.

use super::findings::{Setback, arrival, blame_exit};
use super::served::compare;
use crate::old_store::Entries;
use vaultquake_cluster::backend::{ClusterError, UnexpectedExit};
use vaultquake_model::Verdict::{Fail, Inconclusive, Pass};
use vaultquake_model::rehearsal::testing::copy_facts;
use vaultquake_model::{Inventory, NodeId};

#[test]
fn an_entry_arrives_only_with_the_same_bytes() {
    let store = |byte| Entries::from([("logical/a/payroll".to_owned(), vec![byte])]);
    assert_eq!(arrival(store(1), store(1)).verdict, Pass);
    for new in [store(2), Entries::new()] {
        let check = arrival(store(1), new);
        assert!(check.verdict == Fail && check.text.contains("in logical/a/ of"), "{check:?}");
    }
}

#[test]
fn what_is_gone_fails_and_what_was_not_read_is_undecided() {
    let verdict = |change: fn(&mut Inventory)| {
        let before = copy_facts().control.unwrap();
        let mut after = before.clone();
        change(&mut after);
        compare(&before, &after).0
    };
    assert_eq!(verdict(|_| {}), Pass);
    assert_eq!(verdict(|after| after.things.truncate(1)), Fail);
    assert_eq!(verdict(|after| after.secrets[0].digests[0].digest = None), Fail);
    assert_eq!(verdict(|after| after.secrets[0].digests.clear()), Fail);
    assert_eq!(
        verdict(|after| (after.secrets[0].digests, after.secrets[0].unread) = (vec![], 1)),
        Inconclusive
    );
}

#[test]
fn only_the_servers_own_end_is_a_failure() {
    let verdict = |code, how: &str, said: &str| {
        let ended = ClusterError::Ended { node: NodeId::new("n1"), how: how.into(), said: vec![said.into()] };
        Setback::of(&blame_exit(ended.into(), &UnexpectedExit::of_code(how.into(), code))).verdict
    };
    for how in ["exit code 2", "signal 9", "it is gone"] {
        assert_eq!(verdict(2, how, "panic: nil pointer"), Fail);
        assert_eq!(verdict(2, how, "fatal error: out of memory"), Inconclusive);
        assert_eq!(verdict(128 + 9, how, ""), Inconclusive);
    }
    let Setback { verdict, reason } =
        Setback::of_command("Error migrating: too large for key logical/a/pay roll");
    assert!(verdict == Fail && reason.contains("too large") && !reason.contains("roll"), "{reason}");
    assert_eq!(Setback::of_command("Error migrating: no space left on device").verdict, Inconclusive);
}
