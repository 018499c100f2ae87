//! Whether the Pod Security Standard that the namespace enforces admits the next pod of a server.

use super::quotas::REFUSED;
use crate::kubecheck::check::finding::{Checked, Code, Fix};
use crate::kubecheck::check::server::Server;
use crate::kubecheck::resources::{items, label, named};
use k8s_openapi::api::core::v1::{Container, Namespace, PodSpec, SeccompProfile, Volume};
use serde_json::json;
use std::collections::BTreeSet;

const BASELINE_CAPABILITIES: [&str; 13] = [
    "AUDIT_WRITE",
    "CHOWN",
    "DAC_OVERRIDE",
    "FOWNER",
    "FSETID",
    "KILL",
    "MKNOD",
    "NET_BIND_SERVICE",
    "SETFCAP",
    "SETGID",
    "SETPCAP",
    "SETUID",
    "SYS_CHROOT",
];

/// A standard, as of a minor version of Kubernetes.
#[derive(Clone, Copy)]
struct Standard {
    is_restricted: bool,
    minor: u32,
}

impl Standard {
    /// What is wrong with a pod, one phrase each.
    fn violations(self, pod: &PodSpec) -> BTreeSet<String> {
        let is_allowed = |it: &Volume| {
            let objects = it.config_map.is_some()
                || it.secret.is_some()
                || it.projected.is_some()
                || it.downward_api.is_some();
            let storage = it.empty_dir.is_some()
                || it.persistent_volume_claim.is_some()
                || it.ephemeral.is_some()
                || it.csi.is_some();
            let has_default_type = *it == Volume { name: it.name.clone(), ..Volume::default() };
            if self.is_restricted {
                objects || storage || has_default_type || it.image.is_some()
            } else {
                it.host_path.is_none()
            }
        };
        let mut found: BTreeSet<String> = items(&pod.volumes)
            .iter()
            .filter(|it| !is_allowed(it))
            .map(|it| format!("the type of the volume {}", it.name))
            .collect();
        for (name, is_on) in
            [("hostNetwork", pod.host_network), ("hostPID", pod.host_pid), ("hostIPC", pod.host_ipc)]
        {
            if is_on == Some(true) {
                found.insert(name.to_owned());
            }
        }
        for container in pod.containers.iter().chain(items(&pod.init_containers)) {
            found.extend(
                self.of_container(pod, container).map(|what| format!("{what} in {}", container.name)),
            );
        }
        found
    }

    fn of_container(self, pod: &PodSpec, container: &Container) -> impl Iterator<Item = &'static str> {
        let shared = pod.security_context.clone().unwrap_or_default();
        let of_container = container.security_context.clone().unwrap_or_default();
        let capabilities = of_container.capabilities.unwrap_or_default();
        let adds_other_than =
            |allowed: &[&str]| items(&capabilities.add).iter().any(|it| !allowed.contains(&&**it));
        let profiles = [of_container.seccomp_profile, shared.seccomp_profile];
        let since = |minor: u32| self.is_restricted && self.minor >= minor;
        let violated = [
            (of_container.privileged == Some(true), "privileged"),
            (
                items(&container.ports).iter().any(|port| port.host_port.is_some_and(|port| port != 0)),
                "a hostPort",
            ),
            (
                adds_other_than(if since(22) { &["NET_BIND_SERVICE"] } else { &BASELINE_CAPABILITIES }),
                "an added capability",
            ),
            (of_container.proc_mount.is_some_and(|it| it != "Default"), "procMount"),
            (profiles.iter().flatten().any(|it| it.type_ == "Unconfined"), "an unconfined seccompProfile"),
            (
                [of_container.app_armor_profile, shared.app_armor_profile]
                    .iter()
                    .flatten()
                    .any(|it| it.type_ == "Unconfined"),
                "an unconfined appArmorProfile",
            ),
            (
                since(0) && of_container.run_as_non_root.or(shared.run_as_non_root) != Some(true),
                "no runAsNonRoot",
            ),
            (since(8) && of_container.allow_privilege_escalation != Some(false), "allowPrivilegeEscalation"),
            (since(19) && profiles.iter().all(Option::is_none), "no seccompProfile"),
            (
                since(22) && !items(&capabilities.drop).iter().any(|it| it == "ALL"),
                "capabilities that are not dropped",
            ),
            (since(23) && [of_container.run_as_user, shared.run_as_user].contains(&Some(0)), "runAsUser 0"),
        ];
        violated.into_iter().filter_map(|(is_violated, what)| is_violated.then_some(what))
    }
}

pub fn level(server: &Server, checked: &mut Checked) {
    if !server.has_read::<Namespace>("whether Pod Security admits the next pod", checked) {
        return;
    }
    let namespaces = &server.resources.namespaces;
    let only = if namespaces.len() == 1 && server.set.metadata.namespace.is_none() {
        namespaces.first()
    } else {
        None
    };
    let Some(namespace) = named(namespaces, server.namespace()).or(only) else {
        let admits = |is_restricted| {
            Standard { is_restricted, minor: u32::MAX }.violations(server.pod_spec()).is_empty()
        };
        let hint = match (admits(false), admits(true)) {
            (false, _) => "; Pod Security `baseline` would refuse them",
            (_, false) => "; Pod Security `restricted` would refuse them",
            _ => "",
        };
        return checked.cannot_see(format!(
            "whether the namespace admits the pods, because it is not in the file{hint}"
        ));
    };
    let Some(level @ ("baseline" | "restricted")) = label(namespace, "pod-security.kubernetes.io/enforce")
    else {
        return;
    };
    let version = label(namespace, "pod-security.kubernetes.io/enforce-version");
    let minor = version.and_then(|it| it.strip_prefix("v1.")?.parse().ok()).unwrap_or(u32::MAX);
    let standard = Standard { is_restricted: level == "restricted", minor };
    let violations = standard.violations(server.pod_spec());
    if !violations.is_empty() {
        checked
            .error(Code::PodSecurity, server.set, REFUSED)
            .reason(format!(
                "the namespace enforces Pod Security `{level}`, which only new pods have to meet"
            ))
            .seen(violations.into_iter().collect::<Vec<_>>().join(", "))
            .fix(harden(server, standard));
    }
}

/// A security context in the values replaces the chart's whole, so the fix repeats what the pods have.
fn harden(server: &Server, standard: Standard) -> Fix {
    let mut fix = Fix::default();
    let mut pod = server.pod_spec().clone();
    if standard.is_restricted {
        let shared = pod.security_context.get_or_insert_default();
        shared
            .seccomp_profile
            .get_or_insert(SeccompProfile { type_: "RuntimeDefault".to_owned(), localhost_profile: None });
        // Without a user by number, such a pod would be admitted and not start.
        if shared.run_as_user.is_some_and(|user| user != 0) {
            shared.run_as_non_root = Some(true);
        }
        if pod.security_context != server.pod_spec().security_context {
            fix = fix.and_set("server.statefulSet.securityContext.pod", json!(pod.security_context));
        }
        for container in pod.containers.iter_mut().filter(|it| it.name == server.container.name) {
            let of_container = container.security_context.get_or_insert_default();
            of_container.allow_privilege_escalation = Some(false);
            of_container.capabilities.get_or_insert_default().drop = Some(vec!["ALL".to_owned()]);
            if container.security_context != server.container.security_context {
                fix = fix.and_set(
                    "server.statefulSet.securityContext.container",
                    json!(container.security_context),
                );
            }
        }
    }
    let left: Vec<_> = standard.violations(&pod).into_iter().collect();
    if left.is_empty() { fix } else { fix.advise(format!("change by hand: {}", left.join(", "))) }
}
