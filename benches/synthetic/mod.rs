//! A history that the harness could have recorded: reads, writes and check-and-sets of several clients, all
//! answered correctly.

use rand::rngs::ChaCha12Rng;
use rand::{RngExt, SeedableRng};
use std::collections::VecDeque;
use vaultquake_model::record::SavedRun;
use vaultquake_model::*;

/// Average number of operations for each secret.
const PER_KEY: usize = 1_000;
/// The server keeps so many versions of each secret.
const VERSIONS: usize = 10;

pub struct Shape {
    pub size: usize,
    pub clients: u64,
    /// The average time from one operation to the next.
    pub gap_us: u64,
    /// A scenario with two loads: reads and writes.
    pub scenario: &'static str,
}

pub fn keys(size: usize) -> u32 {
    (size / PER_KEY).max(1) as u32
}

/// Each operation takes effect at a different moment within its duration.
pub fn run_of(shape: &Shape) -> SavedRun {
    let &Shape { size, clients, gap_us, scenario } = shape;
    let mut rng = ChaCha12Rng::seed_from_u64(1);
    let keys = keys(size);
    // For each key: the newest versions and their values.
    let mut stored: Vec<VecDeque<(u64, u64)>> = vec![VecDeque::new(); keys as usize];
    let history = (0..size as u64).map(|n| {
        let moment_us = 1_000_000 + n * gap_us;
        // About as many operations are in progress as there are clients.
        let spread_us = rng.random_range(1..clients * gap_us);
        let sent_us = moment_us - rng.random_range(0..spread_us);
        let key = rng.random_range(0..keys);
        let versions = &mut stored[key as usize];
        let (newest, value) = versions.back().copied().unwrap_or_default();
        let kind = rng.random_range(0..10);
        let unanswered = kind < 4 && rng.random_range(0..1_000) == 0;
        let expected =
            if kind < 2 { Some(newest.saturating_sub(u64::from(rng.random_range(0..4) == 0))) } else { None };
        let writes = kind < 4 && expected.is_none_or(|expected| expected == newest);
        let fresh = n + 1;
        if writes {
            versions.push_back((newest + 1, fresh));
            if versions.len() > VERSIONS {
                versions.pop_front();
            }
        }
        let (op, outcome, error, version, value) = match (kind, writes, unanswered) {
            (0..4, _, true) => {
                (Workload::Kv2Write, Outcome::Unknown, Some(ErrorKind::Timeout), None, Some(fresh))
            }
            (0..4, true, _) => (Workload::Kv2Write, Outcome::Ok, None, Some(newest + 1), Some(fresh)),
            (0..4, false, _) => {
                (Workload::Kv2Cas, Outcome::Failed, Some(ErrorKind::CasConflict), None, Some(fresh))
            }
            _ if newest == 0 => (Workload::Kv2Read, Outcome::Failed, Some(ErrorKind::NotFound), None, None),
            _ => (Workload::Kv2Read, Outcome::Ok, None, Some(newest), Some(value)),
        };
        Operation {
            id: n,
            load: Some(u16::from(kind < 4)),
            client: Some((n % clients) as u16),
            op: if expected.is_some() { Workload::Kv2Cas } else { op },
            route: Route::Leader,
            node: Some(NodeId::new("n1")),
            due_us: sent_us,
            sent_us,
            done_us: moment_us + rng.random_range(0..spread_us),
            outcome,
            error,
            status: None,
            key: Some(key),
            version,
            digest: value.map(digest),
            expected,
            index: None,
            subject: None,
            request: None,
            ttl_s: None,
            runner: None,
        }
    });
    let history: Vec<Operation> = history.collect();
    let end_ms = history.iter().map(|op| op.done_us).max().unwrap_or(0) as f64 / 1e3 + 1.0;
    SavedRun {
        info: info(scenario),
        journal: journal(end_ms, &stored),
        history,
        damage: vec![],
        logs: vec![],
    }
}

fn digest(value: u64) -> String {
    format!("{value:016x}")
}

fn journal(end_ms: f64, stored: &[VecDeque<(u64, u64)>]) -> Vec<Entry> {
    let n1 = || NodeId::new("n1");
    let mut journal = vec![
        (0.0, Event::Phase { phase: Phase::Steady }),
        (0.0, Event::Role { node: n1(), role: Role::Active, previous_ms: 0.0 }),
        (end_ms, Event::Indices { node: n1(), samples: vec![(end_ms, 1, 1)] }),
        (end_ms, Event::Phase { phase: Phase::Collect }),
    ];
    for (key, versions) in (0..).zip(stored) {
        let current = versions.back().map(|(version, _)| *version);
        let versions = versions.iter().map(|(version, value)| (*version, digest(*value))).collect();
        journal.push((end_ms, Event::ReadBack { key, node: n1(), current, versions, others: vec![] }));
    }
    journal.push((end_ms, Event::ReadBackDone { keys: stored.len() as u32 }));
    journal.push((end_ms, Event::Ended));
    journal.into_iter().map(|(t_ms, event)| Entry { t_ms, event }).collect()
}

fn info(scenario: &str) -> RunInfo {
    let scenario = vaultquake_scenario::load_scenario(scenario.as_ref()).expect("a scenario that ships");
    let nodes = vec![NodeInfo { id: NodeId::new("n1"), api_addr: "https://n1".into() }];
    RunInfo {
        version: 1,
        run_id: "bench".into(),
        scenario,
        seed: 1,
        backend: "process".into(),
        server: Server { product: "openbao".into(), version: "2.7.2".into() },
        upgraded_to: None,
        nodes,
        started_at: "2026-11-22T03:00:00Z".parse().expect("a time"),
        machine: Machine {
            os: String::new(),
            kernel: String::new(),
            cpu: String::new(),
            cores: 2,
            memory_mib: 0,
        },
        command: String::new(),
        vaultquake: String::new(),
        known_findings: vec![],
        overrides: vec![],
        side_by_side: 1,
    }
}
