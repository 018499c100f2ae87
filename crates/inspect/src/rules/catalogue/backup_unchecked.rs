//! The rule `backup-unchecked`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::LosesData,
    on_upgrade: OnUpgrade::Unrelated,
    summary: "The backup job does not check the server's response, so it keeps an error or a redirect as a \
              snapshot, and succeeds.",
    explanation: "`curl` succeeds whatever the status is, unless it is told otherwise.",
    example: "curl -s $VAULT_ADDR/v1/sys/storage/raft/snapshot -o raft.snap",
    advice: "Use `operator raft snapshot save`, which checks what it has received.",
    checks: &[Check::One(check)],
};

fn check(context: &Context) -> Option<Finding> {
    Some(context.finding(context.only_backup_job()?.flaws.ignored_status.as_ref()?))
}
