//! Finds the root modules, the variables of each environment, and the plans and states that belong to them.

use super::module::{Inputs, evaluate, plain_body};
use super::shown::Shown;
use super::stack::{REMOTE_MODULE, Resource, Stack};
use super::syntax::{Declaration, Module, Modules, modules};
use super::text::UNKNOWN;
use super::value::{Entries, Value};
use crate::intake::tree::{file_name, folder_of, normalised, shared_depth};
use crate::intake::{Source, SourceLocation, Tree};
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

const EXAMPLES: [&str; 6] = ["example", "examples", "sample", "samples", "tests", "fixtures"];
/// Files of variables with these names are for all environments.
const SHARED: [&str; 8] = ["common", "shared", "global", "globals", "base", "defaults", "secret", "secrets"];

#[derive(Clone)]
struct Root<'m> {
    module: &'m Module,
    inputs: Inputs,
    environment: Option<String>,
    /// The file of Terragrunt.
    entry: Option<SourceLocation>,
    files: Vec<PathBuf>,
    skipped: Vec<SourceLocation>,
}

/// One stack for each environment of each root module. A plan or a state replaces its sources.
pub fn stacks(tree: &Tree) -> Vec<Stack> {
    let modules = modules(tree);
    let ends = [tree.sources().next(), tree.sources().last()].map(|end| end.map(|end| folder_of(&end.file)));
    let [Some(first), Some(last)] = ends else { return Vec::new() };
    let is_example = |folder: &Path| {
        let mut distinct_parts = folder.iter().skip(shared_depth(&first, &last));
        // Only inside a module is `test` not an environment.
        let is_test =
            file_name(folder) == "test" && folder.parent().is_some_and(|up| modules.contains_key(up));
        is_test || distinct_parts.any(|part| EXAMPLES.iter().any(|name| part == *name))
    };
    let mut stacks = Vec::new();
    let units = tree.sources().filter(|source| file_name(&source.file) == "terragrunt.hcl");
    let mut roots: Vec<_> =
        units.filter_map(|unit| of_terragrunt(unit, &modules, tree, &mut stacks)).collect();
    let mut called: BTreeSet<_> = roots.iter().map(|root| root.module.folder.clone()).collect();
    for module in modules.values().filter(|module| !is_example(&module.folder)) {
        called.extend(module.blocks("module").filter_map(|call| module.callee(call)));
    }
    let uncalled: Vec<_> = modules.values().filter(|module| !called.contains(&module.folder)).collect();
    let files: Vec<_> =
        tree.sources().filter_map(|source| VariableFile::read(source, &uncalled, tree)).collect();
    roots.extend(uncalled.iter().flat_map(|module| environments(module, &files)));

    let passed = if roots.is_empty() { BTreeMap::new() } else { passed_variables(tree) };
    for root in &mut roots {
        root.inputs.passed.clone_from(&passed);
    }

    let stack_of = |root: &Root| {
        let mut stack = evaluate(root.module, &root.inputs, &modules, tree);
        stack.files.extend(root.files.iter().cloned());
        stack.skipped.extend(root.skipped.iter().cloned());
        // A module that nothing calls deploys nothing, if there is a root that does.
        let is_library =
            root.entry.is_none() && root.module.folder.parent().map(file_name) == Some("modules");
        let is_example = is_example(&root.folder()) || is_library;
        Stack { environment: root.environment.clone(), entry: root.entry.clone(), is_example, ..stack }
    };
    let mut replaced = BTreeSet::new();
    for source in tree.sources() {
        let Some(shown) = Shown::read(source) else { continue };
        let owner = owner(&shown, &source.text, &roots);
        replaced.extend(owner);
        let sources = owner.map(|index| {
            let inputs = shown.variables.clone().map(|values| Inputs { values, ..Inputs::default() });
            stack_of(&Root {
                inputs: inputs.unwrap_or_else(|| roots[index].inputs.clone()),
                ..roots[index].clone()
            })
        });
        let is_example = is_example(&folder_of(&shown.location.file));
        stacks.push(Stack { is_example, ..shown.over(sources.unwrap_or_default()) });
    }
    let others = roots.iter().enumerate().filter(|(index, _)| !replaced.contains(index));
    stacks.extend(others.map(|(_, root)| stack_of(root)));
    stacks
}

/// The variables that a script or a pipeline passes on the command line or in the environment.
fn passed_variables(tree: &Tree) -> BTreeMap<String, PathBuf> {
    let mut passed = BTreeMap::new();
    for source in tree.sources() {
        for after in ["TF_VAR_", "-var ", "-var="].iter().flat_map(|mark| source.text.split(mark).skip(1)) {
            let name = after.trim_start_matches(['"', '\'']).split(['=', ':', ' ', '"', '\n']).next();
            passed.extend(name.map(|name| (name.to_owned(), source.file.clone())));
        }
    }
    passed
}

