//! Each requested fault, with its effect and its heal.

use super::network_faults::NetworkFact;
use vaultquake_model::record::SavedRun;
use vaultquake_model::{Event, FaultKind, FaultRow, NodeId, ResourceFault, Target};

#[derive(Clone, Debug, PartialEq)]
pub struct FaultFact {
    pub id: String,
    pub kind: FaultKind,
    pub target: Target,
    pub nodes: Vec<NodeId>,
    pub requested_ms: f64,
    /// The moment when it took effect, and the evidence.
    pub applied: Option<(f64, String)>,
    pub not_applied: Option<String>,
    pub heal_requested_ms: Option<f64>,
    /// The time is infinite if the nodes stay down on purpose.
    pub healed: Option<(f64, String)>,
    pub heal_failed: Option<String>,
    /// Set for a network fault.
    pub network: Option<NetworkFact>,
    /// Set for a fault that limits a node's resources.
    pub strain: Option<ResourceFault>,
}

impl FaultFact {
    pub fn applied_ms(&self) -> Option<f64> {
        self.applied.as_ref().map(|(t_ms, _)| *t_ms)
    }

    pub fn healed_ms(&self) -> Option<f64> {
        self.healed.as_ref().map(|(t_ms, _)| *t_ms).filter(|t_ms| t_ms.is_finite())
    }

    /// Whether its nodes stay down for good, as the scenario says.
    pub(crate) fn stays_down(&self) -> bool {
        self.healed.is_some() && self.healed_ms().is_none()
    }

    /// The moment when the fault was over: its heal, or its effect if no heal was planned.
    pub fn over_ms(&self) -> Option<f64> {
        if self.kind.is_one_shot() || self.stays_down() { self.applied_ms() } else { self.healed_ms() }
    }

    /// Whether clients may have noticed the fault at some moment of `[from_ms, to_ms]`. It counts from its
    /// request on, even without evidence of an effect. The end of a storm is not known.
    pub fn is_felt_in(&self, from_ms: f64, to_ms: f64) -> bool {
        let is_storm = self.kind == FaultKind::Storm;
        let is_over = !is_storm && self.over_ms().is_some_and(|over_ms| over_ms < from_ms);
        (is_storm || !self.kind.is_non_disruptive()) && self.requested_ms <= to_ms && !is_over
    }

    /// The moment from which the cluster can recover: the fault is over, or the repair of the loss has begun.
    pub fn recovers_from_ms(&self) -> Option<f64> {
        match self.kind {
            FaultKind::Lose => self.over_ms().and(self.heal_requested_ms),
            _ => self.over_ms(),
        }
    }

    /// Whether the fault took effect and left something to recover from. The end of a token disturbs nobody.
    pub fn disturbs(&self) -> bool {
        self.applied.is_some() && !self.kind.is_non_disruptive()
    }

    /// The nodes that serve nothing during the fault.
    pub fn down(&self) -> &[NodeId] {
        match &self.network {
            Some(network) => &network.takes_out,
            None if self.kind.is_one_shot() || self.kind.is_degradation() => &[],
            None => &self.nodes,
        }
    }

    /// Whether `node` was down because of this fault at some moment of `[from_ms, to_ms]`. This counts from
    /// the request on, because the evidence comes slightly later than the effect. A new node is down until it
    /// has joined.
    pub fn has_down(&self, node: &NodeId, from_ms: f64, to_ms: f64) -> bool {
        if self.kind == FaultKind::Join {
            return self.nodes.contains(node)
                && self.applied_ms().is_none_or(|joined_ms| from_ms < joined_ms);
        }
        self.not_applied.is_none()
            && self.down().contains(node)
            && self.requested_ms <= to_ms
            && self.healed_ms().is_none_or(|healed_ms| from_ms <= healed_ms)
    }

