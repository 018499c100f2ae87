//! After the teardown: checks the files that are left, which nobody writes to any more.

use super::{Stop, StopReason, Testbed};
use crate::observe::{self, NodeRemains, RequiredScans, RunFiles};
use std::io;
use vaultquake_model::record::{Journal, RunFolder};
use vaultquake_model::{InvariantId, ObjectiveId, PlaintextSearch, Scenario};

/// The objectives and invariants that need the audit files, and those that need the search for secrets.
const OF_AUDIT: [&str; 3] =
    [InvariantId::AuditComplete.name(), ObjectiveId::AuditCoverage.name(), ObjectiveId::AuditFields.name()];
const OF_SECRECY: [&str; 2] = [InvariantId::NoPlaintext.name(), ObjectiveId::AuditSecrecy.name()];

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

/// Skips the checks when the disk is full, or when a person has interrupted a run that is quickly repeated.
/// `removed` is the search of the files that a long run has removed.
pub(super) async fn look(
    scenario: &Scenario,
    folder: &RunFolder,
    remains: RunFiles,
    removed: Option<PlaintextSearch>,
    journal: &Journal,
    stop: &Stop,
) -> io::Result<()> {
    match stop.reason() {
        Some(StopReason::Trouble(_)) => return Ok(()),
        Some(StopReason::Interrupted(_)) if removed.is_none() => return Ok(()),
        _ => {}
    }
    let expects = |ids: &[&str]| ids.iter().any(|id| scenario.expects(id));
    let required = RequiredScans { audit: expects(&OF_AUDIT), secrecy: expects(&OF_SECRECY) };
    let was_asked = stop.is_asked();
    let stop = stop.clone();
    let is_cancelled = move || stop.is_asked() && !was_asked;
    observe::look_at_what_is_left(folder, remains, required, removed, journal, is_cancelled).await
}
