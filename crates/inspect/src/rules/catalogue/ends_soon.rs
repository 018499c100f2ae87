//! The rule `ends-soon`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::NeedsPerson,
    on_upgrade: OnUpgrade::Caution,
    summary: "A certificate or a credential expires soon.",
    explanation: "A running cluster shows those of its listeners and CAs, and a snapshot shows all that it \
                  holds.",
    example: "{ of: pki/cert/ca, expires: \"2026-06-09T00:00:00Z\" }",
    advice: "Renew it before that day.",
    checks: &[Check::Many(check), Check::External(&[])],
};

fn check(context: &Context) -> Vec<Finding> {
    let Some(record) = context.record else { return Vec::new() };
    let ending = record.certificates.iter().filter_map(|certificate| {
        let (what, harm) = certificate.ending(record.collected_at)?;
        Some(context.report(what, &api_location(&certificate.of)).with_harm(harm))
    });
    ending.collect()
}
