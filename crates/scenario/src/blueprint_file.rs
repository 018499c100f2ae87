//! Finds and reads blueprint files and built-in blueprints. `validate::blueprint` checks them.

use crate::builtin::{BLUEPRINTS, path_of, shipped_files, shipped_text};
use crate::detect_server_config;
use crate::diagnostic::{Diagnostic, FileErrors};
use crate::error_collector::ErrorCollector;
use crate::misleading_characters::name_in_errors;
use crate::raw::blueprint::RawBlueprint;
use crate::source_file::Source;
use crate::suggest::{list, nearest};
use crate::validate::blueprint;
use crate::yaml::{self, Text, shorten};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Mutex;
use vaultquake_input::at_home;
use vaultquake_model::{Blueprint, RuleExtras};

/// The names of the built-in blueprints.
pub fn built_in_blueprints() -> Vec<&'static str> {
    let in_their_folder = |(path, _): (&'static str, _)| path.strip_circumfix(BLUEPRINTS, ".yaml");
    shipped_files().filter_map(in_their_folder).collect()
}

/// A built-in blueprint by its name, or a file by its path if `name` contains a slash.
///
/// # Errors
/// The name is unknown, or the file has errors.
pub fn find_blueprint(name: &str) -> Result<Blueprint, FileErrors> {
    if name.contains('/') {
        let path = at_home(name.into()).map_err(|error| Diagnostic::of_file(name, error.to_string(), ""))?;
        return resolve(&Source::read(&path)?);
    }
    let unknown =
        || Diagnostic::of_file(name, "there is no built-in blueprint of this name", built_in_help(name));
    Ok(built_in(name).ok_or_else(unknown)??.0)
}

/// Like [`find_blueprint`], for the name in a scenario. Paths are relative to the scenario file.
pub(super) fn find_blueprint_at(
    checker: &ErrorCollector,
    text: &Text,
) -> Result<(Blueprint, RuleExtras), FileErrors> {
    let name = text.value.as_str();
    if !name.contains('/') {
        return built_in(name).unwrap_or_else(|| {
            let message = format!("unknown blueprint `{}`", shorten(name));
            Err(checker.source.at(text.referenced, message, built_in_help(name)).into())
        });
    }
    let folder = checker.source.folder();
    let source = Source::read(&folder.join(name)).map_err(|error| {
        let message = format!("the blueprint `{}`: {}", shorten(name), error.message);
        let help = error.help.replace(&format!("{}/", folder.display()), "");
        checker.source.at(text.referenced, message, help)
    })?;
    name_in_errors(&source, parse_and_check)
}

/// Reads a blueprint file.
///
/// # Errors
/// All errors in the file.
pub fn load_blueprint(path: &Path) -> Result<Blueprint, FileErrors> {
    resolve(&Source::read(path)?)
}

/// Reads a blueprint from text; `path` is named in errors.
pub fn blueprint_from_text(path: &Path, text: &str) -> Result<Blueprint, FileErrors> {
    resolve(&Source::from_bytes(path, text.as_bytes().to_vec())?)
}

fn built_in_help(name: &str) -> String {
    let built_in = list(built_in_blueprints());
    let near = nearest(name, built_in_blueprints()).map(|near| format!("did you mean `{near}`? "));
    let help =
        format!("built-in blueprints: {built_in}; the path of a file needs a slash, such as `./mine.yaml`");
    near.unwrap_or_default() + &help
}

/// Each is parsed once, because a suite names it for each of its scenarios.
fn built_in(name: &str) -> Option<Result<(Blueprint, RuleExtras), FileErrors>> {
    static PARSED: Mutex<BTreeMap<String, (Blueprint, RuleExtras)>> = Mutex::new(BTreeMap::new());
    let mut parsed = PARSED.lock().unwrap();
    if let Some(found) = parsed.get(name) {
        return Some(Ok(found.clone()));
    }
    let path = built_in_path(name);
    let source = shipped_text(&path).map(|text| Source::new(path, text))?;
    let found = name_in_errors(&source, parse_and_check);
    if let Ok(found) = &found {
        parsed.insert(name.to_owned(), found.clone());
    }
    Some(found)
}

/// The path that a built-in blueprint of this name has.
pub(super) fn built_in_path(name: &str) -> PathBuf {
    path_of(&format!("{BLUEPRINTS}{name}.yaml"))
}

fn resolve(source: &Source) -> Result<Blueprint, FileErrors> {
    name_in_errors(source, parse_and_check).map(|(blueprint, _)| blueprint)
}

fn parse_and_check(source: &Source) -> Result<(Blueprint, RuleExtras), FileErrors> {
    detect_server_config::refuse(source, "blueprint", "blueprints/alphapulse")?;
    if let Some(kind) = yaml::declared_kind(source)
        && kind.value != "blueprint"
    {
        let message = format!("this file is of kind `{}`, not a blueprint", shorten(&kind.value));
        return Err(source.at(kind.referenced, message, "write `kind: blueprint`".into()).into());
    }
    let raw: RawBlueprint = yaml::parse_with_hints(source, crate::examples::BLUEPRINT)?;
    let mut checker = ErrorCollector::new(source);
    let blueprint = blueprint::check(&mut checker, &raw);
    checker.finish(blueprint)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_built_in_blueprint_is_valid_and_has_the_name_of_its_file() {
        for name in built_in_blueprints() {
            let blueprint = find_blueprint(name).unwrap_or_else(|errors| panic!("{errors}"));
            assert_eq!(blueprint.name, name);
        }
    }

    #[test]
    fn an_unknown_name_gets_a_suggestion() {
        let errors = find_blueprint("alphapuls").unwrap_err();
        assert!(errors.to_string().contains("did you mean `alphapulse`?"), "{errors}");
    }
}
