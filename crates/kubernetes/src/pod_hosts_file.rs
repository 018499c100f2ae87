//! The file with the current addresses of the pods, in the format of `/etc/hosts`. Clients read it for each
//! new connection, because a name server keeps returning the old address of a pod for up to half a minute.

use crate::api::{KubeApi, KubeError};
use k8s_openapi::api::core::v1::Pod;
use std::path::Path;

/// The lines for the pods that have an address now. The others are left out, so that nobody takes another pod
/// for them.
fn lines(pods: &[Pod], namespace: &str) -> String {
    let line = |pod: &Pod| {
        let spec = pod.spec.as_ref()?;
        let status = pod.status.as_ref()?;
        let address = status.pod_ip.as_ref()?;
        let host = spec.hostname.as_ref()?;
        let service = spec.subdomain.as_ref()?;
        let has_ended = matches!(status.phase.as_deref(), Some("Failed" | "Succeeded"));
        if has_ended { None } else { Some(format!("{address} {host}.{service}.{namespace}.svc\n")) }
    };
    pods.iter().filter_map(line).collect()
}

/// Writes the file anew if an address has changed. A reader never sees half of it.
pub async fn refresh(api: &KubeApi, file: &Path) -> Result<(), KubeError> {
    let text = lines(&api.namespaced().list("").await?, &api.namespace);
    if std::fs::read_to_string(file).is_ok_and(|before| before == text) {
        return Ok(());
    }
    let next = file.with_extension(format!("{}.new", std::process::id()));
    let written = std::fs::write(&next, text).and_then(|()| std::fs::rename(&next, file));
    written.map_err(|error| KubeError::failed(&format!("cannot write {}", file.display()), error))
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::{Value, json};

    #[test]
    fn only_pods_with_an_address_are_listed() {
        let pod = |name: &str, status: Value| json!({ "spec": { "hostname": name, "subdomain": "bao-internal" }, "status": status });
        let pods = [
            pod("bao-0", json!({ "podIP": "10.0.0.7", "phase": "Running" })),
            pod("bao-1", json!({ "phase": "Pending" })),
            pod("bao-2", json!({ "podIP": "10.0.0.8", "phase": "Failed" })),
            json!({ "status": { "podIP": "10.0.0.9" } }),
        ];
        let pods = pods.map(|pod| serde_json::from_value(pod).unwrap());
        assert_eq!(lines(&pods, "openbao"), "10.0.0.7 bao-0.bao-internal.openbao.svc\n");
    }
}
