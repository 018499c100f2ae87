//! Turns what was found and proven into a calendar with a verdict. It touches nothing live.

use super::subject::Likeness;
use super::time::{DAY, WEEK, after};
use super::wording;
use std::collections::{BTreeMap, BTreeSet, HashMap};
use vaultquake_cluster::machine::Sha256;
use vaultquake_model::policy::{Decision, Observation, decide};
use vaultquake_model::rehearsal::EndingUsage::{Ambiguous, Configured, InUse, Presumed, Unknown};
use vaultquake_model::rehearsal::{
    CALENDAR_VERSION, Calendar, CalendarEntry, CalendarGap, CalendarScope, Ending, EndingCause, EndingProof,
    utc_date,
};
use vaultquake_model::{AcceptedEnding, EndingKind, Excuse, Verdict, fits_glob};

/// More entries that differ only in their role become one.
const ALIKE_MAX: usize = 5;

pub struct CalendarFacts {
    pub scope: CalendarScope,
    /// In the order of time.
    pub endings: Vec<Ending>,
    pub gaps: Vec<CalendarGap>,
}

pub fn judge_calendar(
    CalendarFacts { scope, endings, mut gaps }: CalendarFacts,
    accepted: &[AcceptedEnding],
) -> Calendar {
    let mut acceptances = Acceptances { entries: accepted, used: BTreeSet::new() };
    let mut entries = Vec::new();
    let mut routine = Vec::new();
    let mut names = HashMap::new();
    let mut observations = Vec::new();
    if !scope.examined.is_empty() {
        observations.push(Observation::judged("what was examined", Verdict::Pass));
    }
    let mut observe = |check: String, verdict, accepted: Option<&str>| {
        let mut observation = Observation::judged(check, verdict);
        if let Some(reason) = accepted {
            observation.claim(Excuse::Accepted, reason);
        }
        let verdict = observation.verdict();
        observations.push(observation);
        verdict
    };
    // An issuer is due with the first role that it refuses.
    let mut due_by_issuer = HashMap::new();
    let endings = endings.into_iter().map(|ending| (acceptances.for_ending(&ending), ending));
    for (accepted, ending) in merge_crowds(endings) {
        let date = utc_date(ending.at);
        let is_routine = ending.usage.is_routine();
        let name = format!("{} {} {} {date} {is_routine}", scope.cluster_id, ending.kind.name(), ending.path);
        let number = *names.entry(name.clone()).and_modify(|number| *number += 1).or_insert(1);
        // A new issuer has to reach the trust stores first.
        let notice =
            if matches!(ending.kind, EndingKind::Issuer | EndingKind::PkiRole) { DAY * 30 } else { WEEK };
        let mut due = after(ending.at, -notice);
        match ending.cause {
            EndingCause::OutlivesIssuer { issuer_ends, .. } if verdict(&ending) != Verdict::Pass => {
                due_by_issuer.entry(issuer_ends).or_insert(due);
            }
            _ if ending.kind == EndingKind::Issuer => due = *due_by_issuer.get(&ending.at).unwrap_or(&due),
            _ => {}
        }
        let check = format!("{date} {} {}", ending.kind.name(), ending.path);
        let verdict =
            if is_routine { verdict(&ending) } else { observe(check, verdict(&ending), accepted.as_deref()) };
        if is_routine { &mut routine } else { &mut entries }.push(CalendarEntry {
            id: Sha256::of(format!("{name} {number}"))[..16].to_owned(),
            date,
            verdict,
            what: wording::what(&ending),
            evidence: wording::evidence(&ending, &scope),
            advice: wording::advice(&ending).to_owned(),
            act_by: utc_date(due.max(scope.began_at)),
            accepted,
            ending,
        });
    }
    for gap in &mut gaps {
        gap.accepted = acceptances.reason(None, &gap.path, None);
        gap.verdict = observe(gap.path.clone(), gap.verdict, gap.accepted.as_deref());
    }
    gaps.extend(acceptances.unused());
    let Decision { verdict, excuses } = decide(&observations);
    let headline = wording::headline(&scope, &entries, &gaps);
    Calendar {
        twin: None,
        version: CALENDAR_VERSION,
        verdict,
        headline,
        scope,
        entries,
        routine,
        gaps,
        excuses,
    }
}

/// Each ending comes with the reason for which it is accepted.
fn merge_crowds(endings: impl Iterator<Item = (Option<String>, Ending)>) -> Vec<(Option<String>, Ending)> {
    let mut crowds = BTreeMap::<_, Vec<_>>::new();
    for (accepted, ending) in endings {
        // Without a client, only the path says what is meant.
        let split = if ending.clients.is_empty() { None } else { ending.path.rsplit_once('/') };
        let path = split.map_or(ending.path.clone(), |(folder, _)| format!("{folder}/*"));
        crowds
            .entry((Likeness { path, ..Likeness::new(&ending) }, verdict(&ending), accepted))
            .or_default()
            .push(ending);
    }
    let mut merged = Vec::new();
    for ((likeness, _, accepted), mut crowd) in crowds {
        if crowd.len() > ALIKE_MAX {
            crowd[0].path = likeness.path;
            for other in crowd.split_off(1) {
                crowd[0].count += other.count;
                crowd[0].clients.extend(other.clients);
            }
        }
        merged.extend(crowd.into_iter().map(|ending| (accepted.clone(), ending)));
    }
    merged.sort_by_key(|(_, ending)| ending.at);
    merged
}

