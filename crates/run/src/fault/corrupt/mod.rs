//! `corrupt`: a flipped bit or a truncation, in a node's store or in a snapshot.
//!
//! * **The damage hits a secret of the fault's own.** Most bytes of a store are free pages or old copies,
//!   where damage proves nothing. The secret is found through the tree of the file, so it is live. The load
//!   never writes or reads it, so nothing overwrites the damage, and the other checkers keep their meaning.
//! * **Symptoms come first.** Until the heal nobody asks for the secret, so they show what monitoring alone
//!   would find.
//! * **Other nodes are disturbed only on request.** The damaged node is made the leader, and a follower is
//!   replaced, only if the scenario expects a row that needs it.

mod backup;
mod injection;
mod node_store;
mod repair;
mod secret;

use super::lose_nodes::ABILITIES;
use super::{Applied, FaultContext, FaultError, Injected, JointFault, leadership, symptoms};
use injection::Injection;
use secret::TestSecret;
use std::sync::OnceLock;
use std::time::Duration;
use vaultquake_cluster::backend::Ability;
use vaultquake_model::error::{Error, Result};
use vaultquake_model::{
    Corruption, Damage, DamageEvent, DamageProbe, InvariantId, NodeId, Repair, Scenario, SecretRead,
    StoreFile, Symptom, bail,
};

/// Any restarted node is unhealthy for a while. That is a symptom only if it lasts.
const HEALTHY_WITHIN: Duration = Duration::from_secs(20);

/// What is tried with a damaged node before its repair.
#[derive(Clone, Copy, Default)]
pub struct DamageChecks {
    read: bool,
    spread: bool,
}

impl DamageChecks {
    pub fn expected_by(scenario: &Scenario) -> Self {
        Self {
            read: scenario.expects(InvariantId::DamageNotServed.name()),
            spread: scenario.expects(InvariantId::DamageContained.name()),
        }
    }
}

pub struct Corrupt {
    corruption: Corruption,
    seed: u64,
    checks: DamageChecks,
    /// Set once the file is damaged.
    injected: OnceLock<Injection>,
}

impl Corrupt {
    pub fn new(corruption: Corruption, seed: u64, checks: DamageChecks) -> Self {
        Self { corruption, seed, checks, injected: OnceLock::new() }
    }

    async fn damage(&self, context: &FaultContext, id: &str, nodes: &[NodeId]) -> Result<Applied> {
        let leader = &leadership::leader(context).await?.id;
        let node = nodes.first().unwrap_or(leader).clone();
        // This also refuses a cluster that is not ours.
        context.store(&node)?;
        let secret = TestSecret::create(context, id, leader).await?;
        let log_start = symptoms::log_length(context, &node);
        let injection = Injection {
            fault: id.to_owned(),
            node,
            corruption: self.corruption,
            seed: self.seed,
            secret,
            log_start,
            journal: context.journal.clone(),
        };
        if self.corruption.file == StoreFile::Snapshot {
            let applied = backup::restore_damaged(context, &injection).await?;
            self.injected.get_or_init(|| injection);
            return Ok(applied);
        }
        let Applied { at_ms, evidence } = node_store::stop_and_damage(context, &injection).await?;
        let node = &injection.node;
        let started = node_store::start(context, node).await;
        if started.is_ok()
            && self.corruption.file == StoreFile::Data
            && symptoms::has_installed_snapshot(context, node, log_start)?
            && symptoms::logged_damage(context, node, log_start)?.is_none()
        {
            return Err(replaced_by_a_snapshot(node));
        }
        self.injected.get_or_init(|| injection);
        Ok(Applied { at_ms, evidence: format!("{evidence}; {}", started?) })
    }

    /// Lets the damaged node lead. Returns the other node that may have the damage afterwards.
    async fn probe(&self, context: &FaultContext, injection: &Injection) -> Option<NodeId> {
        let node = &injection.node;
        if self.checks.read
            && let Ok(event @ DamageEvent::Read { is_leader: false, .. }) =
                read(context, injection, node).await
        {
            injection.record(node, event);
        }
        if let Err(error) = leadership::transfer(context, std::slice::from_ref(node)).await {
            for probe in [DamageProbe::Read, DamageProbe::Backup, DamageProbe::Replication] {
                injection.record(node, DamageEvent::Skipped { probe, reason: error.to_string() });
            }
            return None;
        }
        if self.checks.read {
            injection.record_probe(node, DamageProbe::Read, read(context, injection, node).await);
        }
        if !self.checks.spread {
            return None;
        }
        let backed_up = backup::inspect(context, injection).await;
        let backed_up = backed_up.and_then(|event| unless_replaced(context, injection, event));
        injection.record_probe(node, DamageProbe::Backup, backed_up);
        // The first of the others stays intact. A leader that steps down prefers it.
        let follower = context.view.running().into_iter().rfind(|other| other != node)?;
        let replicated = repair::replicate(context, injection, &follower).await;
        let is_intact = matches!(replicated, Ok(DamageEvent::Replicated { is_intact: true }));
        let replicated = replicated.and_then(|event| unless_replaced(context, injection, event));
        injection.record_probe(&follower, DamageProbe::Replication, replicated);
        if is_intact { None } else { Some(follower) }
    }

