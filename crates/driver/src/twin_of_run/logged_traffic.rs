//! `run --audit-log`: audit logs whose requests are sent to the copy of a snapshot.

use crate::error::{CommandError, usage};
use crate::options::{Backend, RunOptions};
use crate::shell::shell_quote;
use vaultquake_model::TrafficSource;

/// Refuses logs without a copy. Their clients and paths exist only there and in the cluster that wrote them.
pub(super) fn needs_a_copy(options: &RunOptions) -> Result<(), CommandError> {
    let Some(log) = options.traffic.first() else {
        return options.speed.map_or(Ok(()), |_| Err(usage("--speed needs --audit-log")));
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

/// Checks the logs, before anything starts.
pub(super) fn source(options: &RunOptions) -> Result<Option<TrafficSource>, CommandError> {
    if options.traffic.is_empty() {
        return Ok(None);
    }
    let files = vaultquake_auditlog::check(&options.traffic);
    let files = files.map_err(|error| usage(format!("--audit-log: {error}")))?;
    Ok(Some(TrafficSource { files, speed: options.speed.unwrap_or(1.0) }))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::options::CopyOptions;
    use std::path::PathBuf;

    #[test]
    fn a_log_is_sent_only_to_a_copy() {
        let refusal = |backend, snapshot: Option<&str>| {
            let snapshot = snapshot.map(PathBuf::from);
            let traffic = vec!["my audit.log".into()];
            let copy = CopyOptions { snapshot, ..CopyOptions::default() };
            needs_a_copy(&RunOptions { backend, copy, traffic, ..RunOptions::default() })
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
