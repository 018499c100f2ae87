//! Settings, policies, roles, secrets and numbers that differ after the upgrade.

use super::inventory_rows::by_key;
use super::redact::Names;
use std::collections::{BTreeMap, BTreeSet};
use vaultquake_model::rehearsal::{CountRow, SecretsRow, SettingsChange, UpgradeReport};
use vaultquake_model::{
    Count, Inventory, MountSecrets, NO_VALUE, Resource, ResourceKind, SecretDigest, SettingsAnswer,
    ThingState,
};

/// The report names the first of many. Their number is always complete.
const NAMED_MAX: usize = 20;
const CHANGES_MAX: usize = 200;

/// Reports what differs between `old` and `new`, without what the control restart changed since `first`.
pub(super) fn settings([first, old, new]: [&Inventory; 3], names: &Names, report: &mut UpgradeReport) {
    let was_not_asked = |inventory: &Inventory, path: &str| {
        inventory.unread.some_settings || inventory.unread.has_setting(path)
    };
    // A setting that is different after each restart says nothing about the new version.
    let is_restless = |path: &str| old.answers.get(path) != first.answers.get(path);
    let broken = broken(old, new);
    let paths: BTreeSet<&String> = old.answers.keys().chain(new.answers.keys()).collect();
    for path in paths {
        if is_restless(path) || broken.iter().any(|mount| path.starts_with(mount)) {
            continue;
        }
        let before = old.answers.get(path);
        let after = new.answers.get(path);
        // Among many names, a new one can take the place of the last.
        if before.is_none() && was_not_asked(old, path) || after.is_none() && was_not_asked(new, path) {
            continue;
        }
        report.answers_compared += 1;
        let says_nothing =
            |response: Option<&SettingsAnswer>| response.is_none_or(|response| response.status >= 400);
        if before == after || says_nothing(before) && says_nothing(after) {
            continue;
        }
        report.answers_changed += 1;
        let change = difference(before, after, names);
        // A new version often adds the same field to hundreds of roles.
        if let Some(row) = report.changes.iter_mut().find(|row| row.change == change) {
            row.further += 1;
        } else if report.changes.len() < CHANGES_MAX {
            let path = names.path(path.trim_end_matches("?list=true"));
            report.changes.push(SettingsChange { path, further: 0, change });
        }
    }
}

/// The settings that had a value and have none now, each with the paths that had it.
pub(super) fn dropped<'i>(
    first: &Inventory,
    old: &'i Inventory,
    new: &Inventory,
) -> BTreeMap<&'i str, Vec<&'i str>> {
    let mut dropped: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    for (path, before) in old.answers.iter().filter(|(path, _)| !path.ends_with("?list=true")) {
        let Some(after) = new.answers.get(path).filter(|after| after.status == before.status) else {
            continue;
        };
        // The settings of something that is switched off, such as ACME, are defaults without an effect.
        if before.fields.get("/enabled") == Some(&NO_VALUE) {
            continue;
        }
        // What a restart changes is no setting.
        let was_set = |field: &String| {
            first.answers.get(path).and_then(|first| first.fields.get(field)) == before.fields.get(field)
        };
        for (field, _) in
            before.fields.iter().filter(|(field, digest)| **digest != NO_VALUE && was_set(field))
        {
            let below = format!("{field}/");
            let has_parts = after
                .fields
                .range(below.clone()..)
                .next()
                .is_some_and(|(other, _)| other.starts_with(&below));
            if !has_parts && after.fields.get(field).is_none_or(|digest| *digest == NO_VALUE) {
                dropped.entry(field.trim_start_matches('/')).or_default().push(path);
            }
        }
    }
    dropped
}

/// The paths of mounts and logins that do not work any more. What was in them is not counted again.
fn broken(old: &Inventory, new: &Inventory) -> Vec<String> {
    let after = by_key(new);
    let is_broken = |key| after.get(&key).is_none_or(|resource| resource.state != ThingState::Works);
    let broken = by_key(old).into_iter().filter(|(key, _)| is_broken(*key));
    let path = |((kind, namespace, path), _)| match kind {
        ResourceKind::Mount => Some(format!("{namespace}{path}/")),
        ResourceKind::Auth => Some(format!("{namespace}auth/{path}/")),
        _ => None,
    };
    broken.filter_map(path).collect()
}

fn difference(before: Option<&SettingsAnswer>, after: Option<&SettingsAnswer>, names: &Names) -> String {
    let Some(before) = before else { return "new".to_owned() };
    let Some(after) = after else { return "the new version does not describe it any more".to_owned() };
    if before.status != after.status {
        return format!("status {} before, {} after", before.status, after.status);
    }
    let fields: BTreeSet<&str> =
        before.fields.keys().chain(after.fields.keys()).map(String::as_str).collect();
    let mut differing: Vec<String> = Vec::new();
    for field in fields {
        let name = field.trim_start_matches('/');
        match (before.fields.get(field), after.fields.get(field)) {
            (Some(_), None) => differing.push(format!("{name} is gone")),
            (None, Some(_)) => differing.push(format!("{name} is new")),
            (old, new) if old != new => differing.push(format!("{name} differs")),
            _ => {}
        }
    }
    // Fields can be named after paths.
    if names.are_hidden() {
        return format!("{} fields differ", differing.len());
    }
    let more = differing.len().saturating_sub(NAMED_MAX);
    differing.truncate(NAMED_MAX);
    if more > 0 {
        differing.push(format!("{more} more"));
    }
    differing.join(", ")
}

