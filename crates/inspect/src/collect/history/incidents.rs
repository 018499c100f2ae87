//! Turns the states of the nodes into incidents.
//!
//! A node that is not scraped may lead. So a time without a visible leader is an outage only if it is as
//! short as an election, if every node says that it does not lead, or if so many have stopped that no quorum
//! is left.

use crate::intake::Event;
use crate::intake::running::{History, Incident};
use jiff::Timestamp;
use std::collections::{BTreeMap, BTreeSet};
use vaultquake_model::Span;

/// Every node is sealed for a moment after its start.
const UNSEALED_WITHIN_S: i64 = 60;
/// The kernel derives the start of a process from the clock, so it wavers.
pub const START_WAVERS_S: u64 = 2;

#[derive(Clone, Copy)]
pub struct Voters {
    /// It is 0 if the members are not known.
    pub living: usize,
    /// So many unsealed nodes can elect a leader.
    pub quorum: usize,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    Sealed,
    Standby,
    Leader,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Scrape {
    /// The node is no target, or Prometheus does not run.
    None,
    Failed,
    /// With the start of the process, which is 0 if it is not known.
    Shows(Role, i64),
}

#[derive(Clone, Copy, Debug)]
pub struct Change {
    pub at: i64,
    pub node: usize,
    pub scrape: Scrape,
}

impl Scrape {
    pub fn unpack(state: i64) -> Self {
        match (state, state % 8) {
            (..0, _) => Self::None,
            (0, _) => Self::Failed,
            (_, 7) => Self::Shows(Role::Leader, state / 8),
            (_, 3) => Self::Shows(Role::Standby, state / 8),
            _ => Self::Shows(Role::Sealed, state / 8),
        }
    }
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Process {
    started: i64,
    node: usize,
}

/// A time in which nothing changed.
struct Period {
    from: i64,
    until: i64,
    targets: usize,
    responding: BTreeMap<Process, Role>,
}

impl Period {
    fn with_role(&self, role: Role) -> impl Iterator<Item = Process> {
        self.responding.iter().filter(move |(_, shown)| **shown == role).map(|(process, _)| *process)
    }
}

fn length<'p>(periods: impl IntoIterator<Item = &'p Period>) -> i64 {
    periods.into_iter().map(|period| period.until - period.from).sum()
}

fn periods(changes: &[Change], until: i64) -> Vec<Period> {
    let mut targets = BTreeSet::new();
    let mut starts = BTreeMap::new();
    let mut periods = Vec::<Period>::new();
    let mut responding = BTreeMap::<Process, Role>::new();
    for moment in changes.chunk_by(|one, other| one.at == other.at) {
        for &Change { node, scrape, .. } in moment {
            responding.retain(|process, _| process.node != node);
            targets.remove(&node);
            if scrape != Scrape::None {
                targets.insert(node);
            }
            if let Scrape::Shows(role, started) = scrape {
                let known = starts.entry(node).or_insert(started);
                if started.abs_diff(*known) > START_WAVERS_S {
                    *known = started;
                }
                responding.insert(Process { started: *known, node }, role);
            }
        }
        periods.last_mut().into_iter().for_each(|last| last.until = moment[0].at);
        periods.push(Period {
            from: moment[0].at,
            until,
            targets: targets.len(),
            responding: responding.clone(),
        });
    }
    // Vault's standbys redirect a scrape with a token, so that each target shows the leader.
    if 2 * length(periods.iter().filter(|period| period.with_role(Role::Leader).count() > 1))
        > length(&periods)
    {
        for period in &mut periods {
            period.responding = period
                .with_role(Role::Leader)
                .map(|leader| (Process { node: 0, ..leader }, Role::Leader))
                .collect();
        }
    }
    periods
}

/// `changes` are sorted by time. It covers the time from the first leader to the last, and is `None` without
/// any.
pub fn history(changes: &[Change], until: i64, step: i64, voters: Voters) -> Option<History> {
    let periods = periods(changes, until);
    let is_led = |period: &Period| period.with_role(Role::Leader).next().is_some();
    let periods = &periods[periods.iter().position(is_led)?..=periods.iter().rposition(is_led)?];
    let last = periods.last()?;
    let last_seen: BTreeMap<_, _> = periods
        .iter()
        .flat_map(|period| period.responding.keys().map(|process| (*process, period.until)))
        .collect();
    let needed = if voters.living == 0 { 2 } else { voters.living };
    // The cluster may have had fewer nodes before, and may lack one now.
    let complete_s = length(periods.iter().filter(|period| period.responding.len() >= needed));
    let sees_all_nodes = last_seen.keys().all(|process| process.started > 0)
        && (last.responding.len() >= needed || 2 * complete_s > length(periods));
    let mut ends = last_seen.clone();
    ends.retain(|process, _| sees_all_nodes && !last.responding.contains_key(process));
    let restarts = if sees_all_nodes { Some(ends.len() as u32) } else { None };

    let first_complete = periods.iter().find(|period| period.responding.len() >= needed).unwrap_or(last);
    let may_hide_leader = |period: &Period| {
        let never_scraped = usize::from(period.until <= first_complete.from);
        let runs_unseen = last_seen.iter().any(|(process, seen)| {
            let runs = process.started + UNSEALED_WITHIN_S + step < period.until && period.until < *seen;
            runs && !period.responding.contains_key(process)
        });
        period.responding.len() < period.targets.max(voters.living)
            && (runs_unseen || period.with_role(Role::Standby).count() + never_scraped >= voters.quorum)
    };
    let Failovers { mut incidents, unobserved_s, mut doubtful_s } =
        changes_of_leader(periods, &mut ends, step, may_hide_leader)?;
    let leader_changes = incidents.len() as u32;
    if !sees_all_nodes {
        doubtful_s += incidents.iter().map(|change| change.outage.0.as_secs() as i64).sum::<i64>();
        incidents = incidents
            .iter()
            .map(|change| incident(change.at.as_second(), Some(Event::LeaderLost), 0))
            .collect();
    }
    let seals = if sees_all_nodes { seals(periods) } else { Vec::new() };
    incidents.extend(ends.values().map(|end| incident(*end, Some(Event::FollowerLost), 0)));
    incidents.extend(seals.iter().map(|since| incident(*since, Some(Event::NodeSealed), 0)));
    incidents.sort_by_key(|incident| incident.at);
    Some(History {
        from: Timestamp::from_second(periods[0].from).ok()?,
        observed: Span::from_secs((length(periods) - unobserved_s).unsigned_abs()),
        until: Timestamp::from_second(last.until).ok()?,
        doubtful: Span::from_secs(doubtful_s.unsigned_abs()),
        resolution: Span::from_secs(step.unsigned_abs()),
        sees_all_nodes,
        leader_changes,
        restarts,
        seals: if sees_all_nodes { Some(seals.len() as u32) } else { None },
        leases: None,
        incidents,
    })
}

fn incident(at: i64, event: Option<Event>, outage_s: i64) -> Incident {
    Incident {
        at: Timestamp::from_second(at).unwrap_or_default(),
        event,
        outage: Span::from_secs(outage_s.unsigned_abs()),
    }
}

#[derive(Default)]
struct Failovers {
    incidents: Vec<Incident>,
    unobserved_s: i64,
    doubtful_s: i64,
}

/// `ends` loses the processes whose end an incident explains.
fn changes_of_leader(
    periods: &[Period],
    ends: &mut BTreeMap<Process, i64>,
    step: i64,
    may_hide_leader: impl Fn(&Period) -> bool,
) -> Option<Failovers> {
    let mut found = Failovers::default();
    let mut leader = periods[0].with_role(Role::Leader).next()?;
    let mut last_led = 0;
    for (index, period) in periods.iter().enumerate().skip(1) {
        let Some(next) = period.with_role(Role::Leader).max_by_key(|process| *process == leader) else {
            continue;
        };
        let before = &periods[last_led];
        let gap = &periods[last_led + 1..index];
        let responds = |period: &Period| period.responding.contains_key(&leader);
        let mut outage_s = 0;
        if next != leader || gap.iter().any(responds) {
            let has_ended =
                |process: &Process| ends.get(process).is_some_and(|end| *end <= period.from + step);
            // The nodes are scraped at different moments.
            let recent = periods[..=last_led]
                .iter()
                .rev()
                .take_while(|period| period.until >= before.until - 2 * step);
            let members: BTreeSet<_> = recent.flat_map(|period| period.responding.keys().copied()).collect();
            let all_ended = members.iter().all(has_ended);
            let election_s = History::ELECTION_MAX_S + step;
            let is_hidden = length(gap.iter().filter(|period| may_hide_leader(period))) > election_s;
            let event = if all_ended && members.len() > 1 {
                ends.retain(|process, _| !members.contains(process));
                Some(Event::AllRestart)
            } else if has_ended(&leader) {
                ends.remove(&leader);
                Some(Event::LeaderLost)
            } else if !responds(&periods[last_led + 1]) && length(gap) <= election_s {
                Some(Event::LeaderHung)
            } else {
                None
            };
            let seen =
                gap.iter().filter(|period| !period.responding.is_empty() || all_ended && period.targets > 0);
            outage_s = length(seen.filter(|period| !(is_hidden && may_hide_leader(period))));
            found.incidents.push(incident(before.until, event, outage_s));
            found.doubtful_s += length(gap) - outage_s;
        }
        found.unobserved_s += length(gap) - outage_s;
        leader = next;
        last_led = index;
    }
    Some(found)
}

/// When each one began.
fn seals(periods: &[Period]) -> Vec<i64> {
    let mut found = Vec::new();
    let mut counted = BTreeSet::new();
    let mut has_served = BTreeSet::new();
    for period in periods {
        for (process, role) in &period.responding {
            if *role != Role::Sealed {
                has_served.insert(process);
                counted.remove(process);
            } else if (has_served.contains(process) || period.until > process.started + UNSEALED_WITHIN_S)
                && counted.insert(process)
            {
                found.push(period.from);
            }
        }
    }
    found
}

#[cfg(test)]
mod tests {
    use super::*;
    use Event::*;