/// The root from which a plan or a state was made, if only one fits best.
fn owner(shown: &Shown, text: &str, roots: &[Root]) -> Option<usize> {
    let path = shown.location.file.to_string_lossy();
    let mut ranked = BTreeMap::<_, Vec<usize>>::new();
    for (index, root) in roots.iter().enumerate() {
        let resources =
            root.module.blocks("resource").map(|block| format!("{}.{}", block.label(0), block.label(1)));
        let calls = root.module.blocks("module").map(|call| format!("module.{}", call.label(0)));
        let declared: BTreeSet<_> = resources.chain(calls).collect();
        let is_declared = |resource: &&Resource| {
            declared.contains(&resource.address.split(['.', '[']).take(2).collect::<Vec<_>>().join("."))
        };
        let managed = shown.resources.iter().filter(|resource| !resource.kind.starts_with("data."));
        if managed.clone().filter(is_declared).count() * 2 <= managed.count() {
            continue;
        }
        let agrees = shown.variables.iter().flatten().all(|(name, value)| {
            root.inputs.values.get(name).is_none_or(|input| input.equals(value) != Some(false))
        });
        let name = root.environment.clone().unwrap_or_else(|| file_name(&root.folder()).to_owned());
        let is_named = path.split(['/', '.']).any(|word| word == name);
        let nearness = shared_depth(&root.folder(), &folder_of(&shown.location.file));
        let inputs = root.inputs.values.values().flat_map(Value::parts).filter_map(Value::text);
        let absent = std::cmp::Reverse(inputs.filter(|input| !text.contains(input)).count());
        ranked.entry((nearness, is_named, agrees, absent)).or_default().push(index);
    }
    let (_, best) = ranked.pop_last()?;
    if best.len() == 1 { Some(best[0]) } else { None }
}

impl<'m> Root<'m> {
    fn new(module: &'m Module) -> Self {
        Self {
            module,
            inputs: Inputs::default(),
            environment: None,
            entry: None,
            files: Vec::new(),
            skipped: Vec::new(),
        }
    }

    fn folder(&self) -> PathBuf {
        self.entry.as_ref().map_or_else(|| self.module.folder.clone(), |entry| folder_of(&entry.file))
    }

    fn with(mut self, file: &VariableFile) -> Self {
        self.files.push(file.source.file.clone());
        match &file.values {
            Some(values) => self.inputs.values.extend(values.clone()),
            None => self.skipped.push(file.source.location(1)),
        }
        self
    }

    /// Whatever sets a required variable can set the others too. Only a secret is expected to be missing from
    /// a file of variables.
    fn with_uncertain_defaults(mut self) -> Self {
        let is_missing = |variable: &Declaration| {
            let is_secret = variable.argument("sensitive").and_then(|flag| flag.as_bool()) == Some(true);
            variable.argument("default").is_none()
                && !self.inputs.values.contains_key(variable.label(0))
                && (!is_secret || self.files.is_empty())
        };
        let is_remote = |settings: Declaration| {
            settings
                .block
                .body
                .blocks()
                .any(|block| block.has_ident("cloud") || block.has_labels(&["remote"]))
        };
        if let Some(missing) = self.module.blocks("variable").find(is_missing) {
            let name = missing.label(0);
            self.inputs.uncertainty =
                Some(format!("it rests on a default, which whatever sets `{name}` may override").into());
        } else if self.module.blocks("terraform").any(is_remote) {
            self.inputs.uncertainty =
                Some("it rests on a default, which the remote workspace may override".into());
        }
        self
    }
}

struct VariableFile<'t> {
    source: &'t Source,
    stem: &'t str,
    /// `None` if it cannot be parsed.
    values: Option<Entries>,
    /// The folders of the nearest roots that declare most of its variables.
    owners: Vec<PathBuf>,
}

impl<'t> VariableFile<'t> {
    fn read(source: &'t Source, roots: &[&Module], tree: &Tree) -> Option<Self> {
        let stem = file_name(&source.file).trim_end_matches(".json").strip_suffix(".tfvars")?;
        let body = match serde_json::from_str::<serde_json::Value>(&source.text) {
            Ok(json) => Some(Value::from(&json).placed(source.location(1))),
            Err(_) => plain_body(source, tree),
        };
        let values = body.as_ref().and_then(entries_of);
        let folder = folder_of(&source.file);
        let has_own_root = roots.iter().any(|root| root.folder == folder);
        let mut ranked = BTreeMap::<_, Vec<_>>::new();
        for root in roots {
            let declares = |values: &Entries| {
                let declared =
                    root.blocks("variable").filter(|variable| values.contains_key(variable.label(0)));
                declared.count() * 2 > values.len()
            };
            let fits = values.as_ref().map_or(folder.starts_with(&root.folder), declares);
            if root.folder == folder && !stem.contains("backend") || !has_own_root && fits {
                let rank = (shared_depth(&root.folder, &folder), folder.starts_with(&root.folder));
                ranked.entry(rank).or_default().push(root.folder.clone());
            }
        }
        Some(Self { source, stem, values, owners: ranked.pop_last()?.1 })
    }
}

