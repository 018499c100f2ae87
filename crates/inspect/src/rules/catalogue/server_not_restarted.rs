//! The rule `server-not-restarted`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::NeedsPerson,
    on_upgrade: OnUpgrade::Unrelated,
    summary: "A server that crashes stays down until a person starts it, because nothing restarts it.",
    explanation: "The cluster goes on with less reserve, and the next loss can stop it.",
    example: "Restart=no",
    advice: "In a unit, set `Restart=on-failure` and `RestartSec=5` under `[Service]`, and \
             `StartLimitIntervalSec=0` under `[Unit]`. For a container, set `restart: unless-stopped`.",
    checks: &[Check::One(check)],
};

fn check(context: &Context) -> Option<Finding> {
    if context.restarts()? {
        None
    } else {
        Some(context.report_at(RULE.summary, context.location_of(FactName::Restarts)))
    }
}
