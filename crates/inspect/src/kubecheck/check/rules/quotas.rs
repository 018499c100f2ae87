//! What the next pod of a server requests, and whether limit ranges and quotas admit that.

use crate::kubecheck::check::finding::{Change, Checked, Code, Fix, Severity};
use crate::kubecheck::check::server::Server;
use crate::kubecheck::resources::{items, name, need_of_pod, number};
use k8s_openapi::api::core::v1::{Container, LimitRange, LimitRangeItem, PodSpec, ResourceQuota};
use k8s_openapi::apimachinery::pkg::api::resource::Quantity;
use std::collections::BTreeMap;

pub const REFUSED: &str =
    "The next pod of a server is refused, so one that is evicted or deleted does not come back";
const RESOURCES: [&str; 3] = ["cpu", "memory", "ephemeral-storage"];

/// In thousandths, rounded up as Kubernetes does it.
fn amount(quantity: &Quantity) -> Option<u128> {
    Some((number(quantity)? * 1e3 - 1e-6).ceil() as u128)
}

fn in_map(map: &Option<BTreeMap<String, Quantity>>, resource: &str) -> Option<u128> {
    amount(map.as_ref()?.get(resource)?)
}

fn shown(resource: &str, thousandths: u128) -> String {
    match resource {
        "pods" => (thousandths / 1_000).to_string(),
        "cpu" => format!("{thousandths}m"),
        _ => format!("{}Mi", thousandths.div_ceil(1_000 << 20)),
    }
}

fn ranges<'s>(
    server: &Server<'s>,
    kind: &'static str,
) -> impl Iterator<Item = (&'s LimitRange, &'s LimitRangeItem)> {
    let all = server.near(&server.resources.limit_ranges);
    all.flat_map(|range| range.spec.iter().flat_map(|spec| &spec.limits).map(move |item| (range, item)))
        .filter(move |(_, item)| item.type_ == kind)
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Side {
    Requests,
    Limits,
}

impl Side {
    /// What a container has once the defaults are filled in. A limit without a request is a request too.
    fn amount(self, server: &Server, container: &Container, resource: &str) -> Option<u128> {
        let resources = container.resources.clone().unwrap_or_default();
        let default = |(_, item): (_, &LimitRangeItem)| {
            let limit = in_map(&item.default, resource).or(in_map(&item.max, resource));
            if self == Self::Limits {
                limit
            } else {
                in_map(&item.default_request, resource).or(limit).or(in_map(&item.min, resource))
            }
        };
        let request = if self == Self::Requests { in_map(&resources.requests, resource) } else { None };
        request
            .or(in_map(&resources.limits, resource))
            .or_else(|| ranges(server, "Container").find_map(default))
    }

    fn of_pod(self, server: &Server, pod: &PodSpec, resource: &str) -> u128 {
        need_of_pod(pod, |container| self.amount(server, container, resource).unwrap_or(0))
    }
}

fn containers<'s>(server: &Server<'s>) -> impl Iterator<Item = &'s Container> {
    server.pod_spec().containers.iter().chain(items(&server.pod_spec().init_containers))
}

fn where_to_set(server: &Server, container: &str) -> String {
    if container == server.container.name {
        "server.resources".to_owned()
    } else {
        format!("the resources of the container {container}")
    }
}

