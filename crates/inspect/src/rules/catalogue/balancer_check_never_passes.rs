//! The rule `balancer-check-never-passes`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::DoesNotStart,
    on_upgrade: OnUpgrade::Bars,
    summary: "Even the leader fails the balancer's health check.",
    explanation: "The balancer then sends requests to no node, or to all of them.",
    example: "http-check expect status 204",
    advice: balancer_without_check::RULE.advice,
    checks: &[Check::One(check)],
};

fn check(context: &Context) -> Option<Finding> {
    context.unless_reported_for_service(&[Code::ProbeNeverPasses])?;
    let balancer = context.balancer()?;
    let wording = Wording::of(balancer);
    let (reason, advice) = match balancer.failure.as_ref()? {
        CheckFailure::PlainToTls => {
            ("sends its health check in plain text to a listener with TLS".to_owned(), wording.with_tls)
        }
        CheckFailure::TlsToPlain => {
            ("sends its health check with TLS to a listener without TLS".to_owned(), wording.without_tls)
        }
        CheckFailure::RefusedStatuses(statuses) => {
            let statuses = statuses.iter().map(u16::to_string).collect::<Vec<_>>().join(" or ");
            (
                format!("does not accept the status {statuses} that its health check gets from the leader"),
                wording.check,
            )
        }
    };
    let (harm, then) = if balancer.fails_open {
        (Harm::NeedsPerson, "it cannot tell which nodes serve, and a sealed one keeps getting requests")
    } else {
        (Harm::DoesNotStart, "it never sends a request to the leader")
    };
    let what = format!("{} {reason}, so {then}.", wording.name);
    Some(context.report_at(what, balancer.check_location.clone()).with_harm(harm).advising(advice))
}
