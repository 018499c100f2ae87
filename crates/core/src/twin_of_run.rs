//! The twin that the options of `run` describe, for scenarios and for suites.

use crate::cluster_description::ClusterDescription;
use crate::error::{CommandError, usage};
use crate::options::{Backend, RunOptions};
use crate::shell::shell_quote;
use crate::snapshot_sandbox::SnapshotSandbox;
use std::sync::Arc;

pub struct TwinOfRun {
    /// The options, with the server and the files that the twin's sources name.
    pub options: RunOptions,
    pub twin: Arc<dyn ClusterDescription>,
    /// `None` also for a plan, which opens nothing.
    pub snapshot: Option<Box<dyn SnapshotSandbox>>,
}

/// Refuses options that contradict each other, as far as no file has to be read for it.
pub fn check_options(options: &RunOptions) -> Result<(), CommandError> {
    let is_existing = matches!(options.backend, Backend::Attach | Backend::Kubernetes);
    if options.like.is_given() && is_existing {
        return Err(usage(
            "--like starts new nodes, and this backend tests an existing cluster: remove --like or --backend",
        ));
    }
    if options.like.is_given() { Ok(()) } else { check_data_options(options) }
}

/// Refuses what does not work with a snapshot, or without one.
pub fn check_data_options(options: &RunOptions) -> Result<(), CommandError> {
    let mut copy = options.copy.clone();
    // In Kubernetes, the keys unseal the pods.
    let is_in_kubernetes = options.backend == Backend::Kubernetes || options.kube.is_named();
    if copy.snapshot.is_none() && copy.keys.take().is_some() && !is_in_kubernetes {
        return Err(usage(
            "--keys needs --snapshot or --backend kubernetes; an attach file names the keys as `unseal_keys_file`",
        ));
    }
    copy.check().map_err(usage)?;
    check_audit_logs(options)?;
    if options.copy.snapshot.is_none() {
        return Ok(());
    }
    if options.length.is_some() {
        return Err(usage(
            "--for does not work with --snapshot: the files in its sandbox are not rotated; use `vaultquake \
             blueprint from-snapshot`",
        ));
    }
    let rules = [
        (options.backend != Backend::Process, "the sandbox runs its nodes as processes", "--backend"),
        (options.cluster.is_some(), "a copy never touches a running cluster", "--cluster"),
        (options.reuse, "nothing of a copy is kept for later runs", "--reuse"),
        (options.jobs > Some(1), "a sandbox cannot tell how other runs disturb it", "--jobs"),
    ];
    match rules.into_iter().find(|(holds, ..)| *holds) {
        Some((_, reason, option)) => Err(usage(format!("--snapshot: {reason}; remove {option}"))),
        None => Ok(()),
    }
}

/// Refuses logs without a copy. Their clients and paths exist only there and in the cluster that wrote them.
fn check_audit_logs(options: &RunOptions) -> Result<(), CommandError> {
    let Some(log) = options.traffic.first() else {
        return if options.speed.is_some() { Err(usage("--speed needs --audit-log")) } else { Ok(()) };
    };
    let mix = format!(
        "`vaultquake traffic {}` prints its mix as a scenario that needs no snapshot",
        shell_quote(&log.to_string_lossy())
    );
    let reason = match (options.backend, &options.copy.snapshot) {
        (Backend::Attach | Backend::Kubernetes, _) => {
            "the requests of a log overwrite secrets, so they never go to a running cluster. Remove \
             --backend, and give --snapshot FILE --keys FILE"
        }
        (_, None) => {
            "a fresh cluster has none of the log's clients and paths. Add --snapshot FILE --keys FILE of the \
             cluster that wrote it"
        }
        (_, Some(_)) => return Ok(()),
    };
    Err(usage(format!("--audit-log: {reason}; or {mix}")))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::options::CopyOptions;
    use std::path::PathBuf;

    #[test]
    fn options_are_refused_only_beside_a_snapshot() {
        let docker = RunOptions { backend: Backend::Docker, ..RunOptions::default() };
        assert!(check_options(&docker).is_ok());
        let copy = CopyOptions {
            snapshot: Some("a.snap".into()),
            keys: Some("keys".into()),
            ..CopyOptions::default()
        };
        let reason = check_options(&RunOptions { copy, ..docker }).unwrap_err().why;
        assert!(reason.ends_with("remove --backend"), "{reason}");
    }

    #[test]
    fn a_log_is_sent_only_to_a_copy() {
        let refusal = |backend, snapshot: Option<&str>| {
            let snapshot = snapshot.map(PathBuf::from);
            let traffic = vec!["my audit.log".into()];
            let copy = CopyOptions { snapshot, ..CopyOptions::default() };
            check_audit_logs(&RunOptions { backend, copy, traffic, ..RunOptions::default() })
                .err()
                .map(|error| error.why)
        };
        assert_eq!(refusal(Backend::Process, Some("a.snap")), None);
        assert!(refusal(Backend::Process, None).unwrap().contains("vaultquake traffic 'my audit.log'"));
        for backend in [Backend::Attach, Backend::Kubernetes] {
            assert!(refusal(backend, Some("a.snap")).unwrap().contains("never go to a running cluster"));
        }
    }
}
