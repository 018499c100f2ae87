//! Injects the faults of a scenario at their times and heals each of them, even if the run is stopped.

use super::housekeeping::LongRun;
use super::membership::{DeadVoters, wait_until_whole};
use super::{Progress, Stop, StopReason};
use crate::client_path::{PodStarter, Recorded};
use crate::fault::{
    Applied, DamageChecks, Fault, FaultContext, Injected, Kubelet, OtherCluster, TargetError, for_run,
    resolve,
};
use rand::rngs::ChaCha12Rng;
use rand::{RngExt, SeedableRng};
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::task::JoinHandle;
use vaultquake_client::Client;
use vaultquake_cluster::backend::Presence;
use vaultquake_cluster::machine::poll_for;
use vaultquake_cluster::tasks::spawn;
use vaultquake_load::{FailoverProbe, LoadEngine};
use vaultquake_model::error::Result;
use vaultquake_model::{
    Event, FaultKind, LeftOutFault, LinkFault, NodeId, Role, Span, Step, Target, UpgradeSide, When,
};

pub struct Timeline {
    pub faults: Arc<FaultContext>,
    pub engine: Arc<LoadEngine>,
    pub stop: Stop,
    pub progress: Arc<dyn Progress>,
    pub pods: PodStarter,
    pub recorded: Recorded,
    pub damage_checks: DamageChecks,
    pub other_cluster: Option<Arc<OtherCluster>>,
    pub haproxy: Option<crate::haproxy::RuntimeApi>,
    /// Present if the nodes stand for pods.
    pub kubelet: Option<Kubelet>,
    /// Whether the run ends when a step fails, as an operator's upgrade would.
    pub ends_at_failure: bool,
    /// The maximum time for the cluster to recover before the next node of an `each`, or before a step that
    /// waits for it.
    pub settle_within: Duration,
    /// With the time during which faults begin.
    pub long_run: Option<(Arc<LongRun>, Span)>,
}

/// One planned injection: a step and its repetition.
struct Occurrence {
    id: String,
    at: Duration,
    step: Step,
    seed: u64,
}

fn occurrences(steps: &[Step], seed: u64) -> Vec<Occurrence> {
    let mut rng = ChaCha12Rng::seed_from_u64(seed ^ 0x7157_1a7e);
    let mut all = Vec::new();
    for step in steps {
        for time in 0..u32::from(step.times.max(1)) {
            let jitter = step.jitter.0.mul_f64(rng.random::<f64>());
            let at = step.at.0 + step.every.0 * time + jitter;
            all.push(Occurrence { id: String::new(), at, step: step.clone(), seed: rng.random() });
        }
    }
    all.sort_by_key(|occurrence| occurrence.at);
    for (number, occurrence) in (1..).zip(&mut all) {
        occurrence.id = format!("f{number}");
    }
    all
}

impl Timeline {
    /// Runs the timeline. Returns when every fault is healed, except those whose nodes stay down.
    pub async fn run(self: &Arc<Self>, steps: &[Step], seed: u64) {
        if let Some((long_run, length)) = &self.long_run {
            return self.run_long(occurrences(steps, seed), long_run, length.0).await;
        }
        let began = tokio::time::Instant::now();
        let mut running = Vec::new();
        for occurrence in occurrences(steps, seed) {
            let due = began + occurrence.at;
            let mut delay = due.saturating_duration_since(tokio::time::Instant::now());
            if !occurrence.step.when.is_due() {
                self.join(&mut running).await;
                let until_due = due.saturating_duration_since(tokio::time::Instant::now());
                if self.stop.race(self.recorded.wait_unless_idle(until_due)).await.is_none() {
                    break;
                }
                if let Err(error) = self.ready(occurrence.step.when).await {
                    // The following steps would wait for the same condition.
                    self.skip(&occurrence.id, &occurrence.step, error.into());
                    break;
                }
                self.stop
                    .race(self.recorded.wait_unless_idle(occurrence.step.rest.unwrap_or_default().0))
                    .await;
                delay = Duration::ZERO;
            }
            let timeline = self.clone();
            running.push(spawn(async move {
                if timeline.stop.wait(delay).await {
                    timeline.perform(occurrence).await;
                }
            }));
        }
        self.join(&mut running).await;
    }

