//! Chooses the variables that hold for a file, for each environment that has variables of its own.

use super::recognise::File;
use crate::intake::location::{Location, environment_in, words};
use crate::intake::release::VERSION_VARIABLES;
use crate::intake::template::{VariableFile, Variables};
use serde_json::Value;
use std::collections::BTreeSet;
use std::path::Path;
use vaultquake_input::client_path::is_in;
use vaultquake_model::Product;

pub struct Scopes(Vec<(Location, VariableFile)>);

impl Scopes {
    pub fn of(files: &[File]) -> Self {
        let read = |file: &File| Some((file.location.clone(), VariableFile::read(file.source()?)?));
        Self(files.iter().filter(|file| !is_fixture(&file.location)).filter_map(read).collect())
    }

    /// The environments, such as `prod-eu`, for which a file in this place may be rendered.
    pub fn environments(&self, location: &Location) -> BTreeSet<String> {
        if location.environment().is_some() {
            return BTreeSet::new();
        }
        self.0.iter().filter_map(|(location, _)| label(location)).collect()
    }

    /// The files that hold for a place, the weakest first.
    fn files(&self, location: &Location, environment: Option<&str>) -> Vec<&VariableFile> {
        let holds = |(other, _): &&(Location, VariableFile)| match (label(other), environment) {
            (None, _) => true,
            (Some(scope), Some(wanted)) => scope == wanted,
            (Some(scope), None) => environment_in(&scope) == location.environment(),
        };
        let mut files: Vec<_> = self.0.iter().filter(holds).collect();
        files.sort_by_key(|(other, file)| {
            (file.rank, other.nearness(location), other.environment().is_some())
        });
        files.into_iter().map(|(_, file)| file).collect()
    }

    pub fn variables(&self, location: &Location, environment: Option<&str>) -> Variables {
        self.files(location, environment).into_iter().flat_map(|file| file.variables.clone()).collect()
    }

    /// The strongest variable that holds a version: its product, its value and its file.
    pub fn version(&self, at: &Location, environment: Option<&str>) -> Option<(Product, &Value, &Path)> {
        self.files(at, environment).into_iter().rev().find_map(|file| {
            let mut names = VERSION_VARIABLES.into_iter();
            names.find_map(|(name, product)| Some((product, file.variables.get(name)?, file.path.as_path())))
        })
    }
}

/// The tests of a role or a module have variables, but are no environment.
fn is_fixture(location: &Location) -> bool {
    let is_of_tests = |folder: &String| matches!(folder.as_str(), "tests" | "molecule" | "fixtures");
    location.folders.iter().any(is_of_tests)
        || location.name.ends_with(".tf") && location.environment() == Some("test")
}

fn label(location: &Location) -> Option<String> {
    let is_telling =
        |word: &String| !is_in("yml yaml tf tfvars auto env ini vars hosts inventory vault", word);
    Some(words(location.environment_part()?).into_iter().filter(is_telling).collect::<Vec<_>>().join("-"))
}
