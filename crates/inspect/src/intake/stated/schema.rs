//! The JSON Schema of the file.

use super::facts::{COUNTS, stanza_types};
use crate::intake::{Event, Safeguard};
use serde_json::{Value, json};

pub fn promises_schema() -> Value {
    let time = json!({ "type": "string" });
    let text = json!({ "type": "string" });
    let flag = json!({ "type": "boolean" });
    let count = json!({ "type": "integer", "minimum": COUNTS.start(), "maximum": COUNTS.end() });
    let paths = json!({ "type": ["string", "array"], "items": { "type": "string" } });
    let mapping =
        |properties| json!({ "type": "object", "properties": properties, "additionalProperties": false });
    let key = |form: &Value, description: &str| json!({ "description": description, "anyOf": [form, { "type": "null" }] });
    let check = mapping(json!({
        "check": { "enum": ["https", "http", "tcp", "none"] },
        "path": { "type": "string" },
        "statuses": { "type": ["array", "string", "integer"] },
        "interval": time,
        "timeout": time,
        "unhealthy_after": count,
        "healthy_after": count,
        "fails_open": flag,
        "closes_connections": flag,
    }));
    let latencies = json!({ "type": "object", "propertyNames": { "enum": crate::intake::Promises::PERCENTILES }, "additionalProperties": time });
    let rates =
        mapping(Value::from_iter(Event::ALL.map(|event| (event.name(), json!({ "type": "number" })))));
    let devices =
        json!({ "type": ["array", "string"], "items": { "enum": ["file", "stdout", "socket", "syslog"] } });
    let route = json!({ "anyOf": [{ "enum": ["direct", "leader", "haproxy", "nginx"] }, check] });
    let monitoring =
        json!({ "anyOf": [{ "enum": ["none", "rules"] }, mapping(json!({ "pages_after": time }))] });
    let safeguards =
        mapping(Value::from_iter(Safeguard::ALL.map(|guard| (guard.describe().key, flag.clone()))));
    let mut schema = mapping(json!({
        "kind": key(&json!({ "const": "deployment" }), "Marks the file."),
        "slo": key(&json!({ "type": ["number", "string"] }), "The promised availability in percent."),
        "failover": key(&time, "The longest outage that one event may cause, such as `30s`."),
        "rto": key(&time, "The longest time for a restore from the backup, such as `1h`."),
        "read_latency": key(&latencies, "The longest time for a read at each percentile, such as `{ p99: 5ms }`. Twins test it."),
        "rpo": key(&time, "The longest time of which the writes may be lost, such as `6h`."),
        "time_to_respond": key(&time, "The time from a page to the repair, such as `15m`."),
        "events_per_month": key(&rates, "How often each kind of event happens in a month."),
        "server": key(&json!({ "type": "string" }), "The product and its version, such as `vault@1.21.4`."),
        "nodes": key(&count, "The number of servers."),
        "non_voters": key(&json!({ "type": "integer", "minimum": 0, "maximum": COUNTS.end() }), "How many of the servers do not vote."),
        "zones": key(&count, "The number of zones over which the servers are spread evenly."),
        "sites": key(&vaultquake_model::Sites::schema(), "The servers of each site, the `round_trip` between sites, and the site of the `clients`."),
        "storage": key(&json!({ "enum": stanza_types("storage") }), "The type of the storage."),
        "seal": key(&json!({ "enum": stanza_types("seal") }), "The type of the seal."),
        "config": key(&paths, "The files of one server, `files` for those that were found, or `defaults`."),
        "unseal": key(&json!({ "enum": ["people", "program", "seal"] }), "Who unseals a server."),
        "restarts": key(&flag, "Whether a supervisor restarts a server that has crashed."),
        "route": key(&route, "How clients reach the servers."),
        "audit": key(&devices, "The type of each audit device, or `none`."),
        "backup_every": key(&time, "The longest time between two backups, such as `6h`, or `never`."),
        "monitoring": key(&monitoring, "What pages somebody for an outage."),
        "safeguards": key(&safeguards, "What keeps a rare event from becoming a total loss."),
        "reviewed": key(&paths, "Files that were not understood, and change no fact. `*` is a wildcard."),
        "cluster_name": key(&text, "The name of the cluster in the results of its twin."),
        "unseal_takes": key(&time, "How long a server that has started waits for its key shares, such as `15s`."),
        "upgrade_by": key(&json!({ "enum": ["in-place", "replacement", "pods"] }), "How the nodes get a new version."),
        "rewrite": key(&flag, "Whether a twin replaces the addresses and paths in the files, so that it needs no hosts."),
        "files": key(&paths, "Further files and folders of the deployment."),
        "record": key(&text, "The file that `assess --collect` has written."),
        "blueprint": key(&text, "The blueprint file with the engines, policies and objectives of the twin."),
        "snapshot": key(&text, "The file of a Raft snapshot."),
        "keys": key(&text, "The file with the unseal or recovery keys of that snapshot."),
        "seal_file": key(&text, "The file with the `seal` stanza. It allows a twin to use that key of your KMS."),
        "plugins": key(&text, "The folder with the external plugins."),
        "audit_log": key(&paths, "Audit logs, or folders of them."),
    }));
    schema["$schema"] = "https://json-schema.org/draft/2020-12/schema".into();
    schema["title"] = "Vaultquake deployment".into();
    schema
}
