//! `isolate` of nodes that a hook can cut off. Where the backend disturbs links, it is a network fault like
//! any other. On an attached cluster hooks do it, and the nodes show the effect.
//!
//! A hook cuts a node off from every other node. So it cannot stand in for a group whose nodes still need
//! each other, such as a majority.

use super::network::Link;
use super::{Applied, FaultContext, FaultError, Injected, JointFault};
use std::time::Duration;
use vaultquake_cluster::backend::{Ability, ClusterError, Hosts};
use vaultquake_cluster::tasks::join_all;
use vaultquake_model::{Between, Cut, Event, Impairment, LinkFault, NodeId, Shape, Span, Step, Target};

pub struct Isolate {
    links: Link,
    heal_after: Span,
}

/// The heal may come late, because the evidence takes time. Only then may a host undo the fault by itself.
const SPARE: Duration = Duration::from_secs(90);
const WAY: &str = "hooks";

/// Whether a hook can do what the step asks for.
pub fn fits_hooks(step: &Step) -> bool {
    let cut = Impairment { cut: Some(Cut::BlackHole), ..Impairment::default() };
    let plain = LinkFault { shape: Shape::Group, between: Between::Peers, impairment: cut, flap: None };
    let aims = matches!(step.target, Target::Leader | Target::Follower | Target::Minority | Target::Node(_));
    aims && step.link.as_ref() == Some(&plain)
}

impl Isolate {
    pub fn new(step: &Step) -> Self {
        Self { links: Link::new(step.link.clone()), heal_after: step.heal_after.unwrap_or_default() }
    }
}

impl JointFault for Isolate {
    fn needs(&self) -> Vec<Ability> {
        vec![Ability::Isolate]
    }

    async fn inject(&self, context: &FaultContext, id: &str, nodes: &[NodeId]) -> Injected {
        let Some(hosts) = context.cluster.hosts() else { return self.links.inject(context, id, nodes).await };
        let requested_ms = context.journal.now_ms();
        // The leader comes last, because the others show by its entries that they are cut off.
        let leader = context.leader_id();
        let mut order = nodes.to_vec();
        order.sort_by_key(|node| Some(node) == leader);
        let mut hit = Vec::new();
        let mut evidence = Vec::new();
        let mut at_ms = requested_ms;
        for node in order {
            match hosts.isolate(&node, self.heal_after.0 + SPARE).await {
                Ok(took) => {
                    at_ms = context.journal.ms_of(took.at);
                    evidence.push(took.evidence);
                    hit.push(node);
                }
                Err(error) => {
                    // Unless nothing was done, the node may be cut off all the same.
                    if !matches!(error, ClusterError::NotApplicable(_)) {
                        hit.push(node);
                    }
                    return Injected { hit, applied: Err(error.to_string()) };
                }
            }
        }
        let evidence = evidence.join("; ");
        context.journal.write_at(at_ms, set(id, true, requested_ms, &evidence));
        Injected { hit, applied: Ok(Applied { at_ms, evidence }) }
    }

    async fn heal(&self, context: &FaultContext, id: &str, nodes: &[NodeId]) -> Result<String, FaultError> {
        let Some(hosts) = context.cluster.hosts() else { return self.links.heal(context, id, nodes).await };
        let requested_ms = context.journal.now_ms();
        let healed = join_all(nodes.iter().map(|node| rejoin(context, hosts, node))).await;
        let mut evidence = Vec::new();
        let mut errors = Vec::new();
        let mut at_ms = requested_ms;
        for healed in healed {
            match healed {
                Ok(Applied { at_ms: node_ms, evidence: shown }) => {
                    at_ms = f64::max(at_ms, node_ms);
                    evidence.push(shown);
                }
                Err(error) => errors.push(error.to_string()),
            }
        }
        if !errors.is_empty() {
            return Err(FaultError::Failed(errors.join("; ")));
        }
        let evidence = evidence.join("; ");
        context.journal.write_at(at_ms, set(id, false, requested_ms, &evidence));
        Ok(evidence)
    }
}

async fn rejoin(context: &FaultContext, hosts: &dyn Hosts, node: &NodeId) -> Result<Applied, FaultError> {
    let took = hosts.rejoin(node).await?;
    let serves = context.serves_again(node).await?;
    Ok(Applied { at_ms: context.journal.ms_of(took.at), evidence: format!("{}; {serves}", took.evidence) })
}

fn set(id: &str, disturbed: bool, requested_ms: f64, evidence: &str) -> Event {
    let fault = id.to_owned();
    let way = WAY.to_owned();
    let evidence = evidence.to_owned();
    Event::LinksSet { fault, disturbed, requested_ms, way, evidence }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fault::of_step;
    use vaultquake_model::FaultKind;

    fn step(target: Target, link: LinkFault) -> Step {
        let heal_after = Some(Span::from_secs(9));
        Step { link: Some(link), ..Step::plain(Span::default(), FaultKind::Isolate, target, heal_after) }
    }

    #[test]
    fn only_a_plain_cut_of_single_nodes_is_left_to_hooks() {
        let cut = Impairment { cut: Some(Cut::BlackHole), ..Impairment::default() };
        let plain = LinkFault { shape: Shape::Group, between: Between::Peers, impairment: cut, flap: None };
        let needs = |target, link| of_step(&step(target, link)).needs();
        for target in [Target::Leader, Target::Follower, Target::Minority, Target::from("n2")] {
            assert_eq!(needs(target, plain.clone()), [Ability::Isolate]);
        }
        assert_eq!(needs(Target::Majority, plain.clone()), [Ability::CutPeers]);
        let both = LinkFault { between: Between::Both, ..plain.clone() };
        assert_eq!(needs(Target::Leader, both), [Ability::CutPeers, Ability::CutClients]);
        let flapping = LinkFault { flap: Some(Span::from_secs(4)), ..plain.clone() };
        assert_eq!(needs(Target::Leader, flapping), [Ability::CutPeers]);
        let reject = Impairment { cut: Some(Cut::Reject), ..Impairment::default() };
        assert_eq!(needs(Target::Leader, LinkFault { impairment: reject, ..plain }), [Ability::CutPeers]);
    }
}
