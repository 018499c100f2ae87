//! Prepares copies of included files for editing, with the files that they need. Writes nothing.

use crate::blueprint_file::built_in_path;
use crate::builtin::shipped_text;
use crate::diagnostic::{Diagnostic, FileErrors};
use crate::known_findings::{find_known_findings, load_known_findings};
use crate::lookup_by_name::look_for_shipped;
use crate::resolve::load_scenario;
use crate::source_file::Source;
use crate::yaml::{self, Text};
use std::path::{Path, PathBuf};
use vaultquake_model::Scenario;

/// The files to write into one folder.
#[derive(Debug)]
pub struct Copied {
    /// Names and texts. The requested file comes first.
    pub files: Vec<(String, String)>,
    /// The scenario shows a known finding. It fails if the list of known findings is not copied too.
    pub shows_known_findings: bool,
}

/// The included file of this name. A scenario comes with the programs that it runs. With `with_blueprint` it
/// also comes with its blueprint, and refers to it by path.
///
/// # Errors
/// No included file has this name, several scenarios have it, or a blueprint was requested for a file that is
/// not a scenario.
pub fn copy_to_edit(word: &Path, with_blueprint: bool) -> Result<Copied, FileErrors> {
    let path = look_for_shipped(word)?;
    let Some(text) = shipped_text(&path) else {
        let help = format!("name one file of it; `vaultquake scenarios {}/` lists them", word.display());
        return Err(Diagnostic::of_file(word, "this is a folder", help).into());
    };
    let scenario = match load_scenario(&path) {
        Ok(scenario) => scenario,
        Err(errors) if with_blueprint => return Err(errors),
        Err(_) => return Ok(Copied { files: vec![file(&path, text)], shows_known_findings: false }),
    };
    let mut files = vec![file(&path, text)];
    for program in programs(&scenario, &path) {
        let text = shipped_text(&program).unwrap_or_default();
        files.push(file(&program, text));
    }
    if with_blueprint || scenario.blueprint_file.is_some() {
        let built_in = || built_in_path(&scenario.blueprint.name);
        let blueprint = scenario.blueprint_file.clone().unwrap_or_else(built_in);
        let (name, text) = file(&blueprint, shipped_text(&blueprint).unwrap_or_default());
        files[0].1 = with_blueprint_at(&path, &files[0].1, &format!("./{name}"))?;
        files.push((name, text));
    }
    Ok(Copied { files, shows_known_findings: shows_known_findings(&scenario, &path)? })
}

/// The included scenario of this name for a blueprint of the user's. `blueprint` is its path as the copy
/// names it.
///
/// # Errors
/// No included scenario has this name.
pub fn copy_for_blueprint(word: &Path, blueprint: &str) -> Result<Copied, FileErrors> {
    let path = look_for_shipped(word)?;
    let mut copied = copy_to_edit(word, true)?;
    // The included blueprint comes last.
    copied.files.pop();
    let quoted = serde_json::Value::from(blueprint).to_string();
    copied.files[0].1 = with_blueprint_at(&path, shipped_text(&path).unwrap_or_default(), &quoted)?;
    Ok(copied)
}

fn file(path: &Path, text: &str) -> (String, String) {
    (path.file_name().unwrap_or_default().to_string_lossy().into_owned(), text.to_owned())
}

/// The words of its commands that are files next to the scenario, each once.
fn programs(scenario: &Scenario, path: &Path) -> Vec<PathBuf> {
    let of_actions = scenario.actions.iter().filter_map(|action| action.program());
    let programs = scenario.load.iter().filter_map(|load| load.program.as_ref()).chain(of_actions);
    let programs = programs.chain(scenario.deployment.client_path.programs());
    let commands = programs.flat_map(|program| {
        program.command.iter().chain(program.requires.iter().flat_map(|requires| &requires.command))
    });
    let mut found: Vec<PathBuf> = commands
        .map(|word| path.with_file_name(word))
        .filter(|beside| beside.parent() == path.parent() && shipped_text(beside).is_some())
        .collect();
    found.sort();
    found.dedup();
    found
}

/// The text of the scenario with another blueprint. Everything else stays the same, including comments.
fn with_blueprint_at(path: &Path, text: &str, blueprint: &str) -> Result<String, Diagnostic> {
    #[derive(serde::Deserialize)]
    struct Naming {
        blueprint: Text,
    }
    let named = yaml::parse::<Naming>(&Source::new(path, text))?.blueprint;
    let location = named.referenced;
    let lines = text.split_inclusive('\n').zip(1..).map(|(line, number)| {
        if number != location.line() {
            return line.to_owned();
        }
        let before = line.chars().zip(1..).take_while(|(_, column)| *column < location.column());
        let before: String = before.map(|(character, _)| character).collect();
        let after = line[before.len()..].replacen(&named.value, blueprint, 1);
        before + &after
    });
    Ok(lines.collect())
}

fn shows_known_findings(scenario: &Scenario, path: &Path) -> Result<bool, FileErrors> {
    let Some(findings) = find_known_findings(path) else { return Ok(false) };
    let file = format!("/{}.yaml", scenario.name);
    let findings = load_known_findings(&findings)?;
    Ok(findings.iter().any(|finding| {
        finding.scenarios.contains(&scenario.name)
            || finding.command.split_whitespace().any(|word| word.ends_with(&file))
    }))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{find_scenarios, scenario_from_text};

    #[test]
    fn a_copy_with_its_blueprint_is_the_same_scenario() {
        let folder = tempfile::tempdir().unwrap();
        for path in find_scenarios(&["vaultquake:/failover".into(), "vaultquake:/clients".into()]).unwrap() {
            let copied = copy_to_edit(Path::new(path.file_stem().unwrap()), true).unwrap();
            for (name, text) in &copied.files {
                std::fs::write(folder.path().join(name), text).unwrap();
            }
            let (name, text) = &copied.files[0];
            let copy = scenario_from_text(&folder.path().join(name), text).unwrap();
            let beside = folder.path().join(format!("./{}.yaml", copy.blueprint.name));
            assert_eq!(copy.blueprint_file.as_deref(), Some(&*beside));
            let shipped = load_scenario(&path).unwrap();
            assert_eq!((&copy.blueprint, &copy.timeline), (&shipped.blueprint, &shipped.timeline));
            assert_eq!(text.lines().count(), shipped_text(&path).unwrap().lines().count());
        }
        assert!(folder.path().join("hvac_client.py").is_file(), "the programs of a scenario are copied too");
    }

    #[test]
    fn a_copy_says_whether_it_shows_a_known_finding() {
        let of = |word: &str| copy_to_edit(Path::new(word), false).unwrap();
        assert!(of("nodes-agree").shows_known_findings && of("lease-partition").shows_known_findings);
        assert!(!of("leader-kill").shows_known_findings);
        assert_eq!(of("nightly").files.len(), 1);
    }

    #[test]
    fn other_names_are_refused() {
        let reason = |word: &str, with_blueprint| {
            copy_to_edit(Path::new(word), with_blueprint).unwrap_err().to_string()
        };
        assert!(reason("failover", false).contains("this is a folder"));
        assert!(reason("nightly", true).contains("this file is a suite"));
        assert!(reason("leader-kil", false).contains("did you mean `leader-kill`?"));
    }
}
