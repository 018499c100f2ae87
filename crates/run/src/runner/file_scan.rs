//! After the teardown: checks the files that are left, which nobody writes to any more.

use super::slow_steps::named;
use super::{Progress, Stop, StopReason, Testbed};
use crate::observe::{self, NodeRemains, RequiredScans, RunFiles};
use std::io;
use std::time::{Duration, Instant};
use vaultquake_model::record::{Journal, RunFolder};
use vaultquake_model::{PlaintextSearch, Scenario};

/// How long a person who has interrupted a run waits for the search, which begins with the run folder.
const AFTER_INTERRUPTION_WITHIN: Duration = Duration::from_secs(2);

/// Must be called before the teardown, while the nodes are known.
pub(super) fn remains(testbed: &Testbed, scenario: &Scenario) -> RunFiles {
    let nodes = testbed.cluster.nodes().iter().map(|node| NodeRemains {
        id: node.id.clone(),
        url: node.endpoint.url.clone(),
        files: testbed.cluster.files(&node.id),
    });
    // The path up to the point where a tenant's name would follow.
    let policy = scenario.blueprint.policies.first().and_then(|policy| policy.name.split('{').next());
    let stored = format!("sys/policy/{}{}", testbed.prefix, policy.unwrap_or_default());
    RunFiles { nodes: nodes.collect(), kv_mount: testbed.kv_mount(&scenario.blueprint), stored }
}

/// Skips the checks when the disk is full. `removed` is the search of the files that a long run has removed.
/// Such a run has joined its audit files already.
pub(super) async fn look(
    folder: &RunFolder,
    remains: RunFiles,
    removed: Option<PlaintextSearch>,
    journal: &Journal,
    progress: &dyn Progress,
    stop: &Stop,
) -> io::Result<()> {
    let is_hurried = match stop.reason() {
        Some(StopReason::Trouble(_)) => return Ok(()),
        Some(StopReason::Interrupted(_)) => removed.is_none(),
        _ => false,
    };
    let scans = RequiredScans { audit: removed.is_none() && !is_hurried, secrecy: true };
    let began = Instant::now();
    let was_asked = stop.is_asked();
    let stop = stop.clone();
    let is_cancelled =
        move || stop.is_asked() && !was_asked || is_hurried && began.elapsed() > AFTER_INTERRUPTION_WITHIN;
    let removed = removed.unwrap_or_default();
    let looking = observe::look_at_what_is_left(folder, remains, scans, removed, journal, is_cancelled);
    named(progress, "reading the audit files, logs and stored data", looking).await
}
