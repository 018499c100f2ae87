//! Puts together what the playbooks of one inventory say of each cluster.

use super::cluster::{Cluster, clusters};
use super::companions::Companions;
use super::files::{AnsibleFiles, is_encrypted, is_example, names_server};
use super::inventory::{Inventory, SOME_HOST};
use super::modelled;
use super::product::{self, agreed};
use super::server::AnsibleServer;
use super::task::Task;
use super::walk::Visit;
use super::written::{Disk, may_configure_server};
use crate::intake::budget::{Budget, Limit};
use crate::intake::deployed::Deployed;
use crate::intake::deployers::terraform::uncertainties::mark_all_uncertain;
use crate::intake::lists::retain_distinct;
use crate::intake::server::shape;
use crate::intake::tree::{file_name, folder_of};
use crate::intake::{Fact, Facts, FileRole};
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use vaultquake_input::client_path::is_in;

/// The servers of a playbook are compared in pairs.
const SERVERS_MAX: usize = 255;
/// The folders of a role that say what it does, and its other folders.
const LOGIC: [&str; 5] = ["tasks", "handlers", "defaults", "vars", "meta"];
const MATERIAL: [&str; 4] = ["templates", "files", "molecule", "tests"];

/// What one playbook does, by host.
pub type Run<'f> = BTreeMap<String, Visit<'f>>;

/// Returns `None` if there are too many servers.
pub fn deployments<'v>(
    runs: &'v [Run<'v>],
    inventory: &Inventory,
    files: &AnsibleFiles,
) -> Option<Vec<Deployed>> {
    let mut all = Vec::new();
    for run in runs {
        let servers: Vec<_> = run
            .iter()
            .filter_map(|(host, visit)| AnsibleServer::on(host, visit))
            .take(SERVERS_MAX + 1)
            .collect();
        if servers.len() > SERVERS_MAX {
            Budget::record(inventory.files.first()?, Limit::Count(SERVERS_MAX, "servers"));
            return None;
        }
        all.extend(clusters(servers, inventory));
    }
    all.sort_by_key(|cluster| {
        (is_example(cluster.playbook()), Reverse((cluster.servers.len(), cluster.servers[0].exists)))
    });
    let server_hosts: BTreeSet<_> =
        all.iter().flat_map(|found| &found.servers).map(|found| found.host).collect();
    let mut found = Vec::new();
    while !all.is_empty() {
        let cluster = all.remove(0);
        // Several playbooks may configure the same hosts, and nothing says which ran last.
        let rivals: Vec<_> =
            all.extract_if(.., |other| other.servers.iter().any(|server| cluster.has(server.host))).collect();
        let mut deployed = of_servers(&cluster, &rivals, inventory);
        let visits = || runs.iter().flatten().filter(|(host, _)| cluster.has(host)).map(|(_, visit)| visit);
        let installed = product::installed(&visits().flat_map(|visit| &visit.tasks).collect::<Vec<_>>());
        deployed.facts = deployed.facts.or(installed).or(product::by_variables(cluster.servers[0].task));
        if runs.len() > 1 && deployed.facts.seal.known().is_some_and(|seal| seal == "shamir") {
            let is_own = |visit: &Visit| visit.files.contains(cluster.playbook());
            if visits().filter(|visit| !is_own(visit)).any(writes_seal) {
                deployed.facts.seal = deployed.facts.seal.made_uncertain("another playbook adds a seal");
            }
        }
        let mut companions = Companions::default();
        for run in runs {
            let configures =
                |cluster: &Cluster| run.values().any(|visit| visit.files.contains(cluster.playbook()));
            let uncertainty = if rivals.iter().chain([&cluster]).any(configures) {
                None
            } else {
                Some("that is in a playbook of its own, which may not have been run")
            };
            for (host, visit) in
                run.iter().filter(|(host, _)| cluster.has(host) || !server_hosts.contains(host.as_str()))
            {
                if companions.add(host, &visit.tasks, uncertainty, &cluster, inventory) {
                    deployed.understood.extend(followed(visit, &LOGIC, files));
                }
            }
        }
        companions.add_to(&mut deployed);
        let playbook = cluster.playbook();
        let unmodelled = visits()
            .filter(|visit| visit.files.contains(playbook))
            .find_map(|visit| visit.unmodelled.clone());
        if let Some(location) = unmodelled.or_else(|| modelled::other_setting(playbook, files)) {
            mark_all_uncertain(&mut deployed, &format!("the effect of {location} is not modelled"));
        }
        visits().for_each(|visit| account_for(visit, &mut deployed, files));
        account_for_inventory(&cluster, inventory, &mut deployed, files);
        deployed.environment = environment(&cluster, inventory, found.is_empty() && all.is_empty());
        let is_open = !deployed.facts.seal.is_known() || !deployed.facts.storage.is_known();
        deployed.configurations.iter_mut().flatten().for_each(|text| text.is_uncertain |= is_open);
        retain_distinct(&mut deployed.unread, |file| (file.path.clone(), file.reason.clone()));
        found.push(deployed);
    }
    Some(found)
}

