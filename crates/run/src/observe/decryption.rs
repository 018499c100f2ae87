//! After the cluster has settled: every node decrypts every acknowledged ciphertext, and the digests of the
//! results are written to the journal.

use super::Body;
use serde::Deserialize;
use serde_json::json;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;
use vaultquake_client::LoadClient;
use vaultquake_cluster::backend::Node;
use vaultquake_cluster::tasks::join_all;
use vaultquake_load::{Ciphertext, LoadEngine, TransitMount};
use vaultquake_model::record::Journal;
use vaultquake_model::{Event, NodeId};

const BATCH: usize = 100;
const DEADLINE: Duration = Duration::from_secs(10);
/// A standby learns of a new version of the key a little later. Rejected ciphertexts are sent again this many
/// times, with this pause.
const AGAIN: u32 = 6;
const AGAIN_AFTER: Duration = Duration::from_millis(500);
/// The maximum length of the server's error message. It names a cause, and the beginning is enough.
const REASON_MAX: usize = 200;

/// `clients` are the clients of the nodes, in the same order. `token` must be allowed to decrypt.
pub async fn decrypt_everywhere(
    nodes: &[Node],
    clients: &[Arc<LoadClient>],
    mount: &TransitMount,
    engine: &LoadEngine,
    token: &str,
    journal: &Journal,
) {
    let of_node = nodes.iter().zip(clients).map(|(node, client)| {
        let decryptor = Decryptor { node: &node.id, client, mount, engine, token, journal };
        async move { decryptor.decrypt_all().await }
    });
    join_all(of_node).await;
}

struct Decryptor<'a> {
    node: &'a NodeId,
    client: &'a LoadClient,
    mount: &'a TransitMount,
    engine: &'a LoadEngine,
    token: &'a str,
    journal: &'a Journal,
}

/// The node's response to a batch. Ciphertexts without a clear response are in neither list.
#[derive(Default)]
struct BatchResponse {
    plaintexts: Vec<(u32, String)>,
    refused: BTreeMap<u32, String>,
}

#[derive(Deserialize)]
struct Results {
    batch_results: Vec<Opened>,
}

#[derive(Deserialize)]
struct Opened {
    #[serde(default)]
    plaintext: String,
    error: Option<String>,
}

#[derive(Deserialize)]
struct Refused {
    errors: Vec<String>,
}

impl Decryptor<'_> {
    async fn decrypt_all(&self) {
        let mut unanswered = 0;
        for part in self.engine.ciphertexts.in_parts() {
            unanswered += self.decrypt(part).await;
        }
        let key_version = self.key_version().await;
        self.journal.write(Event::DecryptionDone { node: self.node.clone(), unanswered, key_version });
    }

    /// Returns the number of ciphertexts without a clear response.
    async fn decrypt(&self, mut left: Vec<Arc<Ciphertext>>) -> u32 {
        let node = self.node;
        let mut refused = BTreeMap::new();
        for attempt in 0..=AGAIN {
            if attempt > 0 {
                tokio::time::sleep(AGAIN_AFTER).await;
            }
            let mut opened = Vec::new();
            for batch in left.chunks(BATCH) {
                let Some(reply) = self.decrypt_batch(batch).await else { break };
                opened.extend(reply.plaintexts.iter().map(|(number, _)| *number));
                refused.extend(reply.refused);
                if !reply.plaintexts.is_empty() {
                    self.journal.write(Event::Decrypted { node: node.clone(), plaintexts: reply.plaintexts });
                }
            }
            opened.sort_unstable();
            left.retain(|ciphertext| opened.binary_search(&ciphertext.number).is_err());
            if left.is_empty() {
                break;
            }
        }
        // A ciphertext that was rejected at first and decrypted later needed only the new version of the key.
        refused.retain(|number, _| left.iter().any(|ciphertext| ciphertext.number == *number));
        let unanswered = (left.len() - refused.len()) as u32;
        if !refused.is_empty() {
            let refused = refused.into_iter().collect();
            self.journal.write(Event::DecryptionRefused { node: node.clone(), refused });
        }
        unanswered
    }

    /// `None` without a clear response.
    async fn decrypt_batch(&self, batch: &[Arc<Ciphertext>]) -> Option<BatchResponse> {
        let input: Vec<_> = batch.iter().map(|one| json!({ "ciphertext": one.text })).collect();
        let body = json!({ "batch_input": input }).to_string();
        let response =
            self.client.post(&self.mount.path_to("decrypt"), Some(self.token), &body, DEADLINE).await.ok()?;
        if !matches!(response.status, 200 | 400 | 403 | 404) {
            return None;
        }
        let mut reply = BatchResponse::default();
        // If the server rejects one ciphertext, it returns 400 for the whole batch, but still gives a result
        // for each.
        if let Ok(Body { data }) = serde_json::from_slice::<Body<Results>>(&response.body) {
            if data.batch_results.len() != batch.len() {
                return None;
            }
            for (ciphertext, opened) in batch.iter().zip(data.batch_results) {
                let number = ciphertext.number;
                match opened.error.filter(|error| !error.is_empty()) {
                    Some(error) => _ = reply.refused.insert(number, short(&error)),
                    None => {
                        let digest = self.engine.keys.digest_of_base64(&opened.plaintext)?;
                        reply.plaintexts.push((number, digest));
                    }
                }
            }
            return Some(reply);
        }
        let Refused { errors } = serde_json::from_slice(&response.body).ok()?;
        let reason = short(&format!("status {}: {}", response.status, errors.join("; ")));
        reply.refused = batch.iter().map(|one| (one.number, reason.clone())).collect();
        Some(reply)
    }

    /// The newest version of the key that the node knows. Waits until it is at least the acknowledged
    /// version, or until the attempts are used up.
    async fn key_version(&self) -> Option<u64> {
        #[derive(Deserialize)]
        struct Key {
            latest_version: u64,
        }
        let mut known = None;
        for attempt in 0..=AGAIN {
            if attempt > 0 {
                tokio::time::sleep(AGAIN_AFTER).await;
            }
            let Ok(response) = self.client.get(&self.mount.key_path(), Some(self.token), DEADLINE).await
            else {
                continue;
            };
            let body = if response.status == 200 {
                serde_json::from_slice::<Body<Key>>(&response.body).ok()
            } else {
                None
            };
            known = body.map(|body| body.data.latest_version).or(known);
            if known >= Some(self.engine.ciphertexts.key_version()) {
                break;
            }
        }
        known
    }
}

fn short(reason: &str) -> String {
    reason.chars().take(REASON_MAX).collect()
}
