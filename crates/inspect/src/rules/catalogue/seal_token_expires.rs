//! The rule `seal-token-expires`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::NeedsPerson,
    on_upgrade: OnUpgrade::Bars,
    summary: "The token of the transit seal ends.",
    explanation: "Running nodes do not notice, but none can start afterwards.",
    example: "vault token create -policy=unseal",
    advice: "Create it with `-orphan -period=768h` and no other limit, and restart the nodes with it one at \
             a time.",
    checks: &[Check::One(check)],
};

fn check(context: &Context) -> Option<Finding> {
    let token_end = context.details.seal_token_end.as_ref()?;
    if !context.has_auto_unseal() {
        return None;
    }
    let (end, locations) = context.read(token_end);
    let report = |when: &str| {
        context.report_at(
            format!("The token of the seal ends {when}. After that no node can start."),
            locations.clone(),
        )
    };
    Some(match end {
        TokenEnd::WithParent => report("with the token that has created it, because it is no orphan"),
        TokenEnd::NotRenewed => {
            report("with its TTL, because `disable_renewal` is set and no file renews it")
                .advising(
                    "Make sure that the token is still valid and periodic. Then remove `disable_renewal`, \
                     and restart the nodes one at a time.",
                )
                .shown_by(Event::SealTokenEnds)
        }
        _ => report("at its maximum TTL, which is 32 days by default").shown_by(Event::SealTokenEnds),
    })
}
