//! `expired-refused`: clients reject nodes with expired certificates and can connect to all others.
//!
//! There are three violations:
//!
//! * A node serves a request over a new connection although it has already been rejected for its expired
//!   certificate. The request must be acknowledged before the heal is requested.
//! * A client rejects a certificate that has not expired.
//! * Other nodes stop serving. They need not, because nodes talk to each other with certificates of their
//!   own.
//!
//! A balancer that only copies bytes shows the certificates of the nodes that it chooses. Its clients may be
//! rejected while one of those has expired. Otherwise they must be served like the clients of any other node.

use super::no_ack_window::{self, Labels, Sent, Silenced};
use super::unserved_requests::Service;
use super::{Checked, line_at, violation};
use crate::facts::{Facts, FaultFact};
use crate::history::Request;
use std::collections::BTreeMap;
use vaultquake_model::{
    BalancerKind, Connections, ErrorKind, FaultKind, NodeId, Role, Route, Violation, ViolationCode as Code,
    Workload,
};

const LABELS: Labels = Labels {
    code: Code::ExpiredCertificateAccepted,
    what: "a request over a connection of its own",
    whom: "a node with an expired certificate",
    nobody: "no certificate had expired",
};

/// Fewer new connections after the heal show nothing.
const SERVED_AGAIN_MIN: usize = 3;
const EVIDENCE_MAX: usize = 3;

pub fn has_data(facts: &Facts) -> bool {
    expired(facts).next().is_some()
}

fn expired<'f>(facts: &'f Facts) -> impl Iterator<Item = (&'f FaultFact, f64)> {
    facts.applied(FaultKind::ExpireCertificate)
}

pub fn check(facts: &Facts) -> Checked {
    let mut found =
        no_ack_window::check(facts, &silenced(facts), &Sent::over(facts, Connections::Fresh), &LABELS);
    found.violations.extend(refused_without_cause(facts));
    let mut thin = Vec::new();
    for (fault, from_ms) in expired(facts) {
        match facts.others_felt_in(fault, from_ms, until_ms(facts, fault)).next() {
            Some(other) => {
                thin.push(format!("{} overlaps {}, so the other nodes were not judged", other.id, fault.id))
            }
            None => found.violations.extend(lost_others(facts, fault, from_ms)),
        }
        thin.extend(not_served_again(facts, fault));
    }
    found.merge(Checked::new(0, thin, Vec::new()))
}

fn until_ms(facts: &Facts, fault: &FaultFact) -> f64 {
    fault.heal_requested_ms.unwrap_or(facts.end_ms)
}

fn silenced<'f>(facts: &'f Facts) -> Vec<Silenced<'f>> {
    let of = |(fault, from_ms): (&'f FaultFact, f64)| {
        fault.nodes.iter().map(move |node| Silenced {
            node,
            because: format!("{} had let its certificate expire", fault.id),
            times: vec![(from_ms, until_ms(facts, fault))],
        })
    };
    expired(facts).flat_map(of).collect()
}

/// Whose certificate the clients of a service see.
enum ShownCertificate {
    /// It ends TLS itself, or has none.
    Own,
    /// It may still choose a node for this long after that has stopped leading.
    OfLeader { lag_ms: f64 },
    /// Also if its configuration does not show which nodes it chooses.
    OfAnyNode,
}

impl ShownCertificate {
    fn of_service(facts: &Facts, id: &str) -> Self {
        let path = &facts.run.info.scenario.deployment.client_path;
        match path.balancers.iter().find(|balancer| balancer.id == id).map(|balancer| &balancer.kind) {
            Some(BalancerKind::Haproxy(check)) if check.path == "/v1/sys/health" && check.status == 200 => {
                // Each check can take an interval and is followed by another.
                Self::OfLeader { lag_ms: 2.0 * check.interval.as_ms() * (f64::from(check.fall) + 1.0) }
            }
            Some(BalancerKind::Nginx { .. }) => Self::Own,
            None if path.clients.iter().any(|client| client.id == id) => Self::Own,
            _ => Self::OfAnyNode,
        }
    }
}

/// Whether the request may have met the certificate of one of the fault's nodes.
fn may_meet(facts: &Facts, op: &Request, fault: &FaultFact) -> bool {
    let Route::Service(id) = &op.route else {
        return op.node.as_ref().is_some_and(|node| fault.nodes.contains(node));
    };
    match ShownCertificate::of_service(facts, id) {
        ShownCertificate::Own => false,
        ShownCertificate::OfLeader { lag_ms } => {
            may_have_led(facts, fault, op.sent_ms() - lag_ms, op.done_ms())
        }
        ShownCertificate::OfAnyNode => true,
    }
}

