//! The thread that keeps a long run from growing, and says how it is going.
//!
//! * **Audit files are rotated as an operator does it:** renamed, and reopened on SIGHUP. That happens only
//!   between faults, because the signal ends a server that is just starting, and a removed file would make
//!   room on a disk that a fault has filled.
//! * **The files of an attached cluster are only read.**

use super::progress::{ErrorBudget, RunStatus};
use super::run_context::Run;
use super::{Progress, RunError, Stop, StopReason, file_scan};
use crate::observe::Digest;
use std::io;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::mpsc::{self, Receiver, RecvTimeoutError};
use std::sync::{Arc, OnceLock};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};
use tokio::runtime::Handle;
use tokio::sync::{Mutex, MutexGuard};
use vaultquake_cluster::backend::{Ability, Cluster, ClusterView, Signal};
use vaultquake_cluster::machine::{blocking, priority};
use vaultquake_load::{Keyspace, LoadEngine};
use vaultquake_model::record::Journal;
use vaultquake_model::{
    ByteCount, ErrorKind, Event, NodeId, ObjectiveId, Operation, PlaintextSearch, Role, Scenario, Unit,
};

const EVERY: Duration = Duration::from_secs(1);
/// The size at which an audit file is rotated. A log is shortened when it has grown by a quarter of it.
const ROTATE_AT: ByteCount = ByteCount(16_000_000);
const ROTATE_AT_VARIABLE: &str = "VAULTQUAKE_ROTATE_AT";
const MONTH: Duration = Duration::from_secs(30 * 86_400);

/// What the phases of a long run share with its housekeeping.
#[derive(Default)]
pub(super) struct LongRun {
    /// Held during each fault, and while audit files are rotated.
    turn: Mutex<()>,
    faults: AtomicU64,
    load_began: OnceLock<Instant>,
}

impl LongRun {
    pub fn begin_load(&self) {
        self.load_began.get_or_init(Instant::now);
    }

    /// No audit file is rotated until the guard is dropped.
    pub async fn begin_fault(&self) -> MutexGuard<'_, ()> {
        self.faults.fetch_add(1, Ordering::Relaxed);
        self.turn.lock().await
    }
}

/// Dropping it ends the thread.
pub(super) struct Housekeeping {
    pub shared: Arc<LongRun>,
    running: mpsc::Sender<()>,
    thread: JoinHandle<io::Result<PlaintextSearch>>,
}

impl Housekeeping {
    /// Must be called before the first operation. `None` unless the run is a long one.
    pub fn start(run: &Run, engine: &LoadEngine) -> Result<Option<Self>, RunError> {
        let Run { request, folder, journal, testbed, progress, stop, started_at, .. } = *run;
        let Some(length) = request.scenario.stretched_to() else { return Ok(None) };
        let failed = |error: io::Error| RunError::SetUp(format!("the housekeeping of the long run: {error}"));
        let secrets = folder.secrets().map_err(failed)?;
        let secrets = secrets.ok_or_else(|| failed(io::Error::other("its secrets are not known")))?;
        let files = file_scan::remains(testbed, &request.scenario);
        let log_start = crate::observe::LogStart::new(started_at, &request.scenario);
        let digest = Digest::new(&files, &secrets, log_start, journal.clone()).map_err(failed)?;
        engine.view.begin_long_run();
        let shared = Arc::new(LongRun::default());
        let rotate_at = rotate_at()?;
        let keeper = Keeper {
            rotate_at: if testbed.is_attached() { None } else { Some(rotate_at) },
            digest,
            keys: engine.keys.clone(),
            tally: Tally::new(&request.scenario, length.0),
            shared: shared.clone(),
            cluster: testbed.cluster.clone(),
            view: engine.view.clone(),
            runtime: Handle::current(),
            journal: journal.clone(),
            progress: progress.clone(),
            stop: stop.clone(),
        };
        let operations = engine.begin_long_run(&folder.private()).map_err(failed)?;
        let (running, ended) = mpsc::channel();
        let thread = std::thread::Builder::new().name("housekeeping".into());
        let thread = thread.spawn(move || Ok(keeper.run(&operations, &ended))).map_err(failed)?;
        Ok(Some(Self { shared, running, thread }))
    }

    /// After the last operation. Returns the search of the files that were removed.
    pub async fn finish(self, journal: &Journal) -> PlaintextSearch {
        drop(self.running);
        let thread = self.thread;
        let ended = blocking(move || thread.join().unwrap_or_else(|_| Err(io::Error::other("it panicked"))));
        ended.await.unwrap_or_else(|error| {
            journal.write(Event::HarnessError { reason: format!("the housekeeping failed: {error}") });
            PlaintextSearch::default()
        })
    }
}

