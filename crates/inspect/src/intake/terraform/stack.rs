//! The resources of one root module in one environment, and the references between them.

use super::providers::Providers;
use super::value::{Entries, Uncertainty, Value};
use crate::intake::SourceLocation;
use std::cell::OnceCell;
use std::collections::{BTreeSet, HashMap};
use std::path::PathBuf;
use std::rc::Rc;

/// The type under which the call of a module that is not among the files is listed, with its arguments.
pub const REMOTE_MODULE: &str = "module";
/// The way out wherever the sources cannot be followed.
pub const SHOW_COMMAND: &str = "run `terraform show -json > state.json` or `tofu show -json > state.json` \
                                in the root module and assess that file too, but do not commit it";
/// The attributes by which one resource names another.
const IDENTIFIERS: [&str; 6] = ["id", "arn", "self_link", "name", "instance_group", "private_ip"];

#[derive(Clone)]
pub struct Resource {
    /// Such as `module.a.aws_instance.b[0]`.
    pub address: Rc<str>,
    /// Such as `module.a.`, and empty in the root.
    pub module: String,
    /// Such as `aws_instance` or `data.aws_subnet`.
    pub kind: String,
    pub name: String,
    pub location: SourceLocation,
    /// Its outermost module call, or else its own place.
    pub entry: SourceLocation,
    pub values: Value,
    /// How many instances its block has. If that is unknown, this one stands for them all.
    pub count: Value,
}

impl Resource {
    /// A single instance without arguments. `key` is its index in brackets, if it has one.
    pub fn new(module: &str, kind: &str, name: &str, key: &str, location: SourceLocation) -> Self {
        Self {
            address: format!("{module}{kind}.{name}{key}").into(),
            module: module.to_owned(),
            kind: kind.to_owned(),
            name: name.to_owned(),
            entry: location.clone(),
            location,
            values: Value::default(),
            count: 1.into(),
        }
    }

    /// Why it may not exist, or exist more often.
    pub fn uncertainty(&self) -> Uncertainty {
        self.count.uncertainty.clone()
    }

    /// Whether the value is one of its attributes, or the identifier of it or of a part of it.
    pub fn is_named_by(&self, value: &Value) -> bool {
        if !value.references.is_empty() {
            return value.references.contains(&self.address);
        }
        let Some(text) = value.text() else { return false };
        IDENTIFIERS
            .iter()
            .filter_map(|key| self.values.text_at(key))
            .any(|id| id == text || id.starts_with('/') && text.starts_with(&format!("{id}/")))
    }

    /// Whether the argument at this path names the other resource.
    pub fn refers_to(&self, other: &Self, path: &str) -> bool {
        self.values.get(path).is_some_and(|value| other.is_named_by(&value))
    }
}

pub struct ModuleInputs {
    pub folder: PathBuf,
    pub entry: SourceLocation,
    pub variables: Entries,
}

#[derive(Default)]
pub struct Stack {
    pub resources: Vec<Resource>,
    /// The root comes first.
    pub modules: Vec<ModuleInputs>,
    pub providers: Providers,
    pub environment: Option<String>,
    pub is_example: bool,
    /// The file of Terragrunt, of the plan or of the state.
    pub entry: Option<SourceLocation>,
    /// The files in Terraform's own languages.
    pub files: BTreeSet<PathBuf>,
    /// The files that its expressions read.
    pub loaded: BTreeSet<PathBuf>,
    /// What could not be evaluated at all.
    pub skipped: BTreeSet<SourceLocation>,
    /// The positions of the resources, by their addresses and identifiers.
    pub(super) index: OnceCell<HashMap<String, Vec<usize>>>,
}

impl Stack {
    /// The resources that the value names, of those whose type has this in its name.
    pub fn named_by(&self, value: &Value, kind: &str) -> Vec<&Resource> {
        let index = self.index.get_or_init(|| {
            let mut index = HashMap::<_, Vec<_>>::new();
            for (position, resource) in self.resources.iter().enumerate() {
                let identifiers = IDENTIFIERS.iter().filter_map(|key| resource.values.text_at(key));
                for name in identifiers.chain([resource.address.to_string()]) {
                    index.entry(name).or_default().push(position);
                }
            }
            index
        });
        let text = value.written();
        let parents = text.match_indices('/').map(|(end, _)| &text[..end]);
        let names = value.references.iter().map(|address| &**address).chain(parents).chain([&*text]);
        let positions: BTreeSet<_> = names.filter_map(|name| index.get(name)).flatten().collect();
        positions
            .into_iter()
            .map(|position| &self.resources[*position])
            .filter(|other| other.kind.contains(kind) && other.is_named_by(value))
            .collect()
    }

    /// The arguments of the only such resource, with the doubt about the reference.
    pub fn follow(&self, value: &Value, kind: &str) -> Option<Value> {
        let mut found = self.named_by(value, kind);
        if found.len() > 1 {
            found.retain(|resource| !resource.kind.starts_with("data."));
        }
        let [only] = found[..] else { return None };
        Some(only.values.clone().made_uncertain(&value.uncertainty))
    }
}
