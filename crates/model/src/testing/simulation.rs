//! A long run that the harness could have recorded, made as a stream: three correct servers under the loads
//! of a soak scenario, with or without faults. The same seed gives the same run.

use super::{RunBuilder, control_second, node};
use crate::*;
use std::collections::{BTreeMap, VecDeque};

const NODES: [&str; 3] = ["n1", "n2", "n3"];
/// The server keeps so many versions of each secret.
const VERSIONS: usize = 10;
const START_US: u64 = 1_000_000;
/// A leader is killed this often. Another one leads after the first time, and it is back after the second.
const FAULT_EVERY_US: u64 = 9_000_000;
const LEADERLESS_US: u64 = 1_200_000;
const DOWN_US: u64 = 3_000_000;
const DEADLINE_US: u64 = 10_000_000;

#[derive(Clone, Copy)]
pub struct Simulation {
    pub operations: u64,
    pub keys: u32,
    pub kv_version: u8,
    /// The time from one request to the next. About four are under way.
    pub gap_us: u64,
    /// With faults, a sixth of all requests fail or get no response.
    pub has_faults: bool,
    /// Whether responses have request ids.
    pub is_audited: bool,
    pub seed: u64,
}

pub enum Record {
    Entry(Entry),
    Operation(Operation),
    /// A message of a server, with its time.
    Log(NodeId, f64, &'static str),
}

struct Cluster<F> {
    plan: Simulation,
    loads: Vec<Load>,
    random: u64,
    /// For each key the newest versions: number, value, and when it was stored.
    stored: Vec<VecDeque<(u64, u64, u64)>>,
    /// By the time at which they end.
    under_way: BTreeMap<(u64, u64), Operation>,
    acknowledged: u64,
    take: F,
}

fn ms(us: u64) -> f64 {
    us as f64 / 1e3
}

fn digest(value: u64) -> String {
    format!("{value:016x}")
}

impl Simulation {
    fn end_us(&self) -> u64 {
        START_US + (self.operations + 4) * self.gap_us
    }

    /// The first period and the last one have no fault.
    fn faults(&self) -> u64 {
        if self.has_faults { (self.end_us() / FAULT_EVERY_US).saturating_sub(2) } else { 0 }
    }

    /// The number of faults that have begun, and the time since the last of them.
    fn faults_at(&self, us: u64) -> (usize, u64) {
        let begun = (us / FAULT_EVERY_US).min(self.faults());
        (begun as usize, if begun == 0 { u64::MAX } else { us - begun * FAULT_EVERY_US })
    }

    /// The loads have 3, 2, 2, 2 and 1 of ten requests.
    pub fn info(&self) -> RunInfo {
        let [read, write] = ["read", "write"].map(|verb| format!("kv{}.{verb}", self.kv_version));
        let cas = if self.kv_version == 2 { "kv2.cas" } else { &write };
        let tenth = 1e5 / self.gap_us as f64;
        let mut info = RunBuilder::new()
            .load(&read, "leader", 3.0 * tenth)
            .load(&read, "any", 2.0 * tenth)
            .load(&write, "any", 2.0 * tenth)
            .load(cas, "leader", 2.0 * tenth)
            .load("approle.login", "leader", tenth)
            .expect(&["linearizable", "no-lost-writes", "single-leader"])
            .build()
            .info;
        info.scenario.load.iter_mut().for_each(|load| load.arrivals = Arrivals::Poisson);
        info
    }

    /// Calls `take` with the lines of each file in their order.
    pub fn record(&self, take: impl FnMut(Record)) {
        let loads = self.info().scenario.load;
        let stored = vec![VecDeque::new(); self.keys as usize];
        let mut cluster = Cluster {
            plan: *self,
            loads,
            random: self.seed,
            stored,
            under_way: BTreeMap::new(),
            acknowledged: 0,
            take,
        };
        cluster.begin();
        let mut second = 1;
        for id in 0..self.operations {
            let moment_us = START_US + (id + 4) * self.gap_us;
            while second * 1_000_000 <= moment_us {
                cluster.observe(second * 1_000_000);
                second += 1;
            }
            cluster.finish_until(moment_us);
            let op = cluster.operation(id, moment_us);
            cluster.under_way.insert((op.done_us, id), op);
        }
        cluster.finish_until(u64::MAX);
        cluster.observe(second * 1_000_000);
        cluster.end(ms(second * 1_000_000));
    }
}

impl<F: FnMut(Record)> Cluster<F> {
    fn below(&mut self, limit: u64) -> u64 {
        // SplitMix64.
        self.random = self.random.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mixed = (self.random ^ self.random >> 30).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let mixed = (mixed ^ mixed >> 27).wrapping_mul(0x94d0_49bb_1331_11eb);
        (mixed ^ mixed >> 31) % limit
    }

