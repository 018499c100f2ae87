//! Stops the cluster behind the service, or only its leader, and starts it again.

use crate::service_under_test::BackingCluster;
use std::time::Duration;
use vaultquake_client::{Client, wait_until};
use vaultquake_cluster::backend::{Node, Signal};
use vaultquake_cluster::bootstrap::{unseal, wait_for_redundancy};

const UNSEALED_WITHIN: Duration = Duration::from_secs(60);
const WHOLE_WITHIN: Duration = Duration::from_secs(90);
const LED_WITHIN: Duration = Duration::from_secs(60);
const EVERY: Duration = Duration::from_millis(50);

type Done<T = ()> = Result<T, String>;

impl BackingCluster {
    /// Kills every node.
    pub async fn take_away(&self) -> Done {
        for node in self.cluster.nodes() {
            self.kill(node).await?;
        }
        Ok(())
    }

    pub async fn kill(&self, node: &Node) -> Done {
        self.cluster.signal(&node.id, Signal::Kill).await.map(drop).map_err(|error| error.to_string())
    }

    /// Starts and unseals these nodes, and waits until the cluster can lose a node again.
    pub async fn give_back(&self, nodes: &[Node]) -> Done {
        for node in nodes {
            self.cluster.start(&node.id).await.map_err(|error| error.to_string())?;
        }
        for node in nodes {
            let client = Client::new(&node.endpoint)?;
            unseal(&client, &self.access, UNSEALED_WITHIN).await.map_err(|error| error.to_string())?;
        }
        let leader = self.leader().await?;
        let operator = Client::new(&leader.endpoint)?.with_token(&self.access.root_token);
        let whole = wait_for_redundancy(&operator, self.cluster.nodes().len(), WHOLE_WITHIN);
        whole.await.map_err(|error| error.to_string())
    }

    /// The leader. Waits until there is one.
    pub async fn leader(&self) -> Done<Node> {
        let led = wait_until("a node leads", LED_WITHIN, EVERY, || async {
            for node in self.cluster.nodes() {
                let Ok(client) = Client::new(&node.endpoint) else { continue };
                if let Ok(Ok(response)) = tokio::time::timeout(EVERY * 20, client.get("sys/leader")).await
                    && response.body["is_self"] == true
                {
                    return Ok(node.clone());
                }
            }
            Err("there is no leader".to_owned())
        });
        Ok(led.await?)
    }

    /// Sends a read to the cluster's leader, and returns status and body.
    pub async fn ask_leader(&self, path: &str) -> Done<(u16, serde_json::Value)> {
        let leader = self.leader().await?;
        let client = Client::new(&leader.endpoint)?.with_token(&self.access.root_token);
        let response = client.call(reqwest::Method::GET, path, None).await?;
        Ok((response.status, response.body))
    }
}