    /// Random faults, one after the other. A long run keeps to its length, and outlasts a cluster that
    /// recovers late.
    async fn run_long(self: &Arc<Self>, all: Vec<Occurrence>, long_run: &LongRun, length: Duration) {
        let began = Instant::now();
        // `None` once the time is over, or the run is stopped.
        let ready = |when| async move {
            tokio::select! {
                biased;
                _ = self.stop.wait(length.saturating_sub(began.elapsed())) => None,
                ready = self.ready(when), if began.elapsed() < length => Some(ready),
            }
        };
        let mut resumed = Duration::ZERO;
        for occurrence in all {
            if occurrence.at < resumed {
                continue;
            }
            self.stop.wait(occurrence.at.saturating_sub(began.elapsed())).await;
            let when = occurrence.step.when;
            match ready(when).await {
                None => break,
                Some(Ok(())) => {
                    let _turn = long_run.begin_fault().await;
                    tokio::select! {
                        biased;
                        () = self.keep_observers_alert() => {}
                        () = self.perform(occurrence) => {}
                    }
                }
                Some(Err(error)) => {
                    self.skip(&occurrence.id, &occurrence.step, error.into());
                    self.progress.note("the load goes on, and faults resume when the cluster has recovered");
                    while let Some(Err(_)) = ready(when).await {
                        self.stop.wait(Duration::from_secs(1)).await;
                    }
                    resumed = began.elapsed();
                }
            }
        }
        self.stop.wait(length.saturating_sub(began.elapsed())).await;
        self.faults.view.expect_faults();
    }

    /// Never ends. Between the faults of a long run the observers poll slowly, which keeps the journal small.
    async fn keep_observers_alert(&self) {
        loop {
            self.faults.view.notify_activity();
            tokio::time::sleep(Duration::from_secs(1)).await;
        }
    }

    /// A long run shows only the notes about what went wrong, and these with `-v`.
    fn note_routine(&self, text: &str) {
        match self.long_run {
            Some(_) => tracing::info!("{text}"),
            None => self.progress.note(text),
        }
    }

    async fn join(&self, running: &mut Vec<JoinHandle<()>>) {
        for task in running.drain(..) {
            if let Err(error) = task.await {
                self.faults
                    .journal
                    .write(Event::HarnessError { reason: format!("a fault's task failed: {error}") });
            }
        }
    }

    /// Waits until the cluster is in the state that a step requires. The error says why that did not happen.
    async fn ready(&self, when: When) -> Result<()> {
        let (is_ready, what) = match when {
            When::Due => return Ok(()),
            When::Led => (self.wait_for_leader().await, "no node leads"),
            When::Whole => (self.settle().await, "the cluster had not recovered"),
        };
        if is_ready { Ok(()) } else { Err(format!("it was skipped because {what}").into()) }
    }

