//! Advice for manifests that no official chart has made. Such a chart ignores the official keys, so each is
//! replaced by the field of the manifests that it sets.

use super::finding::{Change, Edit, Fix};
use crate::kubecheck::installation::Installation;

/// Keys of the official charts, and what they set. A key comes before those that it begins with.
const FIELDS: [(&str, &str); 39] = [
    ("global.tlsDisable", "plain HTTP in the probes and in the addresses of the variables"),
    ("injector.webhook.failurePolicy", "the webhook's failurePolicy"),
    (
        "injector.podDisruptionBudget.maxUnavailable",
        "maxUnavailable of a PodDisruptionBudget for the injector",
    ),
    ("injector.replicas", "spec.replicas of the injector's Deployment"),
    ("server.affinity", "the pod's affinity"),
    ("server.dataStorage.enabled", "a volumeClaimTemplate for the store"),
    ("server.dataStorage.mountPath", "the mountPath of the store's volume"),
    ("server.dataStorage.storageClass", "storageClassName of the volumeClaimTemplate"),
    ("server.dataStorage", "a volumeClaimTemplate"),
    ("server.dev.enabled", "`-dev` in the container's command"),
    ("server.enterpriseLicense", "the variable VAULT_LICENSE_PATH"),
    ("server.extraContainers", "the pod's containers"),
    ("server.extraEnvironmentVars", "the container's env"),
    ("server.extraInitContainers", "the pod's initContainers"),
    ("server.extraLabels", "the pod's labels"),
    ("server.ha.apiAddr", "the variable for the API address"),
    ("server.ha.clusterAddr", "the variable for the cluster address"),
    ("server.ha.disruptionBudget.enabled", "a PodDisruptionBudget for the servers"),
    ("server.ha.disruptionBudget.maxUnavailable", "maxUnavailable of the servers' PodDisruptionBudget"),
    ("server.ha.raft.config", "the server's configuration"),
    ("server.ha.raft.enabled", "Raft as the storage"),
    ("server.ha.raft.setNodeId", "the pod's name as the Raft node id"),
    ("server.ha.replicas", "spec.replicas of the StatefulSet"),
    ("server.image.tag", "the tag of the container's image"),
    ("server.livenessProbe", "the container's livenessProbe"),
    ("server.networkPolicy.ingress", "the NetworkPolicy's ingress"),
    ("server.persistentVolumeClaimRetentionPolicy", "spec.persistentVolumeClaimRetentionPolicy"),
    ("server.readinessProbe", "the container's readinessProbe"),
    ("server.resources", "the container's resources"),
    ("server.service.publishNotReadyAddresses", "publishNotReadyAddresses of that Service"),
    ("server.service.standby.enabled", "a Service for the standbys"),
    (
        "server.serviceAccount.serviceDiscovery.enabled",
        "a Role that lets the servers get, update and patch their pods",
    ),
    ("server.statefulSet.securityContext.container", "the container's securityContext"),
    ("server.statefulSet.securityContext.pod", "the pod's securityContext"),
    ("server.terminationGracePeriodSeconds", "the pod's terminationGracePeriodSeconds"),
    ("server.updateStrategyType", "updateStrategy.type of the StatefulSet"),
    ("server.volumeMounts", "the container's volumeMounts"),
    ("server.volumes", "the pod's volumes"),
    ("ui.publishNotReadyAddresses", "publishNotReadyAddresses of that Service"),
];

/// Only the charts of HashiCorp and OpenBao label the pods like this, and name the headless service like
/// this.
pub fn is_official(installation: &Installation) -> bool {
    installation.pod_labels().get("component").is_some_and(|it| it == "server")
        && installation.headless_service().ends_with("-internal")
}

pub fn in_terms_of_manifests(fix: &Fix) -> Fix {
    let field =
        |text: &str| FIELDS.iter().fold(text.to_owned(), |text, (key, field)| text.replace(key, field));
    let step = |change: &Change| match change {
        Change::Set { key, .. } if key == "server.readinessProbe.enabled" => {
            "give the container a readinessProbe that runs the server's command `status`".to_owned()
        }
        Change::Set { key, value } if key.ends_with(".enabled") => {
            format!("{} {}", if value == true { "add" } else { "remove" }, field(key))
        }
        Change::Set { key, value } if key.ends_with("Probe.path") => {
            format!("let {} request {value}", field(key.trim_end_matches(".path")))
        }
        Change::Set { key, value } => format!("set {}: {value}", field(key)),
        Change::Append { key, item } => format!("add to {}: {item}", field(key)),
        Change::Remove { key } => format!("remove {}", field(key)),
        Change::Configure { key, edit } => {
            let key = if key.starts_with("server.") { "the server's configuration" } else { key };
            match edit {
                Edit::Remove { option: "disable_mlock" } => format!("set `disable_mlock = true` in {key}"),
                edit => Fix::default()
                    .and(Change::Configure { key: key.to_owned(), edit: edit.clone() })
                    .to_string(),
            }
        }
    };
    // What is said of the chart is not true of this one.
    let advice = fix.advice.iter().flat_map(|advice| advice.split("; ")).filter(|it| !it.contains("chart"));
    Fix::by_hand(fix.changes.iter().map(step).chain(advice.map(field)).collect::<Vec<_>>().join("; "))
}
