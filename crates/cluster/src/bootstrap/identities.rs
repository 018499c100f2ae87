//! The identities that runs on an attached Vault share. Vault bills each entity that is used in a month as a
//! client, even after it was deleted, and the first login of a role creates a new one. So each role of a run
//! gets an alias of an entity that stays: `vq-client-1`, `vq-client-2` and so on.
//!
//! * **Tenants stay apart.** Each has its own entity, role, policies and token.
//! * **What stays gives no access.** The entities have no policy, and their aliases are removed with the
//!   run's auth mount.

use super::BootstrapError;
use reqwest::Method;
use serde_json::{Value, json};
use vaultquake_client::{Client, ClientError};

const NAME: &str = "vq-client-";
const BY_NAME: &str = "identity/entity/name";
const ALIASES: &str = "identity/entity-alias";

/// The shared identities of one AppRole mount.
pub struct Identities<'a> {
    operator: &'a Client,
    accessor: Value,
}

impl<'a> Identities<'a> {
    pub async fn of_mount(operator: &'a Client, mount: &str) -> Result<Self, BootstrapError> {
        let accessor = operator.get("sys/auth").await?.body["data"][format!("{mount}/")]["accessor"].clone();
        Ok(Self { operator, accessor })
    }

    /// Whether the token's policy covers them. Changes nothing.
    pub async fn are_allowed(operator: &Client) -> Result<bool, BootstrapError> {
        Ok(operator.call(Method::GET, &path_of(1), None).await?.status != 403)
    }

    /// Makes the logins of a role those of the identity with this number, counted from 1.
    pub async fn assign(&self, number: usize, role_id: &str) -> Result<(), BootstrapError> {
        let path = path_of(number);
        let entity = match entity(self.operator, number).await? {
            Some(entity) => entity,
            None => {
                let metadata = json!({ "created_by": "vaultquake", "purpose": "shared by test runs, to count as one client" });
                self.operator.post(&path, json!({ "metadata": metadata })).await?;
                self.operator.get(&path).await?.body["data"].clone()
            }
        };
        let has = |key: &str| entity[key].as_array().is_some_and(|all| !all.is_empty());
        if has("policies") || has("group_ids") || entity["disabled"] == true {
            return Err(BootstrapError::Unexpected(format!(
                "the entity {NAME}{number} has a policy or a group, or is disabled, which would change what \
                 a tenant may do: undo that, or run `vault delete {path}`"
            )));
        }
        let alias = json!({ "name": role_id, "canonical_id": entity["id"], "mount_accessor": self.accessor });
        Ok(self.operator.post(ALIASES, alias).await.map(drop)?)
    }

    /// The same with the first identity that no role of the mount has. Does nothing if its tenants have none.
    pub async fn assign_next(&self, role_id: &str) -> Result<(), BootstrapError> {
        let mut number = 1;
        loop {
            if !self.is_taken(number).await? {
                if number == 1 {
                    return Ok(());
                }
                let assigned = self.assign(number, role_id).await;
                // Another fault may have been faster.
                if assigned.is_ok() || !self.is_taken(number).await? {
                    return assigned;
                }
            }
            number += 1;
        }
    }

    /// Removes the aliases of the mount, and keeps their entities.
    pub(super) async fn release(&self) -> Result<(), BootstrapError> {
        let mut number = 1;
        while let Some(entity) = entity(self.operator, number).await? {
            if let Some(id) = self.alias_in(&entity) {
                self.operator.delete(&format!("{ALIASES}/id/{id}")).await?;
            }
            number += 1;
        }
        Ok(())
    }

    async fn is_taken(&self, number: usize) -> Result<bool, ClientError> {
        Ok(entity(self.operator, number).await?.is_some_and(|entity| self.alias_in(&entity).is_some()))
    }

    fn alias_in<'e>(&self, entity: &'e Value) -> Option<&'e str> {
        let mut aliases = entity["aliases"].as_array()?.iter();
        aliases.find(|alias| alias["mount_accessor"] == self.accessor)?["id"].as_str()
    }
}

/// Removes the shared identities that no auth mount uses, and returns their names.
pub async fn remove_identities(operator: &Client) -> Result<Vec<String>, BootstrapError> {
    let listed = operator.call(Method::GET, &format!("{BY_NAME}?list=true"), None).await?;
    let names = listed.body["data"]["keys"].as_array().into_iter().flatten().filter_map(Value::as_str);
    let mut numbers: Vec<usize> = names.filter_map(|name| name.strip_prefix(NAME)?.parse().ok()).collect();
    numbers.sort_unstable();
    let mut removed = Vec::new();
    for number in numbers {
        let Some(entity) = entity(operator, number).await? else { continue };
        // The alias of a mount that is gone has no path.
        let is_live = |alias: &Value| alias["mount_path"].as_str().is_some_and(|path| !path.is_empty());
        let is_used = entity["aliases"].as_array().is_some_and(|aliases| aliases.iter().any(is_live));
        if entity["metadata"]["created_by"] == "vaultquake" && !is_used {
            operator.delete(&path_of(number)).await?;
            removed.push(format!("{NAME}{number}"));
        }
    }
    Ok(removed)
}

fn path_of(number: usize) -> String {
    format!("{BY_NAME}/{NAME}{number}")
}

/// `None` if there is none, or if the token may not read it: then no run with this token uses it.
async fn entity(operator: &Client, number: usize) -> Result<Option<Value>, ClientError> {
    let path = path_of(number);
    let response = operator.call(Method::GET, &path, None).await?;
    match response.status {
        403 | 404 => Ok(None),
        _ => Ok(Some(response.expect_success(&path)?.body["data"].clone()).filter(Value::is_object)),
    }
}
