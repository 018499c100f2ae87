//! How much growth the load itself causes: new data, entries in the server's cache, Raft's log, and leases
//! that have not reached their TTL. The figures are generous, because growth that they cover is not called a
//! leak.

use super::samples::Samples;
use super::shape::{Shape, quantile};
use std::collections::BTreeMap;
use vaultquake_model::{Gauge, Load, RatePlan, RunInfo, Workload};

/// The default `cache_size`, twice: the cache also remembers the keys that it has evicted.
const CACHE_ENTRIES: f64 = 2.0 * 131_072.0;
/// The memory for what one request adds to the cache, without the value.
const CACHED_BYTES: f64 = 4_096.0;
/// A value is encoded, and the garbage collector doubles the heap.
const VALUE_FACTOR: f64 = 4.0;
pub const LEASE_BYTES: f64 = 16_384.0;
/// A smaller share is the noise of leases that come and go.
const LEASES_RISE_MIN: f64 = 0.02;
/// Ten versions of a secret are kept, and with keys drawn at random it takes some more writes until all have
/// them.
const WRITES_PER_KEY: f64 = 30.0;
const READS_PER_KEY: f64 = 5.0;
const KEYS_WITHOUT_WRITES: f64 = 1_000.0;
/// A long run without `keys` has a secret for every seven writes of two minutes. Other runs have room for
/// every write.
const LONG_RUN_MS_PER_KEY: f64 = 120e3 / 7.0;
const LONG_RUN_KEYS_MIN: f64 = 64.0;
/// The defaults of `trailing_logs` and `snapshot_threshold`, and the longest time between two looks at that
/// threshold.
const TRAILING_LOGS: u32 = 10_240;
const SNAPSHOT_THRESHOLD: f64 = 8_192.0;
const SNAPSHOT_WITHIN_MS: f64 = 240e3;
/// How long requests pile up during a failover.
const WAITS_MS: f64 = 10e3;
/// The upper ends of the server's classes of TTL, in seconds.
const TTL_CLASSES: [u64; 9] = [60, 600, 1_200, 3_600, 7_200, 86_400, 172_800, 604_800, 2_592_000];

/// What the requests of a load leave behind.
#[derive(PartialEq)]
enum Leaves {
    Nothing,
    /// A version of one of the load's secrets.
    Version,
    Lease,
    Anything,
}

fn leaves(load: &Load) -> Leaves {
    use Workload::*;
    match load.workload {
        DatabaseStaticCreds | Kv2Read | Kv1Read | Kv2Metadata | TransitEncrypt | TransitDecrypt
        | TransitRewrap => Leaves::Nothing,
        workload if workload.has_key() || workload == IsolationProbe => Leaves::Version,
        workload if workload.is_login() || workload.is_of_the_database() || workload == TokenRenew => {
            Leaves::Lease
        }
        _ => Leaves::Anything,
    }
}

fn per_ms(load: &Load) -> f64 {
    load.rate.highest() / 1e3
}

pub fn has_ramp(info: &RunInfo) -> bool {
    info.scenario.load.iter().any(|load| matches!(load.rate, RatePlan::Ramp { .. }))
}

/// How many requests of a load add something new; infinite if all do.
fn new_requests(info: &RunInfo, load: &Load) -> f64 {
    let scenario = &info.scenario;
    let writes: f64 = scenario.load.iter().filter(|load| leaves(load) == Leaves::Version).map(per_ms).sum();
    let of_long_run = scenario.stretched_to().map(|_| (writes * LONG_RUN_MS_PER_KEY).max(LONG_RUN_KEYS_MIN));
    let keys = scenario.keys.map(f64::from).or(of_long_run);
    match leaves(load) {
        Leaves::Nothing => keys.unwrap_or(KEYS_WITHOUT_WRITES) * READS_PER_KEY,
        Leaves::Version => keys.map_or(f64::INFINITY, |keys| keys * WRITES_PER_KEY),
        Leaves::Lease | Leaves::Anything => f64::INFINITY,
    }
}

/// The bytes per millisecond by which the cache may still grow after it was in use for `after_ms`, and when
/// it is full at the latest.
pub fn cache(info: &RunInfo, after_ms: f64) -> (f64, f64) {
    let mut bytes = 0.0;
    let mut full_ms = 0.0_f64;
    for load in &info.scenario.load {
        let fills_for_ms = new_requests(info, load).min(CACHE_ENTRIES) / per_ms(load);
        let size = load.options.size.or(info.scenario.secret_size());
        if after_ms < fills_for_ms {
            bytes += per_ms(load) * (CACHED_BYTES + VALUE_FACTOR * size.map_or(0.0, |size| size.0 as f64));
            full_ms = full_ms.max(fills_for_ms);
        }
    }
    (bytes, full_ms)
}

