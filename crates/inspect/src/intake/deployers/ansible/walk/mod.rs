//! Goes through the plays, roles and includes of a playbook for each host, with Ansible's precedence of
//! variables, and lists the tasks that may run.

mod roles;

use super::files::AnsibleFiles;
use super::inventory::Inventory;
use super::modelled;
use super::overrides::Overrides;
use super::project::Play;
use super::task::{Module, Task};
use crate::intake::budget::{Budget, ITEM_STEPS};
use crate::intake::template::jinja::{Evaluated, Layer, Scope, Truth, guess, is_yes, unknown};
use crate::intake::tree::folder_of;
use crate::intake::yaml_tree::Node;
use crate::intake::{Source, SourceLocation};
use minijinja::Value;
use minijinja::value::ValueKind;
use roles::{Exports, RoleUse};
use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use vaultquake_input::client_path::is_in;

/// What a playbook does on one host.
#[derive(Default)]
pub struct Visit<'f> {
    pub tasks: Vec<Task<'f>>,
    /// For each role, a task at its start.
    pub roles: Vec<Task<'f>>,
    pub files: BTreeSet<PathBuf>,
    /// The includes that lead to no file that can be read, or beyond the limits.
    pub lost: Vec<Task<'f>>,
    /// A part of the playbook that is not modelled, and may change any fact.
    pub unmodelled: Option<SourceLocation>,
    included: Scope,
    facts: Scope,
}

/// What a task inherits from the play, the roles and the blocks around it.
#[derive(Clone, Default)]
struct Frame {
    defaults: Scope,
    role_variables: Scope,
    block_variables: Scope,
    parameters: Scope,
    runs: Truth,
    /// The conditions of blocks, imports and roles, which Ansible evaluates anew for each task.
    conditions: Vec<Value>,
    is_delegated: bool,
    /// Whether a play can succeed although the task has not run on each host.
    may_be_left_out: bool,
    /// Whether an include leads here, which Ansible resolves only when it is reached.
    is_included: bool,
    /// Whether the task is a handler, or rescues a block.
    is_reaction: bool,
    roles: Vec<PathBuf>,
    open_files: Vec<PathBuf>,
}

impl Frame {
    fn mark_uncertain_if(&mut self, is_doubtful: bool) {
        if is_doubtful {
            self.runs = self.runs.min(Truth::Possible);
        }
    }
}

struct Walk<'w, 'f> {
    files: &'f AnsibleFiles<'f>,
    play: &'w Play,
    overrides: &'w Overrides,
    /// The defaults of all roles of the play.
    defaults: Scope,
    /// The variables of the inventory, the play and all its roles.
    variables: Scope,
    magic: Scope,
    /// Whether the play may have ended for this host.
    may_have_ended: bool,
    handlers: Vec<(Node, Frame)>,
    /// The roles that have run, each with its parameters.
    completed: BTreeSet<(PathBuf, String)>,
    imported: Vec<Exports>,
    visit: &'w mut Visit<'f>,
}