    async fn perform(self: &Arc<Self>, occurrence: Occurrence) {
        let Occurrence { id, step, seed, .. } = occurrence;
        if self.recorded.is_unaffected_by(&step) {
            return self.leave_out(id, &step);
        }
        let mut rng = ChaCha12Rng::seed_from_u64(seed);
        if step.fault.is_of_credentials() {
            self.wait_for_leader().await;
        }
        let nodes = match self.resolve(&step.target, &mut rng).await {
            Ok(_) if step.corrupts_a_snapshot() => Vec::new(),
            Ok(_) if step.fault == FaultKind::Stop && step.version.is_some() => {
                let leads = step.target == Target::Leader;
                let running = self.faults.view.running();
                match step.version.and_then(|side| self.faults.node_with(side, leads, &running)) {
                    Some(node) => vec![node],
                    None => return self.skip(&id, &step, "no node runs that version".into()),
                }
            }
            Ok(nodes) => step.link.as_ref().and_then(LinkFault::named).unwrap_or(nodes),
            Err(error) => return self.skip(&id, &step, error.to_string()),
        };
        // An attached cluster may have fewer nodes than the blueprint.
        if step.target == Target::Minority && nodes.is_empty() {
            return self.skip(&id, &step, "a cluster of fewer than three nodes has no minority".into());
        }
        if step.target != Target::Each {
            self.one(&id, &step, nodes, rng.random()).await;
            return;
        }
        // The leader can change meanwhile, and is still replaced last.
        let replaced =
            step.installs().and_then(|side| UpgradeSide::ALL.into_iter().find(|other| *other != side));
        let next = || replaced.and_then(|side| self.faults.node_with(side, false, &nodes));
        for (number, node) in (1..).zip(&nodes) {
            if number > 1 && replaced.is_some() && next().is_none() {
                return;
            }
            if number > 1
                && let Some(rest) = step.rest
            {
                self.stop.wait(rest.0).await;
            }
            if self.stop.is_asked() {
                return;
            }
            let id = format!("{id}.{number}");
            let node = next().unwrap_or(node.clone());
            if !self.one(&id, &step, vec![node], rng.random()).await || !self.settle().await {
                self.progress
                    .note(&format!("no further node is disturbed: the cluster did not recover after {id}"));
                self.failed(&id);
                return;
            }
        }
    }

    /// Waits for a leader, because only the active node creates tokens and leases. The time is enough for an
    /// election with two rounds. Returns whether there is a leader.
    async fn wait_for_leader(&self) -> bool {
        tokio::select! {
            biased;
            leader = poll_for(ELECTED_WITHIN, || self.faults.view.leader()) => leader.is_some(),
            () = self.stop.asked() => false,
        }
    }

    /// Resolves the target to nodes. A busy machine may delay the polls, so a missing leader is waited for.
    async fn resolve(&self, target: &Target, rng: &mut ChaCha12Rng) -> Result<Vec<NodeId>, TargetError> {
        let mut look = || match resolve(target, &self.faults.view, rng) {
            Err(TargetError::NoLeader) => None,
            resolved => Some(resolved),
        };
        let found = async {
            match poll_for(LEADER_WITHIN, &mut look).await {
                None => self.confirm_leader().await.and_then(|()| look()),
                found => found,
            }
        };
        tokio::select! {
            biased;
            found = found => found.unwrap_or(Err(TargetError::NoLeader)),
            () = self.stop.asked() => Err(TargetError::NoLeader),
        }
    }

    /// Asks the last leader with more patience than a poll has. On a starved machine it may miss every poll,
    /// and still lead.
    async fn confirm_leader(&self) -> Option<()> {
        let view = &self.faults.view;
        let index = self.faults.view.followed();
        let client = Client::new(&self.faults.cluster.nodes().get(index)?.endpoint).ok()?;
        let response = tokio::time::timeout(CONFIRMED_WITHIN, client.get("sys/leader")).await.ok()?.ok()?;
        if response.body["is_self"] == true {
            view.saw(index, Role::Active);
            Some(())
        } else {
            None
        }
    }

