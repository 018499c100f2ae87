//! Cleans one run folder, or all run folders below a folder.

use super::docker_leftovers::clean_made;
use super::{CleanError, Cleaned, OwnedNamespace};
use jiff::civil::DateTime;
use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use vaultquake_cluster::machine::{FileLock, unmount_left};
use vaultquake_cluster::sandbox::leftovers::remove_copy;
use vaultquake_cluster::services;
use vaultquake_model::record::{PRIVATE_DIR, RunFolder, RunSource, find_run_folders};
use vaultquake_run::folder_secrets::{RemovedSecrets, move_to_state, remove_secrets};
use vaultquake_run::watchdog::{undo, wait_for_other_cleaners};

/// For the folder of a run on an attached cluster that has the record of that cluster in it.
const ROTATE: &str = "this folder had your cluster's token in it, and any unseal keys that the run was given. If it was ever \
                      uploaded, committed or shared, revoke that token and replace the keys";
/// An assessment of an earlier release has this file in its private folder if its lines show a secret.
const PATCH: &str = "fixes.patch";
/// The runs of an assessment's rehearsals lie deepest below the output folder.
const DEPTH_MAX: usize = 6;

/// Whether Vaultquake has made this folder for a run. Files are removed from it, so a `private/lock` alone is
/// not enough.
pub fn is_run(folder: &RunFolder) -> bool {
    let name = folder.root().file_name().unwrap_or_default().to_string_lossy();
    let has_our_name = name.get(..16).is_some_and(|time| DateTime::strptime("%Y%m%dT%H%M%SZ", time).is_ok());
    is_plain(&folder.private()) && is_plain(&folder.lock()) && (has_our_name || folder.journal().is_file())
}

fn is_plain(path: &Path) -> bool {
    fs::symlink_metadata(path).is_ok_and(|about| !about.file_type().is_symlink())
}

/// Does the work of the watchdog, removes the containers and the servers' data of a run that did not end, and
/// leaves no secret in the folder. `say` gets each step on a cluster as it is done.
pub async fn clean_run(
    folder: &RunFolder,
    say: &mut (dyn FnMut(&str) + Send),
) -> Result<Cleaned, CleanError> {
    let mut cleaned = Cleaned { folder: Some(folder.root().to_owned()), ..Cleaned::default() };
    if !is_run(folder) {
        return Err(CleanError::NotARun(folder.root().to_owned()));
    }
    let _turn = wait_for_other_cleaners(folder);
    let lock = if folder.is_in_use() { Ok(None) } else { FileLock::try_acquire(&folder.lock()) };
    let lock = lock.map_err(|error| CleanError::Failed(error.to_string()))?;
    if lock.is_none() {
        cleaned.alive = true;
        return Ok(cleaned);
    }
    if folder.private().join("attach.json").is_file() {
        cleaned.did.push(ROTATE.to_owned());
    }
    let undone = undo(folder, say).await;
    cleaned.did.extend(undone.did);
    cleaned.trouble.extend(undone.trouble);
    clean_made(folder, &mut cleaned).await;
    match OwnedNamespace::remove(folder) {
        Ok(names) => cleaned.did.extend(names.iter().map(|name| format!("removed the namespace {name}"))),
        Err(error) => cleaned.trouble.push(error.into()),
    }
    let nodes = folder.private().join("nodes");
    if is_plain(&nodes) {
        match unmount_left(&nodes) {
            Ok(disks) => cleaned.did.extend(disks.iter().map(|at| format!("unmounted {}", at.display()))),
            Err(error) => {
                cleaned.trouble.push(format!("disks may be left below {}: {error}", nodes.display()))
            }
        }
    }
    let folders = [folder.private(), folder.private().join(services::STORAGE_FOLDER)];
    for candidate in folders.iter().filter(|candidate| is_plain(candidate)) {
        match services::remove_left(candidate) {
            Ok(removed) => cleaned.did.extend(removed.map(|path| format!("removed {}", path.display()))),
            Err(error) => cleaned.trouble.push(format!("a database may be left: {error}")),
        }
    }
    for holder in folder.state().iter().chain([folder]) {
        match remove_copy(holder) {
            Ok(removed) => {
                cleaned.did.extend(removed.iter().map(|path| format!("removed {}", path.display())))
            }
            Err(error) => cleaned.trouble.push(format!("parts of a copied cluster may be left: {error}")),
        }
    }
    let mut ended = false;
    if let Ok(run) = RunSource::open(folder) {
        run.journal(|entry| ended |= entry.event == vaultquake_model::Event::Ended);
    }
    if !ended && is_plain(&nodes) {
        match fs::remove_dir_all(&nodes) {
            Ok(()) => cleaned.did.push(format!("removed {}", nodes.display())),
            Err(error) => cleaned.trouble.push(format!("cannot remove {}: {error}", nodes.display())),
        }
    }
    // `conform` has one folder for each server that it compares.
    for server in find_run_folders(folder.root()) {
        clean_made(&server, &mut cleaned).await;
        clean_secrets(&server, &mut cleaned);
    }
    clean_secrets(folder, &mut cleaned);
    Ok(cleaned)
}