    pub fn row(&self) -> FaultRow {
        let evidence = match (&self.applied, &self.not_applied) {
            (Some((_, evidence)), _) => evidence.clone(),
            (None, Some(reason)) => reason.clone(),
            (None, None) => "no evidence that it took effect".into(),
        };
        let heal_evidence = match (&self.healed, &self.heal_failed) {
            _ if self.kind.is_one_shot() => "not applicable".into(),
            (Some((_, evidence)), _) => evidence.clone(),
            (None, Some(reason)) => format!("not healed: {reason}"),
            (None, None) => "not healed".into(),
        };
        FaultRow {
            id: self.id.clone(),
            kind: self.kind,
            target: self.target.clone(),
            nodes: self.nodes.clone(),
            requested_ms: self.requested_ms,
            applied_ms: self.applied_ms(),
            evidence,
            healed_ms: self.healed_ms(),
            heal_evidence,
            strain: self.strain.as_ref().map(ResourceFault::words),
            network: self.network.as_ref().and_then(NetworkFact::row),
            links: self.network.as_ref().map(|network| network.links.clone()).unwrap_or_default(),
        }
    }
}

/// The nodes that have joined by `t_ms` and are not down for good. A node that waits for its heal is one of
/// them.
pub(super) fn running_at<'r>(run: &'r SavedRun, faults: &[FaultFact], t_ms: f64) -> Vec<&'r NodeId> {
    let founders = run.info.nodes.len().saturating_sub(run.info.scenario.joining_nodes());
    let changes_members = |fault: &&FaultFact| fault.kind == FaultKind::Join || fault.stays_down();
    let changes: Vec<&FaultFact> = faults.iter().filter(changes_members).collect();
    let happened = |node: &NodeId, is_it: fn(&FaultFact) -> bool| {
        let mut of_node = changes.iter().filter(|fault| is_it(fault) && fault.nodes.contains(node));
        of_node.any(|fault| fault.applied_ms().is_some_and(|applied_ms| applied_ms <= t_ms))
    };
    let nodes = run.info.nodes.iter().map(|node| &node.id).enumerate();
    let begun =
        nodes.filter(|(index, node)| *index < founders || happened(node, |it| it.kind == FaultKind::Join));
    begun.map(|(_, node)| node).filter(|node| !happened(node, FaultFact::stays_down)).collect()
}

pub(super) fn faults(run: &SavedRun) -> Vec<FaultFact> {
    let mut faults: Vec<FaultFact> = Vec::new();
    for entry in &run.journal {
        let t_ms = entry.t_ms;
        // The latest fault with this name, because a repeated fault keeps its name.
        let named = |faults: &mut Vec<FaultFact>, name: &str, change: &dyn Fn(&mut FaultFact)| {
            faults.iter_mut().rev().find(|fault| fault.id == name).into_iter().for_each(change);
        };
        match &entry.event {
            Event::FaultRequested { fault, kind, target, nodes, link, strain } => faults.push(FaultFact {
                id: fault.clone(),
                kind: *kind,
                target: target.clone(),
                nodes: nodes.clone(),
                requested_ms: t_ms,
                applied: None,
                not_applied: None,
                heal_requested_ms: None,
                healed: None,
                heal_failed: None,
                network: link.as_ref().map(|link| {
                    let all: Vec<_> = running_at(run, &faults, t_ms).into_iter().cloned().collect();
                    NetworkFact::new(link, run.info.scenario.non_voters(), &all, nodes)
                }),
                strain: *strain,
            }),
            Event::FaultApplied { fault, evidence } => {
                named(&mut faults, fault, &|f| f.applied = Some((t_ms, evidence.clone())));
            }
            Event::FaultNotApplied { fault, reason } => {
                named(&mut faults, fault, &|f| f.not_applied = Some(reason.clone()));
            }
            Event::HealRequested { fault } => {
                named(&mut faults, fault, &|f| f.heal_requested_ms = Some(t_ms));
            }
            Event::Healed { fault, evidence } => {
                named(&mut faults, fault, &|f| f.healed = Some((t_ms, evidence.clone())));
            }
            Event::LeftDown { fault } => {
                named(&mut faults, fault, &|f| f.healed = Some((f64::INFINITY, FaultRow::STAYS_DOWN.into())));
            }
            Event::HealFailed { fault, reason } => {
                named(&mut faults, fault, &|f| f.heal_failed = Some(reason.clone()));
            }
            Event::LinksSet { fault, .. } | Event::LinkProbe { fault, .. } => {
                named(&mut faults, fault, &|f| {
                    f.network.iter_mut().for_each(|network| network.take(t_ms, &entry.event));
                });
            }
            _ => {}
        }
    }
    faults
}
