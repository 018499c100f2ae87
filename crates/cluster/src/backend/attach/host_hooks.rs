//! Runs the hooks that change the host of a node: its network and its clock. The nodes themselves show
//! whether that had an effect, and whether it was undone.
//!
//! A host may undo such a fault by itself after VQ_UNDO_AFTER_S. So it ends even if this machine is gone.

use super::attached_cluster::AttachCluster;
use super::disposable_check::HookPurpose;
use super::intent_log::OpenFault;
use super::peer_contact::Contact;
use crate::backend::{ClusterError, FaultEvidence, HostFault, Hosts, shows_clock};
use async_trait::async_trait;
use std::time::{Duration, Instant};
use vaultquake_model::error::Result;
use vaultquake_model::{HookName, NodeId};

const UNDO_AFTER: &str = "VQ_UNDO_AFTER_S";
const SHIFT: &str = "VQ_SHIFT_S";

const RESPONSE_WITHIN: Duration = Duration::from_secs(2);
const CLOCK_SEEN_WITHIN: Duration = Duration::from_secs(10);
/// Time synchronisation may need a while.
const CLOCK_RIGHT_WITHIN: Duration = Duration::from_secs(60);

#[async_trait]
impl Hosts for AttachCluster {
    async fn isolate(&self, id: &NodeId, undo_after: Duration) -> Result<FaultEvidence, ClusterError> {
        let contact = self.contact(id)?;
        let led = contact
            .wait_until_caught_up()
            .await
            .map_err(|error| ClusterError::NotApplicable(error.into()))?;
        let (_, spec, intent) = self.prepare_harm(id, OpenFault::Isolate, HookName::Isolate).await?;
        let hooks = self.hooks.with(UNDO_AFTER, undo_after.as_secs());
        let ran = self.act(&hooks, HookName::Isolate, spec, intent).await?;
        let at = Instant::now();
        let seen = contact.is_lost(led, at).await;
        done(HookName::Isolate, id, ran, at, seen)
    }

    async fn rejoin(&self, id: &NodeId) -> Result<FaultEvidence, ClusterError> {
        let (_, spec) = self.find(id)?;
        self.permit(HookPurpose::Heal).await?;
        let contact = self.contact(id)?;
        let index = contact.index().await;
        let ran = self.run_hook(&self.hooks, HookName::HealIsolate, spec, |_| Ok(())).await?;
        let at = Instant::now();
        let took = done(HookName::HealIsolate, id, ran, at, contact.is_back(index, at).await)?;
        self.undone(id, |harm| harm == OpenFault::Isolate)?;
        Ok(took)
    }

    async fn shift_clock(
        &self,
        id: &NodeId,
        by_s: i64,
        undo_after: Duration,
    ) -> Result<FaultEvidence, ClusterError> {
        let (node, _) = self.find(id)?;
        shows_clock(node, 0, RESPONSE_WITHIN)
            .await
            .map_err(|error| ClusterError::NotApplicable(error.into()))?;
        let (_, spec, intent) =
            self.prepare_harm(id, OpenFault::ShiftClock { by_s }, HookName::ShiftClock).await?;
        let hooks = self.hooks.with(UNDO_AFTER, undo_after.as_secs()).with(SHIFT, by_s);
        let began = Instant::now();
        let ran = self.act(&hooks, HookName::ShiftClock, spec, intent).await?;
        done(HookName::ShiftClock, id, ran, began, shows_clock(node, by_s, CLOCK_SEEN_WITHIN).await)
    }

    async fn heal_clock(&self, id: &NodeId, by_s: i64) -> Result<FaultEvidence, ClusterError> {
        let (node, spec) = self.find(id)?;
        self.permit(HookPurpose::Heal).await?;
        let hooks = self.hooks.with(SHIFT, by_s);
        let ran = self.run_hook(&hooks, HookName::HealClock, spec, |_| Ok(())).await?;
        let at = Instant::now();
        let took = done(HookName::HealClock, id, ran, at, shows_clock(node, 0, CLOCK_RIGHT_WITHIN).await)?;
        self.undone(id, |harm| matches!(harm, OpenFault::ShiftClock { .. }))?;
        Ok(took)
    }

    async fn evict(&self, id: &NodeId) -> Result<FaultEvidence, ClusterError> {
        self.harm(id, OpenFault::Evict, HookName::Evict).await
    }

    async fn take_host(&self, id: &NodeId, how: HostFault) -> Result<FaultEvidence, ClusterError> {
        match how {
            HostFault::Drained => self.harm(id, OpenFault::Drain, HookName::Drain).await,
            HostFault::Lost => self.harm(id, OpenFault::LoseHost, HookName::LoseHost).await,
        }
    }

