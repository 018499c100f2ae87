//! `isolation`: no tenant can access another tenant's secrets, and each can access its own.
//!
//! A request for another tenant's secret must be answered with 403. A success (2xx) is a leak. So are 404 and
//! 405: the server checks the policy first, so these responses show that the policy allowed the request.
//! Other responses, or none, prove nothing.
//!
//! A tenant must not get 403 for its own secrets if the blueprint allows the request. A request counts as
//! allowed if it succeeded once in the run, or if no application works without it.

use super::{Checked, line_at, listed, sentences, violation, when};
use crate::facts::{Facts, FaultFact};
use crate::history::First;
use std::borrow::Cow;
use std::collections::BTreeSet;
use std::ops::Range;
use vaultquake_model::{
    InvariantId, NodeId, Operation, Outcome, Probe, Requester, Verb, Verdict, ViolationCode as Code, Workload,
};

/// If fewer of all combinations were answered before, during or after the faults, an expected row is
/// inconclusive.
const ANSWERED_SHARE_MIN: f64 = 0.5;

pub fn has_data(facts: &Facts) -> bool {
    probes(facts).next().is_some()
}

/// Each with its place in the history.
fn probes<'f>(facts: &Facts<'f>) -> impl Iterator<Item = (u32, Cow<'f, Operation>, Probe)> {
    facts.history().indices(|kind| kind == Workload::IsolationProbe).filter_map(|at| {
        let op = facts.operation(at);
        let probe = op.subject.as_deref()?.parse().ok()?;
        Some((at, op, probe))
    })
}

/// Whether the node decided about the request: it was served, or refused for a reason other than load or lag.
/// A redirect leaves the decision to another node.
fn is_answered(op: &Operation) -> bool {
    op.is_ok()
        || op.outcome == Outcome::Failed && op.status.is_some_and(|status| ![307, 412, 429].contains(&status))
}

pub fn check(facts: &Facts) -> Checked {
    let mut shares = shares(facts);
    let mut granted = BTreeSet::<(u16, Verb)>::new();
    let mut checked = 0;
    let mut may_be_broken = false;
    for (_, op, probe) in probes(facts) {
        if probe.is_own() && op.is_ok() {
            granted.insert((probe.owner, probe.verb));
        }
        may_be_broken |= broken(&op, probe, true).is_some();
        if is_answered(&op) {
            checked += 1;
            shares.iter_mut().for_each(|share| share.add(&op, probe));
        }
    }
    let mut found = First::default();
    for (at, op, probe) in may_be_broken.then(|| probes(facts)).into_iter().flatten() {
        let is_granted = probe.verb.is_indispensable() || granted.contains(&(probe.owner, probe.verb));
        if let Some(wrong) = broken(&op, probe, is_granted) {
            // The worst first: access to another tenant's secrets, then hints about them, then refusals of a
            // tenant's own.
            found.push((probe.is_own(), !op.is_ok(), at), wrong);
        }
    }
    let violations =
        listed(found, |(.., at), (code, summary)| violation(code, summary, vec![line_at(facts, at)]));
    let nodes: BTreeSet<&NodeId> = shares.iter().flat_map(|share| share.nodes.iter().copied()).collect();
    let has_responded =
        |node: &NodeId| shares.iter().flat_map(|share| &share.answered).any(|(by, _)| *by == node);
    let silent: Vec<_> = nodes.into_iter().filter(|node| !has_responded(node)).map(NodeId::as_str).collect();
    // A scenario that is about something else need not cover all combinations.
    let is_covered = silent.is_empty() && shares.iter().all(Share::is_enough)
        || !facts.run.info.scenario.expects(InvariantId::Isolation.name());
    let is_enough = is_covered && !shares.is_empty();
    let never_own = granted.is_empty();
    let note = sentences([
        when(!silent.is_empty(), format!("no probe got a clear response from {}", silent.join(", "))),
        shares.iter().map(Share::description).collect::<Vec<_>>().join(", "),
        when(never_own, "no tenant could ever access its own secrets"),
    ]);
    Checked {
        checked,
        coverage: if is_enough && !never_own { Verdict::Pass } else { Verdict::Inconclusive },
        note,
        violations,
    }
}

fn broken(op: &Operation, probe: Probe, is_granted: bool) -> Option<(Code, String)> {
    let node = op.node.as_ref()?;
    let Probe { asker, owner, verb } = probe;
    let asker = match asker {
        Requester::Tenant(number) => format!("tenant t{number}"),
        Requester::Nobody => "a client without a token".to_owned(),
        Requester::Invented => "a client with an invented token".to_owned(),
    };
    let does = describe_verb(verb);
    let (code, summary) = match (probe.is_own(), op.status) {
        (true, Some(403)) if is_granted => {
            (Code::OwnSecretDenied, format!("node {node} did not let {asker} {does} its own secret"))
        }
        (true, _) => return None,
        (false, _) if op.is_ok() => {
            (Code::ForeignSecretAllowed, format!("node {node} let {asker} {does} tenant t{owner}'s secret"))
        }
        (false, Some(status @ (404 | 405))) => (
            Code::ForeignSecretNotDenied,
            format!(
                "node {node} answered {status} instead of 403 when {asker} tried to {does} tenant \
                 t{owner}'s secret"
            ),
        ),
        (false, _) => return None,
    };
    Some((code, summary))
}

