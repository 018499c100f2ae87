//! What the path of a file says: how near it is to another, and which environment it is of.

use crate::intake::tree::{normalised, shared_depth};
use std::path::{Path, PathBuf};
use vaultquake_input::client_path::is_in;

/// The usual name of each environment comes first.
const ENVIRONMENTS: [&str; 9] = [
    "prod production prd",
    "staging stage stg",
    "dev development",
    "test testing",
    "preprod nonprod",
    "qa",
    "uat",
    "dr",
    "sandbox",
];
pub const PRODUCTION: &str = "prod";
/// Words in the names of folders that tell how something is deployed, and not what.
const TOOLS: &str = "argo cd argocd flux fluxcd helm helmfile charts kustomize kubernetes k8s manifests apps \
                     terraform terragrunt tofu opentofu ansible playbooks docker compose nomad systemd";

/// A path below the folder that holds all files, so that the names of the folders above say nothing.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Location {
    pub folders: Vec<String>,
    pub name: String,
}

pub struct Root(PathBuf);

impl Root {
    pub fn of(files: &[PathBuf]) -> Self {
        let mut folders =
            files.iter().map(|file| normalised(file).parent().unwrap_or(Path::new("")).to_owned());
        let first = folders.next().unwrap_or_default();
        Self(folders.fold(first, |root, folder| root.iter().take(shared_depth(&root, &folder)).collect()))
    }

    /// The innermost folder that is not named after a tool.
    pub fn name(&self) -> String {
        let mut names = self.0.iter().map(|name| name.to_string_lossy().into_owned());
        names.rfind(|name| !names_tool(name)).unwrap_or_default()
    }

    /// The name of the folder itself, by which `--deployment` also finds the only deployment.
    pub fn alias(&self) -> String {
        words(&self.0.file_name().unwrap_or_default().to_string_lossy()).join("-")
    }

    pub fn locate(&self, path: &Path) -> Location {
        let path = normalised(path);
        let parts = path.strip_prefix(&self.0).unwrap_or(&path).iter();
        let mut folders: Vec<_> = parts.map(|part| part.to_string_lossy().into_owned()).collect();
        Location { name: folders.pop().unwrap_or_default(), folders }
    }
}

impl Location {
    /// The number of folders that both are in.
    pub fn nearness(&self, other: &Self) -> usize {
        self.folders.iter().zip(&other.folders).take_while(|(a, b)| a == b).count()
    }

    pub fn is_example(&self) -> bool {
        let names = ["examples", "example", "tests", "molecule", "fixtures"];
        self.folders.iter().any(|folder| names.contains(&folder.as_str()))
    }

    pub fn parts(&self) -> impl DoubleEndedIterator<Item = &str> {
        self.folders.iter().chain([&self.name]).map(String::as_str)
    }

    /// The name of the folder or the file that names an environment, such as `prod-eu`.
    pub fn environment_part(&self) -> Option<&str> {
        self.parts().rfind(|part| environment_in(part).is_some())
    }

    pub fn environment(&self) -> Option<&'static str> {
        environment_in(self.environment_part()?)
    }
}

pub fn names_tool(name: &str) -> bool {
    words(name).iter().all(|word| is_in(TOOLS, word))
}

pub fn environment_in(name: &str) -> Option<&'static str> {
    let name = name.to_lowercase().replace("pre-prod", "preprod").replace("non-prod", "nonprod");
    words(&name).into_iter().find_map(|word| {
        let word = word.trim_end_matches(|c: char| c.is_ascii_digit());
        ENVIRONMENTS.iter().find(|names| is_in(names, word))?.split(' ').next()
    })
}

pub fn words(name: &str) -> Vec<String> {
    name.split(|c: char| !c.is_alphanumeric())
        .filter(|word| !word.is_empty())
        .map(str::to_lowercase)
        .collect()
}