fn of_servers(cluster: &Cluster, rivals: &[Cluster], inventory: &Inventory) -> Deployed {
    let first = &cluster.servers[0];
    let mut deployed = Deployed::new("an Ansible play", first.task.play.clone());
    deployed.is_example = inventory.files.iter().chain([&first.task.play.file]).any(|file| is_example(file));
    let all = || cluster.servers.iter().chain(rivals.iter().flat_map(|rival| &rival.servers));
    let of_all = |fact: fn(&Facts) -> &Fact<String>| {
        agreed(
            &all().map(|server| fact(&server.facts).clone()).collect::<Vec<_>>(),
            "another host or playbook has another",
        )
    };
    let has_more = if all().any(|server| !cluster.has(server.host)) {
        Some("another playbook has other hosts")
    } else {
        None
    };
    deployed.facts = Facts {
        nodes: has_more.into_iter().fold(cluster.nodes(inventory), Fact::made_uncertain),
        version: of_all(|facts| &facts.version),
        storage: of_all(|facts| &facts.storage),
        seal: of_all(|facts| &facts.seal),
        ..first.facts.clone()
    };
    deployed.variables.clone_from(&first.variables);
    if first.is_in_container {
        let name = "a container that Ansible starts".to_owned();
        deployed.platform = Some(vaultquake_model::rehearsal::platform::Platform::Other(name));
    }
    deployed.take(&first.task.play.file, FileRole::AnsiblePlay);
    for server in &cluster.servers {
        if !server.texts.is_empty() {
            deployed.configurations.push(server.texts.clone());
        }
        deployed.unread.extend(server.unread.iter().cloned());
    }
    deployed.understood.extend(all().flat_map(|server| &server.texts).map(|text| text.source.file.clone()));
    deployed
        .understood
        .extend(first.role.iter().filter_map(|role| Some(role.requirement.as_ref()?.location.file.clone())));
    deployed
}

fn writes_seal(visit: &Visit) -> bool {
    let disk = Disk::after(&visit.tasks, may_configure_server);
    disk.files.iter().any(|file| shape(&file.source.text).is_some_and(|shape| shape.has_seal))
        || disk.changes.iter().any(|(_, task)| task.arguments.mentions("seal "))
}

/// The files that a visit has gone through, and those in these folders of its roles.
fn followed(visit: &Visit, parts: &[&str], files: &AnsibleFiles) -> Vec<PathBuf> {
    let roles: BTreeSet<_> = visit.roles.iter().flat_map(|role| &role.roles).collect();
    let folders = roles.into_iter().flat_map(|role| parts.iter().map(|part| role.join(part)));
    let of_roles = folders.flat_map(|folder| files.tree.below(&folder)).map(|source| &source.file);
    of_roles.chain(&visit.files).cloned().collect()
}

/// The files of a role that no task of this host uses say nothing about it.
fn account_for(visit: &Visit, deployed: &mut Deployed, files: &AnsibleFiles) {
    deployed.understood.extend(followed(visit, &[&LOGIC[..], &MATERIAL].concat(), files));
    deployed.parsed.extend(followed(visit, &LOGIC, files));
    deployed.understood.sort();
    deployed.understood.dedup();
    let matters = |task: &&Task| {
        names_server(&task.arguments.plain_text())
            || task.roles.iter().any(|role| names_server(file_name(role)))
    };
    for location in visit.lost.iter().filter(matters).map(Task::location) {
        let reason = format!(
            "the tasks that line {} includes could not be read; name the folder that has them, or see what \
             is wrong with `ansible-playbook --syntax-check`",
            location.line
        );
        deployed.leave(&location.file, reason);
    }
}

