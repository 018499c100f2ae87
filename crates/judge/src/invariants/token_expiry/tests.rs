//! Hand-built runs for each way in which a credential ends. Each passes, fails for the expected reason, and
//! is inconclusive.

use super::*;
use crate::facts::with_clock;
use crate::invariants::testing::verdict as judged;
use vaultquake_model::record::SavedRun;
use vaultquake_model::testing::*;
use vaultquake_model::{FaultKind, Verdict};

/// A token with a time to live of 5 s, created at 2 s, and used through each node every 250 ms until 10 s.
fn run(alive: impl Fn(&str, f64) -> Option<bool>) -> SavedRun {
    let subject = "vq-t1-token-1".to_owned();
    let mut run = RunBuilder::new().phases(0.0, 1e3, 11e3, 12e3).event(
        2e3,
        Event::Minted {
            fault: "f1".into(),
            subject: subject.clone(),
            ttl_ms: 5e3,
            documented_ttl_ms: Some(3.6e6),
            credential: Credential::Token,
            end: EndRule::LeftAlone,
        },
    );
    for step in 1..32 {
        for name in ["n1", "n2", "n3"] {
            let sent_ms = 2e3 + f64::from(step) * 250.0;
            let event = Event::Sighting {
                fault: "f1".into(),
                subject: subject.clone(),
                node: node(name),
                sent_ms,
                alive: alive(name, sent_ms),
            };
            run = run.event(sent_ms + 3.0, event);
        }
    }
    run.build()
}

fn verdict(run: &SavedRun) -> (Verdict, Checked) {
    judged(check, run)
}

#[test]
fn passes_when_the_token_ends_in_time() {
    let (verdict, found) = verdict(&run(|_, t_ms| Some(t_ms < 7_000.0)));
    assert_eq!((verdict, found.checked), (Verdict::Pass, 93));
    assert_eq!(found.note, "vq-t1-token-1: documented TTL 1h, tested with 5s");
}

#[test]
fn the_note_gives_a_short_delay_and_a_long_one_fails() {
    let (late, found) = verdict(&run(|_, t_ms| Some(t_ms < 7_900.0)));
    assert_eq!(late, Verdict::Pass);
    assert!(found.note.contains("accepted up to 750 ms"), "{}", found.note);
    let (too_late, found) = verdict(&run(|name, t_ms| Some(t_ms < 7_000.0 || name == "n2" && t_ms < 9e3)));
    assert_eq!(too_late, Verdict::Fail);
    assert!(found.violations[0].summary.contains("was alive on n2 1000 ms after"));
}

#[test]
fn dead_before_its_time_fails_but_not_within_the_margin() {
    let (early, found) = verdict(&run(|name, t_ms| Some(t_ms < if name == "n3" { 5e3 } else { 7e3 })));
    assert_eq!(early, Verdict::Fail);
    assert!(found.violations[0].summary.contains("was dead on n3 1997 ms before"));
    assert_eq!(verdict(&run(|_, t_ms| Some(t_ms < 6_250.0))).0, Verdict::Pass);
}

#[test]
fn a_standby_that_has_not_heard_of_it_yet_is_no_violation() {
    assert_eq!(verdict(&run(|_, t_ms| Some((2_500.0..7e3).contains(&t_ms)))).0, Verdict::Pass);
    // Later than right after its creation, this would be an end.
    let gap = |_: &str, t_ms: f64| Some(t_ms < 7e3 && t_ms != 4e3);
    assert_eq!(verdict(&run(gap)).0, Verdict::Fail);
}

#[test]
fn inconclusive_when_a_node_that_was_up_gave_no_clear_answer() {
    let mute = |name: &str, t_ms: f64| (name != "n3").then_some(t_ms < 7e3);
    let (unclear, found) = verdict(&run(mute));
    assert_eq!(unclear, Verdict::Inconclusive);
    assert!(found.note.ends_with("on n3"), "{}", found.note);
    assert_eq!(verdict(&RunBuilder::new().build()).0, Verdict::Inconclusive);
}

