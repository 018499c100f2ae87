//! `renewal-unnoticed`: no request fails while a node's certificate is renewed.
//!
//! Operators renew certificates during the day, because a server loads a new certificate without closing
//! connections. So the node must serve every request that is under way at that moment or comes right after
//! it, over open connections and over new ones.

use super::no_ack_window::Sent;
use super::{Checked, line_at, violation};
use crate::facts::Facts;
use crate::history::Request;
use vaultquake_model::{Connections, FaultKind, ViolationCode as Code};

/// Failures up to this long after the signal are attributed to the renewal.
const AFTERWARDS_MS: f64 = 2_000.0;
/// Fewer requests over new connections show nothing about clients that connect at that moment.
const FRESH_MIN: usize = 10;

pub fn has_data(facts: &Facts) -> bool {
    facts.applied(FaultKind::RenewCertificate).next().is_some()
}

pub fn check(facts: &Facts) -> Checked {
    let mut checked = 0;
    let mut violations = Vec::new();
    let mut thin = Vec::new();
    let all = Sent::of_loads(facts);
    let fresh = Sent::over(facts, Connections::Fresh);
    for (fault, applied_ms) in facts.applied(FaultKind::RenewCertificate) {
        let until_ms = applied_ms + AFTERWARDS_MS;
        if let Some(other) = facts.others_felt_in(fault, fault.requested_ms, until_ms).next() {
            thin.push(format!("{} was going on during {}", other.id, fault.id));
            continue;
        }
        for node in &fault.nodes {
            let on_its_way =
                |op: &Request| op.node.as_ref() == Some(node) && op.done_ms() >= fault.requested_ms;
            for op in all.within(0.0, until_ms).filter(on_its_way) {
                checked += 1;
                if !op.is_served {
                    let reason = op.error.map_or("no answer", |error| error.name());
                    let summary =
                        format!("{node} did not serve {} while it got another certificate: {reason}", op.op);
                    violations.push(violation(
                        Code::FailedDuringRenewal,
                        summary,
                        vec![line_at(facts, op.at)],
                    ));
                }
            }
            let fresh = fresh.within(0.0, until_ms).filter(on_its_way).count();
            if fresh < FRESH_MIN {
                thin.push(format!("only {fresh} requests connected to {node} during {}", fault.id));
            }
        }
    }
    if !has_data(facts) {
        thin.push("no certificate was renewed".to_owned());
    }
    Checked::new(checked, thin, violations)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariants::testing::verdict;
    use vaultquake_model::testing::*;
    use vaultquake_model::{Operation, Verdict};

    /// n2 gets another certificate at 12 s.
    fn renewed(response: impl Fn(f64, &str) -> Response) -> RunBuilder {
        RunBuilder::new()
            .load("kv2.read", "any", 90.0)
            .fresh()
            .load("kv2.write", "leader", 20.0)
            .phases(2e3, 12e3, 15e3, 20e3)
            .requested(12_000.0, "f1", FaultKind::RenewCertificate, "follower", &["n2"])
            .applied(12_010.0, "f1")
            .traffic_by(0, 0.0, 20e3, response)
            .traffic(1, 0.0, 20e3, |_| Response::ok(3.0))
    }

    #[test]
    fn passes_when_nothing_fails_on_the_node_and_fails_with_the_one_request_that_does() {
        let fine = renewed(|t_ms, to| match to {
            // Long before the renewal, and on another node.
            "n2" if t_ms < 1.5e3 => Response::timeout(),
            "n3" => Response::refused(1.0),
            _ => Response::ok(2.0),
        });
        let (passed, found) = verdict(check, &fine.build());
        assert_eq!((passed, found.note.as_str()), (Verdict::Pass, ""));
        assert!(found.checked >= 60, "{}", found.checked);

        let mut run = renewed(|_, _| Response::ok(2.0)).build();
        let just_then = |op: &&mut Operation| op.node == Some(node("n2")) && op.sent_us >= 12_050_000;
        let op = run.history.iter_mut().find(just_then).unwrap();
        op.outcome = vaultquake_model::Outcome::Failed;
        op.error = Some(vaultquake_model::ErrorKind::Tls);
        let (failed, found) = verdict(check, &run);
        assert_eq!((failed, found.violations.len()), (Verdict::Fail, 1));
        let summary = &found.violations[0].summary;
        let expected = "n2 did not serve kv2.read while it got another certificate: TLS handshake refused";
        assert_eq!(summary, expected);
    }

    #[test]
    fn inconclusive_when_nobody_connects_or_something_else_goes_on() {
        let mut kept = renewed(|_, _| Response::ok(2.0)).build();
        kept.info.scenario.load[0].connections = Connections::Kept;
        let (unseen, found) = verdict(check, &kept);
        let expected = "only 0 requests connected to n2 during f1";
        assert_eq!((unseen, found.note.as_str()), (Verdict::Inconclusive, expected));

        let killed = renewed(|_, _| Response::ok(2.0))
            .requested(13_000.0, "f2", FaultKind::Kill, "follower", &["n3"])
            .applied(13_001.0, "f2")
            .healed(14_000.0, "f2");
        let (disturbed, found) = verdict(check, &killed.build());
        assert_eq!((disturbed, found.note.as_str()), (Verdict::Inconclusive, "f2 was going on during f1"));
        assert!(!has_data(&Facts::of(&kill_run().build())));
    }
}
