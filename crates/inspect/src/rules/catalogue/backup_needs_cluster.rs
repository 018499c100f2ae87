//! The rule `backup-needs-cluster`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::LosesData,
    on_upgrade: OnUpgrade::Unrelated,
    summary: "The backup is encrypted with a key from the cluster, so it is useless once that is lost.",
    explanation: "The key is then only inside the backup itself.",
    example: "vault write transit/encrypt/backups plaintext=@raft.snap",
    advice: "Keep that key outside the cluster too, and try a restore without the cluster.",
    checks: &[Check::One(check)],
};

fn check(context: &Context) -> Option<Finding> {
    let opens = context.only_backup_job()?.opens.as_ref()?;
    if opens.value { None } else { Some(context.finding(&opens.location)) }
}
