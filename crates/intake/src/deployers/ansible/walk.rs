//! Goes through the plays, roles and includes of a playbook for each host, with Ansible's precedence of
//! variables, and lists the tasks that may run.

use super::files::{Files, file_name, folder_of};
use super::inventory::Inventory;
use super::project::{Play, role_folder};
use super::task::{Module, Task};
use crate::Source;
use crate::template::jinja::{Evaluated, Layer, Scope, Truth, guess, unknown};
use crate::yaml_tree::Node;
use minijinja::Value;
use minijinja::value::ValueKind;
use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

const DEPTH_MAX: usize = 24;
/// The tasks, roles and items of loops for one host.
const STEPS_MAX: usize = 10_000;

/// What a playbook does on one host.
#[derive(Default)]
pub struct Visit<'f> {
    pub tasks: Vec<Task<'f>>,
    /// For each role, a task at its start.
    pub roles: Vec<Task<'f>>,
    pub files: BTreeSet<PathBuf>,
    /// The includes that lead to no file that can be read, or beyond the limits.
    pub lost: Vec<Task<'f>>,
    included: Scope,
    facts: Scope,
    steps: usize,
}

/// What a task inherits from the play, the roles and the blocks around it.
#[derive(Clone)]
struct Frame {
    defaults: Scope,
    role_variables: Scope,
    block_variables: Scope,
    parameters: Scope,
    runs: Truth,
    is_delegated: bool,
    roles: Vec<PathBuf>,
    open_files: Vec<PathBuf>,
}

struct Walk<'w, 'f> {
    files: &'f Files<'f>,
    play: &'w Play,
    /// The defaults of all roles of the play.
    defaults: Scope,
    /// Those of the inventory, the play and all its roles.
    variables: Scope,
    magic: Scope,
    /// Whether the play may have ended for this host.
    may_have_ended: bool,
    visit: &'w mut Visit<'f>,
}

/// By host.
pub fn visits<'f>(
    plays: &[&Play],
    inventory: &Inventory,
    files: &'f Files<'f>,
) -> BTreeMap<String, Visit<'f>> {
    let mut visits = BTreeMap::<String, Visit>::new();
    let mut by_folder = BTreeMap::new();
    let groups = Scope::default().with(Layer::of([("groups", inventory.groups())]));
    for play in plays {
        let (hosts, folder) = (inventory.select(&play.hosts.text()), folder_of(&play.node.place.file));
        if hosts.is_empty() {
            continue;
        }
        let hostvars = by_folder.entry(folder.clone()).or_insert_with(|| {
            Value::from_pairs(inventory.hosts.keys().map(|host| {
                // What the inventory lacks, a task on that host may have set.
                let own =
                    Scope::default().with(Layer::open()).then(&inventory.variables(host, &folder, files));
                (host, Value::from_object(own.with(inventory.identity(host)).then(&groups)))
            }))
        });
        let all = if inventory.is_dynamic { unknown() } else { hosts.iter().collect() };
        let magic = groups.clone().with(Layer::of([
            ("hostvars", hostvars.clone()),
            ("ansible_play_hosts", all.clone()),
            ("ansible_play_hosts_all", all.clone()),
            ("play_hosts", all),
            ("playbook_dir", folder.to_string_lossy().into()),
            (
                "inventory_dir",
                inventory.files.first().map_or_else(unknown, |own| folder_of(own).to_string_lossy().into()),
            ),
            (
                "ansible_inventory_sources",
                inventory
                    .files
                    .iter()
                    .map(|own| crate::tree::normalised(own).display().to_string())
                    .collect(),
            ),
            ("ansible_managed", "Ansible managed".into()),
            ("ansible_check_mode", false.into()),
            ("omit", ().into()),
        ]));
        for host in hosts {
            let variables = inventory.variables(&host, &folder, files);
            let magic = magic.clone().with(inventory.identity(&host));
            let visit = visits.entry(host).or_default();
            Walk { files, play, defaults: Scope::default(), variables, magic, may_have_ended: false, visit }
                .play();
        }
    }
    visits
}

