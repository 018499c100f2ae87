//! Evaluates a root module and the modules that it calls. Each name is evaluated once, when it is first
//! needed.

use super::expression::{Evaluator, Scope, key_and_value};
use super::providers::Features;
use super::stack::{ModuleInputs, REMOTE_MODULE, Resource, Stack};
use super::syntax::{Declaration, File, Lines, Module, Modules};
use super::types::convert;
use super::value::{Data, Entries, Uncertainty, Value};
use crate::intake::budget::{Budget, ITEM_STEPS};
use crate::intake::tree::{file_name, folder_of};
use crate::intake::{Source, SourceLocation, Tree};
use hcl_edit::expr::Expression;
use std::cell::RefCell;
use std::collections::{BTreeMap, HashMap};
use std::path::PathBuf;
use std::rc::Rc;

const INSTANCES_MAX: usize = 255;
const MODULE_STEPS: usize = 20 * ITEM_STEPS;
/// The arguments of `lifecycle` that are known to leave the number of instances as it is.
const LIFECYCLE: [&str; 4] =
    ["create_before_destroy", "prevent_destroy", "ignore_changes", "replace_triggered_by"];

/// The variables that a root module gets.
#[derive(Clone, Default)]
pub struct Inputs {
    pub values: Entries,
    /// Why the others may not have their defaults.
    pub uncertainty: Uncertainty,
    /// The variables that a command may set, each with the file of that command.
    pub passed: BTreeMap<String, PathBuf>,
}

pub fn evaluate(root: &Module, inputs: &Inputs, modules: &Modules, tree: &Tree) -> Stack {
    let run = Run::new(root, inputs, modules, tree);
    let start = root.files.first().map(|file| &file.lines.start);
    let is_cut_short = Budget::for_file(start.map_or(&root.folder, |start| &start.file), || {
        // Evaluating a module adds those that it calls.
        for frame in (0..).map_while(|index| run.frame(index)) {
            frame.evaluate_all();
        }
        Budget::is_spent()
    });
    let mut stack = run.stack.take();
    stack.providers.add_lock_file(root, tree);
    if is_cut_short {
        stack.skipped.extend(start.cloned());
    }
    stack
}

/// The attributes and blocks of a file of HCL that stands alone, such as one of variables or of Terragrunt.
pub fn plain_body(source: &Source, tree: &Tree) -> Option<Value> {
    let files = vec![File::parse(source).ok()?];
    let module = Module { folder: folder_of(&source.file), files, skipped: Vec::new() };
    let inputs = Inputs::default();
    let modules = Modules::new();
    let run = Run::new(&module, &inputs, &modules, tree);
    let file = &module.files[0];
    Budget::for_file(&source.file, || {
        Some(run.frame(0)?.evaluator(&file.lines).body(&file.body, &"".into()).into())
    })
}

struct Run<'m> {
    root: &'m Module,
    inputs: &'m Inputs,
    modules: &'m Modules,
    tree: &'m Tree,
    instances: RefCell<Vec<Rc<Instance<'m>>>>,
    stack: RefCell<Stack>,
}

struct Instance<'m> {
    module: &'m Module,
    prefix: String,
    call: Option<Call<'m>>,
    /// The module's blocks by their type and labels, such as `variable.nodes`.
    declared: HashMap<String, Declaration<'m>>,
    locals: HashMap<&'m str, (&'m Lines, &'m Expression)>,
    known: RefCell<HashMap<String, Value>>,
}

impl<'m> Instance<'m> {
    fn new(module: &'m Module, prefix: String, call: Option<Call<'m>>) -> Rc<Self> {
        let mut declared = HashMap::new();
        let mut locals = HashMap::new();
        for File { lines, body } in &module.files {
            for block in body.blocks() {
                let name = block
                    .labels
                    .iter()
                    .fold(block.ident.as_str().to_owned(), |name, label| name + "." + label.as_str());
                if name == "locals" {
                    locals.extend(
                        block.body.attributes().map(|local| (local.key.as_str(), (lines, &local.value))),
                    );
                }
                declared.entry(name).or_insert(Declaration { lines, block });
            }
        }
        Rc::new(Self { module, prefix, call, declared, locals, known: RefCell::default() })
    }
}