    /// A letter is a scrape every 30 s: leader, standby, sealed (`x`), failed (`-`) or none. A capital begins
    /// a new process.
    fn read(nodes: &[&str]) -> Option<History> {
        let mut changes = Vec::new();
        for (node, letters) in nodes.iter().enumerate() {
            let mut started = 1;
            for (at, letter) in (1000..).step_by(30).zip(letters.chars()) {
                started = if letter.is_uppercase() { at } else { started };
                let scrape = match letter.to_ascii_lowercase() {
                    'l' => Scrape::Shows(Role::Leader, started),
                    's' => Scrape::Shows(Role::Standby, started),
                    'x' => Scrape::Shows(Role::Sealed, started),
                    '-' => Scrape::Failed,
                    _ => Scrape::None,
                };
                changes.push(Change { at, node, scrape });
            }
        }
        changes.sort_by_key(|change| change.at);
        history(
            &changes,
            changes.last()?.at + 30,
            30,
            Voters { living: nodes.len(), quorum: nodes.len() / 2 + 1 },
        )
    }

    fn incidents(nodes: [&str; 2]) -> Vec<(Option<Event>, u64)> {
        read(&nodes).unwrap().incidents.iter().map(|found| (found.event, found.outage.0.as_secs())).collect()
    }

    #[test]
    fn each_kind_of_event_is_told_from_the_others() {
        assert_eq!(incidents(["l--Xs", "sslll"]), [(Some(LeaderLost), 30)]);
        assert_eq!(incidents(["l--ss", "sslll"]), [(Some(LeaderHung), 30)]);
        assert_eq!(incidents(["l--Xl", "s--Xs"]), [(Some(AllRestart), 90)]);
        assert_eq!(incidents(["lllll", "sSsss"]), [(Some(FollowerLost), 0)]);
        assert_eq!(incidents(["lllll", "sxxxs"]), [(Some(NodeSealed), 0)]);
        assert_eq!(incidents(["lssll", "sssss"]), [(None, 60)]);
        assert_eq!(incidents(["lssll", "ssss-"]), [(None, 60), (Some(FollowerLost), 0)]);
    }

