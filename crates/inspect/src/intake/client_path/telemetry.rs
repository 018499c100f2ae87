//! Under which names, and for how long, the server's `telemetry` exports its gauges to Prometheus.

use vaultquake_input::Hcl;

pub(crate) const DEFAULT_PREFIX: &str = "vault";
const DEFAULT_RETENTION_S: f64 = 24.0 * 3600.0;
/// Each of these options starts a sink beside that for Prometheus.
const SINKS: [&str; 6] = [
    "statsd_address",
    "statsite_address",
    "dogstatsd_addr",
    "circonus_api_token",
    "circonus_submission_url",
    "stackdriver_project_id",
];

#[derive(Clone, Copy)]
pub(crate) struct Telemetry<'h>(pub &'h Hcl);

impl Telemetry<'_> {
    pub fn retention_s(self) -> Option<f64> {
        self.0.get("prometheus_retention_time").map_or(Some(DEFAULT_RETENTION_S), Hcl::seconds)
    }

    pub fn prefix(self) -> String {
        self.text("metrics_prefix").unwrap_or_else(|| DEFAULT_PREFIX.to_owned())
    }

    /// The option because of which the name of each gauge contains that of the host.
    pub fn adds_host_name(self) -> Option<&'static str> {
        let is_off = self.0.is_on("disable_hostname") || self.0.is_on("enable_hostname_label");
        SINKS.into_iter().find(|sink| !is_off && self.text(sink).is_some())
    }

    /// What precedes `_core_unsealed` and `_core_active`. `None` unless every node exports them under one
    /// name.
    pub fn prefix_of_core_gauges(self) -> Option<String> {
        let prefix = self.prefix();
        let is_a_name = prefix.starts_with(|first: char| first.is_ascii_alphabetic())
            && prefix.chars().all(|letter| letter.is_ascii_alphanumeric() || letter == '_');
        let is_exported = self.retention_s() != Some(0.0)
            && ["unsealed", "active"].iter().all(|gauge| self.allows(&format!("{prefix}.core.{gauge}")));
        if is_a_name && is_exported && self.adds_host_name().is_none() { Some(prefix) } else { None }
    }

    /// The longest entry of `prefix_filter` that fits decides.
    fn allows(self, metric: &str) -> bool {
        let entries = self.0.get("prefix_filter").map(Hcl::scalars).unwrap_or_default();
        let entries = entries.into_iter().filter_map(|entry| entry.as_str()?.split_at_checked(1));
        match entries.filter(|(_, start)| metric.starts_with(start)).max_by_key(|(_, start)| start.len()) {
            Some((sign, _)) => sign == "+",
            None => self.0.get("filter_default").and_then(Hcl::flag) != Some(false),
        }
    }

    fn text(self, option: &str) -> Option<String> {
        self.0.get(option)?.text()
    }
}
