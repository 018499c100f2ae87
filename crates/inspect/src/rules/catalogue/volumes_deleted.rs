//! The rule `volumes-deleted`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::LessReserve,
    on_upgrade: OnUpgrade::Unrelated,
    summary: "Deleting an object of Kubernetes deletes the volumes of the store.",
    explanation: "That object can be the StatefulSet, by its retention policy, or the namespace, by the \
                  storage class.",
    example: "reclaimPolicy: Delete",
    advice: "Set `persistentVolumeReclaimPolicy: Retain` on the existing volumes.",
    checks: &[Check::One(check), Check::External(&[FactName::Configuration])],
};

fn check(context: &Context) -> Option<Finding> {
    let what =
        "The storage class deletes a volume with its claim, so deleting the namespace deletes the store.";
    context.report_property(Property::ClassDeletesVolumes, what)
}
