//! Finds the servers that Terraform or OpenTofu deploys, on machines or on Kubernetes.

mod applying;
mod balancers;
mod boot;
mod checks;
mod clusters;
mod edit_warnings;
mod hazards;
mod likeness;
mod machines;
mod plays;
mod replacements;
mod settings;
#[cfg(test)]
mod tests;
pub(super) mod uncertainties;
mod workloads;

use crate::intake::deployed::Deployed;
use crate::intake::terraform::{self, Stack};
use crate::intake::{FileRole, Source, Tree, operations};

/// The result includes the `plays` of Ansible, each with the machines that seem to be its hosts.
pub(super) fn find(tree: &Tree, plays: Vec<Deployed>) -> Vec<Deployed> {
    let stacks = terraform::stacks(tree);
    let mut found = Vec::new();
    let mut hosts = Vec::new();
    for stack in &stacks {
        let deployed = of_stack(stack, tree);
        match plays::Hosts::of(stack, &deployed, &plays) {
            Some(machines) => hosts.push(machines),
            None => found.extend(deployed),
        }
    }
    found.extend(plays.into_iter().flat_map(|play| plays::joined(play, &hosts, tree)));
    found
}

fn of_stack(stack: &Stack, tree: &Tree) -> Vec<Deployed> {
    let mut found = clusters::find(stack, tree);
    found.extend(workloads::find(stack, tree));
    if found.is_empty() {
        found = likeness::find(stack, tree);
    }
    let shared = if found.len() > 1 { Some("its root module deploys several clusters") } else { None };
    for deployed in &mut found {
        deployed.environment.clone_from(&stack.environment);
        deployed.is_example = stack.is_example;
        if let Some(entry) = &stack.entry {
            deployed.location = entry.clone();
        }
        for location in &stack.skipped {
            let reason = format!("{} cannot be evaluated", location.file.display());
            uncertainties::mark_uncertain(&mut deployed.facts.product, &reason);
            uncertainties::mark_all_uncertain(deployed, &reason);
            uncertainties::leave_unread(deployed, location, "the text");
        }
        operations::read_resources(stack, shared, &mut deployed.operations);
        let loaded = stack.loaded.iter().filter_map(|path| tree.get(path));
        let arrived: Vec<_> = loaded.filter(|source| has_arrived(source, deployed)).collect();
        deployed.understood.extend(arrived.iter().map(|source| source.file.clone()));
        deployed.files.retain(|file| !stack.files.contains(&file.path));
        for file in &stack.files {
            deployed.take(file, FileRole::Terraform);
        }
    }
    found
}

/// Whether a file that an expression has read is the origin of the configuration or of an installed text.
fn has_arrived(source: &Source, deployed: &Deployed) -> bool {
    let has = |word| source.text.contains(word);
    let literal = || source.text.lines().filter(|line| !line.contains(['$', '%'])).map(str::trim);
    let is_rendering = |installed: &Source| literal().all(|line| installed.text.contains(line));
    !deployed.configurations.is_empty() && has("listener") && (has("storage") || has("backend"))
        || deployed.sources().any(is_rendering)
}