/// What has happened to a policy, role, key or quota.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Loss {
    Gone(ResourceKind),
    OtherKeyType,
    OtherPolicyText,
    /// With the server's error.
    Unreadable(String),
}

impl Loss {
    pub fn heading(&self) -> String {
        match self {
            Self::Gone(ResourceKind::Policy) => "Policies that are gone".to_owned(),
            Self::Gone(ResourceKind::Role) => "Roles that are gone".to_owned(),
            Self::Gone(ResourceKind::Key) => "Encryption keys that are gone".to_owned(),
            Self::Gone(_) => "Quotas that are gone".to_owned(),
            Self::OtherKeyType => "Encryption keys that are taken for another type".to_owned(),
            Self::OtherPolicyText => "Policies with another text".to_owned(),
            Self::Unreadable(error) => format!("Still there, but the server cannot read it ({error})"),
        }
    }
}

/// Policies, roles, keys and quotas that are gone or cannot be read any more, and policies with another text.
pub(super) fn lost(old: &Inventory, new: &Inventory, names: &Names) -> BTreeMap<Loss, Vec<String>> {
    let before = by_key(old);
    let after = by_key(new);
    let broken = broken(old, new);
    let mut lost: BTreeMap<Loss, Vec<String>> = BTreeMap::new();
    for (key, resource) in before {
        let is_broken = broken.iter().any(|mount| resource.full_path().starts_with(mount));
        if is_broken || !after.contains_key(&key) && new.unread.has_setting(&resource.settings_path()) {
            continue;
        }
        let loss = match (resource.kind, after.get(&key)) {
            _ if resource.is_broken() => continue,
            (
                ResourceKind::Policy | ResourceKind::Role | ResourceKind::Key | ResourceKind::Quota,
                Some(Resource { state: ThingState::Stuck { why: reason }, .. }),
            ) => Loss::Unreadable(names.text(reason)),
            (ResourceKind::Policy | ResourceKind::Role | ResourceKind::Key | ResourceKind::Quota, None) => {
                Loss::Gone(resource.kind)
            }
            (ResourceKind::Policy, Some(after)) if after.settings != resource.settings => {
                Loss::OtherPolicyText
            }
            (ResourceKind::Key, Some(after))
                if after.settings.get("type") != resource.settings.get("type") =>
            {
                Loss::OtherKeyType
            }
            _ => continue,
        };
        lost.entry(loss).or_default().push(names.path(&resource.full_path()));
    }
    lost
}

pub(super) fn secrets(old: &Inventory, new: &Inventory, names: &Names) -> Vec<SecretsRow> {
    let row = |before: &MountSecrets| {
        let after = new.secrets.iter().find(|after| after.mount == before.mount);
        compared(before, after, new.unread.has_namespace_of(&before.mount), names)
    };
    old.secrets.iter().map(row).collect()
}

fn compared(
    before: &MountSecrets,
    after: Option<&MountSecrets>,
    is_unread: bool,
    names: &Names,
) -> SecretsRow {
    let none = Vec::new();
    let new = after.map_or(&none, |after| &after.digests);
    // Of a mount that was read only in part, the paths up to the end of both readings are comparable.
    let ends = [Some(before), after].into_iter().flatten().filter(|secrets| secrets.is_cut);
    let end = ends.map(|secrets| secrets.digests.last().map_or("", |last| last.path.as_str())).min();
    let is_comparable = |secret: &SecretDigest| end.is_none_or(|end| secret.path.as_str() <= end);
    let by_path: BTreeMap<&str, Option<u64>> =
        new.iter().map(|secret| (secret.path.as_str(), secret.digest)).collect();
    let mut row = SecretsRow {
        mount: names.path(&before.mount),
        compared: 0,
        same: 0,
        different: Vec::new(),
        not_compared: before.unread,
        is_cut: end.is_some(),
    };
    // What could not be read on the new version is not missing.
    let mut unread = match after {
        Some(after) => after.unread,
        None if is_unread => u64::MAX,
        None => 0,
    };
    for secret in &before.digests {
        if !is_comparable(secret) {
            row.not_compared += 1;
            continue;
        }
        match by_path.get(secret.path.as_str()) {
            None if unread > 0 => {
                unread -= 1;
                row.not_compared += 1;
                continue;
            }
            Some(digest) if *digest == secret.digest => row.same += 1,
            _ if row.different.len() < NAMED_MAX => {
                row.different.push(names.path(&format!("{}{}", before.mount, secret.path)));
            }
            _ => {}
        }
        row.compared += 1;
    }
    row
}

/// One row for each count of `old`, in its order.
pub(super) fn counts(old: &Inventory, new: &Inventory, names: &Names) -> Vec<CountRow> {
    let row = |before: &Count| {
        let after = new.counts.iter().find(|after| after.what == before.what);
        // `certificates of PATH/`, `groups in NAMESPACE/`
        let what = match before.what.rsplit_once(' ') {
            Some((what, path)) if path.ends_with('/') => format!("{what} {}", names.path(path)),
            _ => before.what.clone(),
        };
        CountRow { what, before: before.number, after: after.and_then(|after| after.number) }
    };
    old.counts.iter().map(row).collect()
}