/// What the plays do on each host.
pub fn visits<'f>(
    plays: &[&Play],
    inventory: &Inventory,
    overrides: &Overrides,
    files: &'f AnsibleFiles<'f>,
) -> BTreeMap<String, Visit<'f>> {
    let mut visits = BTreeMap::<String, Visit>::new();
    let mut by_folder = BTreeMap::new();
    let mut controller = Visit::default();
    let literal = |layer| Layer { is_literal: true, ..layer };
    let groups = Scope::default()
        .with(overrides.extra.clone())
        .with(literal(Layer::of([("groups", inventory.groups())])));
    let facts = Scope::default().with(overrides.facts.clone());
    for play in plays {
        let mut hosts = inventory.select(&play.hosts.text());
        let folder = folder_of(&play.node.location.file);
        // A play on the controller installs nothing, but may change the inventory.
        let is_local = hosts.is_empty() && matches!(&*play.hosts.text(), "localhost" | "127.0.0.1");
        if is_local {
            hosts.push(play.hosts.text());
        }
        if hosts.is_empty() {
            continue;
        }
        let hostvars = by_folder.entry(folder.clone()).or_insert_with(|| {
            Value::from_pairs(inventory.hosts.keys().map(|host| {
                // What the inventory lacks, a task on that host may have set.
                let scope =
                    Scope::default().with(Layer::open()).then(&inventory.variables(host, &folder, files));
                (host, Value::from_object(scope.then(&facts).with(inventory.identity(host)).then(&groups)))
            }))
        });
        let all = if inventory.is_dynamic { unknown() } else { hosts.iter().collect() };
        let inventory_dir = inventory.files.first().map(|file| folder_of(file).to_string_lossy().into());
        let sources =
            inventory.files.iter().map(|file| crate::intake::tree::normalised(file).display().to_string());
        let magic = groups.clone().with(literal(Layer::of([
            ("hostvars", hostvars.clone()),
            ("ansible_play_hosts", all.clone()),
            ("ansible_play_hosts_all", all.clone()),
            ("play_hosts", all),
            ("playbook_dir", folder.to_string_lossy().into()),
            ("inventory_dir", inventory_dir.unwrap_or_else(unknown)),
            ("ansible_inventory_sources", sources.collect()),
            ("ansible_managed", "Ansible managed".into()),
            ("ansible_check_mode", false.into()),
            ("omit", ().into()),
            ("vars", unknown()),
            ("role_names", unknown()),
            ("inventory_file", unknown()),
        ])));
        for host in hosts {
            let variables = inventory.variables(&host, &folder, files);
            let magic = magic.clone().with(inventory.identity(&host));
            let visit = if is_local { &mut controller } else { visits.entry(host).or_default() };
            let walk = Walk {
                files,
                play,
                overrides,
                defaults: Default::default(),
                variables,
                magic,
                may_have_ended: Default::default(),
                handlers: Default::default(),
                completed: Default::default(),
                imported: Default::default(),
                visit,
            };
            Budget::for_file(&play.node.location.file, || walk.play());
        }
    }
    let unmodelled = visits.values().chain([&controller]).find_map(|visit| visit.unmodelled.clone());
    visits.values_mut().for_each(|visit| visit.unmodelled.clone_from(&unmodelled));
    visits
}

