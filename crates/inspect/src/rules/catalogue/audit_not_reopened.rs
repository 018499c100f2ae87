//! The rule `audit-not-reopened`.

use super::*;
use vaultquake_model::LogRotation;

pub const RULE: Rule = Rule {
    harm: Harm::LosesData,
    on_upgrade: OnUpgrade::Unrelated,
    summary: "After a log rotation, the server keeps writing to its old audit file.",
    explanation: "It opens the new file only on SIGHUP, and logrotate later removes the old one.",
    example: "/var/log/vault/audit.log {\n  compress\n}",
    advice: rotation_stops_server::RULE.advice,
    checks: &[Check::Many(check)],
};

fn check(context: &Context) -> Vec<Finding> {
    rotation_stops_server::for_rotations(context, |rotation| {
        let (harm, end) = match rotation.effect {
            RotationEffect::Other(LogRotation::Compress) => {
                (Harm::LosesData, "and its entries are lost once logrotate removes that")
            }
            RotationEffect::Other(LogRotation::Rename) => (Harm::LessReserve, "which is never rotated again"),
            _ => return None,
        };
        let (cause, advice) = if rotation.lacks_reload {
            ("The unit has no `ExecReload`", "Add `ExecReload=/bin/kill -HUP $MAINPID` to the unit.")
        } else {
            ("Nothing sends SIGHUP", RULE.advice)
        };
        let what = format!(
            "{cause}, so after a log rotation the server keeps writing to its old audit file, {end}."
        );
        Some(context.report(what, &rotation.location).with_harm(harm).advising(advice))
    })
}
