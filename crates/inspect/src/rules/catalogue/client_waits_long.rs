//! The rule `client-waits-long`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::Outage,
    on_upgrade: OnUpgrade::Unrelated,
    summary: "An Agent or Proxy waits long between its attempts.",
    explanation: "It comes back that much later than the cluster.",
    example: "max_backoff = \"1h\"",
    advice: "Set `min_backoff = \"1s\"` and `max_backoff = \"30s\"`.",
    checks: &[Check::Many(check)],
};

/// The default.
const USUAL_MAX_BACKOFF: Span = Span::from_secs(300);
const USUAL_MIN_BACKOFF: Span = Span::from_secs(30);

fn check(context: &Context) -> Vec<Finding> {
    context.for_clients(|client| {
        let mut pauses =
            [(&client.max_backoff, USUAL_MAX_BACKOFF), (&client.min_backoff, USUAL_MIN_BACKOFF)].into_iter();
        let pause = pauses.find_map(|(pause, usual)| pause.as_ref().filter(|pause| pause.value > usual))?;
        let what = format!(
            "{} waits up to {} between attempts, so it comes back that much later than the cluster.",
            client.name, pause.value
        );
        let first = client.gives_up_after.map_or(
            "",
            |_| " First set `exit_on_retry_failure = false`, or it exits after a shorter outage.",
        );
        Some(context.report(what, &pause.location).advising(RULE.advice.to_owned() + first))
    })
}
