//! What a run creates on an attached cluster. It is listed on disk before it is created, and removed by that
//! list.

use super::{BootstrapError, Identities};
use futures_util::stream::{self, StreamExt};
use reqwest::Method;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use std::path::{Path, PathBuf};
use vaultquake_client::{Client, ClientError};
use vaultquake_model::record::{DurableLines, RecordError};

const REMOVED_AT_ONCE: usize = 32;

/// An object that a run is about to create, under a name that only Vaultquake uses. Tokens, leases and roles
/// are not listed: they are removed with their auth mount.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "made", rename_all = "snake_case")]
pub enum CreatedResource {
    Mount {
        path: String,
    },
    Auth {
        path: String,
    },
    Policy {
        name: String,
    },
    /// An audit device and the file that it writes, at a path that is the same on every node and on this
    /// machine.
    Audit {
        path: String,
        file: PathBuf,
    },
}

impl CreatedResource {
    pub fn name(&self) -> &str {
        match self {
            CreatedResource::Mount { path }
            | CreatedResource::Auth { path }
            | CreatedResource::Audit { path, .. } => path,
            CreatedResource::Policy { name } => name,
        }
    }
}

pub type ResourceLog = DurableLines<CreatedResource>;

/// The file in which a run lists what it creates, below its private folder.
pub fn made_file(private: &Path) -> PathBuf {
    private.join("made.jsonl")
}

/// The prefix of every name that a run creates on an attached cluster.
pub fn prefix_of(run_id: &str) -> String {
    format!("vq-{run_id}-")
}

/// Whether a name has the form that only Vaultquake creates: `vq-`, six hexadecimal digits, `-`, and at least
/// one more character.
pub fn is_ours(name: &str) -> bool {
    let Some((id, rest)) = name.strip_prefix("vq-").and_then(|rest| rest.split_once('-')) else {
        return false;
    };
    let hex = |c: char| c.is_ascii_digit() || ('a'..='f').contains(&c);
    id.len() == 6 && id.chars().all(hex) && !rest.is_empty()
}

/// Finds everything on the cluster that has such a name, from any run.
pub async fn find_ours(operator: &Client) -> Result<Vec<CreatedResource>, BootstrapError> {
    let mut found = Vec::new();
    for mount in mounts(operator, "sys/mounts").await? {
        found.push(CreatedResource::Mount { path: mount });
    }
    for mount in mounts(operator, "sys/auth").await? {
        found.push(CreatedResource::Auth { path: mount });
    }
    for (path, device) in audit_devices(operator).await? {
        let file = device["options"]["file_path"].as_str().unwrap_or_default().into();
        found.push(CreatedResource::Audit { path, file });
    }
    let policies = list(operator, "sys/policies/acl").await?;
    found.extend(policies.into_iter().map(|name| CreatedResource::Policy { name }));
    found.retain(|made| is_ours(made.name()));
    Ok(found)
}

/// Removes the objects in `made` that still exist, in reverse order of their creation. Continues after a
/// failure, unless the node did not respond. Returns what was removed, and messages that name what could not
/// be removed.
pub async fn remove(operator: &Client, made: &[CreatedResource]) -> (Vec<CreatedResource>, Vec<String>) {
    let mut removed = Vec::new();
    let mut errors = Vec::new();
    for (index, one) in made.iter().enumerate().rev() {
        // Even if the list is damaged, nothing else is ever removed.
        if !is_ours(one.name()) {
            errors.push(format!(
                "`{}` is not a name that Vaultquake creates, so it was not removed",
                one.name()
            ));
            continue;
        }
        match remove_one(operator, one).await {
            Ok(true) => removed.push(one.clone()),
            Ok(false) => {}
            // Each further request would also wait until its deadline.
            Err(BootstrapError::Api(error @ ClientError::NoAnswer { .. })) => {
                let left: Vec<_> = made[..=index].iter().rev().map(CreatedResource::name).collect();
                errors.push(format!("{} could not be removed: {error}", left.join(", ")));
                break;
            }
            Err(error) => errors.push(format!("{} could not be removed: {error}", one.name())),
        }
    }
    (removed, errors)
}

