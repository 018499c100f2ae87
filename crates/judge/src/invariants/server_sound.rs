//! `server-sound`: no server panics or exits on its own, and every server serves requests again after a
//! fault.
//!
//! Panics, fatal errors of the runtime and data races are defects of the server, so they fail every run,
//! whatever it tests. A fault may take away something that no server can do without: a server has to stop if
//! its data disk is full, the kernel may end it if memory runs out, and it may exit if it cannot reach the
//! key of its seal. None of these is a violation. A programming error is one even then. On a file that a
//! fault has truncated, a server may end in any way.

use super::damage::damaged_by;
use super::{Checked, SERVER_SOUND, line, violation};
use crate::facts::logged_errors::{NOT_SERVING, RepeatedError, TAKEOVER_FAILED};
use crate::facts::{Facts, FaultFact, not_read};
use vaultquake_model::{
    DefectKind, Disk, Entry, Event, FaultKind, LogsRead, NodeEnded, NodeId, RecoveryFailure, ResourceFault,
    Role, ServerDefect, Target, Violation, ViolationCode as Code, exit_reason,
};

/// A change of role longer ago than this has nothing to do with the end of the server.
const CHANGED_WITHIN_MS: f64 = 10_000.0;
/// A server that starts without access to its key gives up after 3 to 6 s, as measured.
const KEY_MISSED_FOR_MS: f64 = 15_000.0;

/// An event with its entry in the journal.
type JournalEvent<'f, T> = (&'f Entry, &'f T);

pub fn has_data(facts: &Facts) -> bool {
    let is_about_it = |event: &Event| {
        matches!(
            event,
            Event::NodeEnded(_)
                | Event::NotBack(_)
                | Event::StaysDown(_)
                | Event::ServerDefect(_)
                | Event::LogsRead(_)
        )
    };
    facts.events().any(|(_, event)| is_about_it(event)) || cannot_lead(facts).is_some()
}

/// A process that ended, from whichever event reports it.
struct End<'f> {
    t_ms: f64,
    node: &'f NodeId,
    how: &'f str,
    log_tail: &'f [String],
    evidence: Vec<String>,
}