    /// Injects the fault on `nodes` at once, waits and heals it. Returns whether nothing is left to heal.
    async fn one(self: &Arc<Self>, id: &str, step: &Step, nodes: Vec<NodeId>, seed: u64) -> bool {
        let fault = for_run(
            step,
            seed,
            self.damage_checks,
            self.other_cluster.clone(),
            self.haproxy.clone(),
            self.recorded.targets(),
        );
        let fault = match &self.kubelet {
            Some(kubelet) => kubelet.fault(step, fault),
            None => fault,
        };
        let held_request = tokio::select! {
            biased;
            held = self.recorded.wait_for(step) => held,
            () = self.stop.asked() => return true,
        };
        self.request(id, step, nodes.clone());
        let _starting_pods = if step.fault.is_non_disruptive() { None } else { Some(self.pods.during(id)) };
        let leader_before = self.faults.leader_id();
        let requested = Instant::now();
        // The probe starts before the fault. After a clean stop the leader hands over long before the
        // evidence is complete.
        let probe = self.probe_failover(step, &nodes, leader_before);
        let may_break_off = step.fault.is_of_credentials() || step.fault.is_of_members();
        let hit = self.inject(fault.as_ref(), id, &nodes, may_break_off).await;
        drop(held_request);
        self.recorded.start_during_fault(step);
        if hit.is_empty() && !nodes.is_empty() {
            return true;
        }
        if let Some(probe) = &probe {
            probe.arm();
        }
        if step.stays_down() {
            self.faults.leave_down(id, &hit);
            self.progress.note(&format!("{id} is never healed: the step has no `heal_after`"));
        }
        let mut whole = true;
        if let Some(heal_after) = step.heal_after {
            // Counted from the request, as the scenario says. A stop of the run heals at once.
            let failover = async {
                match probe.as_ref() {
                    Some(probe) if step.heal_on_failover => probe.first_write().await,
                    _ => std::future::pending().await,
                }
            };
            tokio::select! {
                _ = self.stop.wait(heal_after.0.saturating_sub(requested.elapsed())) => {}
                () = failover => {}
            }
            whole = self.heal(fault.as_ref(), id, &hit).await || self.heal_by_restart(step, id, &hit).await;
        }
        if !self.faults.needs_person()
            && let Some(probe) = probe
        {
            self.stop.race(probe.acknowledged(PROBE_FOR)).await;
        }
        whole
    }

    /// Returns the nodes that the fault touched, which must be healed.
    async fn inject(
        &self,
        fault: &dyn Fault,
        id: &str,
        nodes: &[NodeId],
        may_break_off: bool,
    ) -> Vec<NodeId> {
        let injected = tokio::select! {
            injected = fault.inject(&self.faults, id, nodes) => injected,
            // A fault that needs a heal is always injected completely first.
            () = self.stop.asked(), if may_break_off => {
                let error = "the run was stopped before the fault took effect";
                Injected { hit: Vec::new(), applied: Err(error.to_owned()) }
            }
        };
        let Injected { hit, applied } = injected;
        match applied {
            Ok(Applied { at_ms, evidence }) => {
                self.note_routine(&format!("{id} took effect: {evidence}"));
                self.faults.journal.write_at(at_ms, Event::FaultApplied { fault: id.to_owned(), evidence });
            }
            Err(error) => self.not_applied(id, error),
        }
        hit
    }

    /// Returns whether every node was healed.
    async fn heal(&self, fault: &dyn Fault, id: &str, nodes: &[NodeId]) -> bool {
        tracing::info!("healing {id}");
        self.faults.journal.write(Event::HealRequested { fault: id.to_owned() });
        let healed = fault.heal(&self.faults, id, nodes).await;
        let fault = id.to_owned();
        let whole = healed.is_ok();
        match healed {
            Ok(evidence) => {
                self.note_routine(&format!("{id} healed"));
                self.faults.journal.write(Event::Healed { fault, evidence });
            }
            Err(error) => {
                self.progress.note(&format!("{id} could not be healed: {error}"));
                self.faults.journal.write(Event::HealFailed { fault, reason: error.to_string() });
                self.failed(id);
            }
        }
        whole
    }

    /// One hanging server must not end the faults of a long run. The failed heal stays in the journal, so the
    /// run cannot pass.
    async fn heal_by_restart(&self, step: &Step, id: &str, nodes: &[NodeId]) -> bool {
        if self.long_run.is_none() || self.stop.is_asked() || !self.faults.restart_heals(step.fault, nodes) {
            return false;
        }
        match self.faults.force_restart(nodes).await {
            Ok(evidence) => {
                self.progress.note(&format!("{id} was healed by a forced restart, and the faults go on"));
                self.faults.journal.write(Event::Healed { fault: id.to_owned(), evidence });
                true
            }
            Err(error) => {
                self.progress.note(&format!("a forced restart did not heal {id} either: {error}"));
                false
            }
        }
    }

