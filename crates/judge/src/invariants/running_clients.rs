//! The part of `clients-recover` for clients that run for the whole scenario: each still runs at the end, and
//! delivers a value that was written after the recovery. Every pod that started during a fault gets its
//! secret in the end.

use super::{Checked, line, sentences, violation};
use crate::facts::{Deliveries, Facts, PodEnd, deliveries};
use vaultquake_model::record::SavedRun;
use vaultquake_model::{Verdict, Violation, ViolationCode as Code, counted};

/// What the check found of one client.
pub struct ClientFindings {
    pub id: String,
    pub failure: Option<ClientFailure>,
    /// What it did again and again, as the predicate of a sentence.
    pub repeats: Option<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ClientFailure {
    Exited,
    /// It still runs, or was restarted.
    StoppedDelivering,
}

pub fn client_findings(run: &SavedRun) -> Vec<ClientFindings> {
    let within_ms = run.info.scenario.recovery.within.as_ms();
    let findings = |seen: Deliveries| ClientFindings {
        id: seen.client.to_owned(),
        failure: failure(&seen, within_ms).map(|(failure, _)| failure),
        repeats: repetition(&seen),
    };
    deliveries(run).into_iter().map(findings).collect()
}

pub(super) fn check(facts: &Facts) -> Checked {
    let within_ms = facts.run.info.scenario.recovery.within.as_ms();
    let mut checked = 0;
    let mut coverage = Verdict::Pass;
    let mut notes = Vec::new();
    let mut violations = Vec::new();
    for seen in deliveries(facts.run) {
        let id = seen.client;
        checked += seen.count();
        violations.extend(pod_without_secret(&seen, within_ms));
        let is_waiting = seen.pods.iter().any(|pod| matches!(pod.end, PodEnd::WithoutSecret { .. }));
        violations.extend(repeats(&seen));
        if let Some((_, found)) = failure(&seen, within_ms) {
            violations.push(found);
        } else if let Some(reason) = seen.unwatched {
            coverage = Verdict::Inconclusive;
            notes.push(format!("{id} could not be watched to the end: {reason}"));
        } else if is_waiting {
            coverage = Verdict::Inconclusive;
            notes.push(format!(
                "{id}: a pod that started during a fault still waited for its secret at the end"
            ));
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

fn failure(seen: &Deliveries, within_ms: f64) -> Option<(ClientFailure, Violation)> {
    match gave_up(seen, within_ms) {
        Some(found) if seen.exit.is_none() || seen.is_restarted => {
            Some((ClientFailure::StoppedDelivering, found))
        }
        _ => Some((ClientFailure::Exited, exited(seen)?)),
    }
}

fn repetition(seen: &Deliveries) -> Option<String> {
    let (_, refused, repetition) = seen.repeats?;
    Some(format!(
        "{repetition}, while one of its templates failed: no file shows its policies, so a trial refused \
         {refused}"
    ))
}

fn repeats(seen: &Deliveries) -> Option<Violation> {
    let (entry, ..) = seen.repeats?;
    Some(violation(Code::ClientRepeats, format!("{} {}", seen.client, repetition(seen)?), vec![line(entry)]))
}

fn exited(seen: &Deliveries) -> Option<Violation> {
    let (entry, how, errors) = seen.exit?;
    let summary = format!("{} ended with {how}{}", seen.client, describe_log(seen, errors));
    Some(violation(Code::ClientExited, summary, vec![line(entry)]))
}

/// It was awaited for the whole time, and had a newer value to fetch for at least half of it.
fn gave_up(seen: &Deliveries, within_ms: f64) -> Option<Violation> {
    let end = seen.end.as_ref()?;
    let (written_ms, is_delivered) = seen.last_wait()?;
    let end_ms = end.entry.t_ms;
    if is_delivered || end_ms - end.awaited_ms < within_ms || end_ms - written_ms < within_ms / 2.0 {
        return None;
    }
    let since_s = (end_ms - seen.last().map_or(end.awaited_ms, |last| last.t_ms)) / 1e3;
    let state = if seen.exit.is_some() { "ended and was restarted" } else { "still runs" };
    let summary = format!(
        "{} {state}, but has delivered no new value for {since_s:.0} s{}{}",
        seen.client,
        tokens(seen),
        describe_log(seen, end.errors)
    );
    Some(violation(
        Code::ClientNotRecovered,
        summary,
        seen.last().into_iter().chain([end.entry]).map(line).collect(),
    ))
}

/// By the same rule: it was awaited for the whole time, and both it and the cluster ran for at least half of
/// it.
fn pod_without_secret(seen: &Deliveries, within_ms: f64) -> Option<Violation> {
    let awaited_ms = seen.end.as_ref()?.awaited_ms;
    let (written_ms, _) = seen.last_wait()?;
    seen.pods.iter().find_map(|pod| {
        let PodEnd::WithoutSecret { entry, errors } = pod.end else { return None };
        let waited_ms = pod.waited_ms()?;
        let fault = pod.fault?;
        if entry.t_ms - awaited_ms < within_ms || waited_ms.min(entry.t_ms - written_ms) < within_ms / 2.0 {
            return None;
        }
        let id = seen.client;
        let log = describe_log(seen, errors);
        let summary = format!(
            "a pod of {id} that started during {fault} has no secret after {:.0} s{log}-{}",
            waited_ms / 1e3,
            pod.number
        );
        Some(violation(Code::ClientNotRecovered, summary, vec![line(entry)]))
    })
}

fn tokens(seen: &Deliveries) -> String {
    match (seen.tokens, seen.end.as_ref().and_then(|end| end.token_valid)) {
        (_, Some(false)) => ", and its token is no longer valid".to_owned(),
        (1, Some(true)) => ", and kept its token".to_owned(),
        (0 | 1, _) => String::new(),
        (tokens, _) => format!(", and needed {}", counted(u64::from(tokens - 1), "new token")),
    }
}

fn describe_log(seen: &Deliveries, errors: &str) -> String {
    let quote = if errors.is_empty() { String::new() } else { format!(" says \"{errors}\" and") };
    format!("; its log{quote} is private/clients/{}/log", seen.client)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::facts::pod_testing::{Start, with_pods};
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
    fn a_restart_that_does_not_help_and_a_loop_of_certificates_fail() {
        let repetition = vaultquake_model::Repetition { certificates: 5, commands: 4, seconds: 8 };
        for (seen, expected) in [
            (ClientSeen::Exited { how: "exit code 1".into(), errors: String::new() }, "was restarted, but"),
            (ClientSeen::Repeats { refused: "kv/a".into(), repetition }, "ran its command 4 times in 8 s"),
        ] {
            let mut run = client_run(|second| second < 10, true);
            run.info.scenario.deployment.client_path.clients[0].setup.restart = true;
            run.journal.push(Entry { t_ms: 11e3, event: Event::Client { client: "app".into(), seen } });
            let (verdict, reason) = judged(run, 10);
            assert!(verdict == Verdict::Fail && reason.contains(expected), "{reason}");
        }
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
        let (verdict, reason) =
            judged(client_run(|second| second < 10 || (20..25).contains(&second), false), 10);
        assert!(
            verdict == Verdict::Fail && reason.contains("for 16 s, and its token is no longer valid"),
            "{reason}"
        );
        assert_eq!(judged(client_run(|_| false, true), 10).0, Verdict::Fail);
    }

    #[test]
    fn a_client_that_exits_fails_although_it_delivered_everything() {
        let mut run = client_run(|_| true, true);
        let seen = ClientSeen::Exited { how: "exit code 0".into(), errors: String::new() };
        run.journal.push(Entry { t_ms: 39_900.0, event: Event::Client { client: "app".into(), seen } });
        let (verdict, reason) = judged(run, 10);
        assert!(verdict == Verdict::Fail && reason.starts_with("app ended with exit code 0"), "{reason}");
    }

    #[test]
    fn a_new_pod_must_get_its_secret_unless_kubernetes_kept_it_from_running() {
        let (verdict, reason) = judged(with_pods(&[Start::Unserved(13.0)]), 10);
        assert!(
            verdict == Verdict::Fail && reason.contains("during f1 has no secret after 26 s"),
            "{reason}"
        );
        assert!(reason.ends_with("\"Vault is sealed\" and is private/clients/app/log-1"), "{reason}");
        assert_eq!(judged(with_pods(&[Start::Unserved(13.0)]), 60).0, Verdict::Inconclusive);
        assert_eq!(judged(with_pods(&[Start::Refused, Start::Evicted(13.0)]), 10).0, Verdict::Pass);
    }

    #[test]
    fn a_client_whose_pod_was_taken_away_is_not_judged() {
        let mut run = client_run(|second| second < 10, true);
        let seen = ClientSeen::Unwatched { reason: "it was evicted".into() };
        run.journal.last_mut().unwrap().event = Event::Client { client: "app".into(), seen };
        let (verdict, note) = judged(run, 10);
        assert!(verdict == Verdict::Inconclusive && note.ends_with("it was evicted"), "{note}");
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
