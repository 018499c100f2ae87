//! The rule `key-unprotected`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::LosesData,
    on_upgrade: OnUpgrade::Unrelated,
    summary: "The key of the seal is not protected from deletion, and nothing opens without it.",
    explanation: "Recovery keys cannot replace it, for the store or for a backup.",
    example: "resource \"aws_kms_key\" \"unseal\" { deletion_window_in_days = 7 }",
    advice: "Set `prevent_destroy` on the key, deny its deletion in the cloud's own policy, and alert when \
             it is disabled. Change no argument that would replace it.",
    checks: &[Check::One(check)],
};

fn check(context: &Context) -> Option<Finding> {
    let KmsKey { address, location, grace_days, .. } = context
        .seal_key()
        .filter(|key| key.is_protected == Some(false) && !context.read(&key.is_deletion_denied))?;
    let when = match grace_days {
        0 => "at once".to_owned(),
        days => format!("after {}", counted((*days).into(), "day")),
    };
    let what = format!(
        "Terraform may destroy the key `{address}`, which is then gone {when}. Without the key of the seal, \
         neither the store nor any backup opens, not even with the recovery keys."
    );
    Some(context.report(what, location).with_harm(if *grace_days < GRACE_DAYS {
        Harm::LosesData
    } else {
        Harm::LessReserve
    }))
}
