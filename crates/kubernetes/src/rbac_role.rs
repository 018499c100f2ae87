//! The rights that a run needs, and no more: those of its pod, and those of the operator who starts it. What
//! reaches beyond the namespace is a role of its own, so that one can leave it out.

use crate::api::{KubeApi, KubeError};
use k8s_openapi::Resource;
use k8s_openapi::api::core::v1::ServiceAccount;
use k8s_openapi::api::rbac::v1::{
    ClusterRole, ClusterRoleBinding, PolicyRule, Role, RoleBinding, RoleRef, Subject,
};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use std::collections::BTreeSet;
use vaultquake_inspect::kubecheck::resources::items;

/// What a run does through the API of Kubernetes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ApiAction {
    /// Find the pods and their addresses.
    Look,
    /// Remove the runner pod when nobody else does.
    End,
    /// Share the reads among so many runner pods.
    Share(u8),
    /// End, pause or resume the process of a server.
    Signal,
    /// Delete a pod, which stops the server in good order.
    Delete,
    /// Request an eviction, as a drain does it.
    Evict,
    /// Cut a pod off with network policies.
    Cut,
    /// Cut a pod off with Chaos Mesh.
    CutByChaosMesh,
    /// Change the image of the StatefulSet.
    Upgrade,
    /// Delete the volume of a pod.
    LoseVolume,
    /// Mark a node as unschedulable, and evict its pods.
    Drain,
    /// Run and watch so many pods of applications.
    RunApplications(u8),
}

/// The account that runs use in the namespace.
pub const ACCOUNT: &str = "vaultquake";
/// The first runner pod. There is one in a namespace, so two runs never disturb each other.
pub const RUNNER: &str = "vaultquake-runner";

/// The pod that tries the image of an upgrade.
pub const IMAGE_TRIAL: &str = "vaultquake-image-trial";
/// The role of whoever starts runs.
pub const OPERATOR: &str = "vaultquake-operator";

/// The service account of applications, and their Secret.
pub const APPLICATION: &str = "vaultquake-application";

pub fn application_pod(slot: u8) -> String {
    format!("{APPLICATION}-{slot}")
}

/// The names of the runner pods after the first.
pub fn further_runners(runners: u8) -> Vec<String> {
    (2..=runners).map(|number| format!("{RUNNER}-{number}")).collect()
}

/// The object that cuts a pod off.
pub fn cut_name(pod: &str) -> String {
    format!("vaultquake-cut-{pod}")
}

/// The network policies that cut a pod off: one for itself, one for the others.
pub fn policy_names(pod: &str) -> [String; 2] {
    [cut_name(pod), format!("{}-others", cut_name(pod))]
}

/// The role for what reaches beyond the namespace.
pub fn cluster_role(namespace: &str) -> String {
    format!("{ACCOUNT}-{namespace}")
}

/// The objects that a run may touch.
pub struct Scope<'s> {
    pub namespace: &'s str,
    pub set: &'s str,
    pub pods: &'s [String],
    /// The nodes that may be drained.
    pub nodes: &'s [String],
}

type Rules = Vec<PolicyRule>;

fn rule(group: &str, resources: &[&str], verbs: &[&str], names: &[String]) -> PolicyRule {
    let owned = |words: &[&str]| words.iter().map(|word| word.to_string()).collect();
    PolicyRule {
        api_groups: Some(vec![group.to_owned()]),
        resources: Some(owned(resources)),
        verbs: owned(verbs),
        resource_names: if names.is_empty() { None } else { Some(names.to_vec()) },
        non_resource_urls: None,
    }
}

fn remove_application() -> PolicyRule {
    rule("", &["secrets", "serviceaccounts"], &["get", "delete"], &[APPLICATION.to_owned()])
}