pub fn check(facts: &Facts) -> Checked {
    let mut defects: Vec<JournalEvent<ServerDefect>> = Vec::new();
    let mut ends: Vec<End> = Vec::new();
    let mut silent: Vec<JournalEvent<RecoveryFailure>> = Vec::new();
    let mut notes = Vec::new();
    let mut uncertainties = Vec::new();
    let mut read: Option<&LogsRead> = None;
    let mut violations = Vec::new();
    for entry in &facts.run.journal {
        let t_ms = entry.t_ms;
        match &entry.event {
            Event::ServerDefect(defect) => defects.push((entry, defect)),
            Event::LogsRead(logs) => read = Some(logs),
            Event::NodeEnded(NodeEnded { node, how, killed, said }) => {
                if let Some(fault) = ended_under(facts, node, t_ms) {
                    notes.push(format!("{node} ended under {fault}"));
                } else if *killed {
                    uncertainties.push(format!("somebody else ended {node}: {how}"));
                } else {
                    ends.push(End { t_ms, node, how, log_tail: said, evidence: vec![line(entry)] });
                }
            }
            Event::NotBack(RecoveryFailure { node, ended: Some(how), said, .. }) => {
                // Both the task that waits for the node and the one that watches it can report the same end.
                match ends.iter_mut().find(|end| end.node == node && end.how == how) {
                    Some(end) => end.evidence.push(line(entry)),
                    None if ended_under(facts, node, t_ms).is_some() => {}
                    None => ends.push(End { t_ms, node, how, log_tail: said, evidence: vec![line(entry)] }),
                }
            }
            Event::NotBack(not_back) => silent.push((entry, not_back)),
            Event::StaysDown(failure) => violations.push(describe_silence((entry, failure))),
            Event::RestartedByProbe { node, why: reason } => {
                notes.push(format!("{node} was restarted, because {reason}"))
            }
            _ => {}
        }
    }
    violations.extend(ends.into_iter().map(|end| describe_end(facts, end, &mut defects)));
    violations.extend(cannot_lead(facts));
    for finding in silent {
        let is_another_gone = violations.iter().any(|violation| !violation.details.is_only_late);
        match uncertainty_of(facts, finding, is_another_gone) {
            Some(uncertainty) => {
                uncertainties.push(format!("{} did not come back, {uncertainty}", finding.1.node))
            }
            None => {
                let mut found = describe_silence(finding);
                found.details.is_only_late = may_be_starved(facts, finding);
                violations.push(found);
            }
        }
    }
    for finding in defects {
        let (_, defect) = finding;
        let moments_ms = logged_at_ms(facts, defect);
        if !facts.run.info.backend_kind().owns_nodes()
            && defect.after_ms.is_some_and(|shown_ms| shown_ms < 0.0)
        {
            if moments_ms.iter().any(|t_ms| *t_ms >= 0.0) {
                uncertainties.push(format!(
                    "{} {}, before the run or while its clock was behind",
                    defect.node,
                    defect.kind.words()
                ));
            }
            continue;
        }
        let under = moments_ms.iter().find_map(|t_ms| taken_from(facts, &defect.node, *t_ms));
        let damaged = || {
            if defect.kind != DefectKind::DataRace {
                moments_ms.iter().find_map(|t_ms| damaged_by(facts, &defect.node, *t_ms))
            } else {
                None
            }
        };
        let cause = if gives_up(defect) { under } else { None };
        match cause.or_else(damaged) {
            Some(fault) => notes.push(format!("{} {} under {fault}", defect.node, defect.kind.words())),
            None => violations.push(describe_defect(finding)),
        }
    }
    // The logs of an attached cluster are within reach only if its attach file names them.
    let info = &facts.run.info;
    let needs_logs = info.backend_kind().owns_nodes() || info.scenario.expects(SERVER_SOUND);
    match read {
        None => uncertainties.push("the servers' logs were not searched".to_owned()),
        Some(read) if needs_logs => uncertainties.extend(not_read(&read.unread)),
        Some(read) => notes.extend(not_read(&read.unread)),
    }
    Checked::new(read.map_or(0, |read| read.nodes.len() as u64), uncertainties, violations).noted(notes)
}

/// When the line before the defect can have been written, on the run's clock.
fn logged_at_ms(facts: &Facts, defect: &ServerDefect) -> Vec<f64> {
    defect.after_ms.map(|shown_ms| facts.clocks.moments_ms(&defect.node, shown_ms)).unwrap_or_default()
}

/// The active fault that took away the disk space or memory that this node needs.
fn taken_from(facts: &Facts, node: &NodeId, t_ms: f64) -> Option<String> {
    let takes_it = |fault: &FaultFact| {
        let is_needed =
            matches!(fault.strain, Some(ResourceFault::FullDisk(Disk::Data) | ResourceFault::Memory { .. }));
        (is_needed || fault.kind == FaultKind::FailDisk) && fault.nodes.contains(node)
    };
    at_work(facts, t_ms, 0.0, takes_it)
}

/// The same, or a fault that damaged its store or blocked the key of the seal. A server that starts then has
/// to exit.
fn ended_under(facts: &Facts, node: &NodeId, t_ms: f64) -> Option<String> {
    let keeps_the_key = |fault: &FaultFact| fault.target == Target::Kms;
    taken_from(facts, node, t_ms)
        .or_else(|| at_work(facts, t_ms, KEY_MISSED_FOR_MS, keeps_the_key))
        .or_else(|| damaged_by(facts, node, t_ms))
}

fn at_work(facts: &Facts, t_ms: f64, felt_for_ms: f64, is_it: impl Fn(&FaultFact) -> bool) -> Option<String> {
    let fault = facts.faults.iter().filter(|fault| is_it(fault)).find(|fault| {
        let lasts = fault.healed_ms().is_none_or(|healed_ms| t_ms <= healed_ms + felt_for_ms);
        fault.requested_ms <= t_ms && lasts
    })?;
    Some(format!("{} ({} {})", fault.id, fault.kind, fault.target))
}

