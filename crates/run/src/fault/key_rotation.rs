//! Faults that replace keys under load: `rekey` (new key shares), `rotate-keyring` (a new encryption key) and
//! `revoke-root` (the root token from the initialisation). They need no heal. The old shares and the old
//! token are tried afterwards, and must be rejected.

use super::per_node::NodeFault;
use super::{Applied, EVERY, FaultContext, FaultError, unless_refused};
use reqwest::Method;
use serde_json::{Value, json};
use std::sync::Arc;
use std::time::Duration;
use vaultquake_client::{Client, wait_until};
use vaultquake_cluster::backend::{Ability, Credentials};
use vaultquake_cluster::tasks::join_all;
use vaultquake_model::{Event, NodeId};

pub struct Rekey;
pub struct RotateKeyring;
pub struct RevokeRoot;

/// The names of the replaced secrets in reports.
pub const KEY_SHARES: &str = "key shares";
pub const ROOT_TOKEN: &str = "root token";

/// The paths below which servers replace key shares for a client with a token, the newer one first. Both have
/// `init` and `update`.
const REKEYS_AT: [&str; 2] = ["sys/rotate/root", "sys/rekey"];
/// A standby learns of a change a moment later.
const HEARD_WITHIN: Duration = Duration::from_secs(10);
const SEALED_WITHIN: Duration = Duration::from_secs(30);

/// A field of a response, which is in `data` or at the top level. Some responses have it in both places.
fn part<'a>(body: &'a Value, name: &str) -> &'a Value {
    if body["data"][name].is_null() { &body[name] } else { &body["data"][name] }
}

impl NodeFault for Rekey {
    fn needs(&self) -> &'static [Ability] {
        &[Ability::Operate, Ability::Unseal, Ability::ReplaceKeys]
    }

    async fn inject(&self, context: &FaultContext, node: &NodeId) -> Result<Applied, FaultError> {
        let operator = context.operator(node)?;
        let before = context.keys();
        let shares =
            json!({ "secret_shares": before.unseal_keys.len(), "secret_threshold": before.threshold });
        let mut begun = None;
        for endpoint in REKEYS_AT {
            let response = operator.call(Method::PUT, &format!("{endpoint}/init"), Some(&shares)).await?;
            if !matches!(response.status, 404 | 405) {
                begun = Some((endpoint, unless_refused(response, node, endpoint)?));
                break;
            }
        }
        let unknown =
            || FaultError::NotApplicable(format!("{node} does not support the replacement of key shares"));
        let (endpoint, response) = begun.ok_or_else(unknown)?;
        let nonce = part(&response.body, "nonce").as_str().unwrap_or_default().to_owned();
        let mut last = Value::Null;
        let mut at_ms = context.journal.now_ms();
        for key in before.unseal_keys.iter().take(before.threshold) {
            at_ms = context.journal.now_ms();
            let body = json!({ "key": key, "nonce": nonce });
            let response = operator.call(Method::PUT, &format!("{endpoint}/update"), Some(&body)).await?;
            last = unless_refused(response, node, endpoint)?.body;
        }
        let keys = part(&last, "keys_base64").as_array().into_iter().flatten();
        let keys: Vec<String> = keys.filter_map(|key| key.as_str().map(str::to_owned)).collect();
        if keys.len() != before.unseal_keys.len() {
            return Err(FaultError::Failed(format!("{node} returned {} new key shares", keys.len())));
        }
        let took_ms = context.journal.now_ms() - at_ms;
        let shares = keys.len();
        let threshold = before.threshold;
        let retired = [before.unseal_keys.clone(), before.retired_keys.clone()].concat();
        context.keep(Credentials {
            unseal_keys: keys,
            retired_keys: retired,
            ..Credentials::clone(&before)
        })?;
        let evidence = format!(
            "{node} accepted {threshold} shares at {endpoint} and returned {shares} new ones {took_ms:.0} ms \
             after the last"
        );
        Ok(Applied { at_ms, evidence })
    }
}