/// Returns whether the object existed.
async fn remove_one(operator: &Client, made: &CreatedResource) -> Result<bool, BootstrapError> {
    match made {
        CreatedResource::Mount { path } => {
            if !mounts(operator, "sys/mounts").await?.contains(path) {
                return Ok(false);
            }
            remove_secrets(operator, path).await;
            operator.delete(&format!("sys/mounts/{path}")).await?;
        }
        CreatedResource::Auth { path } => {
            if !mounts(operator, "sys/auth").await?.contains(path) {
                return Ok(false);
            }
            remove_entities(operator, path).await?;
            operator.delete(&format!("sys/auth/{path}")).await?;
        }
        CreatedResource::Policy { name } => {
            if !list(operator, "sys/policies/acl").await?.contains(name) {
                return Ok(false);
            }
            operator.delete(&format!("sys/policies/acl/{name}")).await?;
        }
        CreatedResource::Audit { path, file } => {
            let there = audit_devices(operator).await?.iter().any(|(there, _)| there == path);
            if there {
                operator.delete(&format!("sys/audit/{path}")).await?;
            }
            // Its name shows that the file is ours. If this machine cannot see the file, it is left behind.
            if file.file_stem().is_some_and(|stem| stem == path.as_str()) {
                let _ = std::fs::remove_file(file);
            }
            return Ok(there);
        }
    }
    Ok(true)
}

/// With its mount, the server deletes every version of every secret one after the other, which takes minutes
/// after a long load. Several requests share the writes to the disk. What they leave goes with the mount.
/// Other engines list no metadata.
async fn remove_secrets(operator: &Client, mount: &str) {
    // Under a quota, the one request that removes the mount is quicker.
    let operator = &operator.without_quota_wait();
    let mut folders = vec![format!("{mount}/metadata/")];
    while let Some(folder) = folders.pop() {
        let Ok(names) = list(operator, folder.trim_end_matches('/')).await else { continue };
        let (below, secrets): (Vec<_>, Vec<_>) =
            names.into_iter().map(|name| folder.clone() + &name).partition(|path| path.ends_with('/'));
        folders.extend(below);
        let removals = secrets.iter().map(|path| async move { operator.delete(path).await.is_ok() });
        let removed = stream::iter(removals).buffer_unordered(REMOVED_AT_ONCE);
        // A node that does not respond would cost its deadline for every secret.
        if !removed.all(|is_removed| async move { is_removed }).await {
            return;
        }
    }
}

/// The first login of each role creates an identity entity, which outlives the auth mount. So the entities of
/// our roles are removed first, while the mount still shows which ones they are. Shared identities only lose
/// their alias.
async fn remove_entities(operator: &Client, mount: &str) -> Result<(), BootstrapError> {
    let mounts = operator.get("sys/auth").await?;
    let about = &mounts.body["data"][format!("{mount}/")];
    let accessor = about["accessor"].clone();
    if about["type"].as_str().is_some_and(|kind| kind != "approle") {
        return remove_aliased(operator, &accessor).await;
    }
    Identities::of_mount(operator, mount).await?.release().await?;
    for role in list(operator, &format!("auth/{mount}/role")).await? {
        let path = format!("auth/{mount}/role/{role}/role-id");
        let role_id = operator.get(&path).await?.body["data"]["role_id"].clone();
        let body = json!({ "alias_name": role_id, "alias_mount_accessor": accessor });
        let entity = operator.post("identity/lookup/entity", body).await?;
        if let Some(id) = entity.body["data"]["id"].as_str() {
            operator.delete(&format!("identity/entity/id/{id}")).await?;
        }
    }
    Ok(())
}

