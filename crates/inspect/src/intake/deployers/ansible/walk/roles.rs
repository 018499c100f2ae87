//! Enters roles and their dependencies, and tells which of their variables the rest of a play sees.

use super::{Frame, Walk};
use crate::intake::budget::{Budget, ITEM_STEPS};
use crate::intake::deployers::ansible::modelled;
use crate::intake::deployers::ansible::project::role_folder;
use crate::intake::deployers::ansible::task::{Module, Task};
use crate::intake::template::jinja::{Layer, Scope, Truth};
use crate::intake::tree::{file_name, folder_of};
use crate::intake::yaml_tree::Node;
use std::path::{Path, PathBuf};
use std::rc::Rc;

#[derive(Clone, Copy)]
pub enum RoleUse<'n> {
    /// An entry of a play's `roles`, or of a role's `dependencies`.
    Listed(&'n Node),
    Imported(&'n Node),
    Included,
}

/// The variables that a role and its dependencies show to other roles.
#[derive(Clone, Default)]
pub struct Exports {
    defaults: Scope,
    variables: Scope,
}

impl<'f> Walk<'_, 'f> {
    /// Lets the rest of the play see the variables of a role.
    pub(super) fn publish(&mut self, role: &Exports) {
        self.defaults = self.defaults.clone().then(&role.defaults);
        self.variables = self.variables.clone().then(&role.variables);
    }

    pub(super) fn exports(&self, entries: &[Node], frame: &Frame) -> Exports {
        let mut all = Exports::default();
        for folder in entries.iter().filter_map(|entry| self.locate(&self.role_task(entry, frame))) {
            let Exports { defaults, variables } = self.exports_of_dependencies(&folder, frame);
            all.defaults = all.defaults.then(&defaults).then(&self.files.variables(&folder, "defaults/main"));
            all.variables = all.variables.then(&variables).then(&self.files.variables(&folder, "vars/main"));
        }
        all
    }

    fn exports_of_dependencies(&self, role: &Path, frame: &Frame) -> Exports {
        let frame = Frame { roles: vec![role.to_owned()], ..frame.clone() };
        let exports = || Some(self.exports(self.meta(role)?.list("dependencies"), &frame));
        Budget::without_cycle(role, || Budget::nested(ITEM_STEPS, exports)?).flatten().unwrap_or_default()
    }

    fn meta(&self, role: &Path) -> Option<Rc<Node>> {
        self.files.document(self.files.named(role, "meta/main").first()?)
    }

    fn role_task(&self, entry: &Node, frame: &Frame) -> Task<'f> {
        let mut arguments = Node::empty_map(&entry.location);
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

    pub(super) fn roles(&mut self, entries: &[Node], outer: &Frame) {
        for entry in entries {
            let mut frame = outer.clone();
            let mut parameters = self.files.layer(Some(entry));
            parameters.variables.retain(|key, _| !modelled::is_keyword_of_role(key));
            frame.parameters.push(parameters);
            frame.role_variables.push(self.files.layer(entry.get("vars")));
            self.role(self.role_task(entry, &frame), RoleUse::Listed(entry), frame);
        }
    }

    /// The condition of a role's entry sees the role's own variables.
    pub(super) fn role(&mut self, task: Task<'f>, used: RoleUse, mut frame: Frame) {
        let folder = self.locate(&task);
        let part = |kind: &str| {
            let name = task.argument(&[&format!("{kind}_from")]);
            format!("{kind}/{}", name.map_or_else(|| "main".to_owned(), |name| name.text()))
        };
        if let Some(folder) = &folder {
            let Exports { defaults: inherited, variables } = self.exports_of_dependencies(folder, &frame);
            let defaults = self.files.variables(folder, &part("defaults"));
            let variables = variables.then(&self.files.variables(folder, &part("vars")));
            frame.defaults = inherited.clone().then(&frame.defaults).then(&defaults);
            frame.role_variables = frame.role_variables.then(&variables);
            frame.parameters.push(Layer::of([
                ("role_path", folder.to_string_lossy().into()),
                ("role_name", file_name(folder).into()),
            ]));
            frame.roles.push(folder.clone());
            let exports = Exports { defaults: inherited.then(&defaults), variables };
            match (used, task.arguments.flag("public")) {
                (RoleUse::Listed(entry), _) => frame.role_variables.push(self.files.layer(entry.get("vars"))),
                (_, Some(false)) | (RoleUse::Included, None) => {}
                (RoleUse::Imported(_), _) if !frame.is_included => self.imported.push(exports),
                _ => self.publish(&exports),
            }
        }
        frame.mark_uncertain_if(!task.is_sure_of(&["name", "tasks_from", "vars_from", "defaults_from"]));
        if let RoleUse::Listed(entry) | RoleUse::Imported(entry) = used {
            self.inherit(entry, &mut frame);
            // The other entries are the role's parameters.
            frame.mark_uncertain_if(
                modelled::other_entries(entry)
                    .any(|(key, _)| key == "module_defaults" || key == "check_mode"),
            );
        }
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
        if let RoleUse::Listed(entry) = used
            && !self.meta(&folder).is_some_and(|meta| meta.is_on("allow_duplicates"))
        {
            let parameters = entry.entries().iter().filter(|(key, _)| key != "role" && key != "name");
            let run = (
                folder.clone(),
                parameters.flat_map(|(key, value)| [key.clone(), value.to_json().to_string()]).collect(),
            );
            if self.completed.contains(&run) {
                return;
            }
            if frame.runs == Truth::Yes {
                self.completed.insert(run);
            }
        }
        for source in self.files.named(&folder, &part("handlers")) {
            self.enter(source, &task, &frame, |walk, list, frame| {
                walk.handlers.push((list.clone(), frame.clone()))
            });
        }
        for source in self.files.named(&folder, &part("tasks")).into_iter().take(1) {
            self.enter(source, &task, &frame, |walk, list, frame| walk.tasks(list.items(), frame));
        }
    }
}
