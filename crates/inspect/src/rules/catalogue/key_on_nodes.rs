//! The rule `key-on-nodes`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::LosesData,
    on_upgrade: OnUpgrade::Caution,
    summary: "The keys that unseal are kept with the nodes, and no backup opens without them.",
    explanation: "Whatever destroys the cluster then makes its backups useless too.",
    example: "vault operator init > /opt/vault/init.json",
    advice: "Keep the keys in another place too, apart from the backups.",
    checks: &[Check::One(check)],
};

fn check(context: &Context) -> Option<Finding> {
    if context.has_auto_unseal() {
        return None;
    }
    let init = context.details.initialisation.as_ref()?;
    let what = format!(
        "The key shares are kept {}, and no file copies them. No backup opens without them.",
        init.value.kept?.phrase()
    );
    Some(context.report(what, &init.location))
}
