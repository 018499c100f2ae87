//! Upgrade reports of hand-built rehearsals that pass, fail and are inconclusive.

mod clients;
mod gate;
mod upgrade_plan;

use super::*;
use vaultquake_model::rehearsal::testing::{copy_facts, moved_copy};
use vaultquake_model::rehearsal::{Aborted, Cause, CopyStage, IsolationProof, RollbackResult};
use vaultquake_model::{CutList, Inventory, ResourceKind, ThingState};

fn decisive(report: &UpgradeReport) -> Vec<&str> {
    let findings = report.findings.iter().filter(|finding| finding.verdict != Verdict::Pass);
    findings.map(|finding| finding.what.as_str()).collect()
}

#[test]
fn an_upgrade_after_which_everything_works_is_a_go() {
    let report = judge(&copy_facts(), false);
    assert_eq!((report.verdict, decisive(&report)), (Verdict::Pass, vec![]));
    assert_eq!((report.secrets[0].compared, report.secrets[0].same), (250, 250));
    assert_eq!((report.logs.len(), report.answers_changed), (0, 0));
    // What cannot be tested here is named with the things that use it.
    let directory = report.not_tested.iter().find(|part| part.what.contains("LDAP")).unwrap();
    assert_eq!(directory.used_by, ["auth/corp"]);
    assert!(report.not_tested.iter().any(|part| part.used_by == ["database/config/orders"]));
}

#[test]
fn what_breaks_is_named_with_its_reason() {
    let report = judge(&moved_copy(), false);
    assert_eq!(report.verdict, Verdict::Fail);
    assert!(report.headline.contains("1 secrets engine and 1 auth method"), "{}", report.headline);
    let row = report.things.iter().find(|row| row.path == "cloud/aws").unwrap();
    assert!(row.why.contains("OpenBao 2.7.2 does not contain the plugin `aws`"), "{}", row.why);
    assert!(row.advice.contains("openbao-plugins"), "{}", row.advice);
    let found = decisive(&report).join("\n");
    assert!(found.contains("1 secret missing or different afterwards: secret/shop/017"), "{found}");
    assert!(found.contains("Policies with another text: shop"), "{found}");
    assert_eq!(report.way_back.possible, Some(false));
    assert_eq!(report.changes[0].change, "status 200 before, 404 after");
    // The error of the mount is no finding of its own.
    assert!(!found.contains("The new version does not contain the plugin of this mount"), "{found}");
}

#[test]
fn a_mount_that_was_dead_before_is_not_blamed_on_the_upgrade_and_bars_go() {
    let mut facts = copy_facts();
    let stuck = ThingState::Stuck { why: "status 500: it fails".into() };
    for inventory in [&mut facts.control, &mut facts.after].into_iter().flatten() {
        let mount = inventory.things.iter_mut().find(|resource| resource.path == "transit").unwrap();
        mount.state = stuck.clone();
    }
    let report = judge(&facts, false);
    assert_eq!(report.verdict, Verdict::Inconclusive);
    assert!(report.headline.contains("transit does not work. status 500"), "{}", report.headline);
    let row = report.things.iter().find(|row| row.path == "transit").unwrap();
    assert_eq!((row.before, row.after, row.verdict), (Seen::Stuck, Seen::Stuck, Verdict::Inconclusive));
}

#[test]
fn a_failure_of_ours_is_inconclusive_and_one_of_the_server_is_not() {
    let broken_off = |by, stage| {
        let mut facts = copy_facts();
        facts.after = None;
        facts.broken_off = Some(Aborted { stage, by, why: "it ended".into() });
        judge(&facts, false).verdict
    };
    assert_eq!(broken_off(Cause::Other, CopyStage::Upgrade), Verdict::Inconclusive);
    assert_eq!(broken_off(Cause::Server, CopyStage::Restore), Verdict::Inconclusive);
    assert_eq!(broken_off(Cause::Server, CopyStage::Upgrade), Verdict::Fail);
}

#[test]
fn without_evidence_there_is_no_go() {
    let mut unseen = copy_facts();
    unseen.after = None;
    assert_eq!(judge(&unseen, false).verdict, Verdict::Inconclusive);
    let mut unproven = copy_facts();
    unproven.isolation.clear();
    assert_eq!(judge(&unproven, false).verdict, Verdict::Inconclusive);
    let mut leaky = copy_facts();
    leaky.isolation.push(IsolationProof {
        at: leaky.began_at,
        ahead_of: "the start of n1".into(),
        interfaces: vec!["lo".into(), "eth0".into()],
    });
    assert!(judge(&leaky, false).findings[0].what.contains("eth0"));
    let mut unread = copy_facts();
    let secrets = &mut unread.after.as_mut().unwrap().secrets[0];
    secrets.digests.truncate(240);
    secrets.unread = 10;
    let report = judge(&unread, false);
    assert_eq!((report.verdict, report.secrets[0].not_compared), (Verdict::Inconclusive, 10));
}

#[test]
fn a_mount_that_was_read_in_part_is_compared_in_part() {
    let mut facts = copy_facts();
    let secrets = &mut facts.after.as_mut().unwrap().secrets[0];
    secrets.digests.truncate(100);
    secrets.is_cut = true;
    let row = &judge(&facts, false).secrets[0];
    assert_eq!((row.compared, row.same, row.not_compared), (100, 100, 150));
}

#[test]
fn the_way_back_counts_only_if_everything_is_still_there() {
    let mut facts = copy_facts();
    facts.way_back = RollbackResult::Opened { inventory: facts.before.clone().map(Box::new) };
    assert_eq!(judge(&facts, false).way_back.possible, Some(true));
    facts.way_back = RollbackResult::Refused { why: "invalid key".into() };
    assert_eq!(judge(&facts, false).way_back.possible, Some(false));
    facts.way_back = RollbackResult::Opened { inventory: None };
    assert_eq!(judge(&facts, false).way_back.possible, None);
}