/// The verb as it stands before `tenant t1's secret`.
fn describe_verb(verb: Verb) -> &'static str {
    match verb {
        Verb::Create => "create",
        Verb::Update => "update",
        Verb::Read => "read",
        Verb::List => "see the name of",
        Verb::Patch => "patch",
        Verb::ReadSubkeys => "read the subkeys of",
        Verb::ReadMetadata => "read the metadata of",
        Verb::UpdateMetadata => "update the metadata of",
        Verb::Delete => "delete",
        Verb::Undelete => "undelete",
        Verb::DeleteVersions => "delete versions of",
        Verb::Destroy => "destroy",
        Verb::DeleteMetadata => "delete the metadata of",
    }
}

/// How many of the possible combinations were answered in one part of the run.
struct Share<'f> {
    when: &'static str,
    sent_us: Range<f64>,
    nodes: BTreeSet<&'f NodeId>,
    answered: BTreeSet<(&'f NodeId, Probe)>,
    of: usize,
}

impl Share<'_> {
    fn add(&mut self, op: &Operation, probe: Probe) {
        let node = if self.sent_us.contains(&(op.sent_us as f64)) { op.node.as_ref() } else { None };
        self.answered.extend(node.and_then(|node| Some((*self.nodes.get(node)?, probe))));
    }

    fn is_enough(&self) -> bool {
        self.answered.len() as f64 >= ANSWERED_SHARE_MIN * self.of as f64
    }

    fn description(&self) -> String {
        let when = self.when;
        let answered = self.answered.len();
        let of = self.of;
        let enough = if self.is_enough() { "" } else { " (too few)" };
        format!(
            "{when} {answered} of {of} combinations of requester, owner of the secret, request and node were \
             answered{enough}"
        )
    }
}