fn rotate_at() -> Result<u64, RunError> {
    let Ok(text) = std::env::var(ROTATE_AT_VARIABLE) else { return Ok(ROTATE_AT.0) };
    let size = text.parse::<ByteCount>();
    size.map(|size| size.0).map_err(|error| RunError::SetUp(format!("{ROTATE_AT_VARIABLE}: {error}")))
}

struct Keeper {
    /// `None` if the files are not ours.
    rotate_at: Option<u64>,
    digest: Digest,
    keys: Arc<Keyspace>,
    tally: Tally,
    shared: Arc<LongRun>,
    cluster: Arc<dyn Cluster>,
    view: Arc<ClusterView>,
    runtime: Handle,
    journal: Journal,
    progress: Arc<dyn Progress>,
    stop: Stop,
}

impl Keeper {
    fn run(mut self, operations: &Receiver<Operation>, ended: &Receiver<()>) -> PlaintextSearch {
        priority::reset_thread_priority();
        loop {
            let has_ended = ended.recv_timeout(EVERY) != Err(RecvTimeoutError::Timeout);
            for operation in operations.try_iter() {
                self.tally.count(&operation);
                self.digest.acknowledge(&operation);
            }
            let now_us = self.journal.zero().elapsed().as_micros() as u64;
            if has_ended {
                return self.digest.finish(now_us);
            }
            self.digest.read_audit_files(now_us);
            if let Some(Err(error)) = self.rotate_at.map(|limit| self.rotate(limit)) {
                self.rotate_at = None;
                self.stop.ask(StopReason::Trouble(format!("cannot rotate the files of the nodes: {error}")));
            }
            if let Some(began) = self.shared.load_began.get() {
                let faults = self.shared.faults.load(Ordering::Relaxed);
                self.progress.status(&self.tally.status(began.elapsed(), faults));
            }
        }
    }

    fn rotate(&mut self, limit: u64) -> io::Result<()> {
        self.digest.look_for_issued(&self.keys.issued_secrets())?;
        self.digest.shorten_logs(limit / 4)?;
        if !self.digest.needs_rotation(limit) || self.cluster.lacks(Ability::RotateAudit).is_some() {
            return Ok(());
        }
        let turn =
            self.runtime.block_on(async { tokio::time::timeout(EVERY, self.shared.turn.lock()).await });
        let Ok(_turn) = turn else { return Ok(()) };
        let serves = |node: &NodeId| {
            let role = self.view.index_of(node).map(|index| self.view.role(index));
            matches!(role, Some(Role::Active | Role::Standby))
        };
        for node in self.digest.rotate_audit_files(limit, serves)? {
            tracing::info!("rotating the audit files of {node}");
            // A node that has just ended opens new files at its next start.
            let _ = self.runtime.block_on(self.cluster.signal(&node, Signal::Reopen));
        }
        Ok(())
    }
}

/// Counts the requests of the loads.
struct Tally {
    planned: Duration,
    /// The downtime that the promised availability allows in a month.
    month_budget: Option<Duration>,
    requests: u64,
    /// The rate of each load, and its failed requests.
    loads: Vec<(f64, u64)>,
}

impl Tally {
    fn new(scenario: &Scenario, length: Duration) -> Self {
        let before_faults = if scenario.random.is_some() { scenario.steady.0 } else { Duration::ZERO };
        let target = scenario.blueprint.objective(ObjectiveId::Availability).map(|it| it.target);
        let is_promised = !scenario.is_unpromised(ObjectiveId::Availability.name());
        let target = target.filter(|target| is_promised && target.unit == Unit::Percent);
        Self {
            planned: scenario.warm_up.0 + before_faults + length + scenario.recovery.hold.0,
            month_budget: target.map(|target| MONTH.mul_f64((1.0 - target.value / 100.0).clamp(0.0, 1.0))),
            requests: 0,
            loads: scenario.load.iter().map(|load| (load.rate.highest(), 0)).collect(),
        }
    }

    fn count(&mut self, operation: &Operation) {
        let Some((_, failed)) = operation.load.and_then(|load| self.loads.get_mut(usize::from(load))) else {
            return;
        };
        self.requests += 1;
        let is_rightly_refused = matches!(operation.error, Some(ErrorKind::CasConflict | ErrorKind::Denied));
        *failed += u64::from(!operation.is_ok() && !is_rightly_refused);
    }

    fn status(&self, elapsed: Duration, faults: u64) -> RunStatus {
        let lost_s = self.loads.iter().map(|(rate, failed)| *failed as f64 / rate).fold(0.0, f64::max);
        RunStatus {
            elapsed,
            planned: self.planned,
            requests: self.requests,
            failed: self.loads.iter().map(|(_, failed)| failed).sum(),
            faults,
            budget: self
                .month_budget
                .map(|month| ErrorBudget { used: Duration::from_secs_f64(lost_s), month }),
        }
    }
}
