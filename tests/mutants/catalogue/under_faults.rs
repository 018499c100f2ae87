//! Mutants under faults: cut-off nodes, nodes that cannot audit, and restored clusters. Each has its own
//! cluster.

use super::{
    AUDIT, EXPIRED, LEADER, LOST, MINORITY, Mutant, NEWEST, NOTHING, ORDER, RENEWED, SERVED, SESSION,
    SNAPSHOT,
};
use crate::bugs::{certificates, legal, read_back, under_faults, upgraded};

pub const MUTANTS: &[Mutant] = &[
    mutant!("clean-cut-off", "cut-off", legal::clean, "Nothing.", [], []),
    mutant!("clean-unaudited", "unaudited", legal::clean, "Nothing.", [], []),
    mutant!("clean-restored", "restored", legal::clean, "Nothing.", [], []),
    mutant!("clean-upgraded", "upgraded", legal::clean, "Nothing.", [], []),
    // The surviving node need not have received the newest writes.
    mutant!("clean-lost", "lost", legal::clean, "Nothing.", [], [LOST]),
    mutant!(
        "lost-from-the-middle",
        "lost",
        read_back::one_forgotten,
        "After the loss of a majority, one version of a secret is missing although newer ones exist.",
        [NEWEST, LOST],
        []
    ),
    mutant!("clean-certified", shows certificates::current, legal::clean, "Nothing.", []),
    mutant!(
        "certificate-before-for-some",
        shows certificates::sometimes_the_one_before,
        legal::clean,
        "One in three connections shows the previous, valid certificate instead of the expired one.",
        [EXPIRED]
    ),
    mutant!(
        "busy-with-a-certificate",
        shows certificates::current,
        certificates::busy_after_the_signal,
        "A node refuses all requests for 400 ms after it was asked to load a new certificate.",
        [RENEWED]
    ),
    mutant!(
        "handed-on-over-an-expired-one",
        shows certificates::current,
        certificates::not_handed_on_to_an_expired_leader,
        "Standbys forward nothing to a leader whose certificate has expired.",
        [EXPIRED]
    ),
    mutant!(
        "upgraded-forwards-nothing",
        "upgraded",
        upgraded::forwarding_broken,
        "The first upgraded node is healthy and answers reads, but no longer forwards writes to the leader.",
        [SERVED],
        []
    ),
    mutant!(
        "upgraded-is-slower",
        "upgraded",
        upgraded::slower,
        "Each upgraded node needs 200 ms more for a request.",
        ["no-slowdown"],
        []
    ),
    mutant!(
        "cut-off-acknowledges",
        "cut-off",
        under_faults::acknowledged_while_cut_off,
        "A leader that is cut off acknowledges writes but stores nothing.",
        [MINORITY, LOST],
        [AUDIT, LEADER, ORDER, SESSION]
    ),
    mutant!(
        "cut-off-hands-on",
        "cut-off",
        under_faults::handed_on_while_cut_off,
        "A node that is cut off still forwards writes to the new leader.",
        [MINORITY],
        []
    ),
    mutant!(
        "unaudited-reads",
        "unaudited",
        under_faults::read_unaudited,
        "A node that cannot audit still answers reads.",
        [NOTHING],
        []
    ),
    mutant!(
        "unaudited-writes",
        "unaudited",
        under_faults::written_unaudited,
        "A leader that cannot audit acknowledges writes that it rejected.",
        [NOTHING, LOST],
        [AUDIT, LEADER, ORDER, SESSION]
    ),
    mutant!(
        "snapshot-old",
        "restored",
        under_faults::old_snapshot,
        "The returned snapshot was taken when the load started.",
        [SNAPSHOT],
        []
    ),
    mutant!(
        "restored-corrupted",
        "restored",
        under_faults::restored_corrupted,
        "All versions of one secret have other values after the restore.",
        [SNAPSHOT],
        []
    ),
    mutant!(
        "restored-without-newest",
        "restored",
        under_faults::restored_without_newest,
        "The newest version of one secret is missing after the restore.",
        [SNAPSHOT],
        []
    ),
    mutant!(
        "slow-answers-under-cut",
        "cut-off",
        under_faults::slow_answers,
        "Answers to writes are delayed by 400 ms, so writes that were stored before the cut are \
         acknowledged after it.",
        [],
        []
    ),
    mutant!(
        "upgraded-comes-back-late",
        "upgraded",
        upgraded::slow_to_come_back,
        "A node refuses writes for 300 ms after it has restarted.",
        [],
        []
    ),
    mutant!(
        "snapshot-late",
        "restored",
        under_faults::late_snapshot,
        "The transfer of a snapshot takes 1.5 s, and clients keep writing meanwhile.",
        [],
        []
    ),
];
