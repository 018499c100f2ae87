//! Finds import cycles between sibling modules, at every depth. An import counts for the module that defines
//! the item, so a re-export hides nothing. A module and its own children may use each other.

use super::{code, has_word};
use std::collections::{BTreeMap, BTreeSet};

/// The code of each module, by its path. The first segment is the crate.
type Modules = BTreeMap<String, String>;
type Imports = BTreeSet<(String, String)>;

/// The paths in `code`, with those of `use a::{b, c as d}` one by one, each with the name under which it is
/// known.
fn paths(code: &str) -> Vec<(String, String)> {
    let lines = code.lines().filter(|line| !line.trim_start().starts_with("//"));
    let code = lines.collect::<Vec<_>>().join(" ").replace(" as ", "@");
    let is_in_path = |c: char| c.is_alphanumeric() || "_:*@".contains(c);
    let mut found = Vec::new();
    let mut rest = code.as_str();
    while let Some(start) = rest.find(is_in_path) {
        let end = rest[start..].find(|c| !is_in_path(c)).map_or(rest.len(), |length| start + length);
        let path = &rest[start..end];
        let after = &rest[end..];
        match after.strip_prefix('{').and_then(|list| list.split_once('}')) {
            Some((list, _)) if path.ends_with("::") => {
                let leaves = list.split(',').map(str::trim).filter(|leaf| !leaf.is_empty());
                found.extend(leaves.map(|leaf| format!("{path}{leaf}")));
            }
            _ if path.contains("::") => found.push(path.to_owned()),
            _ => {}
        }
        rest = after;
    }
    let named = |path: String| {
        let name = path.rsplit([':', '@']).next().unwrap_or_default().to_owned();
        (path.split('@').next().unwrap_or_default().to_owned(), name)
    };
    found.into_iter().map(named).collect()
}

fn parent(module: &str) -> &str {
    module.rsplit_once("::").map_or(module, |(parent, _)| parent)
}

struct Resolver<'a> {
    modules: &'a Modules,
    paths: BTreeMap<&'a str, Vec<(String, String)>>,
}

impl Resolver<'_> {
    /// The module in which `path` ends, if it begins in the crate of `from`.
    fn resolve(&self, from: &str, path: &str) -> Option<String> {
        let mut at = from.to_owned();
        for (position, segment) in path.split("::").enumerate() {
            let child = format!("{at}::{segment}");
            at = match segment {
                "crate" => from.split("::").next()?.to_owned(),
                "super" => parent(&at).to_owned(),
                "self" => at,
                _ if self.modules.contains_key(&child) => child,
                _ if position == 0 => self.imported_module(from, segment)?,
                name => return Some(self.definition(&at, name).unwrap_or(at)),
            };
        }
        Some(at)
    }

    /// The module of its own crate that `from` knows as `name`, as after `use super::name`.
    fn imported_module(&self, from: &str, name: &str) -> Option<String> {
        self.paths[from].iter().find_map(|(path, known_as)| {
            let path = path.trim_end_matches("::self");
            let last = path.rsplit("::").next()?;
            let known_as = if known_as == "self" { last } else { known_as };
            if known_as != name || !(path.starts_with("crate::") || path.starts_with("super::")) {
                return None;
            }
            self.resolve(from, path).filter(|module| module.ends_with(&format!("::{last}")))
        })
    }

    /// The module below `module` that defines the item that `module` offers as `name`.
    fn definition(&self, module: &str, name: &str) -> Option<String> {
        let keywords = ["struct", "enum", "trait", "type", "fn", "const", "static"];
        let defines = |line: &str| {
            line.contains(name) && keywords.iter().any(|keyword| has_word(line, &format!("{keyword} {name}")))
        };
        let mut items = self.modules.get(module)?.lines().filter(|line| !line.starts_with([' ', '/']));
        if items.any(defines) {
            return Some(module.to_owned());
        }
        self.paths[module].iter().filter(|(path, _)| !path.starts_with("super")).find_map(
            |(path, known_as)| match known_as.as_str() {
                "*" => self.definition(&self.resolve(module, path)?, name),
                _ if known_as == name && !path.starts_with("crate") => self.resolve(module, path),
                _ => None,
            },
        )
    }
}

/// Which module uses which of its siblings, by itself or through a module below it.
fn imports(modules: &Modules) -> Imports {
    let paths = modules.iter().map(|(module, code)| (module.as_str(), paths(code))).collect();
    let resolver = Resolver { modules, paths };
    let mut found = Imports::new();
    for (from, paths) in &resolver.paths {
        for to in paths.iter().filter_map(|(path, _)| resolver.resolve(from, path)) {
            let from: Vec<_> = from.split("::").collect();
            let to: Vec<_> = to.split("::").collect();
            if let Some(fork) = from.iter().zip(&to).position(|(from, to)| from != to) {
                found.insert((from[..=fork].join("::"), to[..=fork].join("::")));
            }
        }
    }
    found
}

/// Removes imports that nothing leads to or that lead nowhere, until only cycles are left.
fn cycles(mut left: Imports) -> Imports {
    loop {
        let (users, used): (BTreeSet<_>, BTreeSet<_>) = left.iter().cloned().unzip();
        let before = left.len();
        left.retain(|(from, to)| used.contains(from) && users.contains(to));
        if left.len() == before {
            return left;
        }
    }
}

#[test]
fn modules_import_each_other_in_one_direction() {
    let all = imports(&code().into_iter().map(|source| (source.module, source.code)).collect());
    assert_eq!(cycles(all), Imports::new(), "move what both modules need into a third");
}

#[test]
fn cycle_is_found_at_any_depth_and_behind_a_re_export() {
    let with = |import: &str| {
        let modules = [
            ("load", "mod outer;"),
            ("load::outer", "pub use engine::{Engine, Plan as LoadPlan};\npub use factory::*;"),
            ("load::outer::engine", "use super::Factory;\npub struct Plan;"),
            ("load::outer::factory", "pub struct Factory;"),
            ("load::outer::factory::kv", import),
        ];
        cycles(imports(&modules.map(|(module, code)| (module.to_owned(), code.to_owned())).into())).len()
    };
    assert_eq!(with("// crate::outer::engine\nuse super::Factory;\nuse std::engine;"), 0);
    assert_eq!(with("use super::super::{\n    LoadPlan,\n};"), 2);
    assert_eq!(with("fn run() { crate::outer::engine::start() }"), 2);
    assert_eq!(with("use crate::outer;\nfn run() { outer::engine::start() }"), 2);
    assert_eq!(with("use crate::outer::{self, Factory};\nfn run() { outer::engine::start() }"), 2);
}
