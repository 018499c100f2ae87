//! Changes that a platform does not make in place.

use crate::intake::{Code, Deployment, Finding, Harm, ImmutableField};

pub fn refused_change(old: &Deployment, new: &Deployment) -> Option<Finding> {
    let mut fields = new.immutable_fields.iter();
    let (field, changed) = fields.find(|(field, now)| {
        old.immutable_fields.get(field).is_some_and(|before| before.value != now.value)
    })?;
    let (harm, what, advice) = match field {
        ImmutableField::OfStatefulSet(name) => (
            Harm::NeedsPerson,
            format!("Kubernetes will refuse the new files, because `{name}` of a StatefulSet cannot change."),
            "Keep the old value. A larger volume needs a change of its own: enlarge each claim, delete the \
             StatefulSet with `--cascade=orphan`, which leaves its pods running, and then apply the files.",
        ),
        ImmutableField::NameOfGroup => (
            Harm::LosesData,
            "The name of the scaling group changes, so Terraform will replace it with all its machines at once.".into(),
            "Write the group's present name into the files.",
        ),
    };
    Some(Finding::of_harm(Code::RolloutFails, harm, what).advising(advice).at([changed.location.clone()]))
}