#[test]
fn a_node_that_is_down_at_the_end_of_the_token_need_not_answer() {
    let mute = |name: &str, t_ms: f64| (name != "n3").then_some(t_ms < 7e3);
    let mut run = run(mute);
    let kill = RunBuilder::new()
        .requested(6_500.0, "f2", FaultKind::Kill, "n3", &["n3"])
        .applied(6_501.0, "f2")
        .healed(9_000.0, "f2");
    let since = |entry: &Entry| entry.t_ms >= 6_500.0;
    run.journal.extend(kill.build().journal.into_iter().filter(since));
    assert_eq!(verdict(&run).0, Verdict::Pass);
}

/// A credential created at 2 s with a time to live of 5 s. Each node is queried for it every 250 ms from
/// 2.25 s to 29.75 s. The acts say what was done with it: when, through which node, and whether it was
/// granted.
fn subject(
    name: &str,
    end: EndRule,
    acts: &[(CredentialAction, f64, &str, Option<bool>)],
    alive: impl Fn(&str, f64) -> Option<bool>,
) -> RunBuilder {
    let mut run = RunBuilder::new().phases(0.0, 1e3, 30e3, 31e3).event(
        2e3,
        Event::Minted {
            fault: "f1".into(),
            subject: name.into(),
            credential: Credential::RenewedToken,
            ttl_ms: 5e3,
            documented_ttl_ms: None,
            end,
        },
    );
    for (act, sent_ms, through, granted) in acts {
        let acted = Event::Acted {
            fault: "f1".into(),
            subject: "s".into(),
            act: *act,
            node: node(through),
            sent_ms: *sent_ms,
            granted: *granted,
            status: granted.map(|granted| if granted { 204 } else { 403 }),
        };
        run = run.event(sent_ms + 5.0, acted);
    }
    for step in 1..112 {
        for through in ["n1", "n2", "n3"] {
            let sent_ms = 2e3 + f64::from(step) * 250.0;
            let observation = Event::Sighting {
                fault: "f1".into(),
                subject: name.into(),
                node: node(through),
                sent_ms,
                alive: alive(through, sent_ms),
            };
            run = run.event(sent_ms + 3.0, observation);
        }
    }
    run
}

const THROUGH: [&str; 3] = ["n1", "n2", "n3"];

/// Renewed this many times, every two seconds from 4 s on, through each node in turn.
fn renewals(times: usize) -> Vec<(CredentialAction, f64, &'static str, Option<bool>)> {
    (0..times)
        .map(|time| (CredentialAction::Renew, 4e3 + time as f64 * 2e3, THROUGH[time % 3], Some(true)))
        .collect()
}

const LONGEST: EndRule = EndRule::RenewedUntil { max_ttl_ms: 15e3 };

#[test]
fn a_renewed_token_lives_until_its_longest_time_and_not_beyond() {
    let until = |end_ms: f64| move |_: &str, t_ms: f64| Some(t_ms < end_ms);
    let run = |times, end_ms| subject("s", LONGEST, &renewals(times), until(end_ms)).build();
    let (passed, found) = verdict(&run(6, 17e3));
    assert_eq!(passed, Verdict::Pass, "{}", found.note);
    let note = "s: TTL not documented, tested with 5s, renewed 6 times through n1, n2, n3";
    assert_eq!(found.note, note);
    let (early, found) = verdict(&run(6, 12e3));
    assert_eq!(early, Verdict::Fail);
    assert!(found.violations[0].summary.contains("s was dead on n1"), "{:?}", found.violations[0]);
    let (late, found) = verdict(&run(6, 20e3));
    assert_eq!(late, Verdict::Fail);
    assert!(found.violations[0].summary.contains("s was alive on n1 1000 ms after its time"));
    let (renewed, found) = verdict(&run(8, 17e3));
    assert_eq!(renewed, Verdict::Fail);
    assert_eq!(found.violations[0].summary, "s was renewed through n2 1000 ms after its maximum TTL");
    // Nobody renewed it for that long.
    assert_eq!(verdict(&run(3, 13e3)).0, Verdict::Inconclusive);
}