/// A single value counts as a list of one.
fn listed<'n>(node: &'n Node, key: &str) -> &'n [Node] {
    node.get(key)
        .map_or(&[], |own| if own.as_text().is_some() { std::slice::from_ref(own) } else { own.items() })
}

impl<'f> Walk<'_, 'f> {
    fn play(mut self) {
        let Play { node, imports, hosts } = self.play;
        let runs = if hosts.is_sure() { Truth::Yes } else { Truth::Possible };
        let (defaults, role_variables, block_variables, parameters, is_delegated, roles, open_files) =
            Default::default();
        let mut frame = Frame {
            defaults,
            role_variables,
            block_variables,
            parameters,
            runs,
            is_delegated,
            roles,
            open_files,
        };
        for own in [node].into_iter().chain(imports) {
            self.variables.push(self.files.layer(own.get("vars")));
            self.visit.files.insert(own.place.file.clone());
        }
        for prompt in node.list("vars_prompt") {
            let value = prompt.get("default").map_or_else(unknown, |own| guess(self.files.value(own)));
            self.variables.push(Layer::of(prompt.text("name").map(|name| (name, value))));
        }
        for entry in listed(node, "vars_files") {
            let mut arguments = Node::empty_map(&entry.place);
            arguments.set("file", entry.items().first().unwrap_or(entry).clone());
            let loaded = self.load(&self.task(Module::Variables, arguments, &frame));
            self.variables = self.variables.clone().then(&loaded);
        }
        for entry in node.list("roles") {
            if let Some(folder) = self.locate(&self.role_task(entry, &frame)) {
                self.publish(&folder);
            }
        }
        for own in imports.iter().chain([node]) {
            frame.runs = self.runs(own, &frame);
        }
        self.tasks(node.list("pre_tasks"), &frame);
        self.roles(node.list("roles"), &frame);
        self.tasks(node.list("tasks"), &frame);
        self.tasks(node.list("post_tasks"), &frame);
    }

    fn scope(&self, frame: &Frame) -> Scope {
        let ascending = [
            &frame.defaults,
            &self.variables,
            &frame.role_variables,
            &frame.block_variables,
            &self.visit.included,
            &self.visit.facts,
            &frame.parameters,
            &self.magic,
        ];
        ascending.into_iter().fold(self.defaults.clone(), Scope::then)
    }

    fn task(&self, module: Module, arguments: Node, frame: &Frame) -> Task<'f> {
        Task {
            module,
            arguments,
            scope: self.scope(frame),
            runs: if self.may_have_ended { frame.runs.min(Truth::Possible) } else { frame.runs },
            is_delegated: frame.is_delegated,
            play: self.play.node.place.clone(),
            roles: frame.roles.clone(),
            files: self.files,
        }
    }

    fn runs(&self, node: &Node, frame: &Frame) -> Truth {
        let holds = |condition: &Node| {
            let value = self.files.value(condition);
            Evaluated::of(&value.as_str().map_or(value.clone(), |code| self.scope(frame).evaluate(code)))
                .truth()
        };
        if node.is_on("check_mode") {
            return Truth::No;
        }
        let is_on_demand = listed(node, "tags").iter().any(|tag| tag.as_text() == Some("never"));
        listed(node, "when")
            .iter()
            .map(holds)
            .chain(is_on_demand.then_some(Truth::Unlikely))
            .fold(frame.runs, Truth::min)
    }

    /// Lets the rest of the play see the variables of a role.
    fn publish(&mut self, role: &std::path::Path) {
        self.defaults = self.defaults.clone().then(&self.files.variables(role, "defaults/main"));
        self.variables = self.variables.clone().then(&self.files.variables(role, "vars/main"));
    }

    fn role_task(&self, entry: &Node, frame: &Frame) -> Task<'f> {
        let mut arguments = Node::empty_map(&entry.place);
        arguments.set("name", entry.get("role").or(entry.get("name")).unwrap_or(entry).clone());
        self.task(Module::Role, arguments, frame)
    }

    fn locate(&self, task: &Task) -> Option<PathBuf> {
        let name = task.text(&["name"]);
        [folder_of(&task.play.file)]
            .iter()
            .chain(task.roles.last())
            .find_map(|from| role_folder(&name, from, self.files))
    }

    fn roles(&mut self, entries: &[Node], outer: &Frame) {
        for entry in entries {
            let mut frame = outer.clone();
            frame.parameters.push(self.files.layer(Some(entry)));
            frame.block_variables.push(self.files.layer(entry.get("vars")));
            self.role(self.role_task(entry, &frame), Some(entry), frame);
        }
    }

    /// The condition of its `entry` sees the role's own variables.
    fn role(&mut self, task: Task<'f>, entry: Option<&Node>, mut frame: Frame) {
        let folder = self.locate(&task);
        let part = |kind: &str| {
            let name = task.argument(&[&format!("{kind}_from")]);
            format!("{kind}/{}", name.map_or_else(|| "main".to_owned(), |name| name.text()))
        };
        if let Some(folder) = &folder {
            frame.defaults = frame.defaults.then(&self.files.variables(folder, &part("defaults")));
            frame.role_variables = frame.role_variables.then(&self.files.variables(folder, &part("vars")));
            frame.parameters.push(Layer::of([
                ("role_path", folder.to_string_lossy().into()),
                ("role_name", file_name(folder).into()),
            ]));
            frame.roles.push(folder.clone());
            if entry.is_some() || task.arguments.is_on("public") {
                self.publish(folder);
            }
        }
        if !task.is_sure_of(&["name", "tasks_from", "vars_from"]) {
            frame.runs = frame.runs.min(Truth::Possible);
        }
        frame.runs = entry.map_or(frame.runs, |entry| self.runs(entry, &frame));
        let Some(folder) = folder else {
            let missing = Task { module: Module::MissingRole, runs: frame.runs, ..task };
            return self.visit.tasks.extend((frame.runs != Truth::No).then_some(missing));
        };
        self.visit.roles.push(self.task(Module::Role, task.arguments.clone(), &frame));
        for source in self.files.named(&folder, "meta/main") {
            self.enter(source, &task, &frame, |walk, meta, frame| {
                walk.roles(meta.list("dependencies"), frame)
            });
        }
        for source in self.files.named(&folder, &part("tasks")).into_iter().take(1) {
            self.enter(source, &task, &frame, |walk, list, frame| walk.tasks(list.items(), frame));
        }
    }

    fn enter(&mut self, source: &Source, by: &Task<'f>, outer: &Frame, follow: fn(&mut Self, &Node, &Frame)) {
        if outer.runs == Truth::No || outer.open_files.contains(&source.file) {
            return;
        }
        self.visit.steps += 1;
        let is_within_limits = outer.open_files.len() < DEPTH_MAX && self.visit.steps < STEPS_MAX;
        let Some(document) = self.files.document(source).filter(|_| is_within_limits) else {
            return self.visit.lost.push(by.clone());
        };
        self.visit.files.insert(source.file.clone());
        let mut frame = outer.clone();
        frame.open_files.push(source.file.clone());
        follow(self, &document, &frame);
    }

    fn tasks(&mut self, nodes: &[Node], outer: &Frame) {
        for node in nodes {
            let has =
                |module: &str| node.entries().iter().find(|(key, _)| key.rsplit('.').next() == Some(module));
            let mut frame = outer.clone();
            let passes_parameters = has("include_tasks").or(has("include_role")).is_some();
            let layers = if passes_parameters { &mut frame.parameters } else { &mut frame.block_variables };
            layers.push(self.files.layer(node.get("vars")));
            frame.is_delegated |= node.get("delegate_to").is_some();
            if node.get("block").is_some() {
                frame.runs = self.runs(node, &frame);
                self.tasks(node.list("block"), &frame);
                self.tasks(node.list("always"), &frame);
            } else if has("meta").is_some_and(|(_, action)| action.mentions("end_")) {
                self.may_have_ended |= self.runs(node, &frame) != Truth::No;
            } else if let Some((_, arguments)) =
                has("import_role").filter(|(_, own)| own.get("name").is_some())
            {
                self.role(self.task(Module::Role, arguments.clone(), &frame), Some(node), frame);
            } else if let Some((module, arguments)) = Module::of(node) {
                for mut frame in self.rounds(node, frame) {
                    frame.runs = self.runs(node, &frame);
                    if frame.runs != Truth::No {
                        self.act(self.task(module, arguments.clone(), &frame), frame);
                    }
                }
            }
            self.visit.facts.push(Layer::of(node.text("register").map(|name| (name, unknown()))));
        }
    }

    /// One frame for each item of the task's loop.
    fn rounds(&mut self, node: &Node, mut frame: Frame) -> Vec<Frame> {
        let Some((kind, list)) =
            node.entries().iter().find(|(key, _)| key == "loop" || key.starts_with("with_"))
        else {
            return vec![frame];
        };
        let mut list = self.scope(&frame).expand(&self.files.value(list));
        let items_of =
            |list: &Value| list.try_iter().ok().filter(|_| list.kind() == ValueKind::Seq).map(Vec::from_iter);
        if list.kind() != ValueKind::Seq {
            frame.runs = frame.runs.min(Truth::Possible);
            list = Evaluated::of(&list).value;
        }
        let items = match kind.as_str() {
            "loop" | "with_list" => items_of(&list),
            "with_items" => items_of(&list)
                .map(|all| all.into_iter().flat_map(|own| items_of(&own).unwrap_or(vec![own])).collect()),
            _ => None,
        };
        let items = items.filter(|items| self.visit.steps + items.len() < STEPS_MAX).unwrap_or_else(|| {
            frame.runs = frame.runs.min(Truth::Possible);
            vec![unknown()]
        });
        self.visit.steps += items.len();
        let name = node.text("loop_control.loop_var").unwrap_or("item");
        let round = |item| Frame {
            parameters: frame.parameters.clone().with(Layer::of([(name, item)])),
            ..frame.clone()
        };
        items.into_iter().map(round).collect()
    }

    fn act(&mut self, task: Task<'f>, mut frame: Frame) {
        match task.module {
            Module::Role => self.role(task, None, frame),
            Module::Tasks => {
                if !task.is_sure_of(&["file", "free_form"]) {
                    frame.runs = frame.runs.min(Truth::Possible);
                }
                let found = task.find("tasks", &task.text(&["file", "free_form"]));
                for source in &found {
                    // Of the files that an unknown name could mean, each is followed once.
                    if found.len() > 1 && self.visit.files.contains(&source.file) {
                        continue;
                    }
                    self.enter(source, &task, &frame, |walk, list, frame| walk.tasks(list.items(), frame));
                }
                self.visit.lost.extend(found.is_empty().then_some(task));
            }
            Module::Variables => self.visit.included = self.visit.included.clone().then(&self.load(&task)),
            Module::SetFact => {
                let mut layer = self.files.layer(Some(&task.arguments));
                for (name, variable) in &mut layer.variables {
                    let is_kept = task.runs == Truth::Unlikely;
                    variable.value =
                        if is_kept { task.scope.get(name) } else { task.scope.expand(&variable.value) };
                }
                layer.is_open = layer.variables.keys().any(|name| name.contains('{') || name == "free_form");
                self.visit.facts.push(if task.runs == Truth::Yes { layer } else { layer.doubted() });
            }
            _ => self.visit.tasks.push(task),
        }
    }

    /// The variables of the file that a task names. A file that is missing may have any.
    fn load(&mut self, task: &Task) -> Scope {
        let found = task.find("vars", &task.text(&["file", "free_form"]));
        if task.arguments.get("name").is_some() {
            return Scope::default().with(Layer::of([(task.text(&["name"]).as_str(), unknown())]));
        }
        let mut scope = Scope::default().with(Layer { is_open: found.is_empty(), ..Layer::default() });
        for source in found {
            self.visit.files.insert(source.file.clone());
            let layer = self.files.file_layer(source);
            scope.push(if task.is_sure_of(&["file", "free_form"]) { layer } else { layer.doubted() });
        }
        scope
    }
}
