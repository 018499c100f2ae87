//! Whether the machine was starved of CPU time, and by what: the run's own load, other processes, or both.
//!
//! The CPU time of the servers counts as overload only if the load already filled the machine in the steady
//! phase. A server that begins to spin after a fault, or under a storm or a ramp, has no excuse. The servers
//! of parallel runs count at any time.

use super::{ELECTION_MS, Facts, Spans};
use vaultquake_model::{Event, Phase};

/// A machine is full if this share of its cores is in use.
pub(super) const FULL_SHARE: f64 = 0.85;
/// With more than this share of the cores, other processes starve a run even if the machine is not full.
pub(super) const DOMINANT_SHARE: f64 = 0.5;
/// With more than this share of a full machine, the load or other processes are a cause.
const CAUSE_SHARE: f64 = 0.25;
/// A node that starts can fill the machine for a moment.
const WINDOWS_MIN: usize = 3;
/// An overload must cover this share of the outages, or of the time before a fault that found no target, to
/// explain them.
const COVERED_SHARE: f64 = 0.8;

/// CPU time in seconds, of one window or of several.
#[derive(Clone, Copy, Default)]
struct CpuUse {
    /// The cores times the length.
    capacity: f64,
    /// The servers and the harness, of parallel runs too.
    load: f64,
    /// The part of that which the servers of parallel runs took.
    siblings: f64,
    /// Other processes, unless they have idle priority, and other guests of the host.
    others: f64,
}

impl CpuUse {
    fn is_full(self) -> bool {
        self.load + self.others >= FULL_SHARE * self.capacity
    }

    fn is_filled_by_load(self) -> bool {
        self.is_full() && self.load > DOMINANT_SHARE * self.capacity
    }

    fn is_dominated_by_others(self) -> bool {
        self.others > DOMINANT_SHARE * self.capacity
    }

    fn sum<'w>(windows: impl IntoIterator<Item = &'w Self>) -> Self {
        windows.into_iter().fold(Self::default(), |sum, window| Self {
            capacity: sum.capacity + window.capacity,
            load: sum.load + window.load,
            siblings: sum.siblings + window.siblings,
            others: sum.others + window.others,
        })
    }
}

/// One of the causes of an overload.
pub struct OverloadCause {
    /// Its share of the machine while that was starved.
    pub percent: f64,
    pub description: String,
}

/// It has at least one cause.
pub struct Overload {
    pub seconds: f64,
    pub by_others: Option<OverloadCause>,
    pub by_load: Option<OverloadCause>,
}

impl std::fmt::Display for Overload {
    fn fmt(&self, f: &mut std::fmt::Formatter) -> std::fmt::Result {
        let causes = self.by_others.iter().chain(&self.by_load).map(|cause| cause.description.as_str());
        f.write_str(&causes.collect::<Vec<_>>().join(", and "))
    }
}

