//! What the files of a run show, and which of them are incomplete.

use super::Facts;
use std::collections::BTreeSet;
use vaultquake_model::{AuditRead, Event, PlaceKind, PlaintextSearch, Unread, Workload};

/// Reasons why the audit files may be incomplete. A missing entry is then no proof.
pub fn audit_doubts(facts: &Facts, read: &AuditRead) -> Vec<String> {
    let mut uncertainties = Vec::new();
    if read.files.is_empty() {
        uncertainties.push("no audit file was read".into());
    }
    if read.missing_total > 0 {
        uncertainties.extend(not_read(read.unread.iter().filter(|unread| !facts.need_not_be(unread))));
    }
    // It is not known how many requests client programs sent.
    let acknowledged = facts.history().count(|op| op.is_ok() && op.op != Workload::Program);
    if acknowledged != read.acknowledged {
        let known = read.acknowledged;
        uncertainties.push(format!(
            "{known} acknowledged requests were searched for, but the history has {acknowledged}"
        ));
    }
    uncertainties
}

/// Reasons why a secret may be in a place that was not searched.
pub fn search_doubts(search: &PlaintextSearch) -> Vec<String> {
    doubts_about(search, &PlaceKind::OF_SERVERS)
}

/// `written` are the kinds of files that the servers have written.
fn doubts_about(search: &PlaintextSearch, written: &[PlaceKind]) -> Vec<String> {
    let mut uncertainties = not_read(&search.unread);
    // Most runs take no snapshot.
    let snapshots =
        search.places.iter().map(|searched| searched.kind).find(|kind| *kind == PlaceKind::Snapshot);
    for kind in written.iter().copied().chain([PlaceKind::RunFolder]).chain(snapshots) {
        let mut locations = search.places.iter().filter(|searched| searched.kind == kind);
        // The reasons why nothing was read say enough.
        let was_searched = search.unread.is_empty() || locations.clone().any(|searched| searched.files > 0);
        if was_searched && !locations.any(|searched| searched.control_found) {
            uncertainties.push(format!(
                "the search of the {} did not find known text that must be there",
                kind.name()
            ));
        }
    }
    uncertainties
}

/// What was not read and why, with the nodes that share a reason in one entry.
pub fn not_read<'a>(unread: impl IntoIterator<Item = &'a Unread>) -> Vec<String> {
    let mut nodes_of: Vec<(&str, Vec<&str>)> = Vec::new();
    for Unread { node, reason, .. } in unread {
        match nodes_of.iter_mut().find(|(known, _)| known == reason) {
            Some((_, nodes)) => nodes.push(node.as_str()),
            None => nodes_of.push((reason, vec![node.as_str()])),
        }
    }
    nodes_of.into_iter().map(|(reason, nodes)| format!("{}: {reason}", nodes.join(", "))).collect()
}

impl<'a> Facts<'a> {
    /// Whether the file may be missing. A standby that forwards every request and never led has written no
    /// audit entry.
    fn need_not_be(&self, unread: &Unread) -> bool {
        unread.absent && self.forwarding().contains(&unread.node) && !self.has_led(&unread.node)
    }

    /// The same for this run. On a node that Vaultquake has started, a file that does not exist hides
    /// nothing: the node was never started, has served no request, or has lost its disk.
    pub fn doubts_of(&self, search: &PlaintextSearch) -> Vec<String> {
        let owns_nodes = self.run.info.backend_kind().owns_nodes();
        let mut search = search.clone();
        search.unread.retain(|unread| !(self.need_not_be(unread) || owns_nodes && unread.absent));
        let has_audit_files = search.places.iter().any(|it| it.kind == PlaceKind::Audit && it.files > 0);
        if !owns_nodes || has_audit_files || self.writes_audit_files() {
            return search_doubts(&search);
        }
        // Each node has one entry, its first, which says that it has no audit file.
        let mut nodes = BTreeSet::new();
        search
            .unread
            .retain(|unread| self.track(&unread.node).is_none() || !nodes.insert(unread.node.clone()));
        doubts_about(&search, &[PlaceKind::ServerLog, PlaceKind::StoredData])
    }

    /// Whether Vaultquake has started the nodes with an audit device that writes a file.
    pub(crate) fn writes_audit_files(&self) -> bool {
        let info = &self.run.info;
        info.backend_kind().owns_nodes() && info.scenario.blueprint.audit_files().next().is_some()
    }

    /// Whether the run got as far as the files of its own nodes, so that it should have checked them. The
    /// secrets in the copy of a cluster are not known, so its files are not checked.
    pub(crate) fn had_files_to_check(&self) -> bool {
        let info = &self.run.info;
        let has_all_logs =
            |event: &Event| matches!(event, Event::LogsRead(read) if read.nodes.len() == info.nodes.len());
        info.backend_kind().owns_nodes()
            && !info.scenario.deployment.from_snapshot
            && self.events().any(|(_, event)| has_all_logs(event))
    }

    /// The last one, because a long run also writes what it has found so far. The same holds for the search.
    pub fn audit_read(&self) -> Option<&'a AuditRead> {
        self.run.journal.iter().rev().find_map(|entry| match &entry.event {
            Event::AuditRead(read) => Some(&**read),
            _ => None,
        })
    }

    pub fn plaintext_search(&self) -> Option<&'a PlaintextSearch> {
        self.run.journal.iter().rev().find_map(|entry| match &entry.event {
            Event::PlaintextSearched(search) => Some(&**search),
            _ => None,
        })
    }
}