    /// Starts to look for the first acknowledged write if the fault hits the leader.
    fn probe_failover(
        &self,
        step: &Step,
        nodes: &[NodeId],
        leader: Option<&NodeId>,
    ) -> Option<FailoverProbe> {
        let view = &self.faults.view;
        if step.fault.is_degradation() || step.fault.is_non_disruptive() {
            return None;
        }
        // A node that is cut off does not take part in the cluster, although its process runs.
        let hit: Vec<NodeId> = match &step.link {
            Some(link) => {
                link.unavailable_nodes_beside(view.non_voters(), &view.running(), nodes).into_iter().collect()
            }
            None => nodes.to_vec(),
        };
        if !hit.iter().any(|node| Some(node) == leader) {
            return None;
        }
        // After a step-down the old leader may acknowledge writes like any other node.
        let gone = |index: usize| !step.fault.is_one_shot() && hit.contains(view.id(index));
        let survives = |index: &usize| view.presence(*index) == Presence::Running && !gone(*index);
        let survivors: Vec<_> = (0..view.ids().len()).filter(survives).collect();
        // Without a majority no write can be acknowledged before the repair, and many attempts would only
        // delay it.
        if step.fault == FaultKind::Lose && survivors.len() <= view.ids().len() / 2 {
            return None;
        }
        Some(FailoverProbe::start(self.engine.clone(), survivors))
    }

    /// Waits for full redundancy, so that the next fault does not take away the quorum. Returns whether it
    /// was reached.
    async fn settle(&self) -> bool {
        let began = Instant::now();
        while began.elapsed() < self.settle_within && !self.stop.is_asked() {
            let Some(leader) = self.faults.view.leader() else {
                self.stop.wait(Duration::from_millis(50)).await;
                continue;
            };
            let nodes = self.faults.cluster.nodes();
            let Ok(client) = Client::new(&nodes[leader].endpoint) else { return false };
            let left = self.settle_within.saturating_sub(began.elapsed()).min(Duration::from_secs(5));
            if wait_until_whole(&self.faults, &client, DeadVoters::MayStay, left).await.is_ok() {
                return true;
            }
        }
        false
    }

    fn request(&self, id: &str, step: &Step, nodes: Vec<NodeId>) {
        let names: Vec<_> = nodes.iter().map(NodeId::as_str).collect();
        tracing::info!("injecting {id}: {}", step.fault);
        self.note_routine(&format!("{id}: {} {} {}", step.fault, step.target, names.join(" ")));
        self.faults.journal.write(Event::FaultRequested {
            fault: id.to_owned(),
            kind: step.fault,
            target: step.target.clone(),
            nodes,
            link: step.link.clone(),
            strain: step.strain,
        });
    }

    fn not_applied(&self, id: &str, reason: String) {
        self.progress.note(&format!("{id} did not take effect: {reason}"));
        self.faults.journal.write(Event::FaultNotApplied { fault: id.to_owned(), reason });
        self.failed(id);
    }

    fn skip(&self, id: &str, step: &Step, reason: String) {
        self.request(id, step, Vec::new());
        self.not_applied(id, reason);
    }

    fn leave_out(&self, id: String, step: &Step) {
        self.note_routine(&format!(
            "{id} is left out: {} {} cannot affect the application",
            step.fault, step.target
        ));
        let fault = LeftOutFault { fault: id, kind: step.fault, target: step.target.clone() };
        self.faults.journal.write(Event::FaultLeftOut(fault.into()));
    }

    fn failed(&self, id: &str) {
        if self.ends_at_failure {
            self.stop.ask(StopReason::Aborted(format!("the step {id} failed, so no operator would go on")));
        }
    }
}

/// Enough for several polls, but not for an election.
const LEADER_WITHIN: Duration = Duration::from_secs(1);
const CONFIRMED_WITHIN: Duration = Duration::from_secs(10);
/// Two rounds of an election at the server's default timing, and some reserve.
const ELECTED_WITHIN: Duration = Duration::from_secs(30);
/// How long the first acknowledged write is looked for after the heal, or after a one-shot fault.
const PROBE_FOR: Duration = Duration::from_secs(30);

#[cfg(test)]
mod tests;