/// Whether the server gave up on purpose, and not because of a programming error.
fn gives_up(defect: &ServerDefect) -> bool {
    let says = |what: &str| defect.lines.first().is_some_and(|line| line.contains(what));
    match defect.kind {
        DefectKind::Panic => !says("runtime error"),
        DefectKind::FatalError => says("memory"),
        _ => false,
    }
}

/// Adds the defect from the server's log that explains this end. It is then not reported again.
fn describe_end(facts: &Facts, end: End, defects: &mut Vec<JournalEvent<ServerDefect>>) -> Violation {
    let End { t_ms, node, how, log_tail, mut evidence } = end;
    let ended_it = |(_, defect): &JournalEvent<ServerDefect>| {
        let is_before = logged_at_ms(facts, defect).first().is_none_or(|after_ms| *after_ms <= t_ms);
        defect.node == *node && defect.kind.ends_the_process() && is_before
    };
    let defect = defects.iter().rposition(ended_it).map(|at| defects.remove(at));
    let reason =
        defect.and_then(|(_, defect)| defect.lines.first().map(String::as_str)).or(exit_reason(log_tail));
    evidence.extend(defect.map(|(entry, _)| line(entry)));
    let changed = changed_before(facts, node, t_ms).unwrap_or_default();
    violation(
        Code::ServerExited,
        format!("{node} exited on its own{changed}: {}", reason.unwrap_or(how)),
        evidence,
    )
}

/// For example ` 60 ms after it became a follower`, if the change was recent.
fn changed_before(facts: &Facts, node: &NodeId, t_ms: f64) -> Option<String> {
    let track = facts.track(node)?;
    let until = track.segments.partition_point(|segment| segment.start_ms <= t_ms);
    // The first poll without a response is closer to the real end than the check of the process.
    let gone_ms = track.segments[..until].last().filter(|last| last.role == Role::Unreachable);
    let gone_ms = gone_ms.map_or(t_ms, |gone| gone.start_ms);
    let last = track.segments[..until].iter().rposition(|segment| segment.role != Role::Unreachable)?;
    let became = match track.segments[last].role {
        Role::Active => "the leader",
        Role::Standby => "a follower",
        _ => return None,
    };
    let after_ms = gone_ms - track.segments[last].start_ms;
    if last > 0 && after_ms <= CHANGED_WITHIN_MS {
        Some(format!(" {after_ms:.0} ms after it became {became}"))
    } else {
        None
    }
}

/// Why a running node that does not serve proves nothing.
fn uncertainty_of(
    facts: &Facts,
    (entry, not_back): JournalEvent<RecoveryFailure>,
    is_another_gone: bool,
) -> Option<String> {
    let t_ms = entry.t_ms;
    if facts.removed_members().contains_key(&not_back.node) {
        return Some("because it is no longer a member".to_owned());
    }
    // Nodes that were started together do not excuse each other.
    let is_held_down = |fault: &FaultFact| {
        fault.heal_requested_ms.is_none_or(|heal_ms| heal_ms > t_ms)
            && fault.nodes.iter().any(|node| fault.has_down(node, t_ms, t_ms))
    };
    if facts.faults.iter().any(is_held_down)
        && let Some((left, voters)) =
            facts.without_quorum_at(t_ms).filter(|(left, voters)| (left + 1) * 2 <= *voters)
    {
        return Some(format!("but only {left} other voters of {voters} were up"));
    }
    if is_another_gone {
        return Some("and neither did another node".to_owned());
    }
    if !facts.run.info.backend_kind().owns_nodes() {
        return Some("but its owner is responsible for starting it".to_owned());
    }
    let of_node = facts.faults.iter().rev().filter(|fault| fault.nodes.contains(&not_back.node));
    let healing = of_node.filter_map(|fault| Some((fault, fault.heal_requested_ms?)));
    if let Some((fault, from_ms)) = healing.into_iter().find(|(_, from_ms)| *from_ms <= t_ms)
        && let Some(other) = facts.others_felt_in(fault, from_ms, t_ms).next()
    {
        return Some(format!("while {} ({} {}) went on", other.id, other.kind, other.target));
    }
    None
}

