//! The copy as one node whose clock can be moved.
//!
//! A server's timers use the monotonic clock, and are set when it is unsealed. So the clock moves only while
//! it is sealed. The root token of the copy never expires, and its TLS certificate is checked with the
//! machine's clock.

use super::time::{HOUR, after, unix_time};
use crate::copy::{CopiedCluster, SingleNode};
use crate::json::string;
use crate::replay::{Server, disable_audit};
use crate::sandbox::{LookAhead, Sandbox};
use jiff::Timestamp;
use serde_json::json;
use std::time::{Duration, Instant};
use vaultquake_client::Client;
use vaultquake_cluster::backend::{Cluster, Signal, active_node};
use vaultquake_cluster::bootstrap::Progress;
use vaultquake_cluster::bootstrap::restore::{first_end, serve_again};
use vaultquake_model::bail;
use vaultquake_model::error::Result;

pub struct MovingCopy<'c> {
    pub node: SingleNode,
    copied: &'c CopiedCluster,
    operator: Client,
    /// How long a move may take.
    within: Duration,
}

impl<'c> MovingCopy<'c> {
    /// The clock starts an hour before the snapshot, so that nothing expires while the store is read.
    pub async fn restore(
        sandbox: &'c Sandbox,
        plan: &LookAhead,
        taken_at: Timestamp,
        progress: &dyn Progress,
    ) -> Result<Self> {
        let began = Instant::now();
        let Sandbox { job, copied, .. } = sandbox;
        // Its log stays private, because it names leases.
        let folder = sandbox.node_folder("ahead")?;
        let node = SingleNode::prepare(copied, job.run.from.program(), &job.run.scenario, &folder)?;
        node.allow_raw_access()?;
        if plan.fixed_clock.is_none() {
            set_clock(&node, after(taken_at, -HOUR))?;
        }
        let (operator, _) = copied.restore_alone(&node.cluster, progress).await?;
        let copy = Self { node, copied, operator, within: Duration::from_secs(120) + 4 * began.elapsed() };
        disable_audit(&copy.server()?).await;
        Ok(copy)
    }

    pub fn server(&self) -> Result<Server> {
        Server::new(&self.node.cluster.nodes()[0].endpoint, &self.copied.access().root_token)
    }

    pub async fn cluster_id(&self) -> Result<String> {
        Ok(string(&self.operator.get("sys/health").await?.body["cluster_id"]))
    }

    /// The time that the server reports. Fails unless it serves the root token.
    pub async fn now(&self) -> Result<Timestamp> {
        self.operator.get("auth/token/lookup-self").await?;
        let second = self.operator.get("sys/health").await?.body["server_time_utc"].as_i64();
        Ok(unix_time(second.ok_or("the server does not report its time")?))
    }

    pub async fn move_to(&self, time: Timestamp) -> Result<()> {
        tokio::select! {
            moved = self.seal_and_unseal(time) => moved,
            ended = first_end(&self.node.cluster) => Err(ended.into()),
            () = tokio::time::sleep(self.within) => bail!("it did not serve within {} s", self.within.as_secs()),
        }
    }

    async fn seal_and_unseal(&self, time: Timestamp) -> Result<()> {
        let cluster = &self.node.cluster;
        let access = self.copied.access();
        // A node unseals itself only when it starts, which takes much longer.
        if access.opens_itself() || self.operator.post("sys/seal", json!({})).await.is_err() {
            cluster.signal(&self.node.store.node, Signal::Kill).await?;
            set_clock(&self.node, time)?;
            self.copied.start_alone(cluster, self.within).await?;
        } else {
            set_clock(&self.node, time)?;
            serve_again(&cluster.nodes()[0], &access).await?;
            active_node(cluster.nodes(), self.within).await?;
        }
        Ok(())
    }
}

fn set_clock(node: &SingleNode, time: Timestamp) -> Result<()> {
    Ok(node.cluster.set_clock(&node.store.node, time.duration_since(Timestamp::now()).as_secs())?)
}
