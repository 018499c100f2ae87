//! Faults on nodes that have no key shares.

use crate::harness::{FAST_STEADY, Running, finish, place, result};
use vaultquake_model::{FaultKind, Verdict};

pub fn a_sealed_node_is_restarted() {
    let random = "random: { for: 5s, every: 10s, lasts: 4s, faults: { seal: 1 }, targets: { leader: 1 } }";
    let scenario = format!("{FAST_STEADY}seal: transit\n{random}\n");
    let result = result(&finish(Running::scenario(&place("auto-unseal"), &scenario)).folder);
    assert_eq!(result.verdict, Verdict::Pass, "{:?}", result.reasons);
    assert!(result.faults[0].kind == FaultKind::Seal && result.faults[0].healed_ms.is_some());
}