fn entries_of(map: &Value) -> Option<Entries> {
    Some(map.entries()?.iter().map(|(name, value)| (name.clone(), value.clone().within(map))).collect())
}

fn environments<'m>(module: &'m Module, files: &[VariableFile]) -> Vec<Root<'m>> {
    let mut owned_files: Vec<_> = files.iter().filter(|file| file.owners.contains(&module.folder)).collect();
    owned_files.sort_by_key(|file| (file.stem != "terraform", !file.stem.ends_with(".auto")));
    let mut base = Root::new(module);
    let mut named = BTreeMap::<String, Vec<&VariableFile>>::new();
    for file in &owned_files {
        let folder = folder_of(&file.source.file);
        let is_automatic = file.stem == "terraform" || file.stem.ends_with(".auto");
        let has_namesake = owned_files.iter().filter(|other| other.stem == file.stem).count() > 1;
        if folder != module.folder && (is_automatic || has_namesake) {
            let name = if is_automatic || SHARED.contains(&file.stem) {
                file_name(&folder).to_owned()
            } else {
                format!("{}-{}", file_name(&folder), file.stem)
            };
            named.entry(name).or_default().push(file);
        } else if is_automatic || SHARED.contains(&file.stem) {
            base = base.with(file);
        } else if !EXAMPLES.iter().any(|word| file.stem.contains(word)) {
            named.entry(file.stem.to_owned()).or_default().push(file);
        }
    }
    let of_name = |(name, files): (&String, &Vec<&VariableFile>)| {
        let root = Root { environment: Some(name.clone()), ..base.clone() };
        files.iter().copied().fold(root, Root::with).with_uncertain_defaults()
    };
    let mut roots: Vec<_> = named.iter().map(of_name).collect();
    // Production may be the one that needs no file.
    let base = base.with_uncertain_defaults();
    if roots.is_empty() {
        roots.push(base);
    } else if base.inputs.uncertainty.is_none()
        && !named.keys().any(|name| name.contains("prod") || name == "prd")
    {
        roots.push(Root { environment: Some("default".to_owned()), ..base });
    }
    roots
}

/// A unit whose module is not among the files is added to `remote`.
fn of_terragrunt<'m>(
    unit: &Source,
    modules: &'m Modules,
    tree: &Tree,
    remote: &mut Vec<Stack>,
) -> Option<Root<'m>> {
    let body = plain_body(unit, tree)?;
    let source = body.get("terraform.source").unwrap_or_else(|| ".".into());
    let location = unit.location(1);
    let inputs = body.get("inputs").unwrap_or_else(|| Entries::new().into());
    let mut values = entries_of(&inputs).unwrap_or_default();
    // Functions such as `get_repo_root` give one of the folders above.
    let path = source.written().replace(&format!("{UNKNOWN}/"), "./");
    let folder = folder_of(&unit.file);
    let mut bases = folder.ancestors().take(if source.text().is_some() { 1 } else { usize::MAX });
    let Some(module) = bases.find_map(|base| modules.get(&normalised(&base.join(&path)))) else {
        values.insert("source".to_owned(), source);
        let call = Resource::new("", REMOTE_MODULE, "", "", location);
        let resource = Resource { address: REMOTE_MODULE.into(), values: values.into(), ..call };
        remote.push(Stack {
            resources: vec![resource],
            files: [unit.file.clone()].into(),
            ..Stack::default()
        });
        return None;
    };
    let has_more = inputs.is_unknown() || body.get("include").is_some();
    let uncertainty = if has_more {
        Some("it rests on a default, which other inputs of Terragrunt may override".into())
    } else {
        None
    };
    // Files of variables win over inputs.
    let beside = tree.children(&folder).chain(tree.children(&module.folder));
    let mut skipped: Vec<_> = beside
        .filter(|file| file_name(&file.file).ends_with(".tfvars"))
        .map(|file| file.location(1))
        .collect();
    skipped.extend(body.get("terraform.extra_arguments").map(|_| location.clone()));
    let may_override =
        |path: &Value| path.text().is_none_or(|path| path.contains("override") || path.contains(".tfvars"));
    if body.all("generate.path").iter().any(may_override) {
        skipped.push(location.clone());
    }
    let files = vec![unit.file.clone()];
    let root = Root {
        inputs: Inputs { values, uncertainty, ..Inputs::default() },
        entry: Some(location),
        files,
        skipped,
        ..Root::new(module)
    };
    Some(root.with_uncertain_defaults())
}
