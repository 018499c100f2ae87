//! The rule `leases-grow`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::LessReserve,
    on_upgrade: OnUpgrade::Unrelated,
    summary: "Leases pile up.",
    explanation: "Each new leader has to load them all, and the server warns from 256,000 on.",
    example: "vault write pki/roles/web generate_lease=true",
    advice: "Find the roles that issue them, and let their clients reuse what they have.",
    checks: &[Check::One(of_cluster), Check::One(of_certificates), Check::External(&[])],
};

fn of_cluster(context: &Context) -> Option<Finding> {
    let leases = context.record?.size.leases.filter(|leases| f64::from(*leases) > LEASES_MAX)?;
    let leases = thousands(leases.into());
    let limit = thousands(LEASES_MAX as u64);
    let what = format!("The cluster has {leases} leases, and the server warns from {limit} on.");
    Some(context.report(what, &api_location("sys/metrics")))
}

fn of_certificates(context: &Context) -> Option<Finding> {
    let what = "Each certificate of this role leaves a lease, and each new leader has to load them all.";
    let advice = "Turn `generate_lease` off, unless certificates are revoked through their leases.";
    Some(context.report_property(Property::LeasePerCertificate, what)?.advising(advice))
}