pub fn limit_ranges(server: &Server, checked: &mut Checked) {
    if !server.has_read::<LimitRange>("whether a limit range admits the next pod", checked) {
        return;
    }
    for (range, item) in ranges(server, "Container").chain(ranges(server, "Pod")) {
        for resource in RESOURCES {
            let sides = [Side::Requests, Side::Limits];
            let of_pod =
                sides.map(|side| Some(side.of_pod(server, server.pod_spec(), resource)).filter(|it| *it > 0));
            let subjects: Vec<_> = match item.type_.as_str() {
                "Pod" => vec![("the pod".to_owned(), "the resources of its containers".to_owned(), of_pod)],
                _ => containers(server)
                    .map(|it| {
                        (
                            format!("the container {}", it.name),
                            where_to_set(server, &it.name),
                            sides.map(|side| side.amount(server, it, resource)),
                        )
                    })
                    .collect(),
            };
            for (who, location, [request, limit]) in subjects {
                let min = in_map(&item.min, resource);
                let max = in_map(&item.max, resource);
                let ratio = in_map(&item.max_limit_request_ratio, resource);
                let show = |amount: Option<u128>| amount.map_or("none".to_owned(), |it| shown(resource, it));
                let rule = if min.is_some() && request < min {
                    format!("a request of at least {}", show(min))
                } else if max.is_some() && (limit.is_none() || limit.max(request) > max) {
                    format!("a request and a limit of at most {}", show(max))
                } else if item.type_ == "Container" && limit.is_some() && request > limit {
                    "a limit of its own, because the default is below its request".to_owned()
                } else if let Some(ratio) = ratio.filter(|ratio| {
                    request.zip(limit).is_none_or(|(request, limit)| {
                        limit.saturating_mul(1_000) > request.saturating_mul(*ratio)
                    })
                }) {
                    format!("a limit of at most {} times its request", ratio as f64 / 1e3)
                } else {
                    continue;
                };
                checked
                    .error(Code::LimitRange, range, REFUSED)
                    .reason(format!("for {resource}, the LimitRange {} makes {who} need {rule}", name(range)))
                    .seen(format!("its request is {}, and its limit {}", show(request), show(limit)))
                    .fix(Fix::by_hand(format!("change {resource} in {location}, or the LimitRange")));
            }
        }
    }
}

/// The quotas that count the pods of the servers.
fn applying<'s>(server: &Server<'s>, checked: &mut Checked) -> Vec<&'s ResourceQuota> {
    let applies = |quota: &&ResourceQuota| {
        let Some(spec) = &quota.spec else { return false };
        let is_best_effort = containers(server).all(|it| {
            ["cpu", "memory"].iter().all(|resource| Side::Requests.amount(server, it, resource).is_none())
        });
        let class = server.pod_spec().priority_class_name.as_ref();
        let selected = spec.scope_selector.iter().flat_map(|it| items(&it.match_expressions));
        let scopes = items(&spec.scopes).iter().map(|scope| (scope.as_str(), "Exists", &[][..]));
        scopes.chain(selected.map(|it| (&*it.scope_name, &*it.operator, items(&it.values)))).all(|scope| {
            match scope {
                ("NotTerminating", ..) => true,
                ("Terminating", ..) => false,
                ("BestEffort", ..) => is_best_effort,
                ("NotBestEffort", ..) => !is_best_effort,
                ("PriorityClass", "In", classes) => class.is_some_and(|class| classes.contains(class)),
                ("PriorityClass", "Exists", _) => class.is_some(),
                _ => {
                    checked.cannot_see(format!(
                        "whether the scope of the ResourceQuota {} includes the servers",
                        name(*quota)
                    ));
                    false
                }
            }
        })
    };
    server.near(&server.resources.quotas).filter(applies).collect()
}

pub fn quotas(server: &Server, checked: &mut Checked) {
    // Without the limit ranges, the defaults are unknown.
    if !server.has_read::<ResourceQuota>("whether a quota admits the next pod", checked)
        || !server.resources.knows::<LimitRange>()
    {
        return;
    }
    for quota in applying(server, checked) {
        for (key, hard) in quota.spec.iter().flat_map(|spec| spec.hard.iter().flatten()) {
            let (side, resource) = match key.strip_prefix("limits.") {
                Some(resource) => (Side::Limits, resource),
                None => (Side::Requests, key.trim_start_matches("requests.").trim_start_matches("count/")),
            };
            if resource != "pods" && !RESOURCES.contains(&resource) {
                continue;
            }
            let Some(hard) = amount(hard) else {
                continue;
            };
            let lacking = containers(server).find(|it| {
                matches!(resource, "cpu" | "memory") && side.amount(server, it, resource).is_none()
            });
            let of =
                |pod: &PodSpec| if resource == "pods" { 1_000 } else { side.of_pod(server, pod, resource) };
            let of_pods = server
                .pods()
                .into_iter()
                .filter_map(|pod| pod.spec.as_ref())
                .map(of)
                .fold(0, u128::saturating_add);
            let others = quota
                .status
                .as_ref()
                .and_then(|it| in_map(&it.used, key))
                .unwrap_or(0)
                .saturating_sub(of_pods);
            let needed = of(server.pod_spec()).saturating_mul(server.replicas().into());
            let field = format!("{}.{resource}", if side == Side::Limits { "limits" } else { "requests" });
            let (seen, advice) = match lacking {
                Some(Container { name, .. }) => (
                    format!("the container {name} has no {field}, and gets no default"),
                    format!("set {field} in {} to what it needs", where_to_set(server, name)),
                ),
                None if needed > 0 && needed.saturating_add(others) > hard => (
                    format!(
                        "the servers need {} and others use {}, of {}",
                        shown(resource, needed),
                        shown(resource, others),
                        shown(resource, hard)
                    ),
                    format!("raise {key} in the quota to {}", shown(resource, needed.saturating_add(others))),
                ),
                None => continue,
            };
            checked
                .error(Code::Quota, quota, REFUSED)
                .reason(format!(
                    "the ResourceQuota {} limits {key}, which only new pods have to meet",
                    name(quota)
                ))
                .seen(seen)
                .fix(Fix::by_hand(advice));
        }
    }
}

