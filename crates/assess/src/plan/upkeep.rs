//! The drills of replaced and absent nodes, of log rotation, and of certificates and tokens that end.
//!
//! What takes days in production takes seconds here, so these drills shorten autopilot's wait and
//! a token's TTL.

use super::Drill;
use super::choice::Choice::{self, Impossible, NotNeeded};
use super::choice::{Fault, at, healed_after, node, step};
use crate::events::describe;
use vaultquake_inspect::intake::{AuditDevice, Deployment, Event, RotationEffect};
use vaultquake_model::{
    Autopilot, FaultKind, FileDifference, SealToken, Span, Step, Supervisor, Target, When, Workload,
};

/// The server refuses less.
const DEAD_AFTER: Span = Span::from_secs(60);
/// By then autopilot has looked twice more, at its default interval.
const REMOVED_AFTER_S: u64 = 85;
/// A group that gives a new machine the usual five minutes does not outrun a cleanup that is this quick.
const CLEANUP_IN_TIME: Span = Span::from_secs(300);

fn has_spare_voter(deployment: &Deployment) -> bool {
    deployment.facts.storage_type() == "raft" && deployment.facts.voter_count() >= 3
}

/// After all nodes but two are replaced, the next one costs the quorum unless dead voters were removed.
pub fn nodes_replaced(deployment: &Deployment, failover_s: u64) -> Choice {
    let operations = &deployment.operations;
    let nodes = u64::from(deployment.facts.voter_count());
    if deployment.is_on_kubernetes {
        return NotNeeded("a new pod keeps its name and its volumes, so a rolling restart shows it");
    } else if operations.replacing_group().is_none() || !has_spare_voter(deployment) {
        return NotNeeded("no scaling group replaces one of three or more voters");
    }
    let mut replacements = Vec::new();
    for old in 3..=nodes {
        replacements.push(step(FaultKind::Kill, node(old)));
        if operations.may_remove_voters() {
            replacements.push(step(FaultKind::RemovePeer, node(old)));
        }
        replacements.push(step(FaultKind::Join, node(nodes + old - 2)));
    }
    let waits = shortened_wait(Event::NodesReplaced, deployment).is_some();
    let last_s = if waits { REMOVED_AFTER_S } else { 2 * replacements.len() as u64 };
    let last = at(healed_after(step(FaultKind::Kill, Target::Leader), failover_s), last_s);
    let steps = replacements.into_iter().zip((0..).step_by(2)).map(|(step, at_s)| at(step, at_s));
    let steps = steps.chain([last]).map(|step| Step { when: When::Whole, ..step });
    Choice::Run(Fault::new(steps.collect(), failover_s))
}

pub fn node_away(deployment: &Deployment) -> Choice {
    if shortened_wait(Event::NodeAway, deployment).is_none() || !has_spare_voter(deployment) {
        return NotNeeded("autopilot removes no node that returns within ten minutes");
    }
    Choice::Run(Fault::held(step(FaultKind::Stop, Target::Follower), REMOVED_AFTER_S))
}

pub fn log_rotated(deployment: &Deployment) -> Choice {
    let mut devices = deployment.facts.audit.value().into_iter().flatten();
    match deployment.operations.upkeep.rotation.as_ref().map(|rotation| rotation.effect) {
        None => NotNeeded("no rotation of the audit file was read"),
        // The timers of several machines seldom fire at the same moment.
        Some(RotationEffect::Restarts) => restart(Target::Each, Span::from_secs(0), deployment),
        Some(_) if devices.all(|device| device.value == AuditDevice::Socket) => {
            Impossible("no audit file is known; state `audit` in vaultquake.yaml".to_owned())
        }
        Some(_) => Choice::Run(Fault::new(vec![step(FaultKind::RotateAudit, Target::All)], 1)),
    }
}

/// Only reads open new connections.
pub fn certificate_ends(deployment: &Deployment) -> Choice {
    if deployment.findings.iter().all(|finding| finding.shown_by != Some(Event::CertificateEnds)) {
        return NotNeeded("no file shows a renewal without a reload");
    }
    let expiry = Step { renewed_on_disk: true, ..step(FaultKind::ExpireCertificate, Target::All) };
    Choice::Run(Fault { load: Some((Workload::Kv2Read, 5.0)), ..Fault::held(expiry, 10) })
}

pub fn seal_token_ends(deployment: &Deployment) -> Choice {
    match deployment.operations.upkeep.seal_token {
        Some(_) => restart(Target::Follower, SealToken::TTL, deployment),
        None => NotNeeded("no file shows how long the token of a transit seal lasts"),
    }
}

fn restart(target: Target, at: Span, deployment: &Deployment) -> Choice {
    let target = if deployment.facts.voter_count() == 1 { Target::Leader } else { target };
    Choice::Run(Fault::held(Step { at, ..step(FaultKind::Restart, target) }, 1))
}

/// Autopilot's wait in production, if this drill outlasts it.
fn shortened_wait(event: Event, deployment: &Deployment) -> Option<Span> {
    let operations = &deployment.operations;
    match event {
        Event::NodeAway => operations.cleanup_during_maintenance(),
        Event::NodesReplaced if !operations.may_remove_voters() => operations.cleanup_between_replacements(),
        _ => None,
    }
}

pub fn autopilot(event: Event, deployment: &Deployment) -> Option<Autopilot> {
    let mut options = deployment.operations.autopilot()?.value.clone();
    if shortened_wait(event, deployment).is_some() {
        options.dead_server_last_contact_threshold = Some(DEAD_AFTER);
    }
    if event == Event::NodesReplaced {
        options.server_stabilization_time = None;
    }
    Some(options)
}

pub fn supervisor(event: Event, deployment: &Deployment, mut supervisor: Supervisor) -> Supervisor {
    let upkeep = &deployment.operations.upkeep;
    match (event, upkeep.rotation.as_ref().map(|rotation| rotation.effect)) {
        (Event::SealTokenEnds, _) => supervisor.seal_token = upkeep.seal_token,
        (Event::LogRotated, Some(RotationEffect::Other(rotation))) => {
            supervisor.log_rotation = Some(rotation)
        }
        _ => {}
    }
    supervisor
}

pub fn differences(&Drill { event, .. }: &Drill, deployment: &Deployment) -> Vec<FileDifference> {
    let operations = &deployment.operations;
    let subject = describe(event).subject;
    let mut all = Vec::new();
    if describe(event).is_without_files {
        let done =
            format!("The drill of {subject} had your storage, timers and autopilot, and none of your files.");
        all.push(FileDifference::minor(done, "what your balancer, your clients and a new machine do then"));
    }
    if let Some(wait) = shortened_wait(event, deployment).filter(|wait| *wait > DEAD_AFTER) {
        let done = format!("In the drill of {subject}, autopilot waited {DEAD_AFTER} instead of {wait}.");
        all.push(if operations.replaces_all_machines() && wait > CLEANUP_IN_TIME {
            FileDifference::decisive(done, "whether your group waits that long between two machines")
        } else {
            FileDifference::minor(done, "how long your nodes are away")
        });
    }
    if event == Event::NodesReplaced && operations.may_remove_voters() {
        let done = "The drill removed each replaced voter itself, because one of your files mentions that.";
        all.push(FileDifference::decisive(done, "whether your program does it"));
    }
    all
}
