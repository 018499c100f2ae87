//! `vaultquake clean`.

use std::path::Path;
use vaultquake_cluster::bootstrap::SavedState;
use vaultquake_cluster::server::saved_stores_folder;
use vaultquake_core::error::CommandError;
use vaultquake_core::exit::Exit;
use vaultquake_core::frontend::{errln, outln};
use vaultquake_core::runtime::runtime;
use vaultquake_machine::cleanup::{clean_engine, clean_out, clean_run, is_run};
use vaultquake_model::record::RunFolder;
use vaultquake_run::cleanup::{CleanError, Cleaned, clean_cluster};
use vaultquake_run::watchdog;
use vaultquake_scenario::load_attach_file;

pub fn clean(folder: &Path, cluster: Option<&Path>) -> Exit {
    let runtime = match runtime() {
        Ok(runtime) => runtime,
        Err(reason) => {
            errln!("vaultquake: {reason}");
            return Exit::Trouble;
        }
    };
    let progress = &mut |text: &str| outln!("{text}");
    let cleaned: Result<Vec<Cleaned>, CleanError> = match cluster {
        Some(path) => match load_attach_file(path) {
            Ok(file) => runtime.block_on(clean_cluster(&file)).map(|cleaned| vec![cleaned]),
            Err(errors) => {
                errln!("{errors}");
                return Exit::Usage;
            }
        },
        None if !folder.is_dir() => {
            errln!("vaultquake: there is no folder {}", folder.display());
            return Exit::Usage;
        }
        None if is_run(&RunFolder::at(folder)) => {
            runtime.block_on(clean_run(&RunFolder::at(folder), progress)).map(|cleaned| vec![cleaned])
        }
        None => Ok(runtime.block_on(async {
            let mut all = clean_out(folder, progress).await;
            all.push(clean_engine().await);
            all
        })),
    };
    match cleaned {
        Ok(done) => report(&done, if cluster.is_some() { "the cluster" } else { "the container engine" }),
        Err(error @ (CleanError::NotARun(_) | CleanError::Refused(_))) => {
            errln!("vaultquake: {error}");
            Exit::Usage
        }
        Err(error) => {
            errln!("vaultquake: {error}");
            Exit::Trouble
        }
    }
}

/// The watchdog of the whole program, which also removes containers.
pub fn after_a_kill(run: &Path) -> Exit {
    if watchdog::wait_for_death(&RunFolder::at(run)) { clean(run, None) } else { Exit::Pass }
}

pub fn clean_stores() -> Exit {
    let root = match saved_stores_folder() {
        Ok(root) => root,
        Err(error) => return CommandError::from(error).report(),
    };
    let mut cleaned = Cleaned::default();
    for saved in SavedState::all(&root) {
        match std::fs::remove_dir_all(saved.folder()) {
            Ok(()) => cleaned.did.push(format!("removed {}", saved.folder().display())),
            Err(error) => {
                cleaned.trouble.push(format!("cannot remove {}: {error}", saved.folder().display()))
            }
        }
    }
    report(&[cleaned], "the cache")
}

/// `elsewhere` names the place of things that have no run folder.
fn report(cleaned: &[Cleaned], elsewhere: &str) -> Exit {
    if cleaned.iter().all(|one| one.did.is_empty() && one.trouble.is_empty() && !one.alive) {
        outln!("nothing was left to clean");
    }
    for one in cleaned {
        let location =
            one.folder.as_ref().map_or(elsewhere.to_owned(), |folder| folder.display().to_string());
        if one.alive {
            outln!("{location}: still active, not touched");
        }
        one.did.iter().for_each(|text| outln!("{location}: {text}"));
        one.trouble.iter().for_each(|text| errln!("{location}: {text}"));
    }
    if cleaned.iter().all(|one| one.trouble.is_empty()) { Exit::Pass } else { Exit::Trouble }
}
