//! Nodes that must acknowledge nothing for some time.
//!
//! A request proves a violation if it was sent to the node after that time had begun and acknowledged before it
//! ended. Requests that were under way at either end prove nothing.

use super::{Checked, line, sentences, violation};
use crate::facts::{Facts, LoadOps};
use vaultquake_model::{
    Connections, CutOff, ErrorKind, NodeId, Operation, Verdict, ViolationCode as Code, Workload,
};

/// Fewer attempts do not show that a node acknowledges nothing.
const ATTEMPTS_MIN: u64 = 10;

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

/// All requests of the loads.
pub fn of_loads<'f>(facts: &'f Facts) -> impl Iterator<Item = &'f Operation> + Clone {
    requests_by(facts, |_| true)
}

/// The requests of the loads that use this kind of connection.
pub fn over<'f>(facts: &'f Facts, connections: Connections) -> impl Iterator<Item = &'f Operation> + Clone {
    requests_by(facts, move |load| load.load.connections == connections)
}

/// Leaves out client programs, which may have been redirected to another node, requests for which this machine
/// had no free socket or connection, those that a quota refused, and those of remote runners, whose clocks are not exact enough.
fn requests_by<'f>(
    facts: &'f Facts,
    counts: impl Fn(&LoadOps) -> bool + Clone,
) -> impl Iterator<Item = &'f Operation> + Clone {
    let asked = facts.loads.iter().filter(|load| load.load.workload != Workload::Program);
    let ops = asked.filter(move |load| counts(load)).flat_map(|load| load.ops.iter().copied());
    let is_limited = |op: &Operation| {
        op.error == Some(ErrorKind::Exhausted)
            || op.cut_off() == Some(CutOff::AllInUse)
            || op.is_refused_by_quota()
    };
    ops.filter(move |op| !is_limited(op) && op.runner.is_none())
}

pub fn check<'o>(
    silenced: &[Silenced],
    ops: impl Iterator<Item = &'o Operation> + Clone,
    words: &Labels,
) -> Checked {
    let mut violations = Vec::new();
    let mut attempts = 0;
    // A node may answer some requests in any state, such as `sys/health`, and the user's own may be among them.
    let ops = ops.filter(|op| !op.op.is_user_defined());
    for Silenced { node, because, times } in silenced {
        for op in ops.clone().filter(|op| op.node.as_ref() == Some(node)) {
            let within = times.iter().find(|time| was_sent_within(op, **time));
            let Some((from_ms, until_ms)) = within else { continue };
            attempts += 1;
            if op.is_ok() && op.done_ms() <= *until_ms {
                let after_ms = op.done_ms() - from_ms;
                let what = words.what;
                violations.push(violation(
                    words.code,
                    format!("{node} acknowledged {what} {after_ms:.0} ms after {because}"),
                    vec![line(op)],
                ));
            }
        }
    }
    let few = || format!("only {attempts} requests were sent to {}; {ATTEMPTS_MIN} are needed", words.whom);
    let note = sentences([
        if silenced.is_empty() { words.nobody.to_owned() } else { String::new() },
        if !silenced.is_empty() && attempts < ATTEMPTS_MIN { few() } else { String::new() },
    ]);
    let coverage = if attempts >= ATTEMPTS_MIN { Verdict::Pass } else { Verdict::Inconclusive };
    Checked { checked: attempts, coverage, note, violations }
}

fn was_sent_within(op: &Operation, (from_ms, until_ms): (f64, f64)) -> bool {
    (from_ms..=until_ms).contains(&op.sent_ms())
}
