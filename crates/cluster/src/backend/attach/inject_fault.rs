//! Runs the hooks of an attached cluster: first the guard and the watchdog, then the intent on disk, then the
//! hook, then the evidence.
//!
//! The exit status of a hook is never evidence. Only what the node shows afterwards is.

use super::attached_cluster::{AttachCluster, unrecorded};
use super::disposable_check::{Consent, HookPurpose, health, judge_of, read_cluster_ids};
use super::intent_log::{HookProcess, OpenFault};
use super::node_probe::{POLL_EVERY, Reaction, react, react_until};
use super::run_hook::{HOOK_WITHIN, HookRunner};
use crate::backend::{ClusterError, FaultEvidence, Node};
use std::pin::pin;
use std::time::{Duration, Instant};
use vaultquake_client::wait_until;
use vaultquake_model::record::RecordError;
use vaultquake_model::{AttachNode, AttachSource, HookName, NodeId};

/// A node must respond within this time, both before it is disturbed and after it is healed.
const RESPONSE_WITHIN: Duration = Duration::from_secs(2);
/// A paused node must leave a request unanswered for this long.
const HANG_DEADLINE: Duration = Duration::from_secs(1);
const GONE_WITHIN: Duration = Duration::from_secs(10);
/// During a clean stop the node hands over its leadership and closes its storage.
const STOPPED_WITHIN: Duration = Duration::from_secs(30);
const BACK_WITHIN: Duration = Duration::from_secs(60);

impl AttachCluster {
    /// Queries the nodes for their cluster id again, right before one of them is disturbed or healed. If the
    /// whole cluster is down, a heal may rely on the recorded id, because it undoes what was done to that
    /// very cluster.
    pub(super) async fn permit(&self, purpose: HookPurpose) -> Result<&str, ClusterError> {
        let heals = purpose == HookPurpose::Heal;
        let ids = read_cluster_ids(&self.nodes).await;
        match (judge_of(self.file.source(), self.file.disposable.as_deref(), &ids), &self.cluster_id) {
            (Consent::Disposable, Some(id)) => Ok(id),
            (Consent::Silent, Some(id)) if heals && self.file.disposable.as_ref() == Some(id) => Ok(id),
            (Consent::Disposable | Consent::Silent, _) => Err(ClusterError::Failed(
                "no node reports its cluster id, so no node is disturbed".to_owned(),
            )),
            (Consent::NotDisposable(reason) | Consent::Mismatch(reason), _) => {
                Err(ClusterError::Failed(reason))
            }
        }
    }

    /// `began` receives the hook's process before the command starts.
    pub(super) async fn run_hook(
        &self,
        hooks: &HookRunner,
        hook: HookName,
        spec: &AttachNode,
        began: impl FnOnce(HookProcess) -> Result<(), RecordError>,
    ) -> Result<Duration, ClusterError> {
        let command = spec
            .hooks
            .get(&hook)
            .ok_or_else(|| ClusterError::Failed(no_hook(spec, hook, self.file.source())))?;
        let peers: Vec<_> =
            self.nodes.iter().map(|node| node.id.clone()).filter(|id| *id != spec.id).collect();
        Ok(hooks.run(hook, command, &spec.id, &peers, began).await?)
    }

    /// Runs the hook that only reaches the host of a node, if there is one.
    pub async fn reach(&self, id: &NodeId) -> Result<(), ClusterError> {
        let (_, spec) = self.find(id)?;
        if !spec.hooks.contains_key(&HookName::Reach) {
            return Ok(());
        }
        self.permit(HookPurpose::Disturb).await?;
        self.run_hook(&self.hooks, HookName::Reach, spec, |_| Ok(())).await.map(drop)
    }

    /// The last lines that the latest such hook of a node has printed. They may contain a secret.
    pub fn last_lines(&self, hook: HookName, id: &NodeId) -> Vec<String> {
        self.hooks.last_lines(hook, id)
    }

    /// Runs a hook that harms a node. Its process and its end are recorded with the intent.
    pub(super) async fn act(
        &self,
        hooks: &HookRunner,
        hook: HookName,
        spec: &AttachNode,
        intent: u32,
    ) -> Result<Duration, ClusterError> {
        let note = |process| self.intents.hook_began(intent, process);
        let ran = self.run_hook(hooks, hook, spec, note).await;
        self.intents.act_ended(intent).map_err(unrecorded)?;
        ran
    }