/// The rules of the pod within the namespace, and those for the whole cluster.
fn rules(scope: &Scope, actions: &BTreeSet<ApiAction>) -> (Rules, Rules) {
    let mut inside = Vec::new();
    let mut outside = Vec::new();
    let pods = scope.pods;
    for kind in actions {
        match kind {
            ApiAction::Look => {
                inside.push(rule("", &["pods"], &["get", "list"], &[]));
                inside.push(rule("apps", &["statefulsets"], &["get"], &[scope.set.to_owned()]));
                inside.push(rule("", &["namespaces"], &["get"], &[scope.namespace.to_owned()]));
            }
            ApiAction::End => inside.push(rule("", &["pods"], &["delete"], &[RUNNER.to_owned()])),
            // Kubernetes checks commands in a container by the verb of the request, which depends on the
            // client.
            ApiAction::Signal => inside.push(rule("", &["pods/exec"], &["create", "get"], pods)),
            // A rule without names would be for all pods.
            ApiAction::Share(0 | 1) => {}
            ApiAction::Share(runners) => {
                inside.push(rule("", &["pods/exec"], &["create", "get"], &further_runners(*runners)))
            }
            ApiAction::Delete => inside.push(rule("", &["pods"], &["delete"], pods)),
            ApiAction::Evict => inside.push(rule("", &["pods/eviction"], &["create"], pods)),
            ApiAction::Cut => {
                let names: Vec<String> = pods.iter().flat_map(|pod| policy_names(pod)).collect();
                inside.push(rule("networking.k8s.io", &["networkpolicies"], &["create", "list"], &[]));
                inside.push(rule("networking.k8s.io", &["networkpolicies"], &["delete"], &names));
            }
            ApiAction::CutByChaosMesh => {
                let names: Vec<String> = pods.iter().map(|pod| cut_name(pod)).collect();
                inside.push(rule("chaos-mesh.org", &["networkchaos"], &["create"], &[]));
                inside.push(rule("chaos-mesh.org", &["networkchaos"], &["get", "delete"], &names));
            }
            ApiAction::Upgrade => {
                inside.push(rule("apps", &["statefulsets"], &["patch"], &[scope.set.to_owned()]));
                inside.push(rule("", &["pods"], &["delete"], pods));
            }
            ApiAction::LoseVolume => {
                inside.push(rule("", &["persistentvolumeclaims"], &["get", "list", "delete"], &[]));
                inside.push(rule("", &["pods"], &["delete"], pods));
            }
            ApiAction::RunApplications(0) => {}
            ApiAction::RunApplications(count) => {
                let names: Vec<String> = (1..=*count).map(application_pod).collect();
                inside.push(rule("", &["limitranges", "resourcequotas"], &["list"], &[]));
                inside.push(rule("", &["pods", "secrets", "serviceaccounts"], &["create"], &[]));
                inside.push(remove_application());
                inside.push(rule("", &["pods"], &["delete"], &names));
                inside.push(rule("", &["pods/log"], &["get"], &names));
                inside.push(rule("", &["pods/exec"], &["create", "get"], &names));
            }
            // A rule without names would be for all nodes.
            ApiAction::Drain if scope.nodes.is_empty() => {}
            ApiAction::Drain => {
                outside.push(rule("", &["nodes"], &["get", "patch"], scope.nodes));
                outside.push(rule("", &["pods"], &["list"], &[]));
                outside.push(rule("", &["pods/eviction"], &["create"], &[]));
            }
        }
    }
    let mut distinct = Rules::new();
    for rule in inside {
        if !distinct.contains(&rule) {
            distinct.push(rule);
        }
    }
    (distinct, outside)
}

/// The rules of the operator within the namespace, and those for the whole cluster.
fn operator_rules(scope: &Scope, actions: &BTreeSet<ApiAction>) -> (Rules, Rules) {
    let mut ours = vec![RUNNER.to_owned()];
    // The CA and the id of the cluster are read in the servers' pods. If the runner pod dies, they are healed
    // from outside.
    let mut entered = [scope.pods, &ours].concat();
    let mut of_faults = Vec::new();
    let mut outside = Vec::new();
    for action in actions {
        match action {
            ApiAction::Share(runners) => {
                ours.extend(further_runners(*runners));
                entered.extend(further_runners(*runners));
            }
            ApiAction::Upgrade => ours.push(IMAGE_TRIAL.to_owned()),
            // For `kube clean`.
            ApiAction::RunApplications(count @ 1..) => {
                ours.extend((1..=*count).map(application_pod));
                of_faults.push(remove_application());
            }
            ApiAction::Cut => {
                let names: Vec<String> = scope.pods.iter().flat_map(|pod| policy_names(pod)).collect();
                of_faults.push(rule("networking.k8s.io", &["networkpolicies"], &["delete"], &names));
            }
            ApiAction::CutByChaosMesh => {
                let names: Vec<String> = scope.pods.iter().map(|pod| cut_name(pod)).collect();
                of_faults.push(rule("chaos-mesh.org", &["networkchaos"], &["list"], &[]));
                of_faults.push(rule("chaos-mesh.org", &["networkchaos"], &["get", "delete"], &names));
            }
            ApiAction::Drain if !scope.nodes.is_empty() => {
                outside.push(rule("", &["nodes"], &["get", "patch"], scope.nodes));
                outside.push(rule("", &["pods"], &["list"], &[]));
                outside.push(rule(
                    Role::GROUP,
                    &["clusterroles"],
                    &["get"],
                    &[cluster_role(scope.namespace)],
                ));
            }
            _ => {}
        }
    }
    let read =
        ["configmaps", "events", "limitranges", "persistentvolumeclaims", "resourcequotas", "services"];
    let inside = vec![
        rule("", &read, &["list"], &[]),
        rule("", &["namespaces"], &["get"], &[scope.namespace.to_owned()]),
        rule("", &["serviceaccounts"], &["get", "list"], &[]),
        rule("apps", &["deployments", "statefulsets"], &["list"], &[]),
        rule("batch", &["cronjobs"], &["list"], &[]),
        rule("networking.k8s.io", &["networkpolicies"], &["list"], &[]),
        rule("policy", &["poddisruptionbudgets"], &["list"], &[]),
        rule(Role::GROUP, &["rolebindings", "roles"], &["list"], &[]),
        rule("", &["pods"], &["create", "get", "list"], &[]),
        rule("", &["pods"], &["delete"], &ours),
        rule("", &["pods/log"], &["get"], &ours),
        rule("", &["pods/exec"], &["create", "get"], &entered),
        rule("", &["pods/portforward"], &["create", "get"], scope.pods),
    ];
    ([inside, of_faults].concat(), outside)
}