#[test]
fn a_report_with_hidden_paths_contains_no_name_of_the_cluster() {
    let report = judge(&moved_copy(), true);
    let text = serde_json::to_string(&report).unwrap();
    for name in ["secret/", "shop", "orders", "corp", "cloud/", "017"] {
        assert!(!text.contains(name), "{name}: {text}");
    }
    // The engineer can still see which rows belong together.
    let row = report.things.iter().find(|row| row.plugin == "aws").unwrap();
    let is_reported = report.findings.iter().any(|finding| finding.what.contains(&row.path));
    assert!(is_reported, "{}", row.path);
}

#[test]
fn a_way_back_to_broken_mounts_or_other_secrets_is_none() {
    let possible = |change: fn(&mut Inventory)| {
        let mut facts = copy_facts();
        let mut found = facts.before.clone().unwrap();
        change(&mut found);
        facts.way_back = RollbackResult::Opened { inventory: Some(Box::new(found)) };
        judge(&facts, false).way_back.possible
    };
    assert_eq!(possible(|found| found.secrets[0].digests[3].digest = Some(1)), Some(false));
    let stuck = |found: &mut Inventory| {
        let mount = found.things.iter_mut().find(|resource| resource.path == "transit").unwrap();
        mount.state = ThingState::Stuck { why: "status 500".into() };
    };
    assert_eq!(possible(stuck), Some(false));
}

#[test]
fn a_node_that_nobody_waited_for_is_no_failure() {
    let mut facts = copy_facts();
    facts.after = None;
    facts.steps.last_mut().unwrap().back_ms = None;
    assert_eq!(judge(&facts, false).verdict, Verdict::Fail);
    facts.broken_off = Some(Aborted { stage: CopyStage::Upgrade, by: Cause::Other, why: "a signal".into() });
    assert_eq!(judge(&facts, false).verdict, Verdict::Inconclusive);
}

#[test]
fn a_step_that_left_the_old_version_in_an_undecided_run_is_no_failure() {
    let mut facts = copy_facts();
    facts.after = None;
    facts.load = Some(vaultquake_model::rehearsal::CopyLoad {
        verdict: Verdict::Inconclusive,
        said: "overload".into(),
    });
    let step = facts.steps.last_mut().unwrap();
    step.back_ms = None;
    step.to = step.from.clone();
    assert_eq!(judge(&facts, false).verdict, Verdict::Inconclusive);
}

#[test]
fn what_could_not_be_read_is_not_gone() {
    let mut facts = copy_facts();
    let after = facts.after.as_mut().unwrap();
    after.things.retain(|resource| resource.kind != ResourceKind::Policy);
    assert_eq!(judge(&facts, false).verdict, Verdict::Fail);
    facts.after.as_mut().unwrap().unread.some_settings = true;
    assert_eq!(judge(&facts, false).verdict, Verdict::Inconclusive);
}

#[test]
fn a_new_name_that_displaces_another_from_a_long_list_loses_nothing() {
    let mut facts = copy_facts();
    let after = facts.after.as_mut().unwrap();
    let last = after.things.iter().rposition(|resource| resource.kind == ResourceKind::Policy).unwrap();
    let last = after.things.remove(last);
    assert_eq!(judge(&facts, false).verdict, Verdict::Fail);
    let (before, name) =
        last.settings_path().rsplit_once('/').map(|(a, b)| (format!("{a}/"), b.to_owned())).unwrap();
    let cut = |last: String| vec![CutList { before: before.clone(), after: String::new(), last }];
    facts.after.as_mut().unwrap().unread.cuts = cut(format!("{name}~"));
    assert_eq!(judge(&facts, false).verdict, Verdict::Fail, "later names were read");
    facts.after.as_mut().unwrap().unread.cuts = cut("a".to_owned());
    assert_eq!(judge(&facts, false).verdict, Verdict::Pass);
}

#[test]
fn after_a_partial_reading_only_what_is_gone_is_undecided() {
    let verdict = |change: fn(&mut Inventory)| {
        let mut facts = copy_facts();
        let after = facts.after.as_mut().unwrap();
        after.unread.some_settings = true;
        change(after);
        judge(&facts, false).verdict
    };
    assert_eq!(
        verdict(|after| after.things.retain(|it| it.kind != ResourceKind::Policy)),
        Verdict::Inconclusive
    );
    let unreadable = |after: &mut Inventory| {
        let policy = after.things.iter_mut().find(|it| it.kind == ResourceKind::Policy).unwrap();
        policy.state = ThingState::Stuck { why: "it is gone".into() };
    };
    assert_eq!(verdict(unreadable), Verdict::Fail);
}

#[test]
fn what_is_counted_decides_whether_it_may_fall_and_not_the_words_of_its_row() {
    for (falling, fails) in [("entities", true), ("leases", false), ("certificates of pki/", false)] {
        let mut facts = copy_facts();
        let counts = &mut facts.after.as_mut().unwrap().counts;
        counts.iter_mut().find(|count| count.what == falling).unwrap().number = Some(1);
        let mut report = judge(&facts, false);
        for what in ["leases", "things"] {
            report.counts.iter_mut().for_each(|row| row.what = what.into());
            let names = Names::new(&facts, false);
            let found = findings::findings(
                &facts,
                &RehearsalFacts::default(),
                &report,
                facts.control.as_ref(),
                &names,
            );
            assert_eq!(found.all.iter().any(|finding| finding.verdict == Verdict::Fail), fails, "{falling}");
        }
    }
}