    /// Runs the hook that upgrades a node, and waits until the old version has gone. Starting the node again
    /// is the hook's job. The node itself reports its version afterwards.
    pub(super) async fn upgrade(&self, id: &NodeId, version: &str) -> Result<FaultEvidence, ClusterError> {
        let (node, spec, intent) = self.prepare_harm(id, OpenFault::Stop, HookName::Upgrade).await?;
        let began = Instant::now();
        let hooks = self.hooks.with("VQ_VERSION", version);
        let ms = self.act(&hooks, HookName::Upgrade, spec, intent).await?.as_millis();
        let what = format!("{id} has left its old version");
        let left = wait_until(&what, STOPPED_WITHIN, POLL_EVERY, || old_version_gone(node, version)).await;
        let left = left.map_err(|error| {
            ClusterError::Failed(format!("hook `upgrade` of {id} exited 0 after {ms} ms, but {error}"))
        })?;
        let evidence = format!(
            "hook `upgrade` of {id} with VQ_VERSION={version} exited 0 after {ms} ms; {id} {left}{}",
            self.hooks.evidence(HookName::Upgrade, id)
        );
        Ok(FaultEvidence { at: began, evidence })
    }

    /// Returns the node once this hook may be run on it and the intent is on disk.
    pub(super) async fn prepare_harm(
        &self,
        id: &NodeId,
        harm: OpenFault,
        hook: HookName,
    ) -> Result<(&Node, &AttachNode, u32), ClusterError> {
        let (node, spec) = self.find(id)?;
        // If any of the hooks is missing, nothing is started, because nobody could bring the node back.
        let missing = [Some(hook), harm.heal_hook()].into_iter().flatten();
        if let Some(missing) = missing.into_iter().find(|hook| !spec.hooks.contains_key(hook)) {
            return Err(ClusterError::NotApplicable(no_hook(spec, missing, self.file.source())));
        }
        let before = react(node, RESPONSE_WITHIN).await;
        if before != Reaction::Responds {
            let shown = before.describe();
            return Err(ClusterError::NotApplicable(format!("{id} was not running before: it {shown}")));
        }
        let cluster_id = self.permit(HookPurpose::Disturb).await?;
        self.check_watched()?;
        let intent = self.intend(spec, harm, cluster_id)?;
        Ok((node, spec, intent))
    }

    pub(super) fn intend(
        &self,
        spec: &AttachNode,
        harm: OpenFault,
        cluster_id: &str,
    ) -> Result<u32, ClusterError> {
        let heal = harm.heal_hook().and_then(|hook| spec.hooks.get(&hook)).cloned();
        self.intents.intend(&spec.id, harm, heal, cluster_id).map_err(unrecorded)
    }

    pub(super) async fn harm(
        &self,
        id: &NodeId,
        harm: OpenFault,
        hook: HookName,
    ) -> Result<FaultEvidence, ClusterError> {
        let (node, spec, intent) = self.prepare_harm(id, harm, hook).await?;
        let began = Instant::now();
        let (within, deadline) = match harm {
            OpenFault::Pause => (GONE_WITHIN, HANG_DEADLINE),
            OpenFault::Stop | OpenFault::Evict | OpenFault::Drain | OpenFault::LoseVolume => {
                (STOPPED_WITHIN, RESPONSE_WITHIN)
            }
            _ => (GONE_WITHIN, RESPONSE_WITHIN),
        };
        // The node is watched while the hook runs, because a supervisor may start it again before the hook
        // ends. A busy node may be silent for a moment, so this counts only closed ports.
        let is_closed = |reaction: Reaction| harm != OpenFault::Pause && reaction == Reaction::Refuses;
        let watching = react_until(node, HOOK_WITHIN, RESPONSE_WITHIN, is_closed);
        let mut acting = pin!(self.act(&self.hooks, hook, spec, intent));
        let (ran, closed) = tokio::select! {
            seen = watching => (acting.await?, seen.ok()),
            ran = &mut acting => (ran?, None),
        };
        let seen = match closed {
            Some(seen) => Ok(seen),
            None => react_until(node, within, deadline, Reaction::is_gone).await,
        };
        let name = hook.name();
        match seen {
            Err(Reaction::Responds) => {
                Err(ClusterError::Failed(format!("hook `{name}` exited 0 but {id} still answers")))
            }
            Err(reaction) => Err(ClusterError::Failed(format!(
                "hook `{name}` exited 0, but the state of {id} is unknown: it {}",
                reaction.describe()
            ))),
            Ok(Reaction::Refuses) if harm == OpenFault::Pause => Err(ClusterError::Failed(format!(
                "hook `{name}` exited 0 but {id} refuses connections: it is not paused, it is down"
            ))),
            Ok(reaction) => Ok(self.evidence(hook, id, began, ran, reaction)),
        }
    }

