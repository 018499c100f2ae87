//! Finds the scenario, folder or suite that a user names: first on disk, then among the included files.

use crate::builtin::{self, BLUEPRINTS, path_of, shipped_files, shipped_name, shipped_text};
use crate::diagnostic::{Diagnostic, FileErrors};
use crate::source_file::nearest_name_help;
use crate::suggest::{choice, nearest};
use std::collections::BTreeSet;
use std::fs;
use std::io::ErrorKind;
use std::path::{Component, Path, PathBuf};

/// Folder of the files in a checkout. Names may begin with it.
const FOLDER: &str = "scenarios";

/// Converts each word of a command line into a path that this crate can read.
///
/// # Errors
/// No file has the name, or several files have it.
pub fn find_named(names: &[PathBuf]) -> Result<Vec<PathBuf>, FileErrors> {
    let mut found = Vec::new();
    let mut diagnostics = Vec::new();
    for word in names {
        match look_for(Path::new(""), word) {
            Ok(path) => found.push(path),
            Err(diagnostic) => diagnostics.push(diagnostic),
        }
    }
    if diagnostics.is_empty() { Ok(found) } else { Err(FileErrors { diagnostics }) }
}

/// Like [`find_named`], for a word in a file that is in `folder`.
pub(super) fn look_for(folder: &Path, word: &Path) -> Result<PathBuf, Diagnostic> {
    let path = folder.join(word);
    if is_there(&path) {
        return Ok(path);
    }
    // A copy on disk takes precedence over the included scenario.
    for ending in ["yaml", "yml"] {
        let mut whole = path.clone().into_os_string();
        whole.push(format!(".{ending}"));
        let whole = PathBuf::from(whole);
        if whole.is_file() || shipped_text(&whole).is_some() {
            return Ok(whole);
        }
    }
    match meant(word, shipped_files().map(|(name, _)| name)) {
        NameMatch::One(name) => Ok(path_of(&name)),
        NameMatch::Several(names) => Err(several(word, &names)),
        NameMatch::Nothing { near } => {
            // If the folder exists, the user means a file in it.
            let in_a_folder = path.parent().is_some_and(|folder| folder.is_dir());
            let help = match near {
                _ if in_a_folder || !may_ship(word) => nearest_name_help(&path),
                Some(near) => {
                    format!("did you mean `{near}`? `vaultquake scenarios` lists the built-in scenarios")
                }
                None => {
                    let on_disk = nearest_name_help(&path);
                    format!("`vaultquake scenarios` lists the built-in scenarios; on disk, {on_disk}")
                }
            };
            Err(Diagnostic::of_file(path, "there is no such file or folder", help))
        }
    }
}

/// The included file of this name, ignoring files on disk.
pub(super) fn look_for_shipped(word: &Path) -> Result<PathBuf, Diagnostic> {
    match meant(word, shipped_files().map(|(name, _)| name)) {
        NameMatch::One(name) => Ok(path_of(&name)),
        NameMatch::Several(names) => Err(several(word, &names)),
        NameMatch::Nothing { near } => {
            let near = near.map(|near| format!("did you mean `{near}`? ")).unwrap_or_default();
            let help = format!("{near}`vaultquake scenarios` lists the built-in scenarios");
            Err(Diagnostic::of_file(word, "there is no built-in scenario of this name", help))
        }
    }
}

/// The shortest name that leads to this path from the current folder.
pub fn as_typed(path: &Path) -> PathBuf {
    let Some(name) = shipped_name(path) else { return path.to_owned() };
    let short = PathBuf::from(bare(&name));
    let long = Path::new(FOLDER).join(&name);
    // Another file on disk may have the same name.
    let means_it = |word: &PathBuf| look_for(Path::new(""), word).is_ok_and(|found| found == path);
    [short, long].into_iter().find(means_it).unwrap_or_else(|| path.to_owned())
}

fn several(word: &Path, names: &[String]) -> Diagnostic {
    let help = format!("use one of these: {}", choice(names.iter().map(String::as_str), None));
    Diagnostic::of_file(word, "several built-in scenarios have this name", help)
}

/// `./x`, `../x` and `/x` are always paths on disk.
fn may_ship(word: &Path) -> bool {
    word.components().all(|component| matches!(component, Component::Normal(_)))
}

/// Also true for unreadable files. The error appears when the file is read.
fn is_there(path: &Path) -> bool {
    shipped_text(path).is_some() || !builtin::below(path).is_empty() || {
        let error = fs::metadata(path).err();
        !error.is_some_and(|error| matches!(error.kind(), ErrorKind::NotFound | ErrorKind::NotADirectory))
    }
}

#[derive(Debug, PartialEq, Eq)]
enum NameMatch {
    /// Path in `scenarios/`.
    One(String),
    /// Paths without endings.
    Several(Vec<String>),
    Nothing {
        near: Option<String>,
    },
}

