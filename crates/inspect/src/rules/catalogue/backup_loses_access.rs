//! The rule `backup-loses-access`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::LosesData,
    on_upgrade: OnUpgrade::Unrelated,
    summary: "The backup job lacks its token, or will lose it.",
    explanation: "Such a job can work for weeks, and then fail at every run.",
    example: "vault token create -policy=snapshots",
    advice: "Let the job log in with the identity of its machine or pod, and alert on the age of the backup.",
    checks: &[Check::One(login_ends), Check::One(token_is_not_exported)],
};

fn login_ends(context: &Context) -> Option<Finding> {
    let end = context.details.backup.login_end.as_ref()?;
    let limit = match end.value {
        TokenEnd::MaximumTtl => "a token that ends at its maximum TTL".to_owned(),
        TokenEnd::NotRenewed => "a periodic token that no file renews".to_owned(),
        TokenEnd::WithParent => "a token whose parent is revoked".to_owned(),
        TokenEnd::SecretIdTtl(ttl) => format!("a secret id that expires after {ttl}"),
        TokenEnd::SecretIdUses(uses) => format!("a secret id with {uses} uses"),
    };
    Some(context.report(
        format!("The right to take snapshots rests on {limit}. Unless it is replaced, backups then stop."),
        &end.location,
    ))
}

fn token_is_not_exported(context: &Context) -> Option<Finding> {
    let location = context.only_backup_job()?.flaws.unexported_token.as_ref()?;
    let what = "The backup job sets a token without exporting it, so the command of the snapshot lacks it.";
    Some(context.report(what, location).advising("Add `export` for the variable, and run the job once."))
}
