//! Fits a pod of ours to what a namespace admits: Pod Security `restricted`, limit ranges and quotas.

use k8s_openapi::api::core::v1::{
    Capabilities, Container, PodSecurityContext, PodSpec, ResourceQuota, SeccompProfile, SecurityContext,
};
use k8s_openapi::apimachinery::pkg::api::resource::Quantity;
use std::collections::BTreeMap;
use vaultquake_inspect::kubecheck::installation::{Installation, server_of};
use vaultquake_inspect::kubecheck::resources::{Labels, Resources, fulfils, items, number};

pub const MIB: u64 = 1 << 20;
/// The user of distroless images, for servers that run as root or name no user.
const NON_ROOT: i64 = 65532;
const STORAGE: &str = "ephemeral-storage";

/// What a container would like to have of one resource: CPU in millicores, the others in bytes.
#[derive(Clone, Copy, Debug)]
pub struct Wanted {
    pub request: u64,
    /// Only set where the namespace demands a limit, or would impose one.
    pub limit: u64,
}

#[derive(Clone, Copy, Debug)]
pub struct Size {
    pub cpu: Wanted,
    pub memory: Wanted,
    pub storage: Wanted,
}

/// Gives the pod and its containers what Pod Security `restricted` demands, and a read-only root. They run as
/// the servers' user, because some clusters allow each namespace only a range of ids.
pub fn restrict(spec: &mut PodSpec, servers: &Installation) {
    // Only a pod has the ids that admission has filled in.
    let theirs = servers.pods().into_iter().find_map(|pod| pod.spec.as_ref()).unwrap_or(servers.pod_spec());
    let of_pod = theirs.security_context.clone().unwrap_or_default();
    let of_server = server_of(theirs).and_then(|(it, _)| it.security_context.clone()).unwrap_or_default();
    let not_root = |id: Option<i64>| id.filter(|id| *id != 0);
    spec.security_context = Some(PodSecurityContext {
        run_as_non_root: Some(true),
        run_as_user: not_root(of_server.run_as_user.or(of_pod.run_as_user)).or(Some(NON_ROOT)),
        run_as_group: not_root(of_server.run_as_group.or(of_pod.run_as_group)),
        fs_group: not_root(of_pod.fs_group),
        seccomp_profile: Some(SeccompProfile { type_: "RuntimeDefault".into(), localhost_profile: None }),
        ..PodSecurityContext::default()
    });
    for container in containers(spec) {
        container.security_context = Some(SecurityContext {
            allow_privilege_escalation: Some(false),
            capabilities: Some(Capabilities { drop: Some(vec!["ALL".into()]), add: None }),
            read_only_root_filesystem: Some(true),
            ..SecurityContext::default()
        });
    }
}

fn containers(spec: &mut PodSpec) -> impl Iterator<Item = &mut Container> {
    spec.containers.iter_mut().chain(spec.init_containers.iter_mut().flatten())
}

/// Fills in the requests and limits that the containers lack, as near to `size` as the namespace allows.
/// `pods` such pods share what its quotas have left. Where that is next to nothing, the pod asks for more, so
/// that Kubernetes says which quota is full.
pub fn fit(spec: &mut PodSpec, size: &Size, namespace: &Resources, pods: u64) {
    let count = containers(spec).count().max(1) as u64;
    let quotas: Vec<_> = namespace.quotas.iter().filter(|quota| covers(quota, spec)).collect();
    for (resource, wanted) in [("cpu", size.cpu), ("memory", size.memory), (STORAGE, size.storage)] {
        let share = |keys: &[&str]| {
            let left = quotas.iter().flat_map(|quota| keys.iter().filter_map(|key| left(quota, key)));
            left.min().map(|left| (left / (pods.max(1) * count)).max(wanted.request / 5))
        };
        let bounds = Bounds {
            request_room: share(&[resource, &format!("requests.{resource}")]),
            limit_room: share(&[&format!("limits.{resource}")]),
            ..Bounds::of_ranges(namespace, resource, count)
        };
        if resource == STORAGE && !bounds.needs_limit() {
            continue;
        }
        for container in containers(spec) {
            let resources = container.resources.get_or_insert_default();
            let (request, limit) = bounds.choose(
                wanted,
                amount(&resources.requests, resource),
                amount(&resources.limits, resource),
            );
            for (list, value) in [(&mut resources.requests, Some(request)), (&mut resources.limits, limit)] {
                let Some(value) = value else { continue };
                list.get_or_insert_default().entry(resource.to_owned()).or_insert(quantity(resource, value));
            }
        }
    }
}

/// What a namespace allows one container of one resource.
#[derive(Default)]
struct Bounds {
    min: u64,
    max: Option<u64>,
    /// The limit of a container that names none.
    default: Option<u64>,
    /// The highest ratio of limit to request.
    ratio: Option<f64>,
    request_room: Option<u64>,
    limit_room: Option<u64>,
}