#[test]
fn a_renewal_must_not_be_refused_while_it_lives() {
    let mut acts = renewals(6);
    acts[2].3 = Some(false);
    let (refused, found) = verdict(&subject("s", LONGEST, &acts, |_, t_ms| Some(t_ms < 17e3)).build());
    assert_eq!(refused, Verdict::Fail);
    assert_eq!(found.violations[0].summary, "s could not be renewed through n3 2995 ms before it expired");
}

#[test]
fn a_periodic_token_ends_once_it_is_no_longer_renewed() {
    let run = |acts: &[_], end_ms: f64| {
        subject("s", EndRule::Renewed, acts, move |_, t_ms| Some(t_ms < end_ms)).build()
    };
    // The last renewal was sent at 14 s.
    assert_eq!(verdict(&run(&renewals(6), 19e3)).0, Verdict::Pass);
    assert_eq!(verdict(&run(&renewals(6), 16e3)).0, Verdict::Fail);
    assert_eq!(verdict(&run(&renewals(6), 21e3)).0, Verdict::Fail);
    // One more renewal may have taken effect. Then it is not known when the token must end, only that it did.
    let mut acts = renewals(7);
    acts[6].3 = None;
    for end_ms in [19e3, 21e3] {
        assert_eq!(verdict(&run(&acts, end_ms)).0, Verdict::Pass);
    }
    assert_eq!(verdict(&run(&renewals(1), 9e3)).0, Verdict::Inconclusive);
}

#[test]
fn one_use_too_many_or_too_few_fails() {
    let run = |outcome: &[Option<bool>]| {
        let acts: Vec<_> = outcome
            .iter()
            .enumerate()
            .map(|(turn, granted)| {
                (CredentialAction::Use, 3e3 + turn as f64 * 100.0, THROUGH[turn % 3], *granted)
            })
            .collect();
        subject("s", EndRule::Uses(3), &acts, |_, _| None).build()
    };
    let yes = Some(true);
    let no = Some(false);
    let (passed, found) = verdict(&run(&[yes, yes, yes, no, no, no]));
    assert_eq!(passed, Verdict::Pass);
    assert_eq!(found.note, "s: for 3 uses, 3 granted, 3 rejected, 0 unclear");
    let (more, found) = verdict(&run(&[yes, yes, yes, no, yes, no, no, no]));
    assert_eq!(more, Verdict::Fail);
    assert_eq!(found.violations[0].summary, "s allows 3 uses, but n2 granted one more (4)");
    let (fewer, found) = verdict(&run(&[yes, yes, no, no, no]));
    assert_eq!(fewer, Verdict::Fail);
    assert_eq!(found.violations[0].summary, "s allows 3 uses, but n3 rejected it after 2");
    // The use without a response may have been the third.
    assert_eq!(verdict(&run(&[yes, None, yes, no, no, no])).0, Verdict::Pass);
    assert_eq!(verdict(&run(&[yes, yes, yes, no])).0, Verdict::Inconclusive);
}

