//! What a request cost before and after an upgrade, under the same load.

use serde::{Deserialize, Serialize};

/// Other work on a shared machine can add a half to the CPU time of one version, so only a doubling is clear.
const CPU_FACTOR: f64 = 2.0;
/// The scheduler, the disk and the network move the latency further.
const LATENCY_FACTOR: f64 = 3.0;
const LATENCY_RISE_MIN_MS: f64 = 20.0;

/// What could not be measured is `None`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct RequestCost {
    /// The CPU time of all servers, divided by the number of requests.
    pub cpu_ms: Option<f64>,
    /// The median latency of reads.
    pub read_ms: Option<f64>,
    /// Vaultquake's own CPU time for each request. Its work does not change, so this shows the speed of the
    /// machine.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub own_cpu_ms: Option<f64>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct VersionCost {
    pub old: RequestCost,
    pub new: RequestCost,
    /// Whether other programs may have delayed the new version. Its latency then proves nothing.
    pub was_machine_busy: bool,
}

impl VersionCost {
    /// The name under which a rehearsal reports a slower version, and an accept file accepts it.
    pub const SLOWDOWN: &str = "slowdown";

    fn cpu_ms(&self) -> Option<(f64, f64)> {
        self.old.cpu_ms.zip(self.new.cpu_ms)
    }

    fn read_ms(&self) -> Option<(f64, f64)> {
        self.old.read_ms.zip(self.new.read_ms)
    }

    /// How many of the two figures can be compared.
    pub fn compared(&self) -> u64 {
        u64::from(self.cpu_ms().is_some()) + u64::from(self.read_ms().is_some() && !self.was_machine_busy)
    }

    fn responds_later(&self) -> bool {
        self.read_ms()
            .is_some_and(|(old, new)| new >= LATENCY_FACTOR * old && new - old >= LATENCY_RISE_MIN_MS)
    }

    /// By how much the machine has become slower, if that is clear. A virtual machine can lose more than half
    /// of its speed to its neighbours without showing any steal time.
    fn machine_slowdown(&self) -> Option<f64> {
        Some(self.new.own_cpu_ms? / self.old.own_cpu_ms?).filter(|factor| *factor >= CPU_FACTOR)
    }

    fn needs_more_cpu(&self, machine_slowdown: f64) -> bool {
        self.cpu_ms().is_some_and(|(old, new)| new >= CPU_FACTOR * machine_slowdown * old)
    }

    pub fn is_slower(&self) -> bool {
        match self.machine_slowdown() {
            Some(factor) => self.needs_more_cpu(factor),
            None => self.needs_more_cpu(1.0) || self.responds_later() && !self.was_machine_busy,
        }
    }

    /// Also if the machine may be the cause.
    pub fn may_be_slower(&self) -> bool {
        self.needs_more_cpu(1.0) || self.responds_later()
    }

    /// Without a full stop, such as `CPU time for each request went from 2.1 ms to 2.2 ms, and …`.
    pub fn in_words(&self) -> String {
        let change = |what: &str, figures: Option<(f64, f64)>| match figures {
            Some((old, new)) => format!("{what} went from {old:.1} ms to {new:.1} ms"),
            None => format!("{what} was not measured"),
        };
        let busy = match self.machine_slowdown() {
            Some(factor) => format!(", while this machine became {factor:.1} times slower"),
            None if self.was_machine_busy && self.read_ms().is_some() => " on a busy machine".into(),
            None => String::new(),
        };
        format!(
            "{}, and {}{busy}",
            change("CPU time for each request", self.cpu_ms()),
            change("the median latency of reads", self.read_ms())
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_clear_rise_is_a_slowdown() {
        let is_slower = |cpu_ms, read_ms, was_machine_busy| {
            let old = RequestCost { cpu_ms: Some(2.0), read_ms: Some(3.0), own_cpu_ms: None };
            VersionCost { old, new: RequestCost { cpu_ms, read_ms, ..old }, was_machine_busy }.is_slower()
        };
        assert!(!is_slower(Some(3.5), Some(22.0), false) && !is_slower(None, None, false));
        assert!(is_slower(Some(4.0), Some(3.0), true), "a busy machine adds no CPU time");
        assert!(is_slower(None, Some(23.0), false) && !is_slower(None, Some(23.0), true));
    }
}
