//! Reads the few metrics that say what a server uses from Prometheus' text format, or from the JSON of a
//! server without `telemetry`.

use std::collections::BTreeMap;
use vaultquake_model::{Gauge, GaugeLimit, NodeUsage, Role};

#[derive(Debug, Default, PartialEq)]
pub struct Metrics {
    /// Unix time.
    pub started_s: Option<f64>,
    /// The tokens and leases created so far, by the longest TTL of their class.
    pub created: BTreeMap<Option<u64>, u64>,
    /// Only JSON has them. They begin at zero when the server starts.
    pub gc_runs: Option<f64>,
    from_system: Option<f64>,
    released: Option<f64>,
    goroutines: Option<f64>,
    open_files: Option<f64>,
    open_files_max: Option<f64>,
    leases: Option<f64>,
}

impl Metrics {
    pub fn parse(text: &str) -> Self {
        let mut metrics = Self::default();
        for line in text.lines().filter(|line| !line.starts_with('#')) {
            let Some((series, value)) = line.rsplit_once(' ') else { continue };
            let (name, labels) = series.split_once('{').unwrap_or((series, ""));
            let value = || value.parse().ok().filter(|value: &f64| value.is_finite() && *value >= 0.0);
            match name {
                "process_start_time_seconds" => metrics.started_s = value(),
                "go_memstats_sys_bytes" => metrics.from_system = value(),
                "go_memstats_heap_released_bytes" => metrics.released = value(),
                "go_goroutines" => metrics.goroutines = value(),
                "process_open_fds" => metrics.open_files = value(),
                "process_max_fds" => metrics.open_files_max = value(),
                // The configuration decides what comes before the server's own names.
                _ if name.ends_with("_expire_num_leases") => metrics.leases = value(),
                _ if name.ends_with("_token_creation") || name.ends_with("_secret_lease_creation") => {
                    if let Some(ttl_s) = ttl_class(labels) {
                        let total = metrics.created.entry(ttl_s).or_default();
                        *total = total.saturating_add(value().unwrap_or(0.0) as u64);
                    }
                }
                _ => {}
            }
        }
        metrics
    }

    /// It does not say how much memory was given back, so that counts as used.
    pub fn from_json(body: &[u8]) -> Self {
        let body: serde_json::Value = serde_json::from_slice(body).unwrap_or_default();
        let gauge = |ending: &str| {
            let mut gauges = body["Gauges"].as_array()?.iter();
            gauges.find(|it| it["Name"].as_str().is_some_and(|name| name.ends_with(ending)))?["Value"]
                .as_f64()
        };
        Self {
            gc_runs: gauge(".runtime.total_gc_runs"),
            from_system: gauge(".runtime.sys_bytes"),
            released: Some(0.0),
            goroutines: gauge(".runtime.num_goroutines"),
            leases: gauge(".expire.num_leases"),
            ..Self::default()
        }
    }

    /// `of_process` adds the gauges that a restart resets.
    pub fn add_to(&self, usage: &mut NodeUsage, of_process: bool) {
        // The resident size would include the pages of the store, which is mapped into memory.
        let memory = self.from_system.zip(self.released).map(|(taken, released)| taken - released);
        let gauges = [
            (Gauge::Memory, memory, of_process),
            (Gauge::Goroutines, self.goroutines, of_process),
            (Gauge::OpenFiles, self.open_files, of_process),
            // A former leader still reports its last count.
            (Gauge::Leases, self.leases, usage.role == Role::Active),
        ];
        for (gauge, value, counts) in gauges {
            if counts {
                usage.used.extend(value.map(|value| (gauge, value as u64)));
            }
        }
        usage
            .limits
            .extend(self.open_files_max.map(|max| (Gauge::OpenFiles, GaugeLimit::OpenFiles(max as u64))));
    }
}

/// The class of the label `creation_ttl`. Batch tokens have no lease, and so no class.
fn ttl_class(labels: &str) -> Option<Option<u64>> {
    if labels.contains("token_type=\"batch\"") {
        return None;
    }
    let class = labels.split_once("creation_ttl=\"")?.1.split_once('"')?.0;
    let units = [('m', 60), ('h', 3_600), ('d', 86_400)];
    let seconds =
        |(unit, seconds): (char, u64)| class.strip_suffix(unit)?.parse::<u64>().ok()?.checked_mul(seconds);
    if class == "+Inf" { Some(None) } else { units.into_iter().find_map(seconds).map(Some) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn json_has_memory_goroutines_and_leases() {
        let metrics = Metrics::from_json(
            br#"{"Gauges":[{"Name":"vault.host.runtime.num_goroutines","Value":240},
                {"Name":"vault.host.runtime.sys_bytes","Value":4e7},{"Name":"vault.expire.num_leases","Value":9}]}"#,
        );
        assert_eq!(
            [metrics.goroutines, metrics.from_system, metrics.leases],
            [Some(240.0), Some(4e7), Some(9.0)]
        );
    }

    #[test]
    fn names_are_found_behind_any_prefix_and_batch_tokens_do_not_count() {
        let metrics = Metrics::parse(
            "# HELP go_goroutines Number of goroutines 7\n\
             go_goroutines 578\n\
             go_memstats_sys_bytes 4.4542232e+07\n\
             process_open_fds NaN\n\
             bao_host_1_expire_num_leases 8\n\
             vault_expire_num_irrevocable_leases 3\n\
             vault_token_creation{creation_ttl=\"1h\",mount_point=\"auth/a b/\",token_type=\"service\"} 5\n\
             vault_token_creation{creation_ttl=\"1h\",token_type=\"batch\"} 90\n\
             vault_secret_lease_creation{creation_ttl=\"1h\"} 2\n\
             vault_token_creation{creation_ttl=\"+Inf\",token_type=\"service\"} 1\n\
             vault_token_creation{creation_ttl=\"é\"} 1\n\
             <html>",
        );
        let expected = Metrics {
            created: [(Some(3_600), 7), (None, 1)].into(),
            from_system: Some(44_542_232.0),
            goroutines: Some(578.0),
            leases: Some(8.0),
            ..Metrics::default()
        };
        assert_eq!(metrics, expected);
    }
}
