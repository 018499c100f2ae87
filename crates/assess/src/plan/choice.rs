//! What the plan decides for one event.

use vaultquake_model::{FaultKind, NodeId, Span, Step, Target, Workload};

pub struct Fault {
    pub steps: Vec<Step>,
    pub hold: Span,
    /// The workload for the leader, and its rate, without which the fault would show nothing.
    pub load: Option<(Workload, f64)>,
}

pub enum Choice {
    Run(Fault),
    NotNeeded(&'static str),
    Impossible(String),
}

impl Fault {
    pub fn new(steps: Vec<Step>, hold_s: u64) -> Self {
        Self { steps, hold: Span::from_secs(hold_s), load: None }
    }

    /// One step that is healed after this time.
    pub fn held(step: Step, hold_s: u64) -> Self {
        Self::new(vec![healed_after(step, hold_s)], hold_s)
    }

    pub fn needs_an_election(&self) -> bool {
        self.steps.iter().any(|step| match &step.target {
            Target::Leader => step.fault != FaultKind::Degrade,
            Target::Several(targets) => targets.contains(&Target::Leader),
            _ => false,
        })
    }

    pub fn disturbs_nodes(&self) -> bool {
        let spares_them =
            |step: &Step| step.target == Target::Collector || step.fault == FaultKind::RotateAudit;
        !self.steps.iter().all(spares_them)
    }
}

/// A step at the start of the timeline, which is never healed.
pub fn step(fault: FaultKind, target: Target) -> Step {
    Step::plain(Span::default(), fault, target, None)
}

pub fn at(step: Step, seconds: u64) -> Step {
    Step { at: Span::from_secs(seconds), ..step }
}

pub fn healed_after(step: Step, seconds: u64) -> Step {
    Step { heal_after: Some(Span::from_secs(seconds)), ..step }
}

/// The node with this number, counted from 1.
pub fn node(number: u64) -> Target {
    Target::Node(NodeId::new(format!("n{number}")))
}