fn account_for_inventory(
    cluster: &Cluster,
    inventory: &Inventory,
    deployed: &mut Deployed,
    files: &AnsibleFiles,
) {
    inventory.files.iter().for_each(|file| deployed.take(file, FileRole::AnsibleInventory));
    let folders: BTreeSet<_> =
        inventory.files.iter().chain([&deployed.location.file]).map(|file| folder_of(file)).collect();
    let paths = folders
        .iter()
        .flat_map(|folder| ["group_vars", "host_vars", "ansible.cfg"].map(|name| folder.join(name)));
    deployed
        .understood
        .extend(paths.flat_map(|path| files.tree.below(&path)).map(|source| source.file.clone()));
    for host in cluster.servers.iter().map(|server| server.host) {
        let groups = inventory.groups_of(host).into_iter().chain(["all"]).map(|group| ("group_vars", group));
        for (kind, name) in groups.chain([("host_vars", host)]) {
            let sources = folders.iter().flat_map(|folder| files.named(&folder.join(kind), name));
            deployed.parsed.extend(sources.map(|source| source.file.clone()));
        }
    }
    let is_hidden = |path: &&PathBuf| files.tree.get(path).is_some_and(|source| is_encrypted(&source.text));
    let hidden =
        deployed.understood.iter().filter(is_hidden).filter(|path| path.to_string_lossy().contains("vars"));
    let sentence = |path: &PathBuf| {
        format!("{} is encrypted, so any variable that it could override is a guess.", path.display())
    };
    deployed.assumptions.extend(hidden.map(sentence));
    if cluster.has(SOME_HOST) {
        deployed.assumptions.push(format!(
            "No file lists the hosts for {}. To have them read, save the output of `ansible-inventory --list \
             --yaml --export` as inventory.yml beside the playbook.",
            deployed.location
        ));
    } else {
        account_for_misplaced(&folders, deployed, files);
    }
}

/// Ansible reads `group_vars` only in these folders, and not in the one above them.
fn account_for_misplaced(folders: &BTreeSet<PathBuf>, deployed: &mut Deployed, files: &AnsibleFiles) {
    let above = folder_of(&folder_of(&deployed.location.file));
    if folders.contains(&above) || folders.iter().any(|folder| folder.join("group_vars").is_symlink()) {
        return;
    }
    for source in files.tree.below(&above.join("group_vars")).filter(|source| names_server(&source.text)) {
        deployed.understood.push(source.file.clone());
        deployed.assumptions.push(format!(
            "Ansible does not read {}, because its folder is beside neither the playbook nor the inventory.",
            source.file.display()
        ));
    }
}

/// The environment is named after the inventory, and after a group if the inventory has several clusters.
fn environment(cluster: &Cluster, inventory: &Inventory, is_alone: bool) -> Option<String> {
    let common = "hosts inventory inventories vault openbao ini yml yaml json ansible";
    let telling = |path: &Path| {
        let words = file_name(path).split(['.', '-', '_']).filter(|word| !is_in(common, word));
        Some(words.collect::<Vec<_>>().join("-")).filter(|name| !name.is_empty())
    };
    let first = &cluster.servers[0];
    let file = inventory.files.first()?;
    let folder = Some(folder_of(file)).filter(|folder| !folder_of(&first.task.play.file).starts_with(folder));
    let is_exact = |group: &&str| {
        let hosts = inventory.select(group);
        hosts.len() == cluster.servers.len() && hosts.iter().all(|host| cluster.has(host))
    };
    let group = if is_alone {
        None
    } else {
        Some(inventory.groups_of(first.host).into_iter().find(is_exact).unwrap_or(first.host).to_owned())
    };
    let parts = [
        folder.and_then(|folder| telling(&folder)),
        if inventory.files.len() == 1 { telling(file) } else { None },
        group,
    ];
    Some(parts.into_iter().flatten().collect::<Vec<_>>().join("-")).filter(|name| !name.is_empty())
}
