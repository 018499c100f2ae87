//! The rule `single-audit-device`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::NeedsPerson,
    on_upgrade: OnUpgrade::Unrelated,
    summary: "One failure blocks all audit devices.",
    explanation: "The server serves no request that it cannot log. A device that writes to standard output \
                  is exempt.",
    example: "vault audit enable file file_path=/var/log/vault/audit.log",
    advice: "Add a second device that fails independently, such as a file on another disk. Give it a \
             `-path` of its own, and first make sure that every node can write there.",
    checks: &[Check::One(check), Check::External(&[FactName::Audit])],
};

fn check(context: &Context) -> Option<Finding> {
    context.unless_reported(&[Code::SingleAuditDevice])?;
    let devices = context.audit_devices();
    let what = match (&devices.first()?.value, devices.len()) {
        (AuditDevice::File(_), 1) => {
            "The only audit device is a file, so all requests fail while its disk is full."
        }
        (AuditDevice::Socket, 1) => {
            "The only audit device sends to a collector, so all requests fail while that is away."
        }
        (AuditDevice::Syslog, 1) => {
            "The only audit device is syslog, so all requests fail while the leader's syslog daemon is away."
        }
        _ if share_a_folder(devices) && !context.details.has_unknown_audit_folder => {
            "All audit devices write to one folder, so all requests fail while its disk is full."
        }
        _ => return None,
    };
    Some(
        context
            .report_at(what, devices.iter().map(|device| device.location.clone()))
            .shown_by(Event::AuditBlocked),
    )
}
