//! What drains, evictions and updates will do.

use super::probes::is_ready_when_sealed;
use crate::kubecheck::check::finding::{Checked, Code, Fix};
use crate::kubecheck::check::server::{Election, Server};
use crate::kubecheck::installation::Product;
use crate::kubecheck::resources::{is_ready, items, label, name};
use k8s_openapi::api::core::v1::Pod;
use k8s_openapi::api::policy::v1::{PodDisruptionBudget, PodDisruptionBudgetSpec};
use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;
use serde_json::json;

/// How many pods an eviction may leave away, by a budget for this many pods.
fn allowed(budget: &PodDisruptionBudgetSpec, pods: u64) -> Option<u64> {
    let count = |value: &IntOrString| match value {
        IntOrString::Int(number) => u64::try_from(*number).ok(),
        // Kubernetes rounds shares up.
        IntOrString::String(share) => {
            Some((pods * u64::from(share.strip_suffix('%')?.parse::<u8>().ok()?)).div_ceil(100))
        }
    };
    match &budget.max_unavailable {
        Some(away) => Some(count(away)?.min(pods)),
        None => Some(pods.saturating_sub(count(budget.min_available.as_ref()?)?)),
    }
}

pub fn budget(server: &Server, checked: &mut Checked) {
    if !server.has_read::<PodDisruptionBudget>("the disruption budget", checked) {
        return;
    }
    let pods = server.replicas();
    let is_raft = server.election() == Election::Raft;
    let (can_miss, lost) = if is_raft {
        (pods.saturating_sub(1) / 2, "the majority")
    } else {
        (pods.saturating_sub(1), "the last server")
    };
    let of_one = Fix::set("server.ha.disruptionBudget.enabled", true)
        .and_set("server.ha.disruptionBudget.maxUnavailable", 1);
    let fix = match (can_miss, server.election()) {
        (0, Election::Raft) => of_one.and_set("server.ha.replicas", 3),
        (0, Election::Lock) => of_one.and_set("server.ha.replicas", 2),
        (0, _) => Fix::set("server.ha.disruptionBudget.enabled", false).advise("a drain is then an outage"),
        _ => of_one,
    };
    let budgets = server.near(&server.resources.budgets).filter_map(|budget| {
        let spec = budget.spec.as_ref()?;
        if server.is_selected_by(&spec.selector) { Some((budget, spec)) } else { None }
    });
    let budgets: Vec<_> = budgets.collect();
    let (budget, spec) = match budgets[..] {
        [only] => only,
        [] if pods < 2 => return,
        [] => {
            return checked
                .error(
                    Code::NoBudget,
                    server.set,
                    format!("Nodes that are drained together can take {lost} away"),
                )
                .reason("only a disruption budget makes the second drain wait until the first pod is back")
                .seen(format!("no PodDisruptionBudget selects the pods of {}", server.name()))
                .fix(fix);
        }
        [(first, _), (second, _), ..] => {
            return checked
                .warn(Code::SeveralBudgets, second, "No node with one of these pods can be drained")
                .reason("Kubernetes refuses to evict a pod that has more than one budget")
                .seen(format!("the PodDisruptionBudgets {} and {} select them", name(first), name(second)))
                .fix(Fix::by_hand("keep one of them"));
        }
    };
    let fix = if name(budget) == server.name() && server.is_chart_ha() {
        fix
    } else {
        Fix::by_hand(format!(
            "let {} allow one pod to be away, and have enough servers for that",
            name(budget)
        ))
    };
    let key = if spec.max_unavailable.is_some() { "maxUnavailable" } else { "minAvailable" };
    let limit = spec.max_unavailable.as_ref().or(spec.min_available.as_ref());
    let Some(away) = allowed(spec, pods) else { return };
    let finding = match away {
        0 => {
            checked.warn(Code::BudgetOfNone, budget, "No node with one of these pods can be drained").reason(
                "the budget refuses every eviction, so upgrades of nodes hang until somebody deletes the \
             pod by hand",
            )
        }
        _ if away > can_miss => checked
            .error(
                Code::BudgetTooLarge,
                budget,
                format!("Drains may take {away} of {pods} servers away, and {lost} with them"),
            )
            .reason(if is_raft { "Raft needs more than half of its voters" } else { "one server must stay" }),
        _ => return,
    };
    finding.seen(format!("PodDisruptionBudget {}: {key}: {}", name(budget), json!(limit))).fix(fix);
}