impl Bounds {
    fn of_ranges(namespace: &Resources, resource: &str, containers: u64) -> Self {
        let mut bounds = Self::default();
        for range in namespace.limit_ranges.iter().flat_map(|range| &range.spec).flat_map(|spec| &spec.limits)
        {
            let sharing = match range.type_.as_str() {
                "Container" => 1,
                "Pod" => containers,
                _ => continue,
            };
            let ratio = range.max_limit_request_ratio.as_ref().and_then(|all| number(all.get(resource)?));
            bounds.min = bounds.min.max(amount(&range.min, resource).unwrap_or(0).div_ceil(sharing));
            bounds.max =
                amount(&range.max, resource).map(|max| max / sharing).into_iter().chain(bounds.max).min();
            bounds.default = bounds.default.max(amount(&range.default, resource));
            bounds.ratio = ratio.into_iter().chain(bounds.ratio).reduce(f64::min);
        }
        bounds
    }

    fn needs_limit(&self) -> bool {
        self.max.or(self.default).or(self.limit_room).is_some() || self.ratio.is_some()
    }

    /// The request and the limit. Those that the container has already stay.
    fn choose(&self, wanted: Wanted, request: Option<u64>, limit: Option<u64>) -> (u64, Option<u64>) {
        let capped = |value: u64, caps: [Option<u64>; 2]| caps.into_iter().flatten().fold(value, u64::min);
        let least = self.min.max(request.unwrap_or(0));
        let highest = capped(wanted.limit.max(self.default.unwrap_or(0)), [self.max, self.limit_room]);
        let highest = limit.or(self.needs_limit().then_some(highest.max(least)));
        let for_ratio =
            highest.zip(self.ratio).map_or(0, |(limit, ratio)| (limit as f64 / ratio).ceil() as u64);
        // A large request may find no node, so a limit that we chose gives way.
        let for_ratio = if limit.is_some() { for_ratio } else { for_ratio.min(wanted.limit / 2) };
        let request = request
            .unwrap_or(capped(wanted.request.max(for_ratio), [highest, self.request_room]).max(self.min));
        let by_ratio = self.ratio.map(|ratio| (request as f64 * ratio) as u64);
        (request, limit.or(highest.map(|highest| capped(highest, [by_ratio, None]))))
    }
}

/// Whether a pod with requests counts against the quota.
pub fn covers(quota: &ResourceQuota, pod: &PodSpec) -> bool {
    let class: Labels = pod.priority_class_name.iter().map(|name| (String::new(), name.clone())).collect();
    let holds = |scope: &str, operator: &str, values: &[String]| match scope {
        "NotBestEffort" => true,
        "Terminating" => pod.active_deadline_seconds.is_some(),
        "NotTerminating" => pod.active_deadline_seconds.is_none(),
        "PriorityClass" => fulfils(&class, "", operator, values),
        _ => false,
    };
    quota.spec.iter().all(|spec| {
        let mut selected = spec.scope_selector.iter().flat_map(|selector| items(&selector.match_expressions));
        items(&spec.scopes).iter().all(|scope| holds(scope, "Exists", &[]))
            && selected.all(|it| holds(&it.scope_name, &it.operator, items(&it.values)))
    })
}

/// What the quota has left of one entry, in the units of [`amount`].
pub fn left(quota: &ResourceQuota, key: &str) -> Option<u64> {
    let used = quota.status.as_ref().and_then(|status| amount(&status.used, key));
    Some(amount(&quota.spec.as_ref()?.hard, key)?.saturating_sub(used.unwrap_or(0)))
}

/// An entry of a list of resources: CPU in millicores, the others in bytes.
pub fn amount(list: &Option<BTreeMap<String, Quantity>>, key: &str) -> Option<u64> {
    let scale = if key.ends_with("cpu") { 1000.0 } else { 1.0 };
    Some((number(list.as_ref()?.get(key)?)? * scale).round() as u64)
}