/// Whether one of the fault's nodes may have led at some moment of this time. The polls may not reach a node
/// whose certificate has expired, so only a time in which another node led all along rules it out.
fn may_have_led(facts: &Facts, fault: &FaultFact, from_ms: f64, to_ms: f64) -> bool {
    let others = facts.roles.iter().filter(|track| !fault.nodes.contains(&track.node));
    let mut terms = others.flat_map(|track| track.seen_as(Role::Active));
    !terms.any(|(start_ms, last_ms)| start_ms <= from_ms && to_ms <= last_ms)
}

/// Rejected handshakes while the node's certificate was valid, one violation for each node.
fn refused_without_cause(facts: &Facts) -> Vec<Violation> {
    let has_cause = |op: &Request| {
        let ends = facts.faults.iter().filter(|fault| fault.kind == FaultKind::ExpireCertificate);
        let mut of_node = ends.filter(|fault| may_meet(facts, op, fault));
        of_node.any(|fault| {
            fault.requested_ms <= op.done_ms()
                && fault.healed_ms().is_none_or(|healed_ms| op.sent_ms() <= healed_ms)
        })
    };
    // How many there were, and the first ones.
    let mut refused: BTreeMap<&NodeId, (usize, Vec<String>)> = BTreeMap::new();
    for op in Sent::of_loads(facts).all().filter(|op| op.error == Some(ErrorKind::Tls)) {
        if let Some(node) = &op.shape.node
            && !has_cause(&op)
        {
            let (count, evidence) = refused.entry(node).or_default();
            *count += 1;
            if *count <= EVIDENCE_MAX {
                evidence.push(line_at(facts, op.at));
            }
        }
    }
    let describe = |(node, (count, evidence))| {
        let summary = format!("{count} handshakes with {node} were refused while its certificate was good");
        violation(Code::ValidCertificateRefused, summary, evidence)
    };
    refused.into_iter().map(describe).collect()
}

/// Nodes that stopped serving although nothing else disturbed the cluster. Nodes with a valid certificate
/// must serve all clients. The node with the expired certificate must serve the clients that were already
/// connected.
fn lost_others(facts: &Facts, fault: &FaultFact, from_ms: f64) -> Vec<Violation> {
    let until_ms = until_ms(facts, fault);
    let mut services: BTreeMap<(&NodeId, Workload), Service> = BTreeMap::new();
    let kept = Sent::over(facts, Connections::Kept);
    let fresh = Sent::over(facts, Connections::Fresh);
    let mut last_served: BTreeMap<_, u64> = BTreeMap::new();
    for op in kept.within(from_ms, until_ms).filter(|op| op.is_served) {
        let last_us = last_served.entry(&op.shape.node).or_default();
        *last_us = op.sent_us.max(*last_us);
    }
    // A client that opens an additional connection to the expired node is rejected, as it must be. That is no
    // loss if its open connection goes on working.
    let went_on =
        |refused: &Request| last_served.get(&refused.node).is_some_and(|last_us| *last_us > refused.sent_us);
    let kept = kept.within(from_ms, until_ms).filter(|op| op.error != Some(ErrorKind::Tls) || !went_on(op));
    let fresh = fresh
        .within(from_ms, until_ms)
        .filter(|op| op.node.as_ref().is_some_and(|node| !fault.nodes.contains(node)));
    // A service that ends TLS may itself reject the expired node, and its clients then see other errors.
    let is_judged = |op: &Request| match &op.route {
        Route::Service(id) => {
            matches!(ShownCertificate::of_service(facts, id), ShownCertificate::OfLeader { .. })
                && !may_meet(facts, op, fault)
        }
        _ => true,
    };
    for op in kept.chain(fresh).filter(is_judged) {
        if let Some(node) = &op.shape.node {
            services.entry((node, op.op)).or_default().add(&op);
        }
    }
    let whose: Vec<_> = fault.nodes.iter().map(NodeId::as_str).collect();
    let when = format!("while the certificate of {} had expired", whose.join(", "));
    services
        .into_iter()
        .filter_map(|(kind, ops)| ops.violation(facts, Code::OtherNodeNotServing, kind, &when))
        .collect()
}

