//! Runs the loads of a scenario, on threads that do nothing else.

mod lane;
mod pause;
mod remote;
mod remote_worker;
mod response_checks;
mod ticker;

pub use remote::RemoteRunner;
pub use remote_worker::serve_run;
pub use ticker::longest_ramp;

use super::choose_node::Router;
use super::classify_response::OperationResult;
use super::connection_limit::ConnectionLimit;
use super::issued_certificates::Certificates;
use super::keyspace::Keyspace;
use super::ramp::StageMeter;
use super::schedule::{Rhythm, Schedule};
use super::stored_ciphertexts::Ciphertexts;
use super::workload::driver_trait::{DEADLINE, WorkloadDriver};
use super::workload::factory::{WorkloadFactory, stock};
use super::workload::plan::LoadPlan;
use super::workload::request::{RecordedWork, RequestWork};
use super::workload::{kv1_write, kv2_write, program};
use crate::dedicated_runtime::DedicatedRuntime;
use crate::login_response::Login;
use crate::password_trials::PasswordTrials;
use lane::Lane;
use remote::Shares;
use response_checks::{ResponseChecks, TokenLookups};
use std::collections::{BTreeMap, VecDeque};
use std::io;
use std::path::Path;
use std::sync::atomic::{AtomicBool, AtomicU32, AtomicU64, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, OnceLock, mpsc};
use std::time::{Duration, Instant};
use ticker::Ticker;
use tokio::sync::{oneshot, watch};
use vaultquake_client::arrival::{Dialogue, with_arrival};
use vaultquake_client::{LoadClient, PreparedRequest};
use vaultquake_cluster::backend::ClusterView;
use vaultquake_model::record::Journal;
use vaultquake_model::{
    Connections, ErrorKind, Event, ForeignContent, Load, NodeId, Operation, Outcome, RatePlan, Route,
    Workload,
};

/// The number of logical clients. Each of them takes part in every load and expects to read what it wrote.
/// There are few, so that this happens often.
const CLIENTS: u64 = 8;

/// The requests per second for which another thread is started. One thread can send twice as many.
const PER_THREAD: f64 = 2_000.0;

/// In a long run the failover probes use this many keys in turn, so that the store does not grow with the
/// faults.
const LONG_RUN_PROBE_KEYS: u32 = 1024;

/// The part that the loads and the failover probe share.
pub struct LoadEngine {
    pub view: Arc<ClusterView>,
    pub keys: Arc<Keyspace>,
    pub ciphertexts: Arc<Ciphertexts>,
    pub certificates: Arc<Certificates>,
    pub journal: Journal,
    /// For everything but the loads.
    clients: Vec<Arc<LoadClient>>,
    /// Clients of the same nodes for loads with `connections: kept`.
    kept: Vec<Arc<LoadClient>>,
    /// The same for `connections: fresh`.
    fresh: Vec<Arc<LoadClient>>,
    /// The clients of loads that reach the nodes in a way of their own, by the index of the load.
    own_clients: Mutex<BTreeMap<usize, Vec<Arc<LoadClient>>>>,
    /// The requests that the scenario or a preset describes, by the index of their load.
    requests: Mutex<BTreeMap<usize, Arc<dyn WorkloadDriver>>>,
    rhythms: Mutex<BTreeMap<usize, Rhythm>>,
    history: Mutex<Option<mpsc::Sender<Operation>>>,
    /// In a long run: gets a copy of each operation of the history.
    long_run: OnceLock<mpsc::Sender<Operation>>,
    next_id: AtomicU64,
    /// Counts over all failover probes of a run, so that each write has a key of its own.
    probe_attempts: AtomicU32,
    in_flight: AtomicUsize,
    lacks_stock: AtomicBool,
    checks: ResponseChecks,
    /// Started by the first load of the database. The last passwords are tried after the load has stopped.
    password_trials: Arc<OnceLock<Arc<PasswordTrials>>>,
    /// Set once it is reported that this machine has no socket left, or that its proxy failed.
    exhausted: AtomicBool,
    /// The keys with an acknowledged write, and the newest acknowledged version of each.
    written: Mutex<BTreeMap<u32, u64>>,
    last_write_ack_us: AtomicU64,
    last_failure_us: AtomicU64,
    counted_from_us: AtomicU64,
    /// The successful operations of the loads that were due since `counted_from_us`: first all others, then
    /// writes.
    successes: [AtomicUsize; 2],
    /// For reads and for writes of secrets: those that were served, and those that were not.
    outcomes: [[AtomicUsize; 2]; 2],
}

