//! What the logs of the servers say about leadership, on the run's clock.

use super::Facts;
use vaultquake_model::{LEADERSHIP_MESSAGES, NodeId, Role};

/// A node logs an election or an unseal within this time of a change of its role.
const ROLE_CHANGES_WITHIN_MS: f64 = 4_000.0;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mark {
    /// `storage.raft: entering leader state`: the node won the election.
    Elected,
    /// `core: acquired lock, enabling active operation`: the node begins to take over.
    TakingOver,
    /// `core: post-unseal setup complete`: the node serves, if this line follows the one above.
    Ready,
    /// `expiration: lease restore complete`: the node has loaded every lease. Until then none expires.
    LeasesRestored,
}

/// In the order of [`LEADERSHIP_MESSAGES`].
const MARKS: [Mark; 4] = [Mark::Elected, Mark::TakingOver, Mark::Ready, Mark::LeasesRestored];

#[derive(Clone, Debug, PartialEq)]
pub struct LogMark {
    pub t_ms: f64,
    pub node: NodeId,
    pub mark: Mark,
}

/// The marks of all nodes, sorted by time.
///
/// A clock that jumps back shows some times twice. Then the order of the lines and the polled roles decide,
/// and a line that still fits two moments is left out.
pub fn marks(facts: &Facts) -> Vec<LogMark> {
    let mut marks = Vec::new();
    for (node, log) in &facts.run.logs {
        let parse = |line: &str| {
            let (_, mark) =
                LEADERSHIP_MESSAGES.into_iter().zip(MARKS).find(|(text, _)| line.contains(text))?;
            Some((mark, facts.logged_at_ms(node, line)?))
        };
        let (kinds, mut moments): (Vec<_>, Vec<_>) = log.lines().filter_map(parse).unzip();
        for (kind, moments_ms) in kinds.iter().zip(&mut moments) {
            if moments_ms.len() > 1 {
                moments_ms.retain(|t_ms| is_plausible(facts, node, *kind, *t_ms));
            }
        }
        keep_ordered(moments.iter_mut(), f64::min);
        keep_ordered(moments.iter_mut().rev(), f64::max);
        let certain = kinds.into_iter().zip(moments).filter(|(_, moments_ms)| moments_ms.len() == 1);
        marks.extend(certain.map(|(mark, moments_ms)| LogMark {
            t_ms: moments_ms[0],
            node: node.clone(),
            mark,
        }));
    }
    marks.sort_by(|a, b| a.t_ms.total_cmp(&b.t_ms));
    marks
}

fn is_plausible(facts: &Facts, node: &NodeId, mark: Mark, t_ms: f64) -> bool {
    let Some(track) = facts.track(node) else { return true };
    let is_active = |role| role == Role::Active;
    let mut changes = track.begun_within(t_ms - ROLE_CHANGES_WITHIN_MS, t_ms + ROLE_CHANGES_WITHIN_MS);
    let needs_to_lead = matches!(mark, Mark::Elected | Mark::TakingOver);
    match track.at(t_ms) {
        _ if t_ms > facts.end_ms => false,
        // Before the first poll: the cluster was being set up, or it is older than the run.
        None if !facts.run.info.backend_kind().owns_nodes() => true,
        None => {
            t_ms >= 0.0
                && (!needs_to_lead || track.segments.first().is_none_or(|first| is_active(first.role)))
        }
        Some(Role::Active) if mark == Mark::LeasesRestored => true,
        Some(_) => changes.any(|change| !needs_to_lead || is_active(change.role)),
    }
}

/// Where a line has several moments, drops those that come before all moments of the line before it. `first`
/// defines "before".
fn keep_ordered<'m>(lines: impl Iterator<Item = &'m mut Vec<f64>>, first: fn(f64, f64) -> f64) {
    let mut bound_ms = None;
    for moments_ms in lines {
        if moments_ms.len() > 1
            && let Some(bound_ms) = bound_ms
        {
            moments_ms.retain(|t_ms| first(bound_ms, *t_ms) == bound_ms);
        }
        bound_ms = moments_ms.iter().copied().reduce(first).or(bound_ms);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::facts::with_clock;
    use vaultquake_model::testing::RunBuilder;

    #[test]
    fn an_election_keeps_its_time_under_any_clock() {
        for by_s in [-3600, -20, 20, 3600] {
            let shown_ms = 30e3 + by_s as f64 * 1e3;
            let run = RunBuilder::new().phases(0.0, 1e3, 60e3, 70e3).role("n2", 30.2e3, Role::Active, 30.1e3);
            let run = LEADERSHIP_MESSAGES.iter().fold(run, |run, text| run.log("n2", shown_ms, text));
            let run = with_clock(run.build(), "n2", by_s, 25e3..=40e3);
            let times_ms: Vec<_> = marks(&Facts::of(&run)).iter().map(|mark| mark.t_ms).collect();
            assert_eq!(times_ms[..3], [30e3; 3], "{by_s}");
            // A leader can finish loading its leases at any time, so 50 s fits as well.
            assert_eq!(times_ms.get(3), (by_s != 20).then_some(&30e3), "{by_s}");
        }
    }
}
