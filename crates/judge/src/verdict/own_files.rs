//! A run with the user's configuration, snapshot or rules: it has the user's promises or none, and says what
//! ran.

use crate::compare::metrics::counts;
use crate::facts::Facts;
use std::collections::BTreeSet;
use vaultquake_model::{Event, ObjectiveRow, SealKind, Verdict, describe_nodes};

const UNCERTAIN: &str = "this value is uncertain, because the run was short or disturbed";

/// The row keeps its value, so that runs can still be compared.
pub(super) fn remove_limit(row: &mut ObjectiveRow) {
    if row.measured.is_some() {
        row.note = if counts(row) { String::new() } else { UNCERTAIN.to_owned() };
    }
    row.target = ObjectiveRow::NO_LIMIT.to_owned();
    row.source = String::new();
    row.verdict = Verdict::Inconclusive;
    row.breakdown.iter_mut().for_each(|part| part.verdict = Verdict::Inconclusive);
}

/// The TLS versions are those that the nodes accepted in a handshake.
pub(super) fn what_ran(facts: &Facts) -> Option<String> {
    let scenario = &facts.run.info.scenario;
    let deployment = &scenario.deployment;
    let blueprint = &scenario.blueprint;
    let has_own_files =
        deployment.borrows_blueprint || deployment.config.is_some() || deployment.from_snapshot;
    if !has_own_files || !facts.run.info.backend_kind().owns_nodes() {
        return None;
    }
    let probes = facts.events().filter_map(|(_, event)| match event {
        Event::TlsProbe { accepted, .. } => Some(accepted),
        _ => None,
    });
    let accepted: BTreeSet<&str> = probes.flatten().map(String::as_str).collect();
    let tls = match accepted.into_iter().collect::<Vec<_>>().join(" and ") {
        versions if !versions.is_empty() => format!("TLS {versions}"),
        _ if blueprint.tls.enabled => "TLS whose versions were not probed".to_owned(),
        _ => "no TLS".to_owned(),
    };
    let seal = match blueprint.seal.kind {
        _ if deployment.from_snapshot => "the seal of the snapshot".to_owned(),
        SealKind::Shamir => "a Shamir seal".to_owned(),
        kind if scenario.seal_name() != kind.name() => {
            format!("a local key for your {} seal", scenario.seal_name())
        }
        kind => format!("a local {} seal", kind.name()),
    };
    let data = if deployment.from_snapshot { "the snapshot's data beside test data" } else { "test data" };
    let nodes = describe_nodes(facts.nodes() as u8, scenario.non_voters().len() as u8);
    Some(format!("what ran: {nodes} with {} storage, {tls}, {seal}, and {data}", scenario.storage()))
}