/// A load that is running. Dropping it stops the load.
pub struct RunningLoad {
    stop: Option<oneshot::Sender<()>>,
    /// Gets a message when the ticker ends, and an error if it failed.
    ended: mpsc::Receiver<()>,
    ramp_ended: watch::Receiver<bool>,
    journal: Journal,
    /// Requests in flight continue on them until this is dropped.
    _threads: Vec<DedicatedRuntime>,
}

impl LoadEngine {
    pub fn new(
        view: Arc<ClusterView>,
        keys: Arc<Keyspace>,
        journal: Journal,
        clients: Vec<Arc<LoadClient>>,
        history: mpsc::Sender<Operation>,
    ) -> Arc<Self> {
        Arc::new(Self {
            view,
            keys,
            ciphertexts: Arc::default(),
            certificates: Arc::default(),
            checks: ResponseChecks::new(journal.clone()),
            journal,
            kept: clients.iter().map(|client| Arc::new(client.apart())).collect(),
            fresh: clients.iter().map(|client| Arc::new(client.without_keep_alive())).collect(),
            clients,
            own_clients: Mutex::default(),
            requests: Mutex::default(),
            rhythms: Mutex::default(),
            history: Mutex::new(Some(history)),
            long_run: OnceLock::new(),
            next_id: AtomicU64::new(0),
            probe_attempts: AtomicU32::new(0),
            in_flight: AtomicUsize::new(0),
            lacks_stock: AtomicBool::new(false),
            password_trials: Arc::default(),
            exhausted: AtomicBool::new(false),
            written: Mutex::default(),
            last_write_ack_us: AtomicU64::new(0),
            last_failure_us: AtomicU64::new(0),
            counted_from_us: AtomicU64::new(0),
            successes: Default::default(),
            outcomes: Default::default(),
        })
    }

    /// Keeps the load from piling up anything in memory or on the server. `private` is a folder for secrets.
    /// Returns a copy of each operation that is recorded from now on.
    pub fn begin_long_run(&self, private: &Path) -> io::Result<mpsc::Receiver<Operation>> {
        self.ciphertexts.keep_older_ones_in(private.join("ciphertexts.jsonl"))?;
        self.certificates.write_older_ones_to(self.journal.clone());
        let (sender, operations) = mpsc::channel();
        let _ = self.long_run.set(sender);
        Ok(operations)
    }

    /// Says what a load of the workload `request`, or of a preset, sends. Must come before the start.
    pub fn set_request(&self, load: usize, work: RequestWork) {
        self.requests.lock().unwrap().insert(load, Arc::new(work));
    }

    /// Records a wrong response to the request with which a load was tried before its start.
    pub fn record_wrong_trial(&self, op: Workload, load: usize, node: &NodeId, content: ForeignContent) {
        self.checks.record(op, load.try_into().ok(), Some(node), content);
    }

    /// Says which requests a load sends at recorded times, instead of at its rate.
    pub fn set_recording(&self, load: usize, requests: Vec<PreparedRequest>, rhythm: Rhythm) {
        self.requests.lock().unwrap().insert(load, Arc::new(RecordedWork::new(requests)));
        self.rhythms.lock().unwrap().insert(load, rhythm);
    }

    /// Gives a load its own client for each node. Must come before the start.
    pub fn set_clients(&self, load: usize, clients: Vec<Arc<LoadClient>>) {
        self.own_clients.lock().unwrap().insert(load, clients);
    }