/// Searches the files of `scenarios/` for `word`. The folder and the ending are optional. For scenarios and
/// suites the name alone is enough.
fn meant<'a>(word: &Path, files: impl Iterator<Item = &'a str> + Clone) -> NameMatch {
    let nothing = NameMatch::Nothing { near: None };
    if !may_ship(word) || word.as_os_str().is_empty() {
        return nothing;
    }
    let Some(wanted) = word.strip_prefix(FOLDER).unwrap_or(word).to_str() else { return nothing };
    let wanted = bare(wanted.trim_end_matches('/'));
    let mut folders = BTreeSet::from([""]);
    folders.extend(files.clone().filter_map(|name| Some(name.rsplit_once('/')?.0)));
    if folders.contains(wanted) {
        return NameMatch::One(wanted.to_owned());
    }
    if let Some(name) = files.clone().find(|name| bare(name) == wanted) {
        return NameMatch::One(name.to_owned());
    }
    let mut alike: Vec<&str> = files.clone().filter(|name| last(name) == wanted).collect();
    // If a scenario and a blueprint have the same name, the scenario is meant, because it can be run.
    if alike.iter().any(|name| !name.starts_with(BLUEPRINTS)) {
        alike.retain(|name| !name.starts_with(BLUEPRINTS));
    }
    match alike.as_slice() {
        [] => {
            let whole = files.clone().filter(|name| name.ends_with(".yaml")).map(bare);
            let known = whole.clone().chain(whole.map(last)).chain(folders);
            NameMatch::Nothing { near: nearest(wanted, known).map(str::to_owned) }
        }
        [name] => NameMatch::One((*name).to_owned()),
        several => NameMatch::Several(several.iter().map(|name| bare(name).to_owned()).collect()),
    }
}

fn bare(name: &str) -> &str {
    name.strip_suffix(".yaml").or_else(|| name.strip_suffix(".yml")).unwrap_or(name)
}

/// The name without folders and ending.
fn last(name: &str) -> &str {
    bare(name.rsplit('/').next().unwrap_or(name))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{find_known_findings, find_scenarios, is_suite, load_scenario, load_suite};

    const FILES: [&str; 6] = [
        "blueprints/config.yaml",
        "failover/leader-kill.yaml",
        "keys/config.yaml",
        "nightly.yaml",
        "seals/restart.yaml",
        "soak/restart.yaml",
    ];

    fn matching(word: &str) -> NameMatch {
        meant(Path::new(word), FILES.into_iter())
    }

    #[test]
    fn a_scenario_is_found_by_its_name_or_its_path_in_a_checkout() {
        let kill = NameMatch::One("failover/leader-kill.yaml".into());
        for word in ["leader-kill", "failover/leader-kill", "scenarios/failover/leader-kill.yaml"] {
            assert_eq!(matching(word), kill, "{word}");
        }
        assert_eq!(matching("failover/"), NameMatch::One("failover".into()));
        assert_eq!(matching("scenarios"), NameMatch::One(String::new()));
        assert_eq!(matching("nightly"), NameMatch::One("nightly.yaml".into()));
        // The scenario is meant, not the blueprint of the same name.
        assert_eq!(matching("config"), NameMatch::One("keys/config.yaml".into()));
    }

    #[test]
    fn an_ambiguous_name_is_refused_and_a_misspelt_one_gets_a_suggestion() {
        assert_eq!(
            matching("restart"),
            NameMatch::Several(vec!["seals/restart".into(), "soak/restart".into()])
        );
        for (word, near) in [
            ("leader-kil", Some("leader-kill")),
            ("failover/leader_kill.yaml", Some("failover/leader-kill")),
            ("scenarios/failovr", Some("failover")),
            ("zookeeper", None),
            ("./leader-kil", None),
            ("/failover", None),
            ("", None),
        ] {
            assert_eq!(matching(word), NameMatch::Nothing { near: near.map(str::to_owned) }, "{word}");
        }
    }

    #[test]
    fn files_on_disk_take_precedence_even_without_their_ending() {
        let folder = tempfile::tempdir().unwrap();
        let copy = folder.path().join("leader-kill.yaml");
        let look = |word: &str| look_for(folder.path(), Path::new(word)).unwrap();
        assert_eq!(look("leader-kill"), path_of("failover/leader-kill.yaml"));
        fs::write(&copy, "").unwrap();
        assert_eq!(look("leader-kill"), copy);
        assert_eq!(look("failover/leader-kill"), path_of("failover/leader-kill.yaml"));
        fs::create_dir(folder.path().join("failover")).unwrap();
        assert_eq!(look("failover"), folder.path().join("failover"));
    }

    #[test]
    fn every_included_file_is_valid_and_found_by_its_name() {
        let all = find_scenarios(&[path_of("")]).unwrap();
        assert!(all.len() > 80, "only {}", all.len());
        for path in &all {
            load_scenario(path).unwrap_or_else(|errors| panic!("{errors}"));
            let typed = as_typed(path);
            assert_eq!(find_named(std::slice::from_ref(&typed)).unwrap(), std::slice::from_ref(path));
            assert!(!typed.starts_with("vaultquake:"), "{typed:?}");
            assert_eq!(find_known_findings(path), Some(path_of("known-findings.yaml")));
        }
        let nightly = path_of("nightly.yaml");
        assert!(is_suite(&nightly));
        let suite = load_suite(&nightly).unwrap_or_else(|errors| panic!("{errors}"));
        let inside = |path: &PathBuf| shipped_name(path).is_some();
        assert!(suite.groups.iter().flat_map(|group| &group.scenarios).all(inside));
    }
}
