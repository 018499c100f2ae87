//! Times `read` beside `jq`, which extracts the same fields from the same log, and shows the peak memory at
//! one and at ten times the length. `cargo bench -p vaultquake-auditlog -- 5000` sets the number of requests
//! in the shorter log.

use serde_json::json;
use std::collections::HashMap;
use std::fs::{self, File};
use std::io::{BufWriter, Write};
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::Instant;

/// `jq` does not have to count.
const EXTRACTION: &str = r#"select(.type == "response") | [.time, .auth.entity_id, .auth.token_policies, .auth.token_type,
    .auth.metadata.role_name, .auth.policy_results.allowed, .request.operation, .request.namespace.path, .request.path,
    .request.data, .request.wrap_ttl, .error, .response.data.error]"#;
/// Both logs have all of these, so that only their length differs.
const DISTINCT: u64 = 5000;

fn main() {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    if let [command, log] = &arguments[..]
        && command == "measure"
    {
        return measure(log.as_ref());
    }
    let requests = arguments.iter().find_map(|argument| argument.parse().ok()).unwrap_or(30_000);
    let folder = tempfile::tempdir().unwrap();
    let log = folder.path().join("audit.log");
    println!(
        "{:>9} {:>7} {:>9} {:>7} {:>7} {:>8} {:>7} {:>9}",
        "requests", "log MB", "distinct", "read s", "MB/s", "peak MB", "jq s", "jq / read"
    );
    for requests in [requests, 10 * requests] {
        generate(&log, requests);
        let megabytes = fs::metadata(&log).unwrap().len() as f64 / 1e6;
        let child = Command::new(std::env::current_exe().unwrap()).arg("measure").arg(&log).output().unwrap();
        let (total, distinct, seconds, peak): (u64, u64, f64, f64) =
            serde_json::from_slice(&child.stdout).unwrap();
        assert_eq!((total, distinct), (requests, requests.min(DISTINCT)));
        print!(
            "{requests:>9} {megabytes:>7.0} {distinct:>9} {seconds:>7.2} {:>7.0} {peak:>8.1}",
            megabytes / seconds
        );

        let start = Instant::now();
        let jq = Command::new("jq").args(["-c", EXTRACTION]).arg(&log).stdout(Stdio::null()).status();
        let jq_seconds = start.elapsed().as_secs_f64();
        match jq {
            Ok(status) if status.success() => println!(" {jq_seconds:>7.2} {:>9.1}", jq_seconds / seconds),
            _ => println!(" jq is missing or failed"),
        }
    }
}

/// Runs in a process of its own, whose peak is that of reading alone.
fn measure(log: &Path) {
    let known = (0..100).map(|n| (hash(n), format!("name-{n}"))).collect::<HashMap<_, _>>();
    let start = Instant::now();
    let traffic = vaultquake_auditlog::read(&[log.to_owned()], &known, &mut |_, _| ()).unwrap();
    let seconds = start.elapsed().as_secs_f64();
    let status = fs::read_to_string("/proc/self/status").unwrap_or_default();
    let peak =
        status.lines().find_map(|line| line.strip_prefix("VmHWM:")?.split_whitespace().next()?.parse().ok());
    println!("{}", json!([traffic.total, traffic.requests.len(), seconds, peak.unwrap_or(0.0) / 1024.0]));
}

fn hash(n: u64) -> String {
    format!("hmac-sha256:{}", format!("{:016x}", n.wrapping_mul(0x9e37_79b9_7f4a_7c15)).repeat(4))
}

/// Pairs of entries with the fields that Vault 1.21 writes for KV v2. One request in five is a write.
fn generate(log: &Path, requests: u64) {
    let mut file = BufWriter::new(File::create(log).unwrap());
    for n in 0..requests {
        let role = format!("app-{}", n % 200);
        let is_write = n % 5 == 0;
        let entity = format!("c3f5eb66-8537-6dbf-a131-{:012x}", n % 200);
        let secret = json!({"password": hash(n + 1000), "user": hash(n % 200)});
        let mut entry = json!({
            "auth": {
                "accessor": hash(n + 1), "client_token": hash(n + 2), "display_name": "approle", "entity_id": entity,
                "metadata": {"role_name": role}, "policies": [role, "default"], "token_policies": [role, "default"],
                "policy_results": {"allowed": true, "granting_policies": [{"name": role, "namespace_id": "root", "type": "acl"}]},
                "token_issue_time": "2026-01-02T00:00:00Z", "token_ttl": 3600, "token_type": "service",
            },
            "request": {
                "client_id": entity, "client_token": hash(n + 3), "client_token_accessor": hash(n + 1),
                "headers": {"user-agent": ["Go-http-client/1.1"]}, "id": format!("8abdceae-8cde-9329-8662-{n:012x}"),
                "mount_class": "secret", "mount_point": "secret/", "mount_running_version": "v0.25.0+builtin", "mount_type": "kv",
                "namespace": {"id": "root"}, "operation": if is_write { "update" } else { "read" },
                "path": format!("secret/data/{role}/{}", n % DISTINCT), "remote_address": "192.0.2.1", "remote_port": 49834,
            },
            "time": format!("2026-01-02T03:04:05.{:09}Z", n % 1_000_000_000),
            "type": "request",
        });
        if is_write {
            entry["request"]["data"] = json!({"data": secret, "options": {"cas": n}});
        }
        writeln!(file, "{entry}").unwrap();
        let metadata =
            json!({"created_time": hash(n + 4), "deletion_time": hash(0), "destroyed": false, "version": 1});
        let data = if is_write { metadata } else { json!({"data": secret, "metadata": metadata}) };
        entry["response"] =
            json!({"data": data, "mount_class": "secret", "mount_point": "secret/", "mount_type": "kv"});
        entry["type"] = json!("response");
        writeln!(file, "{entry}").unwrap();
    }
    file.flush().unwrap();
}
