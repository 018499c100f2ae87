//! The error with which servers say, again and again, why they do not serve.

use super::Facts;
use std::collections::BTreeMap;
use vaultquake_model::{NodeId, Role};

/// A node has won the election, and has given the leadership up again.
pub const TAKEOVER_FAILED: &str = "post-unseal setup failed";
pub const NOT_SERVING: [&str; 4] =
    [TAKEOVER_FAILED, "failed to unseal core", "failed to acquire lock", "error performing key upgrades"];
pub const CATALOGUE_CONFLICT: &str = "tuple concurrently updated";
/// A busy machine can cause these.
const OF_SLOWNESS: [&str; 7] =
    ["context canceled", "deadline", "timeout", "timed out", "leadership lost", "not the leader", "shutdown"];
const TIMES_MIN: usize = 3;

pub struct RepeatedError<'f> {
    pub message: &'f str,
    pub times: usize,
}

impl Facts<'_> {
    /// The most frequent of these messages from the last fault, heal or leader until `until_ms`, in the log
    /// of one node or of all.
    pub(crate) fn repeated_error(
        &self,
        messages: &[&str],
        only: Option<&NodeId>,
        until_ms: f64,
    ) -> Option<RepeatedError<'_>> {
        let steps_ms =
            self.faults.iter().flat_map(|fault| [Some(fault.requested_ms), fault.heal_requested_ms]);
        let tracks = self.roles.iter().filter(|track| only.is_none_or(|only| *only == track.node));
        let led_ms = tracks.flat_map(|track| track.seen_as(Role::Active)).map(|(_, last_ms)| last_ms);
        let since_ms = steps_ms.flatten().chain(led_ms).filter(|t_ms| *t_ms < until_ms).fold(0.0, f64::max);
        let mut counts = BTreeMap::new();
        for (node, log) in self.run.logs.iter().filter(|(node, _)| only.is_none_or(|only| only == node)) {
            let errors = log.lines().filter_map(|line| {
                let message = &line[messages.iter().find_map(|message| line.find(message))?..];
                // In JSON, the timestamp lies between the message and its error.
                let message = message
                    .split_once(r#""error":"#)
                    .map_or(message, |(_, error)| error.trim_end_matches('}'));
                let is_in_time =
                    self.logged_at_ms(node, line)?.iter().any(|t_ms| (since_ms..until_ms).contains(t_ms));
                if is_in_time && !OF_SLOWNESS.iter().any(|phrase| message.contains(phrase)) {
                    Some(message)
                } else {
                    None
                }
            });
            errors.for_each(|message| *counts.entry(message).or_default() += 1);
        }
        let (message, times) = counts.into_iter().max_by_key(|(_, times)| *times)?;
        if times >= TIMES_MIN { Some(RepeatedError { message, times }) } else { None }
    }

    /// When the line can have been written, on the run's clock. One without a timestamp continues the line
    /// before it.
    pub(crate) fn logged_at_ms(&self, node: &NodeId, line: &str) -> Option<Vec<f64>> {
        let text = line.split_once(r#""@timestamp":""#).map_or(line.trim_start(), |(_, rest)| rest);
        let time: jiff::Timestamp = text.split([' ', '"']).next()?.parse().ok()?;
        Some(self.clocks.moments_ms(node, time.duration_since(self.run.info.started_at).as_secs_f64() * 1e3))
    }
}