/// Only seen on a running cluster.
pub fn pods(server: &Server, checked: &mut Checked) {
    let pods = server.pods();
    if let Some(absent) =
        server.pod_names().iter().find(|pod| server.resources.is_live && server.pod(pod).is_none())
    {
        checked
            .error(
                Code::NotReady,
                server.set,
                format!("Only {} of {} pods exist", pods.len(), server.replicas()),
            )
            .reason("Kubernetes has refused a pod, or waits until the one before it is ready")
            .seen(format!("there is no pod {absent}"))
            .fix(Fix::by_hand(server.kubectl(&["describe", "statefulset", server.name()])));
    }
    for pod in pods {
        let Some(status) = &pod.status else { continue };
        let name = name(pod);
        // During a move, a pod runs another product than the template has.
        let product = [server.product, Product::Vault, Product::OpenBao]
            .into_iter()
            .find(|it| label(pod, it.sealed_label()).is_some());
        let is_sealed = product.is_some_and(|product| label(pod, product.sealed_label()) == Some("true"));
        let program = product.unwrap_or(server.product).binary();
        let unseal = server.kubectl(&["exec", "-it", name, "--", program, "operator", "unseal"]);
        let is_running = items(&status.container_statuses)
            .iter()
            .all(|it| it.state.as_ref().is_none_or(|it| it.running.is_some()));
        if !is_ready(pod) {
            let (seen, fix) = if is_sealed && is_running {
                (format!("{name} is sealed"), unseal)
            } else {
                (
                    format!("{name} is not ready: {}", state_of(pod)),
                    server.kubectl(&["describe", "pod", name]),
                )
            };
            checked
                .error(Code::NotReady, pod, format!("{name} serves nobody, and the cluster has less reserve"))
                .reason("a budget counts it as away, so the next drain hangs until it is ready")
                .seen(seen)
                .fix(Fix::by_hand(fix));
        } else if is_sealed {
            checked
                .error(Code::SealedButReady, pod, format!("{name} is sealed, and counts as ready"))
                .reason("clients are sent to it, and the budget lets a drain take a second server away")
                .seen(format!("{name} has labelled itself as sealed"))
                .fix(Fix::by_hand(unseal));
        } else if product.is_none()
            && server.container.readiness_probe.as_ref().is_none_or(|it| server.status_address(it).is_none())
        {
            checked.cannot_see("whether a pod is sealed now: they have no label that tells");
        }
    }
}

fn state_of(pod: &Pod) -> &str {
    let containers = pod.status.iter().flat_map(|status| items(&status.container_statuses));
    let waiting =
        containers.into_iter().find_map(|it| it.state.as_ref()?.waiting.as_ref()?.reason.as_deref());
    waiting.or_else(|| pod.status.as_ref()?.phase.as_deref()).unwrap_or("its state is unknown")
}

pub fn update_strategy(server: &Server, checked: &mut Checked) {
    let strategy =
        server.spec.update_strategy.as_ref().and_then(|it| it.type_.as_deref()).unwrap_or("RollingUpdate");
    let seals_all = server.unseals_itself() == Some(false) && is_ready_when_sealed(server);
    let has_voters = matches!(server.election(), Election::Raft | Election::Unknown);
    if strategy == "OnDelete" || server.replicas() < 2 || !(has_voters || seals_all) {
        return;
    }
    let reason = match server.election() {
        _ if seals_all => "a sealed pod counts as ready, so Kubernetes goes on until all servers are sealed",
        Election::Raft => {
            "Kubernetes goes on when a pod is ready, which is up to 20 s before the server may vote again; \
             with two away, nobody leads for over a minute"
        }
        _ => "Kubernetes goes on when a pod is ready, without regard to who leads",
    };
    checked
        .warn(
            Code::RollingUpdate,
            server.set,
            "An update replaces the pods too fast, and the leader at any moment",
        )
        .reason(reason)
        .seen(format!("StatefulSet {}: updateStrategy {strategy}", server.name()))
        .fix(Fix::set("server.updateStrategyType", "OnDelete").advise(
            "after a change, delete the pods one by one, the leader last, and wait until each votes again",
        ));
}

/// With `OnDelete`, pods keep their old version until they are deleted.
pub fn old_revisions(server: &Server, checked: &mut Checked) {
    let Some(newest) = server.set.status.as_ref().and_then(|it| it.update_revision.as_deref()) else {
        return;
    };
    let mut old = server.pods();
    old.retain(|pod| label(*pod, "controller-revision-hash").is_some_and(|hash| hash != newest));
    old.sort_by_key(|pod| {
        [Product::Vault, Product::OpenBao].map(|it| label(*pod, it.active_label()) == Some("true"))
    });
    let old: Vec<&str> = old.into_iter().map(name).collect();
    let Some(first) = old.first() else { return };
    checked
        .warn(Code::OldRevision, server.set, "The next drain or crash is an upgrade as well")
        .reason(
            "these pods still run what the StatefulSet was before its last change, and come back with what \
             it is now",
        )
        .seen(format!("{} are not of revision {newest}", old.join(", ")))
        .fix(Fix::by_hand(server.kubectl(&["delete", "pod", first]) + "   # one by one, the leader last"));
}

/// The charts sleep before they stop the server, so that services forget the pod first.
pub fn grace(server: &Server, checked: &mut Checked) {
    let grace_s = server.grace_s();
    let Some(sleep_s) = server.pre_stop_sleep_s().filter(|it| *it >= grace_s) else { return };
    checked
        .error(Code::GraceTooShort, server.set, "A leader is killed before it can hand over")
        .reason(
            "the pod's time to end is over before the server gets the signal to stop, so every planned \
             restart is a crash",
        )
        .seen(format!("terminationGracePeriodSeconds {grace_s}, of which preStop sleeps {sleep_s} s"))
        .fix(Fix::set("server.terminationGracePeriodSeconds", sleep_s.saturating_add(10)));
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn budgets_are_counted_as_kubernetes_does_it() {
        let of = |spec, pods| allowed(&serde_json::from_value(spec).unwrap(), pods);
        assert_eq!(of(json!({ "maxUnavailable": 1 }), 3), Some(1));
        assert_eq!(of(json!({ "maxUnavailable": "34%" }), 3), Some(2));
        assert_eq!(of(json!({ "minAvailable": 2 }), 3), Some(1));
        assert_eq!(of(json!({ "minAvailable": "51%" }), 5), Some(2));
        assert_eq!(of(json!({}), 3), None);
    }
}
