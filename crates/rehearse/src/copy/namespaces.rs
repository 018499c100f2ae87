//! Unseals the namespaces of OpenBao that have a seal of their own. They are sealed again whenever a node
//! starts.

use reqwest::Method;
use serde_json::json;
use std::collections::BTreeMap;
use vaultquake_client::Client;
use vaultquake_cluster::bootstrap::BootstrapError;

/// The key shares of each namespace by its path, so that a parent comes before its children.
pub type NamespaceKeys = BTreeMap<String, Vec<String>>;

pub async fn unseal_namespaces(operator: &Client, all: &NamespaceKeys) -> Result<(), BootstrapError> {
    for (path, keys) in all {
        let (parent, name) = path.split_at(path.rfind('/').map_or(0, |slash| slash + 1));
        let base = format!("{parent}sys/namespaces/{name}");
        let mut status = operator.call(Method::GET, &format!("{base}/seal-status"), None).await?;
        let mut keys = keys.iter();
        while status.is_success() && status.body["data"]["sealed"] == true {
            let Some(key) = keys.next() else { break };
            status =
                operator.call(Method::PUT, &format!("{base}/unseal"), Some(&json!({ "key": key }))).await?;
        }
        let reason = match status.body["data"]["sealed"].as_bool() {
            Some(false) => continue,
            Some(true) => format!("it needs {} keys", status.body["data"]["t"]),
            None => format!("status {}: {}", status.status, status.errors()),
        };
        return Err(BootstrapError::WrongKeys(format!(
            "--namespace-keys: the namespace {path} does not open: {reason}; pass its full path, and the key \
             shares from its creation"
        )));
    }
    Ok(())
}
