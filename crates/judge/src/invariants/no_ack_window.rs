//! Nodes that must acknowledge nothing for some time.
//!
//! A request proves a violation if it was sent to the node after that time had begun and acknowledged before
//! it ended. Requests that were under way at either end prove nothing.

use super::{Checked, line_at, listed, sentences, violation, when_too_few};
use crate::facts::Facts;
use crate::history::{First, Request, Requests, Shape};
use std::collections::BTreeSet;
use vaultquake_model::{Connections, CutOff, ErrorKind, Load, NodeId, ViolationCode as Code, Workload};

/// Fewer attempts do not show that a node acknowledges nothing.
pub const ATTEMPTS_MIN: u64 = 10;
/// A shorter time, such as the moment in which a restarted node is sealed, leaves no room for requests.
const SILENCED_MIN_MS: f64 = 2_000.0;

/// A node that must acknowledge nothing, with the reason and the times (start and end in ms).
pub struct Silenced<'f> {
    pub node: &'f NodeId,
    /// Ends the sentence `… ms after`, for example `f1 had cut it off`.
    pub because: String,
    pub times: Vec<(f64, f64)>,
}

/// The words for messages about such nodes.
pub struct Labels {
    pub code: Code,
    /// For example `a write`.
    pub what: &'static str,
    /// For example `a node that was cut off`.
    pub whom: &'static str,
    /// The message if there was no such node.
    pub nobody: &'static str,
}

/// The requests that say something about the node to which they were sent.
pub struct Sent<'f> {
    /// Evidence is listed in the order of these.
    sources: Vec<Requests<'f>>,
    counts: fn(&Shape) -> bool,
}

impl<'f> Sent<'f> {
    pub fn of_loads(facts: &'f Facts) -> Self {
        Self::by(facts, |_| true)
    }

    /// The writes of the loads that use this kind of connection.
    pub fn over(facts: &'f Facts, connections: Connections) -> Self {
        Self::by(facts, |load| load.connections == connections)
    }

    /// Also those of the failover probe.
    pub fn writes(facts: &'f Facts) -> Self {
        Self { sources: vec![facts.history().writes()], counts: |_| true }
    }

    /// Leaves out client programs, which may have been redirected to another node, requests for which this
    /// machine had no free socket or connection, those that a quota refused, and those of remote runners,
    /// whose clocks are not exact enough.
    fn by(facts: &'f Facts, is_wanted: impl Fn(&Load) -> bool) -> Self {
        let loads =
            facts.loads.iter().filter(|load| load.load.workload != Workload::Program && is_wanted(load.load));
        let counts = |op: &Shape| {
            let is_limited = op.error == Some(ErrorKind::Exhausted) || op.cut_off == Some(CutOff::AllInUse);
            !is_limited && !op.is_refused_by_quota() && !op.is_remote
        };
        Self { sources: loads.map(|load| facts.of_load(load)).collect(), counts }
    }

    /// The writes that were sent in `[from_ms, until_ms]`, one load after the other.
    pub fn within(&self, from_ms: f64, until_ms: f64) -> impl Iterator<Item = Request<'f>> {
        let ops = self.sources.iter().flat_map(move |source| source.sent_within(from_ms, until_ms));
        ops.filter(|op| (self.counts)(op))
    }

    pub fn all(&self) -> impl Iterator<Item = Request<'f>> {
        self.within(0.0, f64::INFINITY)
    }
}

pub fn check(facts: &Facts, silenced: &[Silenced], sent: &Sent, labels: &Labels) -> Checked {
    let mut acknowledged = First::default();
    let mut attempts = 0;
    let mut tried = BTreeSet::new();
    for (index, Silenced { node, times, .. }) in silenced.iter().enumerate() {
        // A node may answer some requests in any state, such as `sys/health`, and the user's own may be among
        // them.
        let counts =
            |op: &Request| op.node.as_ref() == Some(node) && !op.op.is_user_defined() && (sent.counts)(op);
        for (source, requests) in sent.sources.iter().enumerate() {
            // The times are in order, and a request belongs to the first one that has it.
            let mut judged_ms = f64::NEG_INFINITY;
            for &(from_ms, until_ms) in times.iter().filter(|(from_ms, until_ms)| from_ms <= until_ms) {
                for op in requests.sent_within(from_ms.max(judged_ms.next_up()), until_ms).filter(counts) {
                    attempts += 1;
                    tried.insert(*node);
                    if op.is_ok() && op.done_ms() <= until_ms {
                        acknowledged.push((index, source, op.order()), (op.at, op.done_ms() - from_ms));
                    }
                }
                judged_ms = judged_ms.max(until_ms);
            }
        }
    }
    let violations = listed(acknowledged, |(index, ..), (at, after_ms)| {
        let Silenced { node, because, .. } = &silenced[index];
        let what = labels.what;
        let summary = format!("{node} acknowledged {what} {after_ms:.0} ms after {because}");
        violation(labels.code, summary, vec![line_at(facts, at)])
    });
    let few = || format!("only {attempts} requests were sent to {}; {ATTEMPTS_MIN} are needed", labels.whom);
    // Requests to one node say nothing about another.
    let is_long =
        |it: &&Silenced| it.times.iter().any(|(from_ms, until_ms)| until_ms - from_ms >= SILENCED_MIN_MS);
    let nodes: BTreeSet<&NodeId> = silenced.iter().filter(is_long).map(|it| it.node).collect();
    let untried = if attempts >= ATTEMPTS_MIN { &nodes - &tried } else { BTreeSet::new() };
    let untried =
        sentences(untried.iter().map(|node| {
            format!("no request was sent to {node}, {}; add a load with `route: any`", labels.whom)
        }));
    let too_few = if silenced.is_empty() { labels.nobody.to_owned() } else { few() };
    let doubts = [(true, untried), (attempts < ATTEMPTS_MIN, too_few)];
    let doubts = doubts.map(|(holds, doubt)| when_too_few(facts, labels.code.row(), holds, doubt));
    Checked::new(attempts, doubts, violations)
}
