//! The rule `cluster-differs`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::LessReserve,
    on_upgrade: OnUpgrade::Caution,
    summary: "The running cluster differs from its files.",
    explanation: "Either the files were never applied, or somebody has changed the cluster by hand.",
    example: "nodes: 5   # the cluster has three voters",
    advice: "Find out which is meant before the next rollout, which may apply the files.",
    checks: &[Check::Many(check)],
};

fn check(context: &Context) -> Vec<Finding> {
    context
        .details
        .disagreements
        .iter()
        .map(|Disagreement { name, running, written, locations }| {
            let what = format!(
                "The files and the cluster disagree on `{name}`: the files have {written}, and the cluster \
                 has {running}."
            );
            context.report_at(what, locations.clone())
        })
        .collect::<Vec<_>>()
}