    fn write(&mut self, t_ms: f64, event: Event) {
        (self.take)(Record::Entry(Entry { t_ms, event }));
    }

    fn role(&mut self, index: usize, t_ms: f64, role: Role) {
        self.write(
            t_ms,
            Event::Role { node: node(NODES[index % 3]), role, previous_ms: (t_ms - 20.0).max(0.0) },
        );
    }

    fn redundancy(&mut self, t_ms: f64, healthy: u8) {
        self.write(t_ms, Event::Redundancy { voters: 3, healthy, failure_tolerance: healthy - 2 });
    }

    fn finish_until(&mut self, us: u64) {
        while let Some(first) = self.under_way.first_entry().filter(|first| first.key().0 <= us) {
            self.acknowledged += u64::from(first.get().is_ok());
            (self.take)(Record::Operation(first.remove()));
        }
    }

    fn begin(&mut self) {
        (0..3).for_each(|index| self.role(index, 0.0, if index == 0 { Role::Active } else { Role::Standby }));
        self.redundancy(0.0, 3);
        self.write(ms(START_US), Event::Phase { phase: Phase::Steady });
    }

    /// The polls of the second that ends at `us`, and all events of a fault that begins then.
    fn observe(&mut self, us: u64) {
        let t_ms = ms(us);
        let (faults, since_us) = self.plan.faults_at(us);
        for name in NODES {
            let samples =
                (0..50).rev().map(|poll| (ms(us - poll * 20_000), us / 2_000 - poll, us / 2_000 - poll));
            self.write(t_ms, Event::Indices { node: node(name), samples: samples.collect() });
            for poll in (0..4).rev() {
                let latency_ms = ms(500 + self.below(1_500));
                self.write(
                    ms(us - poll * 250_000),
                    Event::Health { node: node(name), status: 200, latency_ms },
                );
            }
        }
        self.write(t_ms, Event::Term { term: faults as u64 + 1, leader: node(NODES[faults % 3]) });
        self.write(t_ms, control_second(t_ms, 0.5).event);
        self.write(
            t_ms,
            Event::Cpu { window_ms: 1e3, servers: 0.8, harness: 0.1, siblings: 0.0, other: 0.0, steal: 0.0 },
        );
        if since_us == 0 {
            self.fault(faults, t_ms);
        }
    }

    fn fault(&mut self, number: usize, t_ms: f64) {
        let fault = || format!("f{number}");
        let evidence = || "as asked".to_owned();
        let led_ms = t_ms + ms(LEADERLESS_US);
        let back_ms = t_ms + ms(DOWN_US);
        if number == 1 {
            self.write(t_ms, Event::Phase { phase: Phase::Fault });
        }
        let kind = FaultKind::Kill;
        let target = Target::from("leader");
        let nodes = vec![node(NODES[(number - 1) % 3])];
        self.write(
            t_ms,
            Event::FaultRequested { fault: fault(), kind, target, nodes, link: None, strain: None },
        );
        self.write(t_ms + 1.0, Event::FaultApplied { fault: fault(), evidence: evidence() });
        self.role(number - 1, t_ms + 10.0, Role::Unreachable);
        for message in LEADERSHIP_MESSAGES {
            (self.take)(Record::Log(node(NODES[number % 3]), led_ms - 5.0, message));
        }
        self.role(number, led_ms + 10.0, Role::Active);
        self.redundancy(led_ms + 100.0, 2);
        self.write(back_ms - 500.0, Event::HealRequested { fault: fault() });
        self.role(number - 1, back_ms - 200.0, Role::Sealed);
        self.role(number - 1, back_ms, Role::Standby);
        self.write(back_ms, Event::Healed { fault: fault(), evidence: evidence() });
        self.redundancy(back_ms + 500.0, 3);
        if number as u64 == self.plan.faults() {
            self.write(back_ms, Event::Phase { phase: Phase::Recovery });
        }
    }