/// Whether a node that does not serve ran on an overloaded machine, and has logged no other cause.
fn may_be_starved(facts: &Facts, (entry, not_back): JournalEvent<RecoveryFailure>) -> bool {
    facts.overload().is_some()
        && facts.repeated_error(&NOT_SERVING, Some(&not_back.node), entry.t_ms).is_none()
}

/// The run ends without a leader, because whoever is elected fails to take over.
fn cannot_lead(facts: &Facts) -> Option<Violation> {
    let is_led = facts.roles.iter().any(|track| track.at(facts.end_ms) == Some(Role::Active));
    let is_disturbed =
        facts.disturbing_faults().any(|fault| fault.over_ms().or(fault.heal_requested_ms).is_none());
    if is_led || is_disturbed || facts.roles.is_empty() {
        return None;
    }
    let RepeatedError { message, times } = facts.repeated_error(&[TAKEOVER_FAILED], None, facts.end_ms)?;
    Some(violation(
        Code::ServerNotBack,
        format!("no node can lead; the servers logged {times} times: {message}"),
        vec![message.to_owned()],
    ))
}

fn describe_silence((entry, not_back): JournalEvent<RecoveryFailure>) -> Violation {
    let RecoveryFailure { node, why: reason, said, .. } = not_back;
    let logged = exit_reason(said).map(|line| format!("; it last said: {line}")).unwrap_or_default();
    violation(
        Code::ServerNotBack,
        format!("{node} serves no requests although its fault is over: {reason}{logged}"),
        vec![line(entry)],
    )
}

