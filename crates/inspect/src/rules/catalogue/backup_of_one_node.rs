//! The rule `backup-of-one-node`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::LessReserve,
    on_upgrade: OnUpgrade::Unrelated,
    summary: "The backup job asks one fixed node, so there is no backup while that node is away.",
    explanation: "The cluster goes on without that node, so nobody need notice.",
    example: "VAULT_ADDR=https://vault-1:8200",
    advice: "Let it use an address that leads only to the active node.",
    checks: &[Check::One(check)],
};

fn check(context: &Context) -> Option<Finding> {
    let jobs = context.most_frequent_backup_jobs();
    let host = jobs.first().filter(|job| job.flaws.asks_one_node)?.host.as_ref()?;
    let is_shared = jobs.iter().all(|job| job.host.as_ref().is_some_and(|other| other.value == host.value));
    if is_shared && context.nodes() > 1 { Some(context.finding(&host.location)) } else { None }
}