pub fn memory_limit(server: &Server, checked: &mut Checked) {
    /// Half of the limit that the official charts give as an example, in thousandths of a byte.
    const TOO_SMALL: u128 = 128_000 << 20;
    let limit = server.container.resources.as_ref().and_then(|resources| in_map(&resources.limits, "memory"));
    let Some(limit) = limit.filter(|limit| (1..=TOO_SMALL).contains(limit)) else { return };
    checked
        .warn(Code::SmallMemoryLimit, server.set, "A busy server can be killed")
        .reason("its memory limit leaves it almost no room")
        .seen(format!("the container {} is limited to {}", server.container_name(), shown("memory", limit)))
        .fix(Fix::by_hand(
            "raise the memory limit in server.resources well above what the servers use at their peak",
        ));
}

pub fn resources(server: &Server, checked: &mut Checked) {
    let container = server.container;
    let name = server.container_name();
    if Side::Requests.amount(server, container, "memory").is_none() {
        checked
            .warn(
                Code::NoMemoryRequest,
                server.set,
                "When a node runs out of memory, the server is among the first to be ended",
            )
            .reason("pods without a request come first when a node needs memory back")
            .seen(format!("the container {name} requests no memory"))
            .fix(
                Fix::set("server.resources.requests.memory", "256Mi")
                    .advise("request more if yours uses more"),
            );
    }
    let resources = container.resources.clone().unwrap_or_default();
    let Some(limit) = resources.limits.as_ref().and_then(|limits| limits.get("cpu")) else { return };
    // A namespace that demands the limit would refuse the pod without it.
    let demands = |quota: &ResourceQuota| {
        quota.spec.as_ref().is_some_and(|spec| in_map(&spec.hard, "limits.cpu").is_some())
    };
    if server.near(&server.resources.quotas).any(demands)
        || server.near(&server.resources.limit_ranges).next().is_some()
    {
        return;
    }
    let fix = match in_map(&resources.requests, "cpu") {
        Some(_) => Fix::default(),
        None => Fix::set("server.resources.requests.cpu", limit.0.as_str()),
    };
    checked
        .add(
            Severity::Note,
            Code::CpuLimit,
            server.set,
            "A burst of requests can make the server stand still",
        )
        .reason("a server that has used up its processor time waits for more, heartbeats included")
        .seen(format!("the container {name} has a cpu limit of {}", limit.0))
        .fix(
            fix.and(Change::Remove { key: "server.resources.limits.cpu".into() })
                .advise("keep it if a quota demands it"),
        );
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn quantities_are_read_as_kubernetes_does_it() {
        let read = ["100m", "0.1", "1.1", "2", "1Ki", "1k", "1e3", "1.5Gi", "1u", "0"]
            .map(|it| amount(&Quantity(it.into())).unwrap());
        assert_eq!(read, [100, 100, 1_100, 2_000, 1_024_000, 1_000_000, 1_000_000, 1_500 << 30, 1, 0]);
        assert_eq!(amount(&Quantity("1GB".into())), None);
    }
}
