//! What may differ between two equivalent responses, each with its reason.

use serde_json::Value;

/// Fields at any depth.
const FIELDS: [(&str, &str); 4] = [
    ("request_id", "numbers the request"),
    ("ttl", "counts down between two questions"),
    ("encryptions", "each node counts its own"),
    ("server_time_utc", "says when it was asked"),
];

/// Paths that are not compared. Each entry is the beginning or the end of a path.
const PATHS: [(&str, &str); 26] = [
    ("sys/pprof", "profiles the process"),
    ("sys/monitor", "never ends"),
    ("sys/metrics", "metrics of the process"),
    ("sys/host-info", "describes the machine"),
    ("sys/in-flight-req", "changes all the time"),
    ("sys/storage/raft/snapshot", "a backup of everything"),
    ("sys/storage/raft/autopilot/state", "changes all the time"),
    ("sys/internal/counters/", "counted by each node"),
    ("sys/internal/inspect/", "describes the process"),
    ("sys/internal/specs/", "the API description itself"),
    ("sys/config/state/sanitized", "each node's own configuration file"),
    ("sys/health", "describes the node itself"),
    ("sys/leader", "describes the node itself"),
    ("sys/ha-status", "describes the node itself"),
    ("sys/seal-status", "describes the node itself"),
    ("sys/loggers", "describes the process"),
    ("sys/wrapping/lookup", "needs a wrapped token"),
    ("sys/version-history", "describes the node itself"),
    ("identity/oidc/token/", "signs a new token"),
    ("/generate", "generates a new secret"),
    ("/crl/rotate", "makes a new revocation list"),
    ("/crl/rotate-delta", "makes a new revocation list"),
    ("/wrapping_key", "creates a key when it is asked for the first time"),
    ("/creds/{name}", "creates a credential"),
    ("/authorize", "starts a login"),
    ("/userinfo", "needs a token of its own"),
];

/// Why a path is not compared; `None` when it is.
pub fn left_out(path: &str) -> Option<&'static str> {
    let fits = |part: &str| if part.starts_with('/') { path.ends_with(part) } else { path.starts_with(part) };
    PATHS.iter().find(|(part, _)| fits(part)).map(|(_, reason)| *reason)
}

/// The response without the fields that may differ.
pub fn without(mut body: Value) -> Value {
    remove(&mut body);
    body
}

fn remove(value: &mut Value) {
    match value {
        Value::Object(fields) => {
            fields.retain(|name, _| FIELDS.iter().all(|(volatile, _)| volatile != name));
            fields.values_mut().for_each(remove);
        }
        Value::Array(values) => values.iter_mut().for_each(remove),
        _ => {}
    }
}
