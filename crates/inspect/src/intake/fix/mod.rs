//! Edits that may remove a risk. Whether one helps is for a drill to show.

mod alerts;
mod apply;
mod balancer;
mod options;
mod original;
mod patch;
mod secret_lines;
mod set_option;
#[cfg(test)]
mod tests;

pub(crate) use apply::apply;
pub use patch::{Patch, patch, patch_root};

use crate::intake::client::Options;
use crate::intake::client_path::ServerFiles;
use crate::intake::{Deployment, SourceLocation};
use std::path::PathBuf;

/// Replaces whole lines of a file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Edit {
    pub file: PathBuf,
    /// The first line that is removed, or the line before which the new ones are inserted. Counted from 1.
    pub line: usize,
    pub removed: usize,
    /// Indented as in the file, without line ends.
    pub inserted: Vec<String>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Fix {
    pub kind: FixKind,
    /// The new setting in a few words, such as `performance_multiplier = 1`.
    pub change: String,
    pub location: SourceLocation,
    pub edits: Vec<Edit>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FixKind {
    /// Standbys take over sooner.
    FasterElection,
    /// The balancer sends requests only to nodes that serve them, and notices a change sooner.
    BalancerChecks,
    /// The client with this id does not exit when the cluster is away.
    ClientKeepsRunning(String),
    /// The client with this id tries again sooner after an outage.
    ClientRetriesSooner(String),
    /// Rules that fire for a node that is down or sealed, and for a cluster without a leader.
    AlertOnOutage,
    /// PostgreSQL acknowledges only what it has written.
    SynchronousCommit,
}

/// Every fix that the files allow. It reads them again, so they must be on disk as the deployment was read.
pub fn fixes(deployment: &Deployment) -> Vec<Fix> {
    let mut fixes = Vec::new();
    if deployment.facts.node_count() > 1 {
        fixes.extend(options::faster_election(&deployment.server.configurations));
    }
    fixes.extend(balancer::propose(deployment));
    for client in &deployment.clients {
        let Some(of_client) = Options::of(client) else { continue };
        if !(deployment.restarts_clients() && of_client.needs_secret_id_at_start()) {
            fixes.extend(options::client_keeps_running(&client.id, &client.source));
        }
        // Shorter pauses would use up its retries sooner.
        if of_client.gives_up_after().is_none() {
            fixes.extend(options::client_retries_sooner(&client.id, &client.source));
        }
    }
    let server = ServerFiles::known(&deployment.server, &deployment.facts);
    if let Some(rules) = &deployment.rules
        && let Some(prefix) = server.telemetry().and_then(|telemetry| telemetry.value.prefix_of_core_gauges())
    {
        fixes.extend(alerts::alert_on_outage(rules, &prefix));
    }
    let commit = deployment.operations.synchronous_commit.as_ref().filter(|commit| !commit.value);
    fixes.extend(commit.and_then(|commit| options::synchronous_commit(&commit.location)));
    fixes
}
