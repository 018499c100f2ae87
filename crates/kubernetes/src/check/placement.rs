//! Where the pods and their data are.

use super::{Checked, Finding, Weight};
use crate::discover_cluster::Layout;
use crate::objects::{name, selects};
use serde_json::Value;

const HOSTNAME: &str = "kubernetes.io/hostname";

pub fn replicas(layout: &Layout, checked: &mut Checked) {
    let replicas = layout.replicas();
    if replicas >= 3 {
        return;
    }
    checked.findings.push(Finding {
        rule: "too-few-replicas",
        weight: Weight::Outage,
        what: "Every restart of a pod is an outage".to_owned(),
        why: "Raft needs more than half of its voters, so only three or more servers survive the loss of one",
        seen: format!("StatefulSet {}: replicas {replicas}", layout.name()),
        mend: "server: { ha: { enabled: true, replicas: 3, raft: { enabled: true } } }".to_owned(),
    });
}

pub fn anti_affinity(layout: &Layout, checked: &mut Checked) {
    if layout.replicas() < 2 {
        return;
    }
    let spec = layout.pod_spec();
    let required = &spec["affinity"]["podAntiAffinity"]["requiredDuringSchedulingIgnoredDuringExecution"];
    let keeps_apart = |rule: &Value| selects(&rule["labelSelector"], layout.pod_labels());
    let by_rule = required.as_array().into_iter().flatten().any(keeps_apart);
    let spread = spec["topologySpreadConstraints"].as_array().into_iter().flatten();
    let by_spread = spread.filter(|rule| rule["whenUnsatisfiable"] != "ScheduleAnyway").any(keeps_apart);
    if !by_rule && !by_spread {
        let nodes = nodes_of(layout);
        let shared = nodes.iter().find(|node| nodes.iter().filter(|other| other == node).count() > 1);
        let seen = match shared {
            Some(node) => format!("several pods are on the node {node}"),
            None => format!("the pods of {} have no required anti-affinity", layout.name()),
        };
        checked.findings.push(Finding {
            rule: "no-anti-affinity",
            weight: if shared.is_some() { Weight::Outage } else { Weight::Risk },
            what: "The loss of one node can take the majority away".to_owned(),
            why: "nothing keeps two servers off the same node",
            seen,
            mend: format!(
                "server: {{ affinity: {{ podAntiAffinity: {{ requiredDuringSchedulingIgnoredDuringExecution: \
                 [{{ topologyKey: {HOSTNAME}, labelSelector: {{ matchLabels: {{ component: server }} }} }}] }} }} }}"
            ),
        });
        return;
    }
    let nodes =
        layout.objects.of_kind("Node").filter(|node| node["spec"]["unschedulable"] != true).count() as u64;
    if by_rule && nodes > 0 && nodes <= layout.replicas() {
        checked.findings.push(Finding {
            rule: "no-spare-node",
            weight: Weight::Note,
            what: "The pod of a drained node waits until the node is back".to_owned(),
            why: "every node already has a server, and two may not share one, so the cluster has no reserve in the meantime",
            seen: format!("{nodes} usable nodes for {} servers", layout.replicas()),
            mend: "add a node before you drain one".to_owned(),
        });
    }
}

fn nodes_of<'o>(layout: &Layout<'o>) -> Vec<&'o str> {
    layout.pods().into_iter().filter_map(|pod| pod["spec"]["nodeName"].as_str()).collect()
}

pub fn volumes(layout: &Layout, checked: &mut Checked) {
    let templates = layout.set["spec"]["volumeClaimTemplates"].as_array().map_or(0, Vec::len);
    if templates == 0 {
        let is_raft = layout.configuration().is_some_and(|text| text.contains("\"raft\""));
        if is_raft {
            checked.findings.push(Finding {
                rule: "no-volume",
                weight: Weight::Outage,
                what: "Every pod loses its data when it is replaced".to_owned(),
                why: "the servers store their data themselves, and no volume outlives the pod",
                seen: format!("StatefulSet {} has no volumeClaimTemplates", layout.name()),
                mend: "server: { dataStorage: { enabled: true } }".to_owned(),
            });
        }
        return;
    }
    let objects = layout.objects;
    let claims = objects
        .of_kind("PersistentVolumeClaim")
        .filter(|claim| layout.pod_names().iter().any(|pod| name(claim).ends_with(&format!("-{pod}"))));
    let claims: Vec<&Value> = claims.collect();
    if claims.is_empty() || !objects.knows("PersistentVolume") {
        checked.unknown.push(
            "whether volumes can follow their pods, which needs a running cluster and the right to read \
                              PersistentVolumes"
                .to_owned(),
        );
        return;
    }
    let nodes: Vec<&Value> = objects.of_kind("Node").collect();
    let stuck = claims.iter().filter_map(|claim| {
        let volume = objects.find("PersistentVolume", claim["spec"]["volumeName"].as_str()?)?;
        is_stuck(volume, &nodes).then(|| name(claim))
    });
    let stuck: Vec<&str> = stuck.collect();
    if stuck.is_empty() {
        return;
    }
    checked.findings.push(Finding {
        rule: "volume-cannot-follow",
        weight: Weight::Risk,
        what: "A pod whose node is lost cannot start elsewhere".to_owned(),
        why: "its volume exists on that node only, so the server is away until the node is back or somebody deletes the claim",
        seen: format!("{} can be used on one node only", stuck.join(", ")),
        mend: "server: { dataStorage: { storageClass: NAME } }   # a class whose volumes any node can mount".to_owned(),
    });
}

/// Whether a volume can be used on one node only.
fn is_stuck(volume: &Value, nodes: &[&Value]) -> bool {
    let Some(terms) = volume["spec"]["nodeAffinity"]["required"]["nodeSelectorTerms"].as_array() else {
        return !volume["spec"]["hostPath"].is_null();
    };
    let by_host = terms.iter().any(|term| {
        let expressions = term["matchExpressions"].as_array().into_iter().flatten();
        expressions
            .filter(|expression| expression["key"] == HOSTNAME)
            .any(|expression| expression["values"].as_array().is_some_and(|values| values.len() == 1))
    });
    let fits = |node: &&&Value| terms.iter().any(|term| selects(term, &node["metadata"]["labels"]));
    by_host || (nodes.len() > 1 && nodes.iter().filter(fits).count() == 1)
}

pub fn resources(layout: &Layout, checked: &mut Checked) {
    let resources = &layout.container["resources"];
    let has = |kind: &str, what: &str| !resources[kind][what].is_null();
    let container = layout.container_name();
    // A limit without a request is a request too.
    if !has("requests", "memory") && !has("limits", "memory") {
        checked.findings.push(Finding {
            rule: "no-memory-request",
            weight: Weight::Risk,
            what: "When a node runs out of memory, the server is among the first to be ended".to_owned(),
            why: "pods without a request come first when a node needs memory back",
            seen: format!("the container {container} requests no memory"),
            mend: "server: { resources: { requests: { memory: 256Mi, cpu: 250m }, limits: { memory: 256Mi } } }   # with what \
                   yours uses"
                .to_owned(),
        });
    }
    if has("limits", "cpu") {
        checked.findings.push(Finding {
            rule: "cpu-limit",
            weight: Weight::Note,
            what: "A burst of requests can cost the leader its leadership".to_owned(),
            why: "a server that has used up its processor time stands still for a moment, heartbeats included",
            seen: format!("the container {container} has a limit of {} processors", resources["limits"]["cpu"]),
            mend: "remove `cpu` from server.resources.limits and keep it in requests".to_owned(),
        });
    }
}