    /// Writes every key, so that there is something to read. If a busy machine costs the leader its
    /// leadership, the next leader gets the writes. Returns the number of unwritten keys if none could be
    /// written for `patience`.
    pub async fn seed_keys(&self, patience: Duration) -> usize {
        const AT_ONCE: usize = 16;
        const TRIED_EVERY: Duration = Duration::from_millis(250);
        let mut missing: VecDeque<u32> = self.keys.shared().chain(self.keys.cas()).collect();
        let mut wrote = Instant::now();
        while !missing.is_empty() && wrote.elapsed() < patience {
            let leader = self.view.followed();
            let batch: Vec<u32> = missing.drain(..AT_ONCE.min(missing.len())).collect();
            let writes = batch.iter().map(|&key| self.write_directly(leader, key, DEADLINE));
            let writes = futures_util::future::join_all(writes).await;
            if writes.iter().any(Operation::is_ok) {
                wrote = Instant::now();
            }
            let refused: Vec<u32> =
                writes.iter().filter(|write| !write.is_ok()).filter_map(|write| write.key).collect();
            if !refused.is_empty() {
                missing.extend(refused);
                tokio::time::sleep(TRIED_EVERY).await;
            }
        }
        missing.len()
    }

    /// Creates the ciphertexts and certificates that the first requests need. Returns how many of these
    /// requests were not acknowledged.
    pub async fn seed_ciphertexts_and_certs(&self, plan: &LoadPlan, leader: usize) -> usize {
        let works = self.works(plan);
        let mut missing = 0;
        let client = self.clients[leader].waiting_for_quotas();
        if let Some(programs) = &plan.programs
            && plan.loads.iter().any(|load| load.program.is_some())
        {
            missing += program::seed(&self.keys, programs, &client, DEADLINE).await;
        }
        for (op, count) in stock(&plan.loads) {
            let work = works.driver(op);
            for number in 0..count {
                let due = Instant::now();
                let Some(done) = work.run(&client, number, DEADLINE).await else { continue };
                missing += usize::from(done.outcome != Outcome::Ok);
                if let Some(content) = done.foreign {
                    self.checks.record(op, None, Some(self.view.id(leader)), content);
                }
                self.record(self.operation(op, Some(self.view.id(leader)), due, due, done));
            }
        }
        missing
    }

    fn works(&self, plan: &LoadPlan) -> WorkloadFactory {
        let ciphertexts = self.ciphertexts.clone();
        let certificates = self.certificates.clone();
        let versions = self.written.lock().unwrap();
        WorkloadFactory::new(
            self.keys.clone(),
            &versions,
            ciphertexts,
            certificates,
            self.password_trials.clone(),
            plan,
            self.journal.clone(),
        )
    }

    /// Writes one key without a load. The operation is recorded without a load, too.
    pub async fn write_directly(&self, node: usize, key: u32, deadline: Duration) -> Operation {
        let due = Instant::now();
        let keys = &self.keys;
        let client = &self.clients[node];
        let (op, done) = if keys.keeps_versions() {
            (Workload::Kv2Write, kv2_write::write(keys, client, key, None, deadline).await)
        } else {
            (Workload::Kv1Write, kv1_write::write(keys, client, key, deadline).await)
        };
        let operation = self.operation(op, Some(self.view.id(node)), due, due, done);
        self.record(operation.clone());
        operation
    }

    fn lane(&self, index: u16, load: &Load, works: &WorkloadFactory, plan: &LoadPlan) -> Arc<Lane> {
        let is_ramp = matches!(load.rate, RatePlan::Ramp { .. });
        let limited = if is_ramp { Default::default() } else { self.clients.iter() };
        let request = self.requests.lock().unwrap().get(&usize::from(index)).cloned();
        let is_chain = request.as_ref().is_some_and(|request| !request.is_one_request());
        let may_be_shared = self.long_run.get().is_some() && matches!(load.route, Route::Service(_));
        let has_lasting_tokens = load.workload.is_login() && !is_chain && !may_be_shared;
        Arc::new(Lane {
            lookups: has_lasting_tokens.then(TokenLookups::default),
            index,
            op: load.workload,
            route: load.route.clone(),
            router: Router::new(load.route.clone(), self.view.clone()),
            service: service(load, &plan.services),
            clients: self.clients_of(index.into(), load.connections),
            work: request.unwrap_or_else(|| works.of_load(load)),
            meter: if is_ramp { Some(StageMeter::new(plan.ramp_objective_us)) } else { None },
            limits: limited.map(|_| ConnectionLimit::new(load.rate.highest())).collect(),
        })
    }