/// What the runner pod needs.
pub struct PodRights {
    pub account: ServiceAccount,
    pub role: Role,
    pub binding: RoleBinding,
    /// Only for drains.
    pub cluster_wide: Option<(ClusterRole, ClusterRoleBinding)>,
}

/// The roles are bound to nobody.
pub struct OperatorRights {
    pub role: Role,
    /// Only for drains.
    pub cluster_wide: Option<ClusterRole>,
}

fn named(name: &str, namespace: Option<&str>) -> ObjectMeta {
    ObjectMeta {
        name: Some(name.to_owned()),
        namespace: namespace.map(str::to_owned),
        ..ObjectMeta::default()
    }
}

fn for_the_cluster(name: &str, rules: Rules) -> Option<ClusterRole> {
    if rules.is_empty() {
        return None;
    }
    Some(ClusterRole { metadata: named(name, None), rules: Some(rules), aggregation_rule: None })
}

pub fn pod_rights(scope: &Scope, actions: &BTreeSet<ApiAction>) -> PodRights {
    let (inside, outside) = rules(scope, actions);
    let metadata = named(ACCOUNT, Some(scope.namespace));
    let wide = cluster_role(scope.namespace);
    let subjects = Some(vec![Subject {
        kind: ServiceAccount::KIND.to_owned(),
        name: ACCOUNT.to_owned(),
        namespace: Some(scope.namespace.to_owned()),
        api_group: None,
    }]);
    let to = |kind: &str, name: &str| RoleRef {
        api_group: Role::GROUP.into(),
        kind: kind.into(),
        name: name.into(),
    };
    let wide_binding = ClusterRoleBinding {
        metadata: named(&wide, None),
        role_ref: to(ClusterRole::KIND, &wide),
        subjects: subjects.clone(),
    };
    PodRights {
        account: ServiceAccount { metadata: metadata.clone(), ..ServiceAccount::default() },
        role: Role { metadata: metadata.clone(), rules: Some(inside) },
        binding: RoleBinding { metadata, role_ref: to(Role::KIND, ACCOUNT), subjects },
        cluster_wide: for_the_cluster(&wide, outside).map(|role| (role, wide_binding)),
    }
}

pub fn operator_rights(scope: &Scope, actions: &BTreeSet<ApiAction>) -> OperatorRights {
    let (inside, outside) = operator_rules(scope, actions);
    OperatorRights {
        role: Role { metadata: named(OPERATOR, Some(scope.namespace)), rules: Some(inside) },
        cluster_wide: for_the_cluster(&format!("{OPERATOR}.{}", scope.namespace), outside),
    }
}

/// Whether somebody has created the pod's cluster role, for all these nodes.
pub async fn pod_may_drain(api: &KubeApi, nodes: &[String]) -> Result<bool, KubeError> {
    let role = api.cluster_wide::<ClusterRole>().find(&cluster_role(&api.namespace)).await?;
    let rules = role.and_then(|role| role.rules).unwrap_or_default();
    let allows = |rule: &PolicyRule, node: &String| {
        items(&rule.resources).iter().any(|resource| resource == "nodes" || resource == "*")
            && (items(&rule.resource_names).is_empty() || items(&rule.resource_names).contains(node))
    };
    Ok(nodes.iter().all(|node| rules.iter().any(|rule| allows(rule, node))))
}
