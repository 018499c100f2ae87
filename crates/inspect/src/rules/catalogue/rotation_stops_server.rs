//! The rule `rotation-stops-server`.

use super::*;
use vaultquake_model::LogRotation;

pub const RULE: Rule = Rule {
    harm: Harm::NeedsPerson,
    on_upgrade: OnUpgrade::Unrelated,
    summary: "A log rotation restarts or stops the servers.",
    explanation: "It runs at about the same time on every node.",
    example: "postrotate\n  systemctl restart vault",
    advice: "Let logrotate rename the file, with `delaycompress` and without `copytruncate`, and send the \
             server only SIGHUP in `postrotate`.",
    checks: &[Check::Many(check)],
};

fn check(context: &Context) -> Vec<Finding> {
    for_rotations(context, |rotation| {
        let (harm, what) = match rotation.effect {
            // The restart is certain even if who unseals is a guess.
            RotationEffect::Restarts
                if context.location_of(FactName::Unseal).is_some() && context.is_unsealed_by_people() =>
            {
                (
                    Harm::NeedsPerson,
                    "Each log rotation restarts the servers, which stay sealed until people unseal them.",
                )
            }
            RotationEffect::Restarts => (Harm::Outage, "Each log rotation restarts the servers."),
            RotationEffect::Other(LogRotation::Stop) => (
                Harm::NeedsPerson,
                "The log rotation stops every server, and systemd does not restart one after such a clean \
                 exit.",
            ),
            _ => return None,
        };
        Some(context.report(what, &rotation.location).with_harm(harm))
    })
}

pub fn for_rotations(context: &Context, check: impl Fn(&AuditRotation) -> Option<Finding>) -> Vec<Finding> {
    context
        .details
        .rotations
        .iter()
        .filter_map(|rotation| {
            Some(Finding {
                shown_by: if rotation.is_drilled { Some(Event::LogRotated) } else { None },
                ..check(rotation)?
            })
        })
        .collect::<Vec<_>>()
}
