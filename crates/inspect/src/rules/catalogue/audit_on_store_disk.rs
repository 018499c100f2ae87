//! The rule `audit-on-store-disk`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::NeedsPerson,
    on_upgrade: OnUpgrade::Unrelated,
    summary: "The audit log is in the folder of the store, so as it grows it fills the store's disk.",
    explanation: "A log that is only beside the store counts as a lesser risk.",
    example: "file_path=/opt/vault/data/audit.log",
    advice: "Write the log to another disk, and rotate it. Send the server SIGHUP after each rotation, or \
             it keeps writing to the old file.",
    checks: &[Check::One(check)],
};

fn check(context: &Context) -> Option<Finding> {
    let beside = "The audit log is beside the store, and fills its disk unless one has a disk of its own.";
    context.audit_devices().iter().find_map(|device| {
        let AuditDevice::File(folder) = &device.value else { return None };
        match context.options().nearness_to_store(folder) {
            Nearness::Inside => Some(context.finding(&device.location)),
            Nearness::Beside => Some(context.report(beside, &device.location).with_harm(Harm::LessReserve)),
            Nearness::Elsewhere => None,
        }
    })
}
