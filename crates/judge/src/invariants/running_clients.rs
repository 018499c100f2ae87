//! The part of `clients-recover` for clients that run for the whole scenario: each still runs at the end, and delivers a
//! value that was written after the recovery.

use super::{Checked, line, sentences, violation};
use crate::facts::{Deliveries, Facts, deliveries};
use vaultquake_model::{Verdict, Violation, ViolationCode as Code, counted};

pub(super) fn check(facts: &Facts) -> Checked {
    let within_ms = facts.run.info.scenario.recovery.within.as_ms();
    let (mut checked, mut coverage, mut notes, mut violations) = (0, Verdict::Pass, Vec::new(), Vec::new());
    for seen in deliveries(facts.run) {
        let id = seen.client;
        checked += seen.count();
        if let Some(found) = exited(&seen).or_else(|| gave_up(&seen, within_ms)) {
            violations.push(found);
        } else if seen.is_back() {
            let gap_s = seen.longest_gap_ms() / 1e3;
            notes.push(format!(
                "{id}: delivers without a restart, at most {gap_s:.1} s without a new value{}",
                tokens(&seen)
            ));
        } else {
            coverage = Verdict::Inconclusive;
            notes.push(format!(
                "{id}: its secret could not be written and awaited for long enough after the faults"
            ));
        }
    }
    Checked { checked, coverage, note: sentences(notes), violations }
}

fn exited(seen: &Deliveries) -> Option<Violation> {
    let (entry, how, errors) = seen.exit?;
    let summary = format!("{} ended with {how}{}", seen.client, log_words(seen, errors));
    Some(violation(Code::ClientExited, summary, vec![line(entry)]))
}

/// It was awaited for the whole time, and had a newer value to fetch for at least half of it.
fn gave_up(seen: &Deliveries, within_ms: f64) -> Option<Violation> {
    let (end, (written_ms, is_delivered)) = (seen.end.as_ref()?, seen.last_wait()?);
    let end_ms = end.entry.t_ms;
    if is_delivered || end_ms - end.awaited_ms < within_ms || end_ms - written_ms < within_ms / 2.0 {
        return None;
    }
    let since_s = (end_ms - seen.last().map_or(end.awaited_ms, |last| last.t_ms)) / 1e3;
    let summary = format!(
        "{} still runs, but has delivered no new value for {since_s:.0} s{}{}",
        seen.client,
        tokens(seen),
        log_words(seen, end.errors)
    );
    Some(violation(
        Code::ClientNotRecovered,
        summary,
        seen.last().into_iter().chain([end.entry]).map(line).collect(),
    ))
}

fn tokens(seen: &Deliveries) -> String {
    match (seen.tokens, seen.end.as_ref().and_then(|end| end.token_valid)) {
        (_, Some(false)) => ", and its token is no longer valid".to_owned(),
        (1, Some(true)) => ", and kept its token".to_owned(),
        (0 | 1, _) => String::new(),
        (tokens, _) => format!(", and needed {}", counted(u64::from(tokens - 1), "new token")),
    }
}

fn log_words(seen: &Deliveries, errors: &str) -> String {
    let said = if errors.is_empty() { String::new() } else { format!(" says \"{errors}\" and") };
    format!("; its log{said} is private/clients/{}/log", seen.client)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariants::testing::verdict;
    use vaultquake_model::record::SavedRun;
    use vaultquake_model::testing::{steady_run, with_client};
    use vaultquake_model::{ClientSeen, Entry, Event, Span};

    fn client_run(delivers: fn(u32) -> bool, token_valid: bool) -> SavedRun {
        with_client(steady_run().build(), delivers, token_valid)
    }

    fn judged(mut run: SavedRun, within_s: u64) -> (Verdict, String) {
        run.info.scenario.recovery.within = Span::from_secs(within_s);
        let (verdict, found) = verdict(check, &run);
        (verdict, found.violations.first().map_or(found.note, |violation| violation.summary.clone()))
    }

    #[test]
    fn a_client_that_delivers_again_passes() {
        let (verdict, note) = judged(client_run(|second| !(10..20).contains(&second), true), 10);
        assert!(
            verdict == Verdict::Pass && note.ends_with("11.0 s without a new value, and kept its token"),
            "{note}"
        );
    }

    #[test]
    fn a_client_that_came_back_only_for_a_while_fails() {
        let (verdict, why) =
            judged(client_run(|second| second < 10 || (20..25).contains(&second), false), 10);
        assert!(
            verdict == Verdict::Fail && why.contains("for 16 s, and its token is no longer valid"),
            "{why}"
        );
        assert_eq!(judged(client_run(|_| false, true), 10).0, Verdict::Fail);
    }

    #[test]
    fn a_client_that_exits_fails_although_it_delivered_everything() {
        let mut run = client_run(|_| true, true);
        let seen = ClientSeen::Exited { how: "exit code 0".into(), errors: String::new() };
        run.journal.push(Entry { t_ms: 39_900.0, event: Event::Client { client: "app".into(), seen } });
        let (verdict, why) = judged(run, 10);
        assert!(verdict == Verdict::Fail && why.starts_with("app ended with exit code 0"), "{why}");
    }

    #[test]
    fn without_the_whole_wait_or_without_writes_nothing_is_decided() {
        assert_eq!(judged(client_run(|second| second < 10, true), 60).0, Verdict::Inconclusive);
        let mut unwritten = client_run(|second| second < 10, true);
        let is_a_write =
            |entry: &Entry| matches!(entry.event, Event::Client { seen: ClientSeen::Written { .. }, .. });
        unwritten.journal.retain(|entry| entry.t_ms < 10e3 || !is_a_write(entry));
        assert_eq!(judged(unwritten, 10).0, Verdict::Inconclusive);
    }
}
