//! Writes the included files to disk for scenarios that need them there: programs run in the scenario's
//! folder, and the blueprint file is kept with the run.

use crate::writable_folders::add_cache_hint;
use std::fs::{self, Permissions};
use std::hash::{DefaultHasher, Hash, Hasher};
use std::io::{self, Write};
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use vaultquake_cluster::server::cache_folder;
use vaultquake_model::Scenario;
use vaultquake_model::error::Result;
use vaultquake_scenario::{shipped_files, shipped_name};

/// Gives an included scenario paths on disk. Any other scenario stays as it is.
pub fn unpack(scenario: &mut Scenario) -> Result<()> {
    if needs_files(scenario) {
        unpack_below(&cache_folder()?, scenario)?;
    }
    Ok(())
}

fn needs_files(scenario: &mut Scenario) -> bool {
    let ships = |path: &Path| shipped_name(path).is_some();
    let has_a_file = scenario.blueprint_file.as_deref().is_some_and(ships);
    has_a_file || scenario.programs_mut().any(|program| ships(Path::new(&program.folder)))
}

fn unpack_below(cache: &Path, scenario: &mut Scenario) -> Result<()> {
    // Other versions of this program have other files and may run at the same time.
    let mut hasher = DefaultHasher::new();
    shipped_files().for_each(|file| file.hash(&mut hasher));
    let root = cache.join("shipped").join(format!("{:016x}", hasher.finish()));
    write_below(&root)
        .map_err(|error| add_cache_hint(format!("cannot write in {}: {error}", root.display())))?;
    let on_disk = |path: &Path| shipped_name(path).map(|name| root.join(name));
    if let Some(path) = scenario.blueprint_file.as_deref().and_then(on_disk) {
        scenario.blueprint_file = Some(path);
    }
    for program in scenario.programs_mut() {
        if let Some(folder) = on_disk(Path::new(&program.folder)) {
            program.folder = folder.to_string_lossy().into_owned();
        }
    }
    Ok(())
}

/// Leaves a file as it is if it is unchanged.
fn write_below(root: &Path) -> io::Result<()> {
    for (name, text) in shipped_files() {
        let path = root.join(name);
        if fs::read(&path).is_ok_and(|there| there == text.as_bytes()) {
            continue;
        }
        let folder = path.parent().unwrap_or(root);
        fs::create_dir_all(folder)?;
        // Written atomically, because another run may be reading the file.
        let mut file = tempfile::NamedTempFile::new_in(folder)?;
        file.write_all(text.as_bytes())?;
        file.as_file().set_permissions(Permissions::from_mode(mode_of(text)))?;
        file.persist(&path)?;
    }
    Ok(())
}

/// A script must be executable.
pub fn mode_of(text: &str) -> u32 {
    if text.starts_with("#!") { 0o755 } else { 0o644 }
}

#[cfg(test)]
mod tests {
    use super::*;
    use vaultquake_scenario::{find_named, load_scenario};

    #[test]
    fn programs_run_in_a_folder_on_disk_and_changed_files_are_restored() {
        let cache = tempfile::tempdir().unwrap();
        let ships = load_scenario(&find_named(&["hvac-leader-kill".into()]).unwrap()[0]).unwrap();
        let unpacked = || {
            let mut scenario = ships.clone();
            assert!(needs_files(&mut scenario));
            unpack_below(cache.path(), &mut scenario).unwrap();
            assert!(!needs_files(&mut scenario));
            Path::new(&scenario.programs_mut().next().unwrap().folder).join("hvac_client.py")
        };
        let client = unpacked();
        let text = fs::read(&client).unwrap();
        fs::write(&client, "exit()").unwrap();
        assert_eq!((unpacked(), fs::read(&client).unwrap()), (client, text));
    }

    #[test]
    fn a_scenario_on_disk_and_one_without_programs_need_nothing() {
        for word in ["leader-kill", "../../scenarios/clients/hvac-leader-kill.yaml"] {
            let path = find_named(&[word.into()]).unwrap().remove(0);
            assert!(!needs_files(&mut load_scenario(&path).unwrap()), "{word}");
        }
    }
}
