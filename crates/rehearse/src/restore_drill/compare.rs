//! Compares a snapshot with the one before it. A mount can be emptied on purpose, so that is for a person to
//! decide.

use super::facts::DrillFacts;
use super::mount_names::{name_of, split_namespace};
use super::wording::{check, entries, file_name, time};
use crate::backups::{Backups, Contents, SnapshotFile};
use std::collections::{BTreeMap, BTreeSet};
use vaultquake_model::rehearsal::{MountContent, RestoreCheck, StoredSize};
use vaultquake_model::{Verdict, thousands};

/// A mount has shrunk if it lost more than half of its entries or bytes, and at least this much.
const SHRINK_MIN: StoredSize = StoredSize { entries: 20, bytes: 1_000_000 };
const NAMED_MAX: usize = 5;

/// The snapshot before, if it is of the same cluster.
pub(super) fn comparable(backups: &Backups) -> Option<&(SnapshotFile, Contents)> {
    let now = backups.contents()?;
    backups.previous.as_ref().filter(|(_, before)| now.is_of_same_cluster(before))
}

pub(super) fn interval_ms(backups: &Backups) -> Option<f64> {
    comparable(backups).map(|(file, _)| backups.newest.taken_at.duration_since(file.taken_at).as_millis_f64())
}

/// The largest first.
pub(super) fn mounts(backups: &Backups, facts: &DrillFacts) -> Vec<MountContent> {
    let names = &facts.former_names.clone().into_iter().chain(facts.names.clone()).collect();
    let now = backups.contents();
    let before = comparable(backups).map(|(_, contents)| contents);
    let folders: BTreeSet<_> = now.iter().chain(&before).flat_map(|it| it.folders.keys()).collect();
    let mut mounts: Vec<_> = folders
        .into_iter()
        .map(|folder| {
            let size = |contents: &Contents| contents.folders.get(folder).copied().unwrap_or_default();
            let now = now.map(size).unwrap_or_default();
            let before = before.map(size);
            MountContent { name: name_of(folder, names), folder: folder.clone(), now, before }
        })
        .collect();
    mounts
        .sort_by_key(|mount| std::cmp::Reverse(mount.now.bytes.max(mount.before.unwrap_or_default().bytes)));
    mounts
}

/// Whether the snapshot before has a mount that the restored server does not know.
pub(super) fn lacks_a_name(backups: &Backups, names: &BTreeMap<String, String>) -> bool {
    let mut folders = comparable(backups).into_iter().flat_map(|(_, before)| before.folders.keys());
    let is_gone = |folder| backups.contents().is_some_and(|now| !now.folders.contains_key(folder));
    folders.any(|folder: &String| is_mount(folder) && !names.contains_key(folder) && is_gone(folder))
}

fn is_mount(folder: &str) -> bool {
    let (_, relative) = split_namespace(folder);
    relative.starts_with("logical/") || relative.starts_with("auth/")
}

pub(super) fn checks(
    backups: &Backups,
    mounts: &[MountContent],
    names: &BTreeMap<String, String>,
) -> Vec<RestoreCheck> {
    let Some((file, _)) = &backups.previous else { return Vec::new() };
    let before = file_name(&file.path);
    let Some(interval) = interval_ms(backups) else {
        let text = format!(
            "The snapshot before it, {before}, is of another cluster. Either the cluster was initialised \
             again, or two clusters write to this folder."
        );
        return vec![check("same-cluster", Verdict::Fail, text)];
    };
    let text =
        format!("The snapshot before it, {before}, is of the same cluster and {} older.", time(interval));
    let index = backups.newest.index.zip(file.index).map(|(now, then)| index_advanced(now, then, &before));
    // Without the names, the cubbyholes cannot be told from other mounts.
    let kept = if names.is_empty() { None } else { Some(mounts_kept(mounts, names, &before)) };
    [check("same-cluster", Verdict::Pass, text)].into_iter().chain(index).chain(kept).collect()
}

fn index_advanced(now: u64, then: u64, before: &str) -> RestoreCheck {
    let from = thousands(then);
    let to = thousands(now);
    let (verdict, text) = match now.cmp(&then) {
        std::cmp::Ordering::Greater => {
            (Verdict::Pass, format!("The Raft index advanced from {from} to {to}."))
        }
        std::cmp::Ordering::Equal => (
            Verdict::Inconclusive,
            format!(
                "The Raft index is still {to}, as in {before}. Either nothing was written, or the backup \
                 job saves an old state."
            ),
        ),
        std::cmp::Ordering::Less => (
            Verdict::Fail,
            format!(
                "The Raft index went back from {from} in {before} to {to}. The snapshot is of a node that \
                 is behind, or of a cluster that was restored."
            ),
        ),
    };
    check("index-advanced", verdict, text)
}

fn mounts_kept(mounts: &[MountContent], names: &BTreeMap<String, String>, before: &str) -> RestoreCheck {
    let losses: Vec<_> =
        mounts.iter().filter_map(|mount| loss(mount, names.contains_key(&mount.folder))).collect();
    if losses.is_empty() {
        return check(
            "mounts-kept",
            Verdict::Pass,
            "No mount has vanished or lost most of its data.".to_owned(),
        );
    }
    let mut named = losses[..losses.len().min(NAMED_MAX)].join("; ");
    if losses.len() > NAMED_MAX {
        named += &format!("; and {} more", losses.len() - NAMED_MAX);
    }
    check(
        "mounts-kept",
        Verdict::Inconclusive,
        format!("Since {before}, {named}. If nobody meant that, keep {before}."),
    )
}

fn loss(MountContent { name, folder, now, before }: &MountContent, is_mounted: bool) -> Option<String> {
    let before = (*before)?;
    let is_mount = is_mount(folder);
    // Tokens, leases and cubbyholes come and go.
    if !(is_mount || folder.ends_with("sys/policy/")) || name.ends_with("cubbyhole/") {
        return None;
    }
    let has_shrunk = |before: u64, now: u64, least: u64| now * 2 < before && before - now >= least;
    if is_mount && !is_mounted && now.entries == 0 {
        Some(format!("the mount {name} has vanished with its {}", entries(before.entries)))
    } else if has_shrunk(before.entries, now.entries, SHRINK_MIN.entries) {
        Some(format!("{name} has shrunk from {} to {}", thousands(before.entries), entries(now.entries)))
    } else if has_shrunk(before.bytes, now.bytes, SHRINK_MIN.bytes) {
        Some(format!("{name} has shrunk from {} to {} bytes", thousands(before.bytes), thousands(now.bytes)))
    } else {
        None
    }
}
