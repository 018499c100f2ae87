//! The judging of restore drills, on facts that are made up.

use super::facts::{DrillFacts, NotRestored, ReadBack, Served, Unread, UnreadEntries};
use super::{judge_restore, runbook};
use crate::backups::{Backups, Condition, Contents, LoggedWrites, SnapshotFile};
use crate::copy::KeyShares;
use crate::sandbox::RestoreDrill;
use jiff::Timestamp;
use vaultquake_model::Verdict::{Fail, Inconclusive, Pass};
use vaultquake_model::rehearsal::platform::{Applier, Platform, StatefulSet};
use vaultquake_model::rehearsal::{
    CopyServer, PlannedCluster, RestoreReport, SnapshotTimeSource, StoredSize, WriteRateSource,
};
use vaultquake_model::{PlannedNode, Span, Verdict};

const HOUR_S: i64 = 3600;

fn at_hour(hour: i64) -> Timestamp {
    Timestamp::from_second(hour * HOUR_S).unwrap()
}

fn file(hour: i64, index: u64) -> SnapshotFile {
    let path = format!("backups/{hour}.snap").into();
    let taken_at_source = SnapshotTimeSource::Content;
    SnapshotFile { path, bytes: 1000, taken_at: at_hour(hour), taken_at_source, index: Some(index) }
}

fn contents(cluster: &str, folders: &[(&str, u64)]) -> Contents {
    let size = |entries| StoredSize { entries, bytes: entries * 100 };
    let folders = folders.iter().map(|(folder, entries)| (folder.to_string(), size(*entries))).collect();
    Contents { folders, cluster_info: Some(cluster.to_owned()), ..Contents::default() }
}

/// A good snapshot that is two hours old, and the one of six hours before, with a change.
fn judged(change: impl FnOnce(&mut RestoreDrill, &mut DrillFacts)) -> RestoreReport {
    let store = contents("a", &[("core/", 10), ("logical/kv/", 90)]);
    let backups = Backups {
        newest: file(6, 21_700),
        condition: Condition::Whole(store.clone()),
        previous: Some((file(0, 100), store)),
        broken: Vec::new(),
        newer_file: None,
    };
    let mut plan = RestoreDrill {
        cluster: Default::default(),
        backups,
        previous: None,
        has_audit_log: false,
        logged_writes: None,
        rto: None,
        rpo: None,
        began_at: at_hour(8),
        fixed_clock: None,
        keeps_copy: false,
        out: "reports".into(),
    };
    let names = [("logical/kv/", "secret/"), ("logical/cubby/", "cubbyhole/")];
    let mut facts = DrillFacts {
        has_plugins: false,
        read: ReadBack { readable: 95, of_the_seal: 5, ..ReadBack::default() },
        names: names.map(|(folder, name)| (folder.to_owned(), name.to_owned())).into(),
        served: Some(Served { took_ms: 38e3, steps: Vec::new(), has_hung: false }),
        former_names: [("logical/old/".to_owned(), "pki/".to_owned())].into(),
        not_restored: None,
        shares: None,
    };
    change(&mut plan, &mut facts);
    judge_restore(&plan, &facts, CopyServer { product: "Vault".into(), version: "2.0.1".into() }, 0.0)
}

#[track_caller]
fn assert_finding(report: &RestoreReport, verdict: Verdict, expected: &str) {
    assert!(report.verdict == verdict && report.findings[0].contains(expected), "{:?}", report.checks);
}

fn with_unread(reason: Unread) -> RestoreReport {
    judged(|_, facts| {
        facts.read.readable -= 1;
        let entries = UnreadEntries { count: 1, first_key: "logical/kv/…".into(), first_position: 40 };
        facts.read.unread.insert((reason, "logical/kv/".into()), entries);
    })
}

fn after(cluster: &str, folders: &[(&str, u64)]) -> RestoreReport {
    judged(|plan, _| plan.backups.previous = Some((file(0, 100), contents(cluster, folders))))
}

#[test]
fn a_good_snapshot_passes_with_what_would_be_lost() {
    let report = judged(|_, _| {});
    assert_eq!(
        report.headline,
        "The snapshot restores to 3 voters in 38 s, and no entry is unreadable. The writes of 2 h, about \
         7,200, would be lost."
    );
    assert_eq!((report.verdict, report.undecided, report.interval_ms), (Pass, 0, Some(21.6e6)));
    assert_eq!(report.write_rate_source, Some(WriteRateSource::RaftIndex));
}

#[test]
fn the_audit_log_is_preferred_and_no_rate_is_made_up() {
    let logged = judged(|plan, _| plan.logged_writes = Some(LoggedWrites { per_second: 0.5, span_ms: 60e3 }));
    assert_eq!((logged.lost_writes, logged.write_rate_source), (Some(3600), Some(WriteRateSource::AuditLog)));
    let alone = judged(|plan, _| plan.backups.previous = None);
    assert_eq!((alone.verdict, alone.lost_writes), (Pass, None));
}

#[test]
fn every_entry_is_accounted_for() {
    assert_finding(
        &with_unread(Unread::Damaged),
        Fail,
        "1 of 100 entries cannot be decrypted: 1 in secret/.",
    );
    assert_finding(&with_unread(Unread::Gone), Inconclusive, "1 of 100 entries could not be checked");
    assert_finding(&judged(|_, facts| facts.read.readable -= 2), Inconclusive, "2 of 100 entries");
}