struct Call<'m> {
    caller: usize,
    declaration: Declaration<'m>,
    bound: Entries,
    entry: SourceLocation,
    uncertainty: Uncertainty,
}

/// The scope of one instance of a module.
struct Frame<'r, 'm> {
    run: &'r Run<'m>,
    index: usize,
    instance: Rc<Instance<'m>>,
}

impl<'m> Run<'m> {
    fn new(root: &'m Module, inputs: &'m Inputs, modules: &'m Modules, tree: &'m Tree) -> Self {
        let instances = vec![Instance::new(root, String::new(), None)].into();
        Self { root, inputs, modules, tree, instances, stack: RefCell::default() }
    }

    fn frame(&self, index: usize) -> Option<Frame<'_, 'm>> {
        Some(Frame { run: self, index, instance: self.instances.borrow().get(index)?.clone() })
    }
}

impl Scope for Frame<'_, '_> {
    fn named(&self, name: &[&str]) -> Value {
        let key = name.join(".");
        if let Some(value) = self.instance.known.borrow().get(&key) {
            return value.clone();
        }
        // What refers to itself finds this.
        self.instance.known.borrow_mut().insert(key.clone(), Value::default());
        let value = self.resolve(name).unwrap_or_default();
        self.instance.known.borrow_mut().insert(key, value.clone());
        value
    }

    fn output(&self, module: usize, name: &str) -> Value {
        self.run.frame(module).map(|frame| frame.named(&["output", name])).unwrap_or_default()
    }

    fn file(&self, path: &str) -> Option<&Source> {
        let source = self.run.tree.get(&self.run.root.folder.join(path))?;
        self.run.stack.borrow_mut().loaded.insert(source.file.clone());
        Some(source)
    }

    fn names_in(&self, folder: &str) -> Vec<&str> {
        self.run
            .tree
            .children(&self.run.root.folder.join(folder))
            .map(|source| file_name(&source.file))
            .collect()
    }
}

