//! The rule `key-in-one-region`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::LessReserve,
    on_upgrade: OnUpgrade::Unrelated,
    summary: "The key of the seal exists in one region, and no backup opens without it.",
    explanation: "Copies of the backups in another region do not help then.",
    example: "resource \"aws_kms_key\" \"unseal\" { multi_region = false }",
    advice: "Create a second key with a replica in another region, and migrate the seal to it. Keep the old \
             key for the old backups, and do not change its resource, which would replace it.",
    checks: &[Check::One(check)],
};

fn check(context: &Context) -> Option<Finding> {
    let key = context.seal_key()?;
    if key.leaves_region? { None } else { Some(context.finding(&key.location)) }
}
