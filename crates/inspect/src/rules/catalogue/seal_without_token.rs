//! The rule `seal-without-token`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::DoesNotStart,
    on_upgrade: OnUpgrade::Bars,
    summary: "Neither the seal's stanza nor the unit gives the server a token for its transit seal, so it \
              cannot start.",
    explanation: "An `EnvironmentFile` is no shell script, and systemd drops a line that begins with \
                  `export`.",
    example: "export VAULT_TOKEN=...   # in vault.env",
    advice: "Put `VAULT_TOKEN=...`, without `export`, into a file that the unit names in `EnvironmentFile`. \
             If something else does that, add it to these files.",
    checks: &[Check::One(check)],
};

fn check(context: &Context) -> Option<Finding> {
    let has_transit_seal = context.seal() == Some("transit") && !context.options().nodes.is_empty();
    if !has_transit_seal {
        return None;
    }
    context.report_property(Property::SealWithoutToken, RULE.summary)
}
