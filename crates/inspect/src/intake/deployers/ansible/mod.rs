//! Follows Ansible's plays, for each inventory and host, to the servers and to what is installed around them.
//!
//! A task whose condition only the host can decide is followed too, and gives guesses.

mod cluster;
mod companions;
mod files;
mod galaxy;
mod inventory;
mod modelled;
mod overrides;
mod product;
mod project;
mod report;
mod server;
mod task;
#[cfg(test)]
mod tests;
mod walk;
mod written;

use crate::intake::deployed::Deployed;
use crate::intake::template::jinja::{Evaluated, Truth};
use crate::intake::tree::{Tree, file_name, folder_of};
use crate::intake::yaml_tree::Node;
use files::{AnsibleFiles, is_example};
use inventory::Inventory;
use overrides::Overrides;
use project::{Play, Playbook};
use serde_json::json;
use std::path::Path;
use task::{Module, Task};
use walk::Visit;

pub fn find(tree: &Tree) -> Vec<Deployed> {
    let files = &AnsibleFiles::new(tree);
    let playbooks = project::playbooks(files);
    let inventories = if playbooks.is_empty() { Vec::new() } else { project::inventories(files) };
    let fits = |playbook: &Playbook, inventory: &Inventory| {
        project::belong_together(playbook, inventory, &playbooks, files)
    };
    let overrides = &Overrides::of(files);
    let mut found = Vec::new();
    for inventory in &inventories {
        let is_of_tests = inventory.files.iter().any(|file| is_example(file));
        let meant = playbooks
            .iter()
            .filter(|playbook| fits(playbook, inventory) && (is_of_tests || !is_example(&playbook.file)));
        found.extend(follow(
            &meant.map(|book| book.plays.iter().collect::<Vec<_>>()).collect::<Vec<_>>(),
            inventory,
            overrides,
            files,
        ));
    }
    for playbook in &playbooks {
        let meant: Vec<_> = inventories.iter().filter(|inventory| fits(playbook, inventory)).collect();
        for deployed in with_unlisted_hosts(playbook, &meant, overrides, files) {
            let is_same = |known: &Deployed| {
                known.is_example == deployed.is_example
                    && (known.environment == deployed.environment || deployed.environment.is_none())
                    && known.facts.storage == deployed.facts.storage
                    && known.facts.seal == deployed.facts.seal
            };
            if !found.iter().any(is_same) {
                found.push(deployed);
            }
        }
    }
    // A role's own defaults say more than its tests do.
    if found.iter().all(|deployed| is_example(&deployed.location.file)) {
        let mains = tree.sources().filter(|source| source.file.with_extension("").ends_with("tasks/main"));
        found.extend(mains.flat_map(|main| of_role_alone(&main.location(1), overrides, files)));
    }
    if found.iter().any(|deployed| !deployed.is_example) {
        let examples: Vec<_> = found.extract_if(.., |deployed| deployed.is_example).collect();
        found[0].understood.extend(examples.iter().flat_map(Deployed::paths).cloned());
    }
    let named = found.iter().filter(|deployed| deployed.environment.is_some());
    let shared_plays: Vec<_> = named.map(|deployed| deployed.location.clone()).collect();
    for deployed in found.iter_mut().filter(|deployed| shared_plays.contains(&deployed.location)) {
        deployed.environment.get_or_insert_with(|| "default".to_owned());
    }
    found
}

fn follow(
    playbooks: &[Vec<&Play>],
    inventory: &Inventory,
    overrides: &Overrides,
    files: &AnsibleFiles,
) -> Vec<Deployed> {
    let mut runs: Vec<_> =
        playbooks.iter().map(|plays| walk::visits(plays, inventory, overrides, files)).collect();
    let Some(found) = report::deployments(&runs, inventory, files) else { return Vec::new() };
    if !found.is_empty() {
        return found;
    }
    let added: usize = runs.iter_mut().flat_map(|run| run.values_mut()).map(assume_templates).sum();
    if added == 0 { found } else { report::deployments(&runs, inventory, files).unwrap_or_default() }
}

/// Follows the plays whose hosts a dynamic inventory has, or no inventory at all.
fn with_unlisted_hosts(
    playbook: &Playbook,
    inventories: &[&Inventory],
    overrides: &Overrides,
    files: &AnsibleFiles,
) -> Vec<Deployed> {
    let mut found = Vec::new();
    let mut patterns = Vec::new();
    for play in &playbook.plays {
        let pattern = play.hosts.text();
        if patterns.contains(&pattern) {
            continue;
        }
        let lacks_hosts = |inventory: &Inventory| inventory.select(&pattern).is_empty();
        let mut open: Vec<Inventory> = inventories
            .iter()
            .copied()
            .filter(|hosts| hosts.is_dynamic && lacks_hosts(hosts))
            .cloned()
            .collect();
        if open.is_empty() && inventories.iter().all(|inventory| lacks_hosts(inventory)) {
            open.push(Inventory::default());
        }
        for mut inventory in open {
            inventory.keep_only_some_host(&pattern, &play.node.location);
            found.extend(follow(&[playbook.plays.iter().collect::<Vec<_>>()], &inventory, overrides, files));
        }
        patterns.push(pattern);
    }
    found
}

fn of_role_alone(
    main: &crate::intake::SourceLocation,
    overrides: &Overrides,
    files: &AnsibleFiles,
) -> Vec<Deployed> {
    let role = folder_of(&folder_of(&main.file));
    let node = Node::from_json(&json!({ "roles": [role.to_string_lossy()] }), main);
    let plays = vec![Play { node, imports: Vec::new(), hosts: Evaluated::of(&"all".into()) }];
    let found = with_unlisted_hosts(&Playbook { file: main.file.clone(), plays }, &[], overrides, files);
    let sentence = format!("No play uses the role of {main}, so its variables have their defaults.");
    let of_role = |found| Deployed { by: "an Ansible role", assumptions: vec![sentence.clone()], ..found };
    found.into_iter().map(of_role).collect()
}

/// Guesses that the templates of a role without a task for any are installed, and those of the roles beside
/// it that have no tasks at all. Returns how many they are.
fn assume_templates(visit: &mut Visit) -> usize {
    let before = visit.tasks.len();
    for role in visit.roles.iter().filter(|role| role.runs != Truth::No) {
        let (tree, Some(role_folder)) = (role.files.tree, role.roles.last()) else { continue };
        let tasks = |folder: &Path| tree.below(&folder.join("tasks"));
        if tasks(role_folder).any(|file| file.text.contains("template"))
            || tree.below(&role_folder.join("templates")).count() == 0
        {
            continue;
        }
        for source in tree.below(&folder_of(role_folder)) {
            let templates = folder_of(&source.file);
            let name = file_name(&source.file);
            let folder = folder_of(&templates);
            let is_beside = folder.parent() == role_folder.parent() && tasks(&folder).count() == 0;
            if templates.ends_with("templates") && (folder == *role_folder || is_beside) {
                let path = templates.join(name);
                let destination = name.trim_end_matches(".j2");
                let arguments = json!({ "src": path.to_string_lossy(), "dest": destination });
                let arguments = Node::from_json(&arguments, role.location());
                visit.tasks.push(Task {
                    module: Module::Template,
                    arguments,
                    runs: Truth::Possible,
                    ..role.clone()
                });
            }
        }
    }
    visit.tasks.len() - before
}
