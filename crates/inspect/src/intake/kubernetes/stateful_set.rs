//! What the commands of a plan need to know of a workload, and what Kubernetes lets nobody change in it.

use super::objects::{POD, is_unevaluated, kind, name, namespace};
use crate::intake::deployed::Deployed;
use crate::intake::platform::literal_name;
use crate::intake::shell::file_name;
use crate::intake::yaml_tree::Node;
use crate::intake::{ImmutableField, Located, ServerImage};
use vaultquake_model::rehearsal::platform::{Applier, Platform, StatefulSet};

pub fn add(workload: &Node, container: &Node, deployed: &mut Deployed) {
    let image = container.text("image").unwrap_or_default();
    let pod = |list: &str| workload.list(&format!("{POD}.{list}"));
    let runs_program = |other: &&Node| {
        let words = ["command", "args"].iter().filter_map(|key| other.get(key)).map(Node::plain_text);
        let words = words.collect::<Vec<_>>().join(" ");
        !std::ptr::eq(*other, container)
            && words.split_whitespace().any(|word| matches!(file_name(word), "vault" | "bao"))
    };
    let others = pod("initContainers").iter().chain(pod("containers")).filter(runs_program);
    deployed.images = [container].into_iter().chain(others).map(image_of).collect();
    if kind(workload) != "StatefulSet" {
        deployed.platform = Some(Platform::Other(deployed.by.to_owned()));
        return;
    }
    let claims = workload.list("spec.volumeClaimTemplates");
    let labels = workload.at("metadata.labels");
    let is_of_helm = labels.and_then(|labels| labels.get("app.kubernetes.io/managed-by")).is_some();
    deployed.platform = Some(Platform::Kubernetes(StatefulSet {
        name: literal_name(name(workload)),
        namespace: namespace(workload).and_then(literal_name),
        context: None,
        headless_service: workload.text("spec.serviceName").and_then(literal_name),
        container: container.text("name").and_then(literal_name),
        image: literal_name(image),
        claims: claims.iter().filter_map(|claim| literal_name(name(claim))).collect(),
        applier: if is_of_helm { Applier::Unknown } else { Applier::Kubectl },
    }));
    let retention = workload.at("spec.persistentVolumeClaimRetentionPolicy.whenScaled");
    deployed.operations.notes.claims_deleted_when_scaled =
        retention.filter(|policy| policy.as_text() == Some("Delete")).map(|policy| policy.location.clone());
    add_immutable_fields(workload, deployed);
}

fn image_of(container: &Node) -> ServerImage {
    ServerImage {
        name: container.text("image").unwrap_or_default().to_owned(),
        location: container.location_of("image"),
        is_built: false,
        has_ipc_lock: container.mentions("IPC_LOCK") || container.is_on("securityContext.privileged"),
        has_memlock_limit: false,
        sets_capability: container.get("command").is_none() && !container.mentions("SKIP_SETCAP"),
        has_own_start: container.get("command").is_some(),
    }
}

fn add_immutable_fields(workload: &Node, deployed: &mut Deployed) {
    let claims = workload.list("spec.volumeClaimTemplates");
    let described = claims.iter().map(|claim| {
        let parts = ["spec.storageClassName", "spec.resources.requests.storage", "spec.accessModes"];
        let parts = parts.map(|path| claim.at(path).map(Node::plain_text).unwrap_or_default());
        format!("{} {}", name(claim), parts.join(" "))
    });
    let size = claims.first().map(|claim| claim.location_of("spec.resources.requests.storage"));
    let of_claims = Located {
        value: described.collect::<Vec<_>>().join(", "),
        location: size.unwrap_or(workload.location.clone()),
    };
    let field = |path: &str, default: &str| Located {
        value: workload.text(path).unwrap_or(default).to_owned(),
        location: workload.location_of(path),
    };
    let fields = [
        ("volumeClaimTemplates", of_claims),
        ("serviceName", field("spec.serviceName", "")),
        ("podManagementPolicy", field("spec.podManagementPolicy", "OrderedReady")),
    ];
    let known = fields.into_iter().filter(|(_, field)| !is_unevaluated(&field.value));
    deployed.immutable_fields.extend(known.map(|(name, field)| (ImmutableField::OfStatefulSet(name), field)));
}