    fn evidence(
        &self,
        hook: HookName,
        id: &NodeId,
        at: Instant,
        ran: Duration,
        seen: Reaction,
    ) -> FaultEvidence {
        let evidence = format!(
            "hook `{}` of {id} exited 0 after {} ms; {id} {} {} ms after the hook began{}",
            hook.name(),
            ran.as_millis(),
            seen.describe(),
            at.elapsed().as_millis(),
            self.hooks.evidence(hook, id)
        );
        FaultEvidence { at, evidence }
    }

    /// Runs the hook that brings a node back, and waits until the node responds.
    pub(super) async fn bring_back(
        &self,
        id: &NodeId,
        hook: HookName,
        up: &str,
    ) -> Result<FaultEvidence, ClusterError> {
        let (node, spec) = self.find(id)?;
        match react(node, RESPONSE_WITHIN).await {
            Reaction::Responds => {
                return Err(ClusterError::NotApplicable(format!("{id} is {up}: it answers")));
            }
            Reaction::Unknown => {
                let shown = Reaction::Unknown.describe();
                return Err(ClusterError::Failed(format!("cannot tell whether {id} is {up}: it {shown}")));
            }
            _ => {}
        }
        self.permit(HookPurpose::Heal).await?;
        let began = Instant::now();
        let ran = self.run_hook(&self.hooks, hook, spec, |_| Ok(())).await?;
        let responses = |reaction| reaction == Reaction::Responds;
        match react_until(node, BACK_WITHIN, RESPONSE_WITHIN, responses).await {
            Ok(reaction) => Ok(self.evidence(hook, id, began, ran, reaction)),
            Err(reaction) => Err(ClusterError::Failed(format!(
                "hook `{}` exited 0 but {id} does not answer within {} s: it {}",
                hook.name(),
                BACK_WITHIN.as_secs(),
                reaction.describe()
            ))),
        }
    }

    /// Fails unless a watchdog would heal the nodes should this process die now.
    pub fn check_watched(&self) -> Result<(), ClusterError> {
        let watched = self.watched.as_ref().ok_or_else(|| "there is none".to_owned());
        watched.and_then(|watched| watched()).map_err(|error| {
            ClusterError::Failed(format!(
                "no node is disturbed without a watchdog that could heal it, but {error}; run again"
            ))
        })
    }
}

/// Waits until a node that was asked to stop has done so, or responds again with `version`. Returns what it
/// does, in words.
async fn old_version_gone(node: &Node, version: &str) -> Result<String, String> {
    match react(node, RESPONSE_WITHIN).await {
        Reaction::Responds => {}
        gone if gone.is_gone() => return Ok(gone.describe().to_owned()),
        unknown => return Err(format!("it {}", unknown.describe())),
    }
    match health(node).await.and_then(|body| body["version"].as_str().map(str::to_owned)) {
        Some(reported) if reported == version => Ok(format!("answers with version {reported}")),
        Some(reported) => Err(format!("it still answers with version {reported}")),
        None => Err("it answers but reports no version".to_owned()),
    }
}

fn no_hook(spec: &AttachNode, hook: HookName, source: AttachSource) -> String {
    let id = &spec.id;
    let hook = hook.name();
    source.pick(
        format!("{id} has no `{hook}` hook in the attach file"),
        format!("`{hook}` cannot be done to {id} in this run"),
    )
}

#[cfg(test)]
mod tests {
    use super::super::intent_log::{intents_file, open_intents};
    use super::super::testing::{CLUSTER_ID, FakeCluster};
    use super::*;
    use crate::backend::{Ability, Cluster, Signal};
    use vaultquake_model::{AttachFile, UpgradeSide};

    async fn attached(fake: &FakeCluster, file: &AttachFile) -> AttachCluster {
        AttachCluster::attach(file, fake.folder.path(), fake.folder.path(), None).await.unwrap()
    }

