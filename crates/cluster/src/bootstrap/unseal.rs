//! Unseals a node once.
//!
//! Each key is posted until the first 200 and then never again: a second post while a join is pending starts
//! two leadership loops in that node, and such a leader never steps down once it is cut off. Where a response
//! is missing or unclear, the node's seal status decides whether the key is posted again.

use super::BootstrapError;
use crate::backend::Credentials;
use serde_json::json;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use vaultquake_client::{Client, wait_until};
use vaultquake_model::bail;
use vaultquake_model::error::Result;

const EVERY: Duration = Duration::from_millis(25);

/// Posts the threshold of keys, then waits until the node says that it is unsealed.
pub async fn unseal(client: &Client, access: &Credentials, within: Duration) -> Result<(), BootstrapError> {
    let is_doubtful = AtomicBool::new(false);
    for (before, key) in access.unseal_keys.iter().take(access.threshold).enumerate() {
        let refused = wait_until("the node accepts an unseal key", within, EVERY, || async {
            if is_doubtful.load(Ordering::Relaxed) {
                let is_accepted = accepted_key(client, before, access.threshold).await?;
                is_doubtful.store(false, Ordering::Relaxed);
                if is_accepted {
                    return Ok(None);
                }
            }
            match client.call(reqwest::Method::PUT, "sys/unseal", Some(&json!({ "key": key }))).await {
                Ok(response) if response.is_success() => Ok(None),
                Ok(response) if is_final(&response.errors()) => Ok(Some(response.errors())),
                Ok(response) => {
                    // 400 means that the node has not joined yet and knows no seal configuration.
                    is_doubtful.store(response.status != 400, Ordering::Relaxed);
                    Err(format!("status {}: {}", response.status, response.errors()))
                }
                Err(error) => {
                    is_doubtful.store(true, Ordering::Relaxed);
                    Err(error.to_string())
                }
            }
        })
        .await?;
        if let Some(reason) = refused {
            return Err(BootstrapError::WrongKeys(format!(
                "the node does not accept these unseal keys: {reason}"
            )));
        }
    }
    wait_until("the node is unsealed", within, EVERY, || async {
        let status = client.get("sys/seal-status").await?.body;
        if status["sealed"] == false { Ok(()) } else { Err("still sealed".to_owned()) }
    })
    .await?;
    Ok(())
}

/// Whether posting this key again could never succeed, because it is malformed or belongs to another cluster.
fn is_final(errors: &str) -> bool {
    const OF_WRONG_KEYS: [&str; 5] = [
        "invalid key",
        "message authentication failed",
        "must be a valid hex or base64 string",
        "duplicate part detected",
        "all parts must be the same length",
    ];
    OF_WRONG_KEYS.iter().any(|phrase| errors.contains(phrase))
}

/// Whether the node accepted the key that was posted when it already had `before` keys. An error says that
/// the seal status does not show it.
async fn accepted_key(client: &Client, before: usize, threshold: usize) -> Result<bool> {
    let status = client.get("sys/seal-status").await?.body;
    let progress = status["progress"].as_u64().ok_or("its seal status contains no progress")? as usize;
    let is_last = before + 1 == threshold;
    match (status["sealed"] == false || progress > before, progress == before) {
        (true, _) => Ok(true),
        // With a threshold of one, the progress does not show whether the key was accepted, so the key is not
        // posted again.
        (false, true) if threshold == 1 => {
            bail!("it is still sealed, but may have accepted the key")
        }
        (false, true) => Ok(false),
        // The last key resets the progress to zero while the node unseals itself.
        (false, false) if is_last => Ok(true),
        (false, false) => {
            bail!("it reports {progress} accepted keys, and had accepted {before} before")
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::Value;
    use vaultquake_client::testing::{Scripted, ScriptedResponse};

    /// A node that needs `threshold` keys, accepts all of them, and responds to the first post as `first`
    /// says.
    async fn node(threshold: usize, takes_first: bool, first: ScriptedResponse) -> Scripted {
        let mut taken = 0;
        let mut posts = 0;
        Scripted::start(move |what, _: &Value| {
            if what == "GET sys/seal-status" {
                return Some((200, json!({ "sealed": taken < threshold, "progress": taken % threshold })));
            }
            posts += 1;
            taken += usize::from(posts > 1 || takes_first);
            if posts == 1 { first.clone() } else { Some((200, json!({}))) }
        })
        .await
    }

    async fn posts(threshold: usize, takes_first: bool, first: ScriptedResponse) -> usize {
        let node = node(threshold, takes_first, first).await;
        let keys = (0..threshold).map(|number| format!("key-{number}")).collect();
        let access = Credentials { unseal_keys: keys, threshold, ..Credentials::default() };
        let client = Client::new(&node.endpoint).unwrap();
        unseal(&client, &access, Duration::from_secs(5)).await.unwrap();
        node.count("PUT sys/unseal")
    }

    #[tokio::test]
    async fn a_key_that_was_accepted_without_an_answer_is_not_posted_again() {
        assert_eq!(posts(1, true, None).await, 1);
        assert_eq!(posts(3, true, None).await, 3);
        assert_eq!(posts(3, true, Some((500, json!({})))).await, 3);
    }

    #[tokio::test]
    async fn keys_of_another_cluster_are_posted_only_once() {
        let node = Scripted::start(|what, _| match what {
            "GET sys/seal-status" => Some((200, json!({ "sealed": true, "progress": 0 }))),
            _ => Some((400, json!({ "errors": ["Unseal failed, invalid key"] }))),
        })
        .await;
        let access = Credentials { unseal_keys: vec!["key".into()], threshold: 1, ..Credentials::default() };
        let client = Client::new(&node.endpoint).unwrap();
        let error = unseal(&client, &access, Duration::from_secs(60)).await.unwrap_err().to_string();
        assert!(error.contains("does not accept these unseal keys"), "{error}");
        assert_eq!(node.count("PUT sys/unseal"), 1);
    }

    #[tokio::test]
    async fn a_key_that_was_not_accepted_is_posted_again() {
        assert_eq!(posts(3, false, None).await, 4);
        assert_eq!(posts(1, false, Some((400, json!({})))).await, 2);
    }
}
