//! Renders the `storage` stanza of one node.

use std::path::Path;
use vaultquake_model::{Disk, ServerTuning, Storage};

/// How often autopilot checks the cluster. This is not from the blueprint's document. It only lets joined
/// nodes become voters sooner.
const AUTOPILOT_INTERVAL: &str = "200ms";

/// The tables of PostgreSQL for the data and for the leader's lock. These are Vault's default names.
pub const TABLE: &str = "vault_kv_store";
pub const HA_TABLE: &str = "vault_ha_locks";

/// The stanza of the node `id`, whose files are in `folder`.
pub fn render(storage: Storage, tuning: &ServerTuning, id: &str, folder: &Path) -> String {
    // An empty address would mean the default one, at which somebody's own server may listen.
    let address = || tuning.storage_addresses.get(id).map_or("no address", String::as_str);
    let options = match storage {
        Storage::Raft => of_raft(tuning, id, folder),
        Storage::Postgresql => vec![
            format!("connection_url = {:?}", address()),
            "ha_enabled = true".to_owned(),
            // By default a node keeps two, and PostgreSQL starts a process for every further request.
            "max_idle_connections = 128".to_owned(),
            format!("table = {TABLE:?}"),
            format!("ha_table = {HA_TABLE:?}"),
        ],
        Storage::Consul => vec![format!("address = {:?}", address())],
    };
    format!("storage {:?} {{\n  {}\n}}", storage.name(), options.join("\n  "))
}

fn of_raft(tuning: &ServerTuning, id: &str, folder: &Path) -> Vec<String> {
    let mut options = vec![
        format!("path = {:?}", folder.join(Disk::Data.folder()).display().to_string()),
        format!("node_id = {id:?}"),
        format!("autopilot_reconcile_interval = {AUTOPILOT_INTERVAL:?}"),
        format!("autopilot_update_interval = {AUTOPILOT_INTERVAL:?}"),
    ];
    options.extend(tuning.performance_multiplier.map(|it| format!("performance_multiplier = {it}")));
    if let Some(count) = tuning.trailing_logs {
        // OpenBao removes old entries at this interval, once there are more than both numbers together.
        options.push(format!("trailing_logs = {count}"));
        options.push(format!("snapshot_threshold = {count}"));
        options.push("snapshot_interval = \"1s\"".to_owned());
    }
    options
}