    fn clients_of(&self, load: usize, connections: Connections) -> Vec<Arc<LoadClient>> {
        match (self.own_clients.lock().unwrap().get(&load), connections) {
            (None, Connections::Kept) => self.kept.clone(),
            (None, Connections::Fresh) => self.fresh.clone(),
            (Some(own), Connections::Kept) => own.clone(),
            (Some(own), Connections::Fresh) => {
                own.iter().map(|client| client.without_keep_alive().into()).collect()
            }
        }
    }

    pub fn start(self: &Arc<Self>, plan: &LoadPlan) -> RunningLoad {
        self.start_with(plan, Vec::new())
    }

    /// The same, with other machines that share the reads.
    pub fn start_with(self: &Arc<Self>, plan: &LoadPlan, remote: Vec<RemoteRunner>) -> RunningLoad {
        let works = self.works(plan);
        let lanes: Vec<_> =
            plan.loads.iter().zip(0..).map(|(load, index)| self.lane(index, load, &works, plan)).collect();
        let shares = Shares::start(&lanes, remote);
        let lanes = lanes.into_iter().zip(&plan.loads).map(|(lane, load)| {
            let seed = plan.seed.wrapping_add(u64::from(lane.index).wrapping_mul(0x9e37_79b9_7f4a_7c15));
            let schedule = Schedule::new(&load.rate, load.arrivals, plan.warm_up, seed);
            let schedule = schedule.share(1, shares.runners_of(&lane));
            let rhythm = self.rhythms.lock().unwrap().remove(&usize::from(lane.index));
            (lane, schedule.following(rhythm))
        });
        let lanes: Vec<_> = lanes.collect();
        let threads = threads_for(&plan.loads);
        let senders: Vec<_> = threads.iter().map(|thread| thread.handle().clone()).collect();
        let (ramp, ramp_ended) = watch::channel(false);
        let (stop, stopped) = oneshot::channel();
        let (ends, ended) = mpsc::channel();
        let ticker = Ticker { engine: self.clone(), stopped, senders, ramp, shares };
        threads[0].handle().spawn(async move {
            ticker.run(lanes).await;
            let _ = ends.send(());
        });
        RunningLoad { stop: Some(stop), ended, ramp_ended, journal: self.journal.clone(), _threads: threads }
    }

    pub fn in_flight(&self) -> usize {
        self.in_flight.load(Ordering::Relaxed)
    }

    /// From now on, operations that are due count as successes when they succeed.
    pub fn count_successes_from_now(&self) {
        self.successes.iter().for_each(|count| count.store(0, Ordering::Relaxed));
        self.counted_from_us.store(self.us(Instant::now()), Ordering::Relaxed);
    }

    /// The operations that were due since `count_successes_from_now` and succeeded: only writes, or all
    /// others.
    pub fn successes(&self, writes: bool) -> usize {
        self.successes[usize::from(writes)].load(Ordering::Relaxed)
    }

    /// For reads and for writes of secrets: how many were served so far, and how many were not.
    pub fn outcomes(&self) -> [[usize; 2]; 2] {
        self.outcomes.each_ref().map(|counts| counts.each_ref().map(|count| count.load(Ordering::Relaxed)))
    }

    pub fn last_write_ack_us(&self) -> u64 {
        self.last_write_ack_us.load(Ordering::Relaxed)
    }

    /// How long ago a request of a load last failed. A secret that is gone does not count, because it stays
    /// gone.
    pub fn since_last_failure(&self) -> Duration {
        let last_us = self.last_failure_us.load(Ordering::Relaxed);
        Duration::from_micros(self.us(Instant::now()).saturating_sub(last_us))
    }

    pub fn written_keys(&self) -> Vec<u32> {
        self.written.lock().unwrap().keys().copied().collect()
    }

    pub(super) fn next_probe_key(&self) -> u32 {
        let attempt = self.probe_attempts.fetch_add(1, Ordering::Relaxed);
        self.keys.probe(if self.long_run.get().is_some() { attempt % LONG_RUN_PROBE_KEYS } else { attempt })
    }

    /// Closes the history. Operations that finish later are not recorded.
    pub fn close(&self) {
        *self.history.lock().unwrap() = None;
    }

