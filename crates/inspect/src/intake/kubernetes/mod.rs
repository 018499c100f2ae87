//! Reads a deployment in Kubernetes. Values of the official charts and resources of Bank-Vaults first become
//! the objects that they stand for. The facts are taken from objects only, and the rules of `kube check`
//! judge them.

mod alerts;
mod bank_vaults;
mod chart;
mod configuration;
mod hazards;
mod jobs;
mod monitors;
mod objects;
mod pods;
mod release;
mod route;
mod stand_ins;
mod stateful_set;
#[cfg(test)]
mod tests;
mod workload;

pub(crate) use alerts::restore_alert_lines;
pub(crate) use chart::HelmRelease;
pub(crate) use objects::{kind, name};
pub(crate) use release::{NO_REPLICAS, of_release, runs_servers};

use crate::intake::deployed::Deployed;
use crate::intake::yaml_tree::Node;
use crate::intake::{Deployment, Harm, Unsealer};
use crate::kubecheck::check::harm_with_unsealer;

/// One deployment for each workload with servers, and for each resource of Bank-Vaults.
pub(crate) fn of_objects(objects: &[Node]) -> Vec<Deployed> {
    let all: Vec<_> = objects.iter().collect();
    // The objects of a running cluster have both the resource and what its operator has made of it.
    let is_of_operator = |workload: &Node| {
        let owner = workload.text("metadata.labels.vault_cr");
        objects.iter().any(|other| bank_vaults::is_resource(other) && Some(objects::name(other)) == owner)
    };
    let read = |object: &Node| {
        if bank_vaults::is_resource(object) {
            bank_vaults::read(object, &all)
        } else if is_of_operator(object) {
            None
        } else {
            workload::read(object, &all, &|risk| Some(risk.finding))
        }
    };
    objects.iter().filter_map(read).collect()
}

pub(crate) fn is_server(object: &Node) -> bool {
    bank_vaults::is_resource(object) || objects::server_container(object).is_some()
}

/// Weighs the findings by what other files show and by what the user states. Called when all has been read.
pub(crate) fn complete(deployment: &mut Deployment) {
    if deployment.facts.unseal.known().is_some_and(|unsealer| *unsealer != Unsealer::People) {
        for finding in deployment.findings.iter_mut().filter(|finding| finding.harm == Harm::NeedsPerson) {
            finding.harm = harm_with_unsealer(finding.code).unwrap_or(finding.harm);
        }
    }
}
