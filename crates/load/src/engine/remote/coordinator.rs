//! The coordinator: tells remote runners what to send, and records what they saw.

use super::clock_offset::RemoteClock;
use super::protocol::{Channel, Input, Order, Output, WorkerConfig, WorkerMessage};
use crate::engine::{Lane, LoadEngine};
use crate::workload::plan::LoadPlan;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};
use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel};
use tokio::time::interval;
use vaultquake_model::error::Result;
use vaultquake_model::{Event, Operation, Rate};

/// The first responses wait for the start of the runner.
const FIRST_CLOCKS: usize = 8;
const CLOCK_EVERY: Duration = Duration::from_secs(1);
/// As often as the roles of the nodes are polled.
const NODES_EVERY: Duration = Duration::from_millis(20);

/// A remote runner that is ready to send.
pub struct RemoteRunner {
    number: u8,
    engine: Arc<LoadEngine>,
    channel: Channel,
    clock: RemoteClock,
    /// Its part of the engine's count.
    in_flight: usize,
}

impl RemoteRunner {
    /// `number` counts from 2, because the run itself is the first runner.
    pub async fn join(
        number: u8,
        engine: Arc<LoadEngine>,
        plan: &LoadPlan,
        input: Input,
        output: Output,
    ) -> Result<Self, String> {
        let tenants = engine.keys.tenants().iter();
        let briefing = WorkerConfig {
            number,
            nodes: engine.view.ids().to_vec(),
            loads: plan.loads.clone(),
            seed: plan.seed,
            ramp_objective_us: plan.ramp_objective_us,
            mount: plan.mounts.kv.clone(),
            keys: engine.keys.shared().end,
            salt: engine.keys.salt(),
            tenants: tenants.map(|tenant| (tenant.tenant_id.clone(), tenant.token.clone())).collect(),
        };
        let channel = Channel::new(input, output);
        let mut runner = Self { number, engine, channel, clock: RemoteClock::default(), in_flight: 0 };
        runner.channel.say(&briefing).await?;
        for _ in 0..FIRST_CLOCKS {
            runner.read_clock().await?;
            let news = runner.channel.hear().await?;
            runner.take(news, &[]);
        }
        Ok(runner)
    }

    async fn read_clock(&mut self) -> Result<()> {
        self.channel.say(&Order::Clock { asked_us: self.engine.us(Instant::now()) }).await
    }

    /// Passes orders on until there are no more, and returns once the runner has reported everything.
    async fn lead(&mut self, lanes: &[Arc<Lane>], mut orders: UnboundedReceiver<Order>) -> Result<()> {
        let mut clocks = interval(CLOCK_EVERY);
        let mut looks = interval(NODES_EVERY);
        let mut announced = Vec::new();
        loop {
            let view = &self.engine.view;
            let nodes: Vec<_> = (0..view.ids().len()).map(|at| (view.role(at), view.is_ready(at))).collect();
            if nodes != announced {
                announced.clone_from(&nodes);
                self.channel.say(&Order::Nodes(nodes)).await?;
            }
            tokio::select! {
                order = orders.recv() => match order {
                    Some(order) => self.channel.say(&order).await?,
                    None => break,
                },
                news = self.channel.hear() => self.take(news?, lanes),
                _ = clocks.tick() => self.read_clock().await?,
                _ = looks.tick() => {}
            }
        }
        self.channel.say(&Order::End).await?;
        loop {
            match self.channel.hear().await? {
                WorkerMessage::Ended => return Ok(()),
                news => self.take(news, lanes),
            }
        }
    }

    fn take(&mut self, news: WorkerMessage, lanes: &[Arc<Lane>]) {
        match news {
            WorkerMessage::Clock { asked_us, own_us } => {
                self.clock.answered(asked_us, own_us, self.engine.us(Instant::now()))
            }
            WorkerMessage::Sent { operations, in_flight } => {
                self.record(operations, lanes);
                self.count(in_flight + 1);
            }
            WorkerMessage::Ended => {}
        }
    }

    fn record(&self, operations: Vec<Operation>, lanes: &[Arc<Lane>]) {
        let offset_us = self.clock.offset_us();
        for mut operation in operations {
            for time_us in [&mut operation.due_us, &mut operation.sent_us, &mut operation.done_us] {
                *time_us = time_us.saturating_add_signed(offset_us);
            }
            operation.id = self.engine.next_id.fetch_add(1, Ordering::Relaxed);
            operation.runner = Some(self.number);
            if let Some(lane) = lanes.iter().find(|lane| operation.load == Some(lane.index)) {
                self.engine.record_of(lane, operation);
            }
        }
    }

    /// The runner itself counts as a request until its end, so that the run waits for its last report.
    fn count(&mut self, in_flight: usize) {
        self.engine.in_flight.fetch_add(in_flight, Ordering::Relaxed);
        self.engine.in_flight.fetch_sub(std::mem::replace(&mut self.in_flight, in_flight), Ordering::Relaxed);
    }
}

/// The remote runners of a running load. They end when this is dropped.
#[derive(Default)]
pub(in crate::engine) struct Shares(Vec<UnboundedSender<Order>>);

impl Shares {
    pub fn start(lanes: &[Arc<Lane>], runners: Vec<RemoteRunner>) -> Self {
        let start = |mut runner: RemoteRunner| {
            let (sender, orders) = unbounded_channel();
            let lanes = lanes.to_vec();
            runner.count(1);
            tokio::spawn(async move {
                if let Err(error) = runner.lead(&lanes, orders).await {
                    let reason =
                        format!("runner {} was lost with its share of the reads: {error}", runner.number);
                    runner.engine.journal.write(Event::HarnessError { reason });
                }
                runner.count(0);
            });
            sender
        };
        Self(runners.into_iter().map(start).collect())
    }

    fn for_lane(&self, lane: &Lane) -> &[UnboundedSender<Order>] {
        if lane.op.reads_a_secret() { &self.0 } else { &[] }
    }

    /// How many runners send this load, the run itself included.
    pub fn runners_of(&self, lane: &Lane) -> u8 {
        self.for_lane(lane).len() as u8 + 1
    }

    pub fn set_rate(&self, lane: &Lane, rate: Option<Rate>) {
        let load = lane.index;
        let rate = rate.map(|rate| rate.0);
        let runners = self.runners_of(lane);
        for runner in self.for_lane(lane) {
            // The loss of a runner is in the journal already.
            let _ = runner.send(Order::Rate { load, rate, runners });
        }
    }
}
