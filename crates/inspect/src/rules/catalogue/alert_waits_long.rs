//! The rule `alert-waits-long`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::Unnoticed,
    on_upgrade: OnUpgrade::Unrelated,
    summary: "The quickest alert for an outage waits ten minutes or longer.",
    explanation: "That is nearly half of what an SLO of 99.95 % allows in a month.",
    example: "expr: vault_core_unsealed == 0\nfor: 15m",
    advice: "Let it wait only a little longer than a planned restart takes, such as with `for: 2m`.",
    checks: &[Check::One(check)],
};

const LATE: Span = Span::from_secs(600);
/// What each metric tells of.
const OUTAGES: [(&str, &str); 3] = [
    ("up", "a node that is down"),
    ("vault_core_unsealed", "a sealed node"),
    ("vault_core_active", "a cluster without a leader"),
];

fn check(context: &Context) -> Option<Finding> {
    let quickest = OUTAGES.into_iter().filter_map(|(metric, outage)| {
        Some((context.alerts_on(metric).min_by_key(|alert| alert.wait)?, outage))
    });
    let late: Vec<_> = quickest.filter(|(alert, _)| alert.wait >= LATE).collect();
    let (Alert { name, wait, .. }, outage) = late.iter().max_by_key(|(alert, _)| alert.wait)?;
    let mut locations: Vec<_> = late.iter().map(|(alert, _)| alert.location.clone()).collect();
    locations.dedup();
    Some(context.report_at(
        format!("The alert {name} waits {wait}, so {outage} pages nobody for that long."),
        locations,
    ))
}
