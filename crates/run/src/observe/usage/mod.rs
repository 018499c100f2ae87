//! Samples what each server uses: from the kernel where the process is on this machine, and from
//! `sys/metrics`.
//!
//! A scrape takes some milliseconds of the server's CPU time and writes an audit entry. So samples are
//! seconds apart, the nodes take turns, and a node that refuses is left alone until its role changes.

mod kernel;
mod metrics;

use metrics::Metrics;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, SystemTime, UNIX_EPOCH};
use vaultquake_client::LoadClient;
use vaultquake_cluster::backend::{Cluster, ClusterView};
use vaultquake_cluster::machine::blocking;
use vaultquake_model::error::Result;
use vaultquake_model::record::Journal;
use vaultquake_model::{Event, InvariantId, NewLeases, NodeUsage, Role, Scenario};

const EVERY: Duration = Duration::from_secs(10);
/// Where the samples decide something.
const OFTEN: Duration = Duration::from_secs(3);
/// Shorter than the 30 s after which our nodes forget a counter.
const RAREST: Duration = Duration::from_secs(20);
/// The pause grows to this share of the time since the run began.
const PAUSE_SHARE: f64 = 1.0 / 240.0;
const DEADLINE: Duration = Duration::from_secs(2);
/// A standby that has just been unsealed may not know the token yet.
const REFUSALS_MAX: u32 = 3;
/// A start time from the metrics shifts when the node's clock is adjusted.
const SAME_START_S: f64 = 2.0;

/// The time between the first samples of a node.
pub fn period(scenario: &Scenario) -> Duration {
    if scenario.expects(InvariantId::NoLeak.name()) || scenario.replaces_versions() { OFTEN } else { EVERY }
}

pub struct Sampler {
    pub index: usize,
    pub cluster: Arc<dyn Cluster>,
    pub view: Arc<ClusterView>,
    pub client: LoadClient,
    pub token: String,
    pub journal: Journal,
}

/// What one sample needs to know of those before it.
#[derive(Default)]
struct Earlier {
    /// The start of the process, in seconds on the clock of its source and on the run's clock.
    start: Option<(f64, f64)>,
    sampled_ms: f64,
    role: Option<Role>,
    refusals: u32,
    lacks_prometheus: bool,
    /// The last count of garbage collections, and since when it has only risen, in Unix time.
    gc_runs: Option<(f64, f64)>,
    no_metrics: Option<String>,
    created: Option<BTreeMap<Option<u64>, u64>>,
}

impl Sampler {
    pub async fn watch(self, period: Duration) {
        let turn = (self.index + 1) as f64 / self.cluster.nodes().len() as f64;
        tokio::time::sleep(period.mul_f64(turn)).await;
        let mut earlier = Earlier::default();
        loop {
            let began = tokio::time::Instant::now();
            if let Some(usage) = self.sample(&mut earlier).await {
                self.journal.write(Event::Usage(Box::new(usage)));
            }
            let pause = self.journal.zero().elapsed().mul_f64(PAUSE_SHARE).clamp(period, RAREST);
            tokio::time::sleep_until(began + pause).await;
        }
    }

    async fn sample(&self, earlier: &mut Earlier) -> Option<NodeUsage> {
        let node = self.view.id(self.index);
        let role = self.view.role(self.index);
        if earlier.role.replace(role) != Some(role) {
            earlier.refusals = 0;
        }
        if !matches!(role, Role::Active | Role::Standby) {
            return None;
        }
        let mut usage = NodeUsage {
            node: node.clone(),
            role,
            started_ms: 0.0,
            used: BTreeMap::new(),
            limits: BTreeMap::new(),
            new_leases: Vec::new(),
            no_metrics: None,
        };
        let pid = self.cluster.pid(node);
        let data = self.cluster.files(node).data;
        let local = blocking(move || Ok(kernel::read(pid, data.as_deref()))).await.ok()?;
        let scraped = if earlier.refusals < REFUSALS_MAX { Some(self.scrape(earlier).await) } else { None };
        if self.view.role(self.index) != role || self.cluster.pid(node) != pid {
            return None;
        }
        let mut start = local.start;
        match scraped {
            Some(Ok(metrics)) => {
                let now_s = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default().as_secs_f64();
                let started_s =
                    metrics.started_s.or_else(|| Some(earlier.counting_since_s(metrics.gc_runs?, now_s)));
                start = start.or(started_s.map(|started_s| (started_s, now_s - started_s)));
                // Without a start time, a restart would look like memory that was given back.
                metrics.add_to(&mut usage, start.is_some());
                usage.new_leases = earlier.new_leases(metrics.created);
                earlier.no_metrics = None;
            }
            Some(Err(error)) if earlier.no_metrics != Some(error.to_string()) => {
                earlier.no_metrics = Some(error.to_string());
                usage.no_metrics = Some(error.into());
            }
            _ => {}
        }
        usage.used.extend(local.used);
        usage.limits.extend(local.limits);
        usage.started_ms = earlier.started_ms(start, self.journal.now_ms());
        if !usage.used.is_empty() || usage.no_metrics.is_some() { Some(usage) } else { None }
    }