    fn us(&self, instant: Instant) -> u64 {
        instant.saturating_duration_since(self.journal.zero()).as_micros() as u64
    }

    async fn perform(self: Arc<Self>, lane: Arc<Lane>, due_at: Instant, draw: u64) {
        let sent = Instant::now();
        let _turn = match &lane.meter {
            Some(meter) => meter.turn().await,
            None => None,
        };
        let picked = lane.router.pick();
        let (node, client) = match &lane.service {
            Some((service, client)) => (Some(service), Some(client)),
            None => (picked.map(|index| self.view.id(index)), picked.map(|index| &lane.clients[index])),
        };
        let dialogue = (!lane.work.is_one_request()).then(Dialogue::begin);
        let (mut done, arrived) = match client {
            Some(client) => with_arrival(lane.send(picked.unwrap_or(0), client, draw, due_at)).await,
            None => (Some(OperationResult::new(Outcome::Failed, Some(ErrorKind::NoNode))), None),
        };
        // A root token is left alone, because its revocation would lock the operator out.
        let issued = done.as_mut().filter(|done| done.foreign != Some(ForeignContent::RootToken));
        let issued = issued.and_then(|done| done.login.take());
        if let Some(done) = done {
            if let Some(content) = done.foreign {
                self.checks.record(lane.op, Some(lane.index), node, content);
            }
            // The upper half of the draw does not influence the choice of the key.
            let number = ((draw >> 32) % CLIENTS) as u16;
            let arrived = if dialogue.is_none() && done.status.is_some() { arrived } else { None };
            let operation = Operation {
                done_us: self.us(arrived.map_or_else(Instant::now, |arrived| arrived.max(sent))),
                load: Some(lane.index),
                client: Some(number),
                route: lane.route.clone(),
                ..self.operation(lane.op, node, due_at, sent, done)
            };
            self.record_of(&lane, operation);
        } else if lane.work.reports_unsent() && !self.lacks_stock.swap(true, Ordering::Relaxed) {
            let reason = format!("{} was not sent: no free key, ciphertext or certificate was left", lane.op);
            self.journal.write(Event::HarnessError { reason });
        }
        self.in_flight.fetch_sub(1, Ordering::Relaxed);
        if let Some((login, client)) = issued.zip(client) {
            // Boxed, so that the task of every other request stays small.
            Box::pin(self.follow_login(&lane, node, client, &login)).await;
        }
    }

    async fn follow_login(&self, lane: &Lane, node: Option<&NodeId>, client: &LoadClient, login: &Login) {
        let operator_token = self.keys.operator_token();
        if let Some(lookups) = &lane.lookups
            && let Some(content) = lookups.mismatch(login, &self.view, &self.kept, operator_token).await
        {
            self.checks.record(lane.op, Some(lane.index), node, content);
        }
        if self.long_run.get().is_some() {
            // A token that cannot be revoked expires.
            let _ = client.post("auth/token/revoke-self", Some(&login.token), "{}", DEADLINE).await;
        }
    }

    /// An operation that has just ended, and belongs to no load.
    fn operation(
        &self,
        op: Workload,
        node: Option<&NodeId>,
        due: Instant,
        sent: Instant,
        done: OperationResult,
    ) -> Operation {
        Operation {
            id: self.next_id.fetch_add(1, Ordering::Relaxed),
            load: None,
            client: None,
            op,
            route: Route::Leader,
            node: node.cloned(),
            due_us: self.us(due),
            sent_us: self.us(sent),
            done_us: self.us(Instant::now()),
            outcome: done.outcome,
            error: done.error,
            status: if done.error.is_some() { done.status } else { None },
            key: done.key,
            version: done.version,
            digest: done.digest,
            expected: done.expected,
            index: done.index,
            subject: done.subject,
            request: done.request,
            ttl_s: done.ttl_s,
            runner: None,
        }
    }

    fn record_of(&self, lane: &Lane, operation: Operation) {
        if let Some(meter) = &lane.meter {
            meter.record(&operation);
        }
        self.record(operation);
    }