#[test]
fn a_broken_newest_file_fails_and_names_the_whole_one() {
    let report = judged(|plan, facts| {
        plan.backups.condition = Condition::Broken { why: "it is empty".into() };
        *facts = DrillFacts::default();
    });
    assert_finding(&report, Fail, "The newest whole one is backups/0.snap, which is 8 h old");
    assert_eq!((report.newest_whole, report.age_ms), (Some("backups/0.snap".into()), None));
}

#[test]
fn a_restore_that_fails_is_the_snapshots_fault_only_with_damage() {
    for (is_damaged, verdict) in [(true, Fail), (false, Inconclusive)] {
        let not_restored = Some(NotRestored { is_damaged, reason: "the reason".into() });
        let report = judged(|_, facts| *facts = DrillFacts { not_restored, ..DrillFacts::default() });
        assert_finding(&report, verdict, "the reason");
        assert_eq!(report.undecided, 100);
    }
}

#[test]
fn the_rto_and_the_rpo_decide() {
    let limit = |seconds| Some(Span::from_secs(seconds));
    assert_eq!(judged(|plan, _| (plan.rto, plan.rpo) = (limit(38), limit(7200))).verdict, Pass);
    assert_finding(&judged(|plan, _| plan.rto = limit(37)), Fail, "over the RTO of 37 s");
    assert_finding(&judged(|plan, _| plan.rpo = limit(3600)), Fail, "over the RPO of 1 h");
    let hung = judged(|plan, facts| (plan.rto, facts.served.as_mut().unwrap().has_hung) = (limit(37), true));
    assert_finding(&hung, Inconclusive, "hung");
    let by_file = judged(|plan, _| {
        plan.rpo = limit(7200);
        plan.backups.newest.taken_at_source = SnapshotTimeSource::FileTime;
    });
    assert_finding(&by_file, Inconclusive, "time of its file");
    assert_finding(&judged(|plan, _| plan.began_at = at_hour(5)), Inconclusive, "ahead of this machine");
}

#[test]
fn the_snapshot_before_shows_what_went_missing() {
    assert_finding(&after("b", &[("logical/other/", 90)]), Fail, "another cluster");
    assert_finding(&after("a", &[("logical/old/", 3)]), Inconclusive, "the mount pki/ has vanished");
    assert_finding(&after("a", &[("logical/kv/", 181)]), Inconclusive, "secret/ has shrunk from 181 to 90");
    let churn = [("logical/kv/", 180), ("logical/cubby/", 500), ("sys/token/", 500), ("sys/expire/", 500)];
    assert_eq!(after("a", &churn).verdict, Pass);
    assert_finding(&judged(|plan, _| plan.backups.newest.index = Some(100)), Inconclusive, "still 100");
    assert_finding(&judged(|plan, _| plan.backups.newest.index = Some(99)), Fail, "went back");
}

#[test]
fn a_share_that_does_not_work_fails_although_enough_others_do() {
    let with = |wrong| {
        judged(|_, facts| {
            facts.shares =
                Some(crate::copy::KeyShares { needed: 3, issued: 5, given: 5, wrong, ..Default::default() })
        })
    };
    assert_eq!(with(Vec::new()).verdict, Pass);
    assert_finding(&with(vec![2, 5]), Fail, "shares 2 and 5 in --keys do not open");
}

#[test]
fn a_hang_is_known_by_its_signal_and_not_by_a_line_of_progress() {
    use std::time::Duration;
    use vaultquake_cluster::bootstrap::{Progress, Quiet};
    let verdict = |tell: fn(&dyn Progress)| {
        let steps = super::Steps::new(&Quiet);
        tell(&steps);
        let report = judged(|plan, facts| {
            plan.rto = Some(vaultquake_model::Span::from_secs(60));
            facts.served = Some(steps.served_after(Duration::from_secs(90)));
        });
        report.verdict
    };
    assert_eq!(verdict(|progress| progress.restore_hung()), Verdict::Inconclusive);
    assert_eq!(verdict(|progress| progress.step("the restore hangs", Duration::ZERO)), Verdict::Fail);
}

#[test]
fn the_runbook_says_before_its_steps_which_of_their_lines_were_never_run() {
    let introduction = |applier| {
        let cluster = PlannedCluster {
            platform: Some(Platform::Kubernetes(StatefulSet { applier, ..StatefulSet::default() })),
            nodes: (1..=3).map(PlannedNode::unnamed).collect(),
            ..PlannedCluster::default()
        };
        let shares = KeyShares { needed: 3, issued: 5, ..KeyShares::default() };
        let facts = DrillFacts { shares: Some(shares), ..DrillFacts::default() };
        let page = runbook(&judged(|_, _| {}), &facts, &cluster).unwrap();
        page.split_once("**1. ").unwrap().0.to_owned()
    };
    let argo_cd =
        Applier::ArgoCd { application: None, namespace: None, syncs_itself: true, unsynced_file: None };
    let flux = Applier::Flux { kind: "helmrelease".into(), name: None, namespace: None };
    for (applier, name) in [(argo_cd, "Argo CD"), (flux, "Flux")] {
        let text = introduction(applier);
        assert!(text.contains(&format!("The lines for {name} follow its documentation")), "{text}");
    }
    for applier in [Applier::Kubectl, Applier::Unknown] {
        assert!(!introduction(applier).contains("never run"));
    }
}
