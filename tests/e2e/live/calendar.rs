//! The calendar of a real snapshot that is three days old.

use super::copied::{TO, one_node, walk};
use crate::harness::{RUN_WITHIN, Running, place, vaultquake};
use crate::sharing::take_machine;
use serde_json::{Value, json};
use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use tokio::runtime::Runtime;
use vaultquake_client::Client;
use vaultquake_cluster::backend::Cluster;
use vaultquake_model::rehearsal::{Calendar, EndingProof, EndingUsage};
use vaultquake_model::{EndingKind, Verdict};

pub const TESTS: &[(&str, fn())] =
    &[("calendar::proves_each_date", proves_each_date), ("calendar::can_guard_a_night", can_guard_a_night)];

const DAY_S: i64 = 86_400;

/// Returns the credentials of the clients.
async fn plant_and_work(operator: &Client) -> Vec<String> {
    let text = |value: &Value| value.as_str().unwrap().to_owned();
    let policy =
        r#"path "pki/issue/web" { capabilities = ["update"] } path "kv/*" { capabilities = ["read"] }"#;
    for (path, body) in [
        ("sys/policies/acl/web", json!({ "policy": policy })),
        ("sys/mounts/kv", json!({ "type": "kv-v2" })),
        ("sys/mounts/pki", json!({ "type": "pki" })),
        ("pki/root/generate/internal", json!({ "common_name": "root", "key_type": "ec", "ttl": "30d" })),
        ("pki/roles/web", json!({ "allow_any_name": true, "key_type": "ec", "ttl": "1d" })),
        ("sys/namespaces/team", json!({})),
        ("team/sys/auth/approle", json!({ "type": "approle" })),
        ("team/auth/approle/role/job", json!({ "secret_id_ttl": "15d", "token_ttl": "5d" })),
        ("team/auth/approle/role/job/role-id", json!({ "role_id": "job" })),
    ] {
        operator.post(path, body).await.unwrap();
    }
    let created = operator.post("team/auth/approle/role/job/secret-id", json!({})).await.unwrap();
    let mut credentials = vec![text(&created.body["data"]["secret_id"])];
    for _ in 0..2 {
        let login = json!({ "role_id": "job", "secret_id": credentials[0] });
        operator.without_token().post("team/auth/approle/login", login).await.unwrap();
    }
    let mut client = async |body: Value| {
        let auth = &operator.post("auth/token/create", body).await.unwrap().body["auth"];
        credentials.extend([text(&auth["client_token"]), text(&auth["accessor"])]);
        operator.with_token(&text(&auth["client_token"]))
    };
    let cron = client(json!({ "display_name": "cron", "policies": ["web"], "ttl": "2d" })).await;
    let jenkins = client(json!({ "display_name": "jenkins", "policies": ["web"], "ttl": "1h" })).await;
    let ingress = client(json!({ "display_name": "ingress", "policies": ["web"], "period": "1h" })).await;
    cron.get("auth/token/lookup-self").await.unwrap();
    for renewing in [&jenkins, &ingress] {
        renewing.post("auth/token/renew-self", json!({})).await.unwrap();
    }
    ingress.post("pki/issue/web", json!({ "common_name": "shop.test", "ttl": "10d" })).await.unwrap();
    operator.post("kv/metadata/db", json!({ "delete_version_after": "2400h" })).await.unwrap();
    operator.post("kv/data/db", json!({ "data": { "a": 1 } })).await.unwrap();
    ingress.get("kv/data/db").await.unwrap();
    credentials
}

/// Leaves `prod.snap`, `keys` and `audit.log`.
async fn original(directory: &Path) -> Vec<String> {
    let (cluster, access, _, _ports) = one_node(directory, TO, None).await;
    let node = &cluster.nodes()[0];
    let operator = Client::new(&node.endpoint).unwrap().with_token(&access.root_token);
    let log = &cluster.files(&node.id).audit[0];
    let of_today = fs::read(log).unwrap().len();
    cluster.set_clock(&node.id, -3 * DAY_S).unwrap();
    let credentials = plant_and_work(&operator).await;
    fs::write(directory.join("audit.log"), &fs::read(log).unwrap()[of_today..]).unwrap();
    let snapshot = operator.get_bytes("sys/storage/raft/snapshot").await.unwrap();
    cluster.shut_down().await;
    fs::write(directory.join("prod.snap"), snapshot).unwrap();
    fs::write(directory.join("keys"), access.unseal_keys.join("\n")).unwrap();
    fs::set_permissions(directory.join("keys"), Permissions::from_mode(0o600)).unwrap();
    credentials
}

fn calendar(directory: &Path, options: &[&str], exit_code: i32) -> Calendar {
    let machine = take_machine();
    let credentials = Runtime::new().unwrap().block_on(original(directory));
    drop(machine);
    let mut command = vaultquake();
    command.current_dir(directory).args([
        "rehearse",
        "--snapshot",
        "prod.snap",
        "--keys",
        "keys",
        "--from",
        TO,
    ]);
    let config = "storage \"raft\" { path = \"data\" }\nlistener \"tcp\" { tls_disable = true }\n";
    fs::write(directory.join("server.hcl"), config).unwrap();
    command.args(["--config", "server.hcl", "--audit-log", "audit.log", "--out", "out"]).args(options);
    let ended = Running::start(directory, &mut command).end(2 * RUN_WITHIN);
    ended.expect_code(exit_code);
    let files = walk(&directory.join("out"));
    for text in files.iter().map(|file| fs::read_to_string(file).unwrap()).chain([ended.all()]) {
        assert!(!credentials.iter().any(|credential| text.contains(credential)), "a credential was written");
    }
    let json = files.iter().find(|file| file.ends_with("calendar.json")).unwrap();
    serde_json::from_slice(&fs::read(json).unwrap()).unwrap()
}

fn proves_each_date() {
    let calendar = calendar(&place("calendar"), &["--ahead", "1y"], 1);
    let dates: Vec<_> = calendar
        .entries
        .iter()
        .map(|entry| {
            let ending = &entry.ending;
            let is_proven = matches!(ending.proof, EndingProof::Proven { .. });
            assert!(
                entry.verdict == Verdict::Fail && (is_proven || ending.kind == EndingKind::Secret),
                "{entry:?}"
            );
            let days =
                (ending.at.duration_since(calendar.scope.snapshot_taken_at).as_secs() + DAY_S / 2) / DAY_S;
            format!("{days} {} {}", ending.kind.name(), ending.clients.first().unwrap_or(&ending.path))
        })
        .collect();
    assert_eq!(
        dates,
        [
            "2 token cron",
            "15 secret-id job",
            "20 pki-role ingress",
            "30 issuer ingress",
            "32 token jenkins",
            "100 secret kv/data/db"
        ]
    );
    let routine: Vec<_> = calendar.routine.iter().map(|entry| entry.ending.usage).collect();
    assert_eq!(routine, [EndingUsage::Renewed, EndingUsage::Reissued]);
    assert!(calendar.gaps.iter().all(|gap| gap.verdict == Verdict::Pass), "{:?}", calendar.gaps);
}

fn can_guard_a_night() {
    let directory = place("calendar-night");
    fs::write(directory.join("accept.yaml"), "accept: [{ ends: token, client: cron, reason: retired }]")
        .unwrap();
    let calendar = calendar(&directory, &["--ahead", "1w", "--accept", "accept.yaml"], 0);
    assert_eq!(
        calendar.entries.iter().map(|entry| entry.accepted.as_deref()).collect::<Vec<_>>(),
        [Some("retired")]
    );
}