    async fn lose_volume(&self, id: &NodeId) -> Result<FaultEvidence, ClusterError> {
        self.harm(id, OpenFault::LoseVolume, HookName::LoseVolume).await
    }

    async fn give_host_back(&self, id: &NodeId, how: HostFault) -> Result<String, ClusterError> {
        let (_, spec) = self.find(id)?;
        self.permit(HookPurpose::Heal).await?;
        let (hook, undone): (_, fn(OpenFault) -> bool) = match how {
            HostFault::Drained => (HookName::HealDrain, |harm| harm == OpenFault::Drain),
            HostFault::Lost => (HookName::HealHost, |harm| harm == OpenFault::LoseHost),
        };
        let ran = self.run_hook(&self.hooks, hook, spec, |_| Ok(())).await?;
        self.undone(id, undone)?;
        let evidence = self.hooks.evidence(hook, id);
        Ok(format!("hook `{}` of {id} exited 0 after {} ms{evidence}", hook.name(), ran.as_millis()))
    }
}

impl AttachCluster {
    fn contact(&self, id: &NodeId) -> Result<Contact<'_>, ClusterError> {
        Contact::new(&self.nodes, id, self.token().ok())
    }
}

/// `seen` is what the nodes show afterwards.
fn done(
    hook: HookName,
    id: &NodeId,
    ran: Duration,
    at: Instant,
    seen: Result<String>,
) -> Result<FaultEvidence, ClusterError> {
    let hook = format!("hook `{}` of {id} exited 0 after {} ms", hook.name(), ran.as_millis());
    match seen {
        Ok(seen) => Ok(FaultEvidence { at, evidence: format!("{hook}; {seen}") }),
        Err(error) => Err(ClusterError::Failed(format!("{hook}, but {error}"))),
    }
}

#[cfg(test)]
mod tests {
    use super::super::intent_log::{intents_file, open_intents};
    use super::super::testing::FakeCluster;
    use super::*;
    use std::fs::read_to_string;

    async fn attached(fake: &FakeCluster) -> AttachCluster {
        let folder = fake.folder.path();
        let cluster = AttachCluster::attach(&fake.file, folder, folder, None).await.unwrap();
        cluster.watched_by(Box::new(|| Ok(())))
    }

    fn left(fake: &FakeCluster) -> Vec<OpenFault> {
        let open = open_intents(&intents_file(fake.folder.path())).unwrap();
        open.into_iter().map(|open| open.intent.fault).collect()
    }

    #[tokio::test]
    async fn the_nodes_show_that_one_of_them_is_cut_off_and_back() {
        let fake = FakeCluster::of_three().await;
        let cluster = attached(&fake).await;
        let undo_after = Duration::from_secs(99);
        let n1 = NodeId::new("n1");
        let n2 = NodeId::new("n2");
        let took = cluster.isolate(&n2, undo_after).await.unwrap();
        assert!(took.evidence.contains("n2 answers clients, but stays at index"), "{}", took.evidence);
        assert_eq!(read_to_string(fake.folder.path().join("n2-cut")).unwrap(), "99\n");
        assert_eq!(left(&fake), [OpenFault::Isolate]);
        let took = cluster.rejoin(&n2).await.unwrap();
        assert!(took.evidence.contains("n2 went on from index"), "{}", took.evidence);
        assert_eq!(left(&fake), []);
        let took = cluster.isolate(&n1, undo_after).await.unwrap();
        assert!(took.evidence.contains("n1 answers clients but no longer leads"), "{}", took.evidence);
    }

    #[tokio::test]
    async fn the_node_itself_shows_its_shifted_clock() {
        let fake = FakeCluster::of_three().await;
        let cluster = attached(&fake).await;
        let n3 = NodeId::new("n3");
        let undo_after = Duration::from_secs(99);
        let took = cluster.shift_clock(&n3, -300, undo_after).await.unwrap();
        assert!(took.evidence.ends_with(" s behind"), "{}", took.evidence);
        match cluster.shift_clock(&n3, 60, undo_after).await {
            Err(ClusterError::NotApplicable(reason)) => assert!(reason.contains("s behind"), "{reason}"),
            other => panic!("{other:?}"),
        }
        assert_eq!(left(&fake), [OpenFault::ShiftClock { by_s: -300 }]);
        let took = cluster.heal_clock(&n3, -300).await.unwrap();
        assert!(took.evidence.ends_with("the clock of n3 is right"), "{}", took.evidence);
        assert_eq!(left(&fake), []);
    }
}
