//! The key `autopilot` of a scenario, before it is checked.

use crate::schema_values::DurationText;
use crate::yaml::Text;
use schemars::JsonSchema;
use serde::Deserialize;

/// Options of Raft's autopilot, with the names of `sys/storage/raft/autopilot/configuration`. They are set before the load.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, expecting = "a mapping such as `{ cleanup_dead_servers: true, min_quorum: 3 }`")]
#[schemars(rename = "autopilot")]
pub(crate) struct RawAutopilot {
    /// `true`: autopilot removes dead servers from the members. Needs `min_quorum`. The server's default is `false`.
    pub cleanup_dead_servers: Option<bool>,
    /// Time without contact after which a server counts as dead, at least 1m. The server's default is 24h.
    #[schemars(with = "Option<DurationText>")]
    pub dead_server_last_contact_threshold: Option<Text>,
    /// Time without contact after which a server counts as unhealthy. The server's default is 10s.
    #[schemars(with = "Option<DurationText>")]
    pub last_contact_threshold: Option<Text>,
    /// Number of log entries by which a healthy server may be behind. The server's default is 1000.
    #[schemars(with = "Option<u32>", range(min = 1))]
    pub max_trailing_logs: Option<Text>,
    /// The cleanup leaves at least this many voters.
    #[schemars(with = "Option<u8>", range(min = 3))]
    pub min_quorum: Option<Text>,
    /// Time for which a new server must be healthy before it becomes a voter. Vaultquake sets 1s; the server's default is 10s.
    #[schemars(with = "Option<DurationText>")]
    pub server_stabilization_time: Option<Text>,
}
