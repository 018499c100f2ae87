//! Reads secrets of the copied cluster through every node while it is upgraded, and compares them with what
//! they were.

use crate::inventory::collect::{Options, digest_at};
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tokio::task::JoinHandle;
use vaultquake_client::Client;
use vaultquake_cluster::backend::Cluster;
use vaultquake_model::{Inventory, ResourceKind};

/// Enough to notice a broken mount, and few enough to read each of them often.
const SECRETS_MAX: usize = 200;
const EVERY: Duration = Duration::from_millis(50);
const RESPONDS_WITHIN: Duration = Duration::from_secs(5);

/// What the reads gave so far.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ReadSoFar {
    pub secrets: usize,
    pub same: u64,
    /// Responds with another value, or with none.
    pub different: u64,
    /// Expected while a node is away.
    pub unanswered: u64,
}

/// Reads until it is stopped or dropped.
pub struct Reading {
    seen: Arc<Mutex<ReadSoFar>>,
    task: JoinHandle<()>,
}

impl Reading {
    pub fn start(cluster: Arc<dyn Cluster>, token: &str, options: &Options, known: &Inventory) -> Self {
        let secrets = chosen(known);
        let options = options.clone();
        let seen = Arc::new(Mutex::new(ReadSoFar { secrets: secrets.len(), ..ReadSoFar::default() }));
        let clients = cluster.nodes().iter().filter_map(|node| Client::new(&node.endpoint).ok());
        let clients: Vec<_> = clients.map(|client| client.with_token(token)).collect();
        let task = tokio::spawn({
            let seen = seen.clone();
            async move {
                for ((path, digest), client) in secrets.iter().cycle().zip(clients.iter().cycle()) {
                    tokio::time::sleep(EVERY).await;
                    let read = tokio::time::timeout(RESPONDS_WITHIN, digest_at(client, &options, path)).await;
                    let mut seen = seen.lock().unwrap();
                    match read {
                        Ok(Some(now)) if now == *digest => seen.same += 1,
                        Ok(Some(_)) => seen.different += 1,
                        Ok(None) | Err(_) => seen.unanswered += 1,
                    }
                }
            }
        });
        Self { seen, task }
    }

    pub fn stop(&self) -> ReadSoFar {
        self.task.abort();
        *self.seen.lock().unwrap()
    }
}

impl Drop for Reading {
    fn drop(&mut self) {
        self.task.abort();
    }
}

/// Some secrets of every mount: the path from which each is read, and its digest.
fn chosen(known: &Inventory) -> Vec<(String, Option<u64>)> {
    let of_each = SECRETS_MAX / known.secrets.len().max(1);
    let mut chosen = Vec::new();
    for mount in &known.secrets {
        let is_versioned = known.of_kind(ResourceKind::Mount).any(|resource| {
            format!("{}/", resource.full_path()) == mount.mount
                && resource.settings.get("version") == Some(&"2".into())
        });
        let reads = if is_versioned { format!("{}data/", mount.mount) } else { mount.mount.clone() };
        let step = mount.digests.len().div_ceil(of_each.max(1)).max(1);
        let spread = mount.digests.iter().step_by(step);
        chosen.extend(spread.map(|secret| (format!("{reads}{}", secret.path), secret.digest)));
    }
    chosen
}

#[cfg(test)]
mod tests {
    use super::*;
    use vaultquake_model::rehearsal::testing::copy_facts;

    #[test]
    fn secrets_of_the_whole_mount_are_chosen() {
        let known = copy_facts().control.unwrap();
        let chosen = chosen(&known);
        assert!(chosen.len() > 100 && chosen.len() <= SECRETS_MAX, "{}", chosen.len());
        assert_eq!(chosen[0], ("secret/data/shop/000".to_owned(), known.secrets[0].digests[0].digest));
        assert!(chosen.last().unwrap().0.as_str() > "secret/data/shop/240");
    }
}
