//! The rule `no-spare-share`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::LosesData,
    on_upgrade: OnUpgrade::Unrelated,
    summary: "Every key share is needed, so none may be lost.",
    explanation: "With auto-unseal these are recovery keys, whose loss only prevents a new root token.",
    example: "vault operator init -key-shares=1 -key-threshold=1",
    advice: "Rekey to five shares of which three are needed, with `-verify`. Keep the old shares for the \
             old backups.",
    checks: &[Check::One(check)],
};

fn check(context: &Context) -> Option<Finding> {
    let init = context.details.initialisation.as_ref();
    let of_recovery_keys = |what: &str, location| context.report(what, location).with_harm(Harm::LessReserve);
    if let Some(Located { value: Initialisation { kept: Some(kept), .. }, location }) = init
        && context.has_auto_unseal()
    {
        return Some(of_recovery_keys(
            &format!("All recovery keys are kept {}. Without them no root token can be made.", kept.phrase()),
            location,
        ));
    }
    let location = &context.details.has_spare_share.as_ref().filter(|has_spare| !has_spare.value)?.location;
    let what = "Every recovery key is needed. If one is lost, no root token can be made any more.";
    Some(if context.has_auto_unseal() { of_recovery_keys(what, location) } else { context.finding(location) })
}