impl<'f> Walk<'_, 'f> {
    fn play(mut self) {
        let Play { node, imports, hosts } = self.play;
        let runs = if hosts.is_sure() { Truth::Yes } else { Truth::Possible };
        let mut frame = Frame { runs, ..Frame::default() };
        for entry in [node].into_iter().chain(imports) {
            self.variables.push(self.files.layer(entry.get("vars")));
            self.visit.files.insert(entry.location.file.clone());
        }
        for prompt in node.list("vars_prompt") {
            let value = prompt.get("default").map_or_else(unknown, |value| guess(self.files.value(value)));
            self.variables.push(Layer::of(prompt.text("name").map(|name| (name, value))));
        }
        for entry in node.one_or_list("vars_files") {
            let mut arguments = Node::empty_map(&entry.location);
            arguments.set("file", entry.items().first().unwrap_or(entry).clone());
            let loaded = self.load(&self.task(Module::Variables, arguments, &frame));
            self.variables = self.variables.clone().then(&loaded);
        }
        self.publish(&self.exports(node.list("roles"), &frame));
        imports.iter().for_each(|import| self.inherit(import, &mut frame));
        self.enter_block(node, &mut frame);
        let Visit { tasks, roles, lost, included, facts, .. } = &*self.visit;
        let tasks = tasks.len();
        let roles = roles.len();
        let lost = lost.len();
        let scopes = [included, facts, &self.defaults, &self.variables].map(Scope::clone);
        self.sections(&frame);
        if !self.imported.is_empty() {
            // The variables of an imported role hold from the start of the play, so the play starts over.
            self.visit.tasks.truncate(tasks);
            self.visit.roles.truncate(roles);
            self.visit.lost.truncate(lost);
            [self.visit.included, self.visit.facts, self.defaults, self.variables] = scopes;
            std::mem::take(&mut self.imported).iter().for_each(|role| self.publish(role));
            self.sections(&frame);
        }
        if Budget::is_spent() {
            self.visit.unmodelled = Some(node.location.clone());
        }
    }

    fn sections(&mut self, frame: &Frame) {
        let play = &self.play.node;
        self.may_have_ended = Default::default();
        self.completed = Default::default();
        self.handlers =
            play.get("handlers").map(|list| (list.clone(), frame.clone())).into_iter().collect::<Vec<_>>();
        self.tasks(play.list("pre_tasks"), frame);
        self.flush_handlers();
        self.roles(play.list("roles"), frame);
        for section in ["tasks", "post_tasks"] {
            self.tasks(play.list(section), frame);
            self.flush_handlers();
        }
    }

    fn flush_handlers(&mut self) {
        let handlers = std::mem::take(&mut self.handlers);
        handlers.iter().for_each(|(list, frame)| self.react(list.items(), frame));
        self.handlers = handlers;
    }

    /// Whether these tasks run is not modelled, so the variables and files that they touch become guesses.
    fn react(&mut self, tasks: &[Node], frame: &Frame) {
        self.tasks(
            tasks,
            &Frame { runs: frame.runs.min(Truth::Unlikely), is_reaction: true, ..frame.clone() },
        );
    }

    /// Applies the keywords that an entry passes on to each of its tasks.
    fn inherit(&self, entry: &Node, frame: &mut Frame) {
        frame.runs = self.runs(entry, frame);
        frame.conditions.extend(entry.one_or_list("when").iter().map(|when| self.files.value(when)));
        frame.is_delegated |= entry.get("delegate_to").or(entry.get("local_action")).is_some();
        frame.may_be_left_out |= entry.get("run_once").is_some() && entry.flag("run_once") != Some(false)
            || entry.is_on("ignore_errors")
            || entry.get("rescue").is_some();
    }

    fn enter_block(&self, block: &Node, frame: &mut Frame) {
        self.inherit(block, frame);
        frame.mark_uncertain_if(modelled::other_entries(block).next().is_some());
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
            play: self.play.node.location.clone(),
            roles: frame.roles.clone(),
            files: self.files,
        }
    }

    fn runs(&self, node: &Node, frame: &Frame) -> Truth {
        let holds = |value: Value| {
            Evaluated::of(&value.as_str().map_or(value.clone(), |code| self.scope(frame).evaluate(code)))
                .truth()
        };
        if frame.runs == Truth::No || modelled::is_dry_run(node) {
            return Truth::No;
        }
        let tags = node.one_or_list("tags");
        let is_on_demand =
            tags.iter().any(|tag| tag.plain_text().split([',', ' ']).any(|tag| tag == "never"));
        node.one_or_list("when")
            .iter()
            .map(|condition| self.files.value(condition))
            .chain(frame.conditions.iter().cloned())
            .map(holds)
            .chain(is_on_demand.then_some(Truth::Unlikely))
            .fold(frame.runs, Truth::min)
    }

    fn enter(&mut self, source: &Source, by: &Task<'f>, outer: &Frame, follow: fn(&mut Self, &Node, &Frame)) {
        if outer.runs == Truth::No || outer.open_files.contains(&source.file) {
            return;
        }
        let Some(document) = self.files.document(source) else {
            return self.visit.lost.push(by.clone());
        };
        self.visit.files.insert(source.file.clone());
        let mut frame = outer.clone();
        frame.open_files.push(source.file.clone());
        if Budget::nested(ITEM_STEPS, || follow(self, &document, &frame)).is_none() {
            self.visit.unmodelled = Some(by.location().clone());
        }
    }

    fn tasks(&mut self, nodes: &[Node], outer: &Frame) {
        for node in nodes.iter().take_while(|_| Budget::spend(ITEM_STEPS)) {
            let has =
                |module: &str| node.entries().iter().find(|(key, _)| key.rsplit('.').next() == Some(module));
            let mut frame = outer.clone();
            let passes_parameters = has("include_tasks").or(has("include_role")).is_some();
            let layers = if passes_parameters { &mut frame.parameters } else { &mut frame.block_variables };
            layers.push(self.files.layer(node.get("vars")));
            frame.is_included |= passes_parameters;
            let others: Vec<_> =
                modelled::other_entries(node).filter_map(|(key, _)| key.rsplit('.').next()).collect();
            frame.mark_uncertain_if(others.len() > 1);
            if node.get("delegate_facts").is_some() && node.mentions("set_fact") {
                self.visit.unmodelled = Some(node.location.clone());
            }
            if node.get("block").is_some() {
                self.enter_block(node, &mut frame);
                self.tasks(node.list("block"), &frame);
                self.react(node.list("rescue"), &frame);
                self.tasks(node.list("always"), &frame);
            } else if has("meta").is_some_and(|(_, action)| action.mentions("end_")) {
                self.may_have_ended |= !frame.is_reaction && self.runs(node, &frame) != Truth::No;
            } else if has("meta").is_some_and(|(_, action)| action.mentions("flush_handlers")) {
                self.flush_handlers();
            } else if has("meta").is_some_and(|(_, action)| action.mentions("clear_facts"))
                || others.iter().any(|name| self.overrides.modules.contains(*name))
            {
                self.visit.facts.push(Layer::open());
            } else if let Some((_, arguments)) =
                has("import_role").filter(|(_, arguments)| arguments.get("name").is_some())
            {
                self.role(self.task(Module::Role, arguments.clone(), &frame), RoleUse::Imported(node), frame);
            } else if let Some((module, arguments)) = Module::of(node) {
                for mut frame in self.rounds(node, frame) {
                    self.inherit(node, &mut frame);
                    if passes_parameters {
                        frame.conditions.truncate(outer.conditions.len());
                    }
                    if let Some(applied) = arguments.get("apply") {
                        frame.block_variables.push(self.files.layer(applied.get("vars")));
                        self.enter_block(applied, &mut frame);
                    }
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
        let items_of = |list: &Value| {
            if list.kind() == ValueKind::Seq { list.try_iter().ok().map(Vec::from_iter) } else { None }
        };
        if list.kind() != ValueKind::Seq {
            frame.runs = frame.runs.min(Truth::Possible);
            list = Evaluated::of(&list).value;
        }
        let items = match kind.as_str() {
            "loop" | "with_list" => items_of(&list),
            "with_items" => items_of(&list)
                .map(|all| all.into_iter().flat_map(|item| items_of(&item).unwrap_or(vec![item])).collect()),
            _ => None,
        };
        let items = items.filter(|items| Budget::spend(items.len() * ITEM_STEPS)).unwrap_or_else(|| {
            frame.runs = frame.runs.min(Truth::Possible);
            vec![unknown()]
        });
        let name = node.text("loop_control.loop_var").unwrap_or("item");
        let index_name = node.text("loop_control.index_var");
        let round = |(index, item): (usize, Value)| Frame {
            parameters: frame.parameters.clone().with(Layer::of(
                index_name.map(|name| (name, index.into())).into_iter().chain([(name, item)]),
            )),
            ..frame.clone()
        };
        items.into_iter().enumerate().map(round).collect()
    }

    fn act(&mut self, mut task: Task<'f>, mut frame: Frame) {
        let differs_by_host =
            matches!(task.module, Module::Template | Module::Copy | Module::SetFact | Module::Variables);
        frame.mark_uncertain_if(
            !modelled::covers_arguments(&task) || frame.may_be_left_out && differs_by_host,
        );
        task.runs = task.runs.min(frame.runs);
        match task.module {
            Module::Inventory => self.visit.unmodelled = Some(task.location().clone()),
            Module::Role => self.role(task, RoleUse::Included, frame),
            Module::Tasks => {
                frame.mark_uncertain_if(!task.is_sure_of(&["file", "free_form"]));
                let found = task.find("tasks", &task.text(&["file", "free_form"]));
                for source in &found {
                    // Of the files that an unknown name could mean, each is followed once.
                    if found.len() > 1 && self.visit.files.contains(&source.file) {
                        continue;
                    }
                    self.enter(source, &task, &frame, |walk, list, frame| walk.tasks(list.items(), frame));
                }
                if found.is_empty() {
                    self.visit.lost.push(task);
                }
            }
            Module::Variables => self.visit.included = self.visit.included.clone().then(&self.load(&task)),
            Module::SetFact => {
                let mut layer = self.files.layer(Some(&task.arguments));
                for (name, variable) in &mut layer.variables {
                    let is_kept = task.runs == Truth::Unlikely;
                    variable.value =
                        if is_kept { task.scope.get(name) } else { task.scope.expand(&variable.value) };
                    // Whether such a text becomes a boolean depends on the version of Ansible.
                    if variable
                        .value
                        .as_str()
                        .is_some_and(|text| is_in("true false yes no", &text.to_lowercase()))
                    {
                        variable.value = guess(is_yes(&variable.value).into());
                    }
                }
                layer.is_open = layer.variables.keys().any(|name| name.contains('{') || name == "free_form");
                self.visit.facts.push(if task.runs == Truth::Yes { layer } else { layer.made_uncertain() });
            }
            Module::Template | Module::Copy | Module::Edit => self.visit.tasks.push(task),
            _ if frame.is_reaction => {}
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
            scope.push(if task.is_sure_of(&["file", "free_form"]) { layer } else { layer.made_uncertain() });
        }
        scope
    }
}
