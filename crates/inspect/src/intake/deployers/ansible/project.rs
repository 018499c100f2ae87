//! Finds the playbooks, and the inventories with which each can be run.

use super::files::{AnsibleFiles, is_example, is_yaml};
use super::inventory::Inventory;
use crate::intake::Source;
use crate::intake::budget::{Budget, Limit};
use crate::intake::template::jinja::{Evaluated, Scope};
use crate::intake::tree::{file_name, folder_of, normalised};
use crate::intake::yaml_tree::Node;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

const IMPORTS: [&str; 3] = ["import_playbook", "ansible.builtin.import_playbook", "include"];
const IMPORTS_MAX: usize = 200;

pub struct Play {
    pub node: Node,
    /// The entries that import its playbook, whose variables and conditions it inherits.
    pub imports: Vec<Node>,
    pub hosts: Evaluated,
}

pub struct Playbook {
    pub file: PathBuf,
    pub plays: Vec<Play>,
}

/// Playbooks that no other playbook imports.
pub fn playbooks(files: &AnsibleFiles) -> Vec<Playbook> {
    let may_be = |source: &&Source| {
        is_yaml(source)
            && (source.text.contains("hosts:") || source.text.contains("import_playbook"))
            && !source.text.lines().any(|line| line.starts_with("apiVersion:"))
    };
    let mut all = Vec::new();
    let mut imported = BTreeSet::new();
    for source in files.tree.sources().filter(may_be) {
        let mut reached = Vec::new();
        all.push(Playbook { file: source.file.clone(), plays: plays(source, &[], files, &mut reached) });
        imported.extend(reached.into_iter().filter(|file| *file != source.file && !is_example(&source.file)));
    }
    all.retain(|playbook| !playbook.plays.is_empty() && !imported.contains(&playbook.file));
    all
}

fn plays(source: &Source, imports: &[Node], files: &AnsibleFiles, reached: &mut Vec<PathBuf>) -> Vec<Play> {
    let mut all = Vec::new();
    for node in files.document(source).iter().flat_map(|document| document.items()) {
        let is_new = |other: &&Source| imports.iter().all(|import| import.location.file != other.file);
        if let Some(hosts) = node.get("hosts") {
            let layers = [node].into_iter().chain(imports).map(|node| files.layer(node.get("vars")));
            let scope = layers.fold(Scope::default(), Scope::with);
            let hosts =
                Evaluated::of(&Budget::for_file(&source.file, || scope.expand(&hosts.plain_text().into())));
            all.push(Play { node: node.clone(), imports: imports.to_vec(), hosts });
        } else if let Some(name) = IMPORTS.iter().find_map(|key| node.get(key)?.as_text())
            && let Some(other) = files.tree.get(&folder_of(&source.file).join(name)).filter(is_new)
        {
            if reached.len() >= IMPORTS_MAX {
                Budget::record(&source.file, Limit::Count(IMPORTS_MAX, "imported playbooks"));
                break;
            }
            reached.push(other.file.clone());
            all.extend(plays(other, &[imports, std::slice::from_ref(node)].concat(), files, reached));
        }
    }
    all
}

/// Each file is an inventory, unless ansible.cfg names its folder.
pub fn inventories(files: &AnsibleFiles) -> Vec<Inventory> {
    let configs = files.tree.sources().filter(|source| source.file.ends_with("ansible.cfg"));
    let configured: Vec<_> =
        configs.flat_map(|config| files.configured(&folder_of(&config.file), "inventory")).collect();
    let mut found = BTreeMap::<PathBuf, Inventory>::new();
    for source in files.tree.sources() {
        let path = normalised(&source.file);
        let folder = folder_of(&source.file);
        if configured.contains(&path) || may_be_inventory(source, files) {
            found
                .entry(if configured.contains(&folder) { folder } else { path })
                .or_default()
                .add_file(source, files);
        }
    }
    found.into_values().filter(|inventory| inventory.is_dynamic || !inventory.hosts.is_empty()).collect()
}

fn may_be_inventory(source: &Source, files: &AnsibleFiles) -> bool {
    let parts = || source.file.iter().rev().take(3).filter_map(|part| part.to_str());
    let name = file_name(&source.file);
    let is_other =
        parts().any(|part| matches!(part, "group_vars" | "host_vars" | "templates" | "defaults" | "vars"));
    if is_other || name.starts_with('.') {
        return false;
    }
    let is_named = parts().any(|part| part.contains("inventor") || part.contains("hosts"));
    let has_section = || source.text.lines().any(|line| line.starts_with('['));
    if is_yaml(source) {
        let is_group = |node: &Node| {
            node.entries().iter().all(|(key, _)| matches!(&**key, "hosts" | "children" | "vars"))
        };
        let has_groups = || files.document(source).is_some_and(|node| node.children().all(is_group));
        return is_named
            || source.text.starts_with("plugin:")
            || source.text.contains("hosts:") && has_groups();
    }
    match source.file.extension().and_then(|ending| ending.to_str()) {
        Some("py" | "sh") => is_named,
        None | Some("ini") => is_named || has_section() && !source.text.starts_with("#!"),
        Some(_) => is_named && has_section(),
    }
}

/// Whether the playbook can be meant for the inventory: no other ansible.cfg or playbook is nearer to that.
pub fn belong_together(
    playbook: &Playbook,
    inventory: &Inventory,
    all: &[Playbook],
    files: &AnsibleFiles,
) -> bool {
    let Some(path) = inventory.files.first().map(|file| normalised(file)) else { return false };
    let playbook_folder = folder_of(&playbook.file);
    let is_project = |folder: &&Path| {
        files.tree.get(&folder.join("ansible.cfg")).is_some()
            || all.iter().any(|other| normalised(&other.file).starts_with(folder))
    };
    files.configured(&playbook_folder, "inventory").iter().any(|named| path.starts_with(named))
        || path.ancestors().find(is_project).is_some_and(|project| playbook_folder.starts_with(project))
}

/// The folder of a role, as seen from that of a playbook or of another role.
pub fn role_folder(name: &str, from: &Path, files: &AnsibleFiles) -> Option<PathBuf> {
    let has = |folder: &Path, part: &str| files.tree.below(&folder.join(part)).next().is_some();
    let is_role = |folder: &PathBuf| {
        ["tasks", "meta", "templates", "defaults", "vars"].iter().any(|part| has(folder, part))
    };
    let mut roots = vec![from.join("roles")];
    roots.extend(files.configured(from, "roles_path"));
    roots.extend(from.ancestors().take(4).flat_map(|folder| [folder.join("roles"), folder.to_owned()]));
    let mut candidates: Vec<_> = roots.iter().map(|root| root.join(name)).collect();
    if let [namespace, collection, role] = name.split('.').collect::<Vec<_>>()[..] {
        for folder in from.ancestors() {
            candidates.push(
                folder.join(format!("collections/ansible_collections/{namespace}/{collection}/roles/{role}")),
            );
            let manifest = files.tree.get(&folder.join("galaxy.yml")).and_then(|file| files.document(file));
            if manifest.is_some_and(|manifest| manifest.text("name") == Some(collection)) {
                candidates.push(folder.join("roles").join(role));
            }
        }
    }
    candidates.iter().map(|folder| normalised(folder)).find(is_role)
}