    async fn observe_and_repair(&self, context: &FaultContext, injection: &Injection) -> Result<String> {
        let node = &injection.node;
        if self.corruption.file == StoreFile::Snapshot {
            let leader = &leadership::leader(context).await?.id;
            injection.record_probe(leader, DamageProbe::Read, read(context, injection, leader).await);
            return Ok(format!("the snapshot is deleted, and {leader} leads"));
        }
        injection.record_probe(node, DamageProbe::Monitoring, observe(context, injection).await);
        let mut damaged = vec![node.clone()];
        if (self.checks.read || self.checks.spread) && context.cluster.ended(node).await.is_none() {
            damaged.extend(self.probe(context, injection).await);
        }
        match self.corruption.repair {
            Repair::Rejoin => repair::repair(context, injection, &damaged).await,
            Repair::Never => Ok(format!(
                "{node} keeps its damage, as the scenario says; {}",
                context.serves_again(node).await?
            )),
        }
    }
}

async fn observe(context: &FaultContext, injection: &Injection) -> Result<DamageEvent> {
    let event = symptoms::observe(context, &injection.node, injection.log_start, HEALTHY_WITHIN).await?;
    if let DamageEvent::Monitored { symptoms } = &event
        && let [Symptom::Exited(reason)] = &symptoms[..]
        && injection.corruption.damage == Damage::FlipBit
    {
        bail!("the server exited without naming the damage: {reason}");
    }
    Ok(event)
}

async fn read(context: &FaultContext, injection: &Injection, node: &NodeId) -> Result<DamageEvent> {
    let log_start = symptoms::log_length(context, node);
    let (is_leader, outcome) = injection.secret.read(context, node).await?;
    let logged = symptoms::logged_damage(context, node, log_start)?;
    unless_replaced(context, injection, DamageEvent::Read { is_leader, outcome, logged })
}

/// A snapshot can replace the damaged file at any time. An intact secret then says nothing about the damage.
fn unless_replaced(context: &FaultContext, injection: &Injection, event: DamageEvent) -> Result<DamageEvent> {
    if shows_intact_secret(&event)
        && injection.corruption.file == StoreFile::Data
        && symptoms::has_installed_snapshot(context, &injection.node, injection.log_start)?
    {
        return Err(replaced_by_a_snapshot(&injection.node));
    }
    Ok(event)
}

fn shows_intact_secret(event: &DamageEvent) -> bool {
    matches!(
        event,
        DamageEvent::Read { outcome: SecretRead::Correct, .. }
            | DamageEvent::BackedUp { is_intact: true }
            | DamageEvent::Replicated { is_intact: true }
    )
}

fn replaced_by_a_snapshot(node: &NodeId) -> Error {
    format!("{node} fell so far behind that a snapshot replaced the damaged file; raise `trailing_logs`")
        .into()
}

impl JointFault for Corrupt {
    fn needs(&self) -> Vec<Ability> {
        [&ABILITIES[..], &[Ability::Pause]].concat()
    }

    async fn inject(&self, context: &FaultContext, id: &str, nodes: &[NodeId]) -> Injected {
        Injected { hit: nodes.to_vec(), applied: self.damage(context, id, nodes).await.map_err(String::from) }
    }

    async fn heal(&self, context: &FaultContext, _id: &str, nodes: &[NodeId]) -> Result<String, FaultError> {
        let Some(injection) = self.injected.get() else {
            return match nodes.first() {
                Some(node) if context.cluster.ended(node).await.is_some() => {
                    context.start_and_unseal(node).await
                }
                _ => Ok("nothing was damaged".to_owned()),
            };
        };
        Ok(self.observe_and_repair(context, injection).await?)
    }
}
