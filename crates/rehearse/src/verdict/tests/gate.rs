//! The three lists of a change, and which of them fail the job.

use super::super::judge_rehearsal;
use vaultquake_model::Verdict::{Fail, Inconclusive, Pass};
use vaultquake_model::rehearsal::ImpactKind::{Gained, Inferred, Lost, MayGain, Tried, Undecided, Unused};
use vaultquake_model::rehearsal::testing::{client_facts, copy_facts, lost_access};
use vaultquake_model::rehearsal::*;
use vaultquake_model::*;

const BREAKS: Gate = Gate { breaks: true, gains: false, undecided: false };

fn edit(kinds: &[ImpactKind]) -> Edit {
    let impacts = kinds.iter().map(|kind| Impact::new(*kind, "A reason").fallback()).collect();
    Edit { path: "group".into(), impacts, ..Edit::default() }
}

/// With the gate `breaks`, and a month of log. Each difference has its effect, and how often it was logged.
fn change(edit: Edit, differences: &[(Effect, u64)]) -> RehearsalFacts {
    let caused = |&(effect, times)| Difference { effect, times, cause: Some(0), ..lost_access() };
    let mut seen = client_facts(differences.iter().map(caused).collect());
    seen.rehearsed = Rehearsed::Change;
    seen.gate = BREAKS;
    let clients = seen.clients.as_mut().unwrap();
    clients.change = Some(ChangeFacts { entries: 1, edits: vec![edit], logged_days: 30 });
    let log = clients.log.as_mut().unwrap();
    log.last = Some(copy_facts().began_at.to_string());
    log.damaged_lines = 0;
    seen
}

fn judged(seen: &RehearsalFacts) -> RehearsalReport {
    judge_rehearsal(&copy_facts(), seen, &[], false)
}

#[test]
fn the_gate_breaks_stops_what_breaks_or_may_break_also_beside_a_grant() {
    for (kind, expected) in [(Lost, Fail), (Undecided, Inconclusive), (Gained, Pass), (MayGain, Pass)] {
        for differences in [&[][..], &[(Effect::Gained, 0)]] {
            assert_eq!(judged(&change(edit(&[kind]), differences)).copy.verdict, expected, "{kind:?}");
        }
    }
}

#[test]
fn only_what_was_tried_is_called_harmless() {
    let [granted, inferred, tried] =
        [Gained, Inferred, Tried].map(|kind| judged(&change(edit(&[Tried, kind]), &[])));
    assert_eq!(granted.copy.headline, "--fail-on lets 1 grant through, which somebody must review.");
    let outcomes = [granted, inferred, tried].map(|report| report.change.unwrap().edits.remove(0).outcome);
    assert_eq!(outcomes, ["gains", "not tried", "harmless"]);
}

#[test]
fn only_a_whole_and_recent_month_shows_that_something_is_unused() {
    let verdict = |alter: fn(&mut ClientFacts)| {
        let mut seen = change(edit(&[Unused]), &[(Effect::Lost, 0)]);
        alter(seen.clients.as_mut().unwrap());
        let report = judged(&seen);
        (report.copy.verdict, report.clients.unwrap().losing.len())
    };
    assert_eq!(verdict(|_| {}), (Pass, 0));
    assert_eq!(verdict(|facts| facts.differences[0].times = 1), (Fail, 1));
    assert_eq!(verdict(|facts| facts.change.as_mut().unwrap().logged_days = 29), (Inconclusive, 0));
    assert_eq!(verdict(|facts| facts.log.as_mut().unwrap().damaged_files = 1), (Inconclusive, 0));
    assert_eq!(
        verdict(|facts| facts.log.as_mut().unwrap().last = Some("2020-01-01T00:00:00Z".into())),
        (Inconclusive, 0)
    );
}

#[test]
fn an_accepted_edit_cannot_carry_another_grant() {
    let joins = edit(&[Lost]);
    let verdict = |edit: &Edit, what: &Accepted| {
        let accepted = [Acceptance { what: what.clone(), reason: "joins".into() }];
        judge_rehearsal(&copy_facts(), &change(edit.clone(), &[]), &accepted, false).copy.verdict
    };
    let proposed = judged(&change(joins.clone(), &[])).to_accept.remove(0).0;
    let inherits = Edit { policies: [(Effect::Gained, "admin".into())].into(), ..joins.clone() };
    assert_eq!([&joins, &inherits].map(|edit| verdict(edit, &proposed)), [Pass, Fail]);
    let by_path = Accepted::Change { path: "group".into() };
    let both = Edit { is_compound: true, ..joins.clone() };
    assert_eq!([&joins, &both].map(|edit| verdict(edit, &by_path)), [Pass, Fail]);
}

#[test]
fn what_the_gate_or_an_acceptance_lets_pass_is_a_listed_excuse() {
    let excuses = |report: RehearsalReport| report.excuses.iter().map(|used| used.excuse).collect::<Vec<_>>();
    assert_eq!(excuses(judged(&change(edit(&[Tried]), &[]))), []);
    assert_eq!(excuses(judged(&change(edit(&[Gained]), &[]))), [Excuse::NotGated]);
    let accepted = ["group", "another"]
        .map(|path| Acceptance { what: Accepted::Change { path: path.into() }, reason: "meant".into() });
    let judged =
        |hide_paths| judge_rehearsal(&copy_facts(), &change(edit(&[Lost]), &[]), &accepted, hide_paths);
    assert_eq!(judged(false).excuses[0].check, "change: group");
    assert_eq!(excuses(judged(false)), [Excuse::Accepted]);
    let hidden = format!("{:?}", judged(true).excuses);
    assert!(!hidden.contains("group") && !hidden.contains("meant"), "{hidden}");
}