fn clean_secrets(folder: &RunFolder, cleaned: &mut Cleaned) {
    if !is_plain(&folder.private()) {
        return;
    }
    match remove_secrets(folder) {
        Ok(RemovedSecrets { removed, moved }) => {
            if !removed.is_empty() {
                cleaned
                    .did
                    .push(format!("removed working files that can contain secrets: {}", names(&removed)));
            }
            if !moved.is_empty() {
                note_moved(folder, &moved, cleaned);
            }
        }
        Err(error) => cleaned.trouble.push(format!("secrets may be left: {error}")),
    }
}

fn note_moved(folder: &RunFolder, files: &[PathBuf], cleaned: &mut Cleaned) {
    let Some(state) = folder.state() else { return };
    cleaned.did.push(format!(
        "moved files that can contain secrets to {}: {}",
        state.private().display(),
        names(files)
    ));
}

/// Names the files and folders directly in the private folder to which these paths belong.
fn names(files: &[PathBuf]) -> String {
    let first: BTreeSet<_> = files.iter().filter_map(|file| file.iter().next()).collect();
    first.iter().map(|name| format!("{PRIVATE_DIR}/{}", name.display())).collect::<Vec<_>>().join(", ")
}

/// Cleans every run folder below `out`, also those of suites and assessments. Returns those that had
/// something to report.
pub async fn clean_out(out: &Path, say: &mut (dyn FnMut(&str) + Send)) -> Vec<Cleaned> {
    let mut all = Vec::new();
    let mut unseen = vec![(RunFolder::at(out), 0)];
    while let Some((folder, depth)) = unseen.pop() {
        let mut cleaned = Cleaned { folder: Some(folder.root().to_owned()), ..Cleaned::default() };
        if is_run(&folder) {
            match clean_run(&folder, say).await {
                Ok(done) => cleaned = done,
                Err(error) => cleaned.trouble.push(error.to_string()),
            }
        } else if depth < DEPTH_MAX {
            if folder.root().join("assessment.json").is_file() && is_plain(&folder.private().join(PATCH)) {
                match move_to_state(&folder, PATCH.as_ref()) {
                    Ok(()) => note_moved(&folder, &[PATCH.into()], &mut cleaned),
                    Err(error) => cleaned.trouble.push(error.into()),
                }
            }
            let entries = fs::read_dir(folder.root()).into_iter().flatten().flatten();
            let below = entries.filter(|entry| entry.file_type().is_ok_and(|kind| kind.is_dir()));
            unseen.extend(below.map(|entry| (RunFolder::at(entry.path()), depth + 1)));
        }
        if cleaned.alive || !cleaned.did.is_empty() || !cleaned.trouble.is_empty() {
            all.push(cleaned);
        }
    }
    all.sort_by(|one, other| one.folder.cmp(&other.folder));
    all
}

#[cfg(test)]
mod tests {
    use super::*;
    use vaultquake_model::testing::kill_run;

    fn run_folder(out: &Path, name: &str) -> RunFolder {
        let folder = RunFolder::create(out, jiff::Timestamp::UNIX_EPOCH, name, 1).unwrap();
        fs::create_dir_all(folder.private().join("nodes/n1/data")).unwrap();
        folder
    }

