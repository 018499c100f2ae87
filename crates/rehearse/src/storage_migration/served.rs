//! Compares what a server serves from Raft with what it served from the old storage.

use super::findings::some_of;
use std::collections::BTreeMap;
use vaultquake_model::{Inventory, MountSecrets, ResourceKind, ThingState, Verdict, counted};

/// Also returns the end of a sentence about the start.
pub(super) fn compare(before: &Inventory, after: &Inventory) -> (Verdict, String) {
    let mut lost = Vec::new();
    let mut unread = Vec::new();
    let states: BTreeMap<_, _> =
        after.things.iter().map(|new| ((new.kind, new.full_path()), &new.state)).collect();
    for old in &before.things {
        let path = old.full_path();
        let is_mount = matches!(old.kind, ResourceKind::Mount | ResourceKind::Auth);
        let name = format!("the {} {path}", old.kind.words());
        let may_exist = after.unread.has_namespace_of(&path) || (after.unread.some_settings && !is_mount);
        match (&old.state, states.get(&(old.kind, path))) {
            (ThingState::WithoutPlugin, _) => unread.push(format!("{name} (pass --plugins)")),
            (_, None) if may_exist => unread.push(name),
            (ThingState::Works, Some(ThingState::Unknown { .. })) => unread.push(name),
            (_, None | Some(ThingState::WithoutPlugin))
            | (ThingState::Works, Some(ThingState::Stuck { .. })) => lost.push(name),
            _ => {}
        }
    }
    let is_partial = |mount: &MountSecrets| mount.unread > 0 || mount.is_cut;
    for old in &before.secrets {
        // A mount that is gone was counted above.
        let Some(new) = after.secrets.iter().find(|new| new.mount == old.mount) else { continue };
        let digests: BTreeMap<_, _> =
            new.digests.iter().map(|secret| (&secret.path, secret.digest)).collect();
        let changed = old.digests.iter().filter(|secret| {
            digests.get(&secret.path).map_or(!is_partial(new), |digest| *digest != secret.digest)
        });
        match changed.count() as u64 {
            0 if is_partial(old) || is_partial(new) => unread.push(format!("some secrets of {}", old.mount)),
            0 => {}
            count => lost.push(format!("{} of {}", counted(count, "secret"), old.mount)),
        }
    }
    let sealed = before.unread.namespaces.iter();
    unread
        .extend(sealed.map(|path| format!("the namespace {path} (if it is sealed, pass --namespace-keys)")));
    if before.unread.some_settings {
        unread.push("some roles and policies".to_owned());
    }
    if !lost.is_empty() {
        (Verdict::Fail, format!("but it no longer serves {}.", some_of(lost)))
    } else if !unread.is_empty() {
        (Verdict::Inconclusive, format!("but {} could not be compared.", some_of(unread)))
    } else {
        let secrets = counted(before.secrets.iter().map(|mount| mount.digests.len() as u64).sum(), "secret");
        (Verdict::Pass, format!("and it has the mounts, policies, roles and {secrets} of the old storage."))
    }
}
