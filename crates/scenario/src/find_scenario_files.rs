//! Finds the scenario files for the paths on a command line. Does not check the files.

use crate::builtin::{self, shipped_text};
use crate::diagnostic::{Diagnostic, FileErrors};
use crate::source_file::{Source, nearest_name_help};
use crate::{known_findings, yaml};
use std::fs;
use std::path::{Path, PathBuf};

/// Files next to scenarios that list known behaviour of servers.
const NO_SCENARIOS: [&str; 2] = [known_findings::FILE_NAME, "known-divergences.yaml"];

/// Returns files as named, and folders with everything below them, except blueprints, suites, rules, known
/// findings and hidden files. The result is sorted and has no duplicates.
///
/// # Errors
/// A path does not exist or cannot be read, or a folder contains no scenario.
pub fn find_scenarios(paths: &[PathBuf]) -> Result<Vec<PathBuf>, FileErrors> {
    find_all(paths, is_scenario)
}

/// Like [`find_scenarios`], with the YAML files of every kind in folders on disk.
///
/// # Errors
/// A path does not exist or cannot be read, or a folder contains no YAML file.
pub fn find_files(paths: &[PathBuf]) -> Result<Vec<PathBuf>, FileErrors> {
    find_all(paths, is_yaml)
}

type Wanted = fn(&Path) -> bool;

fn find_all(paths: &[PathBuf], wanted: Wanted) -> Result<Vec<PathBuf>, FileErrors> {
    let mut found = Vec::new();
    let diagnostics: Vec<_> = paths.iter().filter_map(|path| find(path, wanted, &mut found).err()).collect();
    if !diagnostics.is_empty() {
        return Err(FileErrors { diagnostics });
    }
    found.sort();
    found.dedup();
    Ok(found)
}

/// Every included scenario.
pub fn shipped_scenarios() -> Vec<PathBuf> {
    builtin::below(&builtin::path_of("")).into_iter().filter(|path| is_scenario(path)).collect()
}

fn find(path: &Path, wanted: Wanted, found: &mut Vec<PathBuf>) -> Result<(), Diagnostic> {
    let before = found.len();
    if shipped_text(path).is_some() {
        found.push(path.to_path_buf());
        return Ok(());
    }
    let shipped = builtin::below(path);
    if !shipped.is_empty() {
        found.extend(shipped.into_iter().filter(|path| is_scenario(path)));
        return not_nothing(path, found.len() - before);
    }
    let metadata = fs::metadata(path).map_err(|error| match error.kind() {
        std::io::ErrorKind::NotFound => {
            Diagnostic::of_file(path, "there is no such file or folder", nearest_name_help(path))
        }
        _ => unreadable(path, &error),
    })?;
    if !metadata.is_dir() {
        found.push(path.to_path_buf());
        return Ok(());
    }
    walk(path, wanted, found)?;
    not_nothing(path, found.len() - before)
}

fn not_nothing(folder: &Path, count: usize) -> Result<(), Diagnostic> {
    if count == 0 {
        let help = "scenarios are files that end in .yaml";
        return Err(Diagnostic::of_file(folder, "there is no scenario in this folder", help));
    }
    Ok(())
}

fn walk(folder: &Path, wanted: Wanted, found: &mut Vec<PathBuf>) -> Result<(), Diagnostic> {
    let entries = fs::read_dir(folder).map_err(|error| unreadable(folder, &error))?;
    for entry in entries {
        let entry = entry.map_err(|error| unreadable(folder, &error))?;
        let path = entry.path();
        let name = entry.file_name().to_string_lossy().into_owned();
        // Symbolic links to folders are not followed, because they may lead back up.
        let kind = entry.file_type().map_err(|error| unreadable(&path, &error))?;
        if name.starts_with('.') {
            continue;
        } else if kind.is_dir() {
            walk(&path, wanted, found)?;
        } else if path.is_file() && wanted(&path) {
            found.push(path);
        }
    }
    Ok(())
}

fn is_yaml(path: &Path) -> bool {
    path.extension().is_some_and(|ending| ending == "yaml" || ending == "yml")
}

/// A broken file counts as a scenario, so that its errors are reported instead of being ignored.
fn is_scenario(path: &Path) -> bool {
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    if !is_yaml(path) || NO_SCENARIOS.contains(&&*name) {
        return false;
    }
    let Ok(source) = Source::read(path) else { return true };
    let kind = yaml::declared_kind(&source);
    !kind.is_some_and(|kind| matches!(kind.value.as_str(), "blueprint" | "suite" | "deployment"))
        && !yaml::has_rules(&source)
}

fn unreadable(path: &Path, error: &std::io::Error) -> Diagnostic {
    Diagnostic::of_file(path, "it cannot be read", error.to_string())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn folders_return_only_their_scenarios_in_order() {
        let root = tempfile::tempdir().unwrap();
        let write = |name: &str, text: &str| {
            let path = root.path().join(name);
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(&path, text).unwrap();
            path
        };
        let second = write("b/two.yaml", "name: two\n");
        let first = write("a/one.yml", "kind: scenario\nname: one\n");
        let broken = write("c/broken.yaml", "name: [\n");
        write("a/plan.yaml", "kind: blueprint\nname: plan\n");
        write("a/all.yaml", "kind: suite\n");
        write("known-findings.yaml", "findings: []\n");
        write("known-divergences.yaml", "divergences: []\n");
        write("a/rules.yml", "groups: [{ name: g, rules: [] }]\n");
        write("notes.txt", "name: no\n");
        write(".git/hidden.yaml", "name: hidden\n");
        let found = find_scenarios(&[root.path().to_path_buf(), second.clone()]).unwrap();
        assert_eq!(found, [first, second, broken]);
    }

    #[test]
    fn a_missing_path_gets_a_suggestion() {
        let root = tempfile::tempdir().unwrap();
        fs::write(root.path().join("leader-kill.yaml"), "name: x\n").unwrap();
        let errors = find_scenarios(&[root.path().join("leader-kil.yaml")]).unwrap_err().to_string();
        assert!(errors.contains("there is no such file or folder"), "{errors}");
        assert!(errors.contains("leader-kill.yaml`?"), "{errors}");
    }

    #[test]
    fn a_folder_without_a_scenario_is_an_error() {
        let root = tempfile::tempdir().unwrap();
        let errors = find_scenarios(&[root.path().to_path_buf()]).unwrap_err().to_string();
        assert!(errors.contains("there is no scenario in this folder"), "{errors}");
    }
}