fn describe_defect((entry, defect): JournalEvent<ServerDefect>) -> Violation {
    let ServerDefect { node, kind, times, lines, .. } = defect;
    let often = if *times > 1 { format!(", {times} times") } else { String::new() };
    // The first line of a data race only says that it is one.
    let says = lines.iter().find(|line| *line != "WARNING: DATA RACE").map_or("", String::as_str);
    violation(
        Code::ServerDefect,
        format!("{node} {}{often}: {}", kind.words(), says.trim()),
        vec![line(entry)],
    )
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariants::testing::verdict;
    use vaultquake_model::testing::*;
    use vaultquake_model::{DefectKind, FaultKind, Unread, Verdict};

    fn logs_read(unread: &[&str]) -> Event {
        let unread =
            unread.iter().map(|name| Unread { node: node(name), reason: "no log".into(), absent: false });
        Event::LogsRead(LogsRead { nodes: vec![node("n1"), node("n2")], unread: unread.collect() })
    }

    fn defect(kind: DefectKind, after_ms: f64, says: &str) -> Event {
        let lines = vec![says.to_owned(), "goroutine 1 [running]:".to_owned()];
        Event::ServerDefect(ServerDefect {
            node: node("n2"),
            kind,
            after_ms: Some(after_ms),
            times: 1,
            lines,
        })
    }

    fn ended(killed: bool) -> Event {
        let how = "process 77 ended with exit code 2".to_owned();
        Event::NodeEnded(NodeEnded { node: node("n2"), how, killed, said: vec!["exit status 2".into()] })
    }

    fn not_back(ended: Option<&str>) -> Event {
        let reason = "it stays sealed".to_owned();
        let ended = ended.map(str::to_owned);
        Event::NotBack(RecoveryFailure {
            node: node("n2"),
            why: reason,
            ended,
            said: vec!["core: it hangs".into()],
        })
    }

    /// n2 steps down at 20 s and gives its last response 60 ms later.
    fn stepped_down() -> RunBuilder {
        steady_run()
            .role("n2", 5_000.0, Role::Active, 4_980.0)
            .role("n2", 20_000.0, Role::Standby, 19_980.0)
            .role("n2", 20_060.0, Role::Unreachable, 20_040.0)
            .event(33_000.0, logs_read(&[]))
    }

    fn only(run: RunBuilder) -> Violation {
        let (failed, found) = verdict(check, &run.build());
        assert_eq!((failed, found.violations.len()), (Verdict::Fail, 1), "{found:?}");
        found.violations.into_iter().next().unwrap()
    }

    #[test]
    fn passes_where_all_logs_were_read_and_say_nothing() {
        let (passed, found) = verdict(check, &stepped_down().build());
        assert_eq!((passed, found.checked, found.note.as_str()), (Verdict::Pass, 2, ""));
        assert!(!has_data(&Facts::of(&steady_run().build())), "earlier versions looked for nothing of it");
    }

    #[test]
    fn fails_with_what_ended_a_node_and_what_it_had_become() {
        let panic = defect(DefectKind::Panic, 20_055.0, "panic: failed to store data");
        let run = stepped_down().event(20_090.0, ended(false)).event(32_900.0, panic);
        let how = "process 77 ended with exit code 2";
        let violation = only(run.event(80_000.0, not_back(Some(how))));
        assert_eq!(
            violation.summary,
            "n2 exited on its own 60 ms after it became a follower: panic: failed to store data"
        );
        assert_eq!(violation.evidence.len(), 3, "{:?}", violation.evidence);
        let silent = only(stepped_down().event(31_000.0, ended(false)));
        assert_eq!(silent.summary, "n2 exited on its own 60 ms after it became a follower: exit status 2");
    }

    #[test]
    fn fails_for_a_defect_without_consequences() {
        let race = defect(DefectKind::DataRace, 9e3, "WARNING: DATA RACE");
        assert!(only(stepped_down().event(33e3, race)).summary.starts_with("n2 has a data race: "));
        let caught = defect(DefectKind::CaughtPanic, 9e3, "panic: runtime error");
        assert!(only(stepped_down().event(33e3, caught)).summary.contains("went on: panic: runtime error"));
    }

    #[test]
    fn fails_when_a_node_stays_away_and_not_when_another_fault_goes_on() {
        let killed = || {
            kill_run()
                .event(25e3, Event::HealRequested { fault: "f1".into() })
                .event(41e3, logs_read(&[]))
                .event(39e3, Event::NotBack(RecoveryFailure { node: node("n1"), ..failure(not_back(None)) }))
        };
        let violation = only(killed());
        assert!(violation.summary.ends_with("it stays sealed; it last said: core: it hangs"));
        let other = killed().requested(30e3, "f2", FaultKind::Pause, "n3", &["n3"]).applied(30.1e3, "f2");
        let (doubted, found) = verdict(check, &other.build());
        assert_eq!(doubted, Verdict::Inconclusive);
        assert!(found.note.contains("while f2 (pause n3) went on"), "{}", found.note);
    }

    fn failure(event: Event) -> RecoveryFailure {
        let Event::NotBack(failure) = event else { panic!("{event:?}") };
        failure
    }

    #[test]
    fn a_server_may_stop_without_disk_space() {
        let panic = || defect(DefectKind::Panic, 20_055.0, "panic: failed to store data");
        let full = |healed_ms| {
            let whom = (FaultKind::FillData, "n2", &["n2"][..]);
            stepped_down()
                .requested_strain(15e3, "f1", whom, ResourceFault::FullDisk(Disk::Data))
                .applied(15.1e3, "f1")
                .healed(healed_ms, "f1")
                .event(20_090.0, ended(false))
                .event(32_900.0, panic())
        };
        let (passed, found) = verdict(check, &full(25e3).build());
        assert_eq!(passed, Verdict::Pass, "{found:?}");
        assert!(found.note.contains("n2 ended under f1 (fill-data n2)"), "{}", found.note);
        only(full(18e3));
        let mistake = defect(DefectKind::Panic, 20_055.0, "panic: runtime error: index out of range [3]");
        assert!(only(full(25e3).event(33e3, mistake)).summary.contains("index out of range"));
    }

    #[test]
    fn inconclusive_where_somebody_else_ended_a_node_or_a_log_is_missing() {
        let somebody = stepped_down().event(20_090.0, ended(true));
        let unread = steady_run().event(33e3, logs_read(&["n3"]));
        let nobody_looked = steady_run().event(20_090.0, ended(true));
        for (run, says) in [
            (somebody, "somebody else ended n2"),
            (unread, "n3: no log"),
            (nobody_looked, "logs were not searched"),
        ] {
            let (inconclusive, found) = verdict(check, &run.build());
            assert_eq!(inconclusive, Verdict::Inconclusive);
            assert!(found.note.contains(says), "{}", found.note);
        }
    }
}
