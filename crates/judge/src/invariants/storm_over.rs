//! `storm-over`: all leases of a storm end when they expire or are revoked, and no other lease does. Logins
//! keep working.

use super::{Checked, line, sentences, violation};
use crate::facts::{Facts, seconds};
use vaultquake_model::{Event, Verdict, ViolationCode as Code};

/// The server counts in whole seconds.
const GRACE_MS: f64 = 2_000.0;
/// Leases that are not meant to expire during a storm have at least this time to live.
const LONG_TTL_MS: f64 = 30.0 * 60e3;

pub fn has_data(facts: &Facts) -> bool {
    facts.events().any(|(_, event)| matches!(event, Event::StormMade { .. }))
}

pub fn check(facts: &Facts) -> Checked {
    let mut found =
        Checked { checked: 0, coverage: Verdict::Pass, note: String::new(), violations: Vec::new() };
    let mut notes = Vec::new();
    for (_, event) in facts.events() {
        if let Event::StormMade { leases, made, asked, .. } = event {
            found.checked += u64::from(if *leases { *made } else { *asked });
            notes.push(if *leases {
                of_leases(facts, event, &mut found)
            } else {
                of_logins(event, &mut found)
            });
        }
    }
    if found.checked == 0 {
        found.coverage = Verdict::Inconclusive;
        notes.push("no storm was started".to_owned());
    }
    found.note = sentences(notes);
    found
}

fn of_logins(made: &Event, found: &mut Checked) -> String {
    let Event::StormMade { asked, made: served, took_ms, median_ms, p99_ms, .. } = made else {
        return String::new();
    };
    if served < asked {
        let summary = format!("{} of {asked} logins were never served", asked - served);
        found.violations.push(violation(Code::StormLoginsUnserved, summary, vec![line(made)]));
    }
    let at = |ms: &Option<f64>| ms.map_or_else(|| "never".to_owned(), seconds);
    format!(
        "{served} of {asked} logins served, half of them after {}, 99 % after {}, the last after {}",
        at(median_ms),
        at(p99_ms),
        seconds(*took_ms)
    )
}