/// Whether the load still adds data after it has run for `after_ms`, apart from leases.
pub fn adds_data(info: &RunInfo, after_ms: f64) -> bool {
    let adds = |load: &Load| {
        matches!(leaves(load), Leaves::Version | Leaves::Anything)
            && per_ms(load) * after_ms < new_requests(info, load)
    };
    info.scenario.load.iter().any(adds)
}

/// How many connections the load may have opened, and kept, for the requests that waited during faults.
pub fn connections(info: &RunInfo) -> f64 {
    let requests_per_ms: f64 = info.scenario.load.iter().map(per_ms).sum();
    if info.scenario.timeline.is_empty() { 0.0 } else { requests_per_ms * WAITS_MS }
}

/// How long a process may take to cut Raft's log twice. Only then does the file have room for all new
/// entries.
pub fn raft_log_fills_for_ms(info: &RunInfo) -> f64 {
    let writes = info.scenario.load.iter().filter(|load| leaves(load) != Leaves::Nothing);
    let entries = f64::from(info.scenario.server.trailing_logs.unwrap_or(TRAILING_LOGS)) + SNAPSHOT_THRESHOLD;
    2.0 * (entries / writes.map(per_ms).sum::<f64>().abs() + SNAPSHOT_WITHIN_MS)
}

/// The rise of the leases per millisecond in the time of the shape. If nobody counted them, each request may
/// add one.
pub fn lease_slope(info: &RunInfo, samples: &Samples, shape: &Shape) -> f64 {
    let half_ms = (shape.until_ms - shape.middle_ms) / 2.0;
    let [before, after] = [shape.middle_ms, shape.middle_ms + half_ms].map(|from_ms| {
        let within =
            samples.calm.iter().filter(|sample| (from_ms..=from_ms + half_ms).contains(&sample.t_ms));
        quantile(within.filter_map(|sample| sample.value(Gauge::Leases)), 0.5)
    });
    match after - before {
        rise if rise.is_nan() => leases_per_ms(info),
        rise if rise > after * LEASES_RISE_MIN => rise / half_ms,
        _ => 0.0,
    }
}

fn leases_per_ms(info: &RunInfo) -> f64 {
    info.scenario.load.iter().filter(|load| leaves(load) == Leaves::Lease).map(per_ms).sum()
}

/// Whether the load creates enough leases to explain the rise, and the server did not report their TTLs.
pub fn may_be_uncounted_logins(info: &RunInfo, samples: &Samples, shape: &Shape) -> bool {
    samples.all.iter().all(|sample| sample.usage.new_leases.is_empty())
        && leases_per_ms(info) >= shape.slope / 2.0
}

/// Leases of one class of TTL of which none may have expired yet.
pub struct YoungLeases {
    pub per_ms: f64,
    /// The bounds of the class.
    pub ttl_ms: [f64; 2],
}

/// The leases that explain a rise, the shortest TTL first. Empty if too few were created, or their TTL has
/// passed.
pub fn young_leases(samples: &Samples, shape: &Shape) -> Vec<YoungLeases> {
    let mut created: BTreeMap<u64, f64> = BTreeMap::new();
    let within =
        samples.all.iter().filter(|sample| shape.middle_ms < sample.t_ms && sample.t_ms <= shape.until_ms);
    for new in within.flat_map(|sample| &sample.usage.new_leases) {
        *created.entry(new.ttl_s.unwrap_or(u64::MAX)).or_default() += new.count as f64;
    }
    created.retain(|ttl_s, _| *ttl_s as f64 * 1e3 > shape.middle_ms - samples.load_from_ms);
    let total: f64 = created.values().sum();
    // Some of them are revoked, and some were created between two leaders.
    if total < shape.slope * (shape.until_ms - shape.middle_ms) / 2.0 {
        return Vec::new();
    }
    let class = |(ttl_s, count): (u64, f64)| YoungLeases {
        per_ms: shape.slope * count / total,
        ttl_ms: [TTL_CLASSES.into_iter().rfind(|class| *class < ttl_s).unwrap_or(0), ttl_s]
            .map(|s| s as f64 * 1e3),
    };
    created.into_iter().map(class).collect()
}