fn quantity(resource: &str, value: u64) -> Quantity {
    Quantity(match resource {
        "cpu" => format!("{value}m"),
        _ if value.is_multiple_of(MIB) => format!("{}Mi", value / MIB),
        _ => value.to_string(),
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::{Value, json};

    const SIZE: Size = Size {
        cpu: Wanted { request: 250, limit: 2000 },
        memory: Wanted { request: 256 * MIB, limit: 2048 * MIB },
        storage: Wanted { request: 512 * MIB, limit: 8192 * MIB },
    };

    fn fitted(objects: &str, given: Value, pods: u64) -> Value {
        let namespace = Resources::parse(&format!("kind: Other\n---\n{objects}")).unwrap();
        assert_eq!(namespace.unreadable, [""; 0]);
        let mut spec =
            serde_json::from_value(json!({ "containers": [{ "name": "a", "resources": given }] })).unwrap();
        fit(&mut spec, &SIZE, &namespace, pods);
        json!(spec.containers[0].resources)
    }

    fn range(item: &str) -> String {
        format!("kind: LimitRange\nspec: {{ limits: [{{ {item} }}] }}\n---\n")
    }

    fn quota(spec: &str, used: &str) -> String {
        format!("kind: ResourceQuota\nspec: {{ {spec} }}\nstatus: {{ used: {{ {used} }} }}\n---\n")
    }

    #[test]
    fn the_cpu_fits_limit_ranges_and_quotas() {
        let on_limits = |used: &str| quota("hard: { limits.cpu: '4' }", &format!("limits.cpu: '{used}'"));
        let of_class =
            "scopeSelector: { matchExpressions: [{ scopeName: PriorityClass, operator: In, values: [a] }] }";
        for (objects, pods, request, limit) in [
            (String::new(), 1, "250m", None),
            (range("type: Container, max: { cpu: 200m }"), 1, "200m", Some("200m")),
            (range("type: Container, default: { cpu: 200m }"), 1, "250m", Some("2000m")),
            (range("type: Container, min: { cpu: 500m }"), 1, "500m", None),
            (range("type: Pod, max: { cpu: '1.5' }"), 1, "250m", Some("1500m")),
            (range("type: Container, maxLimitRequestRatio: { cpu: '4' }"), 1, "500m", Some("2000m")),
            (range("type: Container, maxLimitRequestRatio: { cpu: '1' }"), 1, "1000m", Some("1000m")),
            (range("type: PersistentVolumeClaim, max: { cpu: 1m }"), 1, "250m", None),
            (on_limits("0"), 1, "250m", Some("2000m")),
            (on_limits("3"), 1, "250m", Some("1000m")),
            (on_limits("3600m"), 2, "200m", Some("200m")),
            // A limit of 0 would pass the quota, and mean none.
            (on_limits("4"), 1, "50m", Some("50m")),
            (quota("hard: { cpu: '1' }", "cpu: 900m"), 1, "100m", None),
            (quota("hard: { limits.cpu: 1m }, scopes: [Terminating]", ""), 1, "250m", None),
            (quota(&format!("hard: {{ limits.cpu: 1m }}, {of_class}"), ""), 1, "250m", None),
            (
                quota("hard: { requests.cpu: 100m }", "")
                    + &range("type: Container, maxLimitRequestRatio: { cpu: '2' }"),
                1,
                "100m",
                Some("200m"),
            ),
        ] {
            let got = fitted(&objects, json!({}), pods);
            let got = (got["requests"]["cpu"].as_str(), got["limits"]["cpu"].as_str());
            assert_eq!(got, (Some(request), limit), "{objects}");
        }
    }

    #[test]
    fn memory_and_storage_fit_too_and_given_values_stay() {
        let small = range("type: Container, max: { memory: 200M }, default: { ephemeral-storage: 50Mi }");
        let wanted = json!({
            "requests": { "cpu": "100m", "memory": "200000000", STORAGE: "512Mi" },
            "limits": { "cpu": "0.1", "memory": "200000000", STORAGE: "8192Mi" },
        });
        assert_eq!(fitted(&small, json!({ "limits": { "cpu": "0.1" } }), 1), wanted);
        assert_eq!(fitted("", json!({}), 1), json!({ "requests": { "cpu": "250m", "memory": "256Mi" } }));
    }

    #[test]
    fn quantities_are_read() {
        for (text, value) in
            [("1e3", 1e3), ("2k", 2e3), ("1Ki", 1024.0), ("1.5Gi", 1536.0 * MIB as f64), ("3G", 3e9)]
        {
            assert_eq!(number(&Quantity(text.into())), Some(value), "{text}");
        }
        assert_eq!(number(&Quantity("1Gb".into())), None);
    }

    #[test]
    fn the_pod_is_restricted_whatever_the_servers_are() {
        let context = |template: &str, pod: &str| {
            let spec = |context: &str| {
                format!(
                    "spec: {{ securityContext: {{ {context} }}, containers: [{{ name: vault, \
                     securityContext: {{ privileged: true }} }}] }}"
                )
            };
            let set = format!(
                "kind: StatefulSet\nmetadata: {{ name: v }}\nspec: {{ template: {{ {} }} }}",
                spec(template)
            );
            let text = format!("{set}\n---\nkind: Pod\nmetadata: {{ name: v-0 }}\n{}", spec(pod));
            let resources = Resources::parse(&text).unwrap();
            let mut ours = PodSpec { containers: vec![Container::default()], ..PodSpec::default() };
            restrict(&mut ours, &Installation::find(&resources, None).unwrap());
            let of_container = json!({
                "allowPrivilegeEscalation": false, "capabilities": { "drop": ["ALL"] }, "readOnlyRootFilesystem": true,
            });
            assert_eq!(json!(ours.containers[0].security_context), of_container);
            json!(ours.security_context)
        };
        let not_root = json!({ "runAsNonRoot": true, "runAsUser": 65532, "seccompProfile": { "type": "RuntimeDefault" } });
        assert_eq!(context("runAsUser: 0", "runAsUser: 0, fsGroup: 0"), not_root);
        assert_eq!(context("", "runAsUser: 1000650000")["runAsUser"], 1_000_650_000);
    }
}