    #[tokio::test]
    async fn no_node_is_stopped_without_a_watchdog() {
        let fake = FakeCluster::start();
        let cluster = attached(&fake, &fake.file).await;
        assert_eq!(cluster.cluster_id(), Some(CLUSTER_ID));
        let error = cluster.signal(&fake.n1(), Signal::Kill).await.unwrap_err().to_string();
        assert!(error.contains("there is none"), "{error}");
        let cluster = cluster.watched_by(Box::new(|| Err("it has ended".into())));
        for error in [
            cluster.signal(&fake.n1(), Signal::Kill).await.unwrap_err().to_string(),
            cluster.before_seal(&fake.n1()).await.unwrap_err().to_string(),
        ] {
            assert!(error.contains("it has ended"), "{error}");
        }
        assert!(
            !fake.down().exists()
                && !fake.folder.path().join(crate::backend::attach::run_hook::HOOK_LOGS).exists()
        );
        let cluster = cluster.watched_by(Box::new(|| Ok(())));
        let took = cluster.signal(&fake.n1(), Signal::Kill).await.unwrap();
        assert!(took.evidence.contains("n1 refuses connections"), "{}", took.evidence);
    }

    #[tokio::test]
    async fn the_upgrade_hook_receives_the_version() {
        let fake = FakeCluster::start();
        let mut file = fake.file.clone();
        let record = fake.folder.path().join("record");
        let hook =
            format!("echo $VQ_NODE $VQ_VERSION > {}; touch {}", record.display(), fake.down().display());
        file.nodes[0].hooks.insert(HookName::Upgrade, hook);
        let cluster = attached(&fake, &file).await.watched_by(Box::new(|| Ok(())));
        assert!(cluster.lacks(Ability::Replace).unwrap().contains("--to"));
        let cluster = cluster.upgrading_to(Some("9.9.9".into()));
        assert_eq!(cluster.lacks(Ability::Replace), None);
        let took = cluster.replace(&fake.n1(), UpgradeSide::To).await.unwrap();
        let expected = "hook `upgrade` of n1 with VQ_VERSION=9.9.9 exited 0 after";
        assert!(took.evidence.starts_with(expected), "{}", took.evidence);
        assert!(took.evidence.ends_with("; n1 refuses connections"), "{}", took.evidence);
        assert_eq!(std::fs::read_to_string(&record).unwrap(), "n1 9.9.9\n");
        // The intent stays open, so that a later cleanup starts the node if the hook did not.
        assert_eq!(open_intents(&intents_file(fake.folder.path())).unwrap().len(), 1);
        std::fs::remove_file(fake.down()).unwrap();
        file.nodes[0].hooks.remove(&HookName::Upgrade);
        let without = attached(&fake, &file).await.upgrading_to(Some("9.9.9".into()));
        assert!(without.lacks(Ability::Replace).unwrap().contains("the hook `upgrade`"));
    }

    #[tokio::test]
    async fn a_node_that_still_answers_with_its_old_version_is_not_upgraded() {
        let fake = FakeCluster::start();
        let cluster = attached(&fake, &fake.file).await;
        let left = async |version| old_version_gone(&cluster.nodes[0], version).await;
        assert_eq!(left("9.9.9").await, Err("it still answers with version 2.7.2".to_owned()));
        assert_eq!(left("2.7.2").await, Ok("answers with version 2.7.2".to_owned()));
        std::fs::write(fake.down(), "").unwrap();
        assert_eq!(left("9.9.9").await, Ok("refuses connections".to_owned()));
    }

    #[tokio::test]
    async fn a_node_that_no_hook_can_start_again_is_not_stopped() {
        let fake = FakeCluster::start();
        let mut file = fake.file.clone();
        file.nodes.push(AttachNode { id: NodeId::new("n2"), ..file.nodes[0].clone() });
        file.nodes[1].hooks.remove(&HookName::Start);
        let cluster = attached(&fake, &file).await.watched_by(Box::new(|| Ok(())));
        assert_eq!(cluster.lacks(Ability::Start), None);
        assert!(cluster.lacks(Ability::Pause).unwrap().contains("the hooks `pause` and `resume`"));
        match cluster.signal(&NodeId::new("n2"), Signal::Kill).await {
            Err(ClusterError::NotApplicable(reason)) => {
                assert!(reason.contains("n2 has no `start` hook"), "{reason}")
            }
            other => panic!("{other:?}"),
        }
        assert!(!fake.down().exists());
    }
}