    /// The error is in our own words, because a response may hold anything.
    async fn scrape(&self, earlier: &mut Earlier) -> Result<Metrics> {
        let response = loop {
            let path = if earlier.lacks_prometheus { "sys/metrics" } else { "sys/metrics?format=prometheus" };
            let response = self.client.get(path, Some(&self.token), DEADLINE).await;
            let response = response.map_err(|_| "sys/metrics did not respond")?;
            // Only a server with `prometheus_retention_time` has that format.
            if response.status != 400 || std::mem::replace(&mut earlier.lacks_prometheus, true) {
                break response;
            }
        };
        let is_refused = (300..500).contains(&response.status) && response.status != 429;
        earlier.refusals = if is_refused { earlier.refusals + 1 } else { 0 };
        Err(match response.status {
            200 if earlier.lacks_prometheus => return Ok(Metrics::from_json(&response.body)),
            200 => return Ok(Metrics::parse(&String::from_utf8_lossy(&response.body))),
            307 => "a standby redirects sys/metrics, unless its listener has unauthenticated_metrics_access"
                .into(),
            403 => "the token may not read sys/metrics".into(),
            status => format!("sys/metrics returned status {status}").into(),
        })
    }
}

impl Earlier {
    /// Stands for the start of a process that does not report it.
    fn counting_since_s(&mut self, gc_runs: f64, now_s: f64) -> f64 {
        let since_s =
            self.gc_runs.filter(|(before, _)| *before <= gc_runs).map_or(now_s, |(_, since_s)| since_s);
        self.gc_runs = Some((gc_runs, since_s));
        since_s
    }

    /// `start` is the start of the process on any clock, and its age, both in seconds.
    fn started_ms(&mut self, start: Option<(f64, f64)>, now_ms: f64) -> f64 {
        if let Some((start_s, age_s)) = start {
            let started_ms = (now_ms - age_s * 1e3).round();
            match self.start {
                Some((known_s, _)) if (start_s - known_s).abs() <= SAME_START_S => {}
                // Whatever its clock says, it replaced the process of the sample before.
                Some(_) => self.start = Some((start_s, started_ms.max(self.sampled_ms).min(now_ms))),
                None => self.start = Some((start_s, started_ms.min(now_ms))),
            }
            self.sampled_ms = now_ms;
        }
        self.start.map_or(-1.0, |(_, started_ms)| started_ms)
    }

    /// A counter begins again when its process restarts, or when it was idle for the time of retention.
    fn new_leases(&mut self, created: BTreeMap<Option<u64>, u64>) -> Vec<NewLeases> {
        let Some(before) = self.created.replace(created.clone()) else { return Vec::new() };
        let new = created.into_iter().map(|(ttl_s, total)| NewLeases {
            ttl_s,
            count: total.checked_sub(before.get(&ttl_s).copied().unwrap_or(0)).unwrap_or(total),
        });
        new.filter(|new| new.count > 0).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_process_keeps_its_start_and_its_successor_starts_after_it() {
        let mut earlier = Earlier::default();
        assert_eq!(earlier.started_ms(Some((500.0, 70.0)), 10e3), -60e3);
        assert_eq!(earlier.started_ms(Some((501.0, 79.0)), 20e3), -60e3);
        assert_eq!(earlier.started_ms(None, 30e3), -60e3);
        // The node's clock is five minutes behind.
        assert_eq!(earlier.started_ms(Some((590.0, 305.0)), 40e3), 20e3);
    }

    #[test]
    fn a_counter_that_begins_again_counts_in_full() {
        let mut earlier = Earlier::default();
        let mut counts = |total| -> Vec<u64> {
            earlier.new_leases([(Some(60), total)].into()).iter().map(|new| new.count).collect()
        };
        assert_eq!([counts(100), counts(130), counts(130), counts(7)], [vec![], vec![30], vec![], vec![7]]);
    }
}