impl NodeFault for RotateKeyring {
    fn needs(&self) -> &'static [Ability] {
        &[Ability::Operate, Ability::ReplaceKeys]
    }

    async fn inject(&self, context: &FaultContext, node: &NodeId) -> Result<Applied, FaultError> {
        let before = newest_key(context, node).await?;
        let at_ms = context.journal.now_ms();
        let operator = context.operator(node)?;
        unless_refused(operator.call(Method::PUT, "sys/rotate", None).await?, node, "sys/rotate")?;
        let nodes = context.running_nodes();
        let heard = nodes.iter().map(|other| async {
            let what = format!("{} has a newer encryption key", other.id);
            wait_until(&what, HEARD_WITHIN, EVERY, || async {
                match newest_key(context, &other.id).await {
                    Ok(term) if term > before => Ok(term),
                    Ok(term) => Err(format!("it has key {term}")),
                    Err(error) => Err(error.to_string()),
                }
            })
            .await
            .map(|term| {
                format!("{} has key {term} after {:.0} ms", other.id, context.journal.now_ms() - at_ms)
            })
        });
        let heard = join_all(heard).await.into_iter().collect::<Result<Vec<_>, _>>()?;
        Ok(Applied { at_ms, evidence: format!("encryption key {before} before; {}", heard.join(", ")) })
    }
}

/// The number of the encryption key for new data.
async fn newest_key(context: &FaultContext, node: &NodeId) -> Result<u64, FaultError> {
    let response = context.operator(node)?.get("sys/key-status").await?;
    let term = part(&response.body, "term").as_u64();
    term.ok_or_else(|| FaultError::Failed(format!("{node} does not report which encryption key it uses")))
}

impl NodeFault for RevokeRoot {
    fn needs(&self) -> &'static [Ability] {
        &[Ability::Operate, Ability::ReplaceKeys]
    }

    async fn inject(&self, context: &FaultContext, node: &NodeId) -> Result<Applied, FaultError> {
        let root = &context.access.initial_root;
        if root.is_empty() {
            return Err(FaultError::NotApplicable(
                "the run has no other operator token, so it needs the root token".into(),
            ));
        }
        let nodes = context.running_nodes();
        let with_root = nodes.iter().map(|node| Ok((&node.id, context.client(&node.id)?.with_token(root))));
        let with_root = with_root.collect::<Result<Vec<(&NodeId, Client)>, FaultError>>()?;
        for (node, client) in &with_root {
            if !client.call(Method::GET, LOOK_UP, None).await?.is_success() {
                return Err(FaultError::NotApplicable(format!("{node} already rejects the root token")));
            }
        }
        let at_ms = context.journal.now_ms();
        let path = "auth/token/revoke-self";
        let revoking = context.client(node)?.with_token(root);
        unless_refused(revoking.call(Method::POST, path, None).await?, node, path)?;
        let tried =
            join_all(with_root.iter().map(|(node, client)| root_is_refused(context, node, client, at_ms)));
        Ok(Applied { at_ms, evidence: format!("{node} revoked the root token; {}", tried.await.join(", ")) })
    }
}

const LOOK_UP: &str = "auth/token/lookup-self";

/// Tries the revoked token until this node rejects it, and writes the result to the journal.
async fn root_is_refused(context: &FaultContext, node: &NodeId, client: &Client, at_ms: f64) -> String {
    let mut sent_ms = context.journal.now_ms();
    let mut last = Ok(0);
    while sent_ms - at_ms <= HEARD_WITHIN.as_secs_f64() * 1e3 {
        last = client.call(Method::GET, LOOK_UP, None).await.map(|response| response.status);
        if matches!(last, Ok(403)) {
            break;
        }
        tokio::time::sleep(EVERY).await;
        sent_ms = context.journal.now_ms();
    }
    let reply = match &last {
        Ok(status) => format!("status {status}"),
        Err(error) => error.to_string(),
    };
    let accepted = match last {
        Ok(403) => Some(false),
        Ok(status) if (200..300).contains(&status) => Some(true),
        _ => None,
    };
    context.tried(ROOT_TOKEN, node, sent_ms, accepted, &reply);
    let after_ms = context.journal.now_ms() - at_ms;
    match accepted {
        Some(false) => format!("{node} rejects it after {after_ms:.0} ms"),
        Some(true) => format!("{node} still accepts it after {after_ms:.0} ms"),
        None => format!("{node} gives no clear answer about it: {reply}"),
    }
}

impl FaultContext {
    /// The current key shares.
    pub fn keys(&self) -> Arc<Credentials> {
        self.rekeyed.lock().unwrap().clone().unwrap_or_else(|| self.access.clone())
    }

    /// Saves the keys to disk first, because without them nobody could unseal the nodes.
    pub(super) fn keep(&self, access: Credentials) -> Result<(), FaultError> {
        (self.keep_keys)(&access).map_err(FaultError::Failed)?;
        *self.rekeyed.lock().unwrap() = Some(Arc::new(access));
        Ok(())
    }

    fn tried(&self, what: &str, node: &NodeId, sent_ms: f64, accepted: Option<bool>, reply: &str) {
        let what = what.to_owned();
        let node = node.clone();
        let said = reply.to_owned();
        self.journal.write(Event::RetiredTried { what, node, sent_ms, accepted, said });
    }