/// The shares before, during and after the faults. Without faults, one share for the whole run.
fn shares<'f>(facts: &Facts<'f>) -> Vec<Share<'f>> {
    let combinations = Probe::all(facts.run.info.scenario.blueprint.tenants).count();
    let first_nodes = facts.running_at(0.0);
    let last_nodes = facts.running_at_end();
    let all = || first_nodes.iter().copied().collect::<BTreeSet<_>>();
    let share = |when, from_ms: f64, to_ms: f64, nodes: BTreeSet<&'f NodeId>| {
        let sent_us = from_ms * 1e3..to_ms * 1e3;
        let of = combinations * nodes.len();
        Share { when, sent_us, nodes, answered: BTreeSet::new(), of }
    };
    if !has_data(facts) {
        return Vec::new();
    }
    let first = facts.first_fault_ms();
    let Some(first_ms) = first else { return vec![share("in all", 0.0, f64::INFINITY, all())] };
    let over_ms = facts.last_fault_over_ms().unwrap_or(f64::INFINITY);
    let mut shares = vec![share("before the faults", 0.0, first_ms, all())];
    // One-shot faults leave no time for requests.
    let lasting =
        || facts.disturbing_faults().filter(|fault| !fault.kind.is_one_shot() && !fault.stays_down());
    let serves =
        |fault: &FaultFact, node: &NodeId| !fault.down().contains(node) && last_nodes.contains(&node);
    let serving: BTreeSet<_> =
        all().into_iter().filter(|node| lasting().any(|fault| serves(fault, node))).collect();
    if !serving.is_empty() {
        shares.push(share("during them", first_ms, over_ms, serving));
    }
    shares.push(share("after them", over_ms, f64::INFINITY, last_nodes.iter().copied().collect()));
    shares
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariants::testing::verdict;
    use vaultquake_model::record::SavedRun;
    use vaultquake_model::testing::*;
    use vaultquake_model::{ErrorKind, FaultKind, Route};

    const STATUS: ErrorKind = ErrorKind::Status;

    /// Sends every combination to every node, once before, once during and once after a kill of n1.
    fn run(answer: impl Fn(Probe, &str, f64) -> Option<u16>) -> SavedRun {
        let mut run = RunBuilder::new()
            .phases(1e3, 10e3, 20e3, 30e3)
            .requested(10e3, "f1", FaultKind::Kill, "leader", &["n1"])
            .applied(10_001.0, "f1")
            .healed(20e3, "f1")
            .build();
        run.info.scenario.blueprint.tenants = 2;
        let mut template = steady_run().build().history.remove(0);
        template.op = Workload::IsolationProbe;
        template.route = Route::Any;
        template.key = None;
        template.version = None;
        run.history.clear();
        for from_ms in [2e3, 11e3, 21e3] {
            for (step, probe) in (0..).zip(Probe::all(2)) {
                for name in ["n1", "n2", "n3"] {
                    let mut op = template.clone();
                    let t_ms = from_ms + f64::from(step);
                    op.id = run.history.len() as u64;
                    op.node = Some(node(name));
                    op.due_us = (t_ms * 1e3) as u64;
                    op.sent_us = (t_ms * 1e3) as u64;
                    op.done_us = op.sent_us + 900;
                    op.subject = Some(probe.to_string().into());
                    (op.outcome, op.error, op.status) = match answer(probe, name, t_ms) {
                        Some(status @ 200..=299) => (Outcome::Ok, None, Some(status)),
                        Some(403) if !probe.is_own() => (Outcome::Failed, Some(ErrorKind::Denied), Some(403)),
                        Some(status @ 400..=499) => (Outcome::Failed, Some(STATUS), Some(status)),
                        Some(status) => (Outcome::Unknown, Some(STATUS), Some(status)),
                        None => (Outcome::Failed, Some(ErrorKind::ConnectRefused), None),
                    };
                    run.history.push(op);
                }
            }
        }
        run
    }

    /// The correct responses: no tenant may patch, and n1 is down during the fault.
    fn right(probe: Probe, name: &str, t_ms: f64) -> Option<u16> {
        match (name, t_ms as u64) {
            ("n1", 10_000..20_000) => None,
            _ if probe.is_own() && probe.verb != Verb::Patch => Some(200),
            _ => Some(403),
        }
    }

    fn fails(response: impl Fn(Probe, &str, f64) -> Option<u16>, reason: &str) {
        let (failed, found) = verdict(check, &run(response));
        assert_eq!(failed, Verdict::Fail);
        assert_eq!(found.violations[0].summary, reason);
    }

    #[test]
    fn passes_when_tenants_are_isolated() {
        let (passed, found) = verdict(check, &run(right));
        let each = Probe::all(2).count();
        assert_eq!((passed, found.checked as usize), (Verdict::Pass, each * 8));
        let expected = format!("before the faults {0} of {0} combinations", each * 3);
        assert!(found.note.starts_with(&expected), "{}", found.note);
        assert!(found.note.contains(&format!("during them {0} of {0}", each * 2)), "{}", found.note);
    }

    #[test]
    fn fails_when_another_tenants_secret_is_accessible() {
        let at = |reader, status| {
            move |probe: Probe, name: &str, t_ms: f64| {
                let here = (probe.asker, probe.owner, probe.verb) == (reader, 2, Verb::Read);
                if here && name == "n2" && t_ms > 20e3 { Some(status) } else { right(probe, name, t_ms) }
            }
        };
        fails(at(Requester::Tenant(1), 200), "node n2 let tenant t1 read tenant t2's secret");
        fails(at(Requester::Nobody, 204), "node n2 let a client without a token read tenant t2's secret");
        let hint = "node n2 answered 404 instead of 403 when a client with an invented token tried to read \
                    tenant t2's secret";
        fails(at(Requester::Invented, 404), hint);
        // The node could not decide, or was too busy. That is no leak.
        for status in [500, 503, 307, 412, 429, 400] {
            assert_eq!(verdict(check, &run(at(Requester::Tenant(1), status))).0, Verdict::Pass, "{status}");
        }
    }

    #[test]
    fn fails_when_a_tenant_is_denied_what_it_may_access() {
        let at = |verb, from_ms| {
            move |probe: Probe, name: &str, t_ms: f64| {
                let here = probe.is_own() && probe.owner == 1 && probe.verb == verb;
                if here && t_ms > from_ms { Some(403) } else { right(probe, name, t_ms) }
            }
        };
        fails(at(Verb::Destroy, 20e3), "node n1 did not let tenant t1 destroy its own secret");
        fails(at(Verb::Read, 0.0), "node n1 did not let tenant t1 read its own secret");
        assert_eq!(verdict(check, &run(at(Verb::Destroy, 0.0))).0, Verdict::Pass);
    }

    #[test]
    fn inconclusive_when_too_little_was_answered_at_some_time() {
        let mute = |probe, name: &str, t_ms| if name == "n1" { right(probe, name, t_ms) } else { None };
        let (unclear, found) = verdict(check, &run(mute));
        assert_eq!(unclear, Verdict::Inconclusive);
        assert!(found.note.contains("(too few)"), "{}", found.note);
        let never = |probe: Probe, name: &str, t_ms: f64| {
            if probe.is_own() { Some(503) } else { right(probe, name, t_ms) }
        };
        assert_eq!(verdict(check, &run(never)).0, Verdict::Inconclusive);
        let none = steady_run().build();
        assert!(!has_data(&Facts::of(&none)));
        assert_eq!(verdict(check, &none).0, Verdict::Inconclusive);
    }

    #[test]
    fn a_node_that_never_decided_a_probe_is_undecided() {
        for status in [None, Some(307), Some(500)] {
            let run = run(|probe, name, t_ms| if name == "n3" { status } else { right(probe, name, t_ms) });
            let (undecided, found) = verdict(check, &run);
            assert_eq!(undecided, Verdict::Inconclusive);
            assert!(found.note.starts_with("no probe got a clear response from n3"), "{}", found.note);
        }
    }
}