impl Facts<'_> {
    /// Why the latency and the throughput of this run do not describe the cluster alone.
    pub(crate) fn disturbance(&self) -> Option<String> {
        let info = &self.run.info;
        if info.side_by_side > 1 {
            let at_once = info.side_by_side;
            Some(format!("up to {at_once} runs shared the machine; run it without --jobs to judge it"))
        } else if info.scenario.deployment.twin.as_ref().is_some_and(|twin| twin.is_relayed) {
            Some(
                "the container engine delayed every request to the copy; judge it without --backend docker"
                    .into(),
            )
        } else {
            None
        }
    }

    /// The overload that may be why the run missed a promise: one for most of the time since the first fault,
    /// or during the outages, or before a fault that could not be applied.
    pub(crate) fn overload(&self) -> Option<Overload> {
        let first_ms = self.first_fault_ms();
        let within = |spans: Spans<()>| {
            let windows = self.cpu_use(|from_ms, to_ms| spans.touching(from_ms, to_ms).next().is_some());
            self.starved(&windows, COVERED_SHARE)
        };
        let unapplied = self.faults.iter().filter(|fault| fault.not_applied.is_some());
        let unapplied = unapplied.map(|fault| (fault.requested_ms - ELECTION_MS, fault.requested_ms, ()));
        self.overload_in(first_ms.unwrap_or(self.loaded_from_ms()), self.watched_until_ms())
            .or_else(|| within(self.outages.iter().map(|it| (it.start_ms, it.end_ms, ())).collect()))
            .or_else(|| within(unapplied.collect()))
    }

    /// An overload for most of this time.
    pub(crate) fn overload_in(&self, start_ms: f64, end_ms: f64) -> Option<Overload> {
        let windows = self.cpu_use(|_, to_ms| start_ms < to_ms && to_ms <= end_ms);
        let all = CpuUse::sum(&windows);
        self.starved(&windows, 0.5).or_else(|| all.is_dominated_by_others().then(|| self.describe(all)))
    }

    /// Says what overloaded the machine, if that may be why the run missed a promise.
    pub fn host_overload(&self) -> Option<String> {
        self.overload().map(|overload| overload.to_string())
    }

    /// The windows that are wanted by their start and end. An attached cluster has none.
    fn cpu_use(&self, is_wanted: impl Fn(f64, f64) -> bool) -> Vec<CpuUse> {
        let Some(cores) = self.shared_cores() else { return Vec::new() };
        let mut windows = Vec::new();
        let mut idle_s = 0.0;
        for (t_ms, event) in self.events() {
            match *event {
                Event::IdleCpu { seconds } => idle_s = seconds,
                Event::Cpu { window_ms, servers, harness, siblings, other, steal } => {
                    let others = other - std::mem::take(&mut idle_s) + steal;
                    let capacity = f64::from(cores) * window_ms / 1e3;
                    let load = servers + harness + siblings;
                    if is_wanted(t_ms - window_ms, t_ms) {
                        windows.push(CpuUse { capacity, load, siblings, others });
                    }
                }
                _ => {}
            }
        }
        windows
    }

    fn is_load_too_high(&self) -> bool {
        let has_ramp = self.loads.iter().any(|load| load.load.rate.ramp_length().is_some());
        if has_ramp {
            return false;
        }
        let Some(steady) = self.phase(Phase::Steady) else { return false };
        let windows = self.cpu_use(|_, to_ms| steady.start_ms < to_ms && to_ms <= steady.end_ms);
        2 * windows.iter().filter(|window| window.is_filled_by_load()).count() > windows.len()
    }

    /// The overload, if at least this share of the windows was starved.
    fn starved(&self, windows: &[CpuUse], share: f64) -> Option<Overload> {
        let is_load_too_high = self.is_load_too_high();
        let is_starved = |window: &&CpuUse| {
            window.is_dominated_by_others()
                || window.is_full()
                    && (is_load_too_high || window.others + window.siblings > CAUSE_SHARE * window.capacity)
        };
        let starved: Vec<_> = windows.iter().filter(is_starved).collect();
        if starved.len() >= WINDOWS_MIN && starved.len() as f64 >= share * windows.len() as f64 {
            Some(self.describe(CpuUse::sum(starved)))
        } else {
            None
        }
    }

    fn describe(&self, used: CpuUse) -> Overload {
        let cores = self.run.info.machine.cores;
        let seconds = used.capacity / f64::from(cores);
        let cause = |cpu_s: f64, what: String| {
            if cpu_s > CAUSE_SHARE * used.capacity {
                Some(OverloadCause {
                    percent: cpu_s * 100.0 / used.capacity,
                    description: format!("{what} {cpu_s:.0} s of CPU in {seconds:.0} s on {cores} cores"),
                })
            } else {
                None
            }
        };
        let load = format!("the load of {} used the machine: the servers and Vaultquake took", self.rates());
        Overload {
            seconds,
            by_others: cause(used.others, "other processes used the machine:".to_owned()),
            by_load: cause(used.load, load),
        }
    }

    /// Such as `190 requests a second (170 of the scenario, 20 of --audit-log)`.
    fn rates(&self) -> String {
        let info = &self.run.info;
        let rate = |is_logged: bool| {
            let loads = info.scenario.load.iter().enumerate();
            let loads = loads.filter(|(index, _)| info.scenario.is_from_audit_log(*index) == is_logged);
            loads.fold(0.0, |sum, (_, load)| sum + load.rate.highest())
        };
        let unloaded_rate = rate(false);
        let logged = rate(true);
        let mut text = format!("{:.0} requests a second", unloaded_rate + logged);
        if logged > 0.0 {
            text += &format!(" ({unloaded_rate:.0} of the scenario, {logged:.0} of --audit-log)");
        }
        if info.side_by_side > 1 {
            text += " and of parallel runs";
        }
        text
    }
}