    /// It takes effect at `moment_us`, if at all.
    fn operation(&mut self, id: u64, moment_us: u64) -> Operation {
        let load = [0, 0, 0, 1, 1, 2, 2, 3, 3, 4][self.below(10) as usize];
        let op = self.loads[load].workload;
        let route = self.loads[load].route.clone();
        let (faults, since_us) = self.plan.faults_at(moment_us);
        let index = if route == Route::Leader { faults % 3 } else { self.below(3) as usize };
        let spread_us = 1 + self.below(4 * self.plan.gap_us);
        let sent_us = moment_us - self.below(spread_us);
        let is_down = since_us < LEADERLESS_US || since_us < DOWN_US && index == (faults + 2) % 3;
        let (outcome, error, done_us) = match (is_down, self.below(4)) {
            (false, _) => (Outcome::Ok, None, moment_us + self.below(spread_us)),
            (true, 0) => (Outcome::Unknown, Some(ErrorKind::Timeout), sent_us + DEADLINE_US),
            (true, _) => (Outcome::Failed, Some(ErrorKind::ConnectRefused), moment_us),
        };
        let mut operation = Operation {
            id,
            load: Some(load as u16),
            client: Some(self.below(8) as u16),
            op,
            route,
            node: Some(node(NODES[index])),
            due_us: sent_us - self.below(200),
            sent_us,
            done_us,
            outcome,
            error,
            status: None,
            key: if op.has_key() { Some(self.below(self.plan.keys.into()) as u32) } else { None },
            version: None,
            digest: None,
            expected: None,
            index: if is_down { None } else { Some(moment_us / 2_000) },
            subject: None,
            request: None,
            ttl_s: None,
            runner: None,
        };
        match operation.key {
            Some(key) if op.stores_a_version() => self.store(&mut operation, key as usize, moment_us),
            // A standby is a little behind.
            Some(key) if !is_down => {
                self.read(&mut operation, key as usize, moment_us - 3_000 * u64::from(index != faults % 3))
            }
            _ => {}
        }
        if self.plan.is_audited && operation.is_ok() {
            let [a, b] = [0; 2].map(|_| digest(self.below(u64::MAX)));
            operation.request = Some([&a[..8], &a[8..12], &a[12..], &b[..4], &b[4..]].join("-").into());
        }
        operation
    }

    fn store(&mut self, op: &mut Operation, key: usize, moment_us: u64) {
        let value = self.below(u64::MAX);
        let newest = self.stored[key].back().map_or(0, |newest| newest.0);
        op.digest = Some(digest(value));
        op.expected = if op.op == Workload::Kv2Cas {
            Some(newest.saturating_sub(self.below(4).saturating_sub(1)))
        } else {
            None
        };
        let fits = op.expected.is_none_or(|expected| expected == newest);
        if fits && (op.is_ok() || op.outcome == Outcome::Unknown && self.below(2) == 0) {
            op.version = if op.is_ok() && self.plan.kv_version == 2 { Some(newest + 1) } else { None };
            self.stored[key].push_back((newest + 1, value, moment_us));
            if self.stored[key].len() > VERSIONS {
                self.stored[key].pop_front();
            }
        } else if op.is_ok() {
            op.outcome = Outcome::Failed;
            op.error = Some(ErrorKind::CasConflict);
            op.status = Some(400);
        }
    }

    fn read(&mut self, op: &mut Operation, key: usize, as_of_us: u64) {
        match self.stored[key].iter().rfind(|stored| stored.2 <= as_of_us) {
            Some(&(version, value, _)) => {
                op.version = if self.plan.kv_version == 2 { Some(version) } else { None };
                op.digest = Some(digest(value));
            }
            None => {
                (op.outcome, op.error, op.status) = (Outcome::Failed, Some(ErrorKind::NotFound), Some(404))
            }
        }
    }

    fn end(&mut self, t_ms: f64) {
        self.write(ms(self.plan.end_us()), Event::Phase { phase: Phase::Collect });
        for (key, stored) in (0..).zip(std::mem::take(&mut self.stored)) {
            let node = node(NODES[self.plan.faults() as usize % 3]);
            let newest = stored.back();
            let versions = stored.iter().map(|(version, value, _)| (*version, digest(*value))).collect();
            let event = match self.plan.kv_version {
                2 => Event::ReadBack { key, node, current: newest.map(|it| it.0), versions, others: vec![] },
                _ => Event::ValueReadBack { key, node, digest: newest.map(|it| digest(it.1)) },
            };
            self.write(t_ms, event);
        }
        self.write(t_ms, Event::ReadBackDone { keys: self.plan.keys });
        if self.plan.is_audited {
            let acknowledged = self.acknowledged;
            let audited = self.acknowledged;
            let files = vec![AuditFileRead {
                node: node("n1"),
                file: "audit.log".into(),
                bytes: 1,
                entries: 1,
                broken: 0,
            }];
            self.write(
                t_ms,
                Event::AuditRead(Box::new(AuditRead {
                    acknowledged,
                    audited,
                    files,
                    ..AuditRead::default()
                })),
            );
        }
        self.write(t_ms + ms(DEADLINE_US), Event::Ended);
    }
}
