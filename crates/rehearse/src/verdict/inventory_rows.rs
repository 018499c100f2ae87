//! What the cluster held before and after the upgrade: one row for each mount, login, device and connection.

use super::plugins::missing;
use super::redact::Names;
use std::collections::{BTreeMap, BTreeSet};
use vaultquake_model::rehearsal::{CopyFacts, CopyStage, KnownCause, Seen, ThingRow};
use vaultquake_model::{Inventory, Resource, ResourceKind, ThingState, Verdict};

/// Things whose state is shown. Roles, keys, policies and quotas are many, so only their changes are.
const SHOWN: [ResourceKind; 6] = [
    ResourceKind::Namespace,
    ResourceKind::Mount,
    ResourceKind::Auth,
    ResourceKind::Audit,
    ResourceKind::Plugin,
    ResourceKind::Connection,
];

type Key<'i> = (ResourceKind, &'i str, &'i str);

pub(super) fn by_key(inventory: &Inventory) -> BTreeMap<Key<'_>, &Resource> {
    let resources = inventory.things.iter();
    resources
        .map(|resource| ((resource.kind, resource.namespace.as_str(), resource.path.as_str()), resource))
        .collect()
}

pub(super) fn rows(facts: &CopyFacts, old: &Inventory, new: &Inventory, names: &Names) -> Vec<ThingRow> {
    let before = by_key(old);
    let after = by_key(new);
    let keys: BTreeSet<_> = before.keys().chain(after.keys()).collect();
    let rows = keys.into_iter().filter(|(kind, ..)| SHOWN.contains(kind)).filter_map(|key| {
        let was = before.get(key).copied();
        let is = after.get(key).copied();
        let now = if is.is_none() && new.unread.has_namespace_of(key.1) { Seen::Unknown } else { seen(is) };
        Some(row(facts, is.or(was)?, seen(was), now, names))
    });
    rows.collect()
}

fn seen(resource: Option<&Resource>) -> Seen {
    match resource.map(|resource| &resource.state) {
        None => Seen::Missing,
        Some(ThingState::Works) => Seen::Works,
        Some(ThingState::WithoutPlugin | ThingState::Stuck { .. }) => Seen::Stuck,
        Some(ThingState::Unknown { .. }) => Seen::Unknown,
    }
}

/// Why it does not work and what to do, in the words of whoever knows more: the list of plugins, the log, the
/// server.
fn reason(facts: &CopyFacts, resource: &Resource, names: &Names) -> (String, String) {
    let message = match &resource.state {
        ThingState::Works => String::new(),
        ThingState::WithoutPlugin => return missing(resource, &facts.from, &facts.to),
        ThingState::Stuck { why: reason } | ThingState::Unknown { why: reason } => reason.clone(),
    };
    match logged(facts, resource) {
        Some(cause) => (cause.means.clone(), cause.advice.clone()),
        None => (names.text(&message), "Look up its path in the log of the new version.".to_owned()),
    }
}

/// The cause of a message about this mount. `skipped` messages only say that there is one.
fn logged<'f>(facts: &'f CopyFacts, resource: &Resource) -> Option<&'f KnownCause> {
    let named = format!("path={}/ ", resource.path);
    let stages = facts.logs.iter().filter(|logs| logs.stage == CopyStage::Upgrade);
    let mut causes = stages.flat_map(|logs| &logs.groups).filter_map(|group| {
        let is_named = format!("{} ", group.example).contains(&named);
        group.cause.as_ref().filter(|cause| is_named && cause.id != "plugin-skipped")
    });
    causes.next()
}

fn row(facts: &CopyFacts, resource: &Resource, before: Seen, after: Seen, names: &Names) -> ThingRow {
    let (verdict, (reason, advice)) = match (before, after) {
        (Seen::Missing | Seen::Works, Seen::Works) => (Verdict::Pass, Default::default()),
        // Vault makes this mount by itself, and nothing of an operator is in it.
        _ if resource.path == "agent-registry" => {
            let reason = "Vault creates this mount by itself, and OpenBao does not have it.";
            (Verdict::Pass, (reason.to_owned(), "Disable it after the move.".to_owned()))
        }
        (Seen::Works, Seen::Missing) => {
            let reason = format!("The new version no longer lists this {}.", resource.kind.words());
            (Verdict::Fail, (reason, "Find out what removed it before you upgrade.".to_owned()))
        }
        (Seen::Works, Seen::Stuck) => (Verdict::Fail, reason(facts, resource, names)),
        (_, Seen::Unknown) | (Seen::Unknown, _) => {
            let (reason, _) = reason(facts, resource, names);
            (Verdict::Inconclusive, (format!("It could not be asked. {reason}"), String::new()))
        }
        // It never worked in the sandbox, so the upgrade was not tested on it.
        (Seen::Stuck | Seen::Missing, _) => {
            let (mut reason, _) = reason(facts, resource, names);
            if before == Seen::Stuck {
                reason += " It did not work before the upgrade either.";
            }
            let advice = "If it works in production, give the sandbox what it needs. `--plugins` takes \
                          today's plugins, and `--to-plugins` the new ones.";
            (Verdict::Inconclusive, (reason, advice.to_owned()))
        }
    };
    ThingRow {
        kind: resource.kind,
        path: names.path(&resource.full_path()),
        plugin: resource.plugin.clone(),
        before,
        after,
        verdict,
        why: reason.trim_end().to_owned(),
        advice,
    }
}