#[test]
fn a_revocation_reaches_every_node_and_no_orphan() {
    let revoked = || EndRule::RevokedWith("s".into());
    let run = |end, outcome, alive: &dyn Fn(&str, f64) -> Option<bool>| {
        subject("s", end, &[(CredentialAction::Revoke, 5e3, "n2", outcome)], alive).build()
    };
    let (passed, found) = verdict(&run(revoked(), Some(true), &|_, t_ms| Some(t_ms < 5e3)));
    assert_eq!((passed, found.note.as_str()), (Verdict::Pass, "s: revoked through n2"));
    let (alive, found) = verdict(&run(revoked(), Some(true), &|name, t_ms| Some(t_ms < 5e3 || name == "n3")));
    assert_eq!(alive, Verdict::Fail);
    assert!(found.violations[0].summary.ends_with("s was alive on n3 1245 ms after its revocation"));
    let (refused, found) = verdict(&run(revoked(), Some(false), &|_, _| Some(true)));
    assert_eq!(refused, Verdict::Fail);
    assert_eq!(found.violations[0].summary, "s could not be revoked through n2: status 403, 1 times");
    // A node that goes on accepting a revoked token is clear evidence.
    assert_eq!(found.coverage, Verdict::Pass, "{}", found.note);

    let survives = || EndRule::Survives("s".into());
    assert_eq!(verdict(&run(survives(), Some(true), &|_, _| Some(true))).0, Verdict::Pass);
    let gone = |name: &str, t_ms: f64| Some(t_ms < 5e3 || name != "n1");
    assert_eq!(verdict(&run(survives(), Some(true), &gone)).0, Verdict::Fail);
    let mute = |name: &str, t_ms: f64| (t_ms < 5e3 || name != "n1").then_some(true);
    assert_eq!(verdict(&run(survives(), Some(true), &mute)).0, Verdict::Inconclusive);
}

#[test]
fn during_a_fault_a_revocation_that_was_not_granted_shows_nothing() {
    let end = EndRule::RevokedWith("s".into());
    let run = subject("s", end, &[(CredentialAction::Revoke, 5e3, "n2", None)], |_, _| Some(true))
        .requested(4e3, "f2", FaultKind::Kill, "n1", &["n1"])
        .applied(4_001.0, "f2")
        .healed(9e3, "f2");
    let (unclear, found) = verdict(&run.build());
    assert_eq!(unclear, Verdict::Inconclusive, "{:?}", found.violations);
}

#[test]
fn a_node_that_was_cut_off_must_not_accept_a_revoked_token() {
    let end = EndRule::RevokedWith("s".into());
    let alive = |name: &str, t_ms: f64| Some(t_ms < if name == "n3" { 9e3 } else { 5e3 });
    let run = subject("s", end, &[(CredentialAction::Revoke, 5e3, "n2", Some(true))], alive)
        .requested(4e3, "f2", FaultKind::Pause, "n3", &["n3"])
        .applied(4_001.0, "f2")
        .healed(9e3, "f2");
    let mut run = run.build();
    run.journal.retain(|entry| !matches!(entry.event, Event::Indices { .. }));
    let (failed, found) = verdict(&run);
    assert_eq!(failed, Verdict::Fail);
    let summary = &found.violations[0].summary;
    assert_eq!(summary, "s was alive on n3 1245 ms after its revocation, cut off or down since");
}

#[test]
fn a_node_that_has_caught_up_has_not_missed_the_revocation() {
    let last_code = |caught_up_ms: f64| {
        let end = EndRule::RevokedWith("s".into());
        let alive = |name: &str, t_ms: f64| Some(t_ms < if name == "n3" { 12e3 } else { 5e3 });
        let mut run = subject("s", end, &[(CredentialAction::Revoke, 5e3, "n2", Some(true))], alive)
            .requested(4e3, "f2", FaultKind::Pause, "n3", &["n3"])
            .applied(4_001.0, "f2")
            .healed(9e3, "f2")
            .build();
        for entry in &mut run.journal {
            if let Event::Indices { node, samples } = &mut entry.event {
                let is_behind = node.as_str() == "n3" && entry.t_ms < caught_up_ms;
                samples[0].1 = if is_behind { 10 } else { 20 };
            }
        }
        verdict(&run).1.violations.last().unwrap().code.clone().unwrap()
    };
    assert_eq!(last_code(11e3), "accepted-after-missed-revocation");
    assert_eq!(last_code(10e3), "accepted-after-revocation");
}

