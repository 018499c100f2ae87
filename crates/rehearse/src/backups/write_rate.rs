//! Counts the requests of audit logs that changed the store, which a restore would undo.

use serde::{Deserialize, Serialize};
use std::collections::HashMap;
use std::path::PathBuf;
use std::time::{Duration, Instant};
use vaultquake_auditlog::{LoggedOutcome, Operation, Request, Traffic};
use vaultquake_model::error::{Context, Result};

const PROGRESS_EVERY: Duration = Duration::from_secs(10);
/// Parts of paths that are sent as writes and store nothing.
const ONLY_COMPUTE: [&str; 10] =
    ["encrypt", "decrypt", "rewrap", "datakey", "sign", "verify", "hmac", "hash", "random", "cmac"];
const ONLY_QUERY: [&str; 5] = ["lookup", "capabilities", "audit-hash", "tools", "introspect"];

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct LoggedWrites {
    pub per_second: f64,
    /// From the first request to the last. Idle time counts, as it does in the age of a snapshot.
    pub span_ms: f64,
}

impl LoggedWrites {
    /// `None` if the logs cover less than a second.
    pub fn read(files: &[PathBuf], progress: &dyn Fn(&str)) -> Result<Option<Self>> {
        let mut shown = Instant::now();
        let traffic = vaultquake_auditlog::read(files, &HashMap::new(), &mut |done, total| {
            if shown.elapsed() >= PROGRESS_EVERY {
                shown = Instant::now();
                progress(&format!("reading the audit log: {} of {} MiB", done >> 20, total >> 20));
            }
        });
        Ok(Self::of(&traffic.context("--audit-log")?))
    }

    fn of(traffic: &Traffic) -> Option<Self> {
        let batches = traffic.issued_tokens.iter().filter(|tokens| tokens.is_batch);
        let requests = || traffic.requests.iter();
        let writes: u64 = requests().filter(|request| is_write(request)).map(|request| request.times).sum();
        // Batch tokens are not stored.
        let writes = writes.saturating_sub(batches.map(|tokens| tokens.times).sum());
        // Requests over the reader's limit are taken to have the same mix.
        let kept: u64 = requests().map(|request| request.times).sum();
        let seconds = traffic.span().as_secs_f64();
        if seconds >= 1.0 && kept > 0 {
            Some(Self {
                per_second: writes as f64 / kept as f64 * traffic.total as f64 / seconds,
                span_ms: seconds * 1e3,
            })
        } else {
            None
        }
    }
}

fn is_write(request: &Request) -> bool {
    let has_part = |is: &dyn Fn(&str) -> bool| request.path.split('/').any(is);
    let is_kv = matches!(request.engine.as_str(), "kv" | "generic" | "cubbyhole" | "ns_cubbyhole");
    let changes = match request.operation {
        Operation::Create | Operation::Update | Operation::Patch | Operation::Delete if is_kv => true,
        Operation::Create | Operation::Update if request.engine == "transit" => {
            !has_part(&|part| ONLY_COMPUTE.contains(&part))
        }
        Operation::Create | Operation::Update => {
            !has_part(&|part| ONLY_QUERY.iter().any(|word| part.starts_with(word)))
        }
        Operation::Patch | Operation::Delete => true,
        // Dynamic credentials get a lease.
        Operation::Read => !is_kv && has_part(&|part| part == "creds"),
        Operation::List | Operation::Other => false,
    };
    changes && matches!(request.outcome, LoggedOutcome::Succeeded | LoggedOutcome::Unknown)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn request(operation: Operation, engine: &str, path: &str) -> Request {
        Request {
            identity: None,
            operation,
            namespace: String::new(),
            path: path.into(),
            engine: engine.into(),
            data: serde_json::Value::Null,
            longest_array: 0,
            wrap_ttl: 0,
            outcome: LoggedOutcome::Succeeded,
            times: 30,
        }
    }

    #[test]
    fn only_what_changes_the_store_is_a_write() {
        for (operation, engine, path, expected) in [
            (Operation::Update, "kv", "secret/data/lookup", true),
            (Operation::Update, "approle", "auth/approle/login", true),
            (Operation::Update, "transit", "transit/keys/a/rotate", true),
            (Operation::Read, "database", "db/creds/app", true),
            (Operation::Read, "kv", "secret/data/creds", false),
            (Operation::Update, "transit", "transit/encrypt/a", false),
            (Operation::Update, "token", "auth/token/lookup-accessor", false),
        ] {
            assert_eq!(is_write(&request(operation, engine, path)), expected, "{path}");
        }
        assert!(!is_write(&Request {
            outcome: LoggedOutcome::Denied,
            ..request(Operation::Update, "kv", "a/b")
        }));
    }

    #[test]
    fn the_rate_is_over_the_whole_log() {
        let traffic = Traffic {
            requests: vec![request(Operation::Update, "kv", "a/b"), request(Operation::Read, "kv", "a/b")],
            total: 60,
            first: Some("2026-01-01T00:00:00Z".into()),
            last: Some("2026-01-01T00:01:00Z".into()),
            ..Traffic::default()
        };
        assert_eq!(LoggedWrites::of(&traffic), Some(LoggedWrites { per_second: 0.5, span_ms: 60e3 }));
        assert_eq!(LoggedWrites::of(&Traffic { last: traffic.first.clone(), ..traffic }), None);
    }
}
