//! What the files ask for and no drill does.

use vaultquake_inspect::intake::{Backup, Code, Deployment, Fact, difference_at};
use vaultquake_model::FileDifference;

pub fn differences(deployment: &Deployment) -> Vec<FileDifference> {
    spent_logins(deployment).into_iter().chain(backup_job(deployment)).collect()
}

/// A job can fail in more ways than a reader knows, so only its snapshot or the user's word shows that it
/// works.
fn backup_job(deployment: &Deployment) -> Option<FileDifference> {
    let Fact::Read(Backup::Every(_), index) = &deployment.facts.backup else { return None };
    let untested = "whether it makes a backup. Add a fresh snapshot with its keys, or confirm \
                    `backup_every` in vaultquake.yaml";
    let difference = FileDifference::decisive(
        "The backup job was only read, because no command of yours is executed.",
        untested,
    );
    if deployment.snapshots.is_empty() { Some(difference_at([index], difference)) } else { None }
}

/// No drill restarts the host of a client, which matters if its credentials do not last.
pub(super) fn spent_logins(deployment: &Deployment) -> Vec<FileDifference> {
    // A client whose role is not known may have any.
    let roles = deployment.clients.iter().flat_map(|client| {
        client.role.as_ref().map_or(&deployment.operations.roles[..], std::slice::from_ref)
    });
    let used_up = roles.filter(|role| role.secret_id_num_uses > Some(0)).map(|role| role.location.clone());
    let removed = deployment.findings_of(Code::ClientRemovesSecretId);
    let difference = FileDifference::decisive(
        "A client's secret id is used up or removed, and no drill restarts its host.",
        "whether something gives it a new one",
    );
    let locations = used_up.chain(removed.flat_map(|finding| finding.locations()));
    locations.map(|location| difference_at([&location], difference.clone())).collect()
}

#[cfg(test)]
mod tests {
    use crate::testing::{RAFT, variant};

    fn uncertainties_of(files: &[(&str, &str)]) -> String {
        crate::differences::uncertainty_of(&crate::differences::list(
            &variant(&[&[RAFT], files].concat()),
            &[],
        ))
        .unwrap_or_default()
    }

    #[test]
    fn a_backup_that_was_only_read_must_be_confirmed() {
        let job = ("backup.cron", "0 * * * * vault operator raft snapshot save /mnt/$(date +\\%s).snap\n");
        assert!(uncertainties_of(&[job]).contains("backup.cron:1: The backup job was only read"));
        assert_eq!(uncertainties_of(&[job, ("vaultquake.yaml", "backup_every: 1h")]), "");
    }
}