    #[tokio::test]
    async fn the_nodes_and_the_keys_of_a_dead_run_are_removed() {
        let out = tempfile::tempdir().unwrap();
        let folder = run_folder(out.path(), "dead");
        drop(FileLock::try_acquire(&folder.lock()).unwrap().unwrap());
        fs::write(folder.private().join("secrets.json"), "{}").unwrap();
        let cleaned = clean_out(out.path(), &mut |_| {}).await;
        assert_eq!(cleaned.len(), 1);
        assert!(cleaned[0].did[0].contains("nodes") && cleaned[0].trouble.is_empty(), "{cleaned:?}");
        assert!(!folder.private().join("nodes").exists() && !folder.private().join("secrets.json").exists());
        assert!(clean_out(out.path(), &mut |_| {}).await.is_empty());
    }

    #[tokio::test]
    async fn the_finished_runs_of_earlier_releases_lose_their_secrets_and_keep_their_evidence() {
        let out = tempfile::tempdir().unwrap();
        let folder = run_folder(&out.path().join("nightly/runs"), "old");
        fs::write(folder.journal(), "{\"t_ms\":1,\"event\":\"ended\"}\n").unwrap();
        folder.write_whole("run.json", &serde_json::to_vec(&kill_run().build().info).unwrap()).unwrap();
        let kept = ["lock", "intents.jsonl", "nodes/n1/data/vault.db", "nodes/n1/audit/audit.log"];
        let removed = ["secrets.json", "attach.json", "nodes/tls/n1/n1.key", "clients/shop/secret-id"];
        let moved = ["before-the-upgrade.snap", "clients/shop/log", "hooks/n1-kill-1.log", "schedule.yaml"];
        let raw_audit = "nodes/n2/audit/audit.log";
        for file in [kept, removed, moved].concat().into_iter().chain([raw_audit]) {
            let path = folder.private().join(file);
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(path, if kept.contains(&file) { "" } else { "s.madeUpMadeUpMadeUpMadeUp \n" }).unwrap();
        }
        let cleaned = clean_out(out.path(), &mut |_| {}).await;
        assert!(
            cleaned[0].did[0].contains("revoke that token") && cleaned[0].trouble.is_empty(),
            "{cleaned:?}"
        );
        let state = folder.state().unwrap();
        let places = |file| [&folder, &state].map(|holder| holder.private().join(file).exists());
        assert_eq!(kept.map(places), [[true, false]; 4]);
        assert_eq!(removed.map(places), [[false, false]; 4]);
        assert_eq!(moved.map(places), [[false, true]; 4]);
        assert_eq!(places(raw_audit), [false, true]);
        assert!(clean_out(out.path(), &mut |_| {}).await.is_empty());
        folder.remove().unwrap();
    }

    #[tokio::test]
    async fn the_private_folder_of_another_program_is_untouched() {
        let out = tempfile::tempdir().unwrap();
        let foreign = RunFolder::make(out.path().join("ssl")).unwrap();
        let files = ["lock", "server.key"].map(|name| foreign.write_secret(name, b"theirs").unwrap());
        foreign.write_whole("assessment.json", b"{}").unwrap();
        assert!(clean_out(out.path(), &mut |_| {}).await.is_empty());
        assert!(files.iter().all(|file| file.exists()));
    }

    #[tokio::test]
    async fn a_run_that_is_being_judged_is_untouched() {
        let out = tempfile::tempdir().unwrap();
        let folder = run_folder(out.path(), "judged");
        drop(FileLock::try_acquire(&folder.lock()).unwrap().unwrap());
        let _in_use = folder.mark_in_use();
        assert!(clean_run(&folder, &mut |_| {}).await.unwrap().alive);
    }

    #[tokio::test]
    async fn a_living_run_is_untouched() {
        let out = tempfile::tempdir().unwrap();
        let folder = run_folder(out.path(), "alive");
        let _lock = FileLock::try_acquire(&folder.lock()).unwrap().unwrap();
        assert!(clean_run(&folder, &mut |_| {}).await.unwrap().alive);
        assert!(folder.private().join("nodes/n1/data").exists());
    }

    #[tokio::test]
    async fn a_folder_without_our_lock_file_is_not_a_run() {
        let out = tempfile::tempdir().unwrap();
        let folder = run_folder(out.path(), "foreign");
        assert!(matches!(clean_run(&folder, &mut |_| {}).await, Err(CleanError::NotARun(_))));
        assert!(folder.private().join("nodes/n1/data").exists() && !folder.lock().exists());
    }
}