    /// Tries the last replaced shares on a sealed node, and describes the result.
    pub(super) async fn try_retired(&self, node: &NodeId, keys: &Credentials) -> Result<String, FaultError> {
        let client = self.client(node)?;
        wait_until(&format!("{node} accepts unseal keys"), SEALED_WITHIN, EVERY, || async {
            let status = client.get("sys/seal-status").await?.body;
            let takes_keys = status["sealed"] == true && status["initialized"] == true;
            if takes_keys { Ok(()) } else { Err("it is unsealed or not initialised".to_owned()) }
        })
        .await?;
        let sent_ms = self.journal.now_ms();
        let mut accepted = None;
        let mut reply = String::new();
        for key in keys.retired_keys.iter().take(keys.threshold) {
            let response = client.call(Method::PUT, "sys/unseal", Some(&json!({ "key": key }))).await?;
            accepted = match (response.is_success(), &response.body["sealed"]) {
                (true, Value::Bool(false)) => Some(true),
                (false, _) if response.status < 500 && response.status != 429 => Some(false),
                _ => None,
            };
            let errors = response.errors();
            reply = if response.is_success() {
                "accepted".to_owned()
            } else {
                format!("{}: {errors}", response.status)
            };
        }
        // Discards the shares that the node may have accepted.
        client.call(Method::PUT, "sys/unseal", Some(&json!({ "reset": true }))).await?;
        self.tried(KEY_SHARES, node, sent_ms, accepted, &reply);
        Ok(match accepted {
            Some(true) => "the replaced shares unsealed it".to_owned(),
            _ => format!("the replaced shares did not unseal it ({reply})"),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fault::testing::{context, journal, keep_seeing};
    use vaultquake_client::testing::Scripted;
    use vaultquake_model::Role;

    fn tried(folder: &tempfile::TempDir) -> Vec<Option<bool>> {
        let events = journal(folder).into_iter().map(|entry| entry.event);
        let accepted = events.filter_map(|event| match event {
            Event::RetiredTried { accepted, .. } => Some(accepted),
            _ => None,
        });
        accepted.collect()
    }

    /// Rekeys a cluster with one node and one key share. `old_opens` says whether the old share still unseals
    /// it.
    async fn rekeyed(old_opens: bool) -> (Vec<Option<bool>>, String) {
        let mut sealed = true;
        let server = Scripted::start(move |what, body| match what {
            "PUT sys/rotate/root/init" => Some((200, json!({ "data": { "nonce": "n" } }))),
            "PUT sys/rotate/root/update" => Some((200, json!({ "data": { "keys_base64": ["new"] } }))),
            "PUT sys/unseal" if body["key"] == "new" || (old_opens && body["key"] == "key") => {
                sealed = false;
                Some((200, json!({ "sealed": false })))
            }
            "PUT sys/unseal" if body["reset"] == true => Some((200, json!({ "sealed": sealed }))),
            "PUT sys/unseal" => Some((400, json!({ "errors": ["no"] }))),
            _ => Some((200, json!({ "sealed": sealed, "initialized": true, "progress": 0 }))),
        })
        .await;
        let (context, folder) = context(&[&server], Some(Ok("started".into())));
        keep_seeing(&context, 0, Role::Standby);
        let n1 = NodeId::new("n1");
        Rekey.inject(&context, &n1).await.unwrap();
        assert_eq!(
            (&context.keys().unseal_keys, &context.keys().retired_keys),
            (&vec!["new".into()], &vec!["key".into()])
        );
        let healed = context.start_and_unseal(&n1).await.unwrap();
        (tried(&folder), healed)
    }

    #[tokio::test]
    async fn the_old_key_shares_are_tried_before_the_new_ones() {
        let (tried, healed) = rekeyed(false).await;
        assert_eq!(tried, [Some(false)]);
        assert!(healed.contains("did not unseal it (400: no); unsealed"), "{healed}");
        let (tried, healed) = rekeyed(true).await;
        assert_eq!(tried, [Some(true)]);
        assert!(healed.contains("the replaced shares unsealed it"), "{healed}");
    }

    #[tokio::test]
    async fn the_only_operator_token_is_not_revoked() {
        let server = Scripted::start(|_, _| Some((200, json!({})))).await;
        let (context, _folder) = context(&[&server], None);
        let refused = RevokeRoot.inject(&context, &NodeId::new("n1")).await;
        assert!(matches!(refused, Err(FaultError::NotApplicable(_))));
        assert_eq!(server.count("POST auth/token/revoke-self"), 0);
    }
}
