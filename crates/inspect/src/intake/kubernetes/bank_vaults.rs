//! Makes of a `Vault` resource the objects that the operator of Bank-Vaults would make.

use super::objects::{POD, UNKNOWN, build, kind, name};
use super::workload;
use crate::intake::deployed::Deployed;
use crate::intake::yaml_tree::Node;
use crate::intake::{AuditDevice, Code, Fact, Finding, Located};
use crate::kubecheck::check::Risk;
use crate::rules::details::{Initialisation, Kept};
use serde_json::{Value, json};
use std::path::Path;

pub fn is_resource(object: &Node) -> bool {
    kind(object) == "Vault"
        && object.text("apiVersion").is_some_and(|version| version.starts_with("vault.banzaicloud.com/"))
}

pub fn read(resource: &Node, beside: &[&Node]) -> Option<Deployed> {
    let object = |kind: &str, key: &str, mut outline: Value| {
        outline["kind"] = kind.into();
        outline["metadata"] = json!({ "name": name(resource), "namespace": "=metadata.namespace" });
        build(&outline, resource, &resource.location_of(key))
    };
    let mut selector = labels(resource);
    if resource.is_on("spec.serviceRegistrationEnabled") {
        selector["vault-active"] = true.into();
    }
    let follows_other_cluster =
        resource.text("spec.raftLeaderAddress").is_some_and(|leader| leader != "self");
    let service = json!({
        "type": "=spec.serviceType", "selector": selector, "publishNotReadyAddresses": follows_other_cluster,
    });
    let mut made = vec![
        object("ConfigMap", "spec.config", json!({ "data": { "vault.json": configuration(resource) } })),
        object("Service", "spec.serviceType", json!({ "spec": service })),
    ];
    if resource.at("spec.ingress").is_some() {
        made.push(object("Ingress", "spec.ingress", json!({ "spec": { "to": { "name": name(resource) } } })));
    }
    let mut set = object("StatefulSet", "spec", json!({ "spec": stateful_set(resource) }));
    override_pod(&mut set, resource);
    let objects: Vec<_> = made.iter().chain(beside.iter().copied()).collect();
    let mut deployed = workload::read(&set, &objects, &in_resource)?;
    deployed.by = "a Bank-Vaults resource";
    deployed.location = resource.location.clone();
    deployed.platform = Some(vaultquake_model::rehearsal::platform::Platform::Other(deployed.by.to_owned()));
    deployed.images.clear();
    // The pods are only an outline of those that the operator makes.
    for host in &mut deployed.hosts {
        host.shared_names.push("peers".to_owned());
        host.process.is_guessed = true;
        host.process.may_lack_mlock = false;
    }
    deployed.operations.notes.recovery.initialisations.extend(shares_in_secret(resource));
    deployed.facts.audit = audit(resource).or(deployed.facts.audit);
    if resource.at("spec.raftLeaderAddress").is_some() {
        deployed.facts.nodes =
            deployed.facts.nodes.made_uncertain("other Kubernetes clusters may run further nodes");
    }
    Some(deployed)
}

/// A Secret is also the operator's default.
fn shares_in_secret(resource: &Node) -> Option<Located<Initialisation>> {
    let mut stores = resource.entries_at("spec.unsealConfig").iter();
    if !stores.all(|(key, _)| matches!(&**key, "kubernetes" | "options")) {
        return None;
    }
    Some(Located {
        value: Initialisation { has_spare_share: None, kept: Some(Kept::InKubernetesSecret) },
        location: resource.location_of("spec.unsealConfig.kubernetes"),
    })
}

fn labels(resource: &Node) -> Value {
    json!({ "app.kubernetes.io/name": "vault", "vault_cr": name(resource) })
}

fn scheme(resource: &Node) -> &'static str {
    let key = "spec.config.listener.tcp.tls_disable";
    if resource.is_on(key) || resource.text(key) == Some("1") { "http" } else { "https" }
}

fn configuration(resource: &Node) -> String {
    let Some(mut config) = resource.at("spec.config").filter(|config| !config.entries().is_empty()).cloned()
    else {
        return UNKNOWN.to_owned();
    };
    let mut add = |key: &str, value: Value| {
        if config.at(key).is_none() {
            config.set(key, Node::from_json(&value, &resource.location));
        }
    };
    if resource.is_on("spec.serviceRegistrationEnabled") {
        add("service_registration", json!({ "kubernetes": { "namespace": "own" } }));
    }
    if resource.at("spec.config.storage.raft").is_some() {
        // The sidecar joins each pod through the service, as this would.
        add(
            "storage.raft.retry_join",
            json!([{ "leader_api_addr": format!("{}://peers:8200", scheme(resource)) }]),
        );
        if !resource.text("spec.image").is_some_and(|image| image.contains(":1.")) {
            add("disable_mlock", true.into());
        }
    }
    format!("{:#}\n", config.to_json())
}

