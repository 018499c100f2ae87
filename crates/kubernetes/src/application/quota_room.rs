//! Limits the pods of applications to what the quotas had left before the first fault. Kubernetes alone would
//! also admit a pod while that of a server is being replaced, and then refuse the server's.

use crate::runner::admission::{amount, covers, left};
use k8s_openapi::api::core::v1::{Container, PodSpec};
use std::sync::Arc;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use vaultquake_inspect::kubecheck::resources::{Resources, name, need_of_pod};
use vaultquake_model::bail;
use vaultquake_model::error::Result;

pub struct QuotaRoom {
    /// `None` if no quota counts the pods.
    tightest: Option<Limit>,
}

/// One entry of a quota.
struct Limit {
    quota: String,
    key: String,
    /// The number of further pods that it admits.
    pods: u8,
    free: Arc<Semaphore>,
}

impl QuotaRoom {
    /// The room for pods like this one, in a namespace in which all servers have their pod.
    pub fn measure(pod: &PodSpec, namespace: &Resources) -> Self {
        let mut limits = Vec::new();
        for quota in namespace.quotas.iter().filter(|quota| covers(quota, pod)) {
            for (key, _) in quota.spec.iter().flat_map(|spec| spec.hard.iter().flatten()) {
                let Some(left) = left(quota, key) else { continue };
                let Some(pods) = u128::from(left).checked_div(usage(pod, key)) else { continue };
                let pods = u8::try_from(pods).unwrap_or(u8::MAX);
                let free = Arc::new(Semaphore::new(pods.into()));
                limits.push(Limit { quota: name(quota).to_owned(), key: key.clone(), pods, free });
            }
        }
        Self { tightest: limits.into_iter().min_by_key(|limit| limit.pods) }
    }

    /// Takes the room of one pod, until the result is dropped.
    pub fn reserve(&self) -> Result<Reservation> {
        let Some(Limit { quota, key, pods, free }) = &self.tightest else {
            return Ok(Reservation { _permit: None });
        };
        let Ok(permit) = free.clone().try_acquire_owned() else {
            bail!(
                "the pod was not created, because it would have exceeded quota {quota}, which has room for \
                 {pods} of the applications' pods; raise its `{key}`"
            );
        };
        Ok(Reservation { _permit: Some(permit) })
    }
}

pub struct Reservation {
    _permit: Option<OwnedSemaphorePermit>,
}

/// What the pod counts for in this entry of a quota.
fn usage(pod: &PodSpec, key: &str) -> u128 {
    if matches!(key, "pods" | "count/pods") {
        return 1;
    }
    let of_container = |container: &Container| {
        let resources = container.resources.as_ref()?;
        match key.strip_prefix("limits.") {
            Some(resource) => amount(&resources.limits, resource),
            None => amount(&resources.requests, key.trim_start_matches("requests.")),
        }
    };
    need_of_pod(pod, |container| of_container(container).unwrap_or(0).into())
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    /// The room for pods that request 100m of CPU and 128Mi, and are limited to one core.
    fn room(quotas: &[(&str, &str)]) -> QuotaRoom {
        let mut objects = "kind: Other\n".to_owned();
        for (number, (spec, used)) in quotas.iter().enumerate() {
            objects += &format!(
                "---\nkind: ResourceQuota\nmetadata: {{ name: q{number} }}\nspec: {{ {spec} }}\n\
                 status: {{ used: {{ {used} }} }}\n"
            );
        }
        let namespace = Resources::parse(&objects).unwrap();
        assert_eq!(namespace.quotas.len(), quotas.len());
        let resources =
            json!({ "requests": { "cpu": "50m", "memory": "64Mi" }, "limits": { "cpu": "500m" } });
        let container = json!({ "name": "a", "resources": resources });
        let pod = json!({ "initContainers": [container], "containers": [container, container] });
        QuotaRoom::measure(&serde_json::from_value(pod).unwrap(), &namespace)
    }

    #[test]
    fn the_tightest_entry_of_all_quotas_limits_the_pods() {
        const TRIED: usize = 20;
        let cases: [(&[_], usize); 9] = [
            (&[], TRIED),
            (&[("hard: { pods: '6' }", "pods: '5'")], 1),
            (&[("hard: { count/pods: '4' }", "count/pods: '5'")], 0),
            (&[("hard: { cpu: '1', pods: '9' }", "cpu: 750m")], 2),
            (&[("hard: { requests.memory: 1Gi }", "requests.memory: 600Mi")], 3),
            (&[("hard: { pods: '9' }", ""), ("hard: { limits.cpu: '8' }", "limits.cpu: '4'")], 4),
            (&[("hard: { pods: '1000' }", "")], TRIED),
            (&[("hard: { secrets: '0', requests.storage: 1Gi }", "requests.storage: 1Gi")], TRIED),
            (&[("hard: { pods: '0' }, scopes: [BestEffort]", "")], TRIED),
        ];
        for (quotas, expected) in cases {
            let room = room(quotas);
            let reserved: Vec<_> = (0..TRIED).filter_map(|_| room.reserve().ok()).collect();
            assert_eq!(reserved.len(), expected, "{quotas:?}");
        }
    }

    #[test]
    fn a_refusal_names_the_quota_and_ends_when_a_pod_is_gone() {
        let room = room(&[("hard: { pods: '9' }", ""), ("hard: { cpu: 150m }", "")]);
        let first = room.reserve().unwrap();
        let refusal = room.reserve().err().unwrap().to_string();
        assert!(refusal.contains("quota q1") && refusal.ends_with("raise its `cpu`"), "{refusal}");
        drop(first);
        assert!(room.reserve().is_ok());
    }
}
