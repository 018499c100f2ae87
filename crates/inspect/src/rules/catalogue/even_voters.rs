//! The rule `even-voters`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::LessReserve,
    on_upgrade: OnUpgrade::Unrelated,
    summary: "Raft has an even number of voters.",
    explanation: "They survive no more losses than one fewer would. A redundancy zone of Vault Enterprise \
                  counts as one voter.",
    example: "replicas: 4",
    advice: "Run three or five voters.",
    checks: &[Check::One(check)],
};

fn check(context: &Context) -> Option<Finding> {
    let voters = context.voters().filter(|voters| *voters > 2 && voters.is_multiple_of(2))?;
    let what = format!(
        "{voters} Raft voters survive no more losses than {}, and a split into halves leaves no quorum.",
        voters - 1
    );
    Some(context.report_at(what, too_few_replicas::location_of_count(context)))
}
