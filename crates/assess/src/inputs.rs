//! Reads one deployment of the user's files, and says what the files that it lacks would add.

use std::path::PathBuf;
use vaultquake_inspect::intake::{Deployment, Edit, Located, Promises, UnreadFile};
use vaultquake_model::error::Result;

pub use vaultquake_inspect::twin::files::{choose, command_for_sheet, refusal};

/// The deployment with this name or the only one, and the files that are of no known kind.
pub fn read(paths: &[PathBuf], name: Option<&str>, edits: &[Edit]) -> Result<(Deployment, Vec<PathBuf>)> {
    choose(
        vaultquake_inspect::intake::survey(paths, edits).map_err(|error| refusal(&error, paths))?,
        paths,
        name,
    )
}

/// The same deployment as it would be with these edits.
pub fn edited(original: &Deployment, paths: &[PathBuf], edits: &[Edit]) -> Result<Deployment> {
    let survey = vaultquake_inspect::intake::survey_with(paths, edits, original.running.as_ref())?;
    Ok(choose(survey, paths, Some(&original.name))?.0)
}

/// The snapshot, the keys and the audit logs that `vaultquake.yaml` names count before those that lie among
/// the files.
pub fn add_named_data(deployment: &mut Deployment) {
    let mut existing = |named: &[Located<PathBuf>]| {
        let (found, missing): (Vec<_>, Vec<_>) = named.iter().partition(|file| file.value.exists());
        deployment.unread.extend(missing.iter().map(|Located { location, .. }| UnreadFile {
            path: location.file.clone(),
            reason: format!(
                "line {} names a file that is not on this machine; add it, or remove that line",
                location.line
            ),
        }));
        Some(found.iter().map(|file| file.value.clone()).collect::<Vec<_>>())
            .filter(|found| !found.is_empty())
    };
    let named = &deployment.twin;
    if let Some(snapshots) = existing(named.snapshot.as_slice()) {
        deployment.snapshots = snapshots;
    }
    if let Some(mut keys) = existing(named.keys.as_slice()) {
        deployment.keys = keys.pop();
    }
    if let Some(logs) = existing(&named.audit_logs) {
        deployment.audit_logs = logs;
    }
}

pub fn missing(deployment: &Deployment) -> Vec<String> {
    let kinds = [
        (
            deployment.promises == Promises::default(),
            "Your SLO, RTO, RPO and rates of events, in a vaultquake.yaml, would replace our guesses.",
        ),
        (
            deployment.running.is_none(),
            "The running cluster, with --cluster, would add its size, its voters and its disks.",
        ),
        (
            deployment.running.as_ref().is_some_and(|record| record.history.is_none()),
            "Your Prometheus, with --prometheus, would add real rates of events.",
        ),
        (
            deployment.clients.is_empty(),
            "The configuration of an Agent or Proxy would show whether it comes back by itself.",
        ),
        (deployment.rules.is_none(), "Alert rules would show which outages page nobody."),
        (
            deployment.audit_logs.is_empty(),
            "An audit log would add your mix of requests, the growth of leases, and the number of writes at \
             stake.",
        ),
        (
            deployment.snapshots.is_empty() && deployment.facts.storage_type() == "raft",
            "A snapshot with its keys would add the restore drill, and a calendar of what expires.",
        ),
    ];
    kinds.into_iter().filter(|(is_missing, _)| *is_missing).map(|(_, adds)| adds.to_owned()).collect()
}

pub fn limits(deployment: &Deployment) -> Vec<String> {
    let has_kms = deployment.server.config.seal.as_deref().is_some_and(|seal| seal != "static");
    let limits = [
        (
            deployment.running.is_some(),
            "All nodes ran on one machine, under a light load. Only the drill of the takeover has a filled \
             store, and that has none of your secrets.",
        ),
        (
            deployment.running.is_none(),
            "All nodes ran on one machine, under a light load and with a nearly empty store. Production's \
             latency, capacity and data are not in these times.",
        ),
        (
            true,
            "The forecast counts only the events of the table. Mistakes of operators, bad releases, expired \
             certificates and the network to your clients are not in it.",
        ),
        (
            true,
            "Links are cut inside this machine, and each drill's report says how. A real network can add \
             some seconds to a failover.",
        ),
        (has_kms, "A transit server on this machine stood in for your KMS."),
        (
            deployment.is_on_kubernetes,
            "The servers ran as processes, so scheduling, volumes and evictions were only read from the \
             files. `run --backend kubernetes` tries them.",
        ),
        (
            deployment.rules.is_some(),
            "The rules ran with shorter waiting times, and saw only the servers' own metrics. Whether a \
             page reaches a person was not tested.",
        ),
    ];
    limits.into_iter().filter(|(applies, _)| *applies).map(|(_, text)| text.to_owned()).collect()
}