#[test]
fn a_node_that_was_cut_off_need_not_have_heard_of_a_renewal() {
    let run =
        subject("s", LONGEST, &renewals(6), |name, t_ms| Some(t_ms < if name == "n3" { 8e3 } else { 17e3 }));
    assert_eq!(verdict(&run.build()).0, Verdict::Fail);
    let run =
        subject("s", LONGEST, &renewals(6), |name, t_ms| Some(t_ms < if name == "n3" { 8e3 } else { 17e3 }))
            .requested(3e3, "f2", FaultKind::Pause, "n3", &["n3"])
            .applied(3_001.0, "f2")
            .healed(20e3, "f2");
    assert_eq!(verdict(&run.build()).0, Verdict::Pass);
}

#[test]
fn a_wrong_clock_moves_the_end_by_its_offset_and_no_more() {
    // n1 leads. The token is created at 2 s, and should end at 7 s.
    for (node, by_s, during_ms, end_ms, expected, note) in [
        ("n1", 3, 3e3..=11e3, 4e3, Verdict::Pass, "rejected up to 3.0 s early on n1, n2, n3"),
        ("n1", -2, 3e3..=11e3, 9.1e3, Verdict::Pass, "accepted up to 2.0 s late"),
        ("n1", 2, 1e3..=3e3, 9.1e3, Verdict::Pass, "accepted up to 2.0 s late"),
        ("n1", -300, 3e3..=11e3, 99e3, Verdict::Inconclusive, "no clear evidence"),
        // Beyond the offset.
        ("n1", 1, 3e3..=11e3, 4e3, Verdict::Fail, ""),
        ("n1", -1, 3e3..=11e3, 9.5e3, Verdict::Fail, ""),
        // In the other direction.
        ("n1", -300, 3e3..=11e3, 4e3, Verdict::Fail, ""),
        ("n1", 300, 3e3..=11e3, 9e3, Verdict::Fail, ""),
        // The same offset all its life, a shift that comes later, and that of a follower.
        ("n1", 300, 1e3..=11e3, 4e3, Verdict::Fail, ""),
        ("n1", 300, 5e3..=11e3, 4e3, Verdict::Fail, ""),
        ("n2", 300, 3e3..=11e3, 4e3, Verdict::Fail, "early on n2 ("),
    ] {
        let (verdict, found) =
            verdict(&with_clock(run(|_, t_ms| Some(t_ms < end_ms)), node, by_s, during_ms));
        assert!(
            verdict == expected && found.note.contains(note),
            "{node} {by_s} {end_ms}: {verdict:?} {}",
            found.note
        );
    }
}

#[test]
fn no_clock_explains_a_revoked_token_that_works() {
    let mut run = run(|_, t_ms| Some(t_ms < 6e3));
    let subject = "vq-t1-token-1".to_owned();
    for entry in &mut run.journal {
        if let Event::Minted { end, .. } = &mut entry.event {
            *end = EndRule::RevokedWith(subject.clone());
        }
    }
    let fault = "f1".into();
    let act = CredentialAction::Revoke;
    let granted = Some(true);
    let event =
        Event::Acted { fault, subject, act, node: node("n1"), sent_ms: 4e3, granted, status: Some(204) };
    run.journal.push(Entry { t_ms: 4.01e3, event });
    let (_, found) = verdict(&with_clock(run, "n1", -300, 3e3..=11e3));
    assert!(found.violations[0].summary.contains("after its revocation"));
}

#[test]
fn an_early_end_counts_unless_the_token_comes_back() {
    let judged =
        |alive: fn(&str, f64) -> Option<bool>| verdict(&with_clock(run(alive), "n1", 300, 3e3..=5e3)).0;
    assert_eq!(judged(|_, t_ms| (t_ms < 4e3).then_some(t_ms < 3e3)), Verdict::Pass);
    assert_eq!(judged(|_, t_ms| (t_ms < 6e3).then_some(!(3e3..5e3).contains(&t_ms))), Verdict::Inconclusive);
}
