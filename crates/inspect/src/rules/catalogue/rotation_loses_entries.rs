//! The rule `rotation-loses-entries`.

use super::*;
use vaultquake_model::LogRotation;

pub const RULE: Rule = Rule {
    harm: Harm::LessReserve,
    on_upgrade: OnUpgrade::Unrelated,
    summary: "`copytruncate` loses the audit entries that are written between the copy and the truncation.",
    explanation: "Their requests were served, and are in no log.",
    example: "copytruncate",
    advice: rotation_stops_server::RULE.advice,
    checks: &[Check::Many(check)],
};

fn check(context: &Context) -> Vec<Finding> {
    rotation_stops_server::for_rotations(context, |rotation| {
        if rotation.effect == RotationEffect::Other(LogRotation::CopyTruncate) {
            Some(context.finding(&rotation.location))
        } else {
            None
        }
    })
}