fn stateful_set(resource: &Node) -> Value {
    let or = |key: &str, default: Value| resource.at(key).map_or(default, |_| format!("={key}").into());
    let request = |query: &str| {
        let path = format!("/v1/sys/health?standbyok=true{query}");
        json!({ "path": path, "port": 8200, "scheme": scheme(resource).to_uppercase() })
    };
    let variables =
        ["VAULT_K8S_POD_NAME", "VAULT_API_ADDR"].map(|name| json!({ "name": name, "value": UNKNOWN }));
    let server = json!({
        "name": "vault",
        "image": or("spec.image", "hashicorp/vault:latest".into()),
        "command": ["vault", "server", "-config=/vault/config"],
        "env": [variables, "=spec.vaultEnvsConfig"],
        "resources": or("spec.resources.vault", json!({ "requests": { "memory": "256Mi" } })),
        "livenessProbe": { "httpGet": request("") },
        "readinessProbe": {
            "httpGet": request("&perfstandbyok=true"), "periodSeconds": 5, "failureThreshold": 2,
        },
        "volumeMounts": [{ "name": "config", "mountPath": "/vault/config" }, "=spec.volumeMounts"],
    });
    let unsealer =
        json!({ "name": "bank-vaults", "image": "bank-vaults", "command": ["bank-vaults", "unseal"] });
    let apart = resource.text("spec.podAntiAffinity").map(|label| {
        let rule = json!({ "topologyKey": label, "labelSelector": { "matchLabels": labels(resource) } });
        json!({ "podAntiAffinity": { "requiredDuringSchedulingIgnoredDuringExecution": [rule] } })
    });
    let pod = json!({
        "affinity": or("spec.affinity", json!(apart)),
        "nodeSelector": "=spec.nodeSelector",
        "serviceAccountName": "=spec.serviceAccount",
        "containers": [server, unsealer, "=spec.vaultContainers"],
        "volumes": [{ "name": "config", "configMap": { "name": name(resource) } }, "=spec.volumes"],
    });
    let mut all_labels = labels(resource);
    for (label, value) in resource.entries_at("spec.vaultLabels") {
        all_labels[label] = value.to_json();
    }
    json!({
        "replicas": "=spec.size",
        "selector": { "matchLabels": labels(resource) },
        "template": { "metadata": { "labels": all_labels }, "spec": pod },
        "volumeClaimTemplates": "=spec.volumeClaimTemplates",
    })
}

/// The operator appends to lists, and merges everything else.
fn override_pod(set: &mut Node, resource: &Node) {
    fn merge(target: &mut Node, given: Option<&Node>) {
        for (key, node) in given.into_iter().flat_map(Node::entries).filter(|(key, _)| key != "containers") {
            let field = target.entry(key, &node.location);
            if node.items().is_empty() {
                field.merge(node.clone());
            } else {
                field.make_list().extend_from_slice(node.items());
            }
        }
    }
    let pod = POD.split('.').fold(set, |node, key| node.entry(key, &resource.location));
    merge(pod, resource.at("spec.vaultPodSpec"));
    if let Some(server) = pod.entry("containers", &resource.location).make_list().first_mut() {
        merge(
            server,
            resource
                .list("spec.vaultPodSpec.containers")
                .iter()
                .find(|container| container.text("name") == Some("vault")),
        );
        merge(server, resource.at("spec.vaultContainerSpec"));
    }
}

fn in_resource(Risk { mut finding, .. }: Risk) -> Option<Finding> {
    let field = match finding.code {
        // The operator takes care of these, or leaves no choice.
        Code::RollingUpdate
        | Code::LivenessOfSealed
        | Code::FileNotMounted
        | Code::MlockDenied
        | Code::PodSecurity
        | Code::CertificateNotReloaded
        | Code::NotReadyAddresses
        | Code::ImageNeedsCapability
        | Code::ProbeNeverPasses
        | Code::Quota
        | Code::LimitRange => return None,
        Code::NoVolume => {
            let advice = "Back the store up. Then mount one of `spec.volumeClaimTemplates` at its path, \
                          with `spec.volumeMounts`.";
            return Some(finding.advising(advice));
        }
        Code::TooFewReplicas => "spec.size",
        Code::NoAntiAffinity => "spec.affinity",
        Code::LivenessOfStandby | Code::LivenessWithoutLeader | Code::LivenessTooTight => {
            "spec.vaultContainerSpec"
        }
        _ => return Some(finding),
    };
    *finding.fix.advice.get_or_insert_default() += &format!(" In this resource, use `{field}`.");
    Some(finding)
}

/// The devices that the operator enables.
fn audit(resource: &Node) -> Fact<Vec<Located<AuditDevice>>> {
    let device = |entry: &Node| {
        let value = match (entry.text("type")?, entry.text("options.file_path")) {
            ("file", Some("stdout" | "/dev/stdout")) => AuditDevice::Stdout,
            ("file", Some(path)) if path.starts_with('/') => {
                AuditDevice::File(Path::new(path).parent()?.into())
            }
            ("socket", _) => AuditDevice::Socket,
            ("syslog", _) => AuditDevice::Syslog,
            _ => return None,
        };
        Some(Located { value, location: entry.location.clone() })
    };
    let key = "spec.externalConfig.audit";
    let devices: Option<Vec<_>> = resource.list(key).iter().map(device).collect();
    devices
        .filter(|all| !all.is_empty())
        .map_or(Fact::Unknown, |all| Fact::Read(all, resource.location_of(key)))
}
