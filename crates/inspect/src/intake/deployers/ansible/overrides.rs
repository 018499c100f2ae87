//! Finds what may set variables where the walk through one host's tasks cannot see it.

use super::files::{AnsibleFiles, is_example, is_yaml};
use super::task::Module;
use crate::intake::template::jinja::Layer;
use crate::intake::tree::file_name;
use crate::intake::yaml_tree::Node;
use std::collections::BTreeSet;

#[derive(Default)]
pub struct Overrides {
    /// The variables that a script or a pipeline passes with `--extra-vars`.
    pub extra: Layer,
    /// The variables that tasks set or include, which other hosts see in `hostvars`.
    pub facts: Layer,
    /// The names of the project's own modules that return variables.
    pub modules: BTreeSet<String>,
}

impl Overrides {
    pub fn of(files: &AnsibleFiles) -> Self {
        let mut found = Self::default();
        for source in files.tree.sources().filter(|source| !is_example(&source.file)) {
            if source.text.contains("ansible-playbook") {
                source.text.replace("\\\n", " ").lines().for_each(|line| found.add_command(line, files));
            }
            if is_yaml(source) && source.text.contains("set_fact") {
                files.document(source).iter().for_each(|document| found.add_facts(document));
            }
            if is_yaml(source) && source.file.parent().is_some_and(|folder| folder.ends_with("vars")) {
                found.facts.may_set.extend(files.file_layer(source).variables.into_keys());
            }
            let is_module = source
                .file
                .iter()
                .any(|folder| ["library", "plugins", "action_plugins"].iter().any(|name| folder == *name));
            if is_module && source.text.contains("ansible_facts") {
                found.modules.insert(file_name(&source.file.with_extension("")).to_owned());
            }
        }
        found
    }

    fn add_command(&mut self, line: &str, files: &AnsibleFiles) {
        let options = line.split('#').take(1).flat_map(|command| command.split(" -").skip(1));
        for given in
            options.filter_map(|option| option.strip_prefix("-extra-vars").or(option.strip_prefix('e')))
        {
            let words = given.split(|letter: char| !letter.is_alphanumeric() && letter != '_');
            self.extra.may_set.extend(words.map(str::to_owned));
            for path in given.split([' ', '=', '"', '\'']).filter_map(|word| word.strip_prefix('@')) {
                let named = files
                    .tree
                    .sources()
                    .filter(|source| source.file.ends_with(path.trim_start_matches(['.', '/'])));
                let layers: Vec<_> = named.map(|source| files.file_layer(source)).collect();
                self.extra.is_open |= layers.is_empty() || layers.iter().any(|layer| layer.is_open);
                self.extra.may_set.extend(layers.into_iter().flat_map(|layer| layer.variables.into_keys()));
            }
        }
    }

    fn add_facts(&mut self, node: &Node) {
        if let Some((Module::SetFact, arguments)) = Module::of(node) {
            self.facts.may_set.extend(arguments.entries().iter().map(|(name, _)| name.clone()));
        }
        node.children().for_each(|child| self.add_facts(child));
    }
}