    #[test]
    fn a_failure_of_prometheus_is_no_outage_and_no_availability() {
        for nodes in [["l---l", "s---s"], ["l---l", "sssss"], ["l   L", "s   S"], ["l---s", "s---l"]] {
            let history = read(&nodes).unwrap();
            assert_eq!((history.outage_s(), history.observed), (0.0, Span::from_secs(60)), "{nodes:?}");
            assert_eq!(history.doubtful.0.is_zero(), nodes[0] == "l---l");
        }
    }

    #[test]
    fn a_node_that_is_not_scraped_may_lead() {
        for (nodes, outage_s) in [
            (["llsssssss", "sssssssll", "s-------s"], 0),
            (["ll-----ss", "sssssssll", "sssssssss"], 0),
            (["ll-----Ss", "sssssssll", "sssssssss"], 0),
            (["ll-----ss", "ss-----ll", "sssssssss"], 0),
            (["llsssssll", "sssssssss", "s       s"], 0),
            (["ll-----Ss", "sssssssll", "--------S"], 0),
            (["llsssssll", "sssssssss", "sssssssss"], 150),
            (["ll-----Ss", "ss-----Ss", "sssssssll"], 150),
            (["llxxxxxll", "ssxxxxxss", "s-------S"], 150),
        ] {
            let history = read(&nodes).unwrap();
            let times = (history.outage_s() as u64, history.doubtful.0.as_secs());
            assert_eq!(
                (times, history.count(LeaderHung)),
                ((outage_s, 150 - outage_s), Some(0)),
                "{nodes:?}"
            );
        }
        assert_eq!(read(&["llLl", "ssss", "----"]).unwrap().restarts, None);
    }

    #[test]
    fn scrapes_of_only_the_leader_show_only_its_changes() {
        for nodes in [["ll   ", "   ll"], ["ll-Ll", "ll-Ll"]] {
            let history = read(&nodes).unwrap();
            assert_eq!(
                (history.count(LeaderLost), history.count(FollowerLost), history.sees_all_nodes),
                (Some(1), None, false)
            );
        }
    }

    proptest::proptest! {
        #[test]
        fn outages_fit_into_the_observed_time(one in "[lsxLSX -]{12}", other in "[lsxLSX -]{12}") {
            if let Some(history) = read(&[&one, &other]) {
                proptest::prop_assert!(history.outage_s() < history.observed.0.as_secs_f64() && history.observed.0.as_secs() <= 360);
            }
        }
    }
}
