//! What drains, evictions and updates will do.

use super::{Checked, Finding, Weight};
use crate::discover_cluster::Layout;
use crate::objects::{label, name, selects};
use serde_json::Value;

/// How many pods an eviction may leave away, by a budget for this many pods.
fn allowed(budget: &Value, pods: u64) -> Option<u64> {
    let count = |value: &Value| match value {
        Value::Number(number) => number.as_u64(),
        // Kubernetes rounds shares up.
        Value::String(share) => {
            let percent: u64 = share.strip_suffix('%')?.parse().ok()?;
            Some((pods * percent).div_ceil(100))
        }
        _ => None,
    };
    match count(&budget["spec"]["maxUnavailable"]) {
        Some(away) => Some(away.min(pods)),
        None => count(&budget["spec"]["minAvailable"]).map(|there| pods.saturating_sub(there)),
    }
}

pub fn budget(layout: &Layout, checked: &mut Checked) {
    if !layout.objects.knows("PodDisruptionBudget") {
        checked.unknown.push("the disruption budget, because it may not be read".to_owned());
        return;
    }
    let mend = "server: { ha: { disruptionBudget: { enabled: true, maxUnavailable: 1 } } }".to_owned();
    let pods = layout.replicas();
    let can_miss = pods.saturating_sub(1) / 2;
    let mut budgets = layout
        .objects
        .of_kind("PodDisruptionBudget")
        .filter(|budget| selects(&budget["spec"]["selector"], layout.pod_labels()));
    let Some(budget) = budgets.next() else {
        if pods > 1 {
            checked.findings.push(Finding {
                rule: "no-budget",
                weight: Weight::Outage,
                what: "Two nodes that are drained together take the majority away".to_owned(),
                why: "only a disruption budget makes the second drain wait until the first pod is back",
                seen: format!("no PodDisruptionBudget selects the pods of {}", layout.name()),
                mend,
            });
        }
        return;
    };
    let seen = || format!("PodDisruptionBudget {}: {}", name(budget), limits(budget));
    match allowed(budget, pods) {
        Some(0) => checked.findings.push(Finding {
            rule: "budget-of-none",
            weight: Weight::Risk,
            what: "No node with one of these pods can be drained".to_owned(),
            why: "the budget refuses every eviction, so upgrades of nodes hang until somebody deletes the pod by hand",
            seen: seen(),
            mend,
        }),
        Some(away) if away > can_miss => checked.findings.push(Finding {
            rule: "budget-too-large",
            weight: Weight::Outage,
            what: format!("Drains may take {away} of {pods} servers away, and the majority with them"),
            why: "Raft needs more than half of its voters",
            seen: seen(),
            mend,
        }),
        _ => {}
    }
}

fn limits(budget: &Value) -> String {
    let limits = ["maxUnavailable", "minAvailable"].into_iter().filter_map(|key| {
        let value = &budget["spec"][key];
        (!value.is_null()).then(|| format!("{key}: {}", value.to_string().trim_matches('"')))
    });
    limits.collect::<Vec<_>>().join(", ")
}

/// Only seen on a running cluster.
pub fn sealed_pods(layout: &Layout, checked: &mut Checked) {
    let is_ready = |pod: &Value| {
        let mut conditions = pod["status"]["conditions"].as_array().into_iter().flatten();
        conditions.any(|condition| condition["type"] == "Ready" && condition["status"] == "True")
    };
    for pod in layout.pods() {
        if pod["status"].is_null() || is_ready(pod) {
            continue;
        }
        let pod_name = name(pod);
        let is_sealed = label(pod, layout.product.sealed_label()) == Some("true");
        let phase = pod["status"]["phase"].as_str().unwrap_or("unknown");
        let (namespace, program) = (layout.namespace(), layout.product.program());
        checked.findings.push(Finding {
            rule: "not-ready",
            weight: Weight::Outage,
            what: format!("{pod_name} serves nobody, and the next drain hangs"),
            why: "the budget counts it as away, so it refuses to evict any other pod until this one is ready",
            seen: match is_sealed {
                true => format!("{pod_name} is sealed"),
                false => format!("{pod_name} is not ready; its phase is {phase}"),
            },
            mend: match is_sealed {
                true => format!("kubectl -n {namespace} exec -it {pod_name} -- {program} operator unseal"),
                false => format!("kubectl -n {namespace} describe pod {pod_name}"),
            },
        });
    }
}

pub fn update_strategy(layout: &Layout, checked: &mut Checked) {
    let strategy = layout.set["spec"]["updateStrategy"]["type"].as_str().unwrap_or("RollingUpdate");
    if strategy == "OnDelete" || layout.replicas() < 2 {
        return;
    }
    checked.findings.push(Finding {
        rule: "rolling-update",
        weight: Weight::Risk,
        what: "An update replaces the pods too fast, and the leader at any moment".to_owned(),
        why: "Kubernetes goes on when a pod is ready, which is up to 20 s before the server may vote again; with two away, \
              nobody leads for over a minute",
        seen: format!("StatefulSet {}: updateStrategy {strategy}", layout.name()),
        mend: "server: { updateStrategyType: OnDelete }   # then delete the pods one by one, the leader last".to_owned(),
    });
}

/// With `OnDelete`, pods keep their old version until they are deleted.
pub fn old_revisions(layout: &Layout, checked: &mut Checked) {
    let Some(newest) = layout.set["status"]["updateRevision"].as_str() else { return };
    let is_old = |pod: &&Value| label(pod, "controller-revision-hash").is_some_and(|hash| hash != newest);
    let old: Vec<_> = layout.pods().into_iter().filter(is_old).map(name).collect();
    if old.is_empty() {
        return;
    }
    checked.findings.push(Finding {
        rule: "old-revision",
        weight: Weight::Risk,
        what: "The next drain or crash is an upgrade as well".to_owned(),
        why: "these pods still run what the StatefulSet was before its last change, and come back with what it is now",
        seen: format!("{} are not of revision {newest}", old.join(", ")),
        mend: format!("kubectl -n {} delete pod {}   # one by one, the leader last", layout.namespace(), old[0]),
    });
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn budgets_are_counted_as_kubernetes_does_it() {
        let of = |spec: Value, pods| allowed(&json!({ "spec": spec }), pods);
        assert_eq!(of(json!({ "maxUnavailable": 1 }), 3), Some(1));
        assert_eq!(of(json!({ "maxUnavailable": "34%" }), 3), Some(2));
        assert_eq!(of(json!({ "minAvailable": 2 }), 3), Some(1));
        assert_eq!(of(json!({ "minAvailable": "51%" }), 5), Some(2));
        assert_eq!(of(json!({}), 3), None);
    }
}
