//! The faults of a node that stands for a pod. A process that dies is restarted by the kubelet, a deleted pod
//! ends in order, and a lost machine falls silent.

use super::per_node::{NodeFault, PerNode};
use super::stop::EndProcess;
use super::{Applied, Fault, FaultContext, FaultError, Injected, JointFault};
use crate::pods::{KUBELET_NOTICES, Pod, Pods};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Instant;
use tokio::time::sleep;
use vaultquake_cluster::backend::{Ability, Signal};
use vaultquake_model::{FaultKind, NodeId, ObjectiveId, Scenario, Step};

/// The faults that a twin has only if its nodes stand for pods.
pub const OF_PODS: [FaultKind; 2] = [FaultKind::Evict, FaultKind::LoseHost];

#[derive(Clone)]
pub struct Kubelet {
    pods: Arc<Pods>,
    restarts_killed: bool,
}

impl Kubelet {
    pub(crate) fn new(pods: Arc<Pods>, scenario: &Scenario) -> Self {
        // Further steps and expected alerts rely on a node that stays away until its heal.
        let restarts_killed = scenario.timeline.len() == 1 && !scenario.expects(ObjectiveId::Alerts.name());
        Self { pods, restarts_killed }
    }

    /// What the step does to a pod. `plain` is what it does to a process.
    pub(crate) fn fault(&self, step: &Step, plain: Box<dyn Fault>) -> Box<dyn Fault> {
        let pods = self.pods.clone();
        match step.fault {
            FaultKind::Kill if !step.stays_down() => {
                Box::new(ProcessDies { pods, plain, is_restarted: self.restarts_killed })
            }
            FaultKind::Evict => {
                Box::new(PodDeleted { pods, plain: Box::new(PerNode(EndProcess::Stop)), is_replaced: true })
            }
            FaultKind::Stop | FaultKind::Restart | FaultKind::Upgrade | FaultKind::Downgrade => {
                Box::new(PodDeleted { pods, plain, is_replaced: false })
            }
            FaultKind::LoseHost => Box::new(PerNode(MachineLost(pods))),
            _ => plain,
        }
    }
}

fn change(pods: &Pods, node: &NodeId, change: impl FnOnce(&mut Pod)) {
    if let Some(mut pod) = pods.pod(node) {
        change(&mut pod);
    }
}

/// Starts the server of a pod without unsealing it. One that does not start is left to the heal.
async fn start_container(context: &FaultContext, node: &NodeId, applied: &mut Applied) {
    sleep(KUBELET_NOTICES).await;
    applied.evidence += &match context.start_process(node).await {
        Ok(started) => format!("; started again, as by the kubelet: {started}"),
        Err(error) => format!("; it did not start again: {error}"),
    };
}

struct ProcessDies {
    pods: Arc<Pods>,
    plain: Box<dyn Fault>,
    /// Otherwise the server stays away, but the service does not suffer from that.
    is_restarted: bool,
}

impl JointFault for ProcessDies {
    fn needs(&self) -> Vec<Ability> {
        self.plain.needs()
    }

    async fn inject(&self, context: &FaultContext, id: &str, nodes: &[NodeId]) -> Injected {
        let mut injected = self.plain.inject(context, id, nodes).await;
        // A step that kills several nodes stands for the loss of a zone or of the quorum.
        if let ([node], Ok(applied)) = (nodes, &mut injected.applied)
            && self.pods.pod(node).is_some_and(|mut pod| !self.is_restarted || pod.take_first_restart())
        {
            if self.is_restarted {
                start_container(context, node, applied).await;
            } else {
                sleep(KUBELET_NOTICES).await;
                change(&self.pods, node, Pod::remove_label);
                applied.evidence += "; its pod lost the leader's label, as after a restart by the kubelet";
            }
        }
        injected
    }

    async fn heal(&self, context: &FaultContext, id: &str, nodes: &[NodeId]) -> Result<String, FaultError> {
        self.plain.heal(context, id, nodes).await
    }
}

struct PodDeleted {
    pods: Arc<Pods>,
    plain: Box<dyn Fault>,
    /// Whether the next pod starts at once. Otherwise the heal starts it.
    is_replaced: bool,
}

impl JointFault for PodDeleted {
    fn needs(&self) -> Vec<Ability> {
        self.plain.needs()
    }

    async fn inject(&self, context: &FaultContext, id: &str, nodes: &[NodeId]) -> Injected {
        if !nodes.is_empty() {
            nodes.iter().for_each(|node| change(&self.pods, node, Pod::delete));
            sleep(self.pods.service.pre_stop.0).await;
        }
        let mut injected = self.plain.inject(context, id, nodes).await;
        nodes.iter().for_each(|node| change(&self.pods, node, Pod::remove));
        if self.is_replaced
            && let Ok(applied) = &mut injected.applied
        {
            for node in nodes {
                start_container(context, node, applied).await;
            }
        }
        injected
    }

    async fn heal(&self, context: &FaultContext, id: &str, nodes: &[NodeId]) -> Result<String, FaultError> {
        self.plain.heal(context, id, nodes).await
    }
}

/// A lost machine refuses and resets nothing, so its server is suspended. It is killed before it runs again.
struct MachineLost(Arc<Pods>);

fn set_kubelet_lost(context: &FaultContext, node: &NodeId, is_lost: bool) {
    if let Some(server) = context.cluster.supervised(node) {
        server.is_machine_lost.store(is_lost, Ordering::Relaxed);
    }
}

impl NodeFault for MachineLost {
    fn needs(&self) -> &'static [Ability] {
        &[Ability::Pause, Ability::Kill, Ability::Start, Ability::Unseal]
    }

    async fn inject(&self, context: &FaultContext, node: &NodeId) -> Result<Applied, FaultError> {
        let applied = context.signal(node, Signal::Pause).await?;
        set_kubelet_lost(context, node, true);
        change(&self.0, node, |pod| pod.lose_machine(Instant::now()));
        Ok(applied)
    }

    async fn heal(&self, context: &FaultContext, node: &NodeId) -> Result<String, FaultError> {
        let killed = context.signal(node, Signal::Kill).await;
        set_kubelet_lost(context, node, false);
        change(&self.0, node, Pod::regain_machine);
        Ok(format!("{}; {}", killed?.evidence, context.start_and_unseal(node).await?))
    }
}