    fn record(&self, operation: Operation) {
        let Operation { op, load, .. } = operation;
        if operation.is_ok()
            && load.is_some()
            && operation.due_us >= self.counted_from_us.load(Ordering::Relaxed)
        {
            self.successes[usize::from(op.stores_a_version())].fetch_add(1, Ordering::Relaxed);
        }
        let is_refused_correctly =
            matches!(operation.error, Some(ErrorKind::CasConflict | ErrorKind::Denied));
        let has_failed = !operation.is_ok() && !is_refused_correctly;
        if load.is_some() && has_failed && operation.error != Some(ErrorKind::NotFound) {
            self.last_failure_us.fetch_max(operation.done_us, Ordering::Relaxed);
        }
        if load.is_some() && (op.reads_a_secret() || op.stores_a_version()) {
            self.outcomes[usize::from(op.stores_a_version())][usize::from(has_failed)]
                .fetch_add(1, Ordering::Relaxed);
        }
        if operation.is_ok() && op.stores_a_version() {
            if let Some(key) = operation.key {
                let mut written = self.written.lock().unwrap();
                let newest = written.entry(key).or_default();
                *newest = operation.version.unwrap_or_default().max(*newest);
            }
            self.last_write_ack_us.fetch_max(operation.done_us, Ordering::Relaxed);
        }
        if is_unusual(&operation) {
            self.view.notify_activity();
        }
        if operation.error == Some(ErrorKind::Exhausted) && !self.exhausted.swap(true, Ordering::Relaxed) {
            let of_proxy = self.clients.iter().find_map(|client| client.proxy_failure());
            let reason =
                of_proxy.unwrap_or("this machine had no socket or port left for the load").to_owned();
            self.journal.write(Event::HarnessError { reason });
        }
        if let Some(history) = &*self.history.lock().unwrap() {
            if let Some(copies) = self.long_run.get() {
                let _ = copies.send(operation.clone());
            }
            // The history's thread ends only after every sender is dropped.
            let _ = history.send(operation);
        }
    }
}

impl RunningLoad {
    /// Resolves when every ramp has ended or the load has stopped. Never resolves for a load with a fixed
    /// rate.
    pub async fn ramp_ended(&mut self) {
        // An error means that the thread is gone. The reason is reported when the load is stopped.
        let _ = self.ramp_ended.wait_for(|ended| *ended).await;
    }

    /// Sends no further requests. Requests in flight continue.
    pub fn stop(&mut self) {
        if let Some(stop) = self.stop.take() {
            // It may have ended already.
            let _ = stop.send(());
            if self.ended.recv().is_err() {
                let reason = "the thread that sends the load failed".into();
                self.journal.write(Event::HarnessError { reason });
            }
        }
    }
}

impl Drop for RunningLoad {
    fn drop(&mut self) {
        self.stop();
    }
}

/// One thread costs the least processor time, and a load that needs more gets more of them.
fn threads_for(loads: &[Load]) -> Vec<DedicatedRuntime> {
    let rate: f64 = loads.iter().map(|load| load.rate.highest()).sum();
    let cores = std::thread::available_parallelism().map_or(1, usize::from);
    (0..threads_at(rate, cores))
        .map(|_| DedicatedRuntime::start("load").expect("a thread can be started"))
        .collect()
}

fn threads_at(rate: f64, at_most: usize) -> usize {
    ((rate / PER_THREAD).ceil() as usize).clamp(1, at_most)
}

/// The client of the service that a load goes through.
fn service(load: &Load, services: &[(String, Arc<LoadClient>)]) -> Option<(NodeId, Arc<LoadClient>)> {
    let Route::Service(name) = &load.route else { return None };
    let (_, client) = services.iter().find(|(id, _)| id == name)?;
    let client = match load.connections {
        Connections::Kept => client.clone(),
        Connections::Fresh => Arc::new(client.without_keep_alive()),
    };
    Some((NodeId::new(load.route.to_string()), client))
}

/// Whether something may be happening to the node, beyond a response that rejects the request.
fn is_unusual(operation: &Operation) -> bool {
    let before_sending = matches!(
        operation.error,
        Some(ErrorKind::ConnectRefused | ErrorKind::ConnectTimeout | ErrorKind::Connect | ErrorKind::NoNode)
    );
    before_sending || operation.outcome == Outcome::Unknown
}

#[cfg(test)]
mod tests;