fn of_leases(facts: &Facts, storm: &Event, found: &mut Checked) -> String {
    let Event::StormMade { fault, made, kept, began_ms, due_ms, took_ms, .. } = storm else {
        return String::new();
    };
    let of_this = |name: &String| name == fault;
    // A revocation without a response may have taken effect.
    let revoked_ms = facts.events().find_map(|(_, event)| match event {
        Event::StormRevoked { fault, sent_ms, .. } if of_this(fault) => Some(*sent_ms),
        _ => None,
    });
    let counts = || {
        facts.events().filter_map(|(_, event)| match event {
            Event::StormCounted { fault, sent_ms, inside, outside } if of_this(fault) => {
                Some((event, *sent_ms, *inside, *outside))
            }
            _ => None,
        })
    };
    let over_ms = revoked_ms.or(*due_ms);
    let skew = |t_ms| facts.clocks.skew(began_ms - GRACE_MS..=began_ms + took_ms, None, t_ms + GRACE_MS);
    let expired_by_clock = |sent_ms: f64, due_ms: Option<f64>| {
        let early_ms = skew(sent_ms).early_ms;
        early_ms > 0.0 && sent_ms + GRACE_MS + early_ms >= due_ms.unwrap_or(began_ms + LONG_TTL_MS)
    };
    let mut made_in = format!("{made} leases created in {}", seconds(*took_ms));
    let first_early = counts().find(|(_, sent_ms, inside, _)| {
        *inside < u64::from(*made) && over_ms.is_none_or(|over_ms| sent_ms + GRACE_MS < over_ms)
    });
    if let Some((event, sent_ms, inside, _)) = first_early {
        let gone = u64::from(*made) - inside;
        let early =
            over_ms.map_or(String::new(), |ms| format!(" {} before they expired", seconds(ms - sent_ms)));
        let summary = format!("{gone} of {made} leases were gone{early}");
        if expired_by_clock(sent_ms, *due_ms) {
            made_in += &format!("; {summary} (within the clock offset)")
        } else {
            found.violations.push(violation(Code::StormLeasesEndedEarly, summary, vec![line(event)]))
        }
    }
    if let Some((event, sent_ms, _, outside)) = counts().find(|(.., outside)| *outside < u64::from(*kept)) {
        if expired_by_clock(sent_ms, None) {
            found.coverage = Verdict::Inconclusive;
            return format!("{made_in}; the other leases ended too, which a wrong clock can explain");
        }
        let summary =
            format!("{} leases that are not part of the storm are gone", u64::from(*kept) - outside);
        found.violations.push(violation(Code::OtherLeasesEnded, summary, vec![line(event)]));
    }
    let after = over_ms.and_then(|over_ms| counts().filter(|(_, sent_ms, ..)| *sent_ms >= over_ms).last());
    let (Some((event, sent_ms, inside, _)), Some(over_ms)) = (after, over_ms) else {
        found.coverage = Verdict::Inconclusive;
        return format!("{made_in}; they were not counted after they ended");
    };
    let how = if revoked_ms.is_some() { "their prefix was revoked" } else { "they expired" };
    if inside > 0 {
        let after = seconds(sent_ms - over_ms);
        let summary = format!("{inside} of {made} leases are still there {after} after {how}");
        if revoked_ms.is_none() && sent_ms < over_ms + skew(sent_ms).late_ms {
            found.coverage = Verdict::Inconclusive;
            return format!("{made_in}; {summary}, which a wrong clock can explain");
        }
        found.violations.push(violation(Code::StormLeasesRemain, summary, vec![line(event)]));
        return made_in;
    }
    if revoked_ms.is_none() && counts().all(|(_, sent_ms, ..)| sent_ms >= over_ms) {
        found.coverage = Verdict::Inconclusive;
        return format!("{made_in}; they were not counted before they expired, so they may have ended early");
    }
    format!(
        "{made_in}; all were gone {} after {how}; the {kept} other leases were not affected",
        seconds(sent_ms - over_ms)
    )
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariants::testing::verdict;
    use vaultquake_model::testing::*;

    fn made(due_ms: Option<f64>) -> Event {
        Event::StormMade {
            fault: "f1".into(),
            leases: true,
            asked: 1000,
            made: 1000,
            kept: 100,
            began_ms: 12e3,
            due_ms,
            took_ms: 3e3,
            median_ms: None,
            p99_ms: None,
        }
    }

    fn judged(due_ms: Option<f64>, revoked: bool, counts: &[(f64, u64, u64)]) -> (Verdict, Checked) {
        let mut run = kill_run().event(15e3, made(due_ms));
        if revoked {
            run = run.event(
                15.2e3,
                Event::StormRevoked { fault: "f1".into(), sent_ms: 15.1e3, status: Some(204) },
            );
        }
        for &(sent_ms, inside, outside) in counts {
            let fault = "f1".into();
            run = run.event(sent_ms + 50.0, Event::StormCounted { fault, sent_ms, inside, outside });
        }
        verdict(check, &run.build())
    }

    #[test]
    fn passes_when_only_the_revoked_leases_are_gone() {
        let (passed, found) = judged(None, true, &[(15.5e3, 600, 100), (17.1e3, 0, 100)]);
        assert_eq!((passed, found.checked), (Verdict::Pass, 1000), "{found:?}");
        assert!(found.note.contains("gone 2.0 s after their prefix was revoked"), "{}", found.note);
        let (failed, found) = judged(None, true, &[(15.5e3, 600, 100), (90e3, 7, 100)]);
        assert_eq!(failed, Verdict::Fail);
        assert!(found.violations[0].summary.contains("7 of 1000 leases are still there"));
        let (failed, found) = judged(None, true, &[(15.5e3, 600, 100), (17.1e3, 0, 99)]);
        assert_eq!(failed, Verdict::Fail);
        assert!(found.violations[0].summary.contains("1 leases that are not part"), "{found:?}");
    }

    #[test]
    fn leases_must_not_end_before_they_expire() {
        let end = Some(30e3);
        assert_eq!(judged(end, false, &[(29.5e3, 990, 100), (31e3, 0, 100)]).0, Verdict::Pass);
        assert_eq!(judged(end, false, &[(20e3, 990, 100), (31e3, 0, 100)]).0, Verdict::Fail);
        assert_eq!(judged(end, false, &[(20e3, 1000, 100), (200e3, 1, 100)]).0, Verdict::Fail);
    }

    #[test]
    fn inconclusive_when_the_leases_were_not_counted() {
        assert_eq!(judged(None, true, &[]).0, Verdict::Inconclusive);
        assert_eq!(judged(Some(30e3), false, &[(31e3, 0, 100)]).0, Verdict::Inconclusive);
        assert_eq!(judged(Some(30e3), false, &[(20e3, 1000, 100)]).0, Verdict::Inconclusive);
        assert_eq!(verdict(check, &kill_run().build()).0, Verdict::Inconclusive);
    }

    #[test]
    fn every_login_is_served() {
        let logins = |served| {
            let mut event = made(None);
            if let Event::StormMade { leases, made, median_ms, p99_ms, .. } = &mut event {
                *leases = false;
                *made = served;
                *median_ms = Some(400.0);
                *p99_ms = Some(2.5e3);
            }
            verdict(check, &kill_run().event(15e3, event).build())
        };
        let (passed, found) = logins(1000);
        assert_eq!(passed, Verdict::Pass);
        assert!(found.note.contains("99 % after 2.5 s, the last after 3.0 s"), "{}", found.note);
        assert_eq!(logins(998).0, Verdict::Fail);
    }

    #[test]
    fn a_wrong_clock_explains_only_its_offset() {
        let with = |by_s, left: u64| {
            let count =
                |sent_ms, inside| Event::StormCounted { fault: "f1".into(), sent_ms, inside, outside: 100 };
            let run = steady_run()
                .event(15e3, made(Some(40e3)))
                .event(20e3, count(20e3, left))
                .event(60e3, count(60e3, left));
            verdict(check, &crate::facts::with_clock(run.build(), "n1", by_s, 16e3..=70e3)).0
        };
        assert_eq!([with(20, 0), with(10, 0)], [Verdict::Pass, Verdict::Fail]);
        assert_eq!([with(-60, 1000), with(-10, 1000)], [Verdict::Inconclusive, Verdict::Fail]);
    }
}
