//! The worker in a remote runner: sends its share of the reads with an engine of its own, and reports every
//! request.

use super::remote::Shares;
use super::remote::protocol::{Channel, Input, Order, Output, WorkerConfig, WorkerMessage};
use super::ticker::Ticker;
use super::{Lane, LoadEngine, threads_for};
use crate::dedicated_runtime::DedicatedRuntime;
use crate::keyspace::{Keyspace, KeyspacePlan};
use crate::mount_paths::Mounts;
use crate::schedule::Schedule;
use crate::workload::plan::LoadPlan;
use rand::rngs::ChaCha12Rng;
use rand::{RngExt, SeedableRng};
use std::collections::BTreeMap;
use std::path::Path;
use std::sync::{Arc, mpsc};
use std::time::{Duration, Instant};
use tokio::sync::{oneshot, watch};
use vaultquake_client::LoadClient;
use vaultquake_cluster::backend::{ClusterView, Node, TenantAccess};
use vaultquake_model::error::{Context, Result};
use vaultquake_model::record::Journal;
use vaultquake_model::{Arrivals, Operation, Rate, RatePlan, Route};

const REPORT_EVERY: Duration = Duration::from_millis(100);

/// Works for the run at the other end until that ends. `nodes` and `services` are as this machine reaches
/// them.
pub async fn serve_run(
    nodes: &[Node],
    services: &[Node],
    input: Input,
    output: Output,
) -> Result<(), String> {
    let mut channel = Channel::new(input, output);
    let mut runner = Runner::new(channel.hear().await?, nodes, services)?;
    let engine = runner.engine.clone();
    let mut reports = tokio::time::interval(REPORT_EVERY);
    let mut has_begun = false;
    loop {
        tokio::select! {
            order = channel.hear() => match order? {
                Order::Clock { asked_us } => {
                    channel.say(&WorkerMessage::Clock { asked_us, own_us: engine.us(Instant::now()) }).await?;
                }
                Order::Nodes(nodes) => {
                    for (index, (role, is_ready)) in nodes.into_iter().enumerate() {
                        engine.view.saw(index, role);
                        engine.view.set_ready(index, is_ready);
                    }
                }
                Order::Rate { load, rate, runners } => {
                    has_begun = true;
                    runner.set_rate(load, rate, runners);
                }
                Order::End => break,
            },
            _ = reports.tick(), if has_begun => channel.say(&runner.report()).await?,
        }
    }
    runner.sending.clear();
    loop {
        tokio::time::sleep(REPORT_EVERY).await;
        let is_last = engine.in_flight() == 0;
        channel.say(&runner.report()).await?;
        if is_last {
            return Ok(channel.say(&WorkerMessage::Ended).await?);
        }
    }
}

struct Runner {
    number: u8,
    engine: Arc<LoadEngine>,
    history: mpsc::Receiver<Operation>,
    lanes: BTreeMap<u16, (Arc<Lane>, Arrivals)>,
    /// A load is sent until its entry is dropped.
    sending: BTreeMap<u16, oneshot::Sender<()>>,
    seeds: ChaCha12Rng,
    threads: Vec<DedicatedRuntime>,
}

impl Runner {
    fn new(briefing: WorkerConfig, nodes: &[Node], services: &[Node]) -> Result<Self> {
        let WorkerConfig { number, nodes: ids, loads, seed, ramp_objective_us, mount, keys, salt, tenants } =
            briefing;
        let clients = ids.iter().map(|id| client(nodes, "node", id.as_str())).collect::<Result<_, _>>()?;
        let services = loads.iter().filter_map(|load| match &load.route {
            Route::Service(name) => {
                Some(client(services, "service", name).map(|client| (name.clone(), client)))
            }
            _ => None,
        });
        let plan = LoadPlan {
            services: services.collect::<Result<_, _>>()?,
            loads,
            seed,
            warm_up: Duration::ZERO,
            ramp_objective_us,
            mounts: Mounts::default(),
            database: None,
            programs: None,
        };
        let tenant = |(tenant_id, token)| TenantAccess { tenant_id, token, ..TenantAccess::default() };
        let tenants = tenants.into_iter().map(tenant).collect();
        let keys = Keyspace::new(KeyspacePlan { shared: keys, cas: 0 }, mount, tenants, String::new());
        let keys = keys.with_salt(salt);
        // The run sees every error of a read in its operation, and writes it to its own journal.
        let journal = Journal::create(Path::new("/dev/null"), Instant::now())?;
        let (recorded, history) = mpsc::channel();
        let engine =
            LoadEngine::new(Arc::new(ClusterView::new(ids)), Arc::new(keys), journal, clients, recorded);
        let works = engine.works(&plan);
        let reads = plan.loads.iter().zip(0..).filter(|(load, _)| load.workload.reads_a_secret());
        let lanes =
            reads.map(|(load, at)| (at, (engine.lane(at, load, &works, &plan), load.arrivals))).collect();
        let seeds = ChaCha12Rng::seed_from_u64(seed.wrapping_add(number.into()));
        Ok(Self {
            number,
            engine,
            history,
            lanes,
            sending: BTreeMap::new(),
            seeds,
            threads: threads_for(&plan.loads),
        })
    }

    fn set_rate(&mut self, load: u16, rate: Option<f64>, runners: u8) {
        self.sending.remove(&load);
        let (Some(rate), Some((lane, arrivals))) = (rate, self.lanes.get(&load)) else { return };
        let whole =
            Schedule::new(&RatePlan::Constant(Rate(rate)), *arrivals, Duration::ZERO, self.seeds.random());
        let (stop, stopped) = oneshot::channel();
        let ticker = Ticker {
            engine: self.engine.clone(),
            stopped,
            senders: self.threads.iter().map(|thread| thread.handle().clone()).collect(),
            ramp: watch::Sender::new(false),
            shares: Shares::default(),
        };
        self.threads[0].handle().spawn(ticker.run(vec![(lane.clone(), whole.share(self.number, runners))]));
        self.sending.insert(load, stop);
    }

    /// Without the client and the Raft index, which only matter for the order of events.
    fn report(&self) -> WorkerMessage {
        let unordered = |all| Operation { client: None, index: None, ..all };
        WorkerMessage::Sent {
            in_flight: self.engine.in_flight(),
            operations: self.history.try_iter().map(unordered).collect(),
        }
    }
}

fn client(known: &[Node], kind: &str, id: &str) -> Result<Arc<LoadClient>> {
    let found = known.iter().find(|node| node.id.as_str() == id);
    let found =
        found.ok_or_else(|| format!("the run has the {kind} `{id}`; add it to this attach file too"))?;
    LoadClient::new(&found.endpoint).map(Arc::new).explain(|error| format!("TLS of {id}: {error}"))
}
