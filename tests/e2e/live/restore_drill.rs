//! The restore drill on a folder of real snapshots, whose newest has valid checksums and one damaged entry.

use super::copied::{TO, one_node, walk};
use crate::harness::{RUN_WITHIN, Running, place, vaultquake};
use crate::sharing::take_machine;
use flate2::Compression;
use flate2::read::GzDecoder;
use flate2::write::GzEncoder;
use serde_json::json;
use std::fs::{self, Permissions};
use std::io::Read;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use tokio::runtime::Runtime;
use vaultquake_client::Client;
use vaultquake_cluster::backend::Cluster;
use vaultquake_cluster::machine::Sha256;
use vaultquake_model::Verdict;
use vaultquake_model::rehearsal::{RESTORE_JSON, RestoreReport};

pub const TESTS: &[(&str, fn())] = &[
    ("restore_drill::names_what_is_damaged", names_what_is_damaged),
    ("restore_drill::passes_a_whole_backup", passes_a_whole_backup),
];

const SECRET_NAME: &str = "payroll-of-ann";
pub const FAST: &str = r#"
storage "raft" {
  path = "data"
  performance_multiplier = 1
  autopilot_reconcile_interval = "200ms"
  autopilot_update_interval = "200ms"
}
listener "tcp" { tls_disable = true }
"#;

/// Leaves `keys`, of which the first is wrong, and returns two snapshots. The second has a token that expires
/// before it is restored.
async fn original(directory: &Path) -> [Vec<u8>; 2] {
    let (cluster, access, _, _ports) = one_node(directory, TO, None).await;
    let operator = Client::new(&cluster.nodes()[0].endpoint).unwrap().with_token(&access.root_token);
    operator.post("sys/mounts/legacy", json!({ "type": "kv" })).await.unwrap();
    operator.post(&format!("legacy/{SECRET_NAME}"), json!({ "salary": "high" })).await.unwrap();
    let older = operator.get_bytes("sys/storage/raft/snapshot").await.unwrap();
    operator.post("auth/token/create", json!({ "policies": ["default"], "ttl": "3s" })).await.unwrap();
    let newer = operator.get_bytes("sys/storage/raft/snapshot").await.unwrap();
    cluster.shut_down().await;
    let mut foreign = access.unseal_keys[0].clone();
    foreign.replace_range(..8, "Zm9yZWln");
    fs::write(directory.join("keys"), format!("{foreign}\n{}", access.unseal_keys.join("\n"))).unwrap();
    fs::set_permissions(directory.join("keys"), Permissions::from_mode(0o600)).unwrap();
    [older, newer]
}

/// Flips a bit in the ciphertext of the secret, and corrects the checksum, as a node with that damage would.
fn damaged(snapshot: &[u8]) -> Vec<u8> {
    let mut archive = tar::Archive::new(GzDecoder::new(snapshot));
    let mut packed = tar::Builder::new(GzEncoder::new(Vec::new(), Compression::fast()));
    let mut old_sum = String::new();
    let mut new_sum = String::new();
    for file in archive.entries().unwrap() {
        let mut file = file.unwrap();
        let mut content = Vec::new();
        file.read_to_end(&mut content).unwrap();
        if file.path().unwrap().ends_with("state.bin") {
            old_sum = Sha256::of(&content);
            let name = content.windows(SECRET_NAME.len()).position(|bytes| bytes == SECRET_NAME.as_bytes());
            // Past the length of the value, the number of its key and its nonce.
            content[name.unwrap() + SECRET_NAME.len() + 24] ^= 1;
            new_sum = Sha256::of(&content);
        } else if file.path().unwrap().ends_with("SHA256SUMS") {
            content = String::from_utf8(content).unwrap().replace(&old_sum, &new_sum).into_bytes();
        }
        packed.append(file.header(), &content[..]).unwrap();
    }
    packed.into_inner().unwrap().finish().unwrap()
}

fn drill(directory: &Path, out: &str, exit_code: i32) -> RestoreReport {
    let mut command = vaultquake();
    command.current_dir(directory).args(["rehearse", "--restore", "--snapshot", "backups", "--keys", "keys"]);
    command.args(["--from", TO, "--config", "server.hcl", "--rto", "15m", "--rpo", "6h", "--out", out]);
    let ended = Running::start(directory, &mut command).end(2 * RUN_WITHIN);
    ended.expect_code(exit_code);
    let files = walk(&directory.join(out));
    for text in files.iter().map(|file| fs::read_to_string(file).unwrap()).chain([ended.all()]) {
        assert!(!text.contains(SECRET_NAME), "the name of a secret was written");
    }
    let json = files.iter().find(|file| file.ends_with(RESTORE_JSON)).unwrap();
    serde_json::from_slice(&fs::read(json).unwrap()).unwrap()
}

/// Leaves the older snapshot in `backups`, and returns the newer.
fn back_up(directory: &Path) -> Vec<u8> {
    let machine = take_machine();
    let [older, newer] = Runtime::new().unwrap().block_on(original(directory));
    drop(machine);
    fs::create_dir(directory.join("backups")).unwrap();
    fs::write(directory.join("server.hcl"), FAST).unwrap();
    fs::write(directory.join("backups/1.snap"), older).unwrap();
    newer
}

fn passes_a_whole_backup() {
    let directory = place("restore-whole");
    back_up(&directory);
    let keys = fs::read_to_string(directory.join("keys")).unwrap();
    let (_wrong, right) = keys.split_once('\n').unwrap();
    fs::write(directory.join("keys"), right).unwrap();
    let report = drill(&directory, "whole", 0);
    assert!(report.restore_ms.is_some() && report.unreadable == 0, "{report:?}");
}

fn names_what_is_damaged() {
    let directory = place("restore-drill");
    let newer = back_up(&directory);
    fs::write(directory.join("backups/2.snap"), damaged(&newer)).unwrap();

    let report = drill(&directory, "damaged", 1);
    let not_passed = report.checks.iter().filter(|check| check.verdict != Verdict::Pass);
    assert_eq!(
        not_passed.map(|check| check.name.as_str()).collect::<Vec<_>>(),
        ["entries-readable", "key-shares"]
    );
    assert!(report.findings[1].starts_with("Key share 1 in"), "{:?}", report.findings);
    assert!(walk(&directory.join("damaged")).iter().any(|file| file.ends_with("runbook.md")));
    assert_eq!((report.unreadable, report.undecided), (1, 0), "{:?}", report.problems);
    assert_eq!(report.problems[0].mount, "legacy/");
    assert!(report.restore_ms.is_some() && report.previous.is_some(), "{report:?}");

    fs::write(directory.join("backups/3.snap"), &newer[..newer.len() / 2]).unwrap();
    let report = drill(&directory, "cut-off", 1);
    assert_eq!(report.newest_whole.as_deref(), Some(Path::new("backups/2.snap")));
}
