//! What the files say of the providers, which decide what an apply does to running machines.

use super::syntax::{File, Module};
use super::value::Value;
use crate::intake::Tree;
use std::ops::Range;

/// Major, minor and patch.
type Numbers = [u64; 3];

const ANY_VERSION: Range<Numbers> = [0; 3]..[u64::MAX; 3];

#[derive(Default)]
pub struct Providers {
    /// Each is the name of a provider, and a text such as `>= 5.1, < 6`.
    constraints: Vec<(String, String)>,
    pub features: Vec<Features>,
}

/// The block `features` of one configuration of a provider.
pub struct Features {
    /// Such as `azurerm` or `azurerm.alias`.
    pub provider: String,
    pub values: Value,
}

impl Providers {
    pub(super) fn add_constraints(&mut self, module: &Module) {
        let lists = module
            .blocks("terraform")
            .flat_map(|settings| settings.block.body.get_blocks("required_providers"));
        for required in lists.flat_map(|list| list.body.attributes()) {
            let mut entries = required.value.as_object().into_iter().flat_map(|object| object.iter());
            let version = entries.find(|(key, _)| {
                let name = key.as_ident().map(|name| name.as_str());
                name.or_else(|| key.as_expr()?.as_str()) == Some("version")
            });
            let version = version.map_or(&required.value, |(_, value)| value.expr());
            self.constrain(required.key.as_str(), version.as_str());
        }
        for provider in module.blocks("provider") {
            self.constrain(provider.label(0), provider.argument("version").and_then(|value| value.as_str()));
        }
    }

    /// A locked version that the constraints exclude is left out, because Terraform refuses it.
    pub(super) fn add_lock_file(&mut self, root: &Module, tree: &Tree) {
        let Some(Ok(file)) = tree.get(&root.folder.join(".terraform.lock.hcl")).map(File::parse) else {
            return;
        };
        for block in file.body.get_blocks("provider") {
            let name =
                block.labels.first().and_then(|label| label.as_str().rsplit('/').next()).unwrap_or_default();
            let version = block.body.get_attribute("version").and_then(|entry| entry.value.as_str());
            if version.and_then(allowed).is_some_and(|locked| self.versions(name).contains(&locked.start)) {
                self.constrain(name, version);
            }
        }
    }

    fn constrain(&mut self, name: &str, constraint: Option<&str>) {
        self.constraints.extend(constraint.map(|text| (name.to_owned(), text.to_owned())));
    }

    /// The versions that all files allow. Terraform installs the newest of them.
    pub fn versions(&self, provider: &str) -> Range<Numbers> {
        let constraints = self.constraints.iter().filter(|(name, _)| name == provider);
        constraints
            .flat_map(|(_, text)| text.split(','))
            .filter_map(allowed)
            .fold(ANY_VERSION, |all, one| all.start.max(one.start)..all.end.min(one.end))
    }
}

fn allowed(constraint: &str) -> Option<Range<Numbers>> {
    let (operator, version) = constraint.split_at(constraint.find(|letter: char| letter.is_ascii_digit())?);
    let parts = version.trim().split('-').next()?.split('.');
    let parts: Vec<u32> = parts.map(|part| part.parse().ok()).collect::<Option<_>>()?;
    let [major, minor, patch] = [0, 1, 2].map(|index| parts.get(index).copied().map_or(0, u64::from));
    let named = [major, minor, patch];
    let next = [major, minor, patch + 1];
    Some(match operator.trim() {
        "" | "=" => named..next,
        ">=" => named..ANY_VERSION.end,
        ">" => next..ANY_VERSION.end,
        "<" => ANY_VERSION.start..named,
        "<=" => ANY_VERSION.start..next,
        "~>" if parts.len() > 2 => named..[major, minor + 1, 0],
        "~>" => named..[major + 1, 0, 0],
        _ => return None,
    })
}