fn verdict(ending: &Ending) -> Verdict {
    match ending.usage {
        _ if matches!(ending.proof, EndingProof::Contradicted { .. }) => Verdict::Inconclusive,
        InUse | Configured | Presumed => Verdict::Fail,
        Unknown | Ambiguous => Verdict::Inconclusive,
        _ => Verdict::Pass,
    }
}

struct Acceptances<'a> {
    entries: &'a [AcceptedEnding],
    used: BTreeSet<usize>,
}

impl Acceptances<'_> {
    /// Each of its clients has to be accepted.
    fn for_ending(&mut self, Ending { kind, path, clients, usage, .. }: &Ending) -> Option<String> {
        if usage.is_routine() {
            return None;
        }
        let reasons = clients.iter().map(|client| self.reason(Some(*kind), path, Some(client)));
        reasons.reduce(Option::and).unwrap_or_else(|| self.reason(Some(*kind), path, None))
    }

    fn reason(&mut self, kind: Option<EndingKind>, path: &str, client: Option<&str>) -> Option<String> {
        let fits = |pattern: &Option<String>, text: Option<&str>| {
            pattern.as_ref().is_none_or(|pattern| text.is_some_and(|text| fits_glob(pattern, text)))
        };
        let index = self
            .entries
            .iter()
            .position(|it| it.kind == kind && fits(&it.path, Some(path)) && fits(&it.client, client))?;
        self.used.insert(index);
        Some(self.entries[index].reason.clone())
    }

    fn unused(&self) -> impl Iterator<Item = CalendarGap> {
        self.entries.iter().enumerate().filter(|(index, _)| !self.used.contains(index)).map(|(_, entry)| {
            let name = entry.client.as_deref().or(entry.path.as_deref()).unwrap_or_default();
            let reason =
                format!("The entry for {name} fits nothing. Remove it, so that it hides nothing later.");
            CalendarGap { verdict: Verdict::Pass, path: "--accept".to_owned(), why: reason, accepted: None }
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::calendar::subject::Found;
    use jiff::Timestamp;
    use vaultquake_model::rehearsal::EndingUsage;
    use vaultquake_model::rehearsal::testing::copy_facts;

    /// Tokens of the clients `a` and `b`.
    fn facts(usage: EndingUsage) -> CalendarFacts {
        let now = Timestamp::UNIX_EPOCH;
        let scope = CalendarScope {
            server: copy_facts().from,
            cluster_id: "one".into(),
            snapshot_taken_at: now,
            began_at: now,
            until: now + DAY * 30,
            logged: None,
            examined: [(EndingKind::Token, 2)].into(),
            clock_moves: 0,
            took_ms: 0.0,
        };
        let found = Found::new(EndingKind::Token, "auth/token/create", (now + WEEK, EndingCause::Ttl), usage);
        CalendarFacts {
            scope,
            endings: vec![found.used_by(["a".into(), "b".into()]).ending],
            gaps: Vec::new(),
        }
    }

    #[test]
    fn what_is_unknown_unread_or_contradicted_is_neither_go_nor_no_go() {
        let mut unread = facts(EndingUsage::Renewed);
        let mut contradicted = facts(InUse);
        unread.gaps.push(CalendarGap {
            verdict: Verdict::Inconclusive,
            path: Default::default(),
            why: Default::default(),
            accepted: Default::default(),
        });
        contradicted.endings[0].proof = EndingProof::Contradicted { how: String::new() };
        for facts in [facts(Unknown), unread, contradicted] {
            assert_eq!(judge_calendar(facts, &[]).verdict, Verdict::Inconclusive);
        }
        assert_eq!(judge_calendar(facts(EndingUsage::Renewed), &[]).verdict, Verdict::Pass);
    }

    #[test]
    fn accepting_one_client_does_not_accept_another_of_the_same_day() {
        let accepted = ["a", "b"].map(|client| AcceptedEnding {
            kind: Some(EndingKind::Token),
            path: None,
            client: Some(client.into()),
            reason: "retired".into(),
        });
        assert_eq!(judge_calendar(facts(InUse), &accepted[..1]).verdict, Verdict::Fail);
        let calendar = judge_calendar(facts(InUse), &accepted);
        assert_eq!(calendar.verdict, Verdict::Pass);
        assert!(matches!(&calendar.excuses[..], [used] if used.evidence == "retired"), "{calendar:?}");
    }

    #[test]
    fn a_date_keeps_its_id_from_night_to_night() {
        let first = judge_calendar(facts(InUse), &[]);
        let mut later = facts(Unknown);
        later.scope.began_at += DAY;
        assert_eq!(first.entries[0].id, judge_calendar(later, &[]).entries[0].id);
        assert_eq!(serde_json::from_str::<Calendar>(&serde_json::to_string(&first).unwrap()).unwrap(), first);
    }
}
