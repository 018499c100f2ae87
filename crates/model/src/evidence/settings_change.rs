//! Settings that the harness changes while the cluster runs, and what each node returned about them. Their
//! values are test data.

use crate::NodeId;
use serde::{Deserialize, Serialize};
use serde_json::Value;

/// What all nodes returned about all settings. Each was queried until it returned what had been written, or
/// until the time was over.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct SettingsRead {
    /// The node that had received the writes; `None` if the settings were only read again.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub written_through: Option<NodeId>,
    pub nodes: Vec<NodeId>,
    /// The number of settings that each node was queried for.
    pub settings: u32,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub wrong: Vec<WrongSetting>,
    /// Writes that the server refused, each with its response.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub refused: Vec<String>,
    /// Settings that this server does not have.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unknown: Vec<String>,
    /// Paths that the server describes as readable and writable, and that were not changed.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub left_out: Vec<String>,
}

/// A setting about which a node did not return what had been written.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct WrongSetting {
    pub path: String,
    pub node: NodeId,
    /// When the node was queried for the last time.
    pub t_ms: f64,
    /// How long it had been queried until then.
    pub asked_for_ms: f64,
    /// The first field that differs.
    pub field: String,
    /// The value that was written, as JSON; `None` if the setting had been removed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub written: Option<String>,
    /// The value in the response, or the status of a response without values.
    pub answered: String,
    /// Why no response came.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unanswered: Option<String>,
}

/// Every value that a field of a setting can have had. A node that is behind returns one of them.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct SettingValues {
    pub path: String,
    pub field: String,
    /// The value before the first change, and those that are written.
    pub values: Vec<Value>,
}

/// Whether a response has the value. Its objects may have more fields than were written.
pub fn has_written_value(written: &Value, answered: &Value) -> bool {
    match (written, answered) {
        (Value::Object(written), Value::Object(_)) => {
            written.iter().all(|(name, value)| has_written_value(value, &answered[name]))
        }
        _ => written == answered,
    }
}