/// What the run does not show about the time after the heal.
fn not_served_again(facts: &Facts, fault: &FaultFact) -> Vec<String> {
    let Some(healed_ms) = fault.healed_ms() else { return Vec::new() };
    let fresh = Sent::over(facts, Connections::Fresh);
    let thin = |node: &&NodeId| {
        let after = fresh
            .within(healed_ms, f64::INFINITY)
            .filter(|op| op.node.as_ref() == Some(*node) && op.is_served);
        after.take(SERVED_AGAIN_MIN).count() < SERVED_AGAIN_MIN
    };
    let describe =
        |node: &NodeId| format!("too few clients connected to {node} after the heal of {}", fault.id);
    fault.nodes.iter().filter(thin).map(describe).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariants::testing::verdict;
    use vaultquake_model::record::SavedRun;
    use vaultquake_model::testing::*;
    use vaultquake_model::{Balancer, Event, HealthCheck, Operation, Outcome, Span, Verdict};

    /// n2 has an expired certificate from 12 s to 22 s. Reads use new connections, and writes go through n1
    /// over an open one.
    fn builder(response: impl Fn(f64, &str) -> Response) -> RunBuilder {
        RunBuilder::new()
            .load("kv2.read", "any", 90.0)
            .fresh()
            .load("kv2.write", "leader", 20.0)
            .phases(2e3, 12e3, 23e3, 30e3)
            .requested(11_900.0, "f1", FaultKind::ExpireCertificate, "follower", &["n2"])
            .applied(12_000.0, "f1")
            .event(22_000.0, Event::HealRequested { fault: "f1".into() })
            .healed(22_050.0, "f1")
            .traffic_by(0, 0.0, 30e3, response)
            .traffic(1, 0.0, 30e3, |_| Response::ok(3.0))
    }

    fn run(response: impl Fn(f64, &str) -> Response) -> SavedRun {
        builder(response).build()
    }

    fn expired(t_ms: f64, to: &str) -> Response {
        match to {
            "n2" if (11_950.0..22_000.0).contains(&t_ms) => Response::untrusted(1.0),
            _ => Response::ok(2.0),
        }
    }

    #[test]
    fn passes_when_just_the_expired_certificate_is_refused() {
        let (passed, found) = verdict(check, &run(expired));
        assert_eq!((passed, found.note.as_str()), (Verdict::Pass, ""), "{:?}", found.violations);
        assert_eq!(found.checked, 300);
    }

    #[test]
    fn fails_when_an_expired_node_serves_a_new_connection() {
        let mut served = run(expired);
        let refused = |op: &&mut Operation| op.error == Some(ErrorKind::Tls) && op.sent_us > 15_000_000;
        let op = served.history.iter_mut().find(refused).unwrap();
        op.outcome = Outcome::Ok;
        op.error = None;
        let (failed, found) = verdict(check, &served);
        assert_eq!((failed, found.violations.len()), (Verdict::Fail, 1));
        let summary = &found.violations[0].summary;
        assert!(summary.starts_with("n2 acknowledged a request over a connection of its own"), "{summary}");
        // An open connection shows no certificate again, so there is nothing to reject.
        served.info.scenario.load[0].connections = Connections::Kept;
        served.history.retain(|op| op.error != Some(ErrorKind::Tls));
        let (unseen, found) = verdict(check, &served);
        assert_eq!(unseen, Verdict::Inconclusive);
        assert!(found.note.contains("only 0 requests") && found.violations.is_empty(), "{}", found.note);
    }

    #[test]
    fn fails_when_a_good_certificate_is_refused_before_it_on_another_node_or_after_the_heal() {
        let of = |to: &'static str, from_ms: f64, until_ms: f64| {
            run(move |t_ms, node| match node {
                _ if node == to && (from_ms..until_ms).contains(&t_ms) => Response::untrusted(1.0),
                _ => expired(t_ms, node),
            })
        };
        for (to, from_ms) in [("n2", 5e3), ("n2", 25e3), ("n3", 5e3)] {
            let (failed, found) = verdict(check, &of(to, from_ms, from_ms + 500.0));
            assert_eq!((failed, found.violations.len()), (Verdict::Fail, 1), "{to} {from_ms}");
            let summary = &found.violations[0].summary;
            let expected = format!("15 handshakes with {to} were refused while its certificate was good");
            assert_eq!(*summary, expected);
        }
    }

    #[test]
    fn a_balancer_may_reject_clients_only_while_a_certificate_has_expired() {
        for (from_ms, expected) in [(12e3, Verdict::Pass), (5e3, Verdict::Fail)] {
            let refused = |t_ms| {
                if (from_ms..22e3).contains(&t_ms) { Response::untrusted(1.0) } else { Response::ok(2.0) }
            };
            let run = builder(expired).load("kv2.read", "service:balancer", 15.0).fresh();
            let (judged, found) = verdict(check, &run.traffic(2, 0.0, 30e3, refused).build());
            assert_eq!(judged, expected, "{:?}", found.violations);
        }
    }

    #[test]
    fn a_balancer_is_excused_only_for_a_certificate_that_it_can_show() {
        let haproxy = |path: &str| {
            let interval = Span::from_ms(500);
            BalancerKind::Haproxy(HealthCheck { path: path.into(), status: 200, interval, fall: 2, rise: 1 })
        };
        let nginx = BalancerKind::Nginx { max_fails: 1, fail_timeout: Span::from_secs(10) };
        for (kind, failure, expected) in [
            (haproxy("/v1/sys/health?standbyok=true"), Response::untrusted(1.0), Verdict::Pass),
            (haproxy("/v1/sys/health"), Response::ok(2.0), Verdict::Pass),
            (haproxy("/v1/sys/health"), Response::untrusted(1.0), Verdict::Fail),
            (haproxy("/v1/sys/health"), Response::timeout(), Verdict::Fail),
            (nginx.clone(), Response::untrusted(1.0), Verdict::Fail),
            (nginx, Response::timeout(), Verdict::Pass),
        ] {
            let response = |t_ms| if (12e3..18e3).contains(&t_ms) { failure } else { Response::ok(2.0) };
            let run = builder(expired).load("kv2.read", "service:lb", 15.0).fresh();
            let mut run = run.traffic(2, 0.0, 30e3, response).build();
            let program = running_client("lb").program;
            let balancer = Balancer { id: "lb".into(), kind: kind.clone(), program };
            run.info.scenario.deployment.client_path.balancers.push(balancer);
            let (judged, found) = verdict(check, &run);
            assert_eq!(judged, expected, "{kind:?}: {found:?}");
        }
    }

    #[test]
    fn fails_when_the_others_do_not_go_on_and_not_when_something_else_is_done_to_them() {
        let stalled = |t_ms: f64, to: &str| match to {
            "n3" if (14e3..20e3).contains(&t_ms) => Response::timeout(),
            _ => expired(t_ms, to),
        };
        let (failed, found) = verdict(check, &run(stalled));
        assert_eq!((failed, found.violations.len()), (Verdict::Fail, 1));
        let summary = &found.violations[0].summary;
        assert!(summary.starts_with("n3 did not serve 180 of "), "{summary}");
        let mut killed = run(stalled);
        let kill = Event::FaultRequested {
            fault: "f2".into(),
            kind: FaultKind::Kill,
            target: "n3".into(),
            nodes: vec![node("n3")],
            link: None,
            strain: None,
        };
        let took = Event::FaultApplied { fault: "f2".into(), evidence: "gone".into() };
        for (t_ms, event) in [(14e3, kill), (14_001.0, took)] {
            killed.journal.push(vaultquake_model::Entry { t_ms, event });
        }
        assert_eq!(verdict(check, &killed).0, Verdict::Inconclusive);
    }

    #[test]
    fn fails_when_open_connections_are_closed_with_the_certificate() {
        let mut closed = run(expired);
        closed.info.scenario.load[0].connections = Connections::Kept;
        let (failed, found) = verdict(check, &closed);
        assert_eq!((failed, found.violations.len()), (Verdict::Fail, 1));
        let summary = &found.violations[0].summary;
        assert!(
            summary.starts_with("n2 did not serve 300 of 300 kv2.read while the certificate of n2"),
            "{summary}"
        );
    }

    #[test]
    fn inconclusive_when_nothing_expired_or_nobody_connected_after_the_heal() {
        assert!(!has_data(&Facts::of(&kill_run().build())));
        assert_eq!(verdict(check, &kill_run().build()).0, Verdict::Inconclusive);
        let mut unasked = run(expired);
        unasked.history.retain(|op| op.node != Some(node("n2")) || op.sent_us < 22_000_000);
        let (verdict, found) = verdict(check, &unasked);
        assert_eq!(verdict, Verdict::Inconclusive);
        assert_eq!(found.note, "too few clients connected to n2 after the heal of f1");
    }
}