impl<'m> Frame<'_, 'm> {
    fn evaluator<'e>(&'e self, lines: &'e Lines) -> Evaluator<'e> {
        Evaluator { scope: self, lines, bound: Entries::new() }
    }

    fn entry(&self, location: SourceLocation) -> SourceLocation {
        self.instance.call.as_ref().map_or(location, |call| call.entry.clone())
    }

    fn evaluate_all(&self) {
        let module = self.instance.module;
        let names = module.blocks("variable").map(|variable| variable.label(0));
        let variables = names.map(|name| (name.to_owned(), self.named(&["var", name]))).collect();
        for resource in module.blocks("resource") {
            self.named(&[resource.label(0), resource.label(1)]);
        }
        for call in module.blocks("module") {
            self.named(&["module", call.label(0)]);
        }
        let features: Vec<_> = module.blocks("provider").filter_map(|block| self.features(block)).collect();
        let mut stack = self.run.stack.borrow_mut();
        stack.providers.features.extend(features);
        stack.providers.add_constraints(module);
        stack.files.extend(module.files.iter().map(|file| file.lines.start.file.clone()));
        stack.skipped.extend(module.skipped.iter().cloned());
        if let Some(first) = module.files.first().map(|file| &file.lines.start).or(module.skipped.first()) {
            let entry = self.entry(first.clone());
            stack.modules.push(ModuleInputs { folder: module.folder.clone(), entry, variables });
        }
    }

    fn features(&self, provider: Declaration) -> Option<Features> {
        let block = provider.block.body.get_blocks("features").next()?;
        let name = provider.label(0);
        let alias = provider.argument("alias").and_then(|alias| alias.as_str());
        Some(Features {
            provider: alias.map_or_else(|| name.to_owned(), |alias| format!("{name}.{alias}")),
            values: self.evaluator(provider.lines).body(&block.body, &"".into()).into(),
        })
    }

    fn resolve(&self, name: &[&str]) -> Option<Value> {
        let module = self.instance.module;
        let find = |kind, labels: &[&str]| {
            self.instance.declared.get(&format!("{kind}.{}", labels.join("."))).copied()
        };
        let argument = |of: Declaration, name| Some(self.evaluator(of.lines).value(of.argument(name)?));
        match *name {
            ["var", name] => self.variable(find("variable", &[name])?),
            ["local", name] => {
                self.instance.locals.get(name).map(|(lines, local)| self.evaluator(lines).value(local))
            }
            ["output", name] => argument(find("output", &[name])?, "value"),
            ["path", "module"] => Some(module.folder.to_str()?.into()),
            ["path", _] => Some(self.run.root.folder.to_str()?.into()),
            ["module", name] => Some(self.repeat(REMOTE_MODULE, name, find("module", &[name])?)),
            ["data", kind, name] => {
                Some(self.repeat(&format!("data.{kind}"), name, find("data", &[kind, name])?))
            }
            [kind, name] => Some(self.repeat(kind, name, find("resource", &[kind, name])?)),
            _ => None,
        }
    }

    fn variable(&self, variable: Declaration) -> Option<Value> {
        let name = variable.label(0);
        let evaluator = self.evaluator(variable.lines);
        let given = match &self.instance.call {
            Some(call) => {
                let scope = &self.run.frame(call.caller)?;
                let outer = Evaluator { scope, lines: call.declaration.lines, bound: call.bound.clone() };
                call.declaration.argument(name).map(|argument| outer.value(argument))
            }
            None => self.run.inputs.values.get(name).cloned(),
        };
        let default = || variable.argument("default").map(|default| evaluator.value(default));
        let refuses_null = variable.argument("nullable").and_then(|flag| flag.as_bool()) == Some(false);
        let value = match given {
            Some(given) if given.is_null() && refuses_null => default()?.made_uncertain(&given.uncertainty),
            Some(given) => given,
            None if self.instance.call.is_some() => default()?,
            None => default()?.made_uncertain(&self.run.inputs.uncertainty),
        };
        let passed = if self.instance.call.is_none() { self.run.inputs.passed.get(name) } else { None };
        let value = value
            .made_uncertain(&passed.map(|file| format!("{} may set `{name}` too", file.display()).into()));
        let value =
            variable.argument("type").into_iter().fold(value, |value, kind| convert(value, kind, &evaluator));
        let is_sensitive =
            variable.argument("sensitive").and_then(|flag| evaluator.value(flag).parsed::<bool>());
        Some(if is_sensitive == Some(true) { value.concealed() } else { value })
    }

    /// Makes the instances that `count` or `for_each` asks for.
    fn repeat(&self, kind: &str, name: &str, declaration: Declaration<'m>) -> Value {
        let evaluator = self.evaluator(declaration.lines);
        let mut lifecycle =
            declaration.block.body.get_blocks("lifecycle").flat_map(|block| block.body.attributes());
        let unmodelled =
            lifecycle.find(|argument| !LIFECYCLE.contains(&argument.key.as_str())).map(|argument| {
                format!("the effect of {} is not modelled", declaration.lines.location(argument)).into()
            });
        let make = |key: &str, evaluator: &Evaluator, count: &Value| {
            let of_call = self.instance.call.as_ref().and_then(|call| call.uncertainty.clone());
            let resource = Resource {
                entry: self.entry(declaration.location()),
                count: count.clone().made_uncertain(&unmodelled).made_uncertain(&of_call),
                ..Resource::new(&self.instance.prefix, kind, name, key, declaration.location())
            };
            self.instantiate(resource, declaration, evaluator)
        };
        if let Some(count) = declaration.argument("count").map(|count| evaluator.value(count)) {
            if let Some(number) =
                count.parsed::<usize>().filter(|number| Budget::fits(*number, INSTANCES_MAX, "instances"))
            {
                let one = |at: usize| {
                    make(
                        &format!("[{at}]"),
                        &evaluator.with("count", Value::map([("index", at.into())])),
                        &count,
                    )
                };
                return (0..number).map(one).collect::<Value>().made_uncertain(&count.uncertainty);
            }
        } else if let Some(each) = declaration.argument("for_each").map(|each| evaluator.value(each)) {
            let can_count = |pairs: &Vec<[Value; 2]>| {
                Budget::fits(pairs.len(), INSTANCES_MAX, "instances")
                    && pairs.iter().all(|[key, _]| key.text().is_some())
            };
            if let Some(pairs) = each.pairs().filter(can_count) {
                let count = Value::from(pairs.len()).within(&each);
                let one = |pair: [Value; 2]| {
                    let key = pair[0].written();
                    let inner = evaluator.with("each", key_and_value(pair).within(&each));
                    (key.clone(), make(&format!("[{key:?}]"), &inner, &count))
                };
                return Value::map(pairs.into_iter().map(one)).made_uncertain(&each.uncertainty);
            }
        } else {
            return make("", &evaluator, &1.into());
        }
        let uncertainty =
            format!("no file decides how many instances the block at {} has", declaration.location());
        let mut unknown = Value::default().made_uncertain(&Some(uncertainty.into()));
        unknown.references = make("[*]", &evaluator, &unknown).references;
        unknown
    }

    fn instantiate(&self, resource: Resource, declaration: Declaration<'m>, evaluator: &Evaluator) -> Value {
        let index = self.run.instances.borrow().len();
        if !Budget::spend(ITEM_STEPS) {
            return Value::default();
        }
        let callee =
            if resource.kind == REMOTE_MODULE { self.instance.module.callee(declaration) } else { None };
        if let Some(module) = callee.and_then(|folder| self.run.modules.get(&folder)) {
            let bound = evaluator.bound.clone();
            let call = Call {
                caller: self.index,
                declaration,
                bound,
                uncertainty: resource.uncertainty(),
                entry: resource.entry,
            };
            let prefix = format!("{}.", resource.address);
            Budget::spend(MODULE_STEPS);
            self.run.instances.borrow_mut().push(Instance::new(module, prefix, Some(call)));
            return Data::Module(index).into();
        }
        let mut entries = evaluator.body(&declaration.block.body, &resource.address);
        if let Some(provider) = declaration.argument("provider") {
            entries.insert("provider".to_owned(), provider.to_string().trim().into());
        }
        add_computed(&resource.kind, &mut entries, evaluator);
        let mut values = Value::from(Data::Block(entries.into())).placed(declaration.location());
        values.references.insert(resource.address.clone());
        self.run.stack.borrow_mut().resources.push(Resource { values: values.clone(), ..resource });
        // A module's outputs need not be the arguments of the same names.
        if declaration.block.has_ident("module") {
            values.data = Data::Unknown;
        }
        values
    }
}

/// The attributes that can be told without a provider.
fn add_computed(kind: &str, entries: &mut Entries, evaluator: &Evaluator) {
    let argument = |name: &str| entries.get(name).cloned().unwrap_or_default();
    let (name, value) = match kind {
        "data.template_file" | "template_file" => {
            ("rendered", evaluator.template(&argument("template"), &argument("vars")))
        }
        "data.local_file" => ("content", evaluator.file(&argument("filename"))),
        "data.aws_availability_zones" | "data.google_compute_zones" => {
            let uncertainty = Some("the region is only taken to have three zones".into());
            ("names", Value::from_iter(["zone-a", "zone-b", "zone-c"]).made_uncertain(&uncertainty))
        }
        _ if kind.starts_with("kubernetes_") => {
            let Some(mut metadata) = argument("metadata").get("") else { return };
            if let Data::Block(entries) = &mut metadata.data {
                Rc::make_mut(entries).entry("namespace".to_owned()).or_insert_with(|| "default".into());
            }
            ("metadata", Value::from_iter([metadata]))
        }
        _ => return,
    };
    entries.insert(name.to_owned(), value);
}
