//! The options of a running server that bear on a drill. No other is kept, because even the sanitized
//! configuration can hold secrets.

use serde_json::Value;
use std::collections::BTreeMap;
use vaultquake_input::Hcl;

/// Only those that are set. Each is a switch, a number or a duration.
pub type Options = BTreeMap<String, Value>;

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Section {
    Top,
    Raft,
    Listener,
}

impl Section {
    pub const ALL: [Self; 3] = [Self::Top, Self::Raft, Self::Listener];

    pub fn names(self) -> impl Iterator<Item = &'static str> {
        let names = match self {
            Self::Top => {
                "default_lease_ttl max_lease_ttl cache_size disable_cache disable_clustering \
                 disable_standby_reads"
            }
            Self::Raft => {
                "performance_multiplier trailing_logs snapshot_threshold snapshot_interval max_entry_size \
                 autopilot_reconcile_interval autopilot_update_interval"
            }
            Self::Listener => {
                "tls_disable max_request_size max_request_duration http_read_timeout http_write_timeout \
                 http_idle_timeout"
            }
        };
        names.split(' ')
    }

    /// Its options as lines of HCL.
    pub fn lines(self, options: &Options) -> String {
        self.names().filter_map(|name| Some(format!("{name} = {}\n", options.get(name)?))).collect()
    }
}

/// A value in the form in which all its spellings are equal. `None` if it is off, 0 or no quantity.
pub fn quantity(value: &Value) -> Option<f64> {
    let is_on = value == true || value.as_str().is_some_and(|text| text.eq_ignore_ascii_case("true"));
    if is_on { Some(1.0) } else { Hcl::Scalar(value.clone()).seconds().filter(|number| *number != 0.0) }
}