/// For mounts that actions of a scenario created. Their roles do not show which entities the logins created.
async fn remove_aliased(operator: &Client, accessor: &Value) -> Result<(), BootstrapError> {
    let path = "identity/entity-alias/id?list=true";
    let response = operator.call(Method::GET, path, None).await?;
    if !response.is_success() && response.status != 404 {
        let what = format!("list {path}");
        return Err(ClientError::Refused { what, status: response.status, errors: response.errors() }.into());
    }
    let aliases = response.body["data"]["key_info"].as_object().into_iter().flat_map(|all| all.values());
    for alias in aliases.filter(|alias| accessor.is_string() && alias["mount_accessor"] == *accessor) {
        if let Some(id) = alias["canonical_id"].as_str() {
            operator.delete(&format!("identity/entity/id/{id}")).await?;
        }
    }
    Ok(())
}

/// The paths of all mounts, without the final slash.
async fn mounts(operator: &Client, what: &str) -> Result<Vec<String>, ClientError> {
    let response = operator.get(what).await?;
    let mounts = response.body["data"].as_object().into_iter().flat_map(|mounts| mounts.keys());
    Ok(mounts.map(|path| path.trim_end_matches('/').to_owned()).collect())
}

/// The audit devices. Empty if the token may not list them: then none of them is ours.
async fn audit_devices(operator: &Client) -> Result<Vec<(String, Value)>, ClientError> {
    let response = operator.call(Method::GET, "sys/audit", None).await?;
    let devices = response.body["data"].as_object().cloned().unwrap_or_default();
    Ok(devices.into_iter().map(|(path, device)| (path.trim_end_matches('/').to_owned(), device)).collect())
}

/// Sends a LIST request. The server returns 404 if there are no entries.
async fn list(operator: &Client, path: &str) -> Result<Vec<String>, ClientError> {
    let response = operator.call(Method::GET, &format!("{path}?list=true"), None).await?;
    if !response.is_success() && response.status != 404 {
        let what = format!("list {path}");
        return Err(ClientError::Refused { what, status: response.status, errors: response.errors() });
    }
    let keys = response.body["data"]["keys"].as_array().cloned().unwrap_or_default();
    Ok(keys.iter().filter_map(|key| key.as_str().map(str::to_owned)).collect())
}

/// Adds the object to the list, if there is one.
pub(super) fn record_before_create(
    log: Option<&ResourceLog>,
    made: CreatedResource,
) -> Result<(), RecordError> {
    log.map_or(Ok(()), |log| log.append(&made))
}

#[cfg(test)]
mod tests {
    use super::*;
    use vaultquake_client::testing::Scripted;

    #[tokio::test]
    async fn a_node_that_does_not_answer_is_not_asked_for_every_object() {
        let silent = Scripted::start(|_, _| None).await;
        let policy = CreatedResource::Policy { name: "vq-0a1b2c-p".into() };
        let made = [policy, CreatedResource::Mount { path: "vq-0a1b2c-m".into() }];
        let (removed, error) = remove(&Client::new(&silent.endpoint).unwrap(), &made).await;
        assert!(removed.is_empty() && error.len() == 1, "{error:?}");
        assert!(error[0].starts_with("vq-0a1b2c-m, vq-0a1b2c-p could not be removed"), "{error:?}");
        assert_eq!(silent.count("GET sys/policies/acl?list=true"), 0);
    }

    #[test]
    fn only_names_of_our_own_form_are_ours() {
        assert!(is_ours(&format!("{}secret", prefix_of("0a1b2c"))));
        for name in [
            "secret",
            "vq-secret",
            "vq-0a1b2c-",
            "vq-0A1B2C-x",
            "vq-0a1b2-x",
            "vq-0a1b2cd-x",
            "x-vq-0a1b2c-x",
        ] {
            assert!(!is_ours(name), "{name}");
        }
    }
}
